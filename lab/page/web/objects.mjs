// The objects of a cluster at one moment of its run, as an administrator knows them.

/** @import { Network, Resource, Role, Scene, Selection, Snapshot, Status } from "./types.js" */
import { healthOfState, roleStatus } from "./health.mjs";

/** @type {[type: RegExp, icon: string, role?: string][]} The first that a role has gives its type. */
const TYPES = [
  [/^Virtual Machine$/, "screen"],
  [/^SQL Server( Availability Group)?$/, "disk"],
  [/^Scale.Out File Server$/, "folder"],
  [/^File (Server|Share)$/, "folder", "File Server"],
  [/^Print Spooler$/, "app", "Print Server"],
];
/** @type {[RegExp, string][]} Resources that a role has for the sake of another one. */
const SUPPORTING = [[/Address$/, "net"], [/Network Name$/, "label"], [/^Physical Disk$/, "disk"], [/ Witness$/, "vote"]];

/** @param {string} type */
export const resourceIcon = (type) => [...TYPES, ...SUPPORTING].find(([it]) => it.test(type))?.[1] ?? "app";

/** @type {(role: Role) => { type: string, icon: string }} */
export function roleType({ resources }) {
  for (const [pattern, icon, role] of TYPES) {
    const found = resources.find((it) => pattern.test(it.type));
    if (found) return { type: role ?? found.type, icon };
  }
  const main = resources.findLast(({ type }) => !SUPPORTING.some(([it]) => it.test(type)));
  return main ? { type: main.type, icon: "app" } : { type: "Other", icon: "role" };
}

/** @type {(scene: Scene, name: string) => Role | undefined} */
export const roleNamed = ({ run }, name) => run.topology.groups.find((it) => it.name === name);

/** @type {(scene: Scene) => Role[]} The roles that exist, without the cluster's own groups. */
export const rolesOf = ({ run, now }) => run.topology.groups.filter((it) => !it.core && now.groups[it.name]);

/** @type {(scene: Scene, object?: Selection) => Selection | undefined} A role may have another name at another moment. */
export function underPresentName(scene, object) {
  if (object?.kind !== "group" || scene.now.groups[object.name]) return object;
  const id = roleNamed(scene, object.name)?.id;
  const name = scene.run.topology.groups.find((it) => it.id === id && scene.now.groups[it.name])?.name;
  return name ? { kind: "group", name } : object;
}

/** @type {(now: Snapshot, network: string) => string} The cluster's name for a network of the lab. */
export const networkName = (now, network) => now.properties[`network ${network}`]?.Name ?? network;

/** @type {Record<string, string>} By the lab's words for the use of a network, and by the cluster's numbers. */
const USES = { clients: "Cluster and Client", cluster: "Cluster Only", none: "None", 3: "Cluster and Client", 1: "Cluster Only", 0: "None" };

/** @type {(now: Snapshot, network: Network) => string} */
export const networkUse = (now, { name, role }) => USES[now.properties[`network ${name}`]?.Role ?? role];

/** @typedef {Resource & { group: string, path: string }} Placed A resource with its `GROUP/NAME`. */

/** @type {(scene: Scene, group: string) => Placed[]} */
export function resourcesOf(scene, group) {
  const known = roleNamed(scene, group)?.resources ?? [];
  const present = Object.keys(scene.now.groups[group]?.resources ?? {});
  return present.map((name) =>
    ({ type: "resource", ...known.find((it) => it.name === name), name, group, path: `${group}/${name}` }));
}

/** @type {(scene: Scene, path: string) => Placed | undefined} */
export const resourceAt = (scene, path) => scene.run.topology.groups.filter((it) => path.startsWith(`${it.name}/`))
  .flatMap((it) => resourcesOf(scene, it.name)).find((it) => it.path === path);

/** @type {(scene: Scene, disk: string) => Placed | undefined} */
export function resourceOfDisk(scene, disk) {
  const role = scene.run.topology.groups.find((it) => it.resources.some((one) => one.disk === disk && scene.now.groups[it.name]?.resources[one.name]));
  return role && resourcesOf(scene, role.name).find((it) => it.disk === disk);
}

/** @type {(now: Snapshot, resource: Placed) => Status} */
export function resourceStatus(now, { group, name }) {
  const [role, word] = [roleStatus(now, group), now.groups[group]?.resources[name] ?? "Offline"];
  return role.word === "node down" ? role : { word, health: healthOfState(word) };
}

/** @param {Snapshot} now */
export const quorateNode = (now) => Object.values(now.nodes).find((it) => it.life === "running" && it.quorum === "held");

/** @type {(one?: Selection, other?: Selection) => boolean} */
export const isSame = (one, other) => one?.kind === other?.kind && one?.name === other?.name;

/**
 * The object that has a row in a list for this one: the role of a resource, and otherwise itself.
 * @type {(scene: Scene, object: Selection) => Selection}
 */
export function listedObject(scene, object) {
  const group = object.kind === "resource" && resourceAt(scene, object.name)?.group;
  return group ? { kind: "group", name: group } : object;
}

/** @type {(scene: Scene, object: Selection) => boolean} */
export function exists(scene, { kind, name }) {
  if (kind === "group") return Boolean(scene.now.groups[name]);
  if (kind === "resource") return Boolean(resourceAt(scene, name));
  return kind !== "node" || scene.now.cluster.members.includes(name);
}
