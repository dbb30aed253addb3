// The lines of the picture: cables, the heartbeats on them, and who holds each disk.

/** @import { Run, Snapshot } from "./types.js" */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { tint } from "./recording.mjs";
import { data, state } from "./store.mjs";
import { html } from "./ui.mjs";

/** @typedef {{ left: number, right: number, top: number, bottom: number }} Box */
/** @typedef {Record<string, Box>} Boxes */
/** @typedef {{ node: Boxes, network: Boxes, router: Boxes, held: [string, Box][] }} Layout */
/** @typedef {[number, number][]} Line */
/** @typedef {{ node: string, network: string, line: Line }} Cable A line from the node to the bar. */

/** @type {(line: Line) => string} */
const path = (line) => `M${line.map((it) => it.join(" ")).join(" L")}`;

/**
 * Where the browser has put what the lines connect.
 * @type {(lab: HTMLElement) => Layout}
 */
function measure(lab) {
  const origin = lab.getBoundingClientRect();
  /** @type {(key: string) => [string, Box][]} */
  const all = (key) => [...lab.querySelectorAll(`[data-${key}]`)].map((it) => {
    const { left, right, top, bottom } = it.getBoundingClientRect();
    const [x, y] = [origin.left, origin.top];
    const box = { left: Math.round(left - x), right: Math.round(right - x), top: Math.round(top - y), bottom: Math.round(bottom - y) };
    return [it.getAttribute(`data-${key}`) ?? "", box];
  });
  const [node, network, router] = ["node", "network", "router"].map((it) => Object.fromEntries(all(it)));
  return { node, network, router, held: all("holder") };
}

/** @type {(layout: Layout, x: number, from: number, to: number) => boolean} */
const crossesNode = (layout, x, from, to) =>
  Object.values(layout.node).some((it) => it.left <= x && x <= it.right && it.top >= from - 1 && it.bottom <= to + 1);

/** @type {(run: Run, layout: Layout) => Cable[]} */
const cablesOf = (run, layout) => run.topology.machines.flatMap(({ name, networks }) =>
  networks.filter((it) => layout.node[name] && layout.network[it]).map((network, at) => {
    const [card, y] = [layout.node[name], layout.network[network].bottom - 2];
    const x = Math.round(card.left + ((card.right - card.left) * (at + 1)) / (networks.length + 1));
    // A node of a later row is reached through the gap beside the nodes above it.
    const [gap, entry] = [card.left - 3 - 3 * at, card.top + 14 + 8 * at];
    /** @type {Line} */
    const line = crossesNode(layout, x, y, card.top) ? [[card.left, entry], [gap, entry], [gap, y]] : [[x, card.top], [x, y]];
    return { node: name, network, line };
  }));

/**
 * The line from the bar of a network up to its router.
 * @type {(run: Run, layout: Layout, network: string) => Line | undefined}
 */
function uplink({ topology }, layout, network) {
  const router = layout.router[topology.routers.find((it) => it.joins.includes(network))?.name ?? ""];
  const { right, bottom } = layout.network[network];
  // Beside the nodes, since on a phone one site stands above the other.
  const x = Math.min(right + 5, router?.right);
  return router && [[right, bottom - 2], [x, bottom - 2], [x, router.bottom - 2]];
}

/**
 * The way of a heartbeat: over a common network, or else through the router.
 * @type {(run: Run, layout: Layout, from: Cable[], to: Cable[]) => Line | undefined}
 */
function route(run, layout, from, to) {
  const one = from.find(({ network }) => to.some((it) => it.network === network)) ?? from[0];
  const other = to.find((it) => it.network === one?.network) ?? to[0];
  if (!one || !other) return undefined;
  if (one.network === other.network) return [...one.line, ...other.line.toReversed()];
  const [up, down] = [one, other].map((it) => uplink(run, layout, it.network));
  return up && down && [...one.line, ...up, ...down.toReversed(), ...other.line.toReversed()];
}

/**
 * All members exchange heartbeats; those between neighbours in the picture are drawn.
 * @param {{ run: Run, now: Snapshot, layout: Layout, cables: Cable[] }} props
 */
function Heartbeats({ run, now, layout, cables }) {
  const isUsed = (/** @type {Cable} */ { network }) => run.topology.networks.some((it) => it.name === network && it.role !== "none");
  const of = (/** @type {string} */ node) => cables.filter((it) => it.node === node && isUsed(it));
  const expects = (/** @type {string} */ me, /** @type {string} */ peer) => {
    const { life, view, lost } = now.nodes[me] ?? {};
    return life === "running" && view.includes(peer) && !lost?.includes(peer);
  };
  const pairs = run.members.slice(1).flatMap((it, at) => [[it, run.members[at]], [run.members[at], it]]);
  return pairs.filter(([from, to]) => expects(to, from)).map(([from, to]) => {
    const line = route(run, layout, of(from), of(to));
    const isMissed = now.silences.some((it) => it.of.includes(from) && it.at.includes(to));
    return line && html`<g key="${from} ${to}" class="beat ${isMissed ? "missed" : tint(run, from)}"
      data-beat="${from} ${to}" style=${{ offsetPath: `path("${path(line)}")` }}>
      ${isMissed ? html`<path d="M-5 -5 L5 5 M5 -5 L-5 5" />` : html`<circle r="5" />`}</g>`;
  });
}

/** @type {(run: Run, layout: Layout, held: [string, Box]) => unknown} */
function holdLine(run, layout, [holder, thing]) {
  const card = layout.node[holder];
  if (!card) return undefined;
  const [from, to, y] = [(card.left + card.right) / 2, (thing.left + thing.right) / 2, (card.bottom + thing.top) / 2];
  // Its label names the holder too, and a line across another node would mislead.
  return !crossesNode(layout, from, card.bottom, thing.top) && html`<path class="hold ${tint(run, holder)}"
    d="M${from} ${card.bottom} C${from} ${y} ${to} ${y} ${to} ${thing.top}" />`;
}

/** Measures after every drawing, and whenever the picture changes its size. */
function useLayout() {
  const ref = useRef(/** @type {SVGElement | null} */ (null));
  const [json, setJson] = useState("");
  const again = () => {
    if (ref.current?.parentElement) setJson(JSON.stringify(measure(ref.current.parentElement)));
  };
  useLayoutEffect(again);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(again);
    if (ref.current?.parentElement) observer.observe(ref.current.parentElement);
    return () => observer.disconnect();
  }, []);
  /** @type {Layout} */
  const layout = json ? JSON.parse(json) : { node: {}, network: {}, router: {}, held: [] };
  return { ref, layout };
}

/** @param {{ run: Run, now: Snapshot }} props */
export function Cables({ run, now }) {
  const { ref, layout } = useLayout();
  const cables = cablesOf(run, layout);
  const isCut = (/** @type {Cable} */ { node, network }) => now.wounds.networks?.[network]?.unplugged?.includes(node);
  const uplinks = [...new Set(cables.map((it) => it.network))].map((it) => uplink(run, layout, it));
  return html`<svg id="wires" ref=${ref} class=${state.playing || data.live ? "moving" : ""} aria-hidden="true">
    ${uplinks.map((it) => it && html`<path class="wire" d=${path(it)} />`)}
    ${cables.map((it) => html`<path class="wire ${isCut(it) ? "cut" : ""}" data-cable=${it.node} d=${path(it.line)} />`)}
    ${cables.map(({ line }) => html`<circle class="plug" cx=${line.at(-1)?.[0]} cy=${line.at(-1)?.[1]} r="4" />`)}
    ${layout.held.map((it) => holdLine(run, layout, it))}
    <${Heartbeats} run=${run} now=${now} layout=${layout} cables=${cables} />
  </svg>`;
}
