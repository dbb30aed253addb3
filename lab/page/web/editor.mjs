// The lab file beside the picture, with what `looksalive check` finds at its lines.

/** @import { Diagnostic, Draft } from "./types.js" */
import { isEmpty, typed } from "./editing.mjs";
import { state } from "./store.mjs";
import { find, html, valueOf } from "./ui.mjs";

/** @type {(lines: string[], diagnostic: Diagnostic) => void} */
function putCursor(lines, { line, column }) {
  const area = /** @type {HTMLTextAreaElement} */ (find("#yaml"));
  const at = lines.slice(0, line - 1).reduce((sum, it) => sum + it.length + 1, column - 1);
  area.focus({ preventScroll: true });
  area.setSelectionRange(at, at);
  find(`.mark[data-line="${line}"]`)?.scrollIntoView({ block: "nearest" });
}

/** @param {Diagnostic} diagnostic */
const severity = ({ error }) => (error ? "error" : "warning");

/** @param {{ draft: Draft }} props */
export function Editor({ draft }) {
  const lines = draft.lab.split("\n");
  // A lab that was just begun lacks its nodes, which is no mistake yet.
  const diagnostics = isEmpty(draft) && draft.lab === state.request.lab ? [] : draft.diagnostics;
  return html`<section id="editor" aria-labelledby="editor-title"><h2 id="editor-title">Lab file</h2>
    <div class="source"><pre class="numbers" aria-hidden="true">${lines.map((_, at) => at + 1).join("\n")}</pre>
      <div class="text">
        ${diagnostics.map((it) => html`<div class="mark ${severity(it)}" data-line=${it.line} style=${{ top: `${it.line - 1}lh` }} />`)}
        <pre class="size" aria-hidden="true">${`${draft.lab}\n`}</pre>
        <textarea id="yaml" wrap="off" spellcheck=${false} autocapitalize="off" aria-labelledby="editor-title"
          aria-invalid=${diagnostics.some((it) => it.error)} value=${draft.lab}
          onInput=${(/** @type {Event} */ event) => typed(valueOf(event))} />
      </div></div>
    <ul id="diagnostics" aria-live="polite">${diagnostics.map((it) => html`<li class=${severity(it)}>
      <button class="link" onClick=${() => putCursor(lines, it)}>Line ${it.line}:${it.column}</button>
      ${` ${severity(it)}: ${it.message}`} <small>${it.hint}</small></li>`)}</ul>
    ${state.run && diagnostics.some((it) => it.error) && html`<p class="small">The picture shows the last valid version.</p>`}
  </section>`;
}
