// Roles in the picture: chips in their nodes, or in a line if no node owns them.

/** @import { Box, CardStyle, Role, Scene, Status, View } from "./types.js" */
import { SEVERITY, nodeStatus, roleStatus } from "./health.mjs";
import { drawnGlyph } from "./icons.mjs";
import { AVAILABLE_STORAGE } from "./recording.mjs";
import { background, flow, icon, ink, label, rectangle, selectable, textWidth } from "./shapes.mjs";
import { counted, grouped, listed } from "./text.mjs";
import { html } from "./ui.mjs";

export const GAP = 3;

/** @type {Record<string, string>} For narrow nodes. */
const SHORT = { "Cluster Group": "Core", [AVAILABLE_STORAGE]: "Storage" };

/** @type {(scene: Scene, name: string) => Status} Each copy of a role that runs twice has its own. */
function statusOf({ now, node = "" }, name) {
  const { split_brain: runsTwice, failed_on: failedOn } = now.groups[name] ?? {};
  return !runsTwice ? roleStatus(now, name) : failedOn?.includes(node) ? { health: "bad", word: "Failed" } : { health: "good", word: "Online" };
}

/** @type {(scene: Scene, name: string) => boolean} Whether it has come from a node that is lost. */
const hasMoved = ({ now }, name) => Boolean(now.formerOwners[name]) && now.formerOwners[name] !== now.groups[name]?.owner &&
  nodeStatus(now, now.formerOwners[name]).health === "bad";

/** @type {(scene: Scene, role: Role, box: Box, style: CardStyle) => View} */
function chip(scene, { name, core }, box, { font }) {
  const { health, word } = statusOf(scene, name);
  const [y, isGood, inset, size] = [box.y + box.height / 2, health === "good", box.width > 116 ? 5 : 3, box.width > 116 ? font : 11];
  const [x, isBold] = [box.x + size + 2 * inset, !core && font > 11];
  const room = box.x + box.width - x - 2;
  const spare = room - textWidth(name, font, isBold) - 8;
  const hasWord = textWidth(word, Math.max(11, font - 1)) <= spare && (font > 11 || !isGood);
  const kind = ["chip", isGood && "online", core && "core"].filter(Boolean).join(" ");
  return html`<g key=${name} ...${selectable("group", name)} class=${kind} data-health=${health}>
    <title>${name} ${word}</title>
    ${rectangle(box, { rx: 5, fill: isGood ? "var(--page)" : background(health), stroke: isGood ? undefined : ink(health) })}
    ${icon(health, box.x + inset, y, size)}
    ${label([name, ...(SHORT[name] ? [SHORT[name]] : [])], x, y, { size: font, bold: isBold, room })}
    ${hasWord ? label(word, box.x + box.width - 6, y, { size: font - 1, anchor: "end", fill: ink(health) })
      : spare > 8 && hasMoved(scene, name) && drawnGlyph("moved", box.x + box.width - 15, y, 12)}</g>`;
}

/** @type {(text: string[], box: Box, style: CardStyle) => View} Where roles ran before their node was lost. */
const formerPlace = (text, box, { font }) => html`<g key="former ${text[0]}" class="former" pointer-events="none">
  ${rectangle(box, { rx: 5, fill: "none", stroke: "var(--wire)", "stroke-dasharray": "3 3" })}
  ${label([...text, ""], box.x + 6, box.y + box.height / 2, { size: font, fill: "var(--soft)", room: box.width - 8 })}</g>`;

/** @type {(scene: Scene, former: string[], rows: number) => string[][]} The wordings of a line for each, or for each new owner. */
function formerLines({ now }, former, rows) {
  if (former.length <= Math.min(rows, 2)) return former.map((it) => [`${it} was here`, "was here"]);
  const all = grouped(former, (it) => now.groups[it]?.owner);
  if (all.length > rows) return rows ? [[`${former.length} roles have left`, `${former.length} left`]] : [];
  return all.map((names) => {
    const to = now.groups[names[0]]?.owner ?? "no node";
    return [`→ ${to}: ${listed(names)}`, `${names.length} went to ${to}`, `${names.length} → ${to}`];
  });
}

/** @type {(scene: Scene, rest: Role[], box: Box) => View} */
function others(scene, rest, box) {
  const all = rest.map((it) => statusOf(scene, it.name)).sort((a, b) => SEVERITY.indexOf(a.health) - SEVERITY.indexOf(b.health));
  const word = all.every((it) => it.word === all[0].word) ? all[0].word.toLowerCase() : "more";
  return label([`+${rest.length} ${word}`, `+${rest.length}`], box.x + 4, box.y + box.height / 2,
    { size: 11, kind: "rest", room: box.width - 4, fill: all[0].health === "good" ? "var(--soft)" : ink(all[0].health) });
}

/**
 * The roles of a node in `rows`, and where its `former` ones went. If not all fit, the watched, the
 * unhealthy and the moved are named, and the others counted.
 * @type {(scene: Scene, roles: Role[], former: string[], box: Box, rows: number, style: CardStyle) => View}
 */
export function chips(scene, roles, former, box, rows, style) {
  const columns = roles.length > rows ? style.columns : 1;
  const [room, width] = [rows * columns, (box.width + GAP) / columns - GAP];
  const place = (/** @type {number} */ at) =>
    ({ x: box.x + Math.floor(at / rows) * (width + GAP), y: box.y + (at % rows) * (style.chip + GAP), width, height: style.chip });
  const rank = (/** @type {Role} */ it) => (it === scene.role ? -1
    : 4 * SEVERITY.indexOf(statusOf(scene, it.name).health) + (it.core ? 2 : hasMoved(scene, it.name) ? 0 : 1));
  const ranked = () => roles.map((role) => ({ role, rank: rank(role) })).sort((a, b) => a.rank - b.rank).map((it) => it.role);
  const chosen = new Set(roles.length > room ? ranked().slice(0, room - 1) : roles);
  const [shown, rest] = [true, false].map((is) => roles.filter((it) => chosen.has(it) === is));
  return [shown.map((role, at) => chip(scene, role, place(at), style)), rest.length > 0 && others(scene, rest, place(shown.length)),
    roles.length < rows && formerLines(scene, former, rows - roles.length).map((it, at) => formerPlace(it, place(roles.length + at), style))];
}

/**
 * The roles that no node owns, in one line.
 * @type {(scene: Scene, roles: Role[], box: Box, style: CardStyle) => View}
 */
export function unowned(scene, roles, box, style) {
  const [title, y] = ["No owner node:", box.y + box.height / 2];
  const left = textWidth(title, 13, true) + 6;
  const widthsWith = (/** @type {string} */ more) => roles.map((it) => textWidth(it.name + more, style.font, !it.core) + 36);
  const room = box.width - left;
  const widths = widthsWith(flow(widthsWith(" · Offline"), room).at(-1)?.line ? "" : " · Offline");
  const [places, height] = [flow(widths, room), Math.min(style.chip, box.height - 2)];
  return html`<g class="unowned">${label(title, box.x, y, { bold: true, fill: ink("bad") })}
    ${places.at(-1)?.line || widths[0] > room
      ? label([counted(roles.map((it) => it.name)), `${roles.length} roles`], box.x + left, y, { room })
      : roles.map((role, at) => chip(scene, role, { x: box.x + left + places[at].x, y: y - height / 2, width: widths[at] - 6, height }, style))}</g>`;
}
