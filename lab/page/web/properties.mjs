// The status and the properties of an object at one moment.

/** @import { Run, Snapshot, View } from "./types.js" */
import { MACHINES, WITNESSES } from "./cards.mjs";
import * as health from "./health.mjs";
import { statusText } from "./icons.mjs";
import { networkUse, quorateNode, resourceAt, resourceOfDisk, resourceStatus } from "./objects.mjs";
import { UNSET } from "./operations.mjs";
import { capacity, gibibytes, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/**
 * @typedef {[name: string, value: View]} Row
 * @typedef {(run: Run, now: Snapshot, name: string) => Row[]} Facts
 */

/** @type {Record<string, Record<string, string>>} What the numbers of a property stand for. */
export const MEANINGS = {
  Priority: { 3000: "High", 2000: "Medium", 1000: "Low", 0: "No Auto Start" },
  AutoFailbackType: { 0: "Prevent", 1: "Allow" },
  RestartAction: { 0: "Do not restart", 1: "Restart, but do not fail over", 2: "Restart, then fail over" },
  Role: { 0: "None", 1: "Cluster Only", 3: "Cluster and Client" },
  NodeWeight: { 0: "No vote", 1: "One vote" },
};
/** @type {[RegExp, string][]} */
const UNITS = [
  [/^(Same|Cross)\w+Delay$|^Restart(Period|Delay)$|PollInterval$/, "ms"],
  [/^(RetryPeriodOnFailure|PendingTimeout|DeadlockTimeout)$/, "ms"],
  [/^(Same|Cross)\w+Threshold$/, "heartbeats"],
  [/^(Resiliency\w*Period|QuarantineDuration|ClusterGroupWaitDelay|ClusSvcHangTimeout)$/, "s"],
  [/^FailoverPeriod$/, "h"],
];

/** @type {(name: string, value: string) => string} A stored value with its meaning or its unit. */
export function explained(name, value) {
  if (value === UNSET) return "not set";
  if (MEANINGS[name]?.[value]) return MEANINGS[name][value];
  const unit = UNITS.find(([pattern]) => pattern.test(name))?.[1];
  return (unit ? value.replace(/^\d+/, `$& ${unit}`) : value) || "none";
}

/** @type {Facts} */
function machineFacts({ topology }, _, name) {
  const {
    site,
    memory,
    networks = [],
    addresses = [],
  } = topology.machines.find((it) => it.name === name) ?? {};
  return [
    ["Site", site],
    ["Memory", memory && `${gibibytes(memory)} GiB`],
    ...networks.map((it, at) => /** @type {Row} */ ([`Address on ${it}`, addresses[at]])),
  ];
}

/** @type {Facts} */
const diskFacts = (run, now, name) => {
  const [{ topology }, resource] = [run, resourceOfDisk({ run, now }, name)];
  const { witness } = now.cluster;
  return [
    ["Status", statusText(health.diskStatus(now, name))],
    ["Type", witness?.name === name ? WITNESSES[witness.kind] : "disk"],
    ["Server", witness?.name === name && witness.machine],
    ["Assigned to", resource?.volume ? "Cluster Shared Volume" : resource?.group],
    ["Path", resource?.volume],
    ["Capacity", topology.capacities[name] && capacity(topology.capacities[name])],
  ];
};

/** @type {Record<string, Facts>} */
const FACTS = {
  cluster: (run, { cluster: { members, witness } }) => [
    ["Release", `Windows Server ${run.report?.generation ?? run.generation}`],
    ["Nodes", listed(members)],
    ["Witness", witness ? `${witness.name}, ${WITNESSES[witness.kind]}` : "none"],
  ],
  node(run, now, name) {
    const counter = quorateNode(now);
    return [
      ["Status", statusText(health.nodeStatus(now, name))],
      ["Quorum", health.quorumStatus(now, name)?.word],
      ["DynamicWeight", counter && `${Number(counter.voters.includes(name))}`],
      [
        "Roles",
        listed(Object.keys(now.groups).filter((it) => now.groups[it]?.owner === name)) || "none",
      ],
      ...machineFacts(run, now, name),
    ];
  },
  machine: (run, now, name) => [
    ["Status", statusText(health.machineStatus(now, name))],
    [
      "Type",
      run.topology.machines
        .filter((it) => it.name === name)
        .map(({ kind }) => MACHINES[kind] ?? kind),
    ],
    ...machineFacts(run, now, name),
  ],
  group({ topology }, now, name) {
    const { owner, owners, guest, replicas = {} } = now.groups[name] ?? {};
    const memory = topology.groups.find((it) => it.name === name)?.memory;
    return [
      ["Status", statusText(health.roleStatus(now, name))],
      ["Owner node", owners ? listed(owners) : (owner ?? "none")],
      ["Guest", guest],
      ["Memory", memory && `${gibibytes(memory)} GiB`],
      ...Object.entries(replicas).map(
        ([node, state]) => /** @type {Row} */ ([`Replica on ${node}`, state]),
      ),
    ];
  },
  resource(run, now, name) {
    const it = resourceAt({ run, now }, name);
    return it ? [["Resource", it.name], ["Status", statusText(resourceStatus(now, it))], ["Type", it.type]] : [];
  },
  network: ({ topology }, now, name) =>
    topology.networks
      .filter((it) => it.name === name)
      .flatMap((it) => [
        ["Status", statusText(health.networkStatus(now, name))],
        ["Subnet", it.subnet],
        ["Cluster use", networkUse(now, it)],
        ["Site", it.site],
      ]),
  router: ({ topology }, now, name) =>
    topology.routers
      .filter((it) => it.name === name)
      .flatMap((it) => [
        ["Status", statusText(health.routerStatus(now, topology.routers.indexOf(it)))],
        ["Networks", it.joins.join(", ")],
        ["Delay", `${it.delay} ms`],
      ]),
  disk: diskFacts,
  witness: diskFacts,
};

/** @type {(now: Snapshot, object: string) => Row[]} */
const stored = (now, object) =>
  Object.entries(now.properties[object] ?? {}).map(([name, value]) => [
    name,
    explained(name, value),
  ]);

/** @param {{ run: Run, now: Snapshot, kind: string, name: string }} props */
export const Properties = ({ run, now, kind, name }) => html`<dl id="properties">${
  [...FACTS[kind](run, now, name), ...stored(now, kind === "cluster" ? kind : `${kind} ${name}`)]
    .filter(([, value]) => value).map(([title, value]) => html`<div><dt>${title}</dt><dd>${value}</dd></div>`)}</dl>`;
