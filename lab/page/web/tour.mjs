// The tour: the steps of one lab file, a click for each, and at last the run in which nobody forced quorum.

/** @import { Run, RunRequest } from "./types.js" */
import { useEffect } from "preact/hooks";
import { glyph } from "./icons.mjs";
import { Ending, Histories } from "./orders.mjs";
import { go, isStill, pause, playTo } from "./player.mjs";
import { frameAt } from "./recording.mjs";
import { openLab, play } from "./runs.mjs";
import { Stage } from "./stage.mjs";
import { data, state, update } from "./store.mjs";
import { html } from "./ui.mjs";
import { watchedScene } from "./watched.mjs";

/** Milliseconds; a report has whole microseconds. */
const ROUNDING = 0.001;

const tourText = () => data.offers?.demos.find((it) => it.name === "split-brain")?.text ?? "";

/** @type {(run: Run) => { name?: string, explain?: string, frame: number, time: number }[]} Each step with its last moment. */
function stepsOf(run) {
  const { chapters = [], report, frames } = run;
  const rows = (report?.steps ?? []).filter((it) => it.line);
  return chapters.map(({ name, explain }, place) => {
    // The orders of the last step are those of the report.
    if (place === chapters.length - 1) return { name, explain, frame: frames.length - 1, time: frames[frames.length - 1].at };
    const time = rows.findLast((it) => it.line < chapters[place + 1].line)?.until ?? 0;
    // The next step begins at the same time, in a frame of its own.
    const begun = frames.findIndex(({ at, events = [] }) => at >= time - ROUNDING && events.some((it) => it.fault || it.topic === "order"));
    const frame = Math.min(frameAt(run, time + ROUNDING), begun < 0 ? Infinity : begun - 1);
    return { name, explain, frame, time: Math.max(frames[frame].at, Math.min(time, frames[frame + 1]?.at ?? time)) };
  });
}

/** @type {(steps: { frame: number, time: number }[]) => number} */
const currentStep = (steps) => steps.findIndex((it, at) =>
  state.frame < it.frame || (state.frame === it.frame && state.time <= it.time) || at === steps.length - 1);

/** @param {number} by Goes to the end of the next step, or of the one before. */
export function stepTour(by) {
  const steps = state.run ? stepsOf(state.run) : [];
  // While a step plays, the next click ends it.
  const isPlaying = by > 0 && state.playing;
  const to = steps[currentStep(steps) + (isPlaying ? 0 : by)];
  if (!to) return;
  pause();
  if (by > 0 && !isPlaying && !isStill()) playTo(to.frame, to.time);
  else go(to.frame, to);
}

export async function openTour() {
  if (!await openLab(tourText(), { teach: false }, { isTour: true }) || !state.run) return;
  const [first] = stepsOf(state.run);
  go(first.frame, first);
}

/** @type {Map<string, Run | undefined>} By their requests; without a value while they are played. */
const played = new Map();

/** @type {(wanted: RunRequest) => Run | undefined} A run that is played once, in the background. */
export function useRun(wanted) {
  const key = JSON.stringify(wanted);
  useEffect(() => {
    if (played.has(key)) return;
    played.set(key, undefined);
    play(wanted).then((it) => ("error" in it ? played.delete(key) : (played.set(key, it), update())));
  }, [key]);
  return played.get(key);
}

/** @param {{ run: Run }} props */
export function Tour({ run }) {
  const [steps, [{ at, line }]] = [stepsOf(run), run.asks];
  const unforced = useRun({ ...state.request, acts: [{ at, offer: [line, 0] }] });
  const place = currentStep(steps);
  const isLast = place === steps.length - 1;
  const banner = html`<div><b class="accent">Step ${place + 1} of ${steps.length}</b>
      <progress class="accent" max=${steps.length} value=${place + 1} aria-hidden="true" /></div>
    <h2 aria-live="polite">${steps[place].explain}</h2>
    <button disabled=${!place} onClick=${() => stepTour(-1)}>Back</button>
    <button class="main" onClick=${() => (isLast && !state.playing ? update({ view: "start" }) : stepTour(1))}>
      ${isLast && !state.playing ? "Finish" : html`Next${glyph("right")}`}</button>`;
  return html`<${Stage} scene=${watchedScene()} banner=${banner} hasPicture=${!isLast}>${isLast ? html`<div id="endings">
    <${Ending} run=${run} time=${state.time} title="With forced quorum" about="what happened" />
    ${unforced && html`<${Ending} run=${unforced} time=${state.time} title="Without forcing" about="what would have happened" />`}</div>`
    : html`<${Histories} run=${run} time=${state.time} />`}<//>`;
}

export function TourCard() {
  const run = useRun({ lab: tourText(), acts: [] });
  const steps = run ? stepsOf(run) : [];
  return html`<section id="tour" class="card stack" aria-label="Tour"><div class="row">${glyph("fork", "accent")}<h2>Tour: split brain</h2>
      <span class="tag end">Start here</span></div>
    <p class="soft">How confirmed orders get lost. Made for a projector.</p>
    <div inert>${run && html`<${Histories} run=${run} time=${steps.at(-1)?.time} hasPrice />`}</div>
    <ol>${steps.map(({ name }, at) => html`<li class="row"><span class="count">${at + 1}</span>${name}</li>`)}</ol>
    <div class="options bottom"><button class="main" onClick=${openTour}>${glyph("start")}Start the tour</button><span class="soft">Six steps, five minutes.</span></div>
  </section>`;
}
