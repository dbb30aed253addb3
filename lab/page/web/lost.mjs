// The line under the picture with the roles that are lost, so that they are in sight in any lab.

/** @import { Box, CardStyle, Role, Scene, Status, View } from "./types.js" */
import { unowned } from "./chips.mjs";
import { SEVERITY, roleStatus } from "./health.mjs";
import { icon, ink, label, textWidth } from "./shapes.mjs";
import { counted, grouped, listed } from "./text.mjs";
import { html } from "./ui.mjs";

const [SIZE, ICON] = [13, 18];
/** Statuses that are named; the first line of the picture counts all. */
const KINDS_MAX = 3;

/**
 * The roles that a node owns and does not run, or that nobody monitors: a text for each status.
 * @type {(scene: Scene) => (Status & { text: string, short: string })[]}
 */
function lostOnNodes({ run, now }) {
  const lost = run.topology.groups
    .filter((it) => !it.core && now.groups[it.name]?.owner)
    .map(({ name }) => ({ name, ...now.groups[name], ...roleStatus(now, name) }))
    .filter((it) => (it.health === "bad" || it.unmonitored) && !it.split_brain);
  return grouped(lost, (it) => it.word).slice(0, KINDS_MAX).map((alike) => {
    const [{ word, health }] = alike.toSorted((a, b) => SEVERITY.indexOf(a.health) - SEVERITY.indexOf(b.health));
    const nodes = run.members.filter((node) => alike.some((it) => it.owner === node));
    const where = nodes.length > 3 ? `${nodes.length} nodes` : listed(nodes);
    return { word, health, text: `${counted(alike.map((it) => it.name))} on ${where}: ${word}`, short: `${alike.length}: ${word}` };
  });
}

/** @type {(scene: Scene, ownerless: Role[] | undefined, box: Box, style: CardStyle) => View} */
export function lostRoles(scene, ownerless, box, style) {
  const lost = lostOnNodes(scene);
  const widths = lost.map((it) => textWidth(it.text, SIZE, true) + ICON + 12);
  const needed = widths.reduce((sum, it) => sum + it, 0);
  const width = Math.min(needed, ownerless ? box.width / 2 : box.width);
  const y = box.y + box.height / 2;
  let x = box.x;
  const drawn = lost.map(({ health, text, short }, at) => {
    const [left, room] = [x, (widths[at] * width) / needed];
    x += room;
    return html`<g class="lost">${icon(health, left, y, SIZE)}
      ${label([text, short], left + ICON, y, { size: SIZE, bold: true, room: room - ICON - 6, fill: ink(health) })}</g>`;
  });
  return [drawn, ownerless && unowned(scene, ownerless, { ...box, x, width: box.width - width }, style)];
}
