// A recording as a snapshot of each moment, and the sentences of its story.

/** @import { Frame, LogEvent, NodeState, Period, Recording } from "./types.js" */
/** @import { Role, Run, Sentence, Snapshot } from "./types.js" */
import { withSummary } from "./summary.mjs";

export const AVAILABLE_STORAGE = "Available Storage";

/** @type {Snapshot} */
const EMPTY = {
  nodes: {}, groups: {}, disks: {}, dead: {}, properties: {}, wounds: {}, silences: [], faults: [],
  cluster: { members: [], networks: {} }, formerOwners: {},
};
/** What is said of several nodes within so many milliseconds is one sentence. */
const SAME_TIME = 1500;
/** A role that leaves a state within so many milliseconds has only passed through it, as in a move. */
const PASSING = 500;
/** @type {Record<string, string>} The states in which a role was stopped, in a sentence. */
const STOPPED = { Offline: "offline", "Partial Online": "only partly online" };

/**
 * @param {Recording} whole
 * @returns {Run}
 */
export function replay(whole) {
  // The report and the summary of a ticket would give its cause away.
  const { report, ticket } = whole;
  const recording = !ticket || !report ? whole
    : { ...whole, report: undefined, summary: undefined, hides_causes: true, now: report.elapsed, generation: report.generation, backend: report.backend };
  // It lasts to the end of its run, though nothing has happened since its last frame.
  const end = recording.report?.elapsed ?? recording.now ?? 0;
  const isOver = recording.cut_short || end <= (recording.frames.at(-1)?.at ?? -1);
  const frames = isOver ? recording.frames : [...recording.frames, { at: end, isEnd: true }];
  const snapshots = snapshotsOf(frames, recording.hides_causes);
  const ever = new Set(frames.flatMap((it) => it.cluster?.members ?? []));
  const members = recording.topology.machines.filter((it) => it.member || ever.has(it.name)).map((it) => it.name);
  const topology = { ...recording.topology, groups: recording.topology.groups.map(withKind) };
  const story = [...endsOfService(frames, snapshots, topology.groups, Boolean(recording.summary)), ...sentencesOf(recording, members)];
  const sentences = withSummary(story.sort((a, b) => a.frame - b.frame), recording);
  return { ...recording, topology, frames, snapshots, members, sentences };
}

/** @type {WeakMap<Frame, Snapshot>} A recording that grows keeps its earlier frames. */
const knownSnapshots = new WeakMap();

/** @type {(frames: Frame[], hidesCauses?: boolean) => Snapshot[]} The state after each frame. */
function snapshotsOf(frames, hidesCauses) {
  /** @type {Snapshot} */
  let now = { ...EMPTY, hidesCauses };
  return frames.map((frame) => {
    now = knownSnapshots.get(frame) ?? after(now, frame);
    knownSnapshots.set(frame, now);
    return now;
  });
}

/** @type {(role: Role) => Role} As in Windows, the groups that only hold disks are not among the roles. */
function withKind(role) {
  const { name, resources } = role;
  return name === AVAILABLE_STORAGE || (resources.length > 0 && resources.every((it) => it.volume)) ? { ...role, core: true, isStorage: true } : role;
}

/**
 * @param {Snapshot} before
 * @param {Frame} frame
 * @returns {Snapshot}
 */
function after(before, frame) {
  /** @type {<T extends object>(old: T, changes?: T) => T} */
  const merged = (old, changes) => (changes ? { ...old, ...changes } : old);
  const left = Object.entries(frame.groups ?? {}).flatMap(([name, role]) => {
    const owner = before.groups[name]?.owner;
    return owner && owner !== role?.owner ? [[name, owner]] : [];
  });
  return {
    hidesCauses: before.hidesCauses,
    formerOwners: merged(before.formerOwners, left.length ? Object.fromEntries(left) : undefined),
    nodes: merged(before.nodes, frame.nodes),
    groups: merged(before.groups, frame.groups),
    disks: merged(before.disks, frame.disks),
    dead: merged(before.dead, frame.dead),
    properties: merged(before.properties, frame.properties),
    wounds: frame.wounds ?? before.wounds,
    cluster: frame.cluster ?? before.cluster,
    silences: frame.silences ?? before.silences,
    faults: (frame.events ?? []).reduce(faultsAfter, before.faults),
  };
}

/** @type {(faults: number[], event: LogEvent) => number[]} */
function faultsAfter(faults, { fault }) {
  if (!fault || faults.includes(fault)) return faults;
  return fault > 0 ? [...faults, fault] : faults.filter((it) => it !== -fault);
}

/**
 * @param {Recording} recording
 * @param {string[]} members
 */
function sentencesOf({ frames, asks }, members) {
  /** @type {Sentence[]} */
  const sentences = [];
  frames.forEach(({ events = [] }, frame) => {
    for (const event of events.filter((it) => it.say)) {
      const words = (event.say ?? "").split(" ");
      const node = event.topic !== "group" && words.find((it) => members.includes(it));
      const form = words.filter((it) => it !== node).join(" ");
      const same = node && sentences.slice(-2).find((it) => it.form === form &&
        event.at - it.event.at < SAME_TIME && !asks.some((ask) => it.frame <= ask.frame && ask.frame < frame));
      if (!same) sentences.push({ event, form, also: [], frame, number: sentences.length });
      else {
        same.also.push(node);
        // It is shown once it is true of all its nodes, and so is the sentence after it.
        same.frame = sentences[sentences.length - 1].frame = frame;
      }
    }
  });
  return sentences;
}

/**
 * Sentences for roles that were stopped or removed. The logs have none, so the sentence that such a
 * role is online would stay on the screen. A summary tells which roles stay down.
 * @type {(frames: Frame[], snapshots: Snapshot[], roles: Role[], hasSummary: boolean) => Sentence[]}
 */
function endsOfService(frames, snapshots, roles, hasSummary) {
  const core = new Set(roles.filter((it) => it.core).map((it) => it.name));
  /** @type {Sentence[]} */
  const sentences = [];
  frames.forEach(({ at, groups = {} }, frame) => {
    const before = snapshots[frame - 1]?.groups ?? {};
    for (const [name, role] of Object.entries(groups)) {
      if (core.has(name) || !before[name] || before[name].state === role?.state) continue;
      const last = sentences.findLastIndex((it) => it.form === name);
      if (last >= 0 && at - sentences[last].event.at < PASSING) sentences.splice(last, 1);
      const renamed = Object.keys(groups).find((it) => !before[it]);
      const state = role ? !hasSummary && hasLiveOwner(snapshots[frame], name) && STOPPED[role.state ?? ""] : renamed ? `now called ${renamed}` : "removed";
      if (state) sentences.push({ event: { at, topic: "group", say: `${name} is ${state}.` }, form: name, also: [], frame, matters: true });
    }
  });
  return sentences;
}

/**
 * The index of the last item that `holds` in a list that begins with all of those; -1 without any.
 * @template T
 * @param {T[]} list
 * @param {(item: T) => boolean} holds
 */
export function lastIndex(list, holds) {
  let [low, high] = [-1, list.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (holds(list[middle])) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** @type {(run: Run, time: number) => number} */
export const frameAt = (run, time) => Math.max(0, lastIndex(run.frames, (it) => it.at <= time));

/**
 * The time for what clients experience in a frame. A step that begins at the same instant, in the
 * next frame, has not reached them yet; their times have whole microseconds.
 * @type {(run: Run, frame: number, time: number) => number}
 */
export const clientTime = (run, frame, time) => Math.min(time + 0.001, (run.frames[frame + 1]?.at ?? Infinity) - 0.001);

/**
 * The first time after `from` at which two runs tell different things.
 * @type {(one: Run, other: Run, from: number) => number | undefined}
 */
export function firstDifference(one, other, from) {
  const story = (/** @type {Run} */ run) => run.frames.filter((it) => it.at > from).flatMap(
    ({ at, events = [] }) => events.filter((it) => it.say).map(({ say }) => ({ at, say })));
  const [mine, theirs] = [story(one), story(other)];
  return mine.find((it, at) => it.say !== theirs[at]?.say)?.at ?? theirs[mine.length]?.at;
}

/** @type {WeakMap<Run, Map<unknown, Map<string, Period[]>>>} */
const knownHistories = new WeakMap();

/**
 * For each node or each role, the periods in which a value stays the same. It is worked out again
 * only for what a frame changes, and for all roles when a node or a network changes.
 * @param {Run} run
 * @param {"nodes" | "groups"} kind
 * @param {(now: Snapshot, name: string, run: Run) => string} pick
 */
export function histories(run, kind, pick) {
  const known = knownHistories.get(run) ?? new Map();
  /** @type {Map<string, Period[]>} */
  const all = known.get(pick) ?? new Map();
  if (known.has(pick)) return all;
  knownHistories.set(run, known.set(pick, all));
  const end = run.frames.at(-1)?.at ?? 0;
  run.frames.forEach(({ at, nodes = {}, wounds, cluster, [kind]: changed = {} }, frame) => {
    const [before = EMPTY, now] = [run.snapshots[frame - 1], run.snapshots[frame]];
    const touchesAll = wounds || cluster ||
      Object.keys(nodes).some((it) => nodes[it].life !== before.nodes[it]?.life);
    for (const name of Object.keys(touchesAll ? now[kind] : changed)) {
      const [periods, value] = [all.get(name) ?? [], pick(now, name, run)];
      const last = periods.at(-1);
      if (last?.value === value) continue;
      if (last) last.to = at;
      periods.push({ value, frame, from: at, to: end });
      all.set(name, periods);
    }
  });
  return all;
}

/**
 * A node's state in a word, and whether it `is` up, off, or on its way.
 * @param {NodeState} [node]
 */
export function status(node) {
  if (!node) return { word: "off", is: "off" };
  const standing = ["Isolated", "Quarantined"].includes(node.state) ? `, ${node.state}` : "";
  if (node.life === "off") return { word: `${node.unreachable ? "unreachable" : "off"}${standing}`, is: "off" };
  if (node.life === "frozen") return { word: `frozen${standing}`, is: "wait" };
  if (node.life === "stopped") return { word: `no service${standing}`, is: "off" };
  if (node.state === "Up" || node.state === "Paused") return { word: node.state, is: "up" };
  return { word: node.state === "Down" ? "starting" : node.state, is: "wait" };
}

/**
 * The letter of a machine's partition, while some machines cannot reach others.
 * @type {(snapshot: Snapshot, name: string) => string | undefined}
 */
export function partitionOf({ wounds }, name) {
  const at = wounds.islands?.findIndex((it) => it.includes(name)) ?? -1;
  return at < 0 ? undefined : "ABCDEFGHIJKLMNOPQRSTUVWXYZ"[at] ?? `${at + 1}`;
}

/**
 * The nodes in a node's last count of votes that are down or out of its reach by now.
 * @type {(snapshot: Snapshot, name: string) => string[]}
 */
export function goneFrom(snapshot, name) {
  const { view, lost = [] } = snapshot.nodes[name];
  const own = partitionOf(snapshot, name);
  return view.filter((it) =>
    lost.includes(it) || snapshot.nodes[it]?.life !== "running" || partitionOf(snapshot, it) !== own);
}

/**
 * Whether a role's owner node runs it. A guest outlives the cluster service of its node.
 * @type {(snapshot: Snapshot, role: string) => boolean}
 */
export function hasLiveOwner({ groups, nodes }, role) {
  const { owner, guest, state } = groups[role] ?? {};
  const node = owner ? nodes[owner] : undefined;
  return status(node).is !== "off" || Boolean(guest && state === "Online" && node?.life === "stopped");
}

/** @param {Snapshot} snapshot */
export const witnessHolder = ({ cluster: { witness }, disks }) =>
  (witness?.kind === "disk" ? disks[witness.name] : disks.witness);

/**
 * The first step that failed or invariant that did not hold.
 * @param {Run} run
 * @returns {{ at: number, text: string } | undefined}
 */
export function firstFailure({ report }) {
  const steps = (report?.steps ?? []).filter((it) => it.verdict === "failed").map((it) =>
    ({ at: it.until, text: `${it.file ?? ""} line ${it.line}, ${it.step} ${it.text}: ${it.detail ?? "failed"}` }));
  const broken = (report?.violations ?? []).map((it) =>
    ({ at: it.at_us / 1000, text: `invariant ${it.invariant}: ${it.what}` }));
  const first = [...steps, ...broken].sort((a, b) => a.at - b.at)[0];
  // A loss is noticed after the failover, when the picture is green again.
  const causes = lostWrites(report).flatMap((it) => (it.lost.failover ? [it.lost.failover.at] : []));
  return first && { ...first, at: Math.min(first.at, ...causes) };
}

/** @param {Run["report"]} report */
export const lostWrites = (report) => (report?.workloads ?? []).flatMap(({ name, writes }) =>
  (writes?.lost_writes ?? []).map((lost) => ({ client: name, lost })));
