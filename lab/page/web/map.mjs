// The picture on the page: fitted to its panel, with heartbeats, and with objects to select.

/** @import { Layout, Run, Scene, Selection } from "./types.js" */
import { useLayoutEffect, useMemo } from "preact/hooks";
import { canAct } from "./backend.mjs";
import { heartbeats } from "./cables.mjs";
import { layOut } from "./layout.mjs";
import { openMenu, select } from "./menu.mjs";
import { listedObject } from "./objects.mjs";
import { picture } from "./picture.mjs";
import { data, state } from "./store.mjs";
import { html, useSize } from "./ui.mjs";

/** How much the picture may be enlarged or reduced. */
const SCALES = [1.9, 1.7, 1.5, 1.35, 1.2, 1.1, 1, 0.85, 0.7, 0.5];
/** With more nodes, heartbeats would hide the cables. */
const HEARTBEAT_NODES_MAX = 16;
/** With more nodes or roles, a line above the picture counts them by their status. */
const [PLAIN_NODES_MAX, PLAIN_ROLES_MAX] = [4, 8];
/** The part of the window's height that the picture may take above a list. */
const SHARE_MAX = 0.42;
/** Pixels of a window that is laid out as one column, and scrolls. */
const COLUMN_WIDTH_MAX = 896;

/**
 * The layout that can be shown largest in a room, at up to the scale `most`.
 * @type {(run: Run, width: number, height: number, most: number) => Layout}
 */
function largest(run, width, height, most) {
  const hasSummary = run.members.length > PLAIN_NODES_MAX || run.topology.groups.length > PLAIN_ROLES_MAX;
  // Of two that are about as large, the wider one cuts fewer names short.
  const scale = (/** @type {Layout} */ it) => Math.min(width / it.width, height / it.height) * it.width ** 0.5;
  const layouts = SCALES.filter((it) => it <= most).map((it) => layOut(run, Math.round(width / it), hasSummary));
  return layouts.reduce((best, it) => (scale(it) > scale(best) ? it : best));
}

/** @type {(event: Event) => Selection | undefined} */
function objectAt({ target }) {
  const key = /** @type {Element} */ (target).closest("[data-key]")?.getAttribute("data-key");
  return key ? { kind: key.slice(0, key.indexOf(" ")), name: key.slice(key.indexOf(" ") + 1) } : undefined;
}

/** @param {Scene & { fills: boolean }} props Without a list under it, it `fills` the room that it is given. */
export function LabMap({ run, now, fills }) {
  const { ref, width, height } = useSize();
  const isColumn = innerWidth <= COLUMN_WIDTH_MAX;
  const room = isColumn ? Infinity : fills ? height : innerHeight * SHARE_MAX;
  const most = fills && !isColumn ? state.projector ? Infinity : 1.2 : 1;
  const layout = useMemo(() => width > 0 && largest(run, width, room, most), [run, width, room, most]);
  const drawing = useMemo(() => layout && html`${picture({ run, now }, layout)}
    ${run.members.length <= HEARTBEAT_NODES_MAX && heartbeats({ run, now }, layout)}`, [layout, now]);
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
  const shown = layout ? Math.min(room, (layout.height * width) / layout.width) : 0;
  return html`<section id="map" aria-label="The lab"><div id="frame" ref=${ref} style=${fills && !isColumn ? undefined : { height: `${shown}px` }}>
    ${layout && html`<svg id="lab" role="group" aria-label="Picture" class=${state.playing || data.live ? "moving" : ""}
      viewBox="0 0 ${layout.width} ${layout.height}" onClick=${(/** @type {Event} */ event) => use(event, fills)}
      onContextMenu=${(/** @type {Event} */ event) => use(event, true)} onKeyDown=${onKeyDown}>${drawing}</svg>`}</div>
    ${canAct && html`<p class="tip">${fills ? "Click" : "Right-click"} anything to manage it${!state.manager?.ticket && " or break it"}.</p>`}
  </section>`;
}
