// Files that the reader pastes, chooses or drops, as the requests `audit` and `why` take them.

import { toBase64 } from "./text.mjs";

/** What fits into a request of 32 MiB as base64. */
const BYTES_MAX = 23 << 20;

/**
 * Returns the text and the files of a form with the fields `pasted` and `files`.
 * @type {(pasted: string, form: HTMLFormElement) => File[]}
 */
export function filesOf(pasted, form) {
  const chosen = /** @type {HTMLInputElement} */ (form.elements.namedItem("files")).files ?? [];
  return [...(pasted.trim() ? [new File([pasted], "pasted text")] : []), ...chosen];
}

/**
 * Reads files for a request, or returns why they cannot be sent. `command` takes larger ones.
 * @type {(files: File[], command: string) => Promise<{ name: string, base64: string }[] | string>}
 */
export async function encoded(files, command) {
  if (files.reduce((sum, it) => sum + it.size, 0) > BYTES_MAX) {
    return `The console takes at most ${BYTES_MAX >> 20} MiB; ${command} takes more.`;
  }
  const read = async (/** @type {File} */ it) => ({ name: it.name, base64: toBase64(new Uint8Array(await it.arrayBuffer())) });
  return Promise.all(files.map(read)).catch(() => "This cannot be read. Drop the files themselves, not their folder.");
}
