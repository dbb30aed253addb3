// The ticket beside the workspace: complaint, hints, and the result of its test.

/** @import { Grade, Manager, Ticket } from "./api.js" */
import { useState } from "preact/hooks";
import { ask, errorOf } from "./administered.mjs";
import { openDialog } from "./dialogs.mjs";
import { glyph, statusText } from "./icons.mjs";
import { notebook, recordTicket } from "./notebook.mjs";
import { data, state } from "./store.mjs";
import { html } from "./ui.mjs";

/** @param {{ manager: Manager, ticket: Ticket, name: string }} props */
export function TicketBox({ manager: { title, history }, ticket, name }) {
  const progress = data.live ? undefined : notebook.get(name);
  const [hints, setHints] = useState(progress?.hints ?? 0);
  const [result, setResult] = useState(/** @type {{ grade?: Grade, history?: object, reveals?: boolean }} */ ({}));
  const isSolved = Boolean(progress?.solution);
  // What is shown after a ticket was solved has not helped to solve it.
  const record = (/** @type {object} */ changes) => !data.live && !isSolved && recordTicket(name, changes);
  const check = async (/** @type {boolean} */ reveals) => {
    const reply = state.busy ? undefined : await ask({ do: "ticket", grade: true });
    const grade = reply?.ticket?.grade;
    if (reply?.refusal) openDialog("The ticket cannot be checked", html`<pre>${errorOf(reply)}</pre>`);
    if (!grade) return;
    setResult({ grade, history, reveals });
    if (!grade.failure) record({ solution: history });
    else if (reveals) record({ revealed: true });
  };
  const showHint = () => (setHints(hints + 1), record({ hints: hints + 1 }));
  const grade = result.history === history ? result.grade : undefined;
  const all = data.offers?.tickets ?? [];
  const number = all.findIndex((it) => it.name === name) + 1;
  return html`<section id="ticket" aria-labelledby="ticket-title">
    <div class="row soft">${glyph("ticket")}Ticket${number > 0 && ` ${number} of ${all.length}`}
      <span class="tag end ${isSolved ? "good" : ""}">${isSolved ? "Solved" : "In progress"}</span></div>
    <h2 id="ticket-title">${title}</h2><blockquote>“${ticket.complaint}”</blockquote>
    <button class="main" disabled=${Boolean(state.ended)} onClick=${() => check(false)}>${glyph("check")}Check my repair</button>
    <div class="row pair"><button disabled=${hints >= ticket.hints.length} onClick=${showHint}>
        ${ticket.hints.length ? `Hint ${Math.min(hints + 1, ticket.hints.length)} of ${ticket.hints.length}` : "No hints"}</button>
      <button onClick=${() => check(true)}>Show the cause</button></div>
    <div role="status" class="stack">${grade && html`<div class="callout ${grade.failure ? "bad" : "good"}">
      <b>${statusText(grade.failure ? { health: "bad", word: "Not solved" } : { health: "good", word: "Solved" })}</b>
      ${grade.failure && html`<p>On a copy of the cluster, this did not hold: ${grade.failure}</p>`}
      ${grade.harm.map((it) => html`<p><b class="unsure">Harm on the way: </b>${it}</p>`)}
      ${(!grade.failure || result.reveals) && html`<p><b>What had happened: </b>${grade.cause}</p>`}</div>`}
      ${ticket.hints.slice(0, hints).map((it) => html`<p class="callout"><b>Hint: </b>${it}</p>`)}</div></section>`;
}
