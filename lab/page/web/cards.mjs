// The boxes of the picture: nodes with their roles, other machines, disks and the witness.

/** @import { Box, CardStyle, Machine, Role, Run, Scene, Status, View } from "./types.js" */
import * as health from "./health.mjs";
import { drawnGlyph } from "./icons.mjs";
import { partitionOf } from "./recording.mjs";
import { background, flow, icon, ink, label, rectangle, selectable, textWidth } from "./shapes.mjs";
import { counted, gibibytes } from "./text.mjs";
import { html } from "./ui.mjs";

const SOFT = "var(--soft)";
const [PADDING, GAP, TILE, NOTE_LINE] = [7, 3, 15, 15];
/** Replicas in a node. */
const REPLICAS_MAX = 2;

/** @type {Record<string, string>} */
export const MACHINES = { member: "server", controller: "domain controller" };
/** @type {Record<string, string>} */
export const WITNESSES = {
  disk: "disk witness",
  share: "file share witness",
  cloud: "cloud witness",
};

/**
 * The most that any node holds at any time.
 * @type {(run: Run) => { roles: number, replicas: number }}
 */
function peakLoad({ frames, snapshots }) {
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
  return peak;
}

/**
 * The measures of a node's box. They hold for a whole run, so that the picture does not jump.
 * @type {(run: Run, width: number) => CardStyle}
 */
export function cardStyle(run, width) {
  const {
    members: { length: nodes },
    topology: { groups, machines },
  } = run;
  const font = nodes <= 8 && groups.length <= 24 ? 13 : 11;
  const [peak, isField, chip, line] = [peakLoad(run), nodes > 16, font > 11 ? 22 : 15, font + 3];
  const style = {
    font, line, chip,
    isWide: width >= 170,
    hasNote: !isField,
    hasMemory: !isField && machines.some((it) => it.memory) && groups.some((it) => it.memory),
    replicas: isField ? 0 : Math.min(peak.replicas, REPLICAS_MAX),
  };
  const head = (font > 11 ? 32 : 21) + line * (Number(!style.isWide) + Number(style.hasMemory) + 2 * style.replicas);
  const [listed, most] = [Math.max(1, peak.roles) * (chip + GAP), isField ? 32 : nodes > 8 ? 36 : 150];
  const tiled = Math.ceil(peak.roles / Math.max(1, Math.floor((width - 2 * PADDING) / TILE))) * TILE;
  const body = listed <= most ? listed : Math.min(most, Math.max(tiled, chip + GAP));
  return { ...style, head, body, height: head + body + (style.hasNote ? NOTE_LINE : PADDING - GAP) };
}

/** @type {(name: string, status: Status, isCore: boolean) => Record<string, unknown>} */
const chipAttributes = (name, { health, word }, isCore) => ({
  ...selectable("group", name),
  class: ["chip", (health === "good" || word === "split brain") && "online", isCore && "core"]
    .filter(Boolean)
    .join(" "),
  "data-health": health,
});

/** @type {(scene: Scene, role: Role, box: Box, style: CardStyle) => View} */
function chip({ now }, { name, core }, box, { font }) {
  const status = health.roleStatus(now, name);
  const [y, room, isGood] = [box.y + box.height / 2, box.width - font - 17, status.health === "good"];
  const left = room - textWidth(status.word, font - 1) - 4;
  const hasWord = textWidth(name, font * (isGood ? 1 : 0.85), !core) <= left;
  return html`<g key=${name} ...${chipAttributes(name, status, core)}>
    <title>${name} ${status.word}</title>
    ${rectangle(box, { rx: 5, fill: isGood ? "var(--page)" : background(status.health), stroke: isGood ? undefined : ink(status.health) })}
    ${icon(status.health, box.x + 5, y, font)}
    ${label(name, box.x + font + 11, y, { size: font, bold: !core && font > 11, room: hasWord ? left : room + 4 })}
    ${hasWord && label(status.word, box.x + box.width - 6, y, { size: font - 1, anchor: "end", fill: ink(status.health) })}</g>`;
}

/** @type {(name: string, box: Box, style: CardStyle) => View} Where a role ran before its node was lost. */
const formerPlace = (name, box, { font }) => html`<g key="former ${name}" class="former" pointer-events="none">
  ${rectangle(box, { rx: 5, fill: "none", stroke: "var(--wire)", "stroke-dasharray": "3 3" })}
  ${label(`${name} was here`, box.x + 8, box.y + box.height / 2, { size: font, fill: SOFT, room: box.width - 12 })}</g>`;

/**
 * Roles as icons alone, the worst first, where their names do not fit.
 * @type {(scene: Scene, roles: Role[], box: Box) => View}
 */
function tiles({ now }, roles, box) {
  const across = (/** @type {number} */ size) => Math.max(1, Math.floor(box.width / size));
  const fitting = (/** @type {number} */ size) =>
    across(size) * Math.max(1, Math.floor(box.height / size));
  const size = [TILE, 13, 11, 9].find((it) => fitting(it) >= roles.length) ?? 11;
  const [columns, room] = [across(size), fitting(size)];
  const all = roles
    .map((role) => ({ role, status: health.roleStatus(now, role.name) }))
    .sort(
      (a, b) => health.SEVERITY.indexOf(a.status.health) - health.SEVERITY.indexOf(b.status.health),
    );
  const shown = all.length > room ? all.slice(0, Math.max(0, room - 3)) : all;
  const x = (/** @type {number} */ at) => box.x + (at % columns) * size;
  const y = (/** @type {number} */ at) => box.y + (Math.floor(at / columns) + 0.5) * size;
  return [
    shown.map(
      ({ role: { name, core }, status }, at) => html`
      <g key=${name} ...${chipAttributes(name, status, core)} tabindex="-1"><title>${name} ${status.word}</title>
        ${icon(status.health, x(at), y(at), size - 2)}</g>`,
    ),
    shown.length < all.length &&
      label(`+${all.length - shown.length}`, x(shown.length), y(shown.length), { size: 11, kind: "rest" }),
  ];
}

/** @type {(scene: Scene, roles: Role[], former: string[], box: Box, style: CardStyle) => View} */
function stack(scene, roles, former, box, style) {
  const room = Math.floor(box.height / (style.chip + GAP));
  if (roles.length > room) return tiles(scene, roles, box);
  const place = (/** @type {number} */ at) => ({ ...box, y: box.y + at * (style.chip + GAP), height: style.chip });
  return [roles.map((role, at) => chip(scene, role, place(at), style)),
    roles.length + former.length <= room && former.map((name, at) => formerPlace(name, place(roles.length + at), style))];
}

/**
 * The roles that no node owns, in one line.
 * @type {(scene: Scene, roles: Role[], box: Box, style: CardStyle) => View}
 */
export function unowned(scene, roles, box, style) {
  const [title, y] = ["No owner node:", box.y + box.height / 2];
  const left = textWidth(title, 13, true) + 6;
  const widthsWith = (/** @type {string} */ more) =>
    roles.map((it) => textWidth(it.name + more, style.font, !it.core) + 36);
  const widths = widthsWith(
    flow(widthsWith(" · Offline"), box.width - left).at(-1)?.line ? "" : " · Offline",
  );
  const places = flow(widths, box.width - left);
  const height = Math.min(style.chip, box.height - 2);
  const row = { x: box.x + left, y: y - TILE / 2, width: box.width - left, height: TILE };
  const names = counted(roles.map((it) => it.name));
  const room = Math.min(textWidth(names, 13) + 8, row.width / 2);
  return html`<g class="unowned">${label(title, box.x, y, { bold: true, fill: ink("bad") })}
    ${
      places.at(-1)?.line || widths[0] > row.width
        ? [label(names, row.x, y, { room: room - 6 }),
          tiles(scene, roles, { ...row, x: row.x + room, width: row.width - room })]
        : roles.map((role, at) =>
            chip(
              scene,
              role,
              { x: row.x + places[at].x, y: y - height / 2, width: widths[at] - 6, height },
              style,
            ),
          )
    }
  </g>`;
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
  const ofAll = box.width > 130 ? ` of ${gibibytes(total)}` : "";
  const text = `${gibibytes(total - used)}${ofAll} GiB free`;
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
      return html`<g class="replica">${label(`${role}: ${is}`, x, y + 2 * at * style.line, text)}
      ${state && label(state, x, y + (2 * at + 1) * style.line - 2, text)}</g>`;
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
function nodeTitle(name, { health, word }, box, { font, line, isWide }) {
  const [size, y] = font > 11 ? [16, box.y + 17] : [12, box.y + 12];
  const [left, right, state] = [box.x + PADDING, box.x + box.width - PADDING, { size: font, kind: "state", bold: true, fill: ink(health) }];
  if (!isWide) {
    return [icon(health, left, y, size - 1), label(name, left + size + 3, y, { size, bold: true, room: right - left - size - 3 }),
      label(word, left, y + line, { ...state, size: font - 1, room: right - left })];
  }
  const room = Math.min(textWidth(word, font, true), (right - left) * 0.55);
  return [drawnGlyph("node", left + 2, y, size + 1), label(name, left + size + 10, y, { size, bold: true, room: right - left - room - 2 * size - 16 }),
    label(word, right - size - 4, y, { ...state, anchor: "end", room }), icon(health, right - size + 1, y, size - 1)];
}

/** @type {(scene: Scene, machine: Machine, roles: Role[], box: Box, style: CardStyle) => View} */
export function nodeCard(scene, machine, roles, box, style) {
  const [{ run, now }, { name }, { font, line }] = [scene, machine, style];
  const [status, quorum] = [health.nodeStatus(now, name), health.quorumStatus(now, name)];
  const [partition, isOn] = [partitionOf(now, name), now.nodes[name]?.life !== "off"];
  const inner = { x: box.x + PADDING, width: box.width - 2 * PADDING };
  const replicasAt = box.y + style.head - 2 * style.replicas * line;
  const noteAt = box.y + box.height - 9;
  const former = status.health !== "bad" ? []
    : run.topology.groups.filter((it) => !it.core && now.formerOwners[it.name] === name && now.groups[it.name] && !roles.includes(it));
  return html`<g key=${name} class="card ${status.health === "bad" ? "off" : ""}" data-node=${name}
    data-health=${status.health} data-quorum=${quorum?.health}>
    <g class="name" ...${selectable("node", name)}>
      ${outline(box, status)}${nodeTitle(name, status, box, style)}
      ${style.hasNote && quorum && quorum.health !== "good" && label(quorum.word, inner.x, noteAt,
        { size: font - 1, kind: "quorum", fill: ink(quorum.health), room: inner.width - (partition ? box.width > 150 ? 50 : 15 : 0) })}
      ${partition && partitionBadge(partition, box, style.hasNote ? noteAt : box.y + 11)}
      ${isOn && style.hasMemory && machine.memory &&
        memory(scene, machine.memory, roles, { ...inner, y: replicasAt - line - (font > 11 ? 3 : 1), height: line }, font - 2)}
      ${isOn && replicas(scene, name, { ...inner, y: replicasAt + line / 2 - 2, height: 0 }, style)}
    </g>
    ${stack(scene, roles, former.map((it) => it.name), { ...inner, y: box.y + style.head, height: style.body }, style)}
  </g>`;
}

/**
 * A box that is no node: its icon, its name, and a line of `words` about it.
 * @type {(glyph: string, name: string, words: string, status: Status, box: Box) => View}
 */
function smallBox(glyph, name, words, status, box) {
  const x = box.x + (box.width > 120 ? 32 : 8);
  const [room, isQuiet] = [box.x + box.width - x - 5, status.health === "good"];
  return [
    outline(box, status),
    box.width > 120 && drawnGlyph(glyph, box.x + 7, box.y + box.height / 2, 19),
    label(name, x, box.y + 13, { bold: true, room: room - 17 }),
    icon(status.health, box.x + box.width - 19, box.y + 12, 13),
    label(words, x, box.y + 29, { size: 12, room, fill: isQuiet ? SOFT : ink(status.health) }),
  ];
}

/** @type {(scene: Scene, machine: Machine, box: Box) => View} */
export function machineBox({ now }, { name, kind }, box) {
  const [status, partition] = [health.machineStatus(now, name), partitionOf(now, name)];
  return html`<g key=${name} data-machine=${name} data-state=${status.word} ...${selectable("machine", name)}>
    ${smallBox(kind === "client" ? "screen" : "node", name, status.health === "good" ? MACHINES[kind] ?? kind : status.word, status, box)}
    ${partition && partitionBadge(partition, box, box.y + 31)}</g>`;
}

/**
 * A disk, one copy of a replicated disk, or a witness of any kind.
 * @type {(scene: Scene, name: string, box: Box, copy?: number) => View}
 */
export function diskBox({ now }, name, box, copy = 0) {
  const [status, { witness }] = [health.copyStatus(now, name, copy), now.cluster];
  const kind = witness?.name === name ? witness.kind : undefined;
  const words = kind ? `witness, ${status.holder && status.health !== "bad" ? `on ${status.holder}` : status.word}` : status.word;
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
