// Acting at the moment shown, and taking actions back. Every action is a step of the one history.

/** @import { Click, Refusal } from "./api.js" */
/** @import { Act, Outcome } from "./types.js" */
import { isDone, isTold } from "./acts.mjs";
import { showError } from "./dialogs.mjs";
import { keep } from "./keeping.mjs";
import { performLive } from "./live.mjs";
import { go, goToTime, isStill, playFrom, toggle } from "./player.mjs";
import { play, pushed, show, simulate } from "./runs.mjs";
import { busy, data, state, update } from "./store.mjs";
import { clock, plural } from "./text.mjs";

/** Milliseconds to a moment after everything that has happened at the one shown. */
const JUST_AFTER = 0.001;

/**
 * When an action at a frame and time takes place. Where a step is about to begin, the action
 * replaces it. At the end of a history it needs no time: it comes when the cluster has settled.
 */
export function actionTime(frame = state.frame, time = state.time) {
  const { run, request } = state;
  if (request.acts.length && frame === (run?.frames.length ?? 0) - 1) return undefined;
  const isBeforeStep = run?.frames[frame + 1]?.at === time || run?.asks.some((it) => it.frame === frame && it.at === time);
  return time + (isBeforeStep ? 0 : JUST_AFTER);
}

/** @type {(at?: number) => Act[]} The actions that come before a time. */
export const actsBefore = (at = Infinity) =>
  state.request.acts.filter((it, place) => (state.run?.outcomes[place].at ?? 0) < at || (!place && it.at === undefined));

/** @type {(act: Act, began: number) => void} */
function showEffects(act, began) {
  if (!isTold(act)) return isStill() ? go(Infinity) : playFrom(began);
  const { sentences = [], frames = [] } = state.run ?? {};
  const sentence = sentences.findIndex((it) => it.matters && frames[it.frame].at >= began - JUST_AFTER / 2);
  if (act.offer || sentence < 0) goToTime(began);
  else go(sentences[sentence].frame, { sentence });
  if (act.offer || !isStill()) toggle();
}

/**
 * Does something, and returns its outcome: what came before stays, and the rest is simulated again.
 * Without a time of its own it happens at the moment shown. If `isWhole`, a simulated lab stays as it
 * was unless all of it succeeds; a running one gets the `rollback`.
 * @type {(act: Act, options?: { isWhole?: boolean, rollback?: Click }) => Promise<Pick<Outcome, "error"> | undefined>}
 */
export async function perform(act, { isWhole, rollback } = {}) {
  const { run, request } = state;
  if (state.busy || !run) return undefined;
  const note = `${act.label ?? "Working"} …`;
  if (data.live) return busy(note, () => performLive(act, rollback));
  const at = "at" in act ? act.at : actionTime();
  const kept = actsBefore(at);
  const wanted = { ...request, acts: [...kept, { ...act, at }] };
  const next = await busy(note, () => play(wanted, at ?? run.frames.at(-1)?.at));
  if ("error" in next) return { error: /** @type {Refusal} */ ({ reason: next.error }) };
  const outcome = next.outcomes[kept.length];
  // The reader may have left for another view meanwhile.
  if (state.run !== run || state.view || (isWhole && outcome.error)) return outcome;
  const hasFuture = at !== undefined && at < (run.frames.at(-1)?.at ?? 0);
  show(next, { request: wanted, previous: hasFuture ? run : undefined, undo: pushed(), teach: false });
  keep();
  const later = request.acts.slice(kept.length).filter(isDone).length;
  if (later) update({ note: `You have acted at ${clock(outcome.at)}, which takes back ${plural(later, "later action")}. Undo restores that.` });
  showEffects(act, outcome.at);
  return outcome;
}

/** @param {number} seconds Lets time pass at the end. */
export async function wait(seconds) {
  const frames = state.run?.frames ?? [];
  const at = actionTime(frames.length - 1, frames.at(-1)?.at);
  const outcome = await perform({ at, label: `Waited ${seconds / 60} min`, text: `Start-Sleep ${seconds}`, requests: [], seconds });
  if (outcome?.error) showError(outcome.error.reason);
}

/** @type {(first: number, undo: typeof state.undo) => Promise<void>} Removes an action and those after it. */
async function takeBack(first, undo) {
  const { run, request } = state;
  const marks = request.acts.slice(0, Math.max(0, first));
  const acts = marks.slice(0, marks.findLastIndex((it) => isDone(it) || it.at === undefined) + 1);
  const wanted = { ...request, acts, deed: first < 0 ? undefined : request.deed };
  const next = await simulate(wanted, "Rewinding");
  if (!next || state.run !== run) return;
  show(next, { request: wanted, undo });
  keep();
  goToTime((request.acts[first]?.at ?? request.acts[acts.length]?.at ?? Infinity) - JUST_AFTER);
}

export const hasActed = () => state.request.acts.some(isDone);
export const canUndo = () => !data.live && (state.undo.length > 0 || hasActed() || Boolean(state.request.deed));

export async function undo() {
  const version = state.undo.at(-1);
  if (state.busy || !canUndo()) return;
  // The actions came with a link, or from the store.
  if (!version) return takeBack(state.request.acts.findLastIndex(isDone), []);
  show(version.run, { ...version, undo: state.undo.slice(0, -1) });
  keep();
}

export const takeAllBack = () => !state.busy && takeBack(state.request.acts.findIndex(isDone), pushed());
