// The boxes of the picture: nodes with their roles, other machines, disks and the witness.

/** @import { Box, CardStyle, Machine, Role, Run, Scene, Status, View } from "./types.js" */
import { GAP, chips } from "./chips.mjs";
import { islandsOf } from "./clients.mjs";
import * as health from "./health.mjs";
import { drawnGlyph } from "./icons.mjs";
import { partitionOf } from "./recording.mjs";
import { background, icon, ink, label, rectangle, selectable, textWidth } from "./shapes.mjs";
import { gibibytes } from "./text.mjs";
import { html } from "./ui.mjs";

const SOFT = "var(--soft)";
const NOTE_LINE = 15;
/** Replicas in a node. */
const REPLICAS_MAX = 2;
/** The least width of a guest's chip, with which four hosts have two columns on a laptop. */
const GUEST_WIDTH = 86;

/** @type {Record<string, string>} */
export const MACHINES = { member: "server", controller: "domain controller" };
/** @type {Record<string, string>} */
export const WITNESSES = {
  disk: "disk witness",
  share: "file share witness",
  cloud: "cloud witness",
};

/** @type {WeakMap<Run, { roles: number, replicas: number }>} */
const knownPeaks = new WeakMap();

/**
 * The most that any node holds at any time.
 * @type {(run: Run) => { roles: number, replicas: number }}
 */
export function peakLoad(run) {
  const [{ frames, snapshots }, known] = [run, knownPeaks.get(run)];
  if (known) return known;
  /** @type {Map<string, number>} */
  const loads = new Map();
  const [peak, replicated] = [{ roles: 0, replicas: 0 }, new Set()];
  frames.forEach(({ groups = {} }, at) => {
    for (const [name, role] of Object.entries(groups)) {
      if (role?.replicas) peak.replicas = replicated.add(name).size;
      [snapshots[at - 1]?.groups[name], role].forEach((it, isNew) => {
        for (const node of it?.owners ?? (it?.owner ? [it.owner] : [])) {
          loads.set(node, (loads.get(node) ?? 0) + (isNew ? 1 : -1));
        }
      });
    }
    peak.roles = Math.max(peak.roles, ...loads.values());
  });
  knownPeaks.set(run, peak);
  return peak;
}

/**
 * The measures of a node's box, with at most so many rows of roles. They hold while roles move, so
 * that the picture does not jump.
 * @type {(scene: Scene, width: number, rowsMax: number) => CardStyle}
 */
export function cardStyle({ run, now }, width, rowsMax) {
  const [{ groups, machines }, nodes, peak] = [run.topology, now.cluster.members.length, peakLoad(run)];
  const isDense = nodes > 8 || peak.roles * 25 > rowsMax * 22;
  const [font, chip, padding] = [isDense ? 11 : 13, isDense ? 15 : 22, width < 130 ? 4 : 7];
  const longest = groups.reduce((most, it) => Math.max(most, it.core ? 0 : textWidth(it.name, 11) + 20), GUEST_WIDTH);
  const columns = isDense ? Math.max(1, Math.floor((width - 2 * padding + GAP) / (longest + GAP))) : 1;
  const style = {
    font, chip, padding, columns,
    line: font + 3,
    rows: Math.max(1, Math.min(rowsMax, Math.ceil(peak.roles / columns))),
    isWide: width >= 170,
    hasNote: !isDense || peak.roles < 2,
    hasMemory: nodes <= 8 && machines.some((it) => it.memory) && groups.some((it) => it.memory),
    replicas: nodes > 16 ? 0 : Math.min(peak.replicas, REPLICAS_MAX),
  };
  const head = (isDense ? 21 : 32) + style.line * (Number(!style.isWide) + Number(style.hasMemory) + 2 * style.replicas);
  return { ...style, head, height: head + style.rows * (chip + GAP) + (style.hasNote ? NOTE_LINE : 1) };
}

/** @type {(scene: Scene, total: number, roles: Role[], box: Box, size: number) => View} */
function memory({ now }, total, roles, box, size) {
  const running = roles.filter(
    (it) => !["Offline", "Failed"].includes(now.groups[it.name]?.state ?? ""),
  );
  const used = Math.min(
    total,
    running.reduce((sum, it) => sum + it.memory, 0),
  );
  const bar = { ...box, y: box.y + box.height - 3, height: 3 };
  const free = gibibytes(total - used);
  const text = [`${free} of ${gibibytes(total)} GiB free`, `${free} GiB free`];
  return html`<g class="memory">${rectangle(bar, { fill: "var(--line)" })}
    ${rectangle({ ...bar, width: (box.width * used) / total }, { fill: SOFT })}
    ${label(text, box.x, box.y + box.height / 2 - 3, { size, room: box.width, fill: SOFT })}</g>`;
}

/** @type {(scene: Scene, node: string, box: Box, style: CardStyle) => View} */
const replicas = ({ now }, node, { x, y, width: room }, style) =>
  Object.entries(now.groups)
    .filter(([, it]) => it?.replicas?.[node])
    .slice(0, style.replicas)
    .map(([role, it], at) => {
      const [is, state] = (it?.replicas?.[node] ?? "").split(", ");
      const isWell = is === "PRIMARY" || state?.startsWith("SYNCHRONIZ");
      const text = { size: style.font - 2, room, fill: isWell ? SOFT : ink("warning") };
      return html`<g class="replica">${label([`${role}: ${is}`, `${role}: ${is.toLowerCase()}`, is], x, y + 2 * at * style.line, text)}
      ${state && label([state, state.toLowerCase(), state.toLowerCase().replace("synchronizing", "syncing")], x, y + (2 * at + 1) * style.line - 2, text)}</g>`;
    });

/** @type {(letter: string, box: Box, y: number) => View} */
function partitionBadge(letter, box, y) {
  const text = box.width > 150 ? `side ${letter}` : letter;
  const width = textWidth(text, 11, true) + 7;
  const [x, isFirst] = [box.x + box.width - width - 4, letter === "A"];
  return html`<g class="island"><title>partition ${letter}</title>
    ${rectangle({ x, y: y - 7, width, height: 14 },
      { rx: 3, stroke: "var(--text)", fill: isFirst ? "var(--text)" : "none" })}
    ${label(text, x + width / 2, y,
      { size: 11, bold: true, anchor: "middle", fill: isFirst ? "var(--card)" : undefined })}</g>`;
}

/** @type {(box: Box, status: Status) => View} What is healthy is quiet, so that trouble stands out. */
function outline(box, { health }) {
  const isQuiet = health === "good" || health === "offline";
  return rectangle(box, {
    rx: 8,
    fill: health === "bad" ? background("bad") : "var(--card)",
    stroke: isQuiet ? "var(--wire)" : ink(health),
    "stroke-width": isQuiet ? 1 : 1.5,
    "stroke-dasharray": health === "bad" ? "5 3" : undefined,
  });
}

/** @type {(name: string, status: Status, box: Box, style: CardStyle) => View} */
function nodeTitle(name, { health, word }, box, { font, line, isWide, padding }) {
  const [size, y] = font > 11 ? [16, box.y + 17] : [12, box.y + 12];
  const [left, right, state] = [box.x + padding, box.x + box.width - padding, { size: font, kind: "state", fill: ink(health) }];
  const words = [word, word.replace(/.*, /, "")];
  if (!isWide) {
    return [icon(health, left, y, size - 1), label(name, left + size + 3, y, { size, bold: true, room: right - left - size - 3 }),
      label(words, left, y + line, { ...state, size: font - 1, bold: box.width > 100, room: right - left })];
  }
  const free = right - left - 2 * size - 18;
  const room = Math.min(textWidth(word, font, true), Math.max(free - textWidth(name, size, true), textWidth(words[1], 11, true)));
  return [drawnGlyph("node", left + 2, y, size + 1), label(name, left + size + 10, y, { size, bold: true, room: free - room + 2 }),
    label(words, right - size - 4, y, { ...state, bold: true, anchor: "end", room }), icon(health, right - size + 1, y, size - 1)];
}

/** @type {(scene: Scene, name: string) => string | undefined} Its letter, where no island shows its side. */
const badgeOf = (scene, name) => (islandsOf(scene) ? undefined : partitionOf(scene.now, name));

/** @type {(scene: Scene, machine: Machine, roles: Role[], box: Box, style: CardStyle) => View} */
export function nodeCard(scene, machine, roles, box, style) {
  const [{ run, now }, { name }, { font, line, padding }] = [scene, machine, style];
  const [status, quorum] = [health.nodeStatus(now, name), health.quorumStatus(now, name)];
  const [partition, isOn] = [badgeOf(scene, name), now.nodes[name]?.life !== "off"];
  const inner = { x: box.x + padding, width: box.width - 2 * padding };
  const replicasAt = box.y + style.head - 2 * style.replicas * line;
  const note = quorum && quorum.health !== "good" ? quorum : undefined;
  // Without a line of its own, the note takes the last row of roles.
  const rows = style.rows - Number(!style.hasNote && Boolean(note) && style.rows > 1);
  const former = status.health !== "bad" ? []
    : run.topology.groups.filter((it) => !it.core && now.formerOwners[it.name] === name && now.groups[it.name] && !roles.includes(it));
  return html`<g key=${name} class="card ${status.health === "bad" ? "off" : ""}" data-node=${name} data-state=${status.word}
    data-health=${status.health} data-quorum=${quorum?.health}>
    <g class="name" ...${selectable("node", name)}>
      ${outline(box, status)}${nodeTitle(name, status, box, style)}
      ${note && (style.hasNote || rows < style.rows) && label([note.word, note.short ?? note.word], inner.x, box.y + box.height - 9,
        { size: font - 1, kind: "quorum", fill: ink(note.health), room: inner.width - (partition && box.width > 150 ? 50 : 0) })}
      ${partition && partitionBadge(partition, box, box.width > 150 ? box.y + box.height - 9 : box.y + 11)}
      ${isOn && style.hasMemory && machine.memory &&
        memory(scene, machine.memory, roles, { ...inner, y: replicasAt - line - (font > 11 ? 3 : 1), height: line }, 11)}
      ${isOn && replicas(scene, name, { ...inner, y: replicasAt + line / 2 - 2, height: 0 }, style)}
    </g>
    ${chips({ ...scene, node: name }, roles, former.map((it) => it.name), { ...inner, y: box.y + style.head, height: 0 }, rows, style)}
  </g>`;
}

/**
 * A box that is no node: its icon, its name, and a line of `words` about it.
 * @type {(glyph: string, name: string, words: string | string[], status: Status, box: Box) => View}
 */
function smallBox(glyph, name, words, status, box) {
  const hasGlyph = box.width >= Math.max(146, textWidth(name, 11, true) + 54);
  const x = box.x + (hasGlyph ? 32 : 7);
  const [room, isQuiet] = [box.x + box.width - x - 5, status.health === "good"];
  return [
    outline(box, status),
    hasGlyph && drawnGlyph(glyph, box.x + 7, box.y + box.height / 2, 19),
    label(name, x, box.y + 13, { bold: true, room: room - 17 }),
    icon(status.health, box.x + box.width - 19, box.y + 12, 13),
    label(words, x, box.y + 29, { size: 12, room, fill: isQuiet ? SOFT : ink(status.health) }),
  ];
}

/** @type {(scene: Scene, machine: Machine, box: Box) => View} */
export function machineBox(scene, { name, kind }, box) {
  const [status, partition] = [health.machineStatus(scene.now, name), badgeOf(scene, name)];
  return html`<g key=${name} data-machine=${name} data-state=${status.word} ...${selectable("machine", name)}>
    ${smallBox(kind === "client" ? "screen" : "node", name, status.health === "good" ? [scene.now.cluster.witness?.machine === name && kind === "client" ? "file server" : MACHINES[kind] ?? kind, kind] : status.word, status, box)}
    ${partition && partitionBadge(partition, box, box.y + 31)}</g>`;
}

/**
 * A disk, one copy of a replicated disk, or a witness of any kind.
 * @type {(scene: Scene, name: string, box: Box, copy?: number) => View}
 */
export function diskBox({ now }, name, box, copy = 0) {
  const [status, { witness }] = [health.copyStatus(now, name, copy), now.cluster];
  const kind = witness?.name === name ? witness.kind : undefined;
  const words = [...(kind ? [`witness, ${status.holder && status.health !== "bad" ? `on ${status.holder}` : status.word}`] : []),
    status.word, ...(status.holder && status.health !== "bad" ? [`on ${status.holder}`] : [])];
  return html`<g key=${`${name} ${copy}`} class="thing ${kind ? "witness" : "disk"}" data-holder=${status.holder} data-health=${status.health}
    ...${selectable(kind && kind !== "disk" ? "witness" : "disk", name)}><title>${name}, ${kind ? WITNESSES[kind] : "disk"}, ${status.word}</title>
    ${smallBox(kind === "share" ? "folder" : kind ?? "disk", name, words, status, box)}</g>`;
}

/** @type {(scene: Scene, name: string, box: Box) => View} */
export function arrayBox({ run, now }, name, box) {
  const disks = Object.keys(run.topology.capacities).filter((it) => it.startsWith(`${name}/`));
  /** @type {Status} */
  const status =
    disks.length && disks.every((it) => now.dead[it])
      ? { word: "not reachable", health: "bad" }
      : { word: "running", health: "good" };
  return html`<g data-array=${name}>${smallBox("storage", name, status.health === "good" ? "storage array" : status.word, status, box)}</g>`;
}
