// The menus of the cluster manager: each operation of the administration API, with its cmdlet.

/** @import { Click, Cluster, Command, Disk, Fields, Group, Manager, Named, Resource } from "./api.js" */
import { quoted as q } from "./actions.mjs";

/** Seconds for which an operation is awaited. */
const WAIT = 180;
const BEST = "the best possible node";

/** @type {(text: string, action: string, keys?: object) => Click} */
export const call = (text, action, keys) => ({ text, requests: [{ do: "cluster", operation: { action, ...keys }, wait: WAIT }] });
/** @type {(clicks: Click[], text?: string) => Click} */
export const together = (clicks, text = clicks.map((it) => it.text).join("\n")) =>
  ({ text, requests: clicks.flatMap((it) => it.requests) });
/** @type {(label: string, fields: Fields, make: Command["make"]) => Command} */
export const form = (label, fields, make) => ({ label, fields, make });
/** @type {(label: string, text: string, action: string, keys?: object) => Command} */
const plain = (label, ...rest) => form(label, {}, () => call(...rest));
/** @type {(all?: Named[]) => string[]} */
export const names = (all = []) => all.map((it) => it.name);
/** @type {(name: string, value?: string) => string} A parameter of a cmdlet, unless it has no value. */
const option = (name, value) => (value ? ` -${name} ${q(value)}` : "");
/** @type {(choice: string) => string | undefined} */
const chosen = (choice) => (choice === BEST ? undefined : choice);
/** @type {(word: string) => string} */
const kebab = (word) => word.replace(/\B[A-Z]/g, "-$&").toLowerCase();

/** @type {Record<string, string>} */
const NOUNS = { node: "Node", group: "Group", resource: "Resource", network: "Network", type: "ResourceType" };
/** @typedef {{ kind: string, name?: string }} Target */
/** @type {(target: Target) => string} */
const getter = ({ kind, name }) => (name ? `Get-Cluster${NOUNS[kind]} ${q(name.replace(/^.*?\//, ""))}` : "Get-Cluster");
/** @type {(value: string) => string} */
const literal = (value) => (/^\d+$/.test(value) ? value : `'${value.replaceAll("'", "''")}'`);

/** @type {(target: Target, name: string, value: string, isPrivate?: boolean) => Click} */
export const setProperty = (target, name, value, isPrivate) => (isPrivate
  ? call(`${getter(target)} | Set-ClusterParameter ${name} ${literal(value)}`, "set-private-property", { target, name, value })
  : call(`(${getter(target)}).${name} = ${literal(value)}`, "set-property", { target, name, value }));

/** @type {(label: string, text: string, fault: object) => Command} */
const power = (label, text, fault) => form(label, {}, () => ({ text, requests: [{ do: "fault", fault: JSON.stringify(fault) }] }));

/** @type {(node: string, manager: Manager) => Command[]} */
export function ofNode(node, { cluster, ticket }) {
  const [nodes, own] = [[node], q(node)];
  return [
    form("Pause and drain roles", { To: [BEST, ...names(cluster?.nodes).filter((it) => it !== node)] }, (to) =>
      call(`Suspend-ClusterNode ${own} -Drain${option("TargetNode", chosen(to))}`, "drain-node", { node, to: chosen(to) })),
    plain("Pause without draining", `Suspend-ClusterNode ${own}`, "pause-node", { node }),
    form("Resume", { Failback: ["NoFailback", "Immediate", "Policy"] }, (how) => call(`Resume-ClusterNode ${own} -Failback ${how}`,
      "resume-node", { node, failback: how !== "NoFailback", "by-policy": how === "Policy" })),
    form("Start cluster service", { Option: ["Plain", "ClearQuarantine", "ForceQuorum", "PreventQuorum"] }, (how) =>
      call(`Start-ClusterNode ${own}${how === "Plain" ? "" : ` -${how}`}`, "start-nodes", { nodes, option: kebab(how) })),
    plain("Stop cluster service", `Stop-ClusterNode ${own}`, "stop-nodes", { nodes }),
    plain("Evict", `Remove-ClusterNode ${own}`, "evict-nodes", { nodes }),
    plain("Clear its configuration", `Clear-ClusterNode ${own}`, "clear-nodes", { nodes }),
    form("Upgrade Windows", { Release: ["2025", "2022", "2019", "2016"] }, (release) =>
      call(`# Setup of Windows Server ${release} on ${node}`, "upgrade-nodes", { nodes, release })),
    ...(ticket ? [] : [power("Cut its power", `Stop-VM ${own} -TurnOff`, { node, do: "power-off" }),
      power("Power it on", `Start-VM ${own}`, { node, do: "power-on" })]),
  ];
}

/** @type {(group: string, resource: Resource, others: string[]) => Command[]} */
function ofProduct(group, { guest, replicas }, others) {
  const path = (/** @type {string} */ node) => `SQLSERVER:\\SQL\\${node}\\DEFAULT\\AvailabilityGroups\\${group}`;
  if (guest) {
    return [form("Migrate", { To: [BEST, ...others], Type: ["Live", "Quick", "Shutdown", "TurnOff"] }, (to, type) =>
      call(`Move-ClusterVirtualMachineRole ${q(group)}${option("Node", chosen(to))} -MigrationType ${type}`,
        "migrate-virtual-machine", { group, to: chosen(to), migration: kebab(type) }))];
  }
  return replicas ? [
    form("Fail over", { To: others, "Allow data loss": false }, (to, loses) =>
      call(`Switch-SqlAvailabilityGroup -Path ${q(path(to))}${loses && " -AllowDataLoss"}`,
        "fail-over-availability-group", { group, to, "allow-data-loss": Boolean(loses) })),
    form("Resume data movement", { Replica: others }, (node) =>
      call(`dir ${q(`${path(node)}\\AvailabilityDatabases`)} | Resume-SqlAvailabilityDatabase`, "resume-replica", { group, node })),
  ] : [];
}

/** @type {(group: Group, cluster: Cluster) => Command[]} */
export function ofGroup({ name: group, owner, "preferred-owners": preferred }, { nodes, resources, types }) {
  const [own, others] = [q(group), names(nodes).filter((it) => it !== owner)];
  const ranks = nodes.slice(0, Math.max(4, preferred.length)).map((_, at) =>
    [`Choice ${at + 1}`, [...new Set([preferred[at] ?? "none", "none", ...names(nodes)])]]);
  return [
    plain("Start role", `Start-ClusterGroup ${own}`, "online-group", { group }),
    plain("Stop role", `Stop-ClusterGroup ${own}`, "offline-group", { group }),
    form("Move", { To: [BEST, ...others] }, (to) =>
      call(`Move-ClusterGroup ${own}${option("Node", chosen(to))}`, "move-group", { group, to: chosen(to) })),
    ...resources.filter((it) => it.group === group).flatMap((it) => ofProduct(group, it, others)),
    form("Preferred owners", Object.fromEntries(ranks), (...all) => {
      const wanted = [...new Set(all)].flatMap((name) => nodes.filter((it) => it.name === name));
      return together([setProperty({ kind: "group", name: group }, "PreferredOwners", wanted.map((it) => it.id).join())],
        `Set-ClusterOwnerNode -Group ${own} -Owners ${names(wanted).join() || "''"}`);
    }),
    form("Add resource", { Name: "", Type: names(types) }, (name, type) => createResource(group, name, type)),
    plain("Remove", `Remove-ClusterGroup ${own} -RemoveResources`, "delete-group", { group, "with-resources": true }),
  ];
}

/** @type {(group: string, name: string, type: string, disk?: string) => Click} */
export const createResource = (group, name, type, disk) =>
  call(`Add-ClusterResource ${q(name)} -Group ${q(group)} -ResourceType ${q(type)}`,
    "create-resource", { group, name, "resource-type": type, disk });

/**
 * A check box for each name. Additions come first, so that a list is never empty in between.
 * @type {(label: string, all: string[], now: string[], change: (name: string, remove: boolean) => Click,
 *   text?: (wanted: string[]) => string) => Command}
 */
const checklist = (label, all, now, change, text) => {
  const fields = Object.fromEntries(all.map((it) => [it, now.includes(it)]));
  return form(label, fields, (...boxes) => {
    const wanted = Object.keys(fields).filter((_, at) => boxes[at]);
    return together([...wanted.filter((it) => !now.includes(it)).map((it) => change(it, false)),
      ...now.filter((it) => !wanted.includes(it)).map((it) => change(it, true))], text?.(wanted));
  });
};

/** @type {(it: Resource, nodes: string[]) => Command[]} */
function ofDiskResource({ name, group, "shared-volume": isShared }, nodes) {
  const [resource, own] = [`${group}/${name}`, q(name)];
  const file = "C:\\ClusterStorage\\Volume1\\test.txt";
  return [
    plain("Turn on maintenance mode", `Suspend-ClusterResource ${own}`, "set-maintenance", { resource, on: true }),
    plain("Turn off maintenance mode", `Resume-ClusterResource ${own}`, "set-maintenance", { resource, on: false }),
    ...(isShared ? [
      plain("Take out of Cluster Shared Volumes", `Remove-ClusterSharedVolume ${own}`, "remove-shared-volume", { resource }),
      form("Write a test file", { On: nodes, Text: "hello" }, (node, text) =>
        call(`Invoke-Command ${node} { Set-Content ${file} ${q(text)} }`, "write-volume", { resource, node, page: 0, text })),
      form("Read the test file", { On: nodes }, (node) =>
        call(`Invoke-Command ${node} { Get-Content ${file} }`, "read-volume", { resource, node, page: 0 })),
    ] : [plain("Add to Cluster Shared Volumes", `Add-ClusterSharedVolume ${own}`, "add-shared-volume", { resource })]),
  ];
}

/** @type {(it: Resource, cluster: Cluster) => Command[]} */
export function ofResource(it, { nodes, groups, resources }) {
  const [resource, own] = [`${it.group}/${it.name}`, q(it.name)];
  const siblings = names(resources.filter((other) => other.group === it.group && other !== it));
  return [
    plain("Bring online", `Start-ClusterResource ${own}`, "online-resource", { resource }),
    plain("Take offline", `Stop-ClusterResource ${own}`, "offline-resource", { resource }),
    checklist("Possible owners", names(nodes), it["possible-owners"],
      (node, remove) => call("", "set-possible-owners", { resource, nodes: [node], remove }),
      (wanted) => `Set-ClusterOwnerNode -Resource ${own} -Owners ${wanted.join()}`),
    checklist("Dependencies", siblings, it.depends.flat(), (provider, remove) =>
      call(`${remove ? "Remove" : "Add"}-ClusterResourceDependency ${own} ${q(provider)}`, "set-dependency", { resource, provider, remove })),
    plain("Simulate failure", `Test-ClusterResourceFailure ${own}`, "fail-resource", { resource }),
    ...(it.type.endsWith("Network Name")
      ? [plain("Repair", `# Repair of the computer object of ${it.name}`, "repair-resource", { resource })] : []),
    ...(it.disk ? ofDiskResource(it, names(nodes)) : []),
    form("Assign to another role", { Role: names(groups).filter((name) => name !== it.group) }, (group) =>
      call(`Move-ClusterResource ${own} -Group ${q(group)}`, "move-resource", { resource, group })),
    plain("Remove", `Remove-ClusterResource ${own}`, "delete-resource", { resource }),
  ];
}

/** @type {(disk: Disk) => Command[]} */
export const ofFreeDisk = ({ name, number }) =>
  [plain("Add to the cluster", `Get-ClusterAvailableDisk | ? Number -eq ${number} | Add-ClusterDisk`, "add-disk", { disk: name })];

/** @type {(name: string) => Command[]} */
export const ofType = (name) => [plain("Remove", `Remove-ClusterResourceType ${q(name)}`, "delete-resource-type", { name })];

/** @type {(name: string, cluster: Cluster) => Command[]} */
export const ofFaultDomain = (name, cluster) => [
  form("Set parent", { Parent: ["", ...names(cluster["fault-domains"].filter((it) => it.kind !== "node"))] }, (parent) =>
    call(`Set-ClusterFaultDomain -Name ${q(name)} -Parent ${q(parent)}`, "set-fault-domain", { name, parent })),
  plain("Remove", `Remove-ClusterFaultDomain -Name ${q(name)}`, "delete-fault-domain", { name }),
];

/** @type {(cluster: Cluster) => Command} */
export function quorum({ disks, endpoints }) {
  /** @type {Record<string, [flag: string, witness: object]>} */
  const all = { "No witness": ["NoWitness", { kind: "none" }] };
  for (const { name, resource } of disks) all[`Disk ${name}`] = [`DiskWitness ${q(resource?.replace(/^.*?\//, "") ?? name)}`, { kind: "disk", disk: name }];
  for (const { name, path, cloud } of endpoints) {
    all[`${cloud ? "Cloud" : "Share"} ${name}`] = [cloud ? `CloudWitness -AccountName ${q(name)}` : `FileShareWitness ${q(path ?? name)}`,
      { kind: cloud ? "cloud" : "share", endpoint: name }];
  }
  return form("Configure quorum", { Witness: Object.keys(all), "Only the disk has a vote": false }, (choice, isOnly) =>
    call(`Set-ClusterQuorum -${all[choice][0].replace("DiskWitness", isOnly ? "DiskOnly" : "$&")}`,
      "set-quorum", { witness: all[choice][1], "disk-only": Boolean(isOnly) }));
}

/** @type {(manager: Manager) => Command} */
export const addNode = ({ status, cluster }) =>
  form("Add node", { Server: names(status.machines).filter((it) => !names(cluster?.nodes).includes(it)) }, (node) =>
    call(`Add-ClusterNode ${q(node)}`, "add-nodes", { nodes: [node] }));

/** @type {(cluster: Cluster) => Command[]} */
export const ofCluster = ({ cluster }) => [
  plain("Update functional level", "Update-ClusterFunctionalLevel", "update-functional-level"),
  form("Add resource type", { Name: "", DLL: "" }, (name, dll) =>
    call(`Add-ClusterResourceType ${q(name)} ${q(dll)}`, "create-resource-type", { name, dll })),
  form("Add fault domain", { Name: "", Type: ["Site", "Rack", "Chassis"] }, (name, type) =>
    call(`New-ClusterFaultDomain -Name ${q(name)} -Type ${type}`, "create-fault-domain", { domain: { name, kind: kebab(type) } })),
  plain("Reset fault domains", "Set-ClusterFaultDomainXML -XML '<Topology/>'", "replace-fault-domains", { domains: [] }),
  plain("List all objects", "Get-ClusterNode; Get-ClusterGroup; Get-ClusterResource", "list-objects"),
  plain("List its properties", "Get-Cluster | Format-List *", "get-properties", { target: { kind: "cluster" } }),
  form("Read a property", { Name: Object.keys(cluster.properties ?? {}) }, (name) =>
    call(`(Get-Cluster).${name}`, "get-property", { target: { kind: "cluster" }, name })),
];
