// The rows of the lists of objects, with the columns of Failover Cluster Manager.

/** @import { Role, Row, Scene, Snapshot, Status } from "./types.js" */
import { MACHINES, WITNESSES } from "./cards.mjs";
import { waitingWords } from "./clients.mjs";
import * as health from "./health.mjs";
import { networkName, networkUse, quorateNode, resourceIcon, resourceOfDisk, resourceStatus, resourcesOf, roleType, rolesOf } from "./objects.mjs";
import { MEANINGS } from "./properties.mjs";
import { currentClientTime } from "./store.mjs";
import { capacity, listed } from "./text.mjs";

/** @type {(scene: Scene, role: Role) => string} */
function roleInformation(scene, role) {
  const [{ now }, { name }] = [scene, role];
  const { resources = {}, replicas } = now.groups[name] ?? {};
  const states = Object.values(resources);
  const online = states.filter((it) => it === "Online").length;
  return [
    online < states.length && `${online} of ${states.length} online`,
    waitingWords(scene, role, currentClientTime()),
    ...Object.entries(replicas ?? {}).map((it) => it.join(": ")),
  ].filter(Boolean).join("; ");
}

/** @type {(now: Snapshot, name: string) => string} */
function ownerOf({ groups }, name) {
  const { owner = "", owners } = groups[name] ?? {};
  return owners ? listed(owners) : owner ?? "";
}

/** @type {(scene: Scene) => Row[]} */
const roles = (scene) => rolesOf(scene).map((role) => {
  const [{ now }, { name }, { type, icon }] = [scene, role, roleType(role)];
  const status = health.roleStatus(now, name);
  const priority = MEANINGS.Priority[now.properties[`group ${name}`]?.Priority ?? role.priority] ?? "";
  return { kind: "group", name, icon, cells: [name, status, type, ownerOf(now, name), priority, roleInformation(scene, role)] };
});

/** @type {(scene: Scene) => Row[]} */
const nodes = ({ run, now }) => now.cluster.members.map((name) => {
  const [{ state, life }, own] = [now.nodes[name], health.nodeSummary(now, name)];
  const { votes = 1, site = "" } = run.topology.machines.find((it) => it.name === name) ?? {};
  const voters = quorateNode(now)?.voters;
  const isUnnoticed = life !== "running" && state === "Up" && voters;
  const word = isUnnoticed || (life !== "running" && voters) ? state : own.word;
  const information = isUnnoticed ? `${own.word}; the cluster has not noticed yet` : word === own.word ? "" : own.word.split(",")[0];
  return { kind: "node", name, icon: "node", cells: [name, { ...own, word }, now.properties[`node ${name}`]?.NodeWeight ?? `${votes}`,
    voters ? `${Number(voters.includes(name))}` : "–", site ?? "", information] };
});

/** @type {(scene: Scene) => Row[]} */
const disks = (scene) => Object.entries(scene.run.topology.capacities).map(([name, bytes]) => {
  const [{ now }, resource] = [scene, resourceOfDisk(scene, name)];
  const use = now.cluster.witness?.name === name ? "Disk Witness in Quorum"
    : resource?.volume ? "Cluster Shared Volume" : resource?.group ?? "Not in the cluster";
  return { kind: "disk", name, icon: "disk", cells: [resource?.name ?? name, resource ? resourceStatus(now, resource) : "", use,
    resource ? ownerOf(now, resource.group) : "", capacity(bytes), [resource?.volume, resource && name].filter(Boolean).join(" on ")] };
});

/** @type {(scene: Scene) => Row[]} */
const networks = ({ run: { topology }, now }) => topology.networks
  .filter(({ name }) => topology.machines.some((it) => now.cluster.members.includes(it.name) && it.networks.includes(name)))
  .map((network) => {
    const [{ name, subnet }, word] = [network, now.cluster.networks[network.name]];
    const own = health.networkStatus(now, name);
    return { kind: "network", name, icon: "net", cells: [networkName(now, name), word ? health.stateOfNetwork(word) : "–", networkUse(now, network),
      subnet, own.word === "Up" || own.word === word ? "" : own.word] };
  });

/** @type {(scene: Scene) => Row[]} The cluster itself, and what has no other list. */
function cluster({ run: { topology }, now }) {
  const [{ witness, members }, votes] = [now.cluster, quorateNode(now)?.votes];
  /** @type {(kind: string, name: string, icon: string, status: Status, type: string, information?: string) => Row} */
  const row = (kind, name, icon, status, type, information = "") => ({ kind, name, icon, cells: [name, status, type, information] });
  return [
    row("cluster", topology.cluster, "cluster", votes ? { health: "good", word: "Quorum" } : { health: "bad", word: "No quorum" }, "Cluster",
      votes && `${votes.have} of ${votes.total} votes, ${votes.needed} needed`),
    ...topology.groups.filter((it) => it.core && !it.isStorage && now.groups[it.name]).map(({ name }) =>
      row("group", name, "role", health.roleStatus(now, name), "Core resources", ownerOf(now, name) && `On ${ownerOf(now, name)}`)),
    ...(witness && witness.kind !== "disk"
      ? [row("witness", witness.name, "vote", health.diskStatus(now, witness.name), WITNESSES[witness.kind])] : []),
    ...topology.routers.map(({ name }, at) => row("router", name, "net", health.routerStatus(now, at), "router")),
    ...topology.machines.filter((it) => !members.includes(it.name)).map(({ name, kind }) =>
      row("machine", name, "node", health.machineStatus(now, name), MACHINES[kind] ?? kind, "Not in the cluster")),
  ];
}

/** @type {(scene: Scene, group: string) => Row[]} */
export const resourceRows = (scene, group) => resourcesOf(scene, group).map((it) => {
  const { Address, Network, Name, DnsName, Path, ServiceName, CommandLine } = scene.now.properties[`resource ${it.path}`] ?? {};
  const information = it.disk ?? (Address ? `${Address}${Network ? ` on ${Network}` : ""}` : DnsName ?? Name ?? Path ?? ServiceName ?? CommandLine);
  return { kind: "resource", name: it.path, icon: resourceIcon(it.type), cells: [it.name, resourceStatus(scene.now, it), it.type, information ?? ""] };
});

/** @type {Record<string, { title: string, icon: string, head: string[], rows: (scene: Scene) => Row[] }>} */
export const LISTS = {
  cluster: { title: "Cluster", icon: "cluster", head: ["Name", "Status", "Type", "Information"], rows: cluster },
  roles: { title: "Roles", icon: "role", head: ["Name", "Status", "Type", "Owner node", "Priority", "Information"], rows: roles },
  nodes: { title: "Nodes", icon: "node", head: ["Name", "Status", "Assigned vote", "Current vote", "Site", "Information"], rows: nodes },
  disks: { title: "Disks", icon: "disk", head: ["Name", "Status", "Assigned to", "Owner node", "Capacity", "Information"], rows: disks },
  networks: { title: "Networks", icon: "net", head: ["Name", "Status", "Cluster use", "Subnet", "Information"], rows: networks },
};
