// What the clients of a role experience, from the timelines that the simulator has recorded.

/** @import { Client, ClientPeriod, Period, Role, Run, Scene, Status } from "./types.js" */
import { lastIndex } from "./recording.mjs";
import { clock, plural } from "./text.mjs";

/** Clients of the lab file that are shown for one role. */
export const NAMED_MAX = 2;
/** A partition into more sides is not drawn as islands. */
const ISLANDS_MAX = 4;

/** @type {WeakMap<Run, Map<number | null, Client[]>>} */
const byRole = new WeakMap();

/** @param {Run} run Its clients by the ids of their roles. */
export function clientRoles(run) {
  const all = byRole.get(run) ?? Map.groupBy(run.clients, (it) => it.role);
  byRole.set(run, all);
  return all;
}

/** @type {(scene: Scene) => string[][] | undefined} The machines of each island, if there are at least two with members. */
export function islandsOf({ now: { wounds, cluster } }) {
  const sides = wounds.sides?.filter((side) => side.some((it) => cluster.members.includes(it))) ?? [];
  return sides.length > 1 && sides.length <= ISLANDS_MAX ? sides : undefined;
}

/** @type {(client: Client) => number} */
const endOf = ({ periods }) => periods.find((it) => it.is === "gone")?.from ?? Infinity;

/**
 * The clients that are shown for a role: one for each island, or else those of the lab file, or else
 * the one that was added.
 * @type {(scene: Scene, role: Role, time: number) => (Client | undefined)[]}
 */
export function clientsOf(scene, role, time) {
  const all = (clientRoles(scene.run).get(role.id) ?? []).filter((it) => time < endOf(it));
  const [named, main] = [all.filter((it) => it.name), all.find((it) => !it.name && !it.machine)];
  const on = (/** @type {string[]} */ side) => [...named, ...all].find((it) => it.machine && side.includes(it.machine)) ??
    (side === scene.now.wounds.sides?.[0] ? main : undefined);
  return islandsOf(scene)?.map(on) ?? (named.length ? named.slice(0, NAMED_MAX) : [main]);
}

/** @type {(period: ClientPeriod & { is: "served" }, count: number) => number} When it had so many writes. They come at even intervals. */
export const timeOfWrite = ({ from, last, saved: [before, after] }, count) =>
  (after - before > 1 ? from + ((last - from) * (count - before - 1)) / (after - before - 1) : from);

/**
 * A client at a moment: its `period`, its writes, and its present or last wait with the `reasons`.
 * @typedef {{ why: string, from: number, to: number }} Reason
 * @typedef {{ period?: ClientPeriod, saved: number, lost: number, waited: number, reasons: Reason[] }} Experience
 * @type {(client: Client, time: number) => Experience}
 */
export function experienceOf({ periods }, time) {
  const past = periods.slice(0, lastIndex(periods, (it) => it.from <= time) + 1);
  const [served, place] = [past.findLast((it) => it.is === "served"), past.findLastIndex((it) => it.is === "waiting")];
  const [before, after] = served?.saved ?? [0, 0];
  const share = served && time < served.last ? (time - served.from) / (served.last - served.from) : 1;
  const saved = after > before ? before + 1 + Math.floor(share * (after - before - 1)) : after;
  const wait = past[place];
  const since = wait?.is === "waiting" ? wait.since : time;
  const first = past.findIndex((it) => it.is === "waiting" && it.since === since);
  const reasons = wait ? past.slice(first, place + 1).map((it, at) =>
    ({ why: ("why" in it && it.why) || "", from: at ? it.from : since, to: past[first + at + 1]?.from ?? time })) : [];
  return { period: past.at(-1), saved, lost: served?.lost ?? 0, waited: wait ? (past[place + 1]?.from ?? time) - since : 0, reasons };
}

/** @param {number} millis */
export const waitLength = (millis) => (millis < 1000 ? `${(millis / 1000).toFixed(1)} s` : clock(millis));

/** @type {(experience: Experience) => Status} */
export function clientStatus({ period, waited }) {
  if (period?.is === "served") return { health: "good", word: period.by ? `Served by ${period.by}` : "Served" };
  return { health: "pending", word: period?.is === "waiting" ? `Waiting ${clock(waited)}` : "No answer yet" };
}

/** @type {(scene: Scene, role: Role, time: number) => string | undefined} For the list of roles. */
export function waitingWords(scene, role, time) {
  const all = clientsOf(scene, role, time).flatMap((it) => (it ? { name: it.name, ...experienceOf(it, time) } : []));
  const own = all.find((it) => it.period && it.period.is !== "served");
  return own && `${own.name ?? "a client"} waits${own.period?.is === "waiting" ? ` ${clock(own.waited)}` : ""}`;
}

/** @type {(client: Client) => number} */
export const longestWait = ({ periods }) => periods.reduce((most, it, at) =>
  Math.max(most, it.is === "waiting" ? (periods[at + 1]?.from ?? Infinity) - it.since : 0), 0);

/** @type {(scene: Scene) => Role | undefined} Where none is selected: that of a client of the lab file, or of the longest wait. */
export function leadingRole({ run, now }) {
  const all = run.topology.groups.filter((it) => !it.core && now.groups[it.name])
    .flatMap((role) => (clientRoles(run).get(role.id) ?? []).map((it) => ({ role, isNamed: Boolean(it.name), wait: Math.min(longestWait(it), 1e12) })));
  return all.sort((a, b) => Number(b.isNamed) - Number(a.isNamed) || b.wait - a.wait)[0]?.role;
}

/** @type {(run: Run, role: Role) => Client[]} Every client that is shown for a role at some time. */
export function everyClientOf(run, role) {
  const moments = run.frames.flatMap(({ at, wounds }, frame) => (!frame || wounds ? [{ at, now: run.snapshots[frame] }] : []));
  return [...new Set(moments.flatMap(({ at, now }) => clientsOf({ run, now }, role, at)))].filter((it) => it !== undefined);
}

/**
 * The lane of a client, with values `HEALTH TEXT`. It does not tell what comes after the time `hidden`.
 * @type {(client: Client, end: number, hidden: number) => Omit<Period, "frame">[]}
 */
export function laneOf({ periods }, end, hidden) {
  const starts = periods.filter((it, at) => it.is !== "waiting" || periods[at - 1]?.is !== "waiting");
  const from = (/** @type {ClientPeriod | undefined} */ it) => (!it ? end : it.is === "waiting" ? it.since : it.from);
  return starts.map((it, at) => {
    const to = from(starts[at + 1]);
    const lost = it.is === "served" && it.lost > 0 && `, ${plural(it.lost, "write")} lost`;
    const value = it.is === "served" ? `${lost ? "warning" : "good"} Served${it.by ? ` by ${it.by}` : ""}${lost || ""}`
      : it.is === "waiting" ? `pending ${starts[at + 1] && to <= hidden ? `Waited ${waitLength(to - it.since)}` : "Waiting"}`
      : it.is === "gone" ? "" : "pending No answer yet";
    return { value, from: from(it), to };
  });
}
