// The title of the lab, and the tools at the top.

/** @import { Card, Run } from "./types.js" */
import { openManager } from "./administered.mjs";
import { openAuditForm } from "./audit.mjs";
import { canSimulate } from "./backend.mjs";
import { Download, closeDialog, exportText, openDialog } from "./dialogs.mjs";
import { closeBuilder, openBuilder } from "./editing.mjs";
import { showHelp, toggleProjector } from "./keys.mjs";
import { currentLink } from "./link.mjs";
import { answersTo, handIn, notebook } from "./notebook.mjs";
import { hiddenTime } from "./player.mjs";
import { openLab } from "./runs.mjs";
import { sheet } from "./sheet.mjs";
import { course, data, state, update } from "./store.mjs";
import { OneLine, find, html } from "./ui.mjs";
import { openLogsForm } from "./why.mjs";

const LABS = data.teach ? "Lessons" : "Labs";

/** @param {{ card: Card }} props */
function LabEntry({ card: { name, title, objectives, text } }) {
  const answers = answersTo(name);
  const score = answers.length > 0 && `${answers.filter((it) => it.right).length} of ${answers.length} answers right`;
  return html`<li><button class="act" onClick=${() => (closeDialog(), openLab(text))}>${title ?? name} <small>${score}</small></button>
    <p class="small">${objectives.join(" · ") || name}</p></li>`;
}

const chooseLab = () => openDialog(LABS, html`<ol class="acts">${course.map((it) => html`<${LabEntry} card=${it} />`)}</ol>`);

function handInAnswers() {
  const save = (/** @type {string} */ name) =>
    exportText("My answers", handIn(name), `answers-${name.replace(/[^\p{L}\p{N}]+/gu, "-")}.json`);
  openDialog("Hand in answers", notebook.size
    ? html`<${OneLine} label="Your name" button="Make the file" onDone=${save} />`
    : html`<p>You have answered nothing yet.</p>`);
}

/** @param {Run} run */
function saveDrawings(run) {
  const moment = { frame: state.frame, time: state.time, hidden: hiddenTime() };
  const link = (/** @type {string[]} */ parts) => html`<${Download} type="image/svg+xml"
    file="${run.lab.name}${parts.length > 1 ? "" : `-${parts[0]}`}.svg"
    text=${sheet(run, moment, parts, find("style")?.textContent ?? "")} />`;
  openDialog("Save as SVG", html`<p>The picture of this moment and the lanes, together or apart.</p>
    <div class="options">${[["picture", "lanes"], ["picture"], ["lanes"]].map(link)}</div>`);
}

/** @type {(run?: Run) => [isThere: unknown, text: string, run: () => unknown][]} */
const tools = (run) => [
  [data.offers && state.view !== "start", "Home", () => update({ view: "start" })],
  [canSimulate && data.labs.length > 1 && !state.view, LABS, chooseLab],
  [state.view && state.run, "Back to the picture", () => update({ view: undefined })],
  [run && (canSimulate || data.live), "Administer", () => run && openManager(title(), run.lab.text)],
  [canSimulate && run && !state.draft, "Build", openBuilder],
  [run && state.draft, "Close the builder", closeBuilder],
  [canSimulate && state.view !== "manager", "Audit a cluster", openAuditForm],
  [canSimulate && state.view !== "manager", "Read logs", openLogsForm],
  [run?.report, "Link to this moment", async () => exportText("Link to this moment", await currentLink())],
  [run?.copy, "Copy as lab file", () => exportText("This run as a lab file", run?.copy ?? "", `${run?.lab.name}.lab.yaml`)],
  [run, "Save as SVG", () => run && saveDrawings(run)],
  [data.teach || (state.manager?.ticket && !data.live), "Hand in answers", handInAnswers],
  [true, "Help", showHelp],
];

/** @param {Run} run */
function about({ lab, report, generation, backend, seed, program, commit }) {
  const how = report ? `seed ${seed}` : `up on ${backend}`;
  const clocks = report?.speed && `clocks ${report.speed} times faster`;
  const by = program && `looksalive ${program}${commit ? ` (${commit})` : ""}`;
  return [lab.name, `Windows Server ${report?.generation ?? generation}`, how, clocks, lab.level, by].filter(Boolean).join(" · ");
}

const TITLES = { start: "looksalive", audit: "Audit a real cluster", why: "Why did it happen?" };

export const title = () => (state.view === "manager" ? state.manager?.title : state.view && TITLES[state.view]) ??
  state.run?.lab.title ?? state.run?.lab.name ?? (state.draft ? "A new cluster" : "looksalive");

export function Header() {
  const { projector, note } = state;
  const run = state.view ? undefined : state.run;
  const shown = projector ? [[true, "Leave projector mode", toggleProjector]] : tools(run);
  return html`<header>
    <div class="heading"><h1>${title()}</h1><p id="about">${run && about(run)}</p></div>
    <nav aria-label="Tools">${shown.map(([isThere, text, onClick]) =>
      Boolean(isThere) && html`<button key=${text} onClick=${onClick}>${text}</button>`)}</nav>
    <p id="note" role="status">${note}</p>
  </header>`;
}
