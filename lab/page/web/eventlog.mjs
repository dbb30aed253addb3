// The events and the cluster logs of the nodes, up to the moment shown.

/** @import { LoggedEvent, Reply } from "./api.js" */
/** @import { View } from "./types.js" */
import { useEffect, useState } from "preact/hooks";
import { Download, openDialog } from "./dialogs.mjs";
import { select } from "./fields.mjs";
import { statusText } from "./icons.mjs";
import { PictureToggle } from "./list.mjs";
import { useSearch } from "./parts.mjs";
import { replyTo } from "./queries.mjs";
import { data, state } from "./store.mjs";
import { Table, html } from "./ui.mjs";

const ROWS_MAX = 300;
/** Milliseconds for which the clock has to rest before the lab is asked again. */
const REST = 250;

/**
 * The reply to a query, which is asked again when the lab or its moment has changed.
 * @type {(query: object) => Reply | undefined}
 */
function useReply(query) {
  const [found, setFound] = useState(/** @type {{ reply: Reply, time: number } | undefined} */ (undefined));
  const { run, time, frame } = state;
  useEffect(() => {
    let isWanted = true;
    const timer = setTimeout(() => replyTo(query).then((reply) => isWanted && setFound({ reply, time })), found ? REST : 0);
    return () => ((isWanted = false), clearTimeout(timer));
  }, [JSON.stringify(query), data.live ? run?.frames.length : run, !data.live && time, frame]);
  // After a rewind, the former reply has lines from the future.
  return found && found.time <= time ? found.reply : undefined;
}

/** @type {(title: string, shown: number, all: number, tools: View, content: View) => View} */
const pane = (title, shown, all, tools, content) => html`<section id="list" aria-labelledby="list-title"><header class="row">
  <h2 id="list-title">${title} <span class="soft">(${shown < all && `${shown} of `}${all})</span></h2>${tools}<${PictureToggle} /></header>
  ${shown > ROWS_MAX && html`<p class="small">The newest ${ROWS_MAX} are shown.</p>`}${content}</section>`;

/** @param {LoggedEvent} event */
function explain({ id, text }) {
  const [meaning, advice] = data.events?.[id] ?? [];
  openDialog(`Event ${id}`, html`<pre>${text}</pre>${meaning && html`<p>${meaning}.</p>`}
    ${advice && html`<p><b>Usual causes: </b>${advice[0]}.</p><p><b>Check: </b>${advice[1]}.</p>`}`);
}

/** @param {string} word */
const level = (word) => (word === "Information" ? word : statusText({ word, health: word === "Warning" ? "warning" : "bad" }));

export function Events() {
  const [[showsAll, setShowsAll], { field, matches }] = [useState(false), useSearch("Search events")];
  const all = (useReply({ do: "event-log", system: true })?.events ?? []).filter((it) => showsAll || it.level !== "Information");
  const found = all.filter((it) => matches(`${it.id} ${it.node} ${it.level} ${it.text}`));
  const rows = found.slice(-ROWS_MAX).reverse().map((it) => [
    html`<button class="link" aria-label="Explain ${it.id}" onClick=${() => explain(it)}>${it.id}</button>`,
    level(it.level), new Date(it.time_ms).toISOString().slice(11, 19), it.node, it.text]);
  return pane("Cluster events", found.length, all.length,
    html`${field}<label class="tick"><input type="checkbox" checked=${showsAll} onChange=${() => setShowsAll(!showsAll)} />With information</label>`,
    html`<${Table} label="Events" head=${["Event", "Level", "Time (UTC)", "Node", "Message"]} rows=${rows} />`);
}

/** @param {{ nodes: string[] }} props */
export function ClusterLog({ nodes }) {
  const [[node, setNode], { field, matches }] = [useState(nodes[0]), useSearch("Search the log")];
  const log = useReply({ do: "cluster-log", node })?.logs?.[node] ?? "";
  const all = log.split(/\r?\n/).filter(Boolean);
  const found = all.filter(matches);
  return pane("Cluster log", found.length, all.length,
    html`${field}${select("node", "Node", nodes.map((it) => [it, it]), node, setNode)}<${Download} text=${log} file="${node}_cluster.log" />`,
    html`<pre id="cluster-log" class="scroll" tabindex="0">${found.slice(-ROWS_MAX).join("\n")}</pre>`);
}
