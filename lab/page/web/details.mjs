// The pane under a list, with the details of the selected object.

/** @import { LogEvent, Row, Scene, Selection, View } from "./types.js" */
import { useState } from "preact/hooks";
import { Grid } from "./grid.mjs";
import { glyph } from "./icons.mjs";
import { LISTS, resourceRows } from "./lists.mjs";
import { resourcesOf } from "./objects.mjs";
import { Tabs } from "./parts.mjs";
import { Properties } from "./properties.mjs";
import { state } from "./store.mjs";
import { clock } from "./text.mjs";
import { Table, html } from "./ui.mjs";

const EVENTS_MAX = 100;

/** @typedef {(scene: Scene, object: Selection) => View} Pane */

/** @type {Pane} */
const summary = ({ run, now }, object) => {
  const { kind, name } = state.selected?.kind === "resource" ? state.selected : object;
  return html`<${Properties} run=${run} now=${now} kind=${kind} name=${name} />`;
};

/** @type {Pane} */
const resources = (scene, { name }) => html`<${Grid} label="Resources of ${name}" rows=${resourceRows(scene, name)} selected=${state.selected} />`;

/** @type {Pane} */
const dependencies = (scene, { name }) => html`<${Table} label="Dependencies" head=${["Resource", "Needs", "Possible owners"]}
  rows=${resourcesOf(scene, name).map((it) => {
    const { DependencyExpression: needs, PossibleOwners: owners } = scene.now.properties[`resource ${it.path}`] ?? {};
    return [it.name, needs || "–", owners];
  })} />`;

/** @type {Pane} */
const roles = (scene, { name }) => html`<${Grid} label="Roles on ${name}" head=${LISTS.roles.head} selected=${state.selected} isSorted
  rows=${LISTS.roles.rows(scene).filter((it) => scene.now.groups[it.name]?.owner === name)} />`;

/** @type {Pane} */
const connections = ({ run, now }, { name }) => html`<${Table} label="Network connections" head=${["Node", "Address"]}
  rows=${run.topology.machines.filter((it) => now.cluster.members.includes(it.name) && it.networks.includes(name))
    .map((it) => [it.name, it.addresses[it.networks.indexOf(name)]])} />`;

/** @type {Pane} The events of the Windows event log that name the object, the newest first. */
function events({ run }, { kind, name }) {
  const pattern = new RegExp(`(?<![\\w-])${name.replace(/\W/g, "\\$&")}(?![\\w-])`);
  const isAbout = (/** @type {LogEvent} */ it) => it.id && (kind === "cluster" || pattern.test(it.text));
  const found = run.frames.slice(0, state.frame + 1).flatMap((it) => it.events ?? []).filter(isAbout).slice(-EVENTS_MAX).reverse();
  return found.length ? html`<${Table} label="Events" head=${["#Time", "Event", "Node", "Message"]}
    rows=${found.map((it) => [clock(it.at), it.id, it.node, it.text])} />` : html`<p class="small">No event names ${name}.</p>`;
}

/** @type {Record<string, Record<string, Pane>>} */
const PANES = {
  group: { Resources: resources, Summary: summary, Dependencies: dependencies, Events: events },
  node: { Summary: summary, Roles: roles, Events: events },
  network: { Summary: summary, Connections: connections, Events: events },
};

/** @param {{ scene: Scene, row: Row }} props */
export function Details({ scene, row }) {
  const [shown, show] = useState(0);
  const panes = Object.entries(PANES[row.kind] ?? { Summary: summary, Events: events });
  return html`<section id="details" aria-label="Details"><header class="row"><h2>${glyph(row.icon, "soft")}${row.cells[0]}</h2>
    <${Tabs} label="Details" tabs=${panes.map(([title]) => title)} shown=${shown} onChoose=${show} /></header>
    <div role="tabpanel" tabindex="0" aria-label=${panes[shown][0]}>${panes[shown][1](scene, row)}</div></section>`;
}
