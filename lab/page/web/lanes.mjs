// Clients, nodes and roles over time, as SVG elements for the page and for files. Thin under each lane is
// what would have come without the last action.

/** @import { Axis } from "./axis.mjs" */
/** @import { Frame, Health, Period, Role, Run, Selection, Snapshot, View } from "./types.js" */
import { axis, axisOver } from "./axis.mjs";
import { NAMED_MAX, everyClientOf, laneOf } from "./clients.mjs";
import { nodeSummary, roleStatus } from "./health.mjs";
import { histories, lostWrites } from "./recording.mjs";
import { background, icon, ink, label, path, rectangle, round, textWidth } from "./shapes.mjs";
import { brief, clock, duration, grouped, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/**
 * A lane shows the history of `shown`, which stands for all of `names`. The value of a period is
 * `HEALTH TEXT`. The lane of a client brings its periods.
 * @typedef {{ kind: "nodes" | "groups" | "clients", names: string[], shown: string, periods?: Omit<Period, "frame">[] }} Row
 */

/** With more nodes, or more roles, those with the same history share a lane. */
const SEPARATE_MAX = 8;
const ROWS_MAX = 100;
const SOFT = "var(--soft)";

const VALUES = {
  nodes(/** @type {Snapshot} */ now, /** @type {string} */ name) {
    const { health, word } = nodeSummary(now, name);
    return now.cluster.members.includes(name) ? `${health} ${word}` : "";
  },
  groups(/** @type {Snapshot} */ now, /** @type {string} */ name) {
    const [role, { health, word }] = [now.groups[name], roleStatus(now, name)];
    if (!role) return "";
    if (role.owners) return `${health} ${word}: ${listed(role.owners)}`;
    return `${health} ${health === "good" ? role.owner : word}`;
  },
};

/** @type {WeakMap<Run, Map<string, string[]>>} */
const knownNames = new WeakMap();

/** @type {(run: Run) => Map<string, string[]>} For each name of a role all names that it has had, its last one first. */
function namesOfRoles(run) {
  const all = knownNames.get(run) ??
    new Map(grouped(run.topology.groups, (it) => it.id).map((own) => own.map((it) => it.name)).flatMap((names) => names.map((it) => [it, names])));
  knownNames.set(run, all);
  return all;
}

/** @type {(run: Run, row: Omit<Row, "names">) => Omit<Period, "frame">[]} */
function periodsOf(run, { kind, shown, periods = [] }) {
  if (kind === "clients") return periods;
  const [all, names] = [histories(run, kind, VALUES[kind]), (kind === "groups" && namesOfRoles(run).get(shown)) || [shown]];
  return names.length > 1 ? names.flatMap((it) => all.get(it) ?? []).filter((it) => it.value).sort((a, b) => a.from - b.from) : all.get(shown) ?? [];
}

/** @type {(run: Run, role: Role | undefined, hidden: number) => Row[]} */
const clientRows = (run, role, hidden) => (role ? everyClientOf(run, role) : []).map((client) => {
  const [name, start] = [client.name ?? (client.machine ? `Client, ${client.machine}` : "Client"), run.frames[0].at];
  const periods = laneOf(client, run.frames.at(-1)?.at ?? 0, hidden).filter((it) => it.to >= start);
  return { kind: /** @type {const} */ ("clients"), names: [name], shown: name, periods };
}).filter((it) => (it.periods[0]?.from ?? Infinity) <= hidden);

/** @type {(run: Run, kind: Row["kind"], names: string[]) => Row[]} */
function rowsOf(run, kind, names) {
  if (names.length <= SEPARATE_MAX) return names.map((it) => ({ kind, names: [it], shown: it }));
  const all = names.map((shown) => {
    const periods = periodsOf(run, { kind, shown });
    const start = periods.findIndex((it) => it.value.startsWith("good"));
    const later = periods
      .slice(start + 1)
      .filter((it) => it.to - it.from >= 1000 || it.value.startsWith("good"));
    const key = later.map((it) => `${it.value.split(" ")[0]} ${Math.round(it.from / 5000)}`).join();
    return { shown, key, started: periods[start]?.from ?? 0 };
  });
  return grouped(all, (it) => it.key).map((alike) => ({
    kind,
    names: alike.map((it) => it.shown),
    shown: alike.reduce((last, it) => (it.started > last.started ? it : last)).shown,
  }));
}

/** @type {(period: Omit<Period, "frame">, row: Row, times: Axis, y: number, height: number) => View} */
function bar({ value, from, to }, row, { x, breaks }, y, height) {
  const health = /** @type {Health} */ (value.slice(0, value.indexOf(" ")));
  const isOwner = health === "good" && row.kind === "groups";
  const text = isOwner && row.names.length > 1 ? "Online" : value.slice(health.length + 1);
  const box = { x: x(from), y, width: Math.max(1, x(to) - x(from)), height };
  if (height < 8) return rectangle(box, { class: "pale", fill: ink(health), opacity: 0.55 });
  const edges = [
    from,
    ...breaks.filter((it) => from < it.from && it.to < to).flatMap((it) => [it.from, it.to]),
    to,
  ].map(x);
  /**
   * Where the first piece between breaks begins that is so wide.
   * @type {(width: number) => number | undefined}
   */
  const piece = (width) => edges.find((it, at) => at % 2 === 0 && edges[at + 1] - it >= width);
  const textAt = piece(textWidth(text, 12) + 22);
  const iconAt = textAt ?? piece(18);
  return html`<g class="lane" data-health=${health}><title>${text}, ${duration(to - from)}</title>
    ${rectangle(box, {
      rx: 3,
      fill: box.width >= 18 || health === "good" ? background(health) : ink(health),
      stroke: "var(--card)",
    })}
    ${iconAt && icon(health, iconAt + 3, y + height / 2, 12)}
    ${textAt && label(text, textAt + 19, y + height / 2, { size: 12, fill: ink(health) })}</g>`;
}

/**
 * Where something breaks or is healed.
 * @typedef {{ at: number, text: string, kind: "fault" | "heal" | "step" }} Mark
 * @type {(frames: Frame[]) => Mark[]}
 */
const faultsOf = (frames) => frames.flatMap(({ at, events = [], wounds }) => {
  const faults = events.filter((it) => it.fault);
  if (!faults.length) return [];
  if ((faults[0].fault ?? 0) < 0) return /** @type {Mark} */ ({ at, text: "✓ healed", kind: "heal" });
  // A partition is made of many cuts.
  if (wounds?.sides && faults.length > 1) return /** @type {Mark} */ ({ at, text: `✕ cut: ${wounds.sides.map(listed).join(" | ")}`, kind: "fault" });
  const [first, more] = [brief(faults[0].harm ?? faults[0].text), new Set(faults.map((it) => it.text)).size - 1];
  return /** @type {Mark} */ ({ at, text: `✕ ${first}${more ? ` and ${more} more` : ""}`, kind: "fault" });
});

/**
 * Lines across all lanes, with as many labels as fit.
 * @type {(all: Mark[], x: Axis["x"], bottom: number, width: number) => View}
 */
function marks(all, x, bottom, width) {
  let free = -Infinity;
  return all.map(({ at, text, kind }) => {
    const [fill, room] = [{ fault: ink("bad"), heal: ink("good"), step: "var(--main)" }[kind], Math.min(textWidth(text, 12), width)];
    const left = Math.min(x(at) + 10, width - room);
    const fits = left >= free;
    if (fits) free = left + room + 8;
    return html`<g class=${kind}><title>${text}</title>
      <path d=${path([
        [x(at), 15],
        [x(at), bottom],
      ])} stroke=${fill} stroke-width="1.5"
        stroke-dasharray=${kind === "fault" ? undefined : "5 3"} />
      ${fits && label([text, text.slice(0, 1)], left, 8, { size: 12, fill, room })}</g>`;
  });
}

/**
 * Marks the times in which the lost writes were acknowledged, across all lanes.
 * @type {(run: Run, x: Axis["x"], top: number, bottom: number) => View[]}
 */
function lossMarks(run, x, top, bottom) {
  let free = -Infinity;
  return lostWrites(run.report).map(({ client, lost }) => {
    const [left, text] = [x(lost.acknowledged_from), `✕ ${lost.count} lost`];
    const box = { x: left, y: top, width: Math.max(3, x(lost.acknowledged_until) - left), height: bottom - top };
    const fits = left >= free;
    if (fits) free = left + textWidth(text, 12) + 8;
    return html`<g class="loss"><title>${client}: ${text}, from ${lost.first} to ${lost.last}</title>
      ${rectangle(box, { fill: ink("bad"), opacity: 0.45 })}
      ${fits && label(text, left, bottom + 28, { size: 12, fill: ink("bad") })}</g>`;
  });
}

/** @type {(times: Axis, top: number, bottom: number, width: number, isShort: boolean) => View} */
function scale({ x, ticks, breaks, start, end }, top, bottom, width, isShort) {
  /**
   * Leaves out what would overlap.
   * @type {(y: number) => (text: string, middle: number) => View}
   */
  const line = (y) => {
    let free = -Infinity;
    return (text, middle) => {
      const half = textWidth(text, 11) / 2;
      const at = Math.min(middle, width - half);
      if (at - half < free) return undefined;
      free = at + half + 6;
      return label(text, at, y, { size: 11, anchor: "middle", fill: SOFT });
    };
  };
  const [tickLabel, breakLabel] = [line(bottom + 13), line(bottom + 28)];
  const zigzag = (/** @type {number} */ left) =>
    path(
      Array.from({ length: Math.ceil((bottom - top) / 6) + 2 }, (_, at) => [
        left + (at % 2 ? 2 : -2),
        top + at * 6,
      ]),
    );
  return html`<g class="axis"><path d=${path([
    [x(start), bottom],
    [x(end), bottom],
  ])} stroke=${SOFT} />
    ${ticks.map(
      (it) => html`<g class="tick" data-time=${it} data-x=${round(x(it))}>
      <path d=${path([
        [x(it), bottom],
        [x(it), bottom + 6],
      ])} stroke=${SOFT} />${tickLabel(`${clock(it)}${Math.round(it) % 1000 ? `.${Math.round(it / 100) % 10}` : ""}`, x(it))}</g>`,
    )}
    ${breaks.map(
      ({ from, to }) => html`<g class="break" fill="none">
      <path d=${zigzag((x(from) + x(to)) / 2)} stroke=${SOFT} stroke-width="8" />
      <path d=${zigzag((x(from) + x(to)) / 2)} stroke="var(--card)" stroke-width="6" />
      ${isShort ? html`<title>${duration(to - from)} skipped</title>` : breakLabel(`${duration(to - from)} skipped`, (x(from) + x(to)) / 2)}</g>`,
    )}</g>`;
}

/** @type {(row: Row, room: number) => string} */
function rowTitle({ kind, names }, room) {
  const fits = names.length === 1 || textWidth(listed(names), 11, true) <= room;
  return fits ? listed(names) : `${names.length} ${kind === "nodes" ? "nodes" : "roles"}`;
}

/** @type {(run: Run, row: Row, selected?: Selection) => boolean} */
const isSelected = (run, { kind, names }, { kind: own, name } = { kind: "", name: "" }) =>
  `${own}s` === kind && names.includes((kind === "groups" && namesOfRoles(run).get(name)?.[0]) || name);

/**
 * The lanes that tell most, in their order: that of the selected object, then those with the most
 * trouble after they were first healthy.
 * @type {(run: Run, rows: Row[], count: number, hidden: number, selected?: Selection) => Row[]}
 */
function mostTelling(run, rows, count, hidden, selected) {
  const weight = (/** @type {Row} */ row) => {
    const periods = periodsOf(run, row).filter((it) => it.value && it.from <= hidden);
    const later = periods.slice(run.report ? Math.max(0, periods.findIndex((it) => it.value.startsWith("good"))) : 0);
    const isCore = row.kind === "groups" && run.topology.groups.find((it) => it.name === row.shown)?.core;
    return (isSelected(run, row, selected) ? 6 : 0) + (isCore ? -3 : 0) + (later.some((it) => it.value.startsWith("bad")) ? 2 : Number(later.length > 1));
  };
  const chosen = rows.map((row) => ({ row, weight: weight(row) })).sort((a, b) => b.weight - a.weight).slice(0, Math.max(0, count));
  return rows.filter((it) => chosen.some(({ row }) => row === it));
}

/** @type {(actions: number[], x: Axis["x"]) => View} The number of each action at its time, where there is room. */
const actionMarks = (actions, x) => actions.map((at, place) => (place + 1 === actions.length || x(actions[place + 1]) - x(at) > 12) && html`
  <g class="action"><circle cx=${round(x(at))} cy="8" r="8" fill="var(--main)" />
    ${label(`${place + 1}`, x(at), 8, { size: 11, bold: true, anchor: "middle", fill: "var(--card)" })}</g>`);

/**
 * All that does not move with the clock. What comes after the time `hidden` is covered. With `few`,
 * only so many lanes are drawn, and fewer besides those of the clients of `role`. `actions` are the
 * times of the reader's actions. If `isPlain`, no time is skipped, and no loss is foretold.
 * @type {(run: Run, width: number, more?: { previous?: Run, hidden?: number, few?: number, selected?: Selection, role?: Role, actions?: number[], isPlain?: boolean }) =>
 *   { drawing: View, height: number, times: Axis, cursor: (time: number) => View }}
 */
export function lanes(run, width, { previous, hidden = Infinity, few, selected, role, actions = [], isPlain } = {}) {
  const [own, core] = [false, true].map((is) =>
    run.topology.groups.filter((it) => it.core === is && namesOfRoles(run).get(it.name)?.[0] === it.name).map((it) => it.name),
  );
  const all = [
    ...rowsOf(run, "nodes", run.members),
    ...rowsOf(run, "groups", own),
    ...rowsOf(run, "groups", core),
  ];
  const clients = clientRows(run, role, hidden).slice(0, few ? NAMED_MAX : SEPARATE_MAX);
  const rows = [...clients, ...(few ? mostTelling(run, all, few - clients.length, hidden, selected) : all.slice(0, ROWS_MAX))];
  const titles = rows.map((it) => (it.names.length > 1 ? 0 : textWidth(it.shown, 11, true) + 9));
  const [top, left, pitch] = [
    20,
    Math.max(width < 600 || few ? 76 : 124, Math.min(width / 4, Math.max(...titles))),
    (rows.length > 16 || few ? 18 : 23) + (previous ? 4 : 0),
  ];
  const [bottom, times] = [
    top + rows.length * pitch + 2,
    axis(previous ? [run, previous] : [run], left, width - 10, isPlain),
  ];
  const { x } = times;
  const losses = hidden < Infinity || isPlain ? [] : lossMarks(run, x, top - 2, bottom);
  const height = bottom + ((!few && (times.breaks.length || all.length > ROWS_MAX)) || losses.length ? 36 : 20);
  const bars = (
    /** @type {Run} */ of,
    /** @type {Row} */ row,
    /** @type {number} */ y,
    /** @type {number} */ size,
  ) =>
    periodsOf(of, row).map((it, at, own) => it.value && it.from <= hidden &&
      bar({ ...it, to: Math.min(at === own.length - 1 && !of.report ? times.end : it.to, hidden) }, row, times, y, size));
  const lane = (/** @type {Row} */ row, /** @type {number} */ at) => {
    const [y, size] = [top + at * pitch, pitch - (previous ? 6 : 2)];
    return html`<g class="row ${row.kind}"><title>${listed(row.names)}</title>
      ${label(rowTitle(row, left - 8), left - 8, y + size / 2,
        { size: 12, bold: true, anchor: "end", room: left - 8, fill: isSelected(run, row, selected) ? "var(--main)" : undefined })}
      ${bars(run, row, y, size)}${previous && !row.periods && bars(previous, row, y + size + 1, 3)}</g>`;
  };
  const veil = { x: x(hidden), y: top - 2, width: width - x(hidden), height: bottom - top };
  const drawing = html`<g>${rows.map(lane)}${scale(times, top - 2, bottom, width, Boolean(few))}${losses}
    ${marks(faultsOf(run.frames.filter((it) => it.at < hidden)), x, bottom, width)}
    ${actionMarks(actions, x)}${!few && all.length > ROWS_MAX &&
      label(`${all.length - ROWS_MAX} more lanes`, 0, bottom + 28, { size: 11, fill: SOFT })}
    ${
      hidden < Infinity && [
        rectangle(veil, { class: "veil", fill: "var(--glow)" }),
        label(["after your answer", ""], veil.x + 10, top + 10, {
          size: 12,
          fill: SOFT,
          room: veil.width - 10,
        }),
      ]
    }</g>`;
  const cursor = (/** @type {number} */ time) => html`<g class="now" fill="var(--text)">
    ${rectangle({ x: x(time) - 1, y: top - 4, width: 2, height: bottom - top + 4 }, {})}
    <circle cx=${round(x(time))} cy=${bottom} r="5" /></g>`;
  return { drawing, height, times, cursor };
}

/**
 * The history of a conformance case, as `conformance::Timeline` records it.
 * @typedef {object} Timeline
 * @property {{ name: string, periods: { from: number, health: Health, text: string }[] }[]} lanes
 * @property {{ at: number, text: string, is_fault: boolean }[]} steps
 * @property {[number, number]} [expected] when something was due that came at another time
 * @property {number} end
 */

/** @type {(timeline: Timeline, width: number) => { drawing: View, height: number }} */
export function caseLanes({ lanes, steps, expected, end: last }, width) {
  const [top, left, pitch] = [20, 124, 23];
  const [bottom, end] = [top + lanes.length * pitch + 2, Math.max(1, last + last / 20, expected?.[0] ?? 0)];
  const changes = [...steps.map((it) => it.at), ...lanes.flatMap((it) => it.periods.map(({ from }) => from)), ...(expected ?? [])];
  const busy = changes.filter((it) => it <= last).map((at) => ({ from: at, to: at }));
  const times = axisOver(busy, { start: 0, last, end }, left, width - 10);
  const lane = (/** @type {Timeline["lanes"][0]} */ { name, periods }, /** @type {number} */ place) => {
    const [y, size] = [top + place * pitch, pitch - 2];
    const bars = periods.map(({ from, health, text }, at) =>
      bar({ value: `${health} ${text}`, from, to: periods[at + 1]?.from ?? end }, { kind: "nodes", names: [name], shown: name }, times, y, size));
    return html`<g class="row">${label(name, left - 8, y + size / 2, { size: 12, bold: true, anchor: "end", room: left - 8 })}${bars}</g>`;
  };
  const due = expected && { x: times.x(expected[0]), y: top - 2, width: times.x(expected[1]) - times.x(expected[0]), height: bottom - top + 2 };
  /** @type {Mark[]} */
  const done = steps.map(({ at, text, is_fault }) => (is_fault ? { at, text: `✕ ${text}`, kind: "fault" } : { at, text, kind: "step" }));
  const drawing = html`<g>${lanes.map(lane)}${scale(times, top - 2, bottom, width, false)}${marks(done, times.x, bottom, width)}
    ${due && [
      rectangle(due, { fill: "none", stroke: ink("good"), "stroke-width": 1.5, "stroke-dasharray": "4 3" }),
      label("expected here", Math.min(due.x, width - 90), bottom + (times.breaks.length ? 43 : 28), { size: 12, fill: ink("good") }),
    ]}</g>`;
  return { drawing, height: bottom + 21 + (times.breaks.length ? 15 : 0) + (due ? 15 : 0) };
}
