// Roles, Nodes, Disks and Networks, with the columns of Failover Cluster Manager.

/** @import { Role, Run, Snapshot, View } from "./types.js" */
import { useState } from "preact/hooks";
import { CLUSTER_USE } from "./cables.mjs";
import * as health from "./health.mjs";
import { openMenu } from "./menu.mjs";
import { priorityName, statusText } from "./properties.mjs";
import { hasLiveOwner } from "./recording.mjs";
import { capacity, listed } from "./text.mjs";
import { Table, html } from "./ui.mjs";

/** @typedef {(run: Run, now: Snapshot) => View[][]} Rows */

const ROWS_MAX = 500;
/** Resources that a role has for the sake of another one. */
const SUPPORTING = ["IP Address", "IPv6 Address", "Network Name", "Distributed Network Name", "Physical Disk"];
/** @type {Record<string, string>} */
const ROLE_STATUS =
  { Online: "Running", Offline: "Stopped", "Partial Online": "Partially Running" };

/** @type {(kind: string, name: string) => View} */
const link = (kind, name) => html`<button class="link" onClick=${() => openMenu(kind, name)}>${name}</button>`;

/** @param {Snapshot} now */
const quorateNode = (now) => Object.values(now.nodes).find((it) => it.life === "running" && it.quorum === "held");

/** @type {(now: Snapshot, role: Role) => string} */
function roleStatus(now, { name }) {
  const { state, owner, guest, unmonitored } = now.groups[name] ?? {};
  if (unmonitored) return "Unmonitored";
  if (owner && !hasLiveOwner(now, name)) return "Owner node is down";
  if (state === "Online" && guest) return guest;
  return state ? ROLE_STATUS[state] ?? state : "On several nodes";
}

/** @type {Rows} */
const roles = ({ topology }, now) => topology.groups.filter((it) => !it.core && now.groups[it.name]).map((role) => {
  const { owner, owners } = now.groups[role.name] ?? {};
  const type = role.resources.findLast((it) => !SUPPORTING.includes(it.type))?.type ?? "Other";
  const status = statusText({ ...health.roleStatus(now, role.name), word: roleStatus(now, role) });
  const priority = priorityName(now.properties[`group ${role.name}`]?.Priority ?? role.priority);
  return [link("group", role.name), status, type, owners ? listed(owners) : owner, priority];
});

/** @type {Rows} */
const nodes = ({ topology }, now) => topology.machines.filter((it) => now.cluster.members.includes(it.name)).map((it) => {
  const { state, life } = now.nodes[it.name];
  const voters = quorateNode(now)?.voters;
  const isUnnoticed = life !== "running" && state === "Up";
  const word = isUnnoticed ? "Up (its failure is not detected yet)" : state;
  return [link("node", it.name), statusText({ ...health.nodeStatus(now, it.name), word }), it.votes,
    voters ? Number(voters.includes(it.name)) : "–", it.site];
});

/** @type {Rows} */
const disks = ({ topology }, now) => Object.entries(topology.capacities).map(([name, bytes]) => {
  const role = topology.groups.find((it) => it.resources.some(({ disk }) => disk === name));
  const resource = role?.resources.find(({ disk }) => disk === name)?.name ?? "";
  const current = role && now.groups[role.name];
  const use = now.cluster.witness?.name === name ? "Disk Witness in Quorum" : role?.name ?? "Not in the cluster";
  return [link("disk", name), current?.resources[resource] ?? "–", use, current?.owner, capacity(bytes)];
});

/** @type {Rows} */
const networks = ({ topology }, now) => topology.networks
  .filter(({ name }) => topology.machines.some((it) => now.cluster.members.includes(it.name) && it.networks.includes(name)))
  .map(({ name, role, subnet }) => [link("network", name), now.cluster.networks[name] ?? "–", CLUSTER_USE[role], subnet]);

/** @type {Record<string, [string[], Rows]>} */
const TABLES = {
  Roles: [["Name", "Status", "Type", "Owner Node", "Priority"], roles],
  Nodes: [["Name", "Status", "Assigned Vote", "Current Vote", "Site"], nodes],
  Disks: [["Name", "Status", "Assigned To", "Owner Node", "Capacity"], disks],
  Networks: [["Name", "Status", "Cluster Use", "Subnet"], networks],
};

/** @param {{ run: Run, now: Snapshot }} props */
export function Tables({ run, now }) {
  const [shown, show] = useState("Roles");
  const [head, rowsOf] = TABLES[shown];
  const rows = rowsOf(run, now);
  return html`<section id="tables" aria-label="Roles, nodes, disks and networks">
    <div class="options">${Object.keys(TABLES).map((name) => html`
      <button class="tab" aria-pressed=${name === shown} onClick=${() => show(name)}>${name}</button>`)}</div>
    ${rows.length ? html`<${Table} label=${shown} head=${head} rows=${rows.slice(0, ROWS_MAX)} />`
      : html`<p>This cluster has no ${shown.toLowerCase()}.</p>`}
    ${rows.length > ROWS_MAX && html`<p class="small">The first ${ROWS_MAX} of ${rows.length}.</p>`}
    ${!quorateNode(now) && html`<p class="small">No node has quorum: Failover Cluster Manager could not connect now.</p>`}
  </section>`;
}
