// The timeline with the event ids of Windows. A click on a line goes to its moment.

/** @import { LogEvent, Run } from "./types.js" */
import { useLayoutEffect, useMemo } from "preact/hooks";
import { PictureToggle } from "./list.mjs";
import { useSearch } from "./parts.mjs";
import { go, hiddenAfter } from "./player.mjs";
import { lastIndex } from "./recording.mjs";
import { seconds } from "./text.mjs";
import { find, html } from "./ui.mjs";

/** Lines around the current one that are drawn. */
const LINES_MAX = 400;

/** @typedef {{ frame: number, event: LogEvent }} Line */

/** @type {(run: Run, matches: (text: string) => boolean, last?: number) => Line[]} */
const linesOf = ({ frames }, matches, last = Infinity) => frames.slice(0, last + 1).flatMap(({ events = [] }, frame) =>
  events.filter(({ node = "", id, text }) => matches(`${node} ${id ?? ""} ${text}`)).map((event) => ({ frame, event })));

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
  const { field, words, matches } = useSearch("Search: n1, 1135, online");
  const last = hiddenAfter();
  const lines = useMemo(() => linesOf(run, matches, last), [run, words, last]);
  const drawn = useMemo(() => drawLines(lines, frame), [lines, frame]);
  useLayoutEffect(() => {
    // With `content-visibility` on the line, the offset of its button counts from that line.
    const [list, current] = [find("#lines"), find("#lines [tabindex='0']")?.closest("li")];
    if (list && current) list.scrollTop = current.offsetTop - list.clientHeight / 2;
  }, [lines.length, frame]);
  return html`<section id="log" aria-labelledby="log-title">
    <header class="row"><h2 id="log-title">Timeline</h2>${field}<${PictureToggle} /></header>
    <ol id="lines" onKeyDown=${moveFocus}>${lines.length ? drawn : html`<li class="small">No line has all of that.</li>`}</ol>
  </section>`;
}
