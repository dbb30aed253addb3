// The lanes on the page, where dragging moves through time.

/** @import { Run } from "./types.js" */
import { useMemo } from "preact/hooks";
import { actionsDone } from "./history.mjs";
import { lanes } from "./lanes.mjs";
import { listedObject } from "./objects.mjs";
import { goToTime, hiddenTime, pause } from "./player.mjs";
import { state } from "./store.mjs";
import { clock } from "./text.mjs";
import { html, useSize } from "./ui.mjs";
import { watchedScene } from "./watched.mjs";

/** @param {{ run: Run, few?: number }} props `few` limits the lanes */
export function Scrubber({ run, few }) {
  const [{ previous, time }, hidden, scene] = [state, hiddenTime(), watchedScene()];
  const selected = scene && state.selected && listedObject(scene, state.selected);
  const { ref, width } = useSize();
  const drawn = useMemo(
    () => width > 0 && lanes(run, width, { previous, hidden, selected, few, role: scene?.role, isPlain: state.isTour, actions: actionsDone().map((it) => it.at) }),
    [run, previous, width, hidden, selected?.kind, selected?.name, few, scene?.role],
  );
  const drag = (/** @type {PointerEvent} */ event) => {
    if (!event.buttons || !drawn) return;
    pause();
    goToTime(drawn.times.timeAt(event.clientX - (ref.current?.getBoundingClientRect().left ?? 0)));
  };
  return html`<div id="time" ref=${ref} tabindex=${few ? undefined : 0}>${drawn && html`<svg id="lanes" role="img"
    aria-label="Clients, nodes and roles, at ${clock(time)}" viewBox="0 0 ${width} ${drawn.height}" onPointerDown=${drag} onPointerMove=${drag}>
    ${previous && html`<title>Thin lines: what would have come without the last action.</title>`}${drawn.drawing}${drawn.cursor(time)}</svg>`}</div>`;
}
