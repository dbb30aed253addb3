// The lines of the picture: networks, cables, the heartbeats on them, and who holds each disk.

/** @import { Bar, Cable, Layout, Line, NetworkFault, Scene, Status, View } from "./types.js" */
import { cutLinks, cutsOf } from "./cuts.mjs";
import { copyStatus, networkStatus, routerStatus } from "./health.mjs";
import { networkName, networkUse } from "./objects.mjs";
import { icon, ink, label, path, rectangle, selectable, textWidth } from "./shapes.mjs";
import { html } from "./ui.mjs";

const [SOFT, WIRE] = ["var(--soft)", "var(--wire)"];

/** @type {(line: Line, attributes?: Record<string, unknown>) => View} */
const wire = (line, attributes) =>
  html`<path d=${path(line)} fill="none" stroke=${WIRE} stroke-width="1.5" ...${attributes} />`;

/** @type {(line: Line) => View} */
const plug = (
  line,
) => html`<circle cx=${line[line.length - 1][0].toFixed(1)} cy=${line[line.length - 1][1]}
  r="3" fill=${WIRE} />`;

/** @type {(scene: Scene, cable: Cable) => boolean} */
const isUnplugged = ({ now }, { from, to }) =>
  Boolean(now.wounds.networks?.[to]?.unplugged?.includes(from));

/**
 * A bar is dashed only if all of it is down; its cuts are drawn over it.
 * @type {(bar: Bar, fault?: NetworkFault) => View}
 */
const barLine = ({ x, y, width }, { down, slow } = {}) =>
  wire(
    [
      [x, y],
      [x + width, y],
    ],
    {
      class: "bar",
      stroke: down ? ink("bad") : slow ? ink("warning") : WIRE,
      "stroke-width": down || slow ? 3 : 2,
      "stroke-dasharray": down ? "9 5" : undefined,
    },
  );

/**
 * A line that is cut, with a ✕ in its middle. It hides the bar that it lies on.
 * @type {(line: Line) => View}
 */
function gap(line) {
  const [[left, y], [right]] = line.slice(line.length / 2 - 1);
  return html`<g class="gap">${line.length === 2 && wire(line, { stroke: "var(--ground)", "stroke-width": 5 })}
    ${wire(line, { stroke: ink("bad"), "stroke-dasharray": "3 4" })}
    ${icon("bad", (left + right) / 2 - 5, y, 10)}</g>`;
}

/**
 * The title of a bar, above the cables that cross it. A fault takes the place of the details.
 * @type {(kind: string, bar: Bar, details: string[], status: Status, title?: string) => View}
 */
function barTitle(kind, { name, x, y, width }, details, status, title = name) {
  const isHurt = status.health !== "good";
  const nameWidth = Math.min(textWidth(title, 13, true) + 6, width - 20);
  const room = width - nameWidth - 28;
  const fitting = details
    .map((_, at) => details.slice(0, at + 1).join(" · "))
    .findLast((it) => textWidth(it, 11) < room);
  const text = isHurt ? [status.word, status.word.split(":")[0]].find((it) => textWidth(it, 11, true) <= room) ?? "" : (fitting ?? "");
  const box = {
    x,
    y: y - 18,
    width: 19 + nameWidth + Math.min(room, textWidth(text, isHurt ? 12 : 11, isHurt)),
    height: 15,
  };
  return html`<g key=${name} class="network ${kind} ${status.health === "bad" ? "hurt" : ""}"
    ...${selectable(kind, name)}>
    ${rectangle({ ...box, width, height: 21 }, { fill: "none", "pointer-events": "all" })}
    ${rectangle(box, { fill: "var(--ground)", "fill-opacity": 0.85 })}
    ${icon(status.health, x + 1, y - 10, 12)}
      ${label(title, x + 17, y - 10, { bold: true, room: nameWidth })}
    ${label(
      text,
      x + 17 + nameWidth,
      y - 10,
      isHurt ? { size: 12, bold: true, room, fill: ink(status.health) } : { size: 11, fill: SOFT },
    )}</g>`;
}

/** @type {(scene: Scene, layout: Layout) => View} */
export function networkTitles({ run: { topology }, now }, { networks, routers }) {
  return [
    topology.routers.map(({ delay }, at) =>
      barTitle(
        "router",
        routers[at],
        ["router", ...(delay ? [`${delay} ms`] : [])],
        routerStatus(now, at),
      ),
    ),
    topology.networks.map((it, at) =>
      barTitle("network", networks[at], [it.subnet, networkUse(now, it)], networkStatus(now, it.name), networkName(now, it.name)),
    ),
  ];
}

/**
 * The way from each disk to its holder, where that crosses no network.
 * @type {(scene: Scene, layout: Layout) => View}
 */
const holdLines = ({ now }, { disks, paths }) =>
  disks.map(({ name, copy, line }) => {
    const { holder, health } = copyStatus(now, name, copy);
    const cable = paths.find((it) => it.from === holder && name.startsWith(`${it.to}/`));
    return (
      cable &&
      !now.cluster.pathless?.[cable.to]?.includes(cable.from) &&
      wire([...cable.line, ...line.toReversed()], {
        class: "hold",
        stroke: ink(health),
        "stroke-width": 2.5,
      })
    );
  });

/**
 * All lines but the heartbeats; `isShown` says whether a station is there at this moment.
 * @type {(scene: Scene, layout: Layout, isShown: (kind: string, name: string) => boolean) => View}
 */
export function wiring(scene, layout, isShown) {
  const { now } = scene;
  const cables = layout.cables.filter((it) => isShown(it.kind, it.from));
  const hasNoPath = (/** @type {Cable} */ it) =>
    now.nodes[it.from]?.life !== "off" && now.cluster.pathless?.[it.to]?.includes(it.from);
  const unplugged = cables.filter((it) => isUnplugged(scene, it));
  const cuts = cutsOf(now, layout, cables.filter((it) => !unplugged.includes(it)));
  const cut = [...unplugged, ...cuts.cables, ...layout.paths.filter(hasNoPath)];
  const whole = [...cables, ...layout.uplinks, ...layout.paths].filter((it) => !cut.includes(it));
  const named = (/** @type {Cable} */ it) => ({ "data-cable": it.from, "data-to": it.to });
  const shares = layout.stations.flatMap(({ name, shares, below }) =>
    below.map(
      ({ x, y, width }, at) =>
        isShown("witness", shares[at]) &&
        wire(
          [
            [x + width / 2, y],
            [x + width / 2, y - 12],
          ],
          { "data-cable": shares[at], "data-to": name },
        ),
    ),
  );
  return html`<g>
    ${cut.map((it) =>
      wire(it.line, { ...named(it), class: "cut", stroke: ink("bad"), "stroke-dasharray": "3 4" }))}
    ${whole.map((it) => [wire(it.line, named(it)), plug(it.line)])}
    ${layout.disks.map((it) => [wire(it.line), plug(it.line)])}${shares}
    ${layout.routers.map((it) => barLine(it))}
    ${layout.networks.map((it) => barLine(it, now.wounds.networks?.[it.name]))}
    ${[...cuts.gaps, ...cutLinks(now, layout)].map(gap)}
    ${layout.arrays.map((it) => [
      barLine(it),
      label(`${it.name}${it.more > 0 ? `, ${it.more} more disks` : ""}`, it.x, it.y + 10, {
        size: 11,
        fill: SOFT,
      }),
    ])}
    ${holdLines(scene, layout)}
    ${cut.map(({ line: [[x, y], [nextX, nextY]] }) =>
      icon("bad", x + 6 * Math.sign(nextX - x) - 5, y + 9 * Math.sign(nextY - y), 10),
    )}
  </g>`;
}

/**
 * The way of a heartbeat: over a common network, or else through the router.
 * @type {(layout: Layout, from: Cable[], to: Cable[]) => Line | undefined}
 */
function route({ uplinks }, from, to) {
  const one = from.find((own) => to.some((it) => it.to === own.to)) ?? from[0];
  const other = to.find((it) => it.to === one?.to) ?? to[0];
  if (!one || !other) return undefined;
  if (one.to === other.to) return [...one.line, ...other.line.toReversed()];
  const [up, down] = [one, other].map((cable) => uplinks.find((it) => it.from === cable.to)?.line);
  return up && down && [...one.line, ...up, ...down.toReversed(), ...other.line.toReversed()];
}

/**
 * All members exchange heartbeats; those between neighbours in the picture are drawn.
 * @type {(scene: Scene, layout: Layout) => View}
 */
export function heartbeats(scene, layout) {
  const { run: { topology }, now } = scene;
  const members = layout.stations.filter((it) => it.kind === "node").map((it) => it.name);
  const isUsed = (/** @type {Cable} */ { to }) =>
    topology.networks.some((it) => it.name === to && networkUse(now, it) !== "None");
  const of = (/** @type {string} */ node) => {
    const own = layout.cables.filter((it) => it.kind === "node" && it.from === node && isUsed(it));
    const working = own.filter(
      (it) => !isUnplugged(scene, it) && !now.wounds.networks?.[it.to]?.down,
    );
    return working.length ? working : own;
  };
  const expects = (/** @type {string} */ me, /** @type {string} */ peer) => {
    const { life, view, lost } = now.nodes[me] ?? {};
    return life === "running" && view.includes(peer) && !lost?.includes(peer);
  };
  const pairs = members.slice(1).flatMap((it, at) => [
    [it, members[at]],
    [members[at], it],
  ]);
  return pairs
    .filter(([from, to]) => expects(to, from))
    .map(([from, to]) => {
      const line = route(layout, of(from), of(to));
      const isMissed = now.silences.some((it) => it.of.includes(from) && it.at.includes(to));
      return (
        line &&
        html`<g key="${from} ${to}" class="beat ${isMissed ? "missed" : ""}"
      data-beat="${from} ${to}" style=${{ offsetPath: `path("${path(line)}")` }}>
      ${isMissed ? html`<path d="M-5 -5 L5 5 M5 -5 L-5 5" />` : html`<circle r="4.5" />`}</g>`
      );
    });
}
