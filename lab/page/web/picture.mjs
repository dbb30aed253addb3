// The picture of a lab at one moment, as SVG elements for the page and for files.

/** @import { Layout, Placed, Role, Scene, View } from "./types.js" */
import { networkTitles, wiring } from "./cables.mjs";
import { arrayBox, diskBox, machineBox, nodeCard } from "./cards.mjs";
import { summary } from "./health.mjs";
import { lostRoles } from "./lost.mjs";
import { icon, ink, label, path, rectangle, selectable, textWidth } from "./shapes.mjs";
import { listed } from "./text.mjs";
import { html } from "./ui.mjs";

/**
 * How many nodes and roles have each status. Selecting it selects the cluster.
 * @type {(scene: Scene, layout: Layout) => View}
 */
function healthSummary({ run, now }, { width, summaryLines }) {
  const parts = summary(run, now).filter(([, counts]) => counts.length);
  const texts = parts.map(([, counts]) => counts.map((it) => `${it.count} ${it.word}`));
  const widths = texts.map((own) => own.reduce((sum, it) => sum + textWidth(it, 1) + 2.1, 5));
  const needed = summaryLines > 1 ? Math.max(...widths) : widths.reduce((sum, it) => sum + it, 0);
  const size = Math.min(13, width / needed);
  const drawn = parts.map(([title, counts], part) => {
    const y = 10 + (summaryLines > 1 ? part * 22 : 0);
    let x = 2 + (summaryLines > 1 || !part ? 0 : widths[0] * size);
    const head = label(title, x, y, { size, bold: true });
    x += 4 * size;
    return [
      head,
      counts.map(({ health }, at) => {
        const left = x;
        x += (textWidth(texts[part][at], 1) + 2.1) * size;
        return [
          icon(health, left, y, size),
          label(texts[part][at], left + 1.3 * size, y, { size }),
        ];
      }),
    ];
  });
  return html`<g class="summary" ...${selectable("cluster", run.topology.cluster)}>
    ${rectangle({ x: 0, y: 0, width, height: 22 * summaryLines - 2 },
      { rx: 4, fill: "none", "pointer-events": "all" })}
    ${drawn}</g>`;
}

/** @type {(scene: Scene, layout: Layout) => View} */
function alarm({ run, now }, { width, summaryLines }) {
  const all = run.topology.groups.filter((it) => now.groups[it.name]?.split_brain);
  const twice = all.filter((it) => !it.core || all.length === 1).map((it) => it.name);
  const owners = [...new Set(twice.flatMap((it) => now.groups[it]?.owners ?? []))];
  if (!owners.length) return undefined;
  const forced = owners.filter((it) => now.nodes[it]?.forced);
  const text =
    `Split brain: ${listed(twice)} ${twice.length > 1 ? "run" : "runs"} on ${listed(owners)}.` +
    (forced.length ? ` Quorum was forced on ${listed(forced)}.` : "");
  const y = 22 * summaryLines;
  return html`<g class="alarm" role="alert">
    ${rectangle({ x: 0, y, width, height: 22 }, { rx: 4, fill: ink("bad") })}
    ${label(text, 6, y + 11, { size: 14, bold: true, room: width - 12, fill: "var(--card)" })}</g>`;
}

/** @type {(scene: Scene, layout: Layout) => View} */
const sites = ({ run: { topology } }, layout) =>
  layout.sites.map(
    ({ name, box }, at) => html`<g class="site">
  ${rectangle(box, { rx: 10, fill: "none", stroke: "var(--soft)", "stroke-dasharray": "2 4" })}
  ${label(`${name}${topology.sites[at].preferred ? " (preferred)" : ""}`, box.x + 7, box.y + 13, {
    size: 14,
    bold: true,
    room: box.width - 24,
  })}</g>`,
  );

/**
 * The roles of each node; those of no node are under the empty name.
 * @type {(scene: Scene) => Map<string, Role[]>}
 */
function rolesByOwner({ run, now }) {
  const owned = new Map();
  for (const role of run.topology.groups) {
    const state = now.groups[role.name];
    for (const owner of state ? (state.owners ?? [state.owner ?? ""]) : []) {
      if (!owned.has(owner)) owned.set(owner, []);
      owned.get(owner).push(role);
    }
  }
  return owned;
}

/**
 * An arrow from a node to its neighbour while a role is coming over from there.
 * @type {(scene: Scene, layout: Layout) => View}
 */
function failoverArrows({ now }, { stations, style }) {
  const isComing = (/** @type {string} */ from, /** @type {string} */ to) => Object.entries(now.formerOwners)
    .some(([role, former]) => former === from && now.groups[role]?.owner === to && now.groups[role]?.state === "Pending");
  return stations.slice(1).map((right, at) => {
    const left = stations[at];
    const [from, to] = isComing(left.name, right.name) ? [left.box.x + left.box.width, right.box.x]
      : isComing(right.name, left.name) ? [right.box.x, left.box.x + left.box.width] : [];
    if (from === undefined || to === undefined || left.box.y !== right.box.y) return undefined;
    const [y, back] = [left.box.y + style.head + style.chip / 2, to - 6 * Math.sign(to - from)];
    return html`<path class="arrow" d=${path([[from, y], [to, y]]) + path([[back, y - 5], [to, y], [back, y + 5]])} fill="none"
      stroke=${ink("pending")} stroke-width="2.5" stroke-linecap="round" stroke-linejoin="round" />`;
  });
}

/** @type {(scene: Scene, layout: Layout) => View} */
export function picture(scene, layout) {
  const {
    run: { topology },
    now: { cluster },
  } = scene;
  const owned = rolesByOwner(scene);
  /** @type {(kind: string, name: string) => boolean} */
  const isShown = (kind, name) => kind !== "witness" || cluster.witness?.name === name;
  const station = (/** @type {Placed} */ { kind, name, box }) => {
    if (kind === "array") return arrayBox(scene, name, box);
    const machine = kind !== "witness" && topology.machines.find((it) => it.name === name);
    if (!machine) return isShown(kind, name) && diskBox(scene, name, box);
    if (!cluster.members.includes(name)) return machineBox(scene, machine, box);
    return nodeCard(scene, machine, owned.get(name) ?? [], box, layout.style);
  };
  const shares = (/** @type {Placed} */ { shares, below }) =>
    shares.map((name, at) => isShown("witness", name) && diskBox(scene, name, below[at]));
  return html`<g>
    ${layout.summaryLines > 0 && healthSummary(scene, layout)}${alarm(scene, layout)}${sites(scene, layout)}
    ${wiring(scene, layout, isShown)}${networkTitles(scene, layout)}
    ${layout.stations.map((it) => [station(it), shares(it)])}
    ${layout.disks.map((it) => diskBox(scene, it.name, it.box, it.copy))}${failoverArrows(scene, layout)}
    ${lostRoles(scene, owned.get(""), layout.lost, layout.style)}
  </g>`;
}
