// The tables of a report: steps with their verdicts, failovers by phase, clients, broken rules.

const PHASES = [
  "detection", "regroup", "quorum", "placement", "arbitration", "emulator-wait", "online",
];
const SIGNS = { passed: "✓", failed: "✕", inconclusive: "?", "not-applicable": "–" };

const table = (head, rows) => el("div", { class: "scroll" }, el("table", {},
  el("tr", {}, head.map((it) => el("th", { scope: "col", class: /, s$|^(Outages|Acknowledged|Lost|Indeterminate)$/.test(it) && "number" }, it))), rows));
const number = (millis) =>
  el("td", { class: "number" }, millis === undefined ? "never" : (millis / 1000).toFixed(3));
const verdict = (word) =>
  el("b", { class: `verdict ${word}` }, `${SIGNS[word]} ${word.replace("-", " ")}`);

function drawReport(film) {
  const { report, chapters = [] } = film;
  let open;
  const steps = report.steps.flatMap((step) => {
    const begins = (it) => it.file === step.file && it.line <= step.line;
    const chapter = chapters.findLast(begins);
    const head = chapter !== open && chapter && (chapter.name || chapter.explain);
    open = chapter;
    const place = `${step.file ? `${step.file} ` : ""}line ${step.line}`;
    return [
      head && el("tr", { class: "chapter" }, el("th", { colspan: 5 }, chapter.name ?? "",
        chapter.explain && el("p", {}, linked(chapter.explain)))),
      el("tr", {}, el("td", {}, verdict(step.verdict)),
        el("td", {}, el("i", {}, `${step.step} `), step.text,
          step.detail && el("p", {}, step.detail)),
        number(step.at), number(step.until - step.at), el("td", {}, step.line ? place : "by hand")),
    ];
  });
  const longest = Math.max(1, ...report.failovers.map((it) => it.total ?? 0));
  const bar = (it) => PHASES.filter((phase) => it.phases[phase]).map((phase) => el("span", {
    class: `phase ${phase}`,
    style: `width: ${((100 * it.phases[phase]) / longest).toFixed(2)}%`,
    title: `${phase} ${seconds(it.phases[phase], 3)}`,
  }));
  const inWords = ({ phases, predicted }) => el("p", { class: "small" },
    PHASES.filter((it) => phases[it] >= 50).map((it) => `${it} ${seconds(phases[it])}`).join(", "),
    predicted && `. Windows has no such wait: ${seconds(predicted)} without it`);
  const failovers = report.failovers.map((it) => el("tr", {},
    el("td", {}, it.group), el("td", {}, `${it.from} → ${it.to}, ${it.cause}`),
    number(it.at), number(it.total), el("td", { class: "phases" }, bar(it), inWords(it))));
  const longestOf = (it) => (it.answered ? it.longest_outage_s.toFixed(3) : "never answered");
  const clients = (report.workloads ?? []).map((it) => el("tr", {},
    el("td", {}, it.name), el("td", {}, `${it.from} → ${it.target} (${it.kind})`),
    el("td", { class: "number" }, it.outages.length),
    el("td", { class: "number" }, longestOf(it))));
  const written = (report.workloads ?? []).filter((it) => it.writes);
  const count = (it) => el("td", { class: "number" }, it ?? "unknown");
  const writes = written.map(({ name, writes: it }) => el("tr", {},
    el("td", {}, name, it.inconclusive && el("p", {}, it.inconclusive)),
    count(it.acknowledged), count(it.lost), count(it.indeterminate)));
  const lost = written.flatMap(({ name, writes: all }) => all.lost_writes.map((it) => el("tr", {},
    el("td", {}, name), el("td", {}, it.count > 1 ? `${it.first}–${it.last}` : it.first),
    number(it.acknowledged_from), number(it.acknowledged_until),
    el("td", {}, it.next_fault ? `${it.next_fault.text} (${it.next_fault.place})` : "none"))));
  const broken = report.violations.map((it) => el("p", { class: "bad" },
    `✕ Invariant ${it.invariant} broken at ${seconds(it.at_us / 1000, 3)}: `,
    `${it.what} (${it.clause})`));
  const exempted = (report.exempted_overlaps ?? []).map((it) => el("tr", {},
    el("td", {}, it.invariant), el("td", {}, it.what), el("td", {}, it.reason),
    number(it.at), number(it.took)));
  const unchecked = (report.unchecked_invariants ?? []).map((it) => el("tr", {},
    el("td", {}, it.invariant), el("td", {}, it.why)));
  const expected = report.steps.filter((it) => it.step === "expect").length;
  const skipped = report.skipped_expectations
    ? `, ${report.skipped_expectations} of ${expected} expectations skipped` : "";
  const legend = PHASES.map((it) => [el("span", { class: `phase ${it}` }), ` ${it} `]);
  $("report").replaceChildren(
    el("h2", {}, "Report ", verdict(report.verdict), skipped),
    ...(report.why ? [el("p", {}, `Inconclusive: ${report.why}`)] : []),
    ...broken,
    table(["Verdict", "Step", "Begun, s", "Took, s", "Where it stands"], steps.filter(Boolean)),
    ...(failovers.length ? [el("h2", {}, "Failovers"), el("p", { class: "legend" }, legend),
      table(["Group", "From, to", "Begun, s", "Took, s", "Phases"], failovers)] : []),
    ...(clients.length ? [el("h2", {}, "Clients"),
      table(["Client", "Looks at", "Outages", "Longest, s"], clients)] : []),
    ...(writes.length ? [el("h2", {}, "Writes"),
      table(["Client", "Acknowledged", "Lost", "Indeterminate"], writes)] : []),
    ...(lost.length ? [el("h2", {}, "Lost writes"),
      table(["Client", "Numbers", "Acknowledged from, s", "Until, s", "Next fault"], lost)] : []),
    ...(exempted.length ? [el("h2", {}, "Exempted overlaps"),
      table(["Invariant", "What", "Reason", "Begun, s", "Took, s"], exempted)] : []),
    ...(unchecked.length ? [el("h2", {}, "Not checked"),
      table(["Invariant", "Why"], unchecked)] : []),
  );
}
