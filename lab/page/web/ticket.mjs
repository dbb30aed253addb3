// The ticket beside the cluster manager: complaint, hints, and the result of its test.

/** @import { Grade, Manager, Ticket } from "./api.js" */
import { useState } from "preact/hooks";
import { ask } from "./administered.mjs";
import { recordTicket } from "./notebook.mjs";
import { data } from "./store.mjs";
import { html } from "./ui.mjs";

/** @param {{ manager: Manager, ticket: Ticket }} props */
export function TicketBox({ manager, ticket }) {
  const [hints, setHints] = useState(0);
  const [result, setResult] = useState(/** @type {{ grade?: Grade, history?: object, reveals?: boolean }} */ ({}));
  const check = async (/** @type {boolean} */ reveals) => {
    const found = (await ask({ do: "ticket", grade: true }))?.ticket?.grade;
    setResult({ grade: found, history: manager.history, reveals });
    if (found && !data.live) recordTicket(manager.status.lab, manager, !found.failure);
  };
  const grade = result.history === manager.history ? result.grade : undefined;
  return html`<section id="ticket" aria-labelledby="ticket-title"><h2 id="ticket-title">Ticket</h2><p>${ticket.complaint}</p>
    <div class="options"><button class="main" onClick=${() => check(false)}>Check my repair</button>
      <button disabled=${hints === ticket.hints.length} onClick=${() => setHints(hints + 1)}>Hint</button>
      <button class="quiet" onClick=${() => check(true)}>Show the cause</button></div>
    <div role="status">${grade && html`
      <p>${grade.failure ? html`<b class="bad">✕ Not solved. </b>On a copy of the cluster, this did not hold: ${grade.failure}` : html`<b class="good">✓ Solved.</b>`}</p>
      ${grade.harm.map((it) => html`<p><b class="unsure">Harm on the way: </b>${it}</p>`)}
      ${(!grade.failure || result.reveals) && html`<p><b>What had happened: </b>${grade.cause}</p>`}`}
      ${ticket.hints.slice(0, hints).map((it) => html`<p><b>Hint: </b>${it}</p>`)}</div></section>`;
}
