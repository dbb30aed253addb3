// All of the reader's work: as a list, and as a file.

/** @import { Item, View } from "./types.js" */
import { isDone } from "./acts.mjs";
import { Download, askFirst, closeDialog, openDialog, showError } from "./dialogs.mjs";
import { glyph } from "./icons.mjs";
import { addItem, allItems, deleteItem, hasContent, isItem, itemsOfVersion1 } from "./items.mjs";
import { labOf, openItem, ticketNamed } from "./keeping.mjs";
import { store } from "./storage.mjs";
import { data, state, update } from "./store.mjs";
import { plural } from "./text.mjs";
import { html } from "./ui.mjs";

const [FORMAT, VERSION] = ["looksalive work", 2];

const ICONS = { lesson: "book", ticket: "ticket", cluster: "cluster", lab: "lab", draft: "tune" };

export const listedItems = () => allItems().filter(hasContent);

export const workFile = () => JSON.stringify({ format: FORMAT, version: VERSION, items: listedItems() }, null, 1);

/** @param {string} text */
export const isWorkFile = (text) => text.slice(0, 200).includes(`"${FORMAT}"`);

/** @type {(text: string) => Item[] | string} */
function read(text) {
  let file;
  try {
    file = JSON.parse(text);
  } catch (why) {
    return `it is not complete JSON (${/** @type {Error} */ (why).message})`;
  }
  if (file?.format !== FORMAT) return "it was not written by “Save your work”";
  if (file.version > VERSION) return "a later version of looksalive has written it; open it there";
  const all = file.version === 1 ? [file.progress, file.clusters].every(Array.isArray) && itemsOfVersion1(file.progress, file.clusters) : file.items;
  return Array.isArray(all) && all.every(isItem) ? all : "it is damaged";
}

/**
 * Adds the work in a file to that of this browser.
 * @type {(name: string, text: string) => void}
 */
export function openWork(name, text) {
  const work = read(text);
  if (typeof work === "string") return showError(`${name} cannot be opened: ${work}.`);
  const added = work.filter(addItem).length;
  closeDialog();
  update({ view: "start", note: `Opened ${name}. ${added ? `${plural(added, "piece")} of work ${added > 1 ? "were" : "was"} added or extended.` : "Nothing in it is new to this browser."}` });
}

/** @param {Event & { currentTarget: HTMLInputElement }} event */
async function openChosen({ currentTarget: { files } }) {
  if (files?.[0]) openWork(files[0].name, await files[0].text());
}

/** @type {(item: Item) => string} */
const titleOf = ({ kind, name, title }) =>
  title ?? (kind === "ticket" ? ticketNamed(name) : kind === "lesson" ? data.labs.find((it) => it.name === name) : undefined)?.title ?? (name || "A new cluster");

/** @type {(item: Item) => string} */
function progressOf({ kind, acts, answers, deed, solution, isSecond, changed }) {
  const done = kind === "lesson" ? plural(answers.length, "answer") : plural(acts.filter(isDone).length, "action");
  const day = changed > 0 && new Date(changed).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });
  return [isSecond && "From a file", kind === "draft" && "Built", solution && "Solved", done, kind === "lesson" && deed && "a task begun", day].filter(Boolean).join(" · ");
}

/** @type {(item: Item) => View} */
export function workRow(item) {
  const title = titleOf(item);
  return html`<li class="row" key=${item.id}><button class="item" data-work=${item.kind} disabled=${labOf(item) === undefined} onClick=${() => openItem(item)}>
      ${glyph(ICONS[item.kind])}<span>${title}</span><small class="end">${progressOf(item)}</small></button>
    <button class="quiet soft" aria-label="Delete ${title}" title="Delete"
      onClick=${() => askFirst(`Delete ${title}`, "All that you have done in it will be gone.", "Delete", () => deleteItem(item.id))}>${glyph("close")}</button></li>`;
}

const askToDeleteAll = () => askFirst("Delete all work", "Every answer, ticket, lab and cluster in this browser will be gone, so that the next person starts clean.",
  "Delete all", () => {
    allItems().forEach((it) => deleteItem(it.id));
    store("last", undefined);
    update({ view: "start" });
  });

export const showWork = () => openDialog("Save your work", html`
  <p>${state.isSaved ? "Your answers, tickets, labs and clusters are saved in this browser. A file takes them to another one."
    : html`<b class="bad">This browser does not store your work.</b> It is lost when you leave or reload the page, unless you save it to a file.`}</p>
  <div class="options"><${Download} text=${workFile()} file="looksalive-work.json" type="application/json" />
    <button disabled=${!allItems().length} onClick=${askToDeleteAll}>Delete all work…</button></div>
  <label class="stack">Open such a file. Where it differs from your work here, both versions stay.<input type="file" accept=".json" onChange=${openChosen} /></label>`);
