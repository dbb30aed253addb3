// Running labs: opening one, acting at a moment of it, and undoing that.

/** @import { Act, Place, Run, RunRequest, State } from "./types.js" */
import { request } from "./backend.mjs";
import { showError } from "./dialogs.mjs";
import { openQuestion } from "./notebook.mjs";
import { go, goToTime, hiddenAfter, isStill, pause, toggle } from "./player.mjs";
import { firstFailure, frameAt, replay } from "./recording.mjs";
import { busy, currentVersion, data, state, update } from "./store.mjs";

/** Milliseconds to a moment after everything that has happened at the one shown. */
const JUST_AFTER = 0.001;
/** Each version holds a whole run. */
const UNDO_MAX = 100;

/** @type {{ key: string, run: Run } | undefined} The latest run, to which an administered lab is rewound. */
let latest;

/**
 * Runs a lab; shows the error and returns nothing if that fails.
 * @param {RunRequest} wanted
 */
export async function simulate(wanted, label = "Running the lab") {
  const key = JSON.stringify(wanted);
  if (latest?.key === key) return latest.run;
  const recording = await busy(`${label} …`, () => request("play", wanted));
  if ("error" in recording) return showError(recording.error);
  latest = { key, run: replay(recording) };
  return latest.run;
}

/**
 * Replaces the run, or removes it.
 * @param {Run | undefined} run
 * @param {Partial<State>} changes
 */
export function show(run, changes) {
  pause();
  const note = run?.cut_short ? "The run is too long to record: this is its beginning." : "";
  update({ run, view: undefined, manager: undefined, previous: undefined, frame: 0, time: 0, sentence: -1, note, ...changes });
}

/** @returns {Partial<State>} The list and the selection with which the run that is shown opens. */
export function opened() {
  const roles = (state.run?.topology.groups ?? []).filter((it) => !it.core && state.run?.snapshots.at(-1)?.groups[it.name]);
  const [name] = roles.map((it) => it.name).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  if (state.teach || state.draft || state.audit) return { list: "story", selected: undefined };
  return name ? { list: "roles", selected: { kind: "group", name } } : { list: "nodes", selected: { kind: "node", name: state.run?.members[0] ?? "" } };
}

/** The undo stack with the version that is shown on top. */
export const pushed = () => [...state.undo, currentVersion()].slice(-UNDO_MAX);

/** When an action takes place. Where a step is about to begin, the action replaces it. */
export function actionTime() {
  const { run, frame, time } = state;
  const isBeforeStep = run?.frames[frame + 1]?.at === time || run?.asks.some((it) => it.frame === frame && it.at === time);
  return time + (isBeforeStep ? 0 : JUST_AFTER);
}

/**
 * Does something at a time: what came before stays, and the rest is simulated again.
 * @param {Act} act
 * @param {string} label
 */
export async function perform(act, label) {
  if (state.busy) return;
  const acts = [...state.request.acts.filter((it) => it.at < act.at), act];
  const wanted = { ...state.request, acts, until: 0 };
  const run = await simulate(wanted, label);
  if (!run) return;
  const row = run.report?.steps.findLast((it) => !it.line);
  show(run, { request: wanted, previous: state.run, undo: pushed(), teach: false });
  if (row?.detail && row.verdict !== "passed") update({ note: `${label}: ${row.detail}` });
  const sentence = run.sentences.findIndex((it) => it.matters && run.frames[it.frame].at >= act.at - JUST_AFTER / 2);
  // The first sentence of an operation is only its order, and the picture there is the old one.
  if (act.step && isStill()) go(Infinity);
  else if (act.offer || sentence < 0) goToTime(act.at);
  else go(run.sentences[sentence].frame, { sentence });
  if (act.offer || !isStill()) toggle();
}

export const canUndo = () => state.undo.length > 0 || state.request.acts.length > 0 || Boolean(state.request.deed);

export function undo() {
  const version = state.undo.at(-1);
  if (version) return show(version.run, { ...version, undo: state.undo.slice(0, -1) });
  // The actions came with a link.
  const { lab, acts, seed } = state.request;
  if (canUndo()) openLab(lab, { acts: acts.slice(0, -1), seed }, { draft: state.draft });
}

/** Lets another minute pass at the end. */
export async function extend() {
  const wanted = { ...state.request, until: (state.run?.frames.at(-1)?.at ?? 0) + 60_000 };
  const run = !state.busy && await simulate(wanted);
  if (!run) return;
  show(run, { request: wanted, previous: state.previous });
  go(Infinity);
}

/**
 * Opens a lab at its most telling moment, or at a place. The old one stays until then.
 * @param {string} lab its text
 * @param {Place} place
 * @param {Partial<State>} changes
 */
export async function openLab(lab, place = {}, changes = {}) {
  const own = lab === data.film?.lab.text ? data.film : undefined;
  const { acts = [], until = 0, deed, seed = own?.seed } = place;
  const wanted = { lab, acts, until, deed, seed };
  const isRecorded = own && seed === own.seed && !acts.length && !until && !deed;
  const run = isRecorded ? replay(own) : await simulate(wanted);
  if (!run) return;
  const teach = data.teach && place.teach !== false && !acts.length && !deed && run.asks.length > 0;
  show(run, { request: wanted, undo: [], teach, draft: undefined, audit: undefined, ...changes });
  update(opened());
  if (place.time === undefined) goToOpening(run);
  else goToPlace(run, place, place.time);
}

/** @type {(run: Run, place: Place, time: number) => void} */
function goToPlace(run, place, time) {
  const isSame = place.trace === run.report?.trace;
  const isExact = isSame && place.version !== undefined;
  const counted = [...run.frames.keys()].filter((it) => place.version !== 2 || !run.frames[it].only_served);
  const linked = isExact ? counted[place.at ?? -1] : undefined;
  // Frames that version 2 does not count may lie between its frame and its time.
  const isPassed = (run.frames[(linked ?? -1) + 1]?.at ?? Infinity) < time;
  const frame = linked === undefined || isPassed ? frameAt(run, time) : linked;
  // Whoever sends a moment wants it seen, though it answers a question.
  if (frame > (hiddenAfter() ?? Infinity)) update({ teach: false });
  if (!isSame) update({ note: "Another version of looksalive made this link: the run differs, and so may the moment." });
  const stop = place.version === 2 ? run.sentences.findIndex((it) => it.number === place.stop) : place.stop;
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
  else if (failed !== undefined) goToTime(failed);
  else go(broken < 0 ? Infinity : broken - Number(isDemo));
}
