// The workspace of a lab: its tree, picture, list, side panel and time.

/** @import { Draft, Run, Scene, View } from "./types.js" */
import { AuditResult } from "./audit.mjs";
import { canAct } from "./backend.mjs";
import { Builder } from "./builder.mjs";
import { isEmpty } from "./editing.mjs";
import { Editor } from "./editor.mjs";
import { ClusterLog, Events } from "./eventlog.mjs";
import { Actions, LastAction } from "./history.mjs";
import { glyph } from "./icons.mjs";
import { shownQuestion } from "./lesson.mjs";
import { ObjectList } from "./list.mjs";
import { LISTS } from "./lists.mjs";
import { LabMap } from "./map.mjs";
import { Mechanism } from "./mechanism.mjs";
import { ONLY_A_RECORDING } from "./menu.mjs";
import { openQuestion } from "./notebook.mjs";
import { QuestionBox } from "./question.mjs";
import { RunReport, VerdictBanner } from "./report.mjs";
import { currentScene, data, state } from "./store.mjs";
import { Story } from "./story.mjs";
import { TicketBox } from "./ticket.mjs";
import { Timeline } from "./timeline.mjs";
import { Transport } from "./transport.mjs";
import { Tree } from "./tree.mjs";
import { html } from "./ui.mjs";
import { Votes } from "./votes.mjs";

/** With more nodes, or with sites, the picture needs the room of the votes. */
const NARROW_NODES_MAX = 3;

/** @param {{ draft: Draft }} props */
const EmptyMap = ({ draft }) => html`<section id="map" aria-label="The lab"><p class="empty">${isEmpty(draft)
  ? "No nodes yet. Add one under “Build the cluster”." : "The picture comes once the lab file is valid."}</p></section>`;

/** @param {{ run: Run }} props */
const Now = ({ run }) => html`<div id="now"><h2>Happening now</h2>
  <${Story} run=${run} /><${Mechanism} run=${run} frame=${state.frame} time=${state.time} /></div>`;

/** @param {{ run: Run }} props */
function About({ run: { lab } }) {
  const { manager } = state;
  const hint = !canAct ? ONLY_A_RECORDING : data.live ? "What you do here happens to the running lab."
    : manager?.isOwn ? "Add nodes, disks and a witness, then roles. Right-click anything to manage it or break it."
    : !manager && "Play its scenario, or act at any moment: the rest is simulated again.";
  return html`<section id="lab-about" aria-label="About the lab">
    <div class="row soft">${glyph(manager?.isOwn ? "cluster" : "lab")}${manager?.isOwn ? "Your own cluster" : "Lab"}
      ${lab.level && html`<span class="tag end">${lab.level}</span>`}</div>
    <h2>${manager?.isOwn ? manager.title : lab.title ?? lab.name}</h2>${hint && html`<p class="soft">${hint}</p>`}</section>`;
}

/** @type {(scene: Scene, list: string) => View} */
function lowerPart(scene, list) {
  const { run } = scene;
  if (list === "story") return html`<${Now} run=${run} />`;
  if (list === "events") return html`<${Events} />`;
  if (list === "log") return html`<${ClusterLog} nodes=${run.members} />`;
  if (list === "timeline") return html`<${Timeline} run=${run} frame=${state.frame} />`;
  if (list === "report" && run.report) return html`<${RunReport} report=${run.report} chapters=${run.chapters} commands=${run.commands} />`;
  return html`<${ObjectList} key=${list} scene=${scene} list=${list} />`;
}

/** Which parts the workspace has for what is open. */
function arrangement() {
  const { run, request, teach, audit, projector, manager } = state;
  const [draft, question] = [projector && run ? undefined : state.draft, shownQuestion()];
  const hasTree = Boolean(run) && !draft && !audit && (!projector || Boolean(manager));
  const hasReport = Boolean(run?.report) && !request.deed && !(teach && openQuestion());
  const lists = [...Object.keys(LISTS), ...(canAct ? ["events", "log"] : []), question && "story", hasReport && "report", !manager?.ticket && "timeline"];
  const list = !hasTree ? "story" : lists.includes(state.list) ? state.list : "roles";
  // After an action the scenario has ended, and its verdict says nothing. A lab that is being built
  // has no expectations yet, which is no news.
  const hasVerdict = !teach && !audit && !request.acts.length && !request.deed && (!draft || run?.report?.verdict === "failed");
  // That run only forms the audited cluster, so its story says nothing.
  const isListing = !draft && audit?.lab === request.lab && !request.acts.length;
  const isNarrow = run && run.members.length <= NARROW_NODES_MAX && !run.topology.sites.length;
  const votes = hasTree && isNarrow && !projector && !question ? "beside" : list === "story" || question ? "under" : "aside";
  return { draft, question, hasTree, hasReport, list, hasVerdict, isListing, votes };
}

export function Workspace() {
  const [scene, { run, frame, audit, projector, manager }] = [currentScene(), state];
  const { draft, question, hasTree, hasReport, list, hasVerdict, isListing, votes } = arrangement();
  const votesIf = (/** @type {string} */ place) => run && votes === place && html`<${Votes} run=${run} frame=${frame} hasLink=${place === "beside"} />`;
  const own = question ? html`<${QuestionBox} question=${question} />`
    : draft ? html`<${Editor} draft=${draft} /><${Builder} draft=${draft} />`
    : audit && html`<${AuditResult} audit=${audit} />`;
  const side = own || (hasTree && run && html`
    ${manager?.ticket ? html`<${TicketBox} manager=${manager} ticket=${manager.ticket} name=${run.lab.name} />` : html`<${About} run=${run} />`}
    <${Now} run=${run} />${votesIf("aside")}${canAct && html`<${Actions} />`}`);
  const kind = draft || audit ? "wide" : question ? "lesson" : "";
  return html`<main id="workspace" class="${kind} ${list === "story" ? "staged" : ""}">
    ${scene && hasTree && html`<${Tree} scene=${scene} shown=${list} hasStory=${Boolean(question)} hasReport=${hasReport} />`}
    <div id="centre">
      ${run && hasVerdict && html`<${VerdictBanner} run=${run} />`}
      ${(list === "story" || !state.hidesPicture) && html`<div id="picture">
        ${scene ? html`<${LabMap} ...${scene} fills=${list === "story"} />` : draft && html`<${EmptyMap} draft=${draft} />`}${votesIf("beside")}</div>`}
      ${votesIf("under")}
      ${scene && !isListing && lowerPart(scene, list)}
      ${hasTree && canAct && list !== "story" && html`<${LastAction} />`}
    </div>
    ${side && html`<div id="side" tabindex="0" role="group" aria-label="Side panel">${side}</div>`}
    ${run && !isListing && html`<${Transport} run=${run} hasLanes=${!projector || Boolean(manager)} hasUndo=${Boolean(own) || !hasTree} />`}
  </main>`;
}
