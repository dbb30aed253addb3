// The cluster manager: a tree, the list of its selected entry, and the history of actions.

/** @import { Manager } from "./api.js" */
import { useState } from "preact/hooks";
import { errorOf, execute, rewind } from "./administered.mjs";
import { ClusterLog, Events } from "./eventlog.mjs";
import { Networks, Nodes, Roles, Storage, Summary } from "./lists.mjs";
import { data } from "./store.mjs";
import { TicketBox } from "./ticket.mjs";
import { html } from "./ui.mjs";

/** @type {Record<string, [view: Function, needsQuorum: boolean]>} */
const TREE = {
  Cluster: [Summary, true], Roles: [Roles, true], Nodes: [Nodes, false], Storage: [Storage, true],
  Networks: [Networks, true], "Cluster events": [Events, false], "Cluster log": [ClusterLog, false],
};

/** @param {{ manager: Manager }} props */
function History({ manager: { history, outcomes } }) {
  const wait = (/** @type {number} */ minutes) => html`<button
    onClick=${() => execute({ text: `Start-Sleep ${minutes * 60}`, requests: [], seconds: minutes * 60 })}>+ ${minutes} min</button>`;
  return html`<section id="history" aria-labelledby="history-title"><h2 id="history-title">Your actions</h2>
    ${!data.live && html`<div class="options">${[1, 10].map(wait)}
      <button disabled=${!history.length} onClick=${() => rewind(history.length - 1)}>↶ Undo</button>
      <button disabled=${!history.length} onClick=${() => rewind(0)}>Start again</button></div>`}
    ${!history.length && html`<p class="small">Click a name for its menu.${!data.live && " Time passes only while you act."}</p>`}
    <ol aria-live="polite">${history.map((it, at) => html`<li key=${at}><pre>PS> ${it.text}</pre>
      <pre class="bad">${errorOf(outcomes[at]) ?? (outcomes[at].settled === false && "It has not ended yet.")}</pre></li>`).reverse()}</ol></section>`;
}

/** @param {{ manager: Manager }} props */
export function ManagerView({ manager }) {
  const [entry, select] = useState("Roles");
  const [{ cluster, ticket }, [List, needsQuorum]] = [manager, TREE[entry]];
  return html`<div id="manager">
    <nav aria-label="Cluster">${Object.keys(TREE).map((it) => html`<button aria-pressed=${it === entry} onClick=${() => select(it)}>${it}</button>`)}</nav>
    <section id="list" aria-labelledby="list-title" tabindex="0"><h2 id="list-title">${entry}</h2>${cluster || !needsQuorum
      ? html`<${List} manager=${manager} cluster=${cluster} />`
      : html`<p class="bad">The cluster cannot be reached. Nodes, events and logs can still be opened.</p>`}</section>
    <div id="beside" tabindex="0">${ticket && html`<${TicketBox} manager=${manager} ticket=${ticket} />`}<${History} manager=${manager} /></div>
  </div>`;
}
