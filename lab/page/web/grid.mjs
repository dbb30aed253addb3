// A table of objects: a click or an arrow key selects one, and a right click or Enter opens its menu.

/** @import { Cell, Row, Selection } from "./types.js" */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { SEVERITY } from "./health.mjs";
import { glyph, statusText } from "./icons.mjs";
import { openMenu, select } from "./menu.mjs";
import { isSame } from "./objects.mjs";
import { html } from "./ui.mjs";

/** Rows that are drawn; the search finds the others. */
const ROWS_MAX = 500;
const PAGE_ROWS = 10;

const { compare } = new Intl.Collator("en", { numeric: true });

/** @param {Cell} cell */
export const cellText = (cell) => (typeof cell === "string" ? cell : cell.word);

/** @type {(cell: Cell) => string} The worst status comes first, and the highest priority. */
const sortKey = (cell) => (typeof cell === "string" ? { High: "1", Medium: "2", Low: "3" }[cell] ?? cell : `${SEVERITY.indexOf(cell.health)} ${cell.word}`);

/** @param {{ row: Row }} props An action changes few of many rows, and the others are not compared again. */
function Cells({ row: { icon, cells } }) {
  const cell = (/** @type {Cell} */ it, /** @type {number} */ place) =>
    html`<td title=${cellText(it)}>${place === 0 && glyph(icon, "soft")}${typeof it === "string" ? it : statusText(it)}</td>`;
  return useMemo(() => cells.map(cell), [icon, JSON.stringify(cells)]);
}

/** @param {{ label: string, head?: string[], rows: Row[], selected?: Selection, isSorted?: boolean }} props without a `head` it has only rows */
export function Grid({ label, head, rows, selected, isSorted }) {
  const [[column, direction], sortBy] = useState([isSorted ? 0 : -1, 1]);
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const sorted = column < 0 ? rows : rows.toSorted((a, b) => direction * compare(sortKey(a.cells[column]), sortKey(b.cells[column])));
  const current = sorted.findIndex((it) => isSame(it, selected));
  const first = Math.max(0, Math.min(current - ROWS_MAX / 2, sorted.length - ROWS_MAX));
  useLayoutEffect(() => {
    const row = /** @type {HTMLElement | null | undefined} */ (ref.current?.querySelector("[aria-selected=true]"));
    if (ref.current?.querySelector("tbody :focus")) row?.focus();
    // On a phone the whole page would scroll.
    else if (ref.current && ref.current.scrollHeight > ref.current.clientHeight) row?.scrollIntoView({ block: "nearest" });
  }, [selected?.kind, selected?.name]);
  const pick = (/** @type {Row} */ { kind, name }) => select({ kind, name }, true);
  const withMenu = (/** @type {Event} */ event, /** @type {Row} */ row) => (pick(row), openMenu(event, row));
  const onKeyDown = (/** @type {KeyboardEvent} */ event, /** @type {number} */ at) => {
    if (event.key === "Enter") return withMenu(event, sorted[at]);
    const to = { ArrowUp: at - 1, ArrowDown: at + 1, PageUp: at - PAGE_ROWS, PageDown: at + PAGE_ROWS, Home: 0, End: Infinity }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    pick(sorted[Math.max(0, Math.min(to, sorted.length - 1))]);
  };
  const heading = (/** @type {string} */ title, /** @type {number} */ at) => html`<th scope="col"
    aria-sort=${at === column ? direction > 0 ? "ascending" : "descending" : undefined}>
    <button onClick=${() => sortBy([at, at === column ? -direction : 1])}>${title}${at === column && glyph(direction > 0 ? "up" : "down")}</button></th>`;
  const line = (/** @type {Row} */ row, /** @type {number} */ at) => html`<tr key="${row.kind} ${row.name}" data-object=${row.name}
    aria-selected=${at === current} tabindex=${at === Math.max(0, current) ? 0 : -1} onClick=${() => pick(row)}
    onContextMenu=${(/** @type {Event} */ event) => withMenu(event, row)} onDblClick=${(/** @type {Event} */ event) => withMenu(event, row)}
    onKeyDown=${(/** @type {KeyboardEvent} */ event) => onKeyDown(event, at)}>
    <${Cells} row=${row} /></tr>`;
  return html`<div class="grid" ref=${ref}><table role="grid" aria-label=${label}>${head && html`<thead><tr>${head.map(heading)}</tr></thead>`}
    <tbody>${sorted.slice(first, first + ROWS_MAX).map((it, at) => line(it, first + at))}</tbody></table>
    ${rows.length > ROWS_MAX && html`<p class="small">${ROWS_MAX} of ${rows.length} are shown. Search for the others.</p>`}</div>`;
}
