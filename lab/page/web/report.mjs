// The report of a run: steps with their verdicts, failovers by phase, clients, broken invariants.

/** @import { Chapter, Failover, LostWrites, ProgramFailure, Report, Run, Step, View, Workload } from "./types.js" */
import { useMemo } from "preact/hooks";
import { LatencyPlot } from "./latency.mjs";
import { goToTime } from "./player.mjs";
import { firstFailure, lostWrites } from "./recording.mjs";
import { state, update } from "./store.mjs";
import { seconds } from "./text.mjs";
import { Table, Verdict, html, linked } from "./ui.mjs";

const LOST_HEAD = ["Client", "Numbers", "#Acknowledged from, s", "#Until, s", "Lost by"];
/** Ranges of lost writes at the top of the page; the report has all. */
const LOST_AT_TOP = 3;
const PHASES = ["detection", "regroup", "quorum", "placement", "arbitration", "emulator-wait", "online", "ready"];

/** @param {number} [millis] */
const number = (millis) => (millis === undefined ? "never" : (millis / 1000).toFixed(3));

/** @type {(title: string, head: string[], rows: View[], legend?: View) => View} */
const part = (title, head, rows, legend) => rows.length > 0 &&
  html`<h3>${title}</h3>${legend}<${Table} label=${title} head=${head} rows=${rows} />`;

/**
 * The targets that a fault has hit; its detail names the others.
 * @type {(step: Step) => View[]}
 */
const hits = ({ targets = [] }) =>
  targets.filter((it) => it.hit).map((it) => html`<p>${it.name} was hit: ${it.observed}</p>`);

/** @type {(steps: Step[], chapters: Chapter[]) => View[]} */
function stepRows(steps, chapters) {
  const chapterOf = (/** @type {Step | undefined} */ step) =>
    step && chapters.findLast((it) => it.file === step.file && it.line <= step.line);
  return steps.flatMap((step, at) => {
    const chapter = chapterOf(step);
    const isNew = chapter !== chapterOf(steps[at - 1]) && (chapter?.name || chapter?.explain);
    const row = [html`<${Verdict} is=${step.verdict} />`,
      html`<i>${step.step}</i> ${step.text}${hits(step)}${step.detail && html`<p>${step.detail}</p>`}`,
      number(step.at), number(step.until - step.at), step.line ? `${step.file ?? ""} line ${step.line}` : "by hand"];
    const head = html`<tr class="chapter"><td colspan="5"><b>${chapter?.name}</b><p>${linked(chapter?.explain ?? "")}</p></td></tr>`;
    return isNew ? [head, row] : [row];
  });
}

/** @type {(failover: Failover, longest: number) => View[]} */
function failoverRow({ group, from, to, cause, at, total, phases, predicted }, longest) {
  const bar = PHASES.filter((it) => phases[it]).map((it) => html`<span class="phase ${it}"
    style=${{ width: `${((100 * phases[it]) / longest).toFixed(2)}%` }} title="${it} ${seconds(phases[it], 3)}" />`);
  const text = PHASES.filter((it) => phases[it] >= 50).map((it) => `${it} ${seconds(phases[it])}`).join(", ");
  return [group, `${from} → ${to}, ${cause}`, number(at), number(total), html`<div class="phases">${bar}
    <p class="small">${text}${predicted && `. Windows has no such wait: ${seconds(predicted)} without it`}</p></div>`];
}

/** @param {Failover[]} all */
function failovers(all) {
  const longest = Math.max(1, ...all.map((it) => it.total ?? PHASES.reduce((sum, phase) => sum + (it.phases[phase] ?? 0), 0)));
  const legend = html`<p class="legend">${PHASES.map((it) => html`<span class="phase ${it}" /> ${it} `)}</p>`;
  return part("Failovers", ["Role", "From, to", "#Begun, s", "#Took, s", "Phases"], all.map((it) => failoverRow(it, longest)), legend);
}

/** @param {LostWrites} lost */
function lostBy({ failover, next_fault: cause, last_seen: seen, first_missed: missed }) {
  if (!failover && missed) return `no failover or restart between ${seconds(seen ?? 0, 3)} and ${seconds(missed, 3)}`;
  if (!failover) return "no failover or restart followed";
  const { group, from, to, at } = failover;
  return html`${from === to ? `restart of ${group} on ${to}` : `failover of ${group}, ${from} → ${to},`} at ${seconds(at, 3)}
    ${cause && html`<p>after ${cause.text} (${cause.place})</p>`}`;
}

/** @param {ProgramFailure} failure */
const programRow = ({ resource, node, at, count, what, output }) => [`${resource} on ${node}`,
  html`${what}${output.length > 0 && html`<pre class="output">${output.join("\n")}</pre>`}`, number(at), count];

/** @param {Report} report */
const lostRows = (report) => lostWrites(report).map(({ client, lost: it }) => [client,
  it.count > 1 ? `${it.first}–${it.last}` : it.first, number(it.acknowledged_from), number(it.acknowledged_until),
  lostBy(it)]);

/** @type {(report: Report, commands: number[]) => unknown[]} */
function clients(report, commands) {
  const all = report.workloads ?? [];
  const outages = all.map((it) => [it.name, `${it.from} → ${it.target} (${it.kind})`, it.outages.length,
    it.answered ? it.longest_outage_s.toFixed(3) : "never answered"]);
  const writes = all.flatMap(({ name, writes: it }) => (it ? [[html`${name}<p>${it.inconclusive}</p>`,
    ...[it.acknowledged, it.lost, it.indeterminate].map((count) => count ?? "unknown")]] : []));
  const anomalies = all.flatMap(({ name, writes: own }) => (own?.anomalies ?? []).map((it) =>
    [name, it.fails ? it.rule : "allowed", it.what, number(it.at)]));
  return [
    part("Clients", ["Client", "Target", "#Outages", "#Longest, s"], outages),
    part("Writes", ["Client", "#Acknowledged", "#Lost", "#Indeterminate"], writes),
    all.map((client) => html`<${LatencyPlot} client=${client} report=${report} commands=${commands} />`),
    part("Lost writes", LOST_HEAD, lostRows(report)),
    part("Wrong reads", ["Client", "Rule", "What", "#First, s"], anomalies),
  ];
}

/** @param {Report} report */
function skipped({ skipped_expectations: count, steps }) {
  return count > 0 && `, ${count} of ${steps.filter((it) => it.step === "expect").length} expectations skipped`;
}

/** @param {{ report: Report, chapters?: Chapter[], commands?: number[] }} props */
export const RunReport = ({ report, chapters = [], commands = [] }) => useMemo(() => html`
  <section id="report" aria-labelledby="report-title" tabindex="0">
    <h2 id="report-title">Report <${Verdict} is=${report.verdict} />${skipped(report)}</h2>
    ${report.why && html`<p>Inconclusive: ${report.why}</p>`}
    ${report.lab_errors?.map((it) => html`<p class="bad">Lab error: ${it}</p>`)}
    ${report.not_tested && html`<p>Not tested: ${report.not_tested}</p>`}
    ${report.short_timers?.map((it) => html`<p>Short timer: ${it.what}</p>`)}
    ${report.properties_without_effect?.map((it) => html`<p>Not emulated: ${it.what}</p>`)}
    ${report.violations.map((it) => html`<p class="bad">
      ✕ Invariant ${it.invariant} broken at ${seconds(it.at_us / 1000, 3)}: ${it.what} (${it.clause})</p>`)}
    ${part("Findings", ["Two owners at once", "#Begun, s", "#Took, s"],
      report.findings.map((it) => [it.text, number(it.at), number(it.took)]))}
    ${part("Failures of programs", ["Program", "What happened, and its last output", "#First, s", "#Times"],
      (report.program_failures ?? []).map(programRow))}
    ${part("Steps", ["Verdict", "Step", "#Begun, s", "#Took, s", "Where"], stepRows(report.steps, chapters))}
    ${failovers(report.failovers)}
    ${clients(report, commands)}
    ${part("Exempted overlaps", ["Invariant", "What", "Reason", "#Begun, s", "#Took, s"],
      report.exempted_overlaps.map((it) => [it.invariant, it.what, it.reason, number(it.at), number(it.took)]))}
    ${part("Not checked", ["Invariant", "Why"], report.unchecked_invariants.map((it) => [it.invariant, it.why]))}
    ${report.closing?.map((it) => html`<p class="closing">${it}</p>`)}
  </section>`, [report]);

/**
 * The verdict of a run that did not pass, for the top of the page.
 * @param {{ run: Run }} props
 */
export function VerdictBanner({ run }) {
  const [{ report }, failure] = [run, firstFailure(run)];
  const program = report?.program_failures?.findLast((it) => it.at <= (failure?.at ?? Infinity));
  const lost = report ? lostRows(report).slice(0, LOST_AT_TOP) : [];
  return report && report.verdict !== "passed" && html`<section id="verdict" class=${report.verdict} aria-label="Verdict">
    <p><${Verdict} is=${report.verdict} />${skipped(report)} ${failure?.text ?? report.why}
      ${program && html`<samp>${program.resource} on ${program.node} ${program.what}${
        program.output.length > 0 && `: ${program.output.at(-1)}`}</samp>`}</p>
    ${failure && html`<button onClick=${() => goToTime(failure.at)}>Show that moment</button>`}
    ${!state.draft && html`<button onClick=${() => update({ list: "report" })}>To the report</button>`}
    ${lost.length > 0 && html`<${Table} label="First lost writes" head=${LOST_HEAD} rows=${lost} />`}
  </section>`;
}
