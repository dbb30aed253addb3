// The bar at the top: where the reader is, whether the work is saved, and the tools.

/** @import { Entry } from "./api.js" */
/** @import { Run, View } from "./types.js" */
import { openAuditForm } from "./audit.mjs";
import { canSimulate } from "./backend.mjs";
import { Download, askFirst, exportText, openDialog, showError } from "./dialogs.mjs";
import { closeBuilder, openBuilder } from "./editing.mjs";
import { glyph } from "./icons.mjs";
import { showHelp, toggleProjector } from "./keys.mjs";
import { linkToMoment } from "./link.mjs";
import { handIn, handedItems, ticketProgress } from "./notebook.mjs";
import { hiddenTime, pause } from "./player.mjs";
import { openPopup } from "./popup.mjs";
import { copyOfMoment } from "./queries.mjs";
import { showShelf } from "./start.mjs";
import { data, state, update } from "./store.mjs";
import { svgFile } from "./svg.mjs";
import { recordTicket } from "./ticket.mjs";
import { OneLine, find, html } from "./ui.mjs";
import { watchedScene } from "./watched.mjs";
import { openLogsForm } from "./why.mjs";
import { showWork } from "./work.mjs";

function handInAnswers() {
  const save = (/** @type {string} */ name) =>
    exportText("My answers", handIn(name), `answers-${name.replace(/[^\p{L}\p{N}]+/gu, "-")}.json`);
  openDialog("Hand in answers", handedItems().length
    ? html`<${OneLine} label="Your name" button="Make the file" onDone=${save} />`
    : html`<p>You have answered nothing yet.</p>`);
}

/** @param {Run} run */
function saveDrawings(run) {
  const moment = { frame: state.frame, time: state.time, hidden: hiddenTime(), role: watchedScene()?.role };
  const link = (/** @type {string[]} */ parts) => html`<${Download} type="image/svg+xml"
    file="${run.lab.name}${parts.length > 1 ? "" : `-${parts[0]}`}.svg"
    text=${svgFile(run, moment, parts, find("style")?.textContent ?? "")} />`;
  openDialog("Save as SVG", html`<p>The picture of this moment and the lanes, together or apart.</p>
    <div class="options">${[["picture", "lanes"], ["picture"], ["lanes"]].map(link)}</div>`);
}

/** @param {Run} run */
async function copyAsLab(run) {
  const isWhole = !canSimulate || run.isRecorded;
  const copy = isWhole ? run.copy ?? "" : await copyOfMoment();
  if (typeof copy !== "string") return showError(copy.error);
  if (run.ticket) recordTicket({ revealed: true });
  exportText(isWhole ? "This run as a lab file" : "This run as a lab file, with its steps up to the moment shown", copy, `${run.lab.name}.lab.yaml`);
}

/** @param {Run} run */
const askToCopy = (run) => (!run.ticket || ticketProgress(run.lab.name)?.solution ? copyAsLab(run)
  : askFirst("Copy as lab file", "The file shows the cause of this ticket, and your hand-in will say that you have seen it.", "Copy it", () => copyAsLab(run)));

/** @type {(all: [isThere: unknown, label: string, icon: string, run: () => unknown][]) => Entry[]} */
const entries = (all) => all.filter(([isThere]) => isThere).map(([, label, icon, run]) => ({ label, icon, run }));

/** @type {(run?: Run) => Entry[][]} */
const tools = (run) => [
  entries([
    [run && !data.live, "Link to this moment", "send", async () => run && exportText("Link to this moment", await linkToMoment(run))],
    [run && !data.live, "Copy as lab file", "copy", () => run && askToCopy(run)],
    [run, "Save as SVG", "screen", () => run && saveDrawings(run)],
  ]),
  entries([
    [canSimulate && run && !state.draft && !run.ticket && !state.work.cluster && !state.isTour, "Build", "tune", openBuilder],
    [canSimulate, "Audit a cluster", "shield", openAuditForm],
    [canSimulate, "Read logs", "log", openLogsForm],
  ]),
];

/** @param {Run} run */
function about({ report, generation, backend, seed, program, commit }) {
  const how = data.live ? state.lostContact ? "No contact" : `Running on ${backend}` : report && report.backend !== "sim" ? `Recorded on ${report.backend}` : "Simulated";
  const clocks = report?.speed && `clocks ${report.speed} times faster`;
  const by = program && `looksalive ${program}${commit ? ` (${commit})` : ""}`;
  return [how, `Windows Server ${report?.generation ?? generation}`, seed && `seed ${seed}`, clocks, by].filter(Boolean).join(" · ");
}

const TITLES = { start: "looksalive", audit: "Audit a real cluster", why: "Why did it happen?" };

export const title = () => (state.view && TITLES[state.view]) ?? (state.audit && state.audit.lab === state.request.lab
  ? `Audit of ${state.audit.report.cluster}` : state.work.cluster) ??
  state.run?.lab.title ?? state.run?.lab.name ?? (state.draft ? "A new cluster" : "looksalive");

/** The shelf of the start screen that the open lab is from. */
export function shelfName() {
  const { view, work, run, draft, audit, isTour } = state;
  if (view || draft || audit || work.cluster || !data.offers) return undefined;
  if (isTour) return "Tour";
  if (run?.ticket) return "Tickets";
  return data.teach && data.labs.some((it) => it.text === run?.lab.text) ? "Lessons" : "Labs";
}

/** @type {(icon: string, text: string, onClick: (event: Event) => unknown, kind?: string) => View} */
const tool = (icon, text, onClick, kind = "") =>
  html`<button key=${text} class="quiet ${kind}" title=${text} onClick=${onClick}>${glyph(icon)}<span>${text}</span></button>`;

export function Header() {
  const { projector, note, view, isSaved } = state;
  const [run, shelf] = [view ? undefined : state.run, shelfName()];
  const brand = html`${glyph("pulse", "good")}looksalive`;
  const [more, home] = [tools(run), () => (pause(), update({ view: "start" }))];
  const openTools = (/** @type {Event} */ event) => (data.live || pause(), openPopup(event, "Tools", more, (it) => it.run?.()));
  return html`<header id="top" class="dark row ${view === "start" ? "home" : ""}">
    ${data.offers ? html`<button class="brand quiet" title="To the start screen" onClick=${home}>${brand}</button>`
      : html`<span class="brand">${brand}</span>`}
    ${shelf && html`<button class="link soft" onClick=${() => (shelf === "Tour" ? home() : showShelf(shelf))}>${shelf}</button>${glyph("right", "soft")}`}
    ${view !== "start" && html`<h1>${title()}</h1>`}<small id="about" title=${run && about(run)}>${run && about(run)}</small>
    <nav aria-label="Tools" class="row">
      ${run && state.draft && tool("close", "Close the builder", closeBuilder)}
      ${canSimulate && data.offers && (isSaved ? tool("check", "Saved in this browser", showWork, "soft") : tool("none", "Not saved", showWork, "bad"))}
      ${(data.teach || (state.run?.ticket && !data.live)) && tool("send", "Hand in answers", handInAnswers)}
      ${view !== "start" && more.flat().length > 0 && tool("more", "Tools", openTools)}
      ${tool("screen", projector ? "Leave projector mode" : "Projector", toggleProjector)}${tool("help", "Help", showHelp)}</nav>
    <p id="note" role="status">${note}</p>
  </header>`;
}
