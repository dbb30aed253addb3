// The clients in the picture, and the way of their requests to a node.

/** @import { Box, Client, Layout, Line, Scene, Status, View } from "./types.js" */
/** @import { Experience } from "./clients.mjs" */
import { clientStatus, clientsOf, experienceOf, waitLength } from "./clients.mjs";
import { drawnGlyph } from "./icons.mjs";
import { icon, ink, label, path, rectangle, round, wrapped } from "./shapes.mjs";
import { plural } from "./text.mjs";
import { html } from "./ui.mjs";

const SOFT = "var(--soft)";
/** The least width of a card, and what its longest reason, its count of writes and its icon need. */
export const CLIENT_WIDTH_MIN = 176;
const [TEXT_WIDTH, COUNT_WIDTH, ICON_WIDTH, LINE] = [248, 84, 34, 15];

/** @type {(width: number, hasWrites: boolean) => number} A narrow card has more lines. */
export const clientHeight = (width, hasWrites) =>
  7 + LINE * (3 + Number(width < TEXT_WIDTH) + Number(hasWrites && width < TEXT_WIDTH + COUNT_WIDTH));

/** @type {(experience: Experience, isSplit: boolean) => Status} */
function noteOf({ period, lost, waited }, isSplit) {
  if (period?.is !== "served") return { word: (period && "why" in period && period.why) || "", health: "offline" };
  if (lost) return { word: `${plural(lost, "confirmed write")} ${lost > 1 ? "are" : "is"} lost.`, health: "bad" };
  if (isSplit) return { word: "The other copy lacks its writes.", health: "bad" };
  return { word: waited ? `After a wait of ${waitLength(waited)}.` : "", health: "offline" };
}

/** @type {(scene: Scene, client: Client, experience: Experience, status: Status, box: Box) => View} */
function card({ role, now }, { name, writes }, experience, status, box) {
  const hasColumn = writes && box.width >= TEXT_WIDTH + COUNT_WIDTH;
  const right = box.x + box.width - (hasColumn ? COUNT_WIDTH : 0);
  const hasIcon = right - box.x >= TEXT_WIDTH + ICON_WIDTH;
  const x = box.x + 9 + (hasIcon ? ICON_WIDTH : 0);
  const [room, y, title] = [right - x - 5, (/** @type {number} */ line) => box.y + 11 + line * LINE, name ?? "A client"];
  const note = noteOf(experience, Boolean(now.groups[role?.name ?? ""]?.split_brain));
  const [saved, middle] = [experience.saved - experience.lost, right + COUNT_WIDTH / 2];
  const words = `write${saved === 1 ? "" : "s"} saved`;
  return [
    rectangle(box, { rx: 8, fill: "var(--card)", stroke: ink(status.health), "stroke-width": 1.5 }),
    hasIcon && drawnGlyph("laptop", box.x + 9, box.y + box.height / 2, 25),
    label(title, x, y(0), { size: 12, bold: true, room, more: `${name ? ", client" : ""} of ${role?.name}` }),
    icon(status.health, x, y(1), 13),
    label(status.word, x + 17, y(1), { size: 14, bold: true, kind: "state", fill: ink(status.health), room: room - 17 }),
    wrapped(note.word, room, 11).map((it, at) => label(it, x, y(2 + at), { size: 12, kind: "why", fill: ink(note.health), room })),
    hasColumn ? [html`<path d=${path([[right, box.y + 7], [right, box.y + box.height - 7]])} stroke="var(--line)" />`,
      label(`${saved}`, middle, box.y + 18, { size: 18, bold: true, anchor: "middle", kind: "saved", room: COUNT_WIDTH - 6 }),
      label(words, middle, box.y + 37, { size: 11, anchor: "middle", fill: SOFT })]
      : writes && label(`${saved} ${words}`, x, box.y + box.height - 11, { size: 11, kind: "saved", fill: SOFT, room }),
  ];
}

/** @type {(x: number, y: number, colour: string, isFull: boolean) => View} */
const envelope = (x, y, colour, isFull) => html`<g transform="translate(${round(x - 7)} ${round(y - 5)})">
  <rect width="14" height="10" rx="2" fill=${isFull ? colour : "var(--card)"} stroke=${colour} />
  <path d="M2.5 2.5l4.5 3.5l4.5-3.5" fill="none" stroke=${isFull ? "var(--card)" : colour} /></g>`;

/**
 * The way from a card to the top of a node, or along its side if another stands above it. Without a
 * node it ends above the networks.
 * @type {(box: Box, layout: Layout, node?: string) => Line}
 */
function route(box, { stations }, node) {
  const target = stations.find((it) => it.kind === "node" && it.name === node);
  const [bottom, lane] = [box.y + box.height, box.y + box.height + 8];
  if (!target) return [[box.x + box.width - 24, bottom], [box.x + box.width - 24, bottom + 19]];
  const right = target.box.x + target.box.width;
  const x = target.isFirst ? right - Math.min(24, target.box.width / 6) : right + 9;
  const from = Math.max(box.x + 24, Math.min(x, box.x + box.width - 24));
  /** @type {Line} */
  const end = target.isFirst ? [[x, target.box.y - 1]] : [[x, target.box.y + 12], [right, target.box.y + 12]];
  return [[from, bottom], [from, lane], [x, lane], ...end];
}

/** @type {(line: Line, status: Status, isServed: boolean) => View} Solid with an arrow, or dashed up to a bar. */
function way(line, { health }, isServed) {
  const [colour, [x, y], [[fromX, fromY], [toX, toY]]] = [ink(health), line[Math.min(2, line.length - 1)], line.slice(-2)];
  const [alongX, alongY] = [Math.sign(toX - fromX), Math.sign(toY - fromY)];
  /** @type {(back: number, aside: number) => [number, number]} */
  const point = (back, aside) => [toX - back * alongX + aside * alongY, toY - back * alongY + aside * alongX];
  const more = [1, 2].map((it) => x + it * 24 * Math.sign(line[0][0] - x)).filter((it) => Math.abs(it - x) + 10 < Math.abs(line[0][0] - x));
  return html`<g class="way" pointer-events="none">
    <path d=${path([...line.slice(0, -1), point(3, 0)])} fill="none" stroke=${colour} stroke-width="2" stroke-linejoin="round"
      stroke-dasharray=${isServed ? undefined : "4 3"} />
    ${isServed ? html`<path d="${path([point(0, 0), point(8, 5), point(8, -5)])}z" fill=${colour} />`
      : html`<path d=${path([point(2, 8), point(2, -8)])} stroke=${colour} stroke-width="3.5" stroke-linecap="round" />`}
    ${[x, ...more].map((it) => envelope(it, line.length > 2 ? y : y - 11, colour, isServed))}</g>`;
}

/** @type {(scene: Scene, layout: Layout, time: number) => View} The clients of the scene's role. */
export function clientLayer(scene, layout, time) {
  const [{ role, now }, { clients: row, islands }] = [scene, layout];
  if (!row || !role) return undefined;
  const all = clientsOf(scene, role, time);
  if (!all.some(Boolean)) {
    const text = [`${role.name} has no address, name or guest, so it has no client.`, `${role.name} has no client.`];
    return label(text, row.x + 10, row.y + row.height / 2, { size: 12, fill: SOFT, room: (islands[0]?.box ?? row).width - 20 });
  }
  return all.map((client, place) => {
    if (!client) return undefined;
    const slot = islands[place]?.box ?? { x: row.x + (place * row.width) / all.length, width: row.width / all.length };
    const width = Math.min(slot.width - 12, TEXT_WIDTH + ICON_WIDTH + (client.writes ? COUNT_WIDTH : 0));
    const box = { x: slot.x + (slot.width - width) / 2, y: row.y, width, height: row.height };
    const experience = experienceOf(client, time);
    const { period } = experience;
    const { owner, owners = [owner], split_brain: isSplit } = now.groups[role.name] ?? {};
    const isServed = period?.is === "served";
    /** @type {Status} */
    const status = { ...clientStatus(experience), ...(isServed && isSplit && { health: "warning" }) };
    const node = (isServed && period.by) || owners.find((it) => it && (islands[place]?.machines.includes(it) ?? true));
    return html`<g class="client" key=${place} data-client=${client.name ?? ""} data-health=${status.health}>
      ${way(route(box, layout, node), status, isServed)}${card(scene, client, experience, status, box)}</g>`;
  });
}
