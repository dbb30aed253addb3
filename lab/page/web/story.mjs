// The sentence of the moment, and the controls that move through time.

/** @import { Run, Sentence } from "./types.js" */
import { useMemo } from "preact/hooks";
import { canSimulate } from "./backend.mjs";
import { SPEEDS, goToTime, hiddenAfter, step, toggle } from "./player.mjs";
import { firstDifference } from "./recording.mjs";
import { canUndo, extend, openLab, undo } from "./runs.mjs";
import { data, state, update } from "./store.mjs";
import { brief, listed, seconds } from "./text.mjs";
import { find, html, valueOf } from "./ui.mjs";

/** @param {{ run: Run }} props */
export function Story({ run: { sentences, members } }) {
  const current = sentences[state.sentence];
  const before = sentences.slice(0, Math.max(0, state.sentence)).filter((it) => it.matters).slice(data.live ? -6 : -2);
  const { why, names, id, ids = id ? [id] : [] } = current?.event ?? {};
  const text = (/** @type {Sentence} */ { event, also }) => brief(event.say ?? "") +
    (also.length ? ` The same for ${listed(members.filter((it) => also.includes(it)))}.` : "");
  return html`<section id="story" class=${current?.event.topic} aria-label="What happens" tabindex="-1">
    <div id="before">${before.map((it) => html`<p>${text(it)}</p>`)}</div>
    <div aria-live="polite">
      <p class="say">${current ? text(current) : "The machines start."}</p>
      <p class="why">${why ?? names}${ids.length > 0 && html` <span class="ids">Event ${ids.join(", ")}</span>`}</p>
      ${current?.waits?.map((it) => html`<p class="waited">${it.say}</p>`)}
    </div>
  </section>`;
}

/** @type {(key: string, title: string, text: string, onClick: () => unknown, kind?: string) => unknown} */
const button = (key, title, text, onClick, kind) =>
  html`<button key=${key} class=${kind} data-key=${key} title=${title} onClick=${() => onClick()}>${text}</button>`;

const speedControl = () => html`<select key="speed" id="speed" aria-label="Speed of playing"
  title="Speed of playing (+ and -)" value=${state.speed}
  onChange=${(/** @type {Event} */ event) => update({ speed: Number(valueOf(event)) })}>
  ${SPEEDS.map((it) => html`<option value=${it}>${it}×</option>`)}</select>`;

/** @param {{ run: Run }} props */
function Controls({ run }) {
  const { request, previous, teach, playing, time, frame, draft } = state;
  const difference = useMemo(() => previous && firstDifference(run, previous, request.acts.at(-1)?.at ?? 0), [run, previous]);
  const isLesson = data.teach && !draft && data.labs.some((it) => it.text === run.lab.text);
  return [
    button("back", "Back to what mattered last (←)", "Back", () => step(-1)),
    button("play", "Play or stop (space)", playing ? "■ Stop" : "▶ Play", toggle, "main"),
    button("next", "On to what matters next (→)", "Next", () => step(1)),
    button("second", "One second on (.)", "+ 1 s", () => goToTime(time + 1000)),
    speedControl(),
    html`<span key="clock" class="clock">${seconds(time, 3)}</span>`,
    canSimulate && !teach && button("more", "Let another minute pass at the end", "+ 1 min", extend),
    canUndo() && button("undo", "Undo the last action (u)", "↶ Undo", undo),
    difference !== undefined && button("difference", "Where the run first went another way (d)", "First difference",
      () => goToTime(difference)),
    isLesson && !teach && button("lesson", "To the questions", "Back to the lesson", () => openLab(run.lab.text)),
    frame === hiddenAfter() && button("question", "To the question", "Answer to go on", () => find("#ask")?.focus()),
  ];
}

/** @param {{ run: Run }} props */
export const Transport = ({ run }) => html`<section id="transport" aria-label="Time">${data.live
  ? html`<b class=${state.ended ? "bad" : "good"}>${state.ended ? "✕ Ended" : "● Live"}</b>
    <span class="clock">${seconds(state.time, 0)}</span>`
  : html`<${Controls} run=${run} />`}</section>`;
