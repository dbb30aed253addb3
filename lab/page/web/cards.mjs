// The boxes of the picture: nodes with their roles, other machines, disks and the witness.

/** @import { Box, CardStyle, Machine, Role, Run, Scene, Status, View } from "./types.js" */
import * as health from "./health.mjs";
import { partitionOf } from "./recording.mjs";
import { background, flow, icon, ink, label, rectangle, selectable, textWidth } from "./shapes.mjs";
import { counted, gibibytes } from "./text.mjs";
import { html } from "./ui.mjs";

const SOFT = "var(--soft)";
const [PADDING, GAP, RESOURCE_LINE, TILE] = [5, 2, 16, 15];
/** Lines of resources in a role, and replicas in a node. */
const [RESOURCE_LINES_MAX, REPLICAS_MAX] = [4, 2];

/** @type {Record<string, string>} */
export const MACHINES = { member: "server", controller: "domain controller" };
/** @type {Record<string, string>} */
export const WITNESSES = {
  disk: "disk witness",
  share: "file share witness",
  cloud: "cloud witness",
};

/** @type {(names: string[], width: number) => { x: number, line: number }[]} */
const resourcePlaces = (names, width) =>
  flow(
    names.map((it) => textWidth(it, 12) + 22),
    width - 4,
  ).filter((it) => it.line < RESOURCE_LINES_MAX);

/**
 * @type {(role: Role, style: Pick<CardStyle, "font" | "hasResources">, width: number) => number}
 */
function chipHeight({ core, resources }, { font, hasResources }, width) {
  const places =
    hasResources && !core
      ? resourcePlaces(
          resources.map((it) => it.name),
          width,
        )
      : [];
  return Math.round(font * 2.4 - 12) + ((places.at(-1)?.line ?? -1) + 1) * RESOURCE_LINE;
}

/**
 * The most that any node holds at any time.
 * @type {(run: Run, weight: (role: string) => number) => { roles: number, replicas: number }}
 */
function peakLoad({ frames, snapshots }, weight) {
  /** @type {Map<string, number>} */
  const loads = new Map();
  const [peak, replicated] = [{ roles: 0, replicas: 0 }, new Set()];
  frames.forEach(({ groups = {} }, at) => {
    for (const [name, role] of Object.entries(groups)) {
      if (role?.replicas) peak.replicas = replicated.add(name).size;
      [snapshots[at - 1]?.groups[name], role].forEach((it, isNew) => {
        for (const node of it?.owners ?? (it?.owner ? [it.owner] : [])) {
          loads.set(node, (loads.get(node) ?? 0) + (isNew ? 1 : -1) * weight(name));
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
  const font = nodes <= 8 && groups.length <= 24 ? 14 : 11;
  const chips = { font, hasResources: nodes <= 5 && groups.length <= 6 };
  const heights = new Map(
    groups.map((it) => [it.name, chipHeight(it, chips, width - 2 * PADDING)]),
  );
  const peak = peakLoad(run, (it) => (heights.get(it) ?? 0) + GAP);
  const isField = nodes > 16;
  const style = {
    ...chips,
    heights,
    line: font + 4,
    quorumLine: isField ? undefined : width >= 215 ? 1 : 2,
    hasMemory: !isField && machines.some((it) => it.memory) && groups.some((it) => it.memory),
    replicas: isField ? 0 : Math.min(peak.replicas, REPLICAS_MAX),
  };
  const lines = (style.quorumLine ?? 1) + 1 + Number(style.hasMemory) + 2 * style.replicas;
  const head = lines * style.line + (font > 11 ? 14 : 8);
  const body = Math.max(TILE + 1, Math.min(peak.roles, isField ? 32 : nodes > 8 ? 146 : 280));
  return { ...style, head, height: head + body + PADDING - GAP };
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
function chip({ now }, role, box, style) {
  const [{ name, core }, { font }] = [role, style];
  const status = health.roleStatus(now, name);
  const head = chipHeight({ ...role, core: true }, style, 0);
  const [full, room] = [`${name} · ${status.word}`, box.width - font - 9];
  const text = status.health === "good" || textWidth(full, font * 0.85, !core) > room ? name : full;
  const resources =
    box.height > head && !["node down", "Unmonitored"].includes(status.word)
      ? Object.entries(now.groups[name]?.resources ?? {})
      : [];
  const states = new Map(resources);
  const names = role.resources.map((it) => it.name);
  const part = (
    /** @type {{ x: number, line: number }} */ { x, line },
    /** @type {number} */ at,
  ) => {
    const [state, y] = [states.get(names[at]), box.y + head + RESOURCE_LINE * line + 5];
    return (
      state &&
      html`<g><title>${names[at]} ${state}</title>
      ${icon(health.healthOfState(state), box.x + x + 6, y, 10)}
      ${label(names[at], box.x + x + 19, y, { size: 12, room: box.width - x - 21 })}</g>`
    );
  };
  return html`<g key=${name} ...${chipAttributes(name, status, core)}>
    <title>${name} ${status.word}</title>
    ${rectangle(box,
      { rx: 4, fill: background(status.health), stroke: core ? undefined : ink(status.health) })}
    ${icon(status.health, box.x + 3, box.y + head / 2, font)}
    ${label(text, box.x + font + 7, box.y + head / 2, {
      size: core ? Math.min(font, 12) : font,
      bold: !core && font > 11,
      room,
    })}
    ${resources.length > 0 && resourcePlaces(names, box.width).map(part)}</g>`;
}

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
      <g key=${name} ...${chipAttributes(name, status, core)}><title>${name} ${status.word}</title>
        ${icon(status.health, x(at), y(at), size - 2)}</g>`,
    ),
    shown.length < all.length &&
      label(`+${all.length - shown.length}`, x(shown.length), y(shown.length), { size: 11 }),
  ];
}

/** @type {(scene: Scene, roles: Role[], box: Box, style: CardStyle) => View} */
function stack(scene, roles, box, style) {
  const heights = roles.map((it) => style.heights.get(it.name) ?? 0);
  if (heights.reduce((sum, it) => sum + it + GAP, 0) > box.height) return tiles(scene, roles, box);
  let y = box.y;
  return roles.map((role, at) => {
    y += heights[at] + GAP;
    return chip(scene, role, { ...box, y: y - heights[at] - GAP, height: heights[at] }, style);
  });
}

/**
 * The roles that no node owns, in one line.
 * @type {(scene: Scene, roles: Role[], box: Box, style: CardStyle) => View}
 */
export function unowned(scene, roles, box, style) {
  const [title, y] = ["No owner node:", box.y + box.height / 2];
  const left = textWidth(title, 13, true) + 6;
  const widthsWith = (/** @type {string} */ more) =>
    roles.map((it) => textWidth(it.name + more, style.font, !it.core) + 30);
  const widths = widthsWith(
    flow(widthsWith(" · Offline"), box.width - left).at(-1)?.line ? "" : " · Offline",
  );
  const places = flow(widths, box.width - left);
  const height = chipHeight({ ...roles[0], core: true }, style, 0);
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

/** @type {(box: Box, status: Status, rx?: number) => View} */
const outline = (box, status, rx = 7) =>
  rectangle(box, {
    rx,
    fill: status.health === "bad" ? background("bad") : "var(--card)",
    stroke: ink(status.health),
    "stroke-width": 2,
    "stroke-dasharray": status.health === "bad" ? "6 4" : undefined,
  });

/** @type {(scene: Scene, machine: Machine, roles: Role[], box: Box, style: CardStyle) => View} */
export function nodeCard(scene, machine, roles, box, style) {
  const [{ now }, { name }, { font, line, quorumLine }] = [scene, machine, style];
  const [status, quorum] = [health.nodeStatus(now, name), health.quorumStatus(now, name)];
  const [partition, isOn] = [partitionOf(now, name), now.nodes[name]?.life !== "off"];
  const inner = { x: box.x + PADDING, width: box.width - 2 * PADDING };
  const [nameSize, top] = font > 11 ? [18, box.y + 16] : [12, box.y + 11];
  const y = (/** @type {number} */ at) => top + at * line + (font > 11 ? 3 : 0);
  const next = (quorumLine ?? 1) + 1;
  const small = {
    size: font - 1,
    room: quorumLine === 1 && quorum ? inner.width * 0.42 : inner.width,
  };
  const badge = partition ? (box.width > 150 ? 50 : 15) : 0;
  return html`<g key=${name} class="card ${status.health === "bad" ? "off" : ""}" data-node=${name}
    data-health=${status.health}>
    <g class="name" ...${selectable("node", name)}>
      ${outline(box, status)}${icon(status.health, inner.x, top, nameSize)}
      ${label(name, inner.x + nameSize + 4, top,
        { size: nameSize, bold: true, room: inner.width - nameSize - 4 - badge })}
      ${label(status.word, inner.x, y(1), { ...small, kind: "state", fill: ink(status.health) })}
      ${
        quorum &&
        quorumLine &&
        label(quorum.word, quorumLine === 1 ? inner.x + inner.width : inner.x, y(quorumLine), {
          size: font - 1,
          kind: "quorum",
          fill: quorum.health === "good" ? SOFT : ink(quorum.health),
          ...(quorumLine === 1
            ? { anchor: "end", room: inner.width * 0.58 }
            : { room: inner.width }),
        })
      }
      ${partition && partitionBadge(partition, box, top)}
      ${
        isOn &&
        style.hasMemory &&
        machine.memory &&
        memory(
          scene,
          machine.memory,
          roles,
          { ...inner, y: y(next) - line / 2 + 2, height: line },
          font - 2,
        )
      }
      ${isOn &&
        replicas(scene, name, { ...inner, y: y(next + Number(style.hasMemory)), height: 0 }, style)}
    </g>
    ${stack(scene, roles, { ...inner, y: box.y + style.head,
      height: box.height - style.head - PADDING + GAP }, style)}
  </g>`;
}

/**
 * The outline and the three lines of a box that is no node: name, kind and status.
 * @type {(name: string, what: string, status: Status, box: Box, rx?: number) => View}
 */
function smallBox(name, what, status, box, rx) {
  const [x, room] = [box.x + 8, box.width - 14];
  return [
    outline(box, status, rx),
    icon(status.health, x, box.y + 14, 14),
    label(name, x + 18, box.y + 14, { size: 14, bold: true, room: room - 18 }),
    label(what, x, box.y + 30, { size: 12, room, fill: SOFT }),
    label(status.word, x, box.y + 45, { size: 12, room, kind: "state", fill: ink(status.health) }),
  ];
}

/** @type {(scene: Scene, machine: Machine, box: Box) => View} */
export function machineBox({ now }, { name, kind }, box) {
  const [status, partition] = [health.machineStatus(now, name), partitionOf(now, name)];
  return html`<g key=${name} data-machine=${name} ...${selectable("machine", name)}>
    ${smallBox(name, MACHINES[kind] ?? kind, status, box)}
    ${partition && partitionBadge(partition, box, box.y + 45)}</g>`;
}

/**
 * A disk, or a witness of any kind.
 * @type {(scene: Scene, name: string, box: Box) => View}
 */
export function diskBox({ now }, name, box) {
  const [status, { witness }] = [health.diskStatus(now, name), now.cluster];
  const [kind, what] =
    witness?.name === name ? ["witness", WITNESSES[witness.kind]] : ["disk", "disk"];
  return html`<g key=${name} class="thing ${kind}" data-holder=${status.holder}
    data-health=${status.health}
    ...${selectable(kind, name)}>
    ${smallBox(name, what, status, box, kind === "witness" ? 14 : 3)}</g>`;
}

/** @type {(scene: Scene, name: string, box: Box) => View} */
export function arrayBox({ run, now }, name, box) {
  const disks = Object.keys(run.topology.capacities).filter((it) => it.startsWith(`${name}/`));
  /** @type {Status} */
  const status =
    disks.length && disks.every((it) => now.dead[it])
      ? { word: "not reachable", health: "bad" }
      : { word: "running", health: "good" };
  return html`<g data-array=${name}>${smallBox(name, "storage array", status, box, 3)}</g>`;
}
