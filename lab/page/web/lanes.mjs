// Nodes and roles over time; pale under each lane, what would have come without the last action.

/** @import { Frame, Run, Snapshot } from "./types.js" */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { goToTime, hiddenAfter } from "./player.mjs";
import { axis, hasLiveOwner, periods, status, tint } from "./recording.mjs";
import { state } from "./store.mjs";
import { brief, grouped, listed, seconds } from "./text.mjs";
import { html } from "./ui.mjs";

/**
 * `of` gives `OWNER|`, `OWNER|waits` or `OWNERS|twice` for a moment, and nothing while there is no bar.
 * @typedef {{ name: string, isRole?: boolean, of: (now: Snapshot) => string }} Row
 */
/** @typedef {(time: number) => number} Scale */

/** Roles that get a lane. */
const ROLES_MAX = 100;

/** @type {(name: string) => Row} */
const nodeRow = (name) => ({
  name,
  of: (now) => ({ up: `${name}|`, wait: `${name}|waits` })[status(now.nodes[name]).is] ?? "",
});

/** @type {(name: string) => Row} */
const roleRow = (name) => ({
  name,
  isRole: true,
  of(now) {
    const { owner, owners, state, split_brain: runsTwice } = now.groups[name] ?? {};
    if (runsTwice && owners) return `${listed(owners)}|twice`;
    return hasLiveOwner(now, name) ? `${owner}|${state === "Online" ? "" : "waits"}` : "";
  },
});

/** @type {(run: Run) => Row[]} */
function rowsOf(run) {
  // Of many nodes, those that stop at about the same times share a lane.
  const stops = (/** @type {string} */ name) => periods(run, nodeRow(name).of)
    .filter((it) => !it.value && it.from > 2000).map((it) => Math.round(it.from / 5000)).join();
  const nodes = grouped(run.members, run.members.length > 16 ? stops : (it) => it);
  const roles = run.topology.groups.toSorted((a, b) => Number(a.core) - Number(b.core)).slice(0, ROLES_MAX);
  return [...nodes.map((all) => ({ ...nodeRow(all[0]), name: listed(all) })), ...roles.map((it) => roleRow(it.name))];
}

/** @type {(run: Run, row: Row, x: Scale, box: { y: number, height: number, pale?: boolean }) => unknown} */
const bars = (run, row, x, { y, height, pale }) => periods(run, row.of).filter((it) => it.value).map((it) => {
  const [owner, kind] = it.value.split("|");
  const [left, width] = [x(it.from), Math.max(1, x(it.to) - x(it.from))];
  const hasLabel = row.isRole && kind !== "waits" && height >= 15 && width > owner.length * 9;
  return html`<rect class="lane ${tint(run, owner)} ${kind} ${pale ? "pale" : ""}" x=${left} y=${y} width=${width}
    height=${height} rx="3" />${hasLabel && html`<text class="owner" x=${left + 6} y=${y + 13}>${owner}</text>`}`;
});

/** @param {{ run: Run, previous?: Run, row: Row, x: Scale, y: number, height: number }} props */
const Lane = ({ run, previous, row, x, y, height }) => html`<g><title>${row.name}</title>
  <text x="0" y=${y + Math.min(height - 4, 15)}>${row.name.length > 14 ? `${row.name.slice(0, 13)}…` : row.name}</text>
  ${bars(run, row, x, { y, height: Math.max(2, height - (previous ? 9 : 4)) })}
  ${previous && bars(previous, row, x, { y: y + height - 7, height: 4, pale: true })}</g>`;

/**
 * Where something breaks or is healed, with as many labels as fit.
 * @type {(frames: Frame[], x: Scale, bottom: number, width: number) => unknown}
 */
function faultMarks(frames, x, bottom, width) {
  let free = -Infinity;
  return frames.map(({ at, events = [] }) => {
    const faults = events.filter((it) => it.fault);
    if (!faults.length) return undefined;
    const [kind, more] = [(faults[0].fault ?? 0) < 0 ? "heal" : "fault", new Set(faults.map((it) => it.fault)).size - 1];
    const first = brief(faults[0].text).replace(/^fault \d+: /, "");
    const text = kind === "heal" ? "✓ healed" : `✕ ${first}${more ? ` and ${more} more` : ""}`;
    const left = Math.max(0, Math.min(x(at), width - text.length * 7));
    const fits = left >= free;
    if (fits) free = left + text.length * 7 + 8;
    return html`<line class=${kind} x1=${x(at)} x2=${x(at)} y1="0" y2=${bottom} />
      ${fits && html`<text class=${kind} x=${left} y=${bottom + 19}>${text}</text>`}`;
  });
}

/** @type {(frames: Frame[], x: Scale, bottom: number) => unknown} */
const gapLabels = (frames, x, bottom) => frames.slice(1).map(({ at }, index) => {
  const before = frames[index].at;
  return at - before >= 2000 && x(at) - x(before) >= 34 &&
    html`<text class="small silence" x=${(x(before) + x(at)) / 2} y=${bottom + 34}>${seconds(at - before, 0)}</text>`;
});

/**
 * All that does not move with the clock.
 * @type {(run: Run, previous: Run | undefined, width: number, hidden: number) => { drawing: unknown, bottom: number, x: Scale, timeAt: Scale }}
 */
function draw(run, previous, width, hidden) {
  const [rows, times, labels] = [rowsOf(run), axis(previous ? [run, previous] : [run]), width < 600 ? 96 : 120];
  const height = rows.length > 16 ? (previous ? 19 : 15) : 24;
  const [span, bottom] = [width - labels - 10, rows.length * height + 6];
  const x = (/** @type {number} */ time) => labels + times.place(time) * span;
  const drawing = html`<g>
    ${rows.map((row, at) => html`<${Lane} ...${{ run, previous, row, x, height }} y=${4 + at * height} />`)}
    ${faultMarks(run.frames.filter((it) => it.at < hidden), x, bottom, width)}${gapLabels(run.frames, x, bottom)}
    ${hidden < Infinity && html`<rect class="veil" x=${x(hidden)} y="0" width=${width - x(hidden)} height=${bottom + 40} />
      <text class="small" x=${x(hidden) + 8} y="18">after your answer</text>`}</g>`;
  return { drawing, bottom, x, timeAt: (place) => times.time((place - labels) / span) };
}

/** @param {{ run: Run }} props */
export function Lanes({ run }) {
  const { previous, time } = state;
  const ref = useRef(/** @type {SVGElement | null} */ (null));
  const [width, setWidth] = useState(900);
  useLayoutEffect(() => setWidth(ref.current?.clientWidth || width), [innerWidth, state.projector]);
  const hidden = run.frames[hiddenAfter() ?? -1]?.at ?? Infinity;
  const { drawing, bottom, x, timeAt } = useMemo(() => draw(run, previous, width, hidden), [run, previous, width, hidden]);
  const drag = (/** @type {PointerEvent} */ event) =>
    event.buttons && goToTime(timeAt(event.clientX - (ref.current?.getBoundingClientRect().left ?? 0)));
  return html`<section id="time" aria-label="Lanes">
    <svg id="lanes" ref=${ref} role="img" aria-label="Nodes and roles, at ${seconds(time)}" height=${bottom + 40}
      viewBox="0 0 ${width} ${bottom + 40}" onPointerDown=${drag} onPointerMove=${drag}>${drawing}
      <line class="now" x1=${x(time)} x2=${x(time)} y1="0" y2=${bottom} /><circle class="now" cx=${x(time)} cy=${bottom} r="7" />
    </svg>
    ${previous && html`<p class="small">Pale: what would have come without the last action.</p>`}
  </section>`;
}
