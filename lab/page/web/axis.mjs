// The time axis of the lanes: one linear scale, with breaks where nothing happens for long.

/** @import { Run } from "./types.js" */
import { lastIndex } from "./recording.mjs";

/** Milliseconds: the shortest idle time that gets a break, and what stays of it on each side. */
const [IDLE_MIN, MARGIN] = [40_000, 5000];
/** Milliseconds that are drawn after the present of a lab that goes on. */
const FUTURE = 10_000;
/** Pixels: a break, the axis that each break needs, and the least distance of two ticks. */
const [BREAK_WIDTH, BREAK_ROOM, TICK_ROOM] = [14, 110, 64];
/** Seconds between two ticks. */
const STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600];

/**
 * @typedef {{ from: number, to: number }} Span
 * @typedef {object} Axis
 * @property {(time: number) => number} x
 * @property {(x: number) => number} timeAt
 * @property {Span[]} breaks
 * @property {number[]} ticks
 * @property {number} start
 * @property {number} end
 */

/**
 * The times in which the story tells something, or a heartbeat is missed.
 * @type {(runs: Run[]) => Span[]}
 */
const busyTimes = (runs) =>
  runs.flatMap(({ frames, snapshots }) =>
    frames.flatMap(({ at, events }, index) => {
      if (snapshots[index].silences.length) return [{ from: at, to: frames[index + 1]?.at ?? at }];
      return events?.some((it) => it.say || it.fault) ? [{ from: at, to: at }] : [];
    }),
  );

/**
 * The long times between those.
 * @type {(spans: Span[], start: number, end: number) => Span[]}
 */
function idleTimes(spans, start, end) {
  const busy = [...spans].sort((a, b) => a.from - b.from);
  const idle = [];
  let last = start;
  for (const { from, to } of [...busy, { from: end, to: end }]) {
    if (from - last >= IDLE_MIN) {
      idle.push({
        from: Math.round(last / MARGIN + 1) * MARGIN,
        to: Math.round(from / MARGIN - 1) * MARGIN,
      });
    }
    last = Math.max(last, to);
  }
  return idle;
}

/** @type {(value: number, from: number[], to: number[]) => number} */
function interpolate(value, from, to) {
  const at = lastIndex(from, (it) => it <= value);
  if (at < 0 || at === from.length - 1) return to[Math.max(at, 0)];
  return to[at] + ((value - from[at]) / (from[at + 1] - from[at])) * (to[at + 1] - to[at]);
}

/**
 * The axis of all these runs, between two places. If `isWhole`, it has no breaks.
 * @type {(runs: Run[], left: number, right: number, isWhole?: boolean) => Axis}
 */
export function axis(runs, left, right, isWhole) {
  const last = Math.max(1, ...runs.map((it) => it.frames.at(-1)?.at ?? 0));
  // A lab without a report goes on, and may have been watched only from some time on.
  const [start, end] = runs[0].report ? [0, last] : [runs[0].frames[0].at, last + FUTURE];
  return axisOver(isWhole ? [{ from: start, to: last }] : busyTimes(runs), { start, last, end }, left, right);
}

/**
 * An axis from `start` to `end`. Up to `last`, it skips long times between the `busy` ones.
 * @type {(busy: Span[], times: { start: number, last: number, end: number }, left: number, right: number) => Axis}
 */
export function axisOver(busy, { start, last, end }, left, right) {
  const length = (/** @type {Span} */ it) => it.to - it.from;
  const breaks = idleTimes(busy, start, last)
    .sort((a, b) => length(b) - length(a))
    .slice(0, Math.max(1, Math.floor((right - left) / BREAK_ROOM)))
    .sort((a, b) => a.from - b.from);
  const shown = breaks.reduce((sum, it) => sum - length(it), end - start);
  const scale = (right - left - breaks.length * BREAK_WIDTH) / shown;
  const times = [start, ...breaks.flatMap((it) => [it.from, it.to]), end];
  let place = left;
  const places = times.map(
    (time, at) => (place += at && (at % 2 ? (time - times[at - 1]) * scale : BREAK_WIDTH)),
  );
  const wanted = TICK_ROOM / scale / 1000;
  const step = 1000 * (STEPS.find((it) => it >= wanted) ?? Math.ceil(wanted / 86_400) * 86_400);
  const ticks = [];
  for (let at = 0; at < times.length; at += 2) {
    const first = Math.ceil(times[at] / step) * step;
    // A short piece between two breaks shows when it begins.
    if (first > times[at + 1]) ticks.push(times[at]);
    for (let time = first; time <= times[at + 1]; time += step) ticks.push(time);
  }
  return {
    x: (time) => interpolate(time, times, places),
    timeAt: (x) => interpolate(x, places, times),
    breaks,
    ticks,
    start,
    end,
  };
}
