// The picture on the page: fitted to its panel, with heartbeats, and with objects to select.

/** @import { Layout, Scene, Selection } from "./types.js" */
import { useLayoutEffect, useMemo } from "preact/hooks";
import { canAct } from "./backend.mjs";
import { heartbeats } from "./cables.mjs";
import { islandsOf } from "./clients.mjs";
import { layOut } from "./layout.mjs";
import { openMenu, select } from "./menu.mjs";
import { listedObject } from "./objects.mjs";
import { picture, stillPart } from "./picture.mjs";
import { currentClientTime, data, state } from "./store.mjs";
import { html, useSize } from "./ui.mjs";

/** How much the picture may be enlarged, and the rows of roles that a node may have. */
const [SCALES, ROWS] = [[2.2, 1.9, 1.7, 1.55, 1.45, 1.35, 1.2, 1.1], [7, 5, 4, 3, 2]];
/** With more nodes, heartbeats would hide the cables. */
const HEARTBEAT_NODES_MAX = 16;
/** With more nodes or roles, a line above the picture counts them by their status. */
const [PLAIN_NODES_MAX, PLAIN_ROLES_MAX] = [5, 8];
/** Pixels of a window that is laid out as one column, and scrolls. */
const COLUMN_WIDTH_MAX = 896;

/**
 * The layout that shows most in a room at its full size, and then the largest such, up to the scale
 * `most`. If none fits, it is the one that comes closest.
 * @type {(scene: Scene, width: number, height: number, most: number) => Layout}
 */
function fitted(scene, width, height, most) {
  const hasSummary = scene.now.cluster.members.length > PLAIN_NODES_MAX || scene.run.topology.groups.length > PLAIN_ROLES_MAX;
  const scaleOf = (/** @type {Layout} */ it) => Math.min(width / it.width, height / it.height);
  const best = (/** @type {number} */ scale, /** @type {number} */ rows) => [false, true]
    .map((isAside) => layOut(scene, Math.floor(width / scale), { hasSummary: hasSummary && !state.isTour, rows, isAside, isBare: state.isTour }))
    .reduce((one, other) => (scaleOf(other) > scaleOf(one) || (scaleOf(other) === scaleOf(one) && other.height < one.height) ? other : one));
  const rows = ROWS.find((it) => scaleOf(best(1, it)) >= 1) ?? ROWS[ROWS.length - 1];
  const scale = SCALES.find((it) => it <= most && scaleOf(best(it, rows)) >= it * 0.97);
  return best(scale ?? 1, rows);
}

/** @type {(event: Event) => Selection | undefined} */
function objectAt({ target }) {
  const key = /** @type {Element} */ (target).closest("[data-key]")?.getAttribute("data-key");
  return key ? { kind: key.slice(0, key.indexOf(" ")), name: key.slice(key.indexOf(" ") + 1) } : undefined;
}

/**
 * Above a list the picture has at most the height `room`, and scrolls before its text gets smaller.
 * Without one it fills its panel.
 * @param {{ scene: Scene, room?: number }} props
 */
export function LabMap({ scene, room: given }) {
  const [{ run, now, role }, { ref, width, height }] = [scene, useSize()];
  const [isColumn, fills] = [innerWidth <= COLUMN_WIDTH_MAX, given === undefined];
  const room = isColumn ? Infinity : given ?? height;
  const most = fills && !isColumn ? state.projector || state.isTour ? Infinity : 1.2 : 1;
  const arrangement = JSON.stringify([now.cluster.members, islandsOf(scene)]);
  const layout = useMemo(() => width > 0 && fitted(scene, width, room, most), [run, arrangement, width, room, most]);
  const drawing = useMemo(() => layout && html`${stillPart(scene, layout)}
    ${now.cluster.members.length <= HEARTBEAT_NODES_MAX && heartbeats(scene, layout)}`, [layout, now, role]);
  // Marking the selection by hand spares a large picture from being drawn again.
  useLayoutEffect(() => {
    const { kind, name } = state.selected ? listedObject({ run, now }, state.selected) : {};
    for (const it of ref.current?.querySelectorAll("[data-key]") ?? []) it.ariaCurrent = it.getAttribute("data-key") === `${kind} ${name}` ? "true" : null;
  });
  const use = (/** @type {Event} */ event, /** @type {boolean} */ opensMenu) => {
    const object = objectAt(event);
    if (!object) return;
    select(object, fills);
    if (opensMenu) openMenu(event, object);
  };
  const onKeyDown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    use(event, event.key === "Enter");
  };
  const [natural, isSized] = [layout ? (layout.height * width) / layout.width : 0, !fills || isColumn];
  return html`<section id="map" aria-label="The lab"><div id="frame" ref=${ref} class=${isSized && natural > room + 1 ? "scrolls" : ""}
    style=${isSized ? { height: `${Math.min(room, natural)}px` } : undefined}>
    ${layout && html`<svg id="lab" role="group" aria-label="Picture" class=${state.playing || data.live ? "moving" : ""}
      style=${isSized ? { height: `${natural}px` } : undefined}
      viewBox="0 0 ${layout.width} ${layout.height}" onClick=${(/** @type {Event} */ event) => use(event, fills)}
      onContextMenu=${(/** @type {Event} */ event) => use(event, true)} onKeyDown=${onKeyDown}>${picture(scene, layout, currentClientTime(), drawing)}</svg>`}</div>
    ${canAct && natural <= room + 1 && html`<p class="tip">${fills ? "Click" : "Right-click"} anything to manage it${!run.ticket && " or break it"}.</p>`}
  </section>`;
}
