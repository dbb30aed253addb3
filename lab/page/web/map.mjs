// The picture on the page: fitted to its panel, with heartbeats, and with objects to select.

/** @import { Layout, Run, Scene } from "./types.js" */
import { useMemo } from "preact/hooks";
import { canSimulate } from "./backend.mjs";
import { heartbeats } from "./cables.mjs";
import { layOut } from "./layout.mjs";
import { ONLY_A_RECORDING, openMenu } from "./menu.mjs";
import { picture } from "./picture.mjs";
import { data, state } from "./store.mjs";
import { html, useSize } from "./ui.mjs";

/** How much a projector's picture may be enlarged. */
const SCALES = [1.9, 1.7, 1.5, 1.35, 1.2, 1.1, 1, 0.85, 0.7, 0.5];
/** With more nodes, heartbeats would hide the cables. */
const HEARTBEAT_NODES_MAX = 16;

/**
 * A projector cannot scroll: the layout that can be shown largest.
 * @type {(run: Run, width: number, height: number) => Layout}
 */
function largest(run, width, height) {
  // Of two that are about as large, the wider one cuts fewer names short.
  const scale = (/** @type {Layout} */ it) =>
    Math.min(width / it.width, height / it.height) * it.width ** 0.5;
  const layouts = SCALES.map((it) => layOut(run, Math.round(width / it)));
  return layouts.reduce((best, it) => (scale(it) > scale(best) ? it : best));
}

/** @param {Event} event */
function select({ target }) {
  const key = /** @type {Element} */ (target).closest("[data-key]")?.getAttribute("data-key");
  if (key) openMenu(key.slice(0, key.indexOf(" ")), key.slice(key.indexOf(" ") + 1));
}

/** @param {KeyboardEvent} event */
function selectByKey(event) {
  if (event.key !== "Enter" && event.key !== " ") return;
  event.preventDefault();
  event.stopPropagation();
  select(event);
}

/** @param {Scene} scene */
export function LabMap({ run, now }) {
  const { ref, width, height } = useSize();
  const room = state.projector && innerWidth > 896 ? height : 0;
  const layout = useMemo(
    () => width > 0 && (room ? largest(run, width, room) : layOut(run, width)),
    [run, width, room],
  );
  const drawing = useMemo(
    () =>
      layout &&
      html`${picture({ run, now }, layout)}
    ${run.members.length <= HEARTBEAT_NODES_MAX && heartbeats({ run, now }, layout)}`,
    [layout, now],
  );
  return html`<section id="map" aria-label="The lab">
    <div id="frame" ref=${ref}>${
      layout &&
      html`<svg id="lab" role="group" aria-label="Picture"
      class=${state.playing || data.live ? "moving" : ""}
        viewBox="0 0 ${layout.width} ${layout.height}"
      onClick=${select} onKeyDown=${selectByKey}>${drawing}</svg>`
    }</div>
    <p class="tip">${
      canSimulate || data.live
        ? "Click anything to see its properties, to break it or to run a command."
        : ONLY_A_RECORDING
    }</p>
  </section>`;
}
