// The one dialog of the page, and its simplest contents.

/** @import { View } from "./types.js" */
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { glyph, tile } from "./icons.mjs";
import { state, update } from "./store.mjs";
import { find, html } from "./ui.mjs";

/** @type {(title: string, content: View) => void} */
export const openDialog = (title, content) => update({ dialog: { title, content } });
export const closeDialog = () => update({ dialog: undefined });

/**
 * @param {string} message
 * @returns {undefined}
 */
export function showError(message) {
  openDialog("That did not work", html`<pre>${message}</pre>`);
}

/** @type {(title: string, text: string, verb: string, run: () => unknown) => void} Asks before something that is hard to take back. */
export const askFirst = (title, text, verb, run) => openDialog(title, html`<p>${text}</p>
  <div class="options"><button class="main" onClick=${() => (closeDialog(), run())}>${verb}</button><button onClick=${closeDialog}>Cancel</button></div>`);

export function Dialog() {
  const { dialog } = state;
  const ref = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    if (!dialog) return ref.current?.close();
    if (!ref.current?.open) ref.current?.showModal();
    // What the dialog is for gets the keyboard, not the way out.
    (find("dialog :is(.item, textarea, input:not([type=radio]), input:checked, select)") ?? find("dialog .main:enabled"))?.focus();
  }, [dialog]);
  // A stray click must not take what was typed into a form.
  const outside = (/** @type {Event} */ event) => event.target === ref.current && !find("dialog form") && closeDialog();
  // The event comes later than the closing, when another dialog may be open already.
  const closed = () => !ref.current?.open && state.dialog && closeDialog();
  return html`<dialog ref=${ref} aria-labelledby="dialog-title" onClose=${closed} onMouseDown=${outside}>
    ${dialog && html`<div key=${dialog.title}>
      <div class="row title">${dialog.icon && tile(dialog.icon)}
        <div><h2 id="dialog-title">${dialog.title}</h2>${dialog.about && html`<p class="soft">${dialog.about}</p>`}</div>
        <button class="close quiet end" aria-label="Close" onClick=${closeDialog}>${glyph("close")}</button></div>
      ${dialog.content}
    </div>`}
  </dialog>`;
}

/**
 * A link that saves a text as a file.
 * @param {{ text: string, file: string, type?: string }} props
 */
export function Download({ text, file, type = "text/plain" }) {
  const url = useMemo(() => URL.createObjectURL(new Blob([text], { type })), [text]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return html`<a class="button" href=${url} download=${file}>Save ${file}</a>`;
}

/** @param {{ title: string, text: string, file?: string }} props */
function Export({ title, text, file }) {
  const [said, say] = useState("Select it, and copy it with Ctrl+C.");
  useEffect(() => {
    navigator.clipboard?.writeText(text).then(() => say("It is on your clipboard."), () => {});
  }, [text]);
  return html`<textarea readonly rows=${file ? 18 : 4} aria-label=${title} value=${text} />
    ${file && html`<${Download} text=${text} file=${file} />`}
    <p role="status">${said}</p>`;
}

/**
 * Shows a text to take away, and copies it where the browser allows that.
 * @type {(title: string, text: string, file?: string) => void}
 */
export const exportText = (title, text, file) =>
  openDialog(title, html`<${Export} title=${title} text=${text} file=${file} />`);
