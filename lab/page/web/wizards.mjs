// The wizards that create roles and shares, each of several operations.

/** @import { Click, Cluster, Field, Part, Sheet, Values } from "./api.js" */
/** @import { Scene } from "./types.js" */
import { address, choice, number, required, text } from "./fields.mjs";
import { availableDisks, takeDisk } from "./forms.mjs";
import { resourceOfDisk, resourcesOf } from "./objects.mjs";
import { call, createResource, names, option, quoted as q, setProperty, together } from "./operations.mjs";
import { AVAILABLE_STORAGE } from "./recording.mjs";
import { data, state } from "./store.mjs";
import { html } from "./ui.mjs";

/** @type {(group: string, name: string, type: string, values: Values, providers?: string[]) => Click} */
const resource = (group, name, type, values, providers = []) => together([
  createResource(group, name, type),
  ...Object.entries(values).map(([key, value]) => setProperty({ kind: "resource", name: `${group}/${name}` }, key, value, true)),
  ...providers.map((provider) => call("", "set-dependency", { resource: `${group}/${name}`, provider })),
]);

/** @type {(group: string) => Click} */
const createGroup = (group) => call(`Add-ClusterGroup ${q(group)}`, "create-group", { group });
/** @type {(group: string) => Click} */
const start = (group) => call(`Start-ClusterGroup ${q(group)}`, "online-group", { group });

/** @type {(cluster: Cluster, prefix: string) => string} */
function freeName({ groups }, prefix) {
  const taken = names(groups).map((it) => it.toUpperCase());
  let count = 1;
  while (taken.includes(`${prefix}${count}`)) count += 1;
  return `${prefix}${count}`;
}

/** All machines of the lab, also those that are no nodes. */
export const machines = () => state.run?.topology.machines ?? [];

/** @type {(cluster: Cluster) => string[]} */
const takenAddresses = ({ resources }) => [...resources.map((it) => `${it.private?.Address}`), ...machines().flatMap((it) => it.addresses)];

/** @type {(cluster: Cluster) => string} The first free address after the highest one of a role. */
function freeAddress(cluster) {
  const network = cluster.networks.find((it) => it.properties?.Role === 3) ?? cluster.networks[0];
  const prefix = network.address.replace(/\d+$/, "");
  const hosts = takenAddresses(cluster).filter((it) => it.startsWith(prefix)).map((it) => Number(it.slice(prefix.length)));
  return `${prefix}${Math.min(254, Math.max(0, ...hosts) + 1)}`;
}

/** @type {(cluster: Cluster, isComputerName?: boolean) => Field} */
const nameField = ({ groups, resources, cluster }, isComputerName) => text("Name", "Name", (name) => required(name) ||
  ([...names([...groups, cluster]), ...machines().map((it) => it.name), ...resources.map((it) => `${it.private?.Name ?? ""}`)]
    .some((it) => it.toLowerCase() === name.toLowerCase()) && `${name} is in use`) ||
  (isComputerName && !/^[A-Za-z\d][A-Za-z\d-]{0,14}$/.test(name) && "enter at most 15 letters, digits and hyphens"));

/** @type {(cluster: Cluster, value: string) => string | false} Why no role can have a valid address. */
function unusable(cluster, value) {
  const numeric = (/** @type {string} */ it) => it.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  const networks = cluster.networks.filter((it) => it.properties?.Role === 3);
  const isInside = networks.some((it) => {
    const host = numeric(value) - numeric(it.address);
    return host > 0 && host < 2 ** (32 - it["prefix-length"]) - 1;
  });
  if (!isInside) return `enter the address of a host in ${networks.map((it) => `${it.address}/${it["prefix-length"]}`).join(" or ") || "a network for clients"}`;
  return takenAddresses(cluster).includes(value) && `${value} is in use`;
}

/** @type {(cluster: Cluster) => Sheet["tabs"][0]} */
const accessPoint = (cluster) => ({
  label: "Client access point",
  parts: [() => html`<p class="soft">Clients reach the role by this name and address, on whichever node it runs.</p>`,
    nameField(cluster, true),
    text("Address", "IP address", (it) => address(it) || unusable(cluster, it))],
});

/** @type {(cluster: Cluster, isOptional?: boolean) => Sheet["tabs"][0]} */
const storage = (cluster, isOptional) => ({
  label: "Storage",
  parts: [() => html`<p class="soft">The disks of Available Storage. <b>Add disk</b> under Disks puts one there.</p>`,
    choice("Disk", "Disk", { ...(isOptional && { "": "None" }), ...availableDisks(cluster) })],
});

/**
 * The requests for a role with a name, an address and perhaps a disk, on which its `service` depends.
 * @type {(cluster: Cluster, values: Values, service: [name: string, type: string, values: Values], text: string) => Click}
 */
function withAccessPoint(cluster, { Name: group, Address, Disk: disk }, service, cmdlet) {
  const owner = cluster.groups.find((it) => it.name === AVAILABLE_STORAGE)?.owner;
  return together([
    createGroup(group),
    ...(disk && cluster.nodes.length > 1 ? [call("", "move-group", { group, to: owner })] : []),
    ...(disk ? [takeDisk(cluster, disk, group, owner)] : []),
    resource(group, `IP Address ${Address}`, "IP Address", { Address }),
    resource(group, group, "Network Name", {}),
    resource(group, ...service, [group, ...(disk ? [disk] : [])]),
    start(group),
  ], `${cmdlet} -Name ${q(group)} -StaticAddress ${Address}${option("Storage", disk)}`);
}

/** @type {(title: string, icon: string, steps: Sheet["tabs"], present: Values, make: (values: Values) => Click) => Sheet} */
function wizard(title, icon, steps, present, make) {
  const fields = steps.flatMap((it) => it.parts).filter((it) => typeof it === "object");
  /** @type {Part} */
  const summary = (values) => html`<table><tbody>${fields.map((it) =>
    html`<tr><th scope="row">${it.label}</th><td>${it.shown(values)}</td></tr>`)}</tbody></table>`;
  return {
    title, icon, present, isWizard: true,
    tabs: [...steps, { label: "Confirmation", parts: [summary] }],
    make: (values) => ({ ...make(values), label: `Created ${values.Name}`, rollback: together([call("", "offline-group", { group: values.Name }),
      call("", "delete-group", { group: values.Name, "with-resources": true })]) }),
  };
}

/** @type {(cluster: Cluster) => Sheet} */
const fileServer = (cluster) => wizard("New file server", "folder", [accessPoint(cluster), storage(cluster)],
  { Name: freeName(cluster, "FS"), Address: freeAddress(cluster), Disk: Object.keys(availableDisks(cluster))[0] ?? "" },
  (values) => withAccessPoint(cluster, values, [`File Server (\\\\${values.Name})`, "File Server", {}], "Add-ClusterFileServerRole"));

/** @type {(cluster: Cluster) => Sheet} */
const genericService = (cluster) => wizard("New generic service", "app", [
  { label: "Service", parts: [() => html`<p class="soft">The cluster starts this Windows service on the role's node, and watches it.</p>`,
    text("Service", "Service name", required)] },
  accessPoint(cluster), storage(cluster, true),
], { Service: "W3SVC", Name: freeName(cluster, "APP"), Address: freeAddress(cluster), Disk: "" },
(values) => withAccessPoint(cluster, values, [`${values.Service} (${values.Name})`, "Generic Service", { ServiceName: values.Service }],
  `Add-ClusterGenericServiceRole -ServiceName ${q(values.Service)}`));

/** @type {(cluster: Cluster, scene: Scene) => Sheet} */
function virtualMachine(cluster, scene) {
  const volumes = Object.fromEntries(cluster.disks.flatMap(({ name, number }) => {
    const path = resourceOfDisk(scene, name)?.volume;
    return path ? [[`${number}`, path]] : [];
  }));
  const [first = ""] = Object.keys(volumes);
  /** @type {Part[]} */
  const parts = [nameField(cluster), number("Memory", "Memory", { unit: "GB", min: 1, max: 1024 }), first ? choice("Volume", "Stored on", volumes)
    : () => html`<p class="soft">The cluster has no shared volume, so this guest depends on no disk.</p>`];
  return wizard("New virtual machine", "screen", [{ label: "Virtual machine", parts }], { Name: freeName(cluster, "VM"), Memory: "4", Volume: first },
    ({ Name: group, Memory, Volume }) => {
      const set = (/** @type {string} */ name, /** @type {unknown} */ value) =>
        call("", "set-private-property", { target: { kind: "resource", name: `${group}/Virtual Machine ${group}` }, name, value, create: true });
      return together([createGroup(group), createResource(group, `Virtual Machine ${group}`, "Virtual Machine"),
        set("LabMemoryBytes", Number(Memory) * 2 ** 30), ...(Volume ? [set("LabVolume", Volume)] : []), start(group)],
      `New-VM ${q(group)} -MemoryStartupBytes ${Memory}GB${option("Path", volumes[Volume])}\nAdd-ClusterVirtualMachineRole -VMName ${q(group)}\nStart-VM ${q(group)}`);
    });
}

/** @type {(cluster: Cluster) => Sheet} */
const emptyRole = (cluster) => ({
  title: "New empty role", icon: "role", present: { Name: freeName(cluster, "ROLE") },
  tabs: [{ label: "Role", parts: [nameField(cluster)] }],
  make: ({ Name }) => ({ ...createGroup(Name), label: `Created ${Name}` }),
});

/** @type {(scene: Scene) => string | false} A page may not start programs on this computer. */
const needsSimulator = ({ run }) => data.live && run.backend !== "sim" && "Only in the simulator";

/** @type {(scene: Scene) => string | false} */
const needsDisk = (scene) => !resourcesOf(scene, AVAILABLE_STORAGE).length && "Needs a disk in Available Storage";

/** @type {{ label: string, icon: string, sheet: (cluster: Cluster, scene: Scene) => Sheet, obstacle?: (scene: Scene) => string | false }[]} */
export const WIZARDS = [
  { label: "File server", icon: "folder", sheet: fileServer, obstacle: needsDisk },
  { label: "Generic service", icon: "app", sheet: genericService, obstacle: needsSimulator },
  { label: "Virtual machine", icon: "screen", sheet: virtualMachine, obstacle: needsSimulator },
  { label: "Empty role", icon: "role", sheet: emptyRole },
];

/** @type {(cluster: Cluster, group: string) => Sheet} */
export function newShare({ resources }, group) {
  const own = resources.filter((it) => it.group === group);
  const [host, disk] = [own.find((it) => it.type === "Network Name"), own.find((it) => it.disk)];
  return {
    title: `Add a file share to ${group}`, icon: "folder", present: { Name: "Docs", Path: "D:\\Shares\\Docs" },
    tabs: [{ label: "Share", parts: [text("Name", "Share name", required), text("Path", "Folder", required)] }],
    make: ({ Name: name, Path }) => ({
      ...together([
        resource(group, name, "File Share", { ShareName: name, Path }, names([host, disk].filter((it) => it !== undefined))),
        call("", "online-resource", { resource: `${group}/${name}` }),
      ], `New-SmbShare -Name ${q(name)} -Path ${q(Path)} -ScopeName ${q(String(host?.private?.Name))}`),
      label: `Added the share ${name} to ${group}`,
      rollback: together(["offline-resource", "delete-resource"].map((it) => call("", it, { resource: `${group}/${name}` }))),
    }),
  };
}
