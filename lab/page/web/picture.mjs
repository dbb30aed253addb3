// The picture of a lab at one moment, as SVG elements for the page and for files.

/** @import { Box, Health, Layout, Line, Placed, Role, Scene, View } from "./types.js" */
import { networkTitles, wiring } from "./cables.mjs";
import { arrayBox, diskBox, machineBox, nodeCard } from "./cards.mjs";
import { quorumStatus, splitBrain, summary } from "./health.mjs";
import { lostRoles } from "./lost.mjs";
import { clientLayer } from "./requests.mjs";
import { icon, ink, label, path, rectangle, selectable, textWidth } from "./shapes.mjs";
import { html } from "./ui.mjs";

/**
 * How many nodes and roles have each status, the worst first. Selecting it selects the cluster.
 * @type {(scene: Scene, box: Box) => View}
 */
function healthSummary({ run, now }, box) {
  const [parts, isTall] = [summary(run, now).filter(([, counts]) => counts.length), box.height > 30];
  const texts = parts.map(([, counts]) => counts.map((it) => `${it.count} ${it.word}`));
  const widths = texts.map((own) => own.reduce((sum, it) => sum + textWidth(it, 1) + 2.1, 5));
  const needed = isTall ? Math.max(...widths) : widths.reduce((sum, it) => sum + it, 0);
  const size = Math.max(11, Math.min(13, box.width / needed));
  const drawn = parts.map(([title, counts], part) => {
    const y = box.y + 10 + (isTall ? part * 22 : 0);
    let x = box.x + 2 + (isTall || !part ? 0 : widths[0] * size);
    const head = label(title, x, y, { size, bold: true });
    x += 4 * size;
    return [head, counts.map(({ health }, at) => {
      const left = x;
      x += (textWidth(texts[part][at], 1) + 2.1) * size;
      return x <= box.x + box.width + size && [icon(health, left, y, size), label(texts[part][at], left + 1.3 * size, y, { size })];
    })];
  });
  return html`<g class="summary" ...${selectable("cluster", run.topology.cluster)}>
    ${rectangle({ ...box, height: box.height - 2 }, { rx: 4, fill: "none", "pointer-events": "all" })}${drawn}</g>`;
}

/** @type {(scene: Scene, box: Box) => View} */
function alarm({ run, now }, box) {
  const { say, why } = splitBrain(run, now) ?? {};
  return say && html`<g class="alarm" role="alert">${rectangle(box, { rx: 4, fill: ink("bad") })}
    ${label([`${say} ${why}`, say, "Split brain"], 6, box.y + 11, { size: 14, bold: true, room: box.width - 12, fill: "var(--card)" })}</g>`;
}

/** @type {(scene: Scene, layout: Layout) => View} */
const sites = ({ run: { topology } }, layout) => layout.sites.map(({ name, box }, at) => html`<g class="site">
  ${rectangle(box, { rx: 10, fill: "none", stroke: "var(--soft)", "stroke-dasharray": "2 4" })}
  ${label([`${name}${topology.sites[at].preferred ? " (preferred)" : ""}`, name], box.x + 7, box.y + 11, { bold: true, room: box.width - 24 })}</g>`);

/**
 * The sides of a partition, with torn edges between them, each in the colour of its quorum.
 * @type {(scene: Scene, layout: Layout) => View}
 */
const islands = ({ now }, layout) => layout.islands.map(({ machines, box: { x, y, width, height } }, place) => {
  const all = machines.flatMap((it) => quorumStatus(now, it) ?? []);
  const { health } = all.find((it) => it.health === "good") ?? all.find((it) => it.health !== "bad") ?? { health: /** @type {Health} */ ("bad") };
  const [hasLeft, hasRight] = [place > 0, place < layout.islands.length - 1];
  /** @type {(left: number, isTorn: boolean, out: number) => Line} From the top down. */
  const edge = (left, isTorn, out) => [0, 1, 2, 3, 4, 5, 6].map((at) => [left + (isTorn ? 3 * out + (at % 2 ? 4 : -4) : 0), y + (at * height) / 6]);
  return html`<g class="island" data-machines=${machines.join(" ")} data-health=${health}>
    <path d="${path([...edge(x, hasLeft, -1), ...edge(x + width, hasRight, 1).toReversed()])}z" fill="var(--soft-fill)" fill-opacity="0.6"
      stroke=${ink(health)} stroke-width="1.5" stroke-linejoin="round" stroke-dasharray=${health === "bad" ? "6 4" : undefined} /></g>`;
});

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

/**
 * The whole picture at a time. The clients move with the clock, so a caller may keep the `rest`.
 * @type {(scene: Scene, layout: Layout, time: number, rest?: View) => View}
 */
export const picture = (scene, layout, time, rest = stillPart(scene, layout)) =>
  html`<g>${sites(scene, layout)}${islands(scene, layout)}${clientLayer(scene, layout, time)}${rest}</g>`;

/** @type {(scene: Scene, layout: Layout) => View} What changes only from frame to frame. */
export function stillPart(scene, layout) {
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
    ${layout.summary && healthSummary(scene, layout.summary)}${layout.alarm && alarm(scene, layout.alarm)}
    ${wiring(scene, layout, isShown)}${networkTitles(scene, layout)}
    ${layout.stations.map((it) => [station(it), shares(it)])}
    ${layout.disks.map((it) => diskBox(scene, it.name, it.box, it.copy))}${failoverArrows(scene, layout)}
    ${layout.lost && lostRoles(scene, owned.get(""), layout.lost, layout.style)}
  </g>`;
}
