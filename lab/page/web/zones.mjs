// What stands together in the picture, and how sites or islands share its width.

/** @import { Run, Scene, Station, Witness } from "./types.js" */
import { peakLoad } from "./cards.mjs";
import { islandsOf } from "./clients.mjs";
import { CLIENT_WIDTH_MIN } from "./requests.mjs";
import { textWidth } from "./shapes.mjs";
import { grouped } from "./text.mjs";

/** The width of a box that is no node. */
export const SMALL_WIDTH = 146;
/** The room between a frame and what is in it. */
export const PADDING = 6;
const [CARD_WIDTH_MAX, ISLAND_GAP] = [230, 26];

/**
 * @typedef {object} Options
 * @property {boolean} [hasSummary]
 * @property {number} [rows] of roles in a node, at most
 * @property {boolean} [isAside] other machines stand beside the nodes of their site, not under them
 * @property {boolean} [isBare] the machines of clients, and the lines of alarms and lost roles, are left out
 *
 * @typedef {{ stations: Station[], nodes: number, networks: string[] }} Zone Stations in one grid.
 * @typedef {{ site?: string, machines?: string[], zones: Zone[] }} Frame A site, an island with its `machines`, or neither.
 * @typedef {Zone & { site?: string, isFramed: boolean, x: number, width: number, columns: number, cell: number }} Column
 */

/** @type {WeakMap<Run, Witness[]>} */
const knownShares = new WeakMap();

/** @type {(run: Run) => Witness[]} Every witness that is no disk. */
function sharesOf(run) {
  const all = knownShares.get(run) ??
    grouped(run.frames.flatMap((it) => it.cluster?.witness ?? []).filter((it) => it.kind !== "disk"), (it) => it.name).map((it) => it[0]);
  knownShares.set(run, all);
  return all;
}

/** @type {(scene: Scene) => Station[]} */
function stationsOf({ run, now }) {
  const [{ topology }, shares] = [run, sharesOf(run)];
  const siteOf = (/** @type {string[]} */ networks) => {
    const sites = new Set(networks.map((name) => topology.networks.find((it) => it.name === name)?.site));
    return sites.size === 1 ? [...sites][0] : undefined;
  };
  /** @type {(kind: Station["kind"], it: { name: string, networks?: string[] }) => Station} */
  const server = (kind, { name, networks = [] }) => ({ kind, name, networks: [...new Set(networks)], site: siteOf(networks), shares: [] });
  return [
    ...topology.machines.map((it) => ({
      ...server(now.cluster.members.includes(it.name) ? "node" : "machine", it),
      site: it.site,
      shares: shares.filter(({ machine }) => machine === it.name).map(({ name }) => name),
    })),
    ...shares.filter((it) => !it.machine).map((it) => server("witness", it)),
    ...topology.arrays.filter((it) => it.networks.length).map((it) => server("array", it)),
  ];
}

/** @type {(scene: Scene, options: Options) => Frame[]} From left to right. Islands take the place of sites. */
export function framesOf(scene, { isAside, isBare }) {
  const isClient = (/** @type {Station} */ it) => it.kind === "machine" && !it.shares.length && scene.run.clients.some((one) => one.name && one.machine === it.name);
  const [all, islands] = [stationsOf(scene).filter((it) => !(isBare && isClient(it))), islandsOf(scene)];
  /** @type {(stations: Station[], isSplit?: boolean) => Zone[]} */
  const zones = (stations, isSplit) => {
    const [nodes, others] = [true, false].map((is) => stations.filter((it) => (it.kind === "node") === is));
    return (isSplit ? [nodes, others] : [[...nodes, ...others]]).filter((it) => it.length).map((own) =>
      ({ stations: own, nodes: own.filter((it) => it.kind === "node").length, networks: [...new Set(own.flatMap((it) => it.networks))] }));
  };
  if (islands) {
    const isOn = (/** @type {string[]} */ side) => (/** @type {Station} */ it) => ["node", "machine"].includes(it.kind) && side.includes(it.name);
    const rest = zones(all.filter((it) => !isOn(islands.flat())(it)), true);
    return [...islands.map((machines) => ({ machines, zones: zones(all.filter(isOn(machines)), isAside) })), ...rest.map((it) => ({ zones: [it] }))];
  }
  return [
    { zones: zones(all.filter((it) => !it.site && it.kind === "node")) },
    ...scene.run.topology.sites.map(({ name }) => ({ site: name, zones: zones(all.filter((it) => it.site === name), isAside) })),
    { zones: zones(all.filter((it) => !it.site && it.kind !== "node")) },
  ].filter((it) => "site" in it || it.zones.length);
}

/**
 * Gives the nodes as few rows as the width allows, and then as wide cards. Islands share what is left.
 * @type {(scene: Scene, frames: Frame[], wanted: number, gutter: number) =>
 *   { frames: (Frame & { x: number, width: number, columns: Column[] })[], card: number, width: number }}
 */
export function divide({ run, now }, frames, wanted, gutter) {
  const [nodes, zones] = [now.cluster.members, frames.flatMap((it) => it.zones)];
  const fitting = (/** @type {Station[]} */ all, /** @type {number} */ least) =>
    Math.ceil(Math.min(SMALL_WIDTH + 30, Math.max(least, ...all.flatMap((it) => [it.name, ...it.shares]).map((it) => textWidth(it, 11, true) + 30))));
  const narrowest = fitting(zones.filter((it) => it.nodes).flatMap((it) => it.stations), nodes.length > 16 ? 62 : nodes.length > 8 ? 78 : 106);
  const small = fitting(zones.filter((it) => !it.nodes).flatMap((it) => it.stations), wanted < 800 || nodes.length > 4 ? 100 : SMALL_WIDTH);
  const count = (/** @type {Zone} */ it, /** @type {number} */ rows) =>
    Math.ceil(it.nodes ? it.nodes / rows : it.stations.length / Math.max(3, rows));
  /** @type {(frame: Frame, rows: number, card: number) => number} */
  const filled = (frame, rows, card) => frame.zones.reduce((sum, it) => sum + count(it, rows) * (gutter + (it.nodes ? card : small)), 0);
  /** @type {(frame: Frame, rows: number, card: number) => number} */
  const widthOf = (frame, rows, card) =>
    Math.max(filled(frame, rows, card) + (frame.site ? 2 * PADDING : frame.machines ? PADDING : 0), frame.machines ? CLIENT_WIDTH_MIN + 14 : frame.site ? 100 : 0);
  const gaps = frames.map((it, at) => (!frames[at + 1] ? 0 : it.machines && frames[at + 1].machines ? ISLAND_GAP : it.site ? PADDING : 0));
  const total = (/** @type {number} */ rows, /** @type {number} */ card) => frames.reduce((sum, it, at) => sum + widthOf(it, rows, card) + gaps[at], 0);
  let [rows, card] = [1, Math.max(narrowest, CARD_WIDTH_MAX * (peakLoad(run).roles > 14 ? 2 : 1))];
  while (total(rows, narrowest) > wanted && zones.some((it) => it.nodes > rows)) rows += 1;
  while (card > narrowest && total(rows, card) > wanted) card = Math.max(narrowest, card - 2);
  const [spare, islands] = [Math.max(0, wanted - total(rows, card)), frames.filter((it) => it.machines).length];
  let x = islands ? 0 : spare / 2;
  const placed = frames.map((frame, at) => {
    const own = { ...frame, x, width: widthOf(frame, rows, card) + (frame.machines ? spare / islands : 0) };
    let left = x + (own.width - filled(frame, rows, card)) / 2;
    x += own.width + gaps[at];
    const columns = frame.zones.map((zone) => {
      const [columns, cell] = [count(zone, rows), zone.nodes ? card : small];
      left += columns * (cell + gutter);
      const width = columns * (cell + gutter);
      return { ...zone, site: frame.site, isFramed: Boolean(frame.site || frame.machines), x: left - width, width, columns, cell };
    });
    return { ...own, columns };
  });
  return { frames: placed, card, width: Math.max(wanted, total(rows, card)) };
}
