// Markup, and the parts that several views share. What users wrote stays text in all of it.

/** @import { View } from "./types.js" */
import htm from "htm";
import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

export const html = htm.bind(h);

/** @type {Record<string, string>} */
const SIGNS = { passed: "✓", failed: "✕", inconclusive: "?", "not-applicable": "–" };

/** @param {{ is: string }} props */
export const Verdict = ({ is }) => html`<b class="verdict ${is}">${SIGNS[is]} ${is.replace("-", " ")}</b>`;

/**
 * A text whose URLs are links, each shown by its host and its last part.
 * @param {string} text
 */
export const linked = (text) => text.split(/(https:\/\/[^\s<>"]+[^\s<>".,;)])/).map((part, at) => (at % 2
  ? html`<a href=${part} rel="noreferrer" target="_blank">${part.slice(8).replace(/\/.+\/(?=.)/, "/…/")}</a>`
  : part));

/**
 * A text whose parts in backticks are code.
 * @param {string} text
 */
export const withCode = (text) => text.split(/`([^`]+)`/).map((part, at) => (at % 2 ? html`<code>${part}</code>` : part));

/**
 * A table that scrolls sideways. A `#` before a heading aligns its column for numbers, and a row
 * that is not a list is a finished `tr`.
 * @param {{ label: string, head: string[], rows: (View[] | View)[] }} props
 */
export function Table({ label, head, rows }) {
  const kind = (/** @type {number} */ at) => (head[at].startsWith("#") ? "number" : undefined);
  const cell = (/** @type {View} */ it, /** @type {number} */ at) => html`<td class=${kind(at)}>${it}</td>`;
  return html`<div class="scroll" role="group" aria-label=${label} tabindex="0"><table>
    <thead><tr>${head.map((it, at) => html`<th scope="col" class=${kind(at)}>${it.replace("#", "")}</th>`)}</tr></thead>
    <tbody>${rows.map((row) => (Array.isArray(row) ? html`<tr>${row.map(cell)}</tr>` : row))}</tbody>
  </table></div>`;
}

/**
 * A handler for a form that stays on the page.
 * @param {(fields: Record<string, string>, form: HTMLFormElement) => unknown} use
 * @returns {(event: Event) => void}
 */
export const submitted = (use) => (event) => {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.currentTarget);
  use(/** @type {Record<string, string>} */ (Object.fromEntries(new FormData(form))), form);
};

/**
 * The value of the input that an event comes from.
 * @param {Event} event
 */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.currentTarget).value;

/**
 * A line to type, and its button.
 * @param {{ label: string, button: string, onDone: (text: string) => void }} props
 */
export const OneLine = ({ label, button, onDone }) => html`
  <form class="options" onSubmit=${submitted((it) => onDone(it.text.trim()))}>
    <input name="text" required pattern=".*\\S.*" aria-label=${label} placeholder=${label} />
    <button class="main">${button}</button>
  </form>`;

/**
 * @param {string} selector
 * @returns {HTMLElement | null}
 */
export const find = (selector) => document.querySelector(selector);

/** The size of the element that gets `ref`; zero until it is in the page. */
export function useSize() {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const [[width, setWidth], [height, setHeight]] = [useState(0), useState(0)];
  useLayoutEffect(() => {
    const measure = () => {
      setWidth(ref.current?.clientWidth ?? 0);
      setHeight(ref.current?.clientHeight ?? 0);
    };
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    if (ref.current) observer.observe(ref.current);
    measure();
    return () => observer.disconnect();
  }, []);
  return { ref, width, height };
}
