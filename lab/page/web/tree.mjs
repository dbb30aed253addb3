// The tree of the workspace: its lists, each with what is not healthy in it, and the cluster's commands.

/** @import { Scene, View } from "./types.js" */
import { canAct } from "./backend.mjs";
import { ADD_NODE, QUORUM, VALIDATE } from "./commands.mjs";
import { SEVERITY } from "./health.mjs";
import { glyph } from "./icons.mjs";
import { entryButton } from "./list.mjs";
import { visitList } from "./link.mjs";
import { LISTS } from "./lists.mjs";
import { openMenu, propertiesEntry } from "./menu.mjs";
import { isSame, listedObject } from "./objects.mjs";
import { currentScene, state, update } from "./store.mjs";
import { html } from "./ui.mjs";

/** @type {(scene: Scene, list: string) => View} The count of the worst status, or else of all. */
function badge(scene, list) {
  const rows = LISTS[list].rows(scene);
  const all = rows.map((it) => it.cells[1]).filter((it) => typeof it !== "string");
  const [worst] = all.toSorted((a, b) => SEVERITY.indexOf(a.health) - SEVERITY.indexOf(b.health));
  if (!worst || worst.health === "good") return html`<small class="end">${rows.length}</small>`;
  const count = all.filter((it) => it.word === worst.word && it.health === worst.health).length;
  // The cluster lists a node as up until it has missed enough heartbeats.
  const word = worst.word === "Up" ? "silent" : worst.word;
  return html`<small class="end" data-health=${worst.health}>${count} ${word.split(",")[0].toLowerCase().replace(/^node |^o\w+line (?=pending)/, "")}</small>`;
}

/**
 * Shows a list. If the selected object is not in it, its first one is selected.
 * @param {string} list
 */
export function showList(list) {
  const scene = currentScene();
  const rows = scene && LISTS[list]?.rows(scene);
  const isListed = scene && state.selected && rows?.some((it) => isSame(it, state.selected && listedObject(scene, state.selected)));
  update({ list, ...(rows?.length && !isListed && { selected: { kind: rows[0].kind, name: rows[0].name } }) });
}

/** @param {{ scene: Scene, shown: string, hasStory: boolean, hasReport: boolean }} props */
export function Tree({ scene, shown, hasStory, hasReport }) {
  const cluster = { kind: "cluster", name: scene.run.topology.cluster };
  /** @type {(list: string, icon: string, title: View, more?: object) => View} */
  const entry = (list, icon, title, more) => html`<button key=${list} data-list=${list} aria-current=${list === shown ? "page" : undefined}
    onClick=${() => visitList(list)} ...${more}>${glyph(icon)}${title}</button>`;
  return html`<nav id="tree" aria-label="Cluster">
    ${hasStory && entry("story", "book", "What happens")}
    ${entry("cluster", "cluster", html`<b>${cluster.name}</b>`, { onContextMenu: (/** @type {Event} */ event) => openMenu(event, cluster) })}
    <div>${["roles", "nodes", "disks", "networks"].map((it) => entry(it, LISTS[it].icon, html`${LISTS[it].title} ${badge(scene, it)}`))}
      ${canAct && [entry("events", "flag", "Cluster events"), entry("log", "log", "Cluster log")]}</div>
    ${!scene.run.ticket && entry("timeline", "clock", "Timeline")}
    ${hasReport && entry("report", "check", "Report")}
    ${canAct && html`<small class="bottom">Cluster actions</small>
      ${[VALIDATE, QUORUM, ADD_NODE, propertiesEntry({ kind: "cluster" }, "Cluster properties")].map((it) => entryButton(it))}`}
  </nav>`;
}
