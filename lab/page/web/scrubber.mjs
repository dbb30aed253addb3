// The lanes on the page, where dragging moves through time.

/** @import { Run } from "./types.js" */
import { useMemo } from "preact/hooks";
import { actionsDone } from "./history.mjs";
import { lanes } from "./lanes.mjs";
import { listedObject } from "./objects.mjs";
import { goToTime, hiddenTime, pause } from "./player.mjs";
import { currentScene, state } from "./store.mjs";
import { seconds } from "./text.mjs";
import { html, useSize } from "./ui.mjs";

/** Lanes that are shown until all are asked for. */
const FEW = 3;

/** @param {{ run: Run, showsAll: boolean }} props */
export function Scrubber({ run, showsAll }) {
  const [{ previous, time, manager }, hidden, scene] = [state, hiddenTime(), currentScene()];
  const selected = scene && state.selected && listedObject(scene, state.selected);
  const { ref, width } = useSize();
  const drawn = useMemo(
    () => width > 0 && lanes(run, width, { previous, hidden, selected, few: showsAll ? undefined : FEW, actions: actionsDone().map((it) => it.at) }),
    [run, previous, width, hidden, selected?.kind, selected?.name, showsAll, manager],
  );
  const drag = (/** @type {PointerEvent} */ event) => {
    if (!event.buttons || !drawn) return;
    pause();
    goToTime(drawn.times.timeAt(event.clientX - (ref.current?.getBoundingClientRect().left ?? 0)));
  };
  return html`<div id="time" ref=${ref} tabindex=${showsAll ? 0 : undefined}>${drawn && html`<svg id="lanes" role="img"
    aria-label="Nodes and roles, at ${seconds(time)}" viewBox="0 0 ${width} ${drawn.height}" onPointerDown=${drag} onPointerMove=${drag}>
    ${previous && html`<title>Thin lines: what would have come without the last action.</title>`}${drawn.drawing}${drawn.cursor(time)}</svg>`}</div>`;
}
