// What the reader has done to a lab: as sentences beside it, and as cmdlets under it.

/** @import { Done } from "./types.js" */
import { errorOf, rewind } from "./administered.mjs";
import { openDialog } from "./dialogs.mjs";
import { glyph } from "./icons.mjs";
import { Copy, Shell, highlighted } from "./parts.mjs";
import { pause, playFrom } from "./player.mjs";
import { canUndo, undo } from "./runs.mjs";
import { data, state } from "./store.mjs";
import { seconds } from "./text.mjs";
import { html } from "./ui.mjs";

/** @type {() => Done[]} The actions in a scenario, and then those of an administrator. */
export function actionsDone() {
  const { request, manager, run } = state;
  const acts = request.acts.filter((it) => it.at < (manager?.start?.until ?? Infinity)).map(({ at, fault, step, offer, label, shell }) => {
    const line = fault ? `- fault: ${fault}` : step && `- ${step}`;
    const offered = offer && run?.asks.find((it) => it.line === offer[0])?.offers[offer[1]];
    return { at, label: label ?? line ?? `What if ${offered ?? "…"}?`, text: shell, line };
  });
  const clicks = (manager?.history ?? []).map(({ label, text }, at) => {
    const reply = manager?.outcomes[at] ?? {};
    const error = errorOf(reply) ?? (reply.settled === false ? "It has not ended yet." : undefined);
    return { at: manager?.times[at] ?? 0, label: label ?? text, text, error };
  });
  return [...acts, ...clicks];
}

/** Takes the last action back, of whichever kind it is. */
export const undoLast = () => (state.manager ? state.manager.history.length && rewind(state.manager.history.length - 1) : undo());

export function Actions() {
  const [all, { manager }] = [actionsDone(), state];
  const canGoBack = manager ? manager.history.length > 0 : canUndo();
  const item = (/** @type {Done} */ { at, label, error }, /** @type {number} */ place) => html`<li key=${place}>
    <span class="count">${place + 1}</span><span>${label}${error && html`<small class="bad">${error}</small>`}</span>
    <button class="link soft" disabled=${data.live} title="Watch it again" onClick=${() => playFrom(at)}>${seconds(at, 0)}</button></li>`;
  return html`<section id="history" aria-labelledby="history-title"><h2 id="history-title">Your actions</h2>
    ${!all.length && html`<p class="small">None yet.${manager && !data.live && " Time passes only while you act."}</p>`}
    <ol aria-live="polite" reversed>${all.map(item).reverse()}</ol>
    ${!data.live && html`<div class="row bottom"><button data-key="undo" title="Undo the last action (u)" disabled=${!canGoBack}
      onClick=${undoLast}>${glyph("undo")}Undo</button>
      ${manager && html`<button class="quiet soft end" disabled=${!canGoBack} onClick=${askToStartAgain}>Start again</button>`}</div>`}
  </section>`;
}

function askToStartAgain() {
  const count = state.manager?.history.length ?? 0;
  openDialog("Start again", html`<p>This takes back ${count > 1 ? `all ${count} of your actions` : "your action"}.
    ${state.manager?.ticket && " A ticket that you have solved stays solved."}</p>
    <form method="dialog" class="options"><button class="main" onClick=${() => rewind(0)}>Start again</button><button>Cancel</button></form>`);
}

function showHistory() {
  const joined = (/** @type {"text" | "line"} */ key) => actionsDone().flatMap((it) => it[key] ?? []).join("\n");
  if (!data.live) pause();
  openDialog("History", html`<${Shell} title="In PowerShell" text=${joined("text")} /><${Shell} title="In a lab file" text=${joined("line")} />`);
}

export function LastAction() {
  const last = actionsDone().findLast((it) => it.text);
  return html`<section id="shell" class="dark row" aria-label="Last action">
    <small>${last ? `Last action, ${seconds(last.at, 0)}` : "Last action"}</small>
    <code><span class="soft">PS> </span>${last ? highlighted((last.text ?? "").replaceAll("\n", "; ")) : html`<span class="soft">The cmdlet of each action appears here.</span>`}</code>
    ${last && html`<${Copy} text=${last.text} /><button class="quiet" onClick=${showHistory}>${glyph("up")}History</button>`}</section>`;
}
