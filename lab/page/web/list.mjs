// A list of objects with its search, its commands and the details of the selected one.

/** @import { Entry } from "./api.js" */
/** @import { Scene, View } from "./types.js" */
import { ADD_DISK, ADD_NODE, addRole } from "./commands.mjs";
import { Details } from "./details.mjs";
import { Grid, cellText } from "./grid.mjs";
import { glyph } from "./icons.mjs";
import { LISTS } from "./lists.mjs";
import { choose, offered, openMenu } from "./menu.mjs";
import { exists, isSame, listedObject, quorateNode } from "./objects.mjs";
import { useSearch } from "./parts.mjs";
import { openPopup } from "./popup.mjs";
import { state, update } from "./store.mjs";
import { html } from "./ui.mjs";

/** @type {Record<string, (scene: Scene) => Entry>} */
const ADD = { roles: addRole, nodes: () => ADD_NODE, disks: () => ADD_DISK };

/** @type {(original: Entry, kind?: string) => View} A menu entry as a button. */
export function entryButton(original, kind) {
  const entry = offered(original);
  const onClick = (/** @type {Event} */ event) => (entry.entries ? openPopup(event, entry.label, [entry.entries], choose) : choose(entry));
  return html`<button class=${kind} disabled=${entry.isDisabled} aria-haspopup=${entry.entries ? "menu" : "dialog"} onClick=${onClick}>
    ${glyph(entry.icon ?? "")}${entry.label}${entry.entries && "…"}</button>`;
}

/** The button that gives the picture's room to what is under it. */
export const PictureToggle = () => html`<button class="quiet soft end" onClick=${() => update({ hidesPicture: !state.hidesPicture })}>
  ${glyph(state.hidesPicture ? "down" : "up")}<span>${state.hidesPicture ? "Show" : "Hide"} picture</span></button>`;

/** @param {{ scene: Scene, list: string }} props */
export function ObjectList({ scene, list }) {
  const { title, head, rows: rowsOf } = LISTS[list];
  const { field, words, matches } = useSearch(`Search ${title.toLowerCase()}`);
  const all = rowsOf(scene);
  const rows = words ? all.filter((it) => matches(it.cells.map(cellText).join(" "))) : all;
  // After a resource was removed, its role stays selected.
  const role = state.selected?.kind === "resource" ? { kind: "group", name: state.selected.name.split("/")[0] } : undefined;
  const selected = [state.selected, role].find((it) => it && exists(scene, it));
  const listed = selected && listedObject(scene, selected);
  const row = all.find((it) => isSame(it, listed));
  const name = selected?.kind === "resource" ? selected.name.slice((listed?.name.length ?? 0) + 1) : row?.cells[0];
  return html`<section id="list" aria-labelledby="list-title"><header class="row">
      <h2 id="list-title">${title} <span class="soft">(${words && `${rows.length} of `}${all.length})</span></h2>${field}<${PictureToggle} />
      ${ADD[list] && entryButton(ADD[list](scene))}
      <button id="actions" disabled=${!row} aria-haspopup="menu" onClick=${(/** @type {Event} */ event) => selected && openMenu(event, selected)}>
        <span>Actions${row && ` for ${name}`}</span>${glyph("down")}</button></header>
    ${!quorateNode(scene.now) && html`<p class="callout unsure">No node has quorum: Failover Cluster Manager could not connect now.</p>`}
    ${rows.length ? html`<${Grid} label=${title} head=${head} rows=${rows} selected=${listed} isSorted=${list !== "cluster"} />`
      : html`<p class="empty">${all.length ? "None has all of these words." : `This cluster has no ${title.toLowerCase()} yet.`}</p>`}</section>
    ${row && html`<${Details} key=${row.kind} scene=${scene} row=${row} />`}`;
}
