// Simulating a lab with its actions, and opening it at a moment.

/** @import { Answers, Failure, Place, Run, RunRequest, State, Work } from "./types.js" */
import { request } from "./backend.mjs";
import { clientRoles } from "./clients.mjs";
import { showError } from "./dialogs.mjs";
import { newId } from "./items.mjs";
import { openQuestion } from "./notebook.mjs";
import { go, goToTime, hiddenAfter, pause } from "./player.mjs";
import { firstFailure, frameAt, replay } from "./recording.mjs";
import { busy, currentVersion, data, state, update } from "./store.mjs";

/** Each version holds a whole run. */
const UNDO_MAX = 100;
/** Milliseconds before an action from which on frames may change: a large lab merges close ones. */
const MERGED = 100;

/** @type {Promise<unknown>} */
let queue = Promise.resolve();

/**
 * Sends a request after the one before has been answered, so that the simulator goes on from that.
 * @type {<R extends "play" | "manage">(route: R, wanted: object) => Promise<Answers[R] | Failure>}
 */
export function inTurn(route, wanted) {
  const sent = queue.then(() => request(route, wanted));
  queue = sent;
  return sent;
}

/**
 * Runs a lab. Up to the time `from`, it is the same as the run that is shown.
 * @type {(wanted: RunRequest, from?: number) => Promise<Run | Failure>}
 */
export async function play(wanted, from = 0) {
  const known = state.run?.isRecorded ? [] : state.run?.frames ?? [];
  const found = await inTurn("play", { ...wanted, since: known.length ? Math.max(0, from - MERGED) : 0, without_copy: true });
  return "error" in found ? found : replay({ ...found, frames: [...known.slice(0, found.known), ...found.frames] });
}

/**
 * The same, while the page is busy; shows the error and returns nothing if it fails.
 * @param {RunRequest} wanted
 */
export async function simulate(wanted, label = "Running the lab") {
  const run = await busy(`${label} …`, () => play(wanted));
  return "error" in run ? showError(run.error) : run;
}

/**
 * Replaces the run, or removes it.
 * @param {Run | undefined} run
 * @param {Partial<State>} changes
 */
export function show(run, changes) {
  pause();
  const note = run?.cut_short ? "The run is too long to record: this is its beginning." : "";
  update({ run, view: undefined, isTour: false, previous: undefined, frame: 0, time: 0, sentence: -1, note, ...changes });
}

/** @returns {Partial<State>} The list and the selection with which the run that is shown opens. */
export function opened() {
  const { run, teach, draft, audit } = state;
  if (!run || teach || draft || audit) return { list: "story", selected: undefined };
  const roles = run.topology.groups.filter((it) => !it.core && run.snapshots.at(-1)?.groups[it.name]);
  const [first] = roles.map((it) => it.name).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const name = roles.find((it) => clientRoles(run).get(it.id)?.some((client) => client.name))?.name ?? first;
  return name ? { list: "roles", selected: { kind: "group", name } } : { list: "nodes", selected: { kind: "node", name: run.members[0] } };
}

/** The undo stack with the version that is shown on top. */
export const pushed = () => [...state.undo, currentVersion()].slice(-UNDO_MAX);

/** @type {(original: string) => Work} What becomes an item of the store once it is changed. */
export const newWork = (original) => ({ id: newId(), original });

/**
 * Opens a lab at its most telling moment, or at a place. The old one stays until then. Returns
 * whether it has opened.
 * @param {string} lab its text
 * @param {Place} place
 * @param {Partial<State>} changes
 */
export async function openLab(lab, place = {}, changes = {}) {
  const own = lab === data.film?.lab.text ? data.film : undefined;
  const { acts = [], deed, seed = own?.seed } = place;
  const wanted = { lab, acts, deed, seed };
  const isRecorded = own && seed === own.seed && !acts.length && !deed;
  const run = isRecorded ? { ...replay(own), isRecorded } : await simulate(wanted);
  if (!run) return false;
  const teach = data.teach && place.teach !== false && !acts.length && !deed && run.asks.length > 0;
  show(run, { request: wanted, work: newWork(lab), undo: [], teach, draft: undefined, audit: undefined, assumed: undefined, ...changes });
  update(opened());
  if (place.time === undefined) goToOpening(run);
  else goToPlace(run, place, place.time);
  return true;
}

/** @type {(run: Run, place: Place, time: number) => void} */
function goToPlace(run, { trace, at, stop }, time) {
  const isSame = trace === run.report?.trace;
  const isExact = isSame && at !== undefined;
  const frame = isExact ? at : frameAt(run, time);
  // Whoever sends a moment wants it seen, though it answers a question.
  if (frame > (hiddenAfter() ?? Infinity)) update({ teach: false });
  if (trace && !isSame) update({ note: "Another version of looksalive made this link: the run differs, and so may the moment." });
  go(frame, { sentence: isExact ? stop : undefined, time });
}

/**
 * Goes to the open question, or to what failed, or to the first fault, or to the end. A demo opens
 * just before that fault.
 * @param {Run} run
 */
function goToOpening(run) {
  const question = state.teach && (openQuestion() ?? run.asks.at(-1));
  const failed = state.audit ? undefined : firstFailure(run)?.at;
  const broken = run.snapshots.findIndex((it) => it.faults.length);
  const isDemo = Boolean(data.offers?.demos.some((it) => it.text === run.lab.text));
  if (question) go(question.frame);
  else if (state.request.acts.length) go(Infinity);
  else if (failed !== undefined) goToTime(failed);
  else go(broken < 0 ? Infinity : broken - Number(isDemo));
}
