// The writes of a client over time: their latency, their errors, and the faults in between.

/** @import { Interval, Report, Step, View, Workload } from "./types.js" */
import { seconds } from "./text.mjs";
import { html } from "./ui.mjs";

/** The drawing in its own units: its size, the edges of the plot, and the row of errors below it. */
const [WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM, ERRORS] = [1000, 284, 62, 985, 26, 220, 230];
const ERRORS_HEIGHT = 24;
/** Room for the number of a fault. */
const LABEL_WIDTH = 20;

/** @typedef {(value: number) => number} Scale */

/** @param {number} millis */
const latency = (millis) => (millis < 1000 ? `${Number(millis.toPrecision(3))} ms` : seconds(millis, millis % 1000 ? 1 : 0));

/**
 * The powers of ten around all latencies.
 * @param {Interval[]} timeline
 */
function decades(timeline) {
  const powers = timeline.flatMap((it) => (it.latency ? [Math.log10(it.latency)] : []));
  const [low, high] = [Math.floor(Math.min(1, ...powers)), Math.ceil(Math.max(2, ...powers))];
  return Array.from({ length: high - low + 1 }, (_, at) => low + at);
}

/**
 * About ten round times.
 * @param {number} length
 */
function ticks(length) {
  const power = 10 ** Math.floor(Math.log10(Math.max(length, 1) / 10));
  const step = power * ([1, 2, 5].find((it) => length / (power * it) <= 12) ?? 10);
  return Array.from({ length: Math.floor(length / step) + 1 }, (_, at) => at * step);
}

/**
 * Faults and actions, but for single commands: they do nothing to the cluster.
 * @param {Step[]} steps
 * @param {number[]} commands
 */
const marked = (steps, commands) => steps.filter((it, at) => it.verdict !== "not-applicable" &&
  (it.step === "fault" || (it.step === "do" && !commands.includes(at))));

/** @type {(steps: Step[], x: Scale) => View} */
function marks(steps, x) {
  let free = -Infinity;
  return steps.map((step, at) => {
    const [left, kind] = [x(step.at), step.step === "fault" ? "fault" : "action"];
    const fits = left >= free;
    if (fits) free = left + LABEL_WIDTH;
    return html`<g><title>${step.step}: ${step.text}</title>
      <line class=${kind} x1=${left} x2=${left} y1=${TOP - 4} y2=${ERRORS + ERRORS_HEIGHT} />
      ${fits && html`<text class="middle ${kind}" x=${left} y=${TOP - 10}>${at + 1}</text>`}</g>`;
  });
}

/** @type {(it: Interval, x: Scale, y: Scale) => View} */
function point({ at, acknowledged, failed, lost, latency: slowest }, x, y) {
  const [left, top] = [x(at), y(slowest ?? 1)];
  const height = (ERRORS_HEIGHT * failed) / (failed + acknowledged);
  // A lost write differs in shape too, not in colour alone.
  const dot = lost ? html`<path class="lost" d="M${left - 3} ${top - 3}l6 6m0 -6l-6 6" />`
    : html`<circle class="stored" cx=${left} cy=${top} r="2" />`;
  return html`<g><title>${seconds(at, 3)}: ${acknowledged} acknowledged${
    slowest !== undefined && ` within ${latency(slowest)}`}, ${lost} lost, ${failed} failed</title>
    ${acknowledged > 0 && dot}
    ${failed > 0 && html`<rect class="error" x=${left - 1.5} y=${ERRORS + ERRORS_HEIGHT - height} width="3" height=${height} />`}</g>`;
}

/** @param {{ client: Workload, report: Report, commands: number[] }} props */
export function LatencyPlot({ client: { name, outages, writes }, report: { elapsed, steps }, commands }) {
  const timeline = writes?.timeline ?? [];
  if (!timeline.length) return undefined;
  const [powers, faults] = [decades(timeline), marked(steps, commands)];
  const x = (/** @type {number} */ time) => LEFT + (time / elapsed) * (RIGHT - LEFT);
  const y = (/** @type {number} */ millis) =>
    BOTTOM - ((Math.log10(Math.max(millis, 10 ** powers[0])) - powers[0]) / (powers.length - 1)) * (BOTTOM - TOP);
  const title = `Latency and errors of ${name}`;
  return html`<h3>${title}</h3><figure class="latency">
    <div class="scroll" role="group" aria-label=${title} tabindex="0"><svg role="img" viewBox="0 0 ${WIDTH} ${HEIGHT}"
      aria-label="${writes?.acknowledged} acknowledged and ${writes?.indeterminate} failed writes in ${seconds(elapsed)}">
      ${outages.map((it) => html`<rect class="outage" x=${x(it.at)} y=${TOP} width=${x(it.took) - LEFT}
        height=${ERRORS + ERRORS_HEIGHT - TOP}><title>no write for ${seconds(it.took, 3)}</title></rect>`)}
      ${powers.map((it) => html`<line class="grid" x1=${LEFT} x2=${RIGHT} y1=${y(10 ** it)} y2=${y(10 ** it)} />
        <text class="end" x=${LEFT - 8} y=${y(10 ** it) + 4}>${latency(10 ** it)}</text>`)}
      <line class="grid" x1=${LEFT} x2=${RIGHT} y1=${ERRORS + ERRORS_HEIGHT} y2=${ERRORS + ERRORS_HEIGHT} />
      <text class="end" x=${LEFT - 8} y=${ERRORS + 17}>errors</text>
      ${ticks(elapsed).map((it) => html`<text class="middle" x=${x(it)} y=${HEIGHT - 10}>${it / 1000} s</text>`)}
      ${marks(faults, x)}${timeline.map((it) => point(it, x, y))}
    </svg></div>
    <figcaption class="small"><p><b class="stored">●</b> acknowledged${" "}<b class="lost">✕</b> acknowledged and lost${" "}
      <b class="error">▮</b> failed or timed out${" "}<b class="outage">■</b> outage</p>
      <ol>${faults.map((it) => html`<li>${seconds(it.at)}, <i>${it.step}</i> ${it.text}</li>`)}</ol></figcaption>
  </figure>`;
}
