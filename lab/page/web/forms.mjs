// The small forms of commands that need a name or a choice.

/** @import { Click, Cluster, Part, Sheet, Values } from "./api.js" */
/** @import { Placed } from "./objects.mjs" */
/** @import { Scene } from "./types.js" */
import { choice, plainly, required, text } from "./fields.mjs";
import { call, createResource, kebab, moveResource, names, quoted as q, read, together } from "./operations.mjs";
import { AVAILABLE_STORAGE } from "./recording.mjs";
import { capacity } from "./text.mjs";
import { html } from "./ui.mjs";

/** @type {(title: string, icon: string, parts: Part[], present: Values, make: (values: Values) => Click) => Sheet} */
const form = (title, icon, parts, present, make) =>
  ({ title, icon, tabs: [{ label: title, parts }], present, make: (values) => ({ label: title, ...make(values) }) });

/** @type {(title: string, icon: string, label: string, choices: Record<string, string>, make: (chosen: string) => Click) => Sheet} */
const oneOf = (title, icon, label, choices, make) =>
  form(title, icon, [choice(label, label, choices)], { [label]: Object.keys(choices)[0] ?? "" }, (values) => make(values[label]));

/** @type {(title: string, warning: string, click: Click) => Sheet} */
export const confirmation = (title, warning, click) => form(title, "help", [() => html`<p>${warning}</p>`], {}, () => click);

/** @type {(node: string) => Click} */
export const addNode = (node) => ({ ...call(`Add-ClusterNode ${q(node)}`, "add-nodes", { nodes: [node] }), label: `Added ${node}` });

/** @type {(cluster: Cluster, scene: Scene) => Sheet} */
export const addServer = ({ nodes }, { run }) => oneOf("Add node", "node", "Server",
  plainly(names(run.topology.machines.filter((it) => it.kind === "member" && !names(nodes).includes(it.name)))), addNode);

/** @type {(cluster: Cluster, only?: string) => Sheet} */
export function addDisk({ disks }, only) {
  const free = disks.filter((it) => !it.resource && (!only || it.name === only));
  const choices = Object.fromEntries(free.map((it) => [it.name, `${it.name} · ${capacity(it.size)}`]));
  return oneOf("Add disk", "disk", "Disk", choices, (disk) => ({
    ...call(`Get-ClusterAvailableDisk | ? Number -eq ${free.find((it) => it.name === disk)?.number} | Add-ClusterDisk`, "add-disk", { disk }),
    label: `Added the disk ${disk}`,
  }));
}

/** @type {(cluster: Cluster) => Record<string, string>} The disks of Available Storage, with their sizes. */
export const availableDisks = ({ resources, disks }) => Object.fromEntries(resources.filter((it) => it.group === AVAILABLE_STORAGE)
  .map(({ name, disk }) => [name, `${name} · ${capacity(disks.find((it) => it.name === disk)?.size ?? 0)}`]));

/**
 * Moves a disk of Available Storage into a role. A resource moves only between groups of one owner.
 * @type {(cluster: Cluster, disk: string, group: string, owner?: string) => Click}
 */
export function takeDisk({ groups }, disk, group, to) {
  const isElsewhere = groups.find((it) => it.name === AVAILABLE_STORAGE)?.owner !== to;
  return together([
    ...(to && isElsewhere
      ? [call(`Move-ClusterGroup ${q(AVAILABLE_STORAGE)} -Node ${q(to)}`, "move-group", { group: AVAILABLE_STORAGE, to })] : []),
    moveResource(`${AVAILABLE_STORAGE}/${disk}`, disk, group),
  ]);
}

/** @type {(cluster: Cluster, group: string) => Sheet} */
export const addStorage = (cluster, group) => oneOf(`Add storage to ${group}`, "disk", "Disk", availableDisks(cluster), (disk) =>
  ({ ...takeDisk(cluster, disk, group, cluster.groups.find((it) => it.name === group)?.owner), label: `Added ${disk} to ${group}` }));

/** @type {(cluster: Cluster, group: string) => Sheet} */
export const addResource = ({ types }, group) => form(`Add a resource to ${group}`, "app",
  [text("Name", "Name", required), choice("Type", "Type", plainly(names(types)))], { Name: "", Type: "Generic Service" },
  ({ Name, Type }) => ({ ...createResource(group, Name, Type), label: `Added ${Name} to ${group}` }));

/** @type {(cluster: Cluster, resource: Placed) => Sheet} */
export const assign = ({ groups }, { name, path, group }) => ({
  ...form(`Assign ${name} to another role`, "move", [choice("Role", "Role", plainly(names(groups)))], { Role: group },
    ({ Role }) => (Role === group ? together([]) : { ...moveResource(path, name, Role), label: `Assigned ${name} to ${Role}` })),
  isEdit: true,
});

/** @type {(cluster: Cluster, resource: string, volume: string) => Sheet} */
export const writeFile = ({ nodes }, resource, volume) => form("Write a test file", "log",
  [choice("Node", "On the node", plainly(names(nodes))), text("Text", "Text", required)], { Node: nodes[0].name, Text: "hello" },
  ({ Node: node, Text: words }) => call(`Invoke-Command ${node} { Set-Content ${q(`${volume}\\test.txt`)} ${q(words)} }`,
    "write-volume", { resource, node, page: 0, text: words }));

/** @type {(cluster: Cluster, resource: string, volume: string) => Sheet} */
export const readFile = ({ nodes }, resource, volume) => oneOf("Read the test file", "log", "Node", plainly(names(nodes)), (node) =>
  read(`Invoke-Command ${node} { Get-Content ${q(`${volume}\\test.txt`)} }`, "read-volume", { resource, node, page: 0 }));

/** @type {(cluster: Cluster) => string[]} */
const containers = (cluster) => names(cluster["fault-domains"].filter((it) => it.kind !== "node"));

export const addFaultDomain = () => form("Add fault domain", "cluster",
  [text("Name", "Name", required), choice("Type", "Type", plainly(["Site", "Rack", "Chassis"]))], { Name: "", Type: "Site" },
  ({ Name: name, Type: type }) =>
    call(`New-ClusterFaultDomain -Name ${q(name)} -Type ${type}`, "create-fault-domain", { domain: { name, kind: kebab(type) } }));

/** @type {(cluster: Cluster) => Sheet} */
export function arrangeFaultDomains(cluster) {
  const all = cluster["fault-domains"];
  const present = Object.fromEntries(all.map((it) => [it.name, it.parent ?? ""]));
  const parents = (/** @type {string} */ name) => ({ "": "None", ...plainly(containers(cluster).filter((it) => it !== name)) });
  return {
    ...form("Arrange fault domains", "cluster", ["Parents", ...all.map(({ name, kind }) => choice(name, `${name} (${kind})`, parents(name)))],
      present, (values) => together(names(all).filter((it) => values[it] !== present[it]).map((name) =>
        call(`Set-ClusterFaultDomain -Name ${q(name)} -Parent ${q(values[name])}`, "set-fault-domain", { name, parent: values[name] })))),
    isEdit: true,
    cmdlet: "Get-ClusterFaultDomain",
  };
}

/** @type {(cluster: Cluster) => Sheet} */
export const removeFaultDomain = (cluster) => oneOf("Remove fault domain", "cluster", "Fault domain", plainly(containers(cluster)),
  (name) => call(`Remove-ClusterFaultDomain -Name ${q(name)}`, "delete-fault-domain", { name }));

export const addType = () => form("Add resource type", "app", [text("Name", "Name", required), text("DLL", "DLL", required)],
  { Name: "", DLL: "" }, ({ Name: name, DLL: dll }) => call(`Add-ClusterResourceType ${q(name)} ${q(dll)}`, "create-resource-type", { name, dll }));

/** @type {(cluster: Cluster) => Sheet} */
export const removeType = ({ types }) => oneOf("Remove resource type", "app", "Type", plainly(names(types)),
  (name) => call(`Remove-ClusterResourceType ${q(name)}`, "delete-resource-type", { name }));

/** @type {(cluster: Cluster) => Sheet} */
export const readProperty = ({ cluster }) => oneOf("Read a property", "search", "Property", plainly(Object.keys(cluster.properties ?? {})),
  (name) => read(`(Get-Cluster).${name}`, "get-property", { target: { kind: "cluster" }, name }));
