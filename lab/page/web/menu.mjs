// What selecting an object opens: its actions and its properties.

/** @import { Action } from "./types.js" */
import { useState } from "preact/hooks";
import { actionsFor } from "./actions.mjs";
import { canSimulate } from "./backend.mjs";
import { closeDialog, openDialog } from "./dialogs.mjs";
import { openTask, tryCommand } from "./lesson.mjs";
import { performLive } from "./live.mjs";
import { pause } from "./player.mjs";
import { Properties } from "./properties.mjs";
import { actionTime, perform } from "./runs.mjs";
import { data, state } from "./store.mjs";
import { html } from "./ui.mjs";

/** What a page says that cannot run labs. */
export const ONLY_A_RECORDING = "This page is a recording without the simulator, so nothing can be changed. " +
  "To break things, open its lab file with `looksalive open FILE`.";

/** @param {{ before: string, text: string, copied: string }} props */
function Code({ before, text, copied }) {
  const [isCopied, setCopied] = useState(false);
  const copy = () => navigator.clipboard?.writeText(copied).then(() => setCopied(true));
  return html`<p class="code"><span>${before}${text}</span>
    <button class="copy" aria-label="Copy ${copied}" onClick=${copy}>${isCopied ? "copied" : "copy"}</button></p>`;
}

/** @param {{ action: Action, onChoose?: (action: Action) => void }} props */
function Entry({ action, onChoose }) {
  const { label, fault, step, shell } = action;
  const line = fault ? `- fault: ${fault}` : `- ${step}`;
  const choose = () => {
    closeDialog();
    onChoose?.(action);
  };
  return html`<li><button class="act" disabled=${!onChoose} onClick=${choose}>${label}</button>
    <${Code} before="" text=${line} copied=${line} />
    ${shell && html`<${Code} before="PS> " text=${shell} copied=${shell} />`}</li>`;
}

/** @type {(kind: string, name: string) => void} */
export function openMenu(kind, name) {
  const { run, frame } = state;
  if (!run) return;
  const now = run.snapshots[frame];
  const [actions, task] = [actionsFor(kind, run, now, name), openTask()];
  /** @type {(offered: Action[], when: string, onChoose?: (action: Action) => void) => void} */
  const showMenu = (offered, when, onChoose) => openDialog(name, html`<div class="selected">
    <div><h3>Actions</h3><p>${offered.length ? when : "Nothing can be done to it now."}</p>
      <ul class="acts">${offered.map((it) =>
        html`<${Entry} action=${it} onChoose=${onChoose} />`)}</ul></div>
    <${Properties} run=${run} now=${now} kind=${kind} name=${name} /></div>`);
  if (data.live) return showMenu(actions, "It happens now, to the running lab.", performLive);
  pause();
  if (!canSimulate) return showMenu(actions, ONLY_A_RECORDING);
  if (task) {
    const allowed = actions.filter(({ step }) => step && (step !== "{ do: heal }" || task.ahead.includes("do: heal")));
    return showMenu(allowed, task.text, (it) => tryCommand(task, it));
  }
  const at = actionTime();
  showMenu(actions, "It happens at the moment shown. What came before stays.",
    ({ label, fault, step }) => perform({ at, fault, step }, label));
}
