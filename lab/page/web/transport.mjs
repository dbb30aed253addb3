// The bar at the bottom: the controls that move through time, and the lanes.

/** @import { Run, View } from "./types.js" */
import { useMemo, useState } from "preact/hooks";
import { canUndo, undo, wait } from "./actions.mjs";
import { canSimulate } from "./backend.mjs";
import { glyph } from "./icons.mjs";
import { openLesson } from "./lesson.mjs";
import { SPEEDS, go, goToTime, hiddenAfter, pause, step, toggle } from "./player.mjs";
import { firstDifference } from "./recording.mjs";
import { Scrubber } from "./scrubber.mjs";
import { data, state, update } from "./store.mjs";
import { clock } from "./text.mjs";
import { find, html, valueOf } from "./ui.mjs";

/** @type {(key: string, title: string, content: View, onClick: () => unknown, kind?: string) => View} */
const button = (key, title, content, onClick, kind) => html`<button key=${key} class=${kind} data-key=${key} title=${title}
  aria-label=${typeof content === "string" ? undefined : title} onClick=${() => onClick()}>${content}</button>`;

/** @type {(run: Run) => string} */
function mode({ frames }) {
  if (data.live) return "Live";
  if (state.playing) return "Playing";
  return state.request.acts.length ? (state.frame === frames.length - 1 ? "Now" : "Rewound") : "Paused";
}

/** @type {(run: Run) => View} */
const watch = (run) => html`<div class="clock"><time>${clock(state.time)}</time><small>${mode(run)}</small></div>`;

/** @type {(run: Run) => View} */
const controls = (run) => html`
  ${button("first", "To the beginning (Home)", glyph("rewind"), () => (pause(), go(0)), "quiet")}
  ${button("back", "Back to what mattered last (←)", glyph("back"), () => step(-1), "quiet")}
  ${button("play", state.playing ? "Stop (space)" : "Play (space)", glyph(state.playing ? "pause" : "start"), toggle, "main")}
  ${button("next", "On to what matters next (→)", glyph("next"), () => step(1), "quiet")}
  ${button("last", "Skip to the end (End)", glyph("skip"), () => (pause(), go(Infinity)), "quiet")}
  ${watch(run)}
  <select id="speed" aria-label="Speed of playing" title="Speed of playing (+ and -)" value=${state.speed}
    onChange=${(/** @type {Event} */ event) => update({ speed: Number(valueOf(event)) })}>
    ${SPEEDS.map((it) => html`<option value=${it}>${it}×</option>`)}</select>`;

/** @param {{ run: Run, hasUndo: boolean }} props */
function More({ run, hasUndo }) {
  const { request, previous, teach, frame, draft } = state;
  const difference = useMemo(() => previous && firstDifference(run, previous, run.outcomes.at(-1)?.at ?? 0), [run, previous]);
  const isLesson = data.teach && !draft && data.labs.some((it) => it.text === run.lab.text);
  return html`<div class="more">${[
    canSimulate && !teach && button("more", "Let another minute pass at the end", "+ 1 min", () => wait(60)),
    canSimulate && request.acts.length > 0 && button("much", "Let ten minutes pass at the end", "+ 10 min", () => wait(600)),
    hasUndo && canUndo() && button("undo", "Undo the last action (u)", "Undo", undo),
    difference !== undefined && button("difference", "Where the run first went another way (d)", "First difference",
      () => (pause(), goToTime(difference))),
    isLesson && !teach && button("lesson", "To the questions", "Back to the lesson", () => openLesson(run.lab.text)),
    frame === hiddenAfter() && button("question", "To the question", "Answer to go on", () => find("#ask")?.focus()),
  ]}</div>`;
}

/** @param {{ run: Run, lanes: number, hasUndo: boolean }} props So many `lanes` are shown until all are asked for. */
export function Transport({ run, lanes, hasUndo }) {
  const [showsAll, setShowsAll] = useState(false);
  return html`<section id="transport" aria-label="Time">${data.live ? watch(run) : controls(run)}
    ${lanes > 0 && html`<${Scrubber} run=${run} few=${showsAll ? undefined : lanes} />
      ${button("lanes", showsAll ? "Show fewer lanes" : "Show all lanes", glyph(showsAll ? "down" : "up"), () => setShowsAll(!showsAll), "quiet")}`}
    ${!data.live && !state.isTour && html`<${More} run=${run} hasUndo=${hasUndo} />`}</section>`;
}
