// The lists of the cluster manager. A click on a name, or a right click on its row, opens its menu.

/** @import { Cluster, Command, Manager, Named, Resource } from "./api.js" */
/** @import { View } from "./types.js" */
import * as commands from "./commands.mjs";
import { openDialog } from "./dialogs.mjs";
import { CommandButton, openContextMenu } from "./forms.mjs";
import { Table, html, linked } from "./ui.mjs";
import { newRoles, newShare } from "./wizards.mjs";

/** @typedef {{ manager: Manager, cluster: Cluster }} Props */

/** @type {(state?: string) => View} */
function health(state = "") {
  const [kind, sign] = /^(Up|Online|served)$/.test(state) ? ["good", "✓"] : /Down|Failed|not/.test(state) ? ["bad", "✕"] : ["unsure", "!"];
  return state && html`<b class=${kind}>${sign} ${state}</b>`;
}

/** @type {(object: Named, kind: string, menu: () => Command[], cells: View[], path?: string) => View} */
function row(object, kind, menu, cells, path = object.name) {
  const open = (/** @type {Event} */ event) => {
    event.preventDefault();
    openContextMenu(object, menu(), { kind, name: path });
  };
  return html`<tr key=${path} class="of-${kind}" onContextMenu=${open}>
    <th scope="row"><button class="link" data-object=${path} aria-haspopup="dialog" onClick=${open}>${object.name}</button></th>
    ${cells.map((it) => html`<td>${it}</td>`)}</tr>`;
}

/** @type {(all: Command[]) => View} */
const buttons = (all) => all.map((it) => html`<${CommandButton} command=${it} />`);

/** @type {(it: Resource, cluster: Cluster, cells: View[]) => View} */
const resourceRow = (it, cluster, cells) =>
  row(it, "resource", () => commands.ofResource(it, cluster), [health(it.state), ...cells], `${it.group}/${it.name}`);

/** @param {Resource} it */
const information = ({ replicas, guest, disk, private: own }) =>
  replicas?.map((it) => `${it.node}: ${it.role}, ${it.state}`).join("; ") ?? guest?.state ?? disk ?? String(own?.Address ?? own?.Name ?? own?.Path ?? "");

/** @param {Props & { isCore?: boolean }} props */
function Groups({ manager, cluster, isCore = false }) {
  const rows = cluster.groups.filter((it) => it.core === isCore && it.name !== "Available Storage").flatMap((group) => {
    const isServed = manager.status.groups.find((it) => it.name === group.name)?.is_served;
    const menu = () => [...commands.ofGroup(group, cluster), ...newShare(group.name, cluster)];
    return [row(group, "group", menu, [health(group.state), "Role", group.owner, !isCore && `Clients are ${isServed ? "" : "not "}served`]),
      ...cluster.resources.filter((it) => it.group === group.name).map((it) => resourceRow(it, cluster, [it.type, "", information(it)]))];
  });
  return html`<${Table} label="Roles and resources" head=${["Name", "Status", "Type", "Owner node", "Information"]} rows=${rows} />`;
}

/** @param {Cluster} cluster */
function validate({ advice, nodes, networks, interfaces, resources }) {
  const broken = [...nodes, ...networks, ...interfaces, ...resources].filter((it) => !/^(Up|Online)$/.test(it.state ?? ""));
  openDialog("Validation report", html`<pre class="code">Test-Cluster -Include 'Cluster Configuration'</pre>
    ${broken.map((it) => html`<p><b class="unsure">Warning: </b>${it.name} is ${it.state}.</p>`)}
    ${advice.map((it) => html`<p><b class=${it.error ? "bad" : "unsure"}>${it.error ? "Error" : "Warning"}: </b>${it.text} <small>${linked(it.source)}</small></p>`)}
    <p>${broken.length + advice.length} findings in the states and the configuration. Storage is not tested here.</p>`);
}

/** @param {Props} props */
export function Summary({ manager, cluster }) {
  const { votes } = manager.status;
  const domains = cluster["fault-domains"].map((it) => row(it, "domain", () => commands.ofFaultDomain(it.name, cluster), [it.kind, it.parent]));
  return html`<div class="options">${buttons([commands.quorum(cluster), commands.addNode(manager)])}
      <button onClick=${() => validate(cluster)}>Validate cluster</button>
      <button data-object="cluster" onClick=${() => openContextMenu(cluster.cluster, commands.ofCluster(cluster), { kind: "cluster" })}>Properties and more …</button></div>
    <p>${cluster.cluster.name}${votes && ` has ${votes.have} of ${votes.total} votes, and needs ${votes.needed}.`}</p>
    <h3>Cluster core resources</h3><${Groups} manager=${manager} cluster=${cluster} isCore />
    <details><summary>Fault domains</summary><${Table} label="Fault domains" head=${["Name", "Type", "Parent"]} rows=${domains} /></details>
    <details><summary>Resource types</summary><${Table} label="Resource types" head=${["Name"]}
      rows=${cluster.types.map((it) => row(it, "type", () => commands.ofType(it.name), []))} /></details>`;
}

/** @param {Props} props */
export const Roles = (props) => html`<div class="options">${buttons(newRoles(props.cluster))}</div><${Groups} ...${props} />`;

/** @param {{ manager: Manager, cluster?: Cluster }} props */
export function Nodes({ manager, cluster }) {
  const rows = manager.status.nodes.map(({ name, state, machine }) => {
    const known = cluster?.nodes.find((it) => it.name === name);
    const shown = state === "Quarantined" || state === "Isolated" || !cluster ? state ?? "Down" : known?.state ?? "Evicted";
    return row(known ?? { name }, "node", () => commands.ofNode(name, manager), [health(shown),
      ...["NodeWeight", "DynamicWeight"].map((it) => String(known?.properties?.[it] ?? "")), machine === "off" ? "unreachable" : machine]);
  });
  return html`${cluster && html`<div class="options">${buttons([commands.addNode(manager)])}</div>`}
    <${Table} label="Nodes" head=${["Name", "Status", "Assigned vote", "Current vote", "Cluster service"]} rows=${rows} />`;
}

/** @param {Props} props */
export function Storage({ cluster }) {
  const rows = cluster.disks.map((disk) => {
    const [it, rest] = [cluster.resources.find((one) => one.disk === disk.name), [disk.holder, disk.name, `${+(disk.size / 2 ** 30).toFixed(2)} GiB`]];
    return it ? resourceRow(it, cluster, [it["shared-volume"] ? "Cluster Shared Volume" : it.group, ...rest])
      : row(disk, "disk", () => commands.ofFreeDisk(disk), ["", "Not in the cluster", ...rest]);
  });
  return html`<${Table} label="Disks" head=${["Name", "Status", "Assigned to", "Owner node", "LUN", "Capacity"]} rows=${rows} />`;
}

/** @param {Props} props */
export const Networks = ({ cluster: { networks, interfaces } }) => html`
  <${Table} label="Networks" head=${["Name", "Status", "Subnet", "Cluster use"]} rows=${networks.map((it) => row(it, "network", () => [],
    [health(it.state), it.address, ["None", "Cluster only", "Client only", "Cluster and client"][Number(it.properties?.Role)]]))} />
  <h3>Network connections</h3><${Table} label="Network connections" head=${["Node", "Network", "Status", "Address"]}
    rows=${interfaces.map((it) => [it.node, it.network, health(it.state), it.address])} />`;
