// The menu entries of an administrator for each object: operations with their cmdlets, and sheets.

/** @import { Click, Cluster, Entry, Sheet } from "./api.js" */
/** @import { Placed } from "./objects.mjs" */
/** @import { Scene } from "./types.js" */
import * as forms from "./forms.mjs";
import { nodeSummary, roleStatus } from "./health.mjs";
import { statusText } from "./icons.mjs";
import { resourceAt, resourceOfDisk, resourcesOf, roleNamed, rolesOf } from "./objects.mjs";
import { call, inYaml, kebab, option, quoted as q, read, together } from "./operations.mjs";
import { quorumSheet } from "./quorum.mjs";
import { status } from "./recording.mjs";
import { validationReport } from "./validation.mjs";
import { WIZARDS, newShare } from "./wizards.mjs";

/** @typedef {(scene: Scene, name: string) => Entry[]} Commands */

const RELEASES = ["2025", "2022", "2019", "2016"];

/**
 * An entry whose action is listed as `done`. `step` is the same as the keys of a lab file's step.
 * @type {(label: string, done: string, click: Click, step?: string | false) => Entry}
 */
const entry = (label, done, click, step) => ({ label, click: { ...click, label: done }, step: step ? `{ do: ${step} }` : undefined });

/** @type {(label: string, icon: string, sheet: (cluster: Cluster, scene: Scene) => Sheet) => Entry} */
const opening = (label, icon, sheet) => ({ label: `${label}…`, icon, sheet });

/** @type {(label: string, icon: string, entries: Entry[], isDisabled?: boolean) => Entry} */
const submenu = (label, icon, entries, isDisabled) => ({ label, icon, entries, isDisabled: isDisabled || !entries.length });

/** @type {(original: Entry, warning: string) => Entry} */
const confirmed = (original, warning) => ({ ...original, label: `${original.label}…`, icon: "close", warning });

/**
 * An entry for each node. Those that are not up, and the `owner`, cannot be chosen.
 * @type {(scene: Scene, owner: string | undefined, make: (node: string) => Entry, nodes?: string[]) => Entry[]}
 */
const toNodes = ({ now }, owner, make, nodes = now.cluster.members) => nodes.map((node) => ({
  ...make(node),
  icon: "node",
  note: node === owner ? "Owner now" : statusText(nodeSummary(now, node)),
  isDisabled: node === owner || status(now.nodes[node]).is !== "up",
}));

/** @type {(node: string) => Entry[]} */
const waysToStart = (node) => [["Normally"], ["Clear its quarantine", "ClearQuarantine"], ["Force quorum", "ForceQuorum"],
  ["Prevent quorum", "PreventQuorum"]].map(([label, how]) => entry(label, `Started ${node}${how ? ` with ${how}` : ""}`,
  call(`Start-ClusterNode ${q(node)}${how ? ` -${how}` : ""}`, "start-nodes", { nodes: [node], option: kebab(how ?? "Plain") }),
  `start, node: ${node}${how ? `, ${kebab(how)}: true` : ""}`));

/** @type {(node: string) => Entry[]} */
const waysToResume = (node) => [["Fail roles back", "Immediate", ", failback: true"], ["Do not fail roles back", "NoFailback", ""],
  ["Fail roles back by their policy", "Policy", ", failback: true, by-policy: true"]].map(([label, how, keys]) =>
  entry(label, `Resumed ${node}`, call(`Resume-ClusterNode ${q(node)} -Failback ${how}`, "resume-node",
    { node, failback: how !== "NoFailback", "by-policy": how === "Policy" }), `resume, node: ${node}${keys}`));

/** @type {Commands} */
function ofNode(scene, node) {
  const [{ life, state, quorum, unreachable }, nodes, own] = [scene.now.nodes[node], [node], q(node)];
  const drain = (/** @type {string | undefined} */ to) => entry(to ?? "Drain roles", `Drained ${node}`,
    call(`Suspend-ClusterNode ${own} -Drain${option("TargetNode", to)}`, "drain-node", { node, to }), !to && `drain, node: ${node}`);
  const isMember = life === "running" && quorum === "held";
  const others = scene.now.cluster.members.filter((it) => it !== node);
  return [
    submenu("Pause", "pause", [drain(undefined), submenu("Drain roles to", "move", toNodes(scene, undefined, drain, others)),
      entry("Do not drain roles", `Paused ${node}`, call(`Suspend-ClusterNode ${own}`, "pause-node", { node }), `pause, node: ${node}`)],
    !isMember),
    submenu("Resume", "start", waysToResume(node), state !== "Paused"),
    submenu("Start cluster service", "start", waysToStart(node), isMember || (["off", "frozen"].includes(life) && !unreachable)),
    { ...entry("Stop cluster service", `Stopped ${node}`, call(`Stop-ClusterNode ${own}`, "stop-nodes", { nodes }), `stop, node: ${node}`),
      icon: "stop", isDisabled: life !== "running" },
    submenu("Upgrade Windows", "up", RELEASES.map((release) => entry(`Windows Server ${release}`, `Upgraded ${node} to ${release}`,
      call(`# Setup of Windows Server ${release} on ${node}`, "upgrade-nodes", { nodes, release })))),
    confirmed(entry("Evict", `Evicted ${node}`, call(`Remove-ClusterNode ${own}`, "evict-nodes", { nodes })),
      `${node} will no longer be a node of the cluster, and loses its vote.`),
  ];
}

/** @type {Commands} */
const ofMachine = ({ run }, node) => (run.topology.machines.find((it) => it.name === node)?.kind !== "member" ? [] : [
  { ...entry("Add to the cluster", `Added ${node}`, forms.addNode(node)), icon: "plus" },
  entry("Clear its cluster configuration", `Cleared ${node}`, call(`Clear-ClusterNode ${q(node)}`, "clear-nodes", { nodes: [node] })),
]);

/** @type {(scene: Scene, group: string, replicas: string[]) => Entry[]} */
function ofAvailabilityGroup(scene, group, replicas) {
  const path = (/** @type {string} */ node) => `SQLSERVER:\\SQL\\${node}\\DEFAULT\\AvailabilityGroups\\${group}`;
  const owner = scene.now.groups[group]?.owner;
  const failover = (/** @type {boolean} */ isForced) => toNodes(scene, isForced ? undefined : owner, (to) =>
    entry(to, `${isForced ? "Forced" : "Failed"} ${group} over to ${to}`,
      call(`Switch-SqlAvailabilityGroup -Path ${q(path(to))}${isForced ? " -AllowDataLoss" : ""}`,
        "fail-over-availability-group", { group, to, "allow-data-loss": isForced }),
      `failover, role: ${inYaml(group)}, to: ${to}${isForced ? ", allow-data-loss: true" : ""}`), replicas);
  return [
    submenu("Fail over", "move", failover(false)),
    submenu("Force failover, with data loss", "move", failover(true)),
    submenu("Resume data movement", "start", toNodes(scene, owner, (node) => entry(node, `Resumed the replica on ${node}`,
      call(`dir ${q(`${path(node)}\\AvailabilityDatabases`)} | Resume-SqlAvailabilityDatabase`, "resume-replica", { group, node })),
    replicas)),
  ];
}

/** @type {Commands} */
function moves(scene, group) {
  const [{ owner, guest, replicas } = {}, own] = [scene.now.groups[group] ?? undefined, q(group)];
  const targets = (/** @type {(to?: string) => Entry} */ make) => [{ ...make(), icon: "move" }, ...toNodes(scene, owner, make)];
  const named = (/** @type {string} */ verb, /** @type {string | undefined} */ to) =>
    /** @type {[string, string]} */ ([to ?? "Best possible node", `${verb} ${group}${to ? ` to ${to}` : ""}`]);
  const keys = (/** @type {string | undefined} */ to) => `role: ${inYaml(group)}${to ? `, to: ${to}` : ""}`;
  const migration = (/** @type {string} */ type) => targets((to) => entry(...named("Migrated", to),
    call(`Move-ClusterVirtualMachineRole ${own}${option("Node", to)} -MigrationType ${type}`,
      "migrate-virtual-machine", { group, to, migration: kebab(type) }), type === "Live" && to && `migrate, ${keys(to)}`));
  if (replicas) return ofAvailabilityGroup(scene, group, Object.keys(replicas));
  if (guest) {
    return [submenu("Live migration", "move", migration("Live")), submenu("Quick migration", "move", migration("Quick")),
      submenu("Move with a restart", "move", [submenu("Shut it down", "stop", migration("Shutdown")),
        submenu("Turn it off", "bolt", migration("TurnOff"))])];
  }
  return [submenu("Move", "move", targets((to) => entry(...named("Moved", to),
    call(`Move-ClusterGroup ${own}${option("Node", to)}`, "move-group", { group, to }),
    !roleNamed(scene, group)?.core && `move, ${keys(to)}`)))];
}

/** @type {(scene: Scene, resource: Placed, label: string) => Entry} */
const failure = (scene, { name, path, group }, label) => ({
  ...entry(label, `Made ${name} fail`, call(`Test-ClusterResourceFailure ${q(name)}`, "fail-resource", { resource: path })),
  icon: "bolt",
  isDisabled: scene.now.groups[group]?.resources[name] !== "Online",
});

/** @type {Commands} */
function ofGroup(scene, group) {
  const [own, { word }, isCore, resources] = [q(group), roleStatus(scene.now, group), roleNamed(scene, group)?.core, resourcesOf(scene, group)];
  const canShare = resources.some((it) => it.type === "Network Name") && resources.some((it) => it.disk);
  return [
    { ...entry("Start role", `Started ${group}`, call(`Start-ClusterGroup ${own}`, "online-group", { group }),
      !isCore && `online, role: ${inYaml(group)}`), icon: "start", isDisabled: word === "Online" },
    { ...entry("Stop role", `Stopped ${group}`, call(`Stop-ClusterGroup ${own}`, "offline-group", { group }),
      !isCore && `offline, role: ${inYaml(group)}`), icon: "stop", isDisabled: word === "Offline" },
    ...moves(scene, group),
    submenu("Add resource", "plus", [
      { ...opening("File share", "folder", (cluster) => newShare(cluster, group)), isDisabled: !canShare },
      opening("Storage", "disk", (cluster) => forms.addStorage(cluster, group)),
      opening("Other resource", "app", (cluster) => forms.addResource(cluster, group)),
    ]),
    submenu("Simulate failure", "bolt", resources.map((it) => ({ ...failure(scene, it, it.name), note: it.type }))),
    { ...confirmed(entry("Remove", `Removed ${group}`,
      together([call(`Stop-ClusterGroup ${own}`, "offline-group", { group }),
        call(`Remove-ClusterGroup ${own} -RemoveResources`, "delete-group", { group, "with-resources": true })])),
    `${group} will be stopped, and deleted with its resources. Its disks return to Available Storage.`), isDisabled: isCore },
  ];
}

/** @type {(resource: Placed) => Entry[]} */
function ofClusteredDisk({ name, path: resource, volume }) {
  const maintenance = (/** @type {boolean} */ on) => entry(`Turn ${on ? "on" : "off"}`, `Turned maintenance of ${name} ${on ? "on" : "off"}`,
    call(`${on ? "Suspend" : "Resume"}-ClusterResource ${q(name)}`, "set-maintenance", { resource, on }));
  return [submenu("Maintenance mode", "tune", [maintenance(true), maintenance(false)]), ...(volume ? [
    entry("Remove from Cluster Shared Volumes", `Removed ${name} from Cluster Shared Volumes`,
      call(`Remove-ClusterSharedVolume ${q(name)}`, "remove-shared-volume", { resource })),
    opening("Write a test file", "log", (cluster) => forms.writeFile(cluster, resource, volume)),
    opening("Read the test file", "log", (cluster) => forms.readFile(cluster, resource, volume)),
  ] : [entry("Add to Cluster Shared Volumes", `Added ${name} to Cluster Shared Volumes`,
    call(`Add-ClusterSharedVolume ${q(name)}`, "add-shared-volume", { resource }))])];
}

/** @type {Commands} */
function ofResource(scene, resource) {
  const it = resourceAt(scene, resource);
  if (!it) return [];
  const [{ name }, own, state] = [it, q(it.name), scene.now.groups[it.group]?.resources[it.name]];
  return [
    { ...entry("Bring online", `Brought ${name} online`, call(`Start-ClusterResource ${own}`, "online-resource", { resource })),
      icon: "start", isDisabled: state === "Online" },
    { ...entry("Take offline", `Took ${name} offline`, call(`Stop-ClusterResource ${own}`, "offline-resource", { resource })),
      icon: "stop", isDisabled: state === "Offline" },
    failure(scene, it, "Simulate failure"),
    ...(it.type.endsWith("Network Name")
      ? [entry("Repair", `Repaired ${name}`, call(`# Repair of the computer object of ${name}`, "repair-resource", { resource }))] : []),
    ...(it.disk ? ofClusteredDisk(it) : []),
    opening("Assign to another role", "move", (cluster) => forms.assign(cluster, it)),
    confirmed(entry("Remove", `Removed ${name}`, call(`Remove-ClusterResource ${own}`, "delete-resource", { resource })),
      `${name} will be deleted from the cluster.`),
  ];
}

/** @type {Commands} */
function ofDisk(scene, name) {
  const resource = resourceOfDisk(scene, name);
  return resource ? ofResource(scene, resource.path) : [opening("Add to the cluster", "plus", (cluster) => forms.addDisk(cluster, name))];
}

export const VALIDATE = { label: "Validate cluster", icon: "shield", sheet: validationReport };
export const QUORUM = opening("Configure quorum", "vote", quorumSheet);
export const ADD_NODE = opening("Add node", "plus", forms.addServer);
export const ADD_DISK = opening("Add disk", "plus", (cluster) => forms.addDisk(cluster));

/** @type {(scene: Scene) => Entry} */
export const addRole = (scene) => submenu("Add role", "plus", WIZARDS.map(({ label, icon, sheet, obstacle }) =>
  ({ ...opening(label, icon, sheet), note: obstacle?.(scene), isDisabled: Boolean(obstacle?.(scene)) })));

/** @type {(scene: Scene) => Entry[]} */
function wholeCluster({ run, now }) {
  const [nodes, name] = [now.cluster.members.filter((it) => now.nodes[it].life !== "off"), run.topology.cluster];
  const [running, stopped] = ["running", "stopped"].map((life) => nodes.filter((it) => now.nodes[it].life === life));
  const servers = run.topology.machines.filter((it) => it.kind === "member").map((it) => it.name);
  const destroy = together([call("", "stop-nodes", { nodes: running }), call("", "clear-nodes", { nodes: servers })], "Remove-Cluster");
  const obstacle = (rolesOf({ run, now }).length > 0 && "Remove its roles first") ||
    ((running.length < now.cluster.members.length || servers.some((it) => now.nodes[it]?.life === "off")) && "Needs all servers");
  return [
    { ...confirmed(entry("Shut down cluster", `Shut ${name} down`, call("Stop-Cluster", "stop-nodes", { nodes: running })),
      "Every role goes offline, and the cluster service stops on every node."), icon: "stop", isDisabled: !running.length },
    { ...entry("Start cluster", `Started ${name}`, call("Start-Cluster", "start-nodes", { nodes: stopped, option: "plain" })),
      icon: "start", isDisabled: !stopped.length },
    { ...confirmed(entry("Destroy cluster", `Destroyed ${name}`, destroy), `${name} will be gone for good, and its nodes will be plain servers.`),
      note: obstacle, isDisabled: Boolean(obstacle) || !running.length },
  ];
}

/** @type {Commands} */
const ofCluster = (scene) => [
  VALIDATE, QUORUM, ADD_NODE, addRole(scene),
  submenu("Fault domains", "cluster", [
    opening("Add", "plus", forms.addFaultDomain), opening("Arrange", "tune", forms.arrangeFaultDomains),
    opening("Remove", "close", forms.removeFaultDomain),
    confirmed(entry("Remove all", "Removed all fault domains",
      call("Set-ClusterFaultDomainXML -XML '<Topology/>'", "replace-fault-domains", { domains: [] })),
    "All sites, racks and chassis will be deleted."),
  ]),
  submenu("Resource types", "app", [opening("Add", "plus", forms.addType), opening("Remove", "close", forms.removeType)]),
  submenu("Read", "log", [
    entry("All objects", "Listed all objects", read("Get-ClusterNode; Get-ClusterGroup; Get-ClusterResource", "list-objects")),
    entry("All properties", "Listed the properties", read("Get-Cluster | Format-List *", "get-properties", { target: { kind: "cluster" } })),
    opening("One property", "search", forms.readProperty),
  ]),
  { ...confirmed(entry("Update functional level", "Updated the functional level", call("Update-ClusterFunctionalLevel", "update-functional-level")),
    "Nodes with an older release of Windows Server can then no longer join."), icon: "up" },
  ...wholeCluster(scene),
];

/** @type {Record<string, Commands>} */
const COMMANDS = {
  cluster: ofCluster, node: ofNode, machine: ofMachine, group: ofGroup, resource: ofResource, disk: ofDisk, witness: () => [QUORUM],
};

/** @type {(scene: Scene, kind: string, name: string) => Entry[]} */
export const commandsOf = (scene, kind, name) => COMMANDS[kind]?.(scene, name) ?? [];
