// The health of each object, which decides its colour and its icon everywhere on the page.

/** @import { Health, Run, Snapshot, Status } from "./types.js" */
import { goneFrom, hasLiveOwner, status, witnessHolder } from "./recording.mjs";
import { counted, grouped, listed } from "./text.mjs";

/** @type {Health[]} The worst first. */
export const SEVERITY = ["bad", "warning", "pending", "paused", "offline", "good"];

/** @type {Record<string, Health>} By the states of roles and resources. */
const STATES = {
  Online: "good",
  Offline: "offline",
  Failed: "bad",
  "Partial Online": "warning",
  "on several nodes": "bad",
};

/** @param {string} state */
export const healthOfState = (state) => STATES[state] ?? "pending";

/** @type {(now: Snapshot, name: string) => Status} */
export function nodeStatus(now, name) {
  const node = now.nodes[name];
  const { word, is } = status(node);
  if (is === "off") return { word, health: "bad" };
  if (word === "starting" || word === "Joining") return { word, health: "pending" };
  if (is === "wait" || node.quorum !== "held") return { word, health: "warning" };
  return { word, health: word === "Paused" ? "paused" : "good" };
}

/** @type {(now: Snapshot, name: string) => Status & { short?: string } | undefined} */
export function quorumStatus(now, name) {
  const node = now.nodes[name];
  if (node?.failed_count) return { word: "no quorum", health: "bad" };
  if (node?.life !== "running") return undefined;
  if (node.quorum === "asking") return { word: "… asks the witness", short: "… asking", health: "pending" };
  if (node.quorum !== "held") return { word: "no quorum", health: "bad" };
  if (node.forced) return { word: "⚠ forced quorum", short: "⚠ forced", health: "warning" };
  if (goneFrom(now, name).length) return { word: "quorum in doubt", short: "in doubt", health: "warning" };
  return { word: "✓ quorum", health: "good" };
}

/**
 * A node's status where its quorum is not shown beside it.
 * @type {(now: Snapshot, name: string) => Status}
 */
export function nodeSummary(now, name) {
  const own = nodeStatus(now, name);
  return own.word === "Up" && own.health !== "good" ? { ...own, word: "no quorum" } : own;
}

/** @type {(now: Snapshot, name: string) => Status} */
export function roleStatus(now, name) {
  const { state, owner, guest = "Running", split_brain: runsTwice, unmonitored } = now.groups[name] ?? {};
  if (runsTwice) return { word: "split brain", health: "bad" };
  if (!state) return { word: "on several nodes", health: "warning" };
  if (!owner) return { word: state, health: "bad" };
  if (unmonitored) return { word: "Unmonitored", health: hasLiveOwner(now, name) ? "warning" : "bad" };
  if (!hasLiveOwner(now, name)) return { word: "node down", health: "bad" };
  if (now.nodes[owner].life === "frozen") return { word: "frozen", health: "warning" };
  if (state === "Online" && guest !== "Running") return { word: guest, health: "warning" };
  return { word: state, health: healthOfState(state) };
}

/** @type {(run: Run, now: Snapshot) => { say: string, why: string } | undefined} The words for roles that run twice. */
export function splitBrain({ topology }, now) {
  const all = topology.groups.filter((it) => now.groups[it.name]?.split_brain);
  const twice = all.filter((it) => !it.core || all.every((one) => one.core)).map((it) => it.name);
  const owners = [...new Set(twice.flatMap((it) => now.groups[it]?.owners ?? []))];
  const forced = owners.filter((it) => now.nodes[it]?.forced);
  return !owners.length ? undefined : {
    say: `Split brain: ${counted(twice)} ${twice.length > 1 ? "run" : "runs"} on ${listed(owners)}.`,
    why: `${forced.length ? `Quorum was forced on ${listed(forced)}. ` : ""}The data of the copies drifts apart.`,
  };
}

/**
 * Of a machine that is no node.
 * @type {(now: Snapshot, name: string) => Status}
 */
export function machineStatus({ wounds, nodes }, name) {
  const word = ["off", "frozen"].find((it) => it === nodes[name]?.life) ?? wounds.stopped?.[name];
  if (!word) return { word: "running", health: "good" };
  return { word, health: word === "off" ? "bad" : "warning" };
}

/** @type {(now: Snapshot, name: string) => Status & { holder?: string }} */
export function diskStatus(now, name) {
  const { witness } = now.cluster;
  const isWitness = witness?.name === name;
  const holder = (isWitness ? witnessHolder(now) : now.disks[name]) ?? undefined;
  const isHostDown =
    isWitness &&
    witness.machine &&
    (now.nodes[witness.machine]
      ? now.nodes[witness.machine].life === "off"
      : now.wounds.stopped?.[witness.machine]);
  if (now.dead[name] || isHostDown) return { word: "not reachable", health: "bad", holder };
  if (!holder) return { word: "not held", health: "offline" };
  const health = now.nodes[holder]?.life === "running" ? "good" : "warning";
  return { word: `held by ${holder}`, health, holder };
}

/**
 * The status of one copy of a replicated disk; any other disk has only one.
 * @type {(now: Snapshot, name: string, copy: number) => Status & { holder?: string }}
 */
export function copyStatus(now, name, copy) {
  const [status, own] = [diskStatus(now, name), now.cluster.copies?.[name]?.[copy]];
  if (!own) return status;
  const word = `${own.place}: ${own.state}`;
  if (own.state === "source") return { ...status, word };
  return { word, health: own.state === "in sync" ? "good" : "warning" };
}

/** @type {(word: string) => Status} Of the state that the cluster gives a network. */
export const stateOfNetwork = (word) => ({ word, health: word === "Up" ? "good" : word === "Partitioned" ? "warning" : "bad" });

/** @param {string[][]} partitions */
const cut = (partitions) => `cut: ${partitions.map(listed).join(" ✕ ")}`;

/** @type {(now: Snapshot, name: string) => Status} */
export function networkStatus({ wounds, hidesCauses, cluster }, name) {
  if (hidesCauses && cluster.networks[name]) return stateOfNetwork(cluster.networks[name]);
  const { down, slow, islands, links = [] } = wounds.networks?.[name] ?? {};
  if (down) return { word: "down", health: "bad" };
  if (islands) return { word: cut(islands), health: "bad" };
  // Where a router or another network says who is cut off from whom, that is enough.
  const own = links.filter((ends) => !wounds.routers && (wounds.islands ?? [ends.flat()])
    .some((island) => ends.every((end) => end.some((it) => island.includes(it)))));
  if (own.length) return { word: own.map(cut).join("; "), health: "bad" };
  return slow ? { word: "slow or lossy", health: "warning" } : { word: "Up", health: "good" };
}

/** @type {(now: Snapshot, place: number) => Status} */
export function routerStatus({ wounds }, place) {
  const parts = wounds.routers?.[place];
  return parts ? { word: cut(parts), health: "bad" } : { word: "Up", health: "good" };
}

/**
 * How many nodes and how many roles have each status, the worst first.
 * @type {(run: Run, now: Snapshot) => [string, (Status & { count: number })[]][]}
 */
export function summary({ topology }, now) {
  const tally = (/** @type {Status[]} */ all) =>
    grouped(all, (it) => it.health + it.word)
      .map((alike) => ({ ...alike[0], count: alike.length }))
      .sort((a, b) => SEVERITY.indexOf(a.health) - SEVERITY.indexOf(b.health));
  const roles = topology.groups.filter((it) => !it.core && now.groups[it.name]);
  return [
    ["Nodes", tally(now.cluster.members.map((it) => nodeSummary(now, it)))],
    ["Roles", tally(roles.map((it) => roleStatus(now, it.name)))],
  ];
}
