// The timeline with the event ids of Windows. A click on a line goes to its moment.

/** @import { LogEvent, Run } from "./types.js" */
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { go, hiddenAfter } from "./player.mjs";
import { lastIndex } from "./recording.mjs";
import { seconds } from "./text.mjs";
import { find, html, valueOf } from "./ui.mjs";

/** Lines around the current one that are drawn. */
const LINES_MAX = 400;

/** @typedef {{ frame: number, event: LogEvent }} Line */

/** @type {(run: Run, filter: string, last?: number) => Line[]} */
function linesOf({ frames }, filter, last = Infinity) {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = (/** @type {LogEvent} */ { node = "", id, text }) =>
    words.every((it) => `${node} ${id ?? ""} ${text}`.toLowerCase().includes(it));
  return frames.slice(0, last + 1).flatMap(({ events = [] }, frame) => events.filter(matches).map((event) => ({ frame, event })));
}

/**
 * Tab passes the list at once; the arrow keys go through it.
 * @param {KeyboardEvent & { target: Element }} event
 */
function moveFocus(event) {
  const line = event.target.closest("li");
  const next = { ArrowUp: line?.previousElementSibling, ArrowDown: line?.nextElementSibling }[event.key];
  if (next) event.preventDefault();
  next?.querySelector("button")?.focus();
}

/** @type {(lines: Line[], shown: number) => unknown} */
function drawLines(lines, shown) {
  const current = Math.max(0, lastIndex(lines, (it) => it.frame <= shown));
  const first = Math.max(0, Math.min(current - LINES_MAX / 2, lines.length - LINES_MAX));
  return lines.slice(first, first + LINES_MAX).map(({ frame, event }, at) => html`
    <li key=${first + at} class=${frame > shown ? "later" : undefined}>
      <button aria-current=${frame === shown} tabindex=${first + at === current ? 0 : -1} onClick=${() => go(frame)}>
        <span class="when">${seconds(event.at, 3)}</span>
          <span class="who">${event.node ?? "–"}</span>
        <span class="id">${event.id}</span><span>${event.text}</span>
      </button></li>`);
}

/** @param {{ run: Run, frame: number }} props */
export function Timeline({ run, frame }) {
  const [filter, setFilter] = useState("");
  const last = hiddenAfter();
  const lines = useMemo(() => linesOf(run, filter, last), [run, filter, last]);
  const drawn = useMemo(() => drawLines(lines, frame), [lines, frame]);
  useLayoutEffect(() => {
    // With `content-visibility` on the line, the offset of its button counts from that line.
    const [list, current] = [find("#lines"), find("#lines [tabindex='0']")?.closest("li")];
    if (list && current) list.scrollTop = current.offsetTop - list.clientHeight / 2;
  }, [lines.length, frame]);
  return html`<section id="log" aria-labelledby="log-title">
    <div class="bar"><h2 id="log-title">Timeline</h2>
      <input id="filter" type="search" placeholder="Filter: n1, 1135, online" aria-label="Filter the timeline"
        onInput=${(/** @type {Event} */ event) => setFilter(valueOf(event))} /></div>
    <ol id="lines" onKeyDown=${moveFocus}>${lines.length ? drawn : html`<li class="small">No line has all of that.</li>`}</ol>
  </section>`;
}
