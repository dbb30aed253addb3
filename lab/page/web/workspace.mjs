// The workspace of a lab: its tree, picture, list, side panel and time.

/** @import { Draft, Question, Run, Scene, View } from "./types.js" */
import { hasActed } from "./actions.mjs";
import { AuditResult } from "./audit.mjs";
import { canAct } from "./backend.mjs";
import { Builder } from "./builder.mjs";
import { islandsOf } from "./clients.mjs";
import { isEmpty } from "./editing.mjs";
import { Editor } from "./editor.mjs";
import { ClusterLog, Events } from "./eventlog.mjs";
import { Actions, LastAction } from "./history.mjs";
import { glyph } from "./icons.mjs";
import { nextQuestion, shownQuestion } from "./lesson.mjs";
import { ObjectList } from "./list.mjs";
import { LISTS } from "./lists.mjs";
import { LabMap } from "./map.mjs";
import { ONLY_A_RECORDING } from "./menu.mjs";
import { answerTo, openQuestion } from "./notebook.mjs";
import { rolesOf } from "./objects.mjs";
import { go, pause } from "./player.mjs";
import { QuestionBox } from "./question.mjs";
import { RunReport, VerdictBanner } from "./report.mjs";
import { Stage } from "./stage.mjs";
import { currentClientTime, data, state } from "./store.mjs";
import { Now } from "./story.mjs";
import { TicketBox } from "./ticket.mjs";
import { Timeline } from "./timeline.mjs";
import { Transport } from "./transport.mjs";
import { Tree } from "./tree.mjs";
import { html, useSize, withCode } from "./ui.mjs";
import { Votes } from "./votes.mjs";
import { Wait } from "./waits.mjs";
import { watchedScene } from "./watched.mjs";

/** With more nodes, or with sites, the picture needs the room of the votes. */
const NARROW_NODES_MAX = 3;
/** In rem: what stands under the picture besides the rows of the list, one such row, and a strip of votes or of the verdict. */
const [RESERVED, ROW, STRIP] = [15.3, 2, 4];
/** Rows of a list that the picture leaves room for. */
const ROWS_MIN = 4;

/** @param {{ draft: Draft }} props */
const EmptyMap = ({ draft }) => html`<section id="map" aria-label="The lab"><p class="empty">${isEmpty(draft)
  ? "No nodes yet. Add one under “Build the cluster”." : "The picture comes once the lab file is valid."}</p></section>`;

/** @param {{ run: Run }} props */
function About({ run: { lab } }) {
  const { work: { cluster }, assumed = [] } = state;
  const hint = !canAct ? ONLY_A_RECORDING : data.live ? "What you do here happens to the running lab."
    : cluster ? "Add nodes, disks and a witness, then roles. Right-click anything to manage it or break it."
    : "Play its scenario, or act at any moment: the rest is simulated again.";
  return html`<section id="lab-about" aria-label="About the lab">
    <div class="row soft">${glyph(cluster ? "cluster" : "lab")}${cluster ? "Your own cluster" : "Lab"}
      ${lab.level && html`<span class="tag end">${lab.level}</span>`}</div>
    <h2>${cluster ?? lab.title ?? lab.name}</h2>${!hasActed() && html`<p class="soft">${hint}</p>`}
    ${assumed.length > 0 && html`<div id="assumed" class="callout unsure"><b>This cluster is partly assumed</b>
      ${assumed.map((it) => html`<p class="small">${withCode(it)}</p>`)}</div>`}</section>`;
}

/** @type {(scene: Scene, list: string) => View} */
function lowerPart(scene, list) {
  const { run } = scene;
  if (list === "story") return html`<${Now} scene=${scene} />`;
  if (list === "events") return html`<${Events} />`;
  if (list === "log") return html`<${ClusterLog} nodes=${run.members} />`;
  if (list === "timeline") return html`<${Timeline} run=${run} frame=${state.frame} />`;
  if (list === "report" && run.report) return html`<${RunReport} report=${run.report} chapters=${run.chapters} commands=${run.commands} />`;
  return html`<${ObjectList} key=${list} scene=${scene} list=${list} />`;
}

/** @param {Scene} [scene] Which parts the workspace has for what is open. */
function arrangement(scene) {
  const { run, request, teach, audit, projector } = state;
  const [draft, question] = [projector && run ? undefined : state.draft, shownQuestion()];
  // On a projector a lab is watched, and a ticket or a cluster is worked on.
  const isAdministered = data.live || Boolean(run?.ticket || state.work.cluster);
  const hasTree = Boolean(run) && !draft && !audit && (!projector || isAdministered);
  const hasReport = Boolean(run?.report) && !request.deed && !(teach && openQuestion());
  const lists = [...Object.keys(LISTS), ...(canAct ? ["events", "log"] : []), question && "story", hasReport && "report", !run?.ticket && "timeline"];
  const list = !hasTree ? "story" : lists.includes(state.list) ? state.list : "roles";
  // After an action the scenario has ended, and its verdict says nothing. A lab that is being built
  // has no expectations yet, which is no news.
  const hasVerdict = !teach && !audit && !request.acts.length && !request.deed && (!draft || run?.report?.verdict === "failed");
  // That run only forms the audited cluster, so its story says nothing.
  const isListing = !draft && audit?.lab === request.lab && !request.acts.length;
  const isNarrow = scene && scene.now.cluster.members.length <= NARROW_NODES_MAX && !run?.topology.sites.length;
  const votes = list === "story" || question || (scene && islandsOf(scene)) ? "under" : isNarrow && !projector ? "beside" : "aside";
  return { draft, question, hasTree, hasReport, list, hasVerdict, isListing, votes, lanes: projector && !isAdministered ? 0 : 4 };
}

/** @type {(scene: Scene, list: string, height: number, strips: unknown[]) => number} The pixels of the centre that the picture may take. */
function roomAbove(scene, list, height, strips) {
  const rows = Math.min(ROWS_MIN, Math.max(1, list === "roles" ? rolesOf(scene).length : ROWS_MIN));
  const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
  return Math.max(160, height - rem * (RESERVED + rows * ROW + strips.filter(Boolean).length * STRIP));
}

/** @param {{ scene: Scene, question: Question }} props On a projector, what follows an answer has the whole width. */
const Watching = ({ scene, question }) => html`<${Stage} scene=${scene} banner=${html`
  <b class="accent">Answer<br />${scene.run.asks.indexOf(question) + 1} of ${scene.run.asks.length}</b><${Now} scene=${scene} />
  <div class="stack">${openQuestion() && html`<button class="main" onClick=${nextQuestion}>Next question${glyph("right")}</button>`}
    <button onClick=${() => (pause(), go(question.frame))}>To the answer</button></div>`} />`;

/** @param {{ scene?: Scene }} props */
function Panels({ scene }) {
  const [{ run, frame, audit }, centre] = [state, useSize()];
  const { draft, question, hasTree, hasReport, list, hasVerdict, isListing, votes, lanes } = arrangement(scene);
  const votesIf = (/** @type {string} */ place) => run && votes === place && html`<${Votes} run=${run} frame=${frame} hasLink=${place === "beside"} />`;
  const own = question ? html`<${QuestionBox} question=${question} />`
    : draft ? html`<${Editor} draft=${draft} /><${Builder} draft=${draft} />`
    : audit && html`<${AuditResult} audit=${audit} />`;
  // Only a failure takes room from the picture and the lists.
  const [verdict, isAside] = [run && hasVerdict && html`<${VerdictBanner} run=${run} />`, hasTree && !own && run?.report?.verdict !== "failed"];
  const [wait, actions] = [html`<${Wait} key="wait" scene=${scene} time=${currentClientTime()} />`, canAct && html`<${Actions} key="actions" />`];
  const side = own || (hasTree && run && html`${isAside && verdict}
    ${run.ticket ? html`<${TicketBox} ticket=${run.ticket} lab=${run.lab} />` : html`<${About} run=${run} />`}
    <${Now} scene=${scene} />${votesIf("aside")}${hasActed() ? [actions, wait] : [wait, actions]}`);
  const kind = draft || audit ? "wide" : question ? "lesson" : "";
  const room = scene && list !== "story" ? roomAbove(scene, list, centre.height, [votes === "under", hasVerdict && !isAside]) : undefined;
  return html`<main id="workspace" class="${kind} ${list === "story" ? "staged" : ""}">
    ${scene && hasTree && html`<${Tree} scene=${scene} shown=${list} hasStory=${Boolean(question)} hasReport=${hasReport} />`}
    <div id="centre" ref=${centre.ref}>
      ${!isAside && verdict}
      ${(list === "story" || !state.hidesPicture) && html`<div id="picture">
        ${scene ? html`<${LabMap} scene=${scene} room=${room} />` : draft && html`<${EmptyMap} draft=${draft} />`}${votesIf("beside")}</div>`}
      ${votesIf("under")}
      ${scene && !isListing && lowerPart(scene, list)}
      ${hasTree && canAct && list !== "story" && html`<${LastAction} />`}
    </div>
    ${side && html`<div id="side" tabindex="0" role="group" aria-label="Side panel">${side}</div>`}
    ${run && !isListing && html`<${Transport} run=${run} lanes=${lanes} hasUndo=${Boolean(own) || !hasTree} />`}
  </main>`;
}

export function Workspace() {
  const [scene, question, { projector, request, frame }] = [watchedScene(), shownQuestion(), state];
  const isWatched = projector && question && !request.deed && answerTo(question) && frame > question.frame;
  return isWatched ? html`<${Watching} scene=${scene} question=${question} />` : html`<${Panels} scene=${scene} />`;
}
