// What the reader has done to a lab: as sentences beside it, and as cmdlets under it.

/** @import { Done } from "./types.js" */
import { canUndo, hasActed, takeAllBack, undo } from "./actions.mjs";
import { isDone } from "./acts.mjs";
import { askFirst, openDialog } from "./dialogs.mjs";
import { glyph } from "./icons.mjs";
import { Copy, Shell, highlighted } from "./parts.mjs";
import { pause, playFrom } from "./player.mjs";
import { errorText } from "./queries.mjs";
import { data, state } from "./store.mjs";
import { clock } from "./text.mjs";
import { html } from "./ui.mjs";

/** @type {() => Done[]} The actions with their outcomes. */
export function actionsDone() {
  const { request, run } = state;
  return request.acts.flatMap((act, place) => {
    const [{ fault, step, offer, label, text }, outcome] = [act, run?.outcomes[place]];
    if (!isDone(act) || !outcome) return [];
    const offered = offer && `What if ${run?.asks.find((it) => it.line === offer[0])?.offers[offer[1]] ?? "…"}?`;
    return { ...outcome, label: label ?? text ?? fault ?? step ?? offered ?? "", text };
  });
}

/** @type {(done: Done) => boolean} Whether it has begun by the moment shown. */
const isPast = ({ at }) => data.live || at <= state.time + 0.002;

/** @type {(done: Done, place: number) => unknown} */
function item(done, place) {
  const { at, label, error, is_open: isOpen } = done;
  return html`<li key=${place} class=${isPast(done) ? undefined : "soft"}><span class="count">${place + 1}</span>
    <span>${error && html`<b class="bad">${error.uncertain ? "Outcome unknown: " : "Not done: "}</b>`}${label}
      ${error && html`<small class="bad">${errorText(error)}</small>`}${isOpen && html`<small class="unsure">It has not ended yet.</small>`}</span>
    <button class="link soft" disabled=${data.live} title="Watch it again" onClick=${() => playFrom(at)}>${clock(at)}</button></li>`;
}

export function Actions() {
  const all = actionsDone();
  const startAgain = () => askFirst("Start again", `This takes back ${all.length > 1 ? `all ${all.length} of your actions` : "your action"}.${
    state.run?.ticket ? " A ticket that you have solved stays solved." : ""}`, "Start again", takeAllBack);
  return html`<section id="history" aria-labelledby="history-title"><h2 id="history-title">Your actions</h2>
    ${!all.length && html`<p class="small">None yet.${state.request.acts.length > 0 && " Time passes only while you act."}</p>`}
    <ol aria-live="polite" reversed>${all.map(item).reverse()}</ol>
    ${!data.live && html`<div class="row bottom"><button data-key="undo" title="Undo the last action (u)" disabled=${!canUndo()}
      onClick=${undo}>${glyph("undo")}Undo</button>
      ${hasActed() && html`<button class="quiet soft end" onClick=${startAgain}>Start again</button>`}</div>`}
  </section>`;
}

function showHistory() {
  if (!data.live) pause();
  openDialog("History", html`<${Shell} title="In PowerShell" text=${actionsDone().filter(isPast).flatMap((it) => it.text ?? []).join("\n")} />`);
}

export function LastAction() {
  const last = actionsDone().findLast((it) => it.text && isPast(it));
  return html`<section id="shell" class="dark row" aria-label="Last action">
    <small>${last ? `Last action, ${clock(last.at)}` : "Last action"}</small>
    <code><span class="soft">PS> </span>${last ? highlighted((last.text ?? "").replaceAll("\n", "; ")) : html`<span class="soft">The cmdlet of each action appears here.</span>`}</code>
    ${last && html`<${Copy} text=${last.text} /><button class="quiet" onClick=${showHistory}>${glyph("up")}History</button>`}</section>`;
}
