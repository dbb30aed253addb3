// The ticket beside the workspace: complaint, hints, and the result of its test.

/** @import { Grade, Ticket } from "./api.js" */
/** @import { Card, Item } from "./types.js" */
import { useState } from "preact/hooks";
import { openDialog } from "./dialogs.mjs";
import { glyph, statusText } from "./icons.mjs";
import { saveItem } from "./items.mjs";
import { keep } from "./keeping.mjs";
import { ticketProgress } from "./notebook.mjs";
import { ask, errorText } from "./queries.mjs";
import { data, state } from "./store.mjs";
import { html } from "./ui.mjs";

/** @param {Partial<Item>} changes What is shown after the open ticket was solved has not helped to solve it. */
export function recordTicket(changes) {
  if (data.live || ticketProgress(state.run?.lab.name ?? "")?.solution) return;
  keep();
  saveItem(state.work.id, changes);
}

/** @param {{ ticket: Ticket, lab: Card }} props */
export function TicketBox({ ticket, lab: { name, title } }) {
  const [progress, { request }] = [data.live ? undefined : ticketProgress(name), state];
  const [shownHere, setShownHere] = useState(0);
  const [result, setResult] = useState(/** @type {{ grade?: Grade, request?: object, reveals?: boolean }} */ ({}));
  const [isSolved, hints] = [Boolean(progress?.solution), Math.max(shownHere, progress?.hints ?? 0)];
  const check = async (/** @type {boolean} */ reveals) => {
    const reply = state.busy ? undefined : await ask({ do: "ticket", grade: true }, { isAtEnd: true });
    const grade = reply?.ticket?.grade;
    if (reply?.refusal) openDialog("The ticket cannot be checked", html`<pre>${errorText(reply.refusal)}</pre>`);
    if (!grade || state.request !== request) return;
    setResult({ grade, request, reveals });
    if (!grade.failure) recordTicket({ solution: request.acts, hints, revealed: progress?.revealed });
    else if (reveals) recordTicket({ revealed: true });
  };
  const showHint = () => (setShownHere(hints + 1), recordTicket({ hints: hints + 1 }));
  const grade = result.request === request ? result.grade : undefined;
  const all = data.offers?.tickets ?? [];
  const number = all.findIndex((it) => it.name === name) + 1;
  return html`<section id="ticket" aria-labelledby="ticket-title">
    <div class="row soft">${glyph("ticket")}Ticket${number > 0 && ` ${number} of ${all.length}`}
      <span class="tag end ${isSolved ? "good" : ""}">${isSolved ? "Solved" : "In progress"}</span></div>
    <h2 id="ticket-title">${title ?? name}</h2><blockquote>“${ticket.complaint}”</blockquote>
    <button class="main" onClick=${() => check(false)}>${glyph("check")}Check my repair</button>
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
