// What can be done to an object at a moment, as a line of a lab file and as a line of PowerShell.

/** @import { Action, Run, Snapshot } from "./types.js" */
import { status } from "./recording.mjs";
import { listed } from "./text.mjs";

/** @typedef {(run: Run, now: Snapshot, name: string) => (Action | false)[]} Menu */

/** Nodes that a menu offers as the target of a move. */
const TARGETS_MAX = 8;

/** @type {(label: string, keys: string, shell?: string) => Action} */
const fault = (label, keys, shell) => ({ label, fault: `{ ${keys} }`, shell });
/** @type {(label: string, keys: string, shell?: string) => Action} */
const command = (label, keys, shell) => ({ label, step: `{ do: ${keys} }`, shell });

/**
 * The name of a role or resource, as lab files and PowerShell both take it.
 * @param {string} name
 */
export const quoted = (name) => (/^[A-Za-z][\w/-]*$/.test(name) ? name : `'${name.replaceAll("'", "''")}'`);

/** @type {(name: string) => Action[]} */
const waysToStart = (name) => [
  command("Start it with ForceQuorum", `start, node: ${name}, force-quorum: true`, `Start-ClusterNode ${name} -ForceQuorum`),
  command("Start it with PreventQuorum", `start, node: ${name}, prevent-quorum: true`, `Start-ClusterNode ${name} -PreventQuorum`),
];

/** @type {Menu} */
function nodeActions(run, now, name) {
  const { life } = now.nodes[name];
  const powerOff = fault("Cut its power", `node: ${name}, do: power-off`, `Stop-VM ${name} -TurnOff`);
  if (life === "off") return [fault("Power it on", `node: ${name}, do: power-on`, `Start-VM ${name}`)];
  if (life === "frozen") return [powerOff];
  if (life === "running") return [powerOff, ...nodeFaults(run, now, name), ...nodeCommands(run, now, name)];
  const start = command("Start its cluster service", `start, node: ${name}`, `Start-ClusterNode ${name}`);
  return [start, ...waysToStart(name), powerOff];
}

/** @type {Menu} */
const machineActions = (_, now, name) => [now.wounds.stopped?.[name] === "off"
  ? fault("Power it on", `node: ${name}, do: power-on`, `Start-VM ${name}`)
  : fault("Cut its power", `node: ${name}, do: power-off`, `Stop-VM ${name} -TurnOff`)];

/** @type {Menu} */
function nodeFaults(run, _, name) {
  const networks = run.topology.machines.find((it) => it.name === name)?.networks ?? [];
  const remote = (/** @type {string} */ script) => `Invoke-Command ${name} { ${script} }`;
  return [
    fault("Freeze it for 30 s", `node: ${name}, do: freeze, for: 30s`, `Suspend-VM ${name}`),
    fault("Kill its cluster service", `node: ${name}, do: kill-service`, remote("Stop-Process -Name clussvc -Force")),
    ...networks.map((it) =>
      fault(`Unplug it from ${it}`, `nic: ${name}/${it}, do: down`, remote(`Disable-NetAdapter ${it} -Confirm:$false`))),
  ];
}

/** @type {Menu} */
function nodeCommands(_, now, name) {
  const { quorum, state } = now.nodes[name];
  const resume = [
    command("Resume it", `resume, node: ${name}`, `Resume-ClusterNode ${name}`),
    command("Resume it, and fail its roles back", `resume, node: ${name}, failback: true`,
      `Resume-ClusterNode ${name} -Failback Immediate`),
  ];
  const drain = command("Pause it, and drain its roles", `drain, node: ${name}`, `Suspend-ClusterNode ${name} -Drain`);
  return [
    ...(quorum === "held" ? [] : waysToStart(name)),
    ...(state === "Paused" ? resume : [drain]),
    command("Stop its cluster service", `stop, node: ${name}`, `Stop-ClusterNode ${name}`),
  ];
}

/** @type {(role: string, kind: { guest?: string, replicas?: object }, to: string) => Action[]} */
function moves(role, { guest, replicas }, to) {
  const keys = `role: ${role}, to: ${to}`;
  if (guest) {
    return [command(`Live migrate it to ${to}`, `migrate, ${keys}`,
      `Move-ClusterVirtualMachineRole ${role} -Node ${to} -MigrationType Live`)];
  }
  if (!replicas) return [command(`Move it to ${to}`, `move, ${keys}`, `Move-ClusterGroup ${role} -Node ${to}`)];
  return to in replicas ? [
    command(`Fail it over to ${to}`, `failover, ${keys}`),
    command(`Force a failover to ${to}, allowing data loss`, `failover, ${keys}, allow-data-loss: true`),
  ] : [];
}

/** @type {Menu} */
function roleActions(run, now, name) {
  const [role, current, own] = [run.topology.groups.find((it) => it.name === name), now.groups[name], quoted(name)];
  if (!role || role.core || !current) return [];
  const targets = run.members.filter((it) => it !== current.owner && status(now.nodes[it]).is === "up");
  return [
    ...targets.slice(0, TARGETS_MAX).flatMap((it) => moves(own, current, it)),
    current.state === "Online"
      ? command("Take it offline", `offline, role: ${own}`, `Stop-ClusterGroup ${own}`)
      : command("Bring it online", `online, role: ${own}`, `Start-ClusterGroup ${own}`),
    ...role.resources.filter((it) => current.resources[it.name] === "Online").map((it) =>
      fault(`Its ${it.type} fails (${it.name})`, `resource: ${quoted(`${name}/${it.name}`)}, do: fail`,
        `Test-ClusterResourceFailure ${quoted(it.name)}`)),
  ];
}

/** @type {Menu} */
function networkActions(run, _, name) {
  const attached = run.topology.machines.filter((it) => it.member && it.networks.includes(name)).map((it) => it.name);
  const half = Math.ceil(attached.length / 2);
  const [one, other] = [attached.slice(0, half), attached.slice(half)];
  return [
    fault("Take the network down", `network: ${name}, do: down`),
    other.length > 0 && fault(`Cut it between ${listed(one)} and ${listed(other)}`,
      `partition: { between: [[${one.join(", ")}], [${other.join(", ")}]], networks: ${name} }`),
    attached.length > 0 && fault("It loses a third of all packets", `network: ${name}, impair: { loss: 33% }`),
  ];
}

/** @type {Menu} */
function routerActions({ topology }) {
  const sites = topology.sites.filter(({ name }) => topology.machines.some((it) => it.site === name));
  const between = sites.map((it) => `site(${it.name})`).join(", ");
  return [sites.length > 1 && fault("Cut the link between the sites", `partition: { between: [${between}] }`)];
}

/** @type {Menu} */
const diskActions = (_, __, name) => [
  fault("Take the disk offline", `lun: ${name}, do: offline`),
  fault("Clear its reservations", `lun: ${name}, do: clear-reservations`),
];

/** @type {Menu} */
const witnessActions = (run, now, name) => (now.cluster.witness?.kind === "disk"
  ? diskActions(run, now, name)
  : [fault("Make it unreachable", "witness: all, do: unreachable")]);

/** @type {Record<string, Menu>} */
const MENUS = {
  cluster: () => [],
  node: nodeActions,
  machine: machineActions,
  group: roleActions,
  network: networkActions,
  router: routerActions,
  disk: diskActions,
  witness: witnessActions,
};

/**
 * Everything that makes sense for an object now.
 * @type {(kind: string, run: Run, now: Snapshot, name: string) => Action[]}
 */
export const actionsFor = (kind, run, now, name) =>
  [...MENUS[kind](run, now, name), now.faults.length > 0 && command("Heal all faults", "heal")]
    .filter((it) => it !== false);
