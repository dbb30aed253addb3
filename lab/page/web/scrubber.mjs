// The lanes on the page, where dragging moves through time.

/** @import { Run } from "./types.js" */
import { useMemo } from "preact/hooks";
import { lanes } from "./lanes.mjs";
import { goToTime, hiddenTime } from "./player.mjs";
import { state } from "./store.mjs";
import { seconds } from "./text.mjs";
import { html, useSize } from "./ui.mjs";

/** @param {{ run: Run }} props */
export function Scrubber({ run }) {
  const [{ previous, time }, hidden] = [state, hiddenTime()];
  const { ref, width } = useSize();
  const drawn = useMemo(
    () => width > 0 && lanes(run, width, { previous, hidden }),
    [run, previous, width, hidden],
  );
  const drag = (/** @type {PointerEvent} */ event) =>
    event.buttons &&
    drawn &&
    goToTime(drawn.times.timeAt(event.clientX - (ref.current?.getBoundingClientRect().left ?? 0)));
  return html`<section id="time" aria-label="Lanes">
    <div ref=${ref}>${
      drawn &&
      html`<svg id="lanes" role="img" aria-label="Nodes and roles, at ${seconds(time)}"
      viewBox="0 0 ${width} ${drawn.height}" onPointerDown=${drag} onPointerMove=${drag}
      >${drawn.drawing}${drawn.cursor(time)}</svg>`
    }</div>
    ${previous &&
      html`<p class="small">Thin lines: what would have come without the last action.</p>`}
  </section>`;
}
