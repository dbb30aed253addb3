// Where everything stands in the picture of a run. From the top: clients, routers, networks, the
// machines of each site or island side by side, and arrays with their disks. Cables to lower rows
// run in the gutters.

/** @import { Bar, Box, Cable, Layout, Line, Placed, Run, Scene } from "./types.js" */
/** @import { Column, Options } from "./zones.mjs" */
import { cardStyle, peakLoad } from "./cards.mjs";
import { NAMED_MAX, clientRoles } from "./clients.mjs";
import { clientHeight } from "./requests.mjs";
import { textWidth } from "./shapes.mjs";
import { PADDING, SMALL_WIDTH, divide, framesOf } from "./zones.mjs";

/** The height of a box that is no node. */
const SMALL_HEIGHT = 38;
const [BAR_HEIGHT, ROW_GAP, CABLE_GAP, LINE_HEIGHT] = [22, 8, 4, 22];
/** Disks of one array that are drawn; the table Disks has the others. */
const DISKS_MAX = 24;
/** The room of one client, and the least room of the summary beside it. */
const [CLIENT_WIDTH, SUMMARY_WIDTH] = [380, 330];

/**
 * Each bar spans its zones, in the first row where it meets no other.
 * @type {(spans: [string, { x: number, width: number }[]][], top: number) => Bar[]}
 */
function stackBars(spans, top) {
  /** @type {Bar[]} */
  const bars = [];
  for (const [name, parts] of spans) {
    const x = Math.min(...parts.map((it) => it.x));
    const width = Math.max(...parts.map((it) => it.x + it.width)) - x;
    const near = bars.filter((it) => it.x < x + width && x < it.x + it.width).map((it) => it.y);
    let y = top + BAR_HEIGHT;
    while (near.includes(y)) y += BAR_HEIGHT;
    bars.push({ name, x, y, width });
  }
  return bars;
}

/** @type {(run: Run, columns: Column[], top: number) => Bar[]} */
const networkBars = ({ topology }, columns, top) =>
  stackBars(
    topology.networks.map(({ name, site }) => {
      const own = columns.filter((it) => it.networks.includes(name) || (site && it.site === site));
      const inset = (/** @type {Column} */ it) => (it.isFramed ? 0 : 1);
      return [
        name,
        (own.length ? own : columns).map((it) => ({
          x: it.x + inset(it),
          width: it.width - 2 * inset(it),
        })),
      ];
    }),
    top,
  );

/**
 * @type {(column: Column, top: number, cardHeight: number, gutter: { left: number, all: number }) =>
 *   Placed[]}
 */
function place({ stations, columns, cell, x: left, networks }, top, cardHeight, gutter) {
  let [y, bottom] = [top, top];
  return stations.map((station, at) => {
    if (at > 0 && at % columns === 0) y = bottom + ROW_GAP;
    const x = left + (at % columns) * (cell + gutter.all) + gutter.left;
    const box = { x, y, width: cell, height: station.kind === "node" ? cardHeight : SMALL_HEIGHT };
    const below = station.shares.map((_, at) => ({
      ...box,
      y: y + box.height + ROW_GAP + at * (SMALL_HEIGHT + ROW_GAP),
      height: SMALL_HEIGHT,
    }));
    const last = below.at(-1) ?? box;
    bottom = Math.max(bottom, last.y + last.height);
    const isLast = at + columns >= stations.length && !below.length;
    return { ...station, box, below, isFirst: at < columns, isLast, slots: networks };
  });
}

/** @type {(station: Placed, bars: Bar[]) => Cable[]} */
const networkCables = ({ name, kind, networks, box, isFirst, slots }, bars) =>
  networks.map((network, at) => {
    const [y, slot] = [bars.find((it) => it.name === network)?.y ?? 0, slots.indexOf(network)];
    const x = isFirst
      ? box.x + (box.width * (at + 1)) / (networks.length + 1)
      : box.x - CABLE_GAP * (slot + 1.5);
    const entry = box.y + Math.min(12 + 8 * slot, box.height - 6);
    /** @type {Line} */
    const line = isFirst
      ? [
          [x, box.y],
          [x, y],
        ]
      : [
          [box.x, entry],
          [x, entry],
          [x, y],
        ];
    return { from: name, kind, to: network, line };
  });

/**
 * The bar of each array with its disks below. Its cables come from its own box if it is on a
 * network, and otherwise from every node.
 * @type {(run: Run, placed: Placed[], top: number, width: number) =>
 *   Pick<Layout, "arrays" | "paths" | "disks"> & { bottom: number }}
 */
function storage({ topology, frames }, placed, top, width) {
  /** @type {Pick<Layout, "arrays" | "paths" | "disks">} */
  const { arrays, paths, disks } = { arrays: [], paths: [], disks: [] };
  const diskWidth = Math.min(220, Object.keys(topology.capacities).reduce((most, it) => Math.max(most, textWidth(it, 11, true) + 30), SMALL_WIDTH));
  const [pitch, perRow] = [diskWidth + 12, Math.max(1, Math.floor((width - 8) / (diskWidth + 12)))];
  const copies = frames.find((it) => it.cluster)?.cluster?.copies;
  let y = top;
  topology.arrays.forEach(({ name, networks }, slot) => {
    const own = Object.keys(topology.capacities).filter((it) => it.startsWith(`${name}/`));
    const bar = {
      name,
      x: 2,
      y: (y += 12),
      width: width - 4,
      more: own.length - DISKS_MAX,
    };
    arrays.push(bar);
    for (const it of placed.filter((it) =>
      networks.length ? it.kind === "array" && it.name === name : it.kind === "node",
    )) {
      const [right, bottom] = [it.box.x + it.box.width, it.box.y + it.box.height];
      const x = it.isLast ? right - it.box.width / 2 + 8 * slot : right + CABLE_GAP * (slot + 1);
      /** @type {Line} */
      const start = it.isLast
        ? [[x, bottom]]
        : [
            [right, bottom - 10 - 6 * slot],
            [x, bottom - 10 - 6 * slot],
          ];
      paths.push({ from: it.name, kind: it.kind, to: name, line: [...start, [x, bar.y]] });
    }
    const shown = own.slice(0, DISKS_MAX).flatMap((disk) => (copies?.[disk] ? [0, 1] : [0]).map((copy) => ({ name: disk, copy })));
    const left = (width - Math.min(shown.length, perRow) * pitch + 12) / 2;
    shown.forEach((disk, at) => {
      const row = Math.floor(at / perRow);
      const box = {
        x: left + (at % perRow) * pitch,
        y: bar.y + 11 + row * (SMALL_HEIGHT + 8),
        width: diskWidth,
        height: SMALL_HEIGHT,
      };
      const middle = box.x + box.width / 2;
      /** @type {Line} */
      const line = row
        ? [
            [box.x, box.y + 14],
            [box.x - 6, box.y + 14],
            [box.x - 6, bar.y],
          ]
        : [
            [middle, box.y],
            [middle, bar.y],
          ];
      disks.push({ ...disk, box, line });
      y = box.y + box.height;
    });
  });
  return { arrays, paths, disks, bottom: y };
}

/** @type {(run: Run, routers: Bar[], networks: Bar[]) => Cable[]} */
const uplinks = ({ topology }, routers, networks) =>
  topology.routers.flatMap(({ name, joins }, slot) =>
    networks
      .filter((it) => joins.includes(it.name))
      .map((bar) => {
        const above = networks.filter(
          (it) => it.y < bar.y && it.x + it.width === bar.x + bar.width,
        ).length;
        const x = bar.x + bar.width - 3 - 7 * (above + slot);
        return {
          from: bar.name,
          kind: "network",
          to: name,
          line: [
            [x, bar.y],
            [x, routers[slot].y],
          ],
        };
      }),
  );

/**
 * The lines above the networks: the summary, the alarm of a split brain, and the clients. Where there
 * is room, the summary stands beside those.
 * @type {(run: Run, width: number, islands: Box[], options: Options) => Pick<Layout, "summary" | "alarm" | "clients"> & { bottom: number }}
 */
function head(run, width, islands, { hasSummary = true, isBare }) {
  const all = [...clientRoles(run)].flatMap(([role, own]) => (role === null ? [] : [own]));
  const count = all.reduce((most, own) => Math.max(most, Math.min(NAMED_MAX, own.filter((it) => it.name).length)), 1);
  const isBeside = hasSummary && all.length > 0 && !islands.length && width >= count * CLIENT_WIDTH + SUMMARY_WIDTH;
  const line = (/** @type {number} */ y, lines = 1) => ({ x: 0, y, width, height: lines * LINE_HEIGHT });
  const above = hasSummary && !isBeside ? line(0, width < 560 ? 2 : 1) : undefined;
  const hasAlarm = !isBare && run.frames.some((it) => Object.values(it.groups ?? {}).some((role) => role?.split_brain));
  const alarm = hasAlarm ? line(above?.height ?? 0) : undefined;
  const top = (above?.height ?? 0) + (alarm?.height ?? 0);
  if (!all.length) return { summary: above, alarm, bottom: top };
  const room = isBeside ? count * CLIENT_WIDTH : width;
  const height = clientHeight(Math.min(room / (islands.length ? 1 : count), ...islands.map((it) => it.width)) - 12, all.flat().some((it) => it.writes));
  const clients = { x: 0, y: top + (islands.length ? 8 : 2), width: room, height };
  const summary = isBeside ? { ...line(top + 6, 2), x: room + 10, width: width - room - 10 } : above;
  return { summary, alarm, clients, bottom: clients.y + height + 10 };
}

/**
 * The layout for a width. It is wider if the sites or islands do not fit side by side.
 * @type {(scene: Scene, wanted: number, options?: Options) => Layout}
 */
export function layOut(scene, wanted, options = {}) {
  const [{ run, now }, { rows = 7, isBare }] = [scene, options];
  const all = framesOf(scene, options);
  const left = CABLE_GAP * (1.5 + Math.max(1, ...all.flatMap((it) => it.zones).map((it) => it.networks.length)));
  const gutter = { left, all: left + CABLE_GAP * (1 + run.topology.arrays.length) + (now.cluster.members.length > 4 || peakLoad(run).roles > 7 ? 0 : 10) };
  const { frames, card, width } = divide(scene, all, wanted, gutter.all);
  const [columns, style] = [frames.flatMap((it) => it.columns), cardStyle(scene, card, rows)];
  const [sites, islands] = [frames.filter((it) => it.site), frames.filter((it) => it.machines)];
  const { bottom: top, ...lines } = head(run, width, islands.map((it) => ({ ...it, y: 0, height: 0 })), options);
  const routers = stackBars(run.topology.routers.map((it) => [it.name, [{ x: 1, width: width - 2 }]]), top);
  const siteTop = top + routers.length * BAR_HEIGHT + (sites.length ? 6 : 0);
  const networks = networkBars(run, columns, siteTop + (sites.length ? 16 : 0));
  const cardTop = Math.max(siteTop, ...networks.map((it) => it.y)) + 12;
  const stations = columns.flatMap((it) => place(it, cardTop, style.height, gutter));
  const boxes = stations.flatMap((it) => [it.box, ...it.below]);
  const siteBottom = Math.max(cardTop, ...boxes.map((it) => it.y + it.height)) + (sites.length || islands.length ? PADDING : 0);
  const { bottom, ...stored } = storage(run, stations, siteBottom, width);
  /** @type {(frame: { x: number, width: number }, y: number) => Box} */
  const boxOf = ({ x, width }, y) => ({ x: x + 1, y, width: width - 2, height: siteBottom - y });
  const lost = { x: 2, y: bottom + 1, width: width - 4, height: 20 };
  return {
    width, height: lost.y + (isBare ? 0 : lost.height), style, routers, networks, stations, lost: isBare ? undefined : lost, ...lines, ...stored,
    sites: sites.map((it) => ({ name: it.site ?? "", box: boxOf(it, siteTop) })),
    islands: islands.map((it) => ({ machines: it.machines ?? [], box: boxOf(it, lines.clients ? lines.clients.y - PADDING : top) })),
    cables: stations.flatMap((it) => networkCables(it, networks)),
    uplinks: uplinks(run, routers, networks),
  };
}
