// All of the reader's work as a file: answers, tickets and own clusters.

/** @import { Saved } from "./clusters.mjs" */
/** @import { Progress } from "./types.js" */
import { clusters, saveCluster } from "./clusters.mjs";
import { Download, closeDialog, openDialog, showError } from "./dialogs.mjs";
import { merge, notebook } from "./notebook.mjs";
import { state, update } from "./store.mjs";
import { html } from "./ui.mjs";

const [FORMAT, VERSION] = ["looksalive work", 1];

export const workFile = () => JSON.stringify({ format: FORMAT, version: VERSION, progress: [...notebook], clusters: [...clusters] }, null, 1);

/** @param {string} text */
export const isWorkFile = (text) => text.slice(0, 200).includes(`"${FORMAT}"`);

/** @type {(entries: unknown, isValid: (value: any) => boolean) => boolean} */
const areEntries = (entries, isValid) =>
  Array.isArray(entries) && entries.every((it) => Array.isArray(it) && typeof it[0] === "string" && it[1] && isValid(it[1]));

/** @type {(text: string) => { progress: [string, Progress][], clusters: [string, Saved][] } | string} */
function read(text) {
  let file;
  try {
    file = JSON.parse(text);
  } catch (why) {
    return `it is not complete JSON (${/** @type {Error} */ (why).message})`;
  }
  if (file?.format !== FORMAT) return "it was not written by “Save your work”";
  if (file.version > VERSION) return "a later version of looksalive has written it; open it there";
  const isHistory = (/** @type {any} */ all) => Array.isArray(all) && all.every((it) => typeof it?.text === "string" && Array.isArray(it.requests));
  const isWhole = areEntries(file.progress, (it) => Array.isArray(it.answers) && isHistory(it.history ?? []) && isHistory(it.solution ?? [])) &&
    areEntries(file.clusters, (it) => typeof it.lab === "string" && Number.isInteger(it.seed) && isHistory(it.history));
  return isWhole ? file : "it is damaged";
}

/**
 * Keeps a cluster of a file. If this browser has gone another way with it, both are kept.
 * Returns whether anything was new.
 * @type {(name: string, saved: Saved) => boolean}
 */
function addCluster(name, saved) {
  const beginsWith = (/** @type {Saved} */ whole, /** @type {Saved} */ part) =>
    whole.lab === part.lab && JSON.stringify(whole.history.slice(0, part.history.length)) === JSON.stringify(part.history);
  const own = clusters.get(name);
  if (own && beginsWith(own, saved)) return false;
  if (own && !beginsWith(saved, own)) return addCluster(`${name} (from a file)`, saved);
  saveCluster({ ...saved, title: name });
  return true;
}

/**
 * Adds the work in a file to that of this browser.
 * @type {(name: string, text: string) => void}
 */
export function openWork(name, text) {
  const work = read(text);
  if (typeof work === "string") return showError(`${name} cannot be opened: ${work}.`);
  const [lessons, added] = [work.progress.filter((it) => merge(...it)).length, work.clusters.filter((it) => addCluster(...it)).length];
  closeDialog();
  const news = lessons + added ? `New or further: lessons and tickets: ${lessons}; clusters: ${added}.` : "Nothing in it is new to this browser.";
  update({ view: "start", note: `Opened ${name}. ${news}` });
}

/** @param {Event & { currentTarget: HTMLInputElement }} event */
async function openChosen({ currentTarget: { files } }) {
  if (files?.[0]) openWork(files[0].name, await files[0].text());
}

export const showWork = () => openDialog("Save your work", html`
  <p>${state.isSaved ? "Your answers, tickets and own clusters are saved in this browser. A file takes them to another one."
    : html`<b class="bad">This browser does not store your work.</b> It is lost when you leave or reload the page, unless you save it to a file.`}</p>
  <div class="options"><${Download} text=${workFile()} file="looksalive-work.json" type="application/json" /></div>
  <label class="stack">Open such a file. What you have done here is kept.<input type="file" accept=".json" onChange=${openChosen} /></label>`);
