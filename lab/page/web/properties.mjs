// The status and the properties of an object at one moment.

/** @import { Run, Snapshot, Status, View } from "./types.js" */
import { CLUSTER_USE } from "./cables.mjs";
import { MACHINES, WITNESSES } from "./cards.mjs";
import * as health from "./health.mjs";
import { icon } from "./shapes.mjs";
import { capacity, gibibytes, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/**
 * @typedef {[name: string, value: View]} Row
 * @typedef {(run: Run, now: Snapshot, name: string) => Row[]} Facts
 */

/** @type {Record<string, Record<string, string>>} What the numbers of a property stand for. */
const MEANINGS = {
  Priority: { 3000: "High", 2000: "Medium", 1000: "Low", 0: "No Auto Start" },
  AutoFailbackType: { 0: "prevent failback", 1: "allow failback" },
  RestartAction: { 0: "do not restart", 1: "restart, no failover", 2: "restart, then fail over" },
  Role: { 0: "None", 1: "Cluster Only", 3: "Cluster and Client" },
};
/** @type {[RegExp, string][]} */
const UNITS = [
  [/^(Same|Cross)\w+Delay$|^Restart(Period|Delay)$|PollInterval$/, "ms"],
  [/^(RetryPeriodOnFailure|PendingTimeout|DeadlockTimeout)$/, "ms"],
  [/^(Same|Cross)\w+Threshold$/, "heartbeats"],
  [/^(Resiliency\w*Period|QuarantineDuration|ClusterGroupWaitDelay|ClusSvcHangTimeout)$/, "s"],
  [/^FailoverPeriod$/, "h"],
];

/** @param {string} priority */
export const priorityName = (priority) => MEANINGS.Priority[priority];

/** @type {(name: string, value: string) => string} */
function explained(name, value) {
  if (value === "4294967295") return "0xFFFFFFFF (not set)";
  if (MEANINGS[name]?.[value]) return `${value} (${MEANINGS[name][value]})`;
  const unit = UNITS.find(([pattern]) => pattern.test(name))?.[1];
  return (unit ? value.replace(/^\d+/, `$& ${unit}`) : value) || "none";
}

/** @param {Status} status */
export const statusText = ({ health, word }) =>
  html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"
    >${icon(health, 0, 8, 16)}</svg>${word}`;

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
const diskFacts = ({ topology }, now, name) => {
  const { witness } = now.cluster;
  return [
    ["Status", statusText(health.diskStatus(now, name))],
    ["Type", witness?.name === name ? WITNESSES[witness.kind] : "disk"],
    ["Server", witness?.name === name && witness.machine],
    [
      "Assigned to",
      topology.groups.find((it) => it.resources.some(({ disk }) => disk === name))?.name,
    ],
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
    const counter = Object.values(now.nodes).find(
      (it) => it.life === "running" && it.quorum === "held",
    );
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
  network: ({ topology }, now, name) =>
    topology.networks
      .filter((it) => it.name === name)
      .flatMap((it) => [
        ["Status", statusText(health.networkStatus(now, name))],
        ["Subnet", it.subnet],
        ["Cluster use", CLUSTER_USE[it.role]],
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

/** @type {(rows: Row[]) => View} */
const table = (rows) =>
  html`<table><tbody>${rows
    .filter(([, value]) => value)
    .map(
      ([name, value]) => html`<tr><th scope="row">${name}</th><td>${value}</td></tr>`,
    )}</tbody></table>`;

/** @param {{ run: Run, now: Snapshot, kind: string, name: string }} props */
export function Properties({ run, now, kind, name }) {
  const resources =
    (kind === "group" && run.topology.groups.find((it) => it.name === name)?.resources) || [];
  const isDown = kind === "group" && health.roleStatus(now, name).word === "node down";
  const resource = (/** @type {{ name: string, type: string }} */ it) => {
    const word = isDown ? "node down" : now.groups[name]?.resources[it.name];
    return (
      word &&
      html`<details><summary>${it.name} <small>${it.type}</small>${" "}
      ${statusText({ word, health: isDown ? "bad" : health.healthOfState(word) })}</summary>
      ${table(stored(now, `resource ${name}/${it.name}`))}</details>`
    );
  };
  return html`<div id="properties"><h3>Properties</h3>
    ${table([...FACTS[kind](run, now, name),
      ...stored(now, kind === "cluster" ? kind : `${kind} ${name}`)])}
    ${resources.length > 0 && html`<h3>Resources</h3>`}${resources.map(resource)}</div>`;
}
