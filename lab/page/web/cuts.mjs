// Where a network or a router is cut: at the cables of those who are alone, else between two cables.

/** @import { Bar, Cable, Layout, Line, Snapshot } from "./types.js" */

/**
 * Cables that are cut, and pieces of bars that are.
 * @typedef {{ cables: Cable[], gaps: Line[] }} Cuts
 */

/** @type {(cable: Cable) => number} */
const plugAt = ({ line }) => line[line.length - 1][0];

/**
 * The cuts of a bar whose cables come from `parts` that do not reach each other.
 * @type {(bar: Bar, cables: Cable[], parts?: string[][]) => Cuts}
 */
function cutsOfBar({ name, y }, cables, parts = []) {
  const partOf = (/** @type {Cable} */ { from }) => parts.find((it) => it.includes(from));
  const own = cables.filter((it) => it.to === name && partOf(it));
  const sizes = parts.map((part) => own.filter((it) => partOf(it) === part).length);
  const isAlone = (/** @type {Cable} */ it) =>
    Math.max(...sizes) > 1 && sizes[parts.indexOf(partOf(it) ?? [])] === 1;
  const joined = own.filter((it) => !isAlone(it)).sort((a, b) => plugAt(a) - plugAt(b));
  /** @type {Line[]} */
  const gaps = joined.slice(1).flatMap((it, at) =>
    (partOf(it) === partOf(joined[at]) ? [] : [[[plugAt(joined[at]), y], [plugAt(it), y]]]));
  return { cables: own.filter(isAlone), gaps };
}

/**
 * The cuts of all bars, given the cables that are plugged in.
 * @type {(now: Snapshot, layout: Layout, plugged: Cable[]) => Cuts}
 */
export function cutsOf({ wounds }, { networks, routers, uplinks }, plugged) {
  const running = plugged.filter((it) => !wounds.stopped?.[it.from]);
  const all = [
    ...networks.filter((it) => !wounds.networks?.[it.name]?.down)
      .map((it) => cutsOfBar(it, running, wounds.networks?.[it.name]?.islands)),
    ...routers.map((it, at) => cutsOfBar(it, uplinks, wounds.routers?.[at])),
  ];
  return { cables: all.flatMap((it) => it.cables), gaps: all.flatMap((it) => it.gaps) };
}

/**
 * For each cut link whose ends still reach each other through others: a line between their cables.
 * @type {(now: Snapshot, layout: Layout) => Line[]}
 */
export function cutLinks({ wounds }, { networks, cables }) {
  return networks.flatMap(({ name, y }) => {
    const { links = [], islands } = wounds.networks?.[name] ?? {};
    const plugs = (/** @type {string[]} */ ends) =>
      cables.filter((it) => it.to === name && ends.includes(it.from)).map(plugAt);
    return (islands ? [] : links).flatMap(([one, other]) => {
      const [[from], [to]] = [plugs(one), plugs(other)];
      /** @type {Line} */
      const line = [[from, y], [from, y + 9], [to, y + 9], [to, y]];
      return from === undefined || to === undefined ? [] : [line];
    });
  });
}
