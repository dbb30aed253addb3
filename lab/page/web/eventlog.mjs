// The events and the cluster logs in the cluster manager.

/** @import { LoggedEvent, Manager } from "./api.js" */
import { useEffect, useState } from "preact/hooks";
import { ask } from "./administered.mjs";
import { Download, openDialog } from "./dialogs.mjs";
import { data } from "./store.mjs";
import { Table, html, valueOf } from "./ui.mjs";

const ROWS_MAX = 300;

/**
 * A search field, and the newest rows that have all of its words.
 * @template T
 * @param {T[]} all
 * @param {(row: T) => string} text
 */
function useSearch(all, text) {
  const [words, setWords] = useState("");
  const found = all.filter((row) => words.toLowerCase().split(" ").every((it) => text(row).toLowerCase().includes(it)));
  const field = html`<input type="search" aria-label="Search" placeholder="Search" value=${words}
    onInput=${(/** @type {Event} */ event) => setWords(valueOf(event))} />
    <small role="status">${found.length} of ${all.length}${found.length > ROWS_MAX && `; the newest ${ROWS_MAX} are shown`}</small>`;
  return { field, rows: found.slice(-ROWS_MAX) };
}

/** @param {LoggedEvent} event */
function explain({ id, text }) {
  const [meaning, advice] = data.events[id] ?? [];
  openDialog(`Event ${id}`, html`<pre>${text}</pre>${meaning && html`<p>${meaning}.</p>`}
    ${advice && html`<p><b>Usual causes: </b>${advice[0]}.</p><p><b>Check: </b>${advice[1]}.</p>`}`);
}

/** @param {{ manager: Manager }} props */
export function Events({ manager }) {
  const [showsAll, setShowsAll] = useState(false);
  const { field, rows } = useSearch(manager.events.filter((it) => showsAll || it.level !== "Information"),
    (it) => `${it.id} ${it.node} ${it.level} ${it.text}`);
  return html`<div class="options"><label><input type="checkbox" checked=${showsAll} onChange=${() => setShowsAll(!showsAll)} /> With information</label>${field}</div>
    <${Table} label="Events" head=${["Event", "Level", "Time (UTC)", "Node", "Message"]} rows=${rows.toReversed().map((it) => [
      html`<button class="link" aria-label="Explain ${it.id}" onClick=${() => explain(it)}>${it.id}</button>`,
      it.level, new Date(it.time_ms).toISOString().slice(11, 19), it.node, it.text])} />`;
}

/** @param {{ manager: Manager }} props */
export function ClusterLog({ manager: { status, history } }) {
  const [[node, setNode], [log, setLog]] = [useState(status.nodes[0].name), useState("")];
  const read = () => ask({ do: "cluster-log", node }).then((it) => setLog(it?.logs?.[node] ?? ""));
  useEffect(() => void read(), [node, history]);
  const { field, rows } = useSearch(log.trimEnd().split(/\r?\n/), String);
  return html`<div class="options"><select aria-label="Node" value=${node} onChange=${(/** @type {Event} */ event) => setNode(valueOf(event))}>
      ${status.nodes.map((it) => html`<option>${it.name}</option>`)}</select>
      ${data.live && html`<button onClick=${read}>Refresh</button>`}<${Download} text=${log} file="${node}_cluster.log" />${field}</div>
    <pre class="code">Get-ClusterLog -Node ${node}</pre><pre id="cluster-log">${rows.join("\n")}</pre>`;
}
