// Controls that several views share: tabs, a search field, and cmdlets to copy.

/** @import { View } from "./types.js" */
import { useEffect, useState } from "preact/hooks";
import { glyph } from "./icons.mjs";
import { html, valueOf } from "./ui.mjs";

/** @param {{ label: string, tabs: View[], shown: number, onChoose: (tab: number) => void }} props */
export function Tabs({ label, tabs, shown, onChoose }) {
  const onKeyDown = (/** @type {KeyboardEvent & { currentTarget: HTMLElement }} */ event) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!by) return;
    event.preventDefault();
    const next = (shown + by + tabs.length) % tabs.length;
    onChoose(next);
    event.currentTarget.querySelectorAll("button")[next].focus();
  };
  return html`<div class="tabs" role="tablist" aria-label=${label} onKeyDown=${onKeyDown}>${tabs.map((it, at) => html`
    <button type="button" role="tab" aria-selected=${at === shown} tabindex=${at === shown ? 0 : -1}
      onClick=${() => onChoose(at)}>${it}</button>`)}</div>`;
}

/**
 * A search field, and whether a text has all of its words.
 * @type {(label: string) => { field: View, words: string, matches: (text: string) => boolean }}
 */
export function useSearch(label) {
  const [words, setWords] = useState("");
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
  const field = html`<label class="search">${glyph("search")}<input type="search" aria-label=${label} placeholder=${label}
    value=${words} onInput=${(/** @type {Event} */ event) => setWords(valueOf(event))}
    onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === "Enter" && event.preventDefault()} /></label>`;
  return { field, words, matches: (text) => wanted.every((it) => text.toLowerCase().includes(it)) };
}

/** @param {{ text: string }} props */
export function Copy({ text }) {
  const [result, setResult] = useState("Copy");
  useEffect(() => setResult("Copy"), [text]);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setResult("Copied");
    } catch {
      setResult("Select it, and press Ctrl+C");
    }
  };
  return html`<button type="button" class="quiet end" onClick=${copy}>${glyph("copy")}${result}</button>`;
}

/**
 * PowerShell with its cmdlets marked.
 * @param {string} text
 */
export const highlighted = (text) =>
  text.split(/(?<=^|[\s(|;])([A-Z][a-z]+-[A-Z]\w+)/).map((part, at) => (at % 2 ? html`<span class="cmdlet">${part}</span>` : part));

/** @param {{ title: string, text?: string }} props */
export const Shell = ({ title, text }) => text && html`<div class="shell dark">
  <div class="row"><small>${title}</small><${Copy} text=${text} /></div><pre tabindex="0">${highlighted(text)}</pre></div>`;
