// Files that are dropped on the page. The program tells their kind, as its commands do.

import { showAsListed } from "./audit.mjs";
import { request } from "./backend.mjs";
import { closeDialog, showError } from "./dialogs.mjs";
import { editLab } from "./editing.mjs";
import { encoded } from "./files.mjs";
import { busy } from "./store.mjs";
import { showExplained } from "./why.mjs";
import { isWorkFile, openWork } from "./work.mjs";

/** @param {File[]} files Opens saved work, a lab file in the builder, logs as their incidents, or listings as their audit. */
async function openFiles(files) {
  const [first] = files;
  if (files.length === 1 && isWorkFile(await first.slice(0, 200).text().catch(() => ""))) return openWork(first.name, await first.text());
  const read = await encoded(files, "the command `looksalive`");
  const opened = typeof read === "string" ? { error: read } : await request("open_files", { files: read });
  if ("error" in opened) return showError(opened.error);
  closeDialog();
  if ("lab" in opened) await editLab(opened.lab);
  else if ("audit" in opened) await showAsListed(opened.audit);
  else showExplained(opened.explained);
}

/** @param {DragEvent} event */
export async function openDropped(event) {
  const files = [...event.dataTransfer?.files ?? []];
  if (!files.length) return;
  event.preventDefault();
  await busy("Reading …", () => openFiles(files));
}
