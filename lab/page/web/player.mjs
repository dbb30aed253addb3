// Moving through the time of a run: by sentence, by second, or playing.

import { isTold } from "./acts.mjs";
import { openQuestion } from "./notebook.mjs";
import { underPresentName } from "./objects.mjs";
import { frameAt, lastIndex } from "./recording.mjs";
import { data, state, update } from "./store.mjs";
import { nextSentence } from "./summary.mjs";

/** Milliseconds between two drawings while the clock runs. */
const TICK = 80;
/** The clock runs so much faster than real time, or faster where a gap would take too long. */
const SPEED = 4;
const SWEEP_MAX = 5000;

/** The longest time for which the effects of an action play, in real milliseconds. */
const ACTION_MAX = 10_000;
/** A wait of more virtual milliseconds, with no countdown to watch, is run through quickly. */
const IDLE_MIN = 8000;

/** Whether the reader has asked the system for no motion. Then nothing plays by itself. */
export const isStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/** The factors of the speed control. At the first one the clock runs in real time. */
export const SPEEDS = [0.25, 0.5, 1, 2, 4, 8];

let timer = 0;

/** The last frame that may be seen while a question is open. */
export const hiddenAfter = () => (state.teach && !state.request.deed ? openQuestion()?.frame : undefined);

/** The time of that frame. */
export const hiddenTime = () => state.run?.frames[hiddenAfter() ?? -1]?.at ?? Infinity;

/**
 * Shows a frame, with the last sentence told until then unless an earlier one is given.
 * @param {number} wanted
 * @param {{ sentence?: number, time?: number }} more `time` may lie between it and the next frame
 */
export function go(wanted, { sentence = Infinity, time = 0 } = {}) {
  const { run } = state;
  if (!run) return;
  const last = hiddenAfter() ?? run.frames.length - 1;
  // A history without a scenario begins when its cluster has formed.
  const [first] = state.request.acts;
  const start = !data.live && first && first.at === undefined ? run.outcomes[0].at : 0;
  const frame = data.live ? last : Math.max(start && frameAt(run, start - 0.0005), Math.min(wanted, last));
  const now = Math.max(run.frames[frame].at, Math.min(Math.max(time, start), run.frames[Math.min(frame + 1, last)].at));
  const told = lastIndex(run.sentences, (it) => it.frame < frame || (it.frame === frame && (it.time ?? 0) <= now));
  update({ frame, time: now, sentence: Math.min(sentence, told), selected: underPresentName({ run, now: run.snapshots[frame] }, state.selected) });
}

/** @param {number} time */
export const goToTime = (time) => state.run && go(frameAt(state.run, time), { time });

/**
 * Goes to the next line of the summary, or to the next sentence of any kind if `isEach`.
 * @param {1 | -1} by the direction
 */
export function step(by, isEach = false) {
  const all = state.run?.sentences ?? [];
  const next = nextSentence(all, state.sentence, by, isEach);
  if (next < 0 && by > 0) return go(Infinity);
  const sentence = Math.max(0, next);
  go(all[sentence]?.frame ?? 0, { sentence, time: all[sentence]?.time });
}

export function pause() {
  clearTimeout(timer);
  update({ playing: false });
}

/** @param {number} by places in `SPEEDS` */
export const changeSpeed = (by) =>
  update({ speed: SPEEDS[SPEEDS.indexOf(state.speed) + by] ?? state.speed });

export function toggle() {
  if (state.playing) return pause();
  update({ playing: true });
  const last = state.request.acts.at(-1);
  timer = setTimeout(state.isTour || (last && !isTold(last)) ? () => playTo(Infinity) : sweep, 200);
}

/**
 * Lets the clock run to a frame without a stop.
 * @type {(frame: number, time?: number) => void}
 */
export function playTo(frame, time) {
  const frames = state.run?.frames ?? [];
  const end = { frame: Math.min(frame, frames.length - 1), time: time ?? frames.at(-1)?.at ?? 0 };
  clearTimeout(timer);
  update({ playing: true });
  runOn(TICK * Math.max(SPEED, (end.time - state.time) / ACTION_MAX), end);
}

/** @param {number} time Plays the run from there. */
export function playFrom(time) {
  pause();
  goToTime(time);
  toggle();
}

/**
 * @param {number} stride virtual milliseconds for each tick, at normal speed
 * @param {{ frame: number, time: number }} end
 */
function runOn(stride, end) {
  const { run, time, frame } = state;
  const next = run?.frames[frame + 1];
  const isIdle = next && next.at - time > IDLE_MIN && !run.snapshots[frame].silences.length;
  const to = time + Math.max(stride * state.speed, isIdle ? (next.at - time) / 3 : 0);
  if (!next || to >= end.time) return pause(), go(end.frame, { time: end.time });
  goToTime(to);
  timer = setTimeout(() => runOn(stride, end), TICK);
}

/**
 * Lets the clock run to the next line of the summary, so that countdowns can be watched.
 * @param {number} [stride] virtual milliseconds for each tick, at normal speed
 */
function sweep(stride) {
  const { run, time, sentence } = state;
  if (!run) return pause();
  const next = run.sentences[nextSentence(run.sentences, sentence, 1)];
  const last = run.frames[hiddenAfter() ?? run.frames.length - 1].at;
  const left = Math.min(next ? next.time ?? run.frames[next.frame].at : last, last) - time;
  stride ??= TICK * Math.max(SPEED, left / SWEEP_MAX);
  if (left <= stride * state.speed) return tellNext();
  goToTime(time + stride * state.speed);
  timer = setTimeout(() => sweep(stride), TICK);
}

function tellNext() {
  const before = state.sentence;
  step(1);
  if (state.sentence === before) return pause();
  const { event, waits = [] } = state.run?.sentences[state.sentence] ?? {};
  const { length } = [event?.say, event?.why, ...waits.map((it) => it.say)].join("");
  timer = setTimeout(sweep, (900 + 32 * length) / state.speed);
}
