// The page: its layout, and what starts it.

/** @import { Draft, Run } from "./types.js" */
import { render } from "preact";
import { askLive, openManager } from "./administered.mjs";
import { AuditForm, AuditResult, openDropped } from "./audit.mjs";
import { canSimulate, warmUp } from "./backend.mjs";
import { Builder } from "./builder.mjs";
import { Dialog } from "./dialogs.mjs";
import { isEmpty } from "./editing.mjs";
import { Editor } from "./editor.mjs";
import { Header, title } from "./header.mjs";
import { onKey } from "./keys.mjs";
import { shownQuestion } from "./lesson.mjs";
import { currentLink, followLink } from "./link.mjs";
import { watchLive } from "./live.mjs";
import { ManagerView } from "./manager.mjs";
import { LabMap } from "./map.mjs";
import { Mechanism } from "./mechanism.mjs";
import { openQuestion } from "./notebook.mjs";
import { QuestionBox } from "./question.mjs";
import { RunReport, VerdictBanner } from "./report.mjs";
import { Scrubber } from "./scrubber.mjs";
import { Start } from "./start.mjs";
import { data, state, subscribe, update } from "./store.mjs";
import { Story, Transport } from "./story.mjs";
import { Tables } from "./tables.mjs";
import { Timeline } from "./timeline.mjs";
import { html } from "./ui.mjs";
import { Votes } from "./votes.mjs";
import { LogsView } from "./why.mjs";

/** Milliseconds without a change after which the address is brought up to date. */
const LINK_DELAY = 300;

/** @param {{ draft: Draft }} props */
const EmptyMap = ({ draft }) => html`<section id="map" aria-label="The lab"><p class="empty">${isEmpty(draft)
  ? "No nodes yet. Add one under “Build the cluster”." : "The picture comes once the lab file is valid."}</p></section>`;

/** The picture, and beside it what has the reader's attention: a question, the lab file or an audit. */
function Columns() {
  const { run, frame, time, audit, projector } = state;
  const draft = projector && run ? undefined : state.draft;
  const question = shownQuestion();
  const story = run && html`<${Story} run=${run} />`;
  const votes = run && !projector && html`<${Votes} run=${run} frame=${frame} />`;
  const mechanism = run && html`<${Mechanism} run=${run} frame=${frame} time=${time} />`;
  const isBesideTaken = Boolean(question || draft || audit);
  return html`<div id="columns" class=${draft ? "building" : isBesideTaken ? "taken" : undefined}>
    <div id="side">
      ${question && html`<${QuestionBox} question=${question} />`}
      ${audit && html`<${AuditResult} audit=${audit} />`}
      ${draft && html`<${Editor} draft=${draft} />`}
      ${!isBesideTaken && story}
      ${draft ? html`<${Builder} draft=${draft} />` : votes}
      ${!isBesideTaken && mechanism}
    </div>
    <div id="stage">
      ${run ? html`<${LabMap} run=${run} now=${run.snapshots[frame]} />` : draft && html`<${EmptyMap} draft=${draft} />`}
      ${isBesideTaken && story}
      ${isBesideTaken && mechanism}
      ${draft && votes}
    </div>
  </div>`;
}

/** @param {{ run: Run }} props */
function Details({ run }) {
  const { frame, request, teach } = state;
  const givesAnswerAway = request.deed || (teach && openQuestion());
  return html`<${Scrubber} run=${run} />
    <${Tables} run=${run} now=${run.snapshots[frame]} />
    <${Timeline} run=${run} frame=${frame} />
    ${run.report && !givesAnswerAway  && html`<${RunReport} report=${run.report} chapters=${run.chapters} />`}`;
}

/** What fills the page in place of a run, if anything does. */
function wholeView() {
  const { view, manager, audit, run, frame, draft } = state;
  if (view === "start") return html`<${Start} />`;
  if (view === "manager") return html`<${ManagerView} key=${manager?.lab} manager=${manager} />`;
  if (view === "audit") return html`<section class="whole" aria-label="Listings to audit"><${AuditForm} /></section>`;
  if (view === "why") return html`<${LogsView} />`;
  // That run only forms the audited cluster, so its story and its verdict say nothing.
  return run && !draft && audit?.lab === state.request.lab && !state.request.acts.length &&
    html`<div id="answer"><${AuditResult} audit=${audit} /><${LabMap} run=${run} now=${run.snapshots[frame]} /></div>`;
}

const App = () => html`<${Header} /><main>${wholeView() || html`<${RunView} />`}</main><${Dialog} />`;

function RunView() {
  const { run, request, teach, audit, draft, projector } = state;
  // After an action the scenario has ended, and its verdict says nothing.
  const isOwnRun = run && !teach && !audit && !request.acts.length && !request.deed;
  // A lab that is being built has no expectations yet, which is no news.
  const hasVerdict = isOwnRun && (!draft || run.report?.verdict === "failed");
  return html`
    ${hasVerdict && html`<${VerdictBanner} run=${run} />`}
    <${Columns} />
    ${run && projector && html`<${Votes} run=${run} frame=${state.frame} />`}
    ${run && html`<${Transport} run=${run} />`}
    ${run && !projector && html`<${Details} run=${run} />`}`;
}

function draw() {
  document.title = title();
  document.body.ariaBusy = state.busy ? "true" : null;
  render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById("app")));
}

function keepLinkCurrent() {
  let timer = 0;
  subscribe(() => {
    clearTimeout(timer);
    if (!state.busy) timer = setTimeout(currentLink, LINK_DELAY);
  });
  addEventListener("hashchange", followLink);
}

subscribe(draw);
addEventListener("resize", () => update());
document.addEventListener("keydown", onKey);
if (canSimulate) {
  addEventListener("dragover", (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault());
  addEventListener("drop", openDropped);
}
if (data.live) askLive({ do: "ticket" }).then(({ ticket }) => (ticket ? openManager("A running ticket", "") : watchLive()));
else {
  keepLinkCurrent();
  followLink().then(warmUp);
}
