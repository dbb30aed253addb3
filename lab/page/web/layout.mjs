// Where everything stands in the picture of a run. From the top: routers, networks, the machines
// of each site side by side, and arrays with their disks. Cables to lower rows run in the gutters.

/** @import { Bar, Box, Cable, Layout, Line, Placed, Run, Station, Witness } from "./types.js" */
import { cardStyle } from "./cards.mjs";
import { grouped } from "./text.mjs";

/** The size of a box that is no node. */
const [SMALL_WIDTH, SMALL_HEIGHT] = [146, 40];
const [CARD_WIDTH_MAX, BAR_HEIGHT, ROW_GAP, SITE_PADDING, CABLE_GAP] = [230, 22, 10, 6, 4];
/** Disks of one array that are drawn; the table Disks has the others. */
const DISKS_MAX = 24;

/**
 * Stations that stand together: those of a site, the nodes without a site, or all others.
 * @typedef {{ site?: string, stations: Station[], nodes: number, networks: string[] }} Zone
 * @typedef {Zone & { x: number, width: number, columns: number, cell: number }} Column
 */

/** @type {(run: Run) => Station[]} */
function stationsOf({ topology, frames, members }) {
  /** @type {Witness[]} */
  const all = frames.flatMap((it) => it.cluster?.witness ?? []).filter((it) => it.kind !== "disk");
  const shares = grouped(all, (it) => it.name).map((it) => it[0]);
  const siteOf = (/** @type {string[]} */ networks) => {
    const sites = new Set(
      networks.map((name) => topology.networks.find((it) => it.name === name)?.site),
    );
    return sites.size === 1 ? [...sites][0] : undefined;
  };
  /** @type {(kind: Station["kind"], it: { name: string, networks?: string[] }) => Station} */
  const server = (kind, { name, networks = [] }) => ({
    kind,
    name,
    networks: [...new Set(networks)],
    site: siteOf(networks),
    shares: [],
  });
  return [
    ...topology.machines.map((it) => ({
      ...server(members.includes(it.name) ? "node" : "machine", it),
      site: it.site,
      shares: shares.filter(({ machine }) => machine === it.name).map(({ name }) => name),
    })),
    ...shares.filter((it) => !it.machine).map((it) => server("witness", it)),
    ...topology.arrays.filter((it) => it.networks.length).map((it) => server("array", it)),
  ];
}

/** @type {(run: Run) => Zone[]} */
function zonesOf(run) {
  const all = stationsOf(run);
  /** @type {(stations: Station[], site?: string) => Zone} */
  const zone = (stations, site) => ({
    site,
    stations: stations.toSorted((a, b) => Number(b.kind === "node") - Number(a.kind === "node")),
    nodes: stations.filter((it) => it.kind === "node").length,
    networks: [...new Set(stations.flatMap((it) => it.networks))],
  });
  return [
    zone(all.filter((it) => !it.site && it.kind === "node")),
    ...run.topology.sites.map(({ name }) =>
      zone(
        all.filter((it) => it.site === name),
        name,
      ),
    ),
    zone(all.filter((it) => !it.site && it.kind !== "node")),
  ].filter((it) => it.site || it.stations.length);
}

/**
 * Gives the zones as few rows as the width allows.
 * @type {(run: Run, zones: Zone[], width: number, gutter: number) =>
 *   { columns: Column[], card: number }}
 */
function divide({ members: { length: nodes } }, zones, width, gutter) {
  const narrowest = nodes > 16 ? 62 : nodes > 8 ? 66 : 104;
  const count = (/** @type {Zone} */ it, /** @type {number} */ rows) =>
    Math.max(1, Math.ceil(it.nodes ? it.nodes / rows : it.stations.length / Math.max(3, rows)));
  const small = width < 500 ? narrowest : SMALL_WIDTH;
  const widest = (/** @type {number} */ rows) => {
    let [left, cards] = [width, 0];
    for (const it of zones) {
      left -=
        count(it, rows) * (gutter + (it.nodes ? 0 : small)) + (it.site ? 3 * SITE_PADDING : 0);
      cards += it.nodes ? count(it, rows) : 0;
    }
    return Math.floor(left / Math.max(1, cards));
  };
  let rows = 1;
  while (widest(rows) < narrowest && zones.some((it) => it.nodes > rows)) rows += 1;
  const card = Math.max(narrowest, Math.min(CARD_WIDTH_MAX, widest(rows)));
  let x = 0;
  const columns = zones.map((zone) => {
    const [columns, cell] = [count(zone, rows), zone.nodes ? card : small];
    const own = {
      ...zone,
      x,
      columns,
      cell,
      width: columns * (cell + gutter) + (zone.site ? 2 * SITE_PADDING : 0),
    };
    x += own.width + (zone.site ? SITE_PADDING : 0);
    return own;
  });
  const margin = Math.max(0, (width - x) / 2);
  return { card, columns: columns.map((it) => ({ ...it, x: it.x + margin })) };
}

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
      const inset = (/** @type {Column} */ it) => (it.site ? SITE_PADDING : 1);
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
function place({ stations, columns, cell, x: left, site, networks }, top, cardHeight, gutter) {
  let [y, bottom] = [top, top];
  return stations.map((station, at) => {
    if (at > 0 && at % columns === 0) y = bottom + ROW_GAP;
    const x = left + (site ? SITE_PADDING : 0) + (at % columns) * (cell + gutter.all) + gutter.left;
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
  const [pitch, perRow] = [
    SMALL_WIDTH + 12,
    Math.max(1, Math.floor((width - 8) / (SMALL_WIDTH + 12))),
  ];
  const copies = frames.find((it) => it.cluster)?.cluster?.copies;
  let y = top;
  topology.arrays.forEach(({ name, networks }, slot) => {
    const own = Object.keys(topology.capacities).filter((it) => it.startsWith(`${name}/`));
    const bar = {
      name,
      x: 2,
      y: (y += 15),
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
        y: bar.y + 13 + row * (SMALL_HEIGHT + 8),
        width: SMALL_WIDTH,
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
 * The layout for a width. It is wider if the sites do not fit side by side.
 * @type {(run: Run, wanted: number, hasSummary?: boolean) => Layout}
 */
export function layOut(run, wanted, hasSummary = true) {
  const { topology } = run;
  const zones = zonesOf(run);
  const left = CABLE_GAP * (1.5 + Math.max(1, ...zones.map((it) => it.networks.length)));
  const gutter = { left, all: left + CABLE_GAP * (1 + topology.arrays.length) + (run.members.length > 4 ? 0 : 10) };
  const { columns, card } = divide(run, zones, wanted, gutter.all);
  const width = Math.max(wanted, ...columns.map((it) => it.x + it.width + 1));
  const style = cardStyle(run, card);
  const hasAlarm = run.frames.some((it) =>
    Object.values(it.groups ?? {}).some((role) => role?.split_brain),
  );
  const summaryLines = !hasSummary ? 0 : width < 560 ? 2 : 1;
  const top = 22 * (summaryLines + Number(hasAlarm));
  const routers = stackBars(
    topology.routers.map((it) => [it.name, [{ x: 1, width: width - 2 }]]),
    top,
  );
  const siteTop = top + routers.length * BAR_HEIGHT + (topology.sites.length ? 10 : 0);
  const networks = networkBars(run, columns, siteTop + (topology.sites.length ? 20 : 0));
  const cardTop = Math.max(siteTop, ...networks.map((it) => it.y)) + 14;
  const stations = columns.flatMap((it) => place(it, cardTop, style.height, gutter));
  const boxes = stations.flatMap((it) => [it.box, ...it.below]);
  const siteBottom =
    Math.max(cardTop, ...boxes.map((it) => it.y + it.height)) + (topology.sites.length ? 8 : 0);
  const { bottom, ...stored } = storage(run, stations, siteBottom, width);
  /** @type {(column: Column) => Box} */
  const frame = ({ x, width }) => ({
    x: x + 1,
    y: siteTop,
    width: width - 1,
    height: siteBottom - siteTop,
  });
  const lost = { x: 2, y: bottom + 2, width: width - 4, height: 22 };
  return {
    width,
    height: lost.y + lost.height,
    summaryLines,
    style,
    routers,
    networks,
    stations,
    ...stored,
    sites: columns.flatMap((it) => (it.site ? [{ name: it.site, box: frame(it) }] : [])),
    cables: stations.flatMap((it) => networkCables(it, networks)),
    uplinks: uplinks(run, routers, networks),
    lost,
  };
}
