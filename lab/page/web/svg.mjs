// The picture and the lanes as an SVG file. `looksalive run --svg` runs this module without a
// browser, so neither it nor what it imports may use the document.

/** @import { Recording, Role, Run, View } from "./types.js" */
import { leadingRole } from "./clients.mjs";
import { caseLanes, lanes } from "./lanes.mjs";
import { layOut } from "./layout.mjs";
import { picture } from "./picture.mjs";
import { clientTime, firstFailure, frameAt, replay } from "./recording.mjs";
import { FONT, label } from "./shapes.mjs";
import { seconds } from "./text.mjs";
import { html } from "./ui.mjs";

const [WIDTH, MARGIN] = [900, 16];
/** Attributes that only the page has a use for. */
const INTERACTIVE = ["role", "tabindex", "pointer-events", "children"];

/**
 * Text as XML. That has no way to write most control characters.
 * @param {unknown} text
 */
const escaped = (text) =>
  `${text}`
    .replace(/[\p{Cc}\p{Cs}\ufffe\uffff]/gu, " ")
    .replace(/[&<>"]/g, (it) => `&#${it.charCodeAt(0)};`);

/** @type {(view: View, colours: Map<string, string>) => string} */
function markup(view, colours) {
  if (view === undefined || view === null || typeof view === "boolean") return "";
  if (Array.isArray(view)) return view.map((it) => markup(it, colours)).join("");
  if (typeof view !== "object") return escaped(view);
  const { type, props } = /** @type {import("preact").VNode} */ (view);
  const attributes = Object.entries(props)
    .filter(([name, value]) => value !== undefined && !INTERACTIVE.includes(name))
    .map(([name, value]) => ` ${name}="${escaped(colours.get(`${value}`) ?? value)}"`)
    .join("");
  const inner = markup(props.children, colours);
  return inner ? `<${type}${attributes}>${inner}</${type}>` : `<${type}${attributes}/>`;
}

/**
 * The light colours of a style sheet. Office programs know no CSS variables.
 * @type {(style: string) => Map<string, string>}
 */
const lightColours = (style) =>
  new Map(
    [...style.matchAll(/(--[\w-]+): light-dark\((#\w+)/g)].map(([, name, colour]) => [
      `var(${name})`,
      colour,
    ]),
  );

/**
 * @typedef {{ frame: number, time: number, hidden?: number, role?: Role }} Moment
 * @type {(run: Run, moment: Moment, parts: string[], style: string) => string}
 */
export function svgFile(run, { frame, time, hidden, role }, parts, style) {
  const now = run.snapshots[frame];
  const scene = { run, now, role: role ?? leadingRole({ run, now }) };
  const layout = parts.includes("picture") ? layOut(scene, WIDTH) : undefined;
  const width = Math.ceil(layout?.width ?? WIDTH);
  const history = parts.includes("lanes") ? lanes(run, width, { hidden, role: scene.role }) : undefined;
  const title = run.lab.title ?? run.lab.name;
  const about = [
    `Windows Server ${run.report?.generation ?? run.generation}`,
    `looksalive on ${run.report?.backend ?? run.backend}`,
    run.seed && `seed ${run.seed}`,
    run.report?.speed && `clocks ${run.report.speed} times faster`,
    `at ${seconds(time)}`,
  ];
  const top = 50 + (layout?.height ?? 0);
  const size = {
    width: width + 2 * MARGIN,
    height: Math.ceil(top + (history?.height ?? 0)) + 2 * MARGIN,
  };
  const file = html`<svg xmlns="http://www.w3.org/2000/svg" ...${size}
    viewBox="0 0 ${size.width} ${size.height}" font-family=${FONT}>
    <title>${title}</title><rect ...${size} fill="var(--card)" />
    <g transform="translate(${MARGIN} ${MARGIN})">
      ${label(title, 0, 9, { size: 18, bold: true, room: width })}
      ${label(about.filter(Boolean).join(" · "), 0, 30, { size: 12, fill: "var(--soft)" })}
      ${layout && html`<g id="picture" transform="translate(0 48)">
        ${picture(scene, layout, clientTime(run, frame, time))}</g>`}
      ${history && html`<g id="lanes" transform="translate(0 ${top})">
        ${history.drawing}${history.cursor(time)}</g>`}
    </g></svg>`;
  return `${markup(file, lightColours(style))}\n`;
}

/**
 * For `run --svg`: at a time, or else at the first failure or at the end of the scenario.
 * @type {(recording: Recording, style: string, at?: number) => string}
 */
export function svgOfRecording(recording, style, at) {
  const run = replay(recording);
  const end = run.frames[run.frames.length - 1].at;
  if (at !== undefined && at > end) throw `--svg-at is after its end at ${seconds(end, 3)}`;
  const steps = (run.report?.steps ?? []).filter((it) => it.line);
  const last = steps.length ? steps.reduce((last, it) => Math.max(last, it.until), 0) : end;
  const time = Math.min(end, at ?? firstFailure(run)?.at ?? last);
  // A report has whole microseconds.
  let frame = frameAt(run, time + 0.001);
  // When the scenario is over, all faults are healed at once.
  const heals = run.frames.findIndex(
    (it) => it.at >= time - 0.001 && it.events?.some(({ fault = 0 }) => fault < 0),
  );
  if (at === undefined && heals > 0) frame = Math.min(frame, heals - 1);
  return svgFile(run, { frame, time }, ["picture", "lanes"], style);
}

/**
 * For the conformance report, whose style sheet has the colours.
 * @type {(timeline: import("./lanes.mjs").Timeline) => string}
 */
export function svgOfTimeline(timeline) {
  const width = 1260;
  const { drawing, height } = caseLanes(timeline, width);
  return markup(html`<svg viewBox="0 0 ${width} ${height}"><title>The nodes and roles over time</title>${drawing}</svg>`, new Map());
}
