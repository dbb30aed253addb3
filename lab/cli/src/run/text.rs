//! Formats the full text report of a run: timeline, steps, and the duration of each failover.

use std::fmt::Write;

use lab_backend::millis::Millis;
use lab_backend::words::Event;
use lab_report::report::{Failover, RunReport, Step, StepType, Verdict, WorkloadSeen};
use lab_report::story::Topic;

/// How many program failures are shown: the first one and the most recent ones.
const CAUSES_MAX: usize = 4;

/// Returns the report. Exempted overlaps (times with two owners at once that an invariant
/// tolerates) are summarised, or listed one by one if `all_overlaps` is set.
pub(super) fn render(run: &RunReport, all_overlaps: bool) -> String {
    let speed = run.speed.map(|it| format!(", speed {it}"));
    let speed = speed.unwrap_or_default();
    let mut text = format!(
        "{} (release {}, seed {}, backend {}{speed})\n\n",
        run.lab, run.generation, run.seed, run.backend
    );
    let virtual_ = if run.backend == "sim" { "virtual " } else { "" };
    let _ = writeln!(text, "timeline, {virtual_}milliseconds");
    let events = run.log.events();
    let width = events
        .iter()
        .filter_map(|event| event.node.as_ref())
        .map(String::len);
    let width = width.max().unwrap_or_default();
    events
        .iter()
        .for_each(|event| text.push_str(&timeline(event, width)));
    text.push_str(&waits(run));
    text.push_str("\nsteps\n");
    run.steps.iter().for_each(|step| text.push_str(&line(step)));
    if !run.failovers.is_empty() {
        text.push_str("\nfailovers, milliseconds by phase\n");
        run.failovers
            .iter()
            .for_each(|failover| text.push_str(&phases(failover)));
    }
    let caveats = causes(run) + &writes(run) + &caveats(run, all_overlaps);
    if !caveats.is_empty() {
        let _ = write!(text, "\n{caveats}");
    }
    for broken in &run.violations {
        let at = broken.at_us / 1_000;
        let _ = write!(
            text,
            "\ninvariant {} broken at {at} ms: {} ({})",
            broken.invariant, broken.what, broken.clause
        );
    }
    if !run.closing.is_empty() {
        let _ = write!(text, "\n{}", closing(run));
    }
    let _ = writeln!(
        text,
        "\nverdict: {} after {:.1} {virtual_}seconds{}, trace {}",
        run.verdict.label(),
        run.elapsed.0 / 1_000.0,
        skipped(run),
        run.trace
    );
    text
}

/// Formats the failures of programs with their last output. Returns nothing for a passed run,
/// because a program whose node loses its disk is expected to fail.
pub(super) fn causes(run: &RunReport) -> String {
    let all = run
        .program_failures
        .iter()
        .filter(|_| run.verdict != Verdict::Passed);
    let mut shown: Vec<_> = all.collect();
    let left_out = shown.len().saturating_sub(CAUSES_MAX);
    if left_out > 0 {
        shown.drain(1..=left_out);
    }
    let mut text = String::new();
    let mut before = None;
    for failure in shown {
        let _ = writeln!(text, "program {failure}");
        if before.replace(&failure.output) != Some(&failure.output) {
            text.extend(failure.output.iter().map(|line| format!("  | {line}\n")));
        }
    }
    if left_out > 0 {
        let _ = writeln!(
            text,
            "{left_out} more failures of programs are in --report and --html"
        );
    }
    text
}

/// Formats the caveats of the verdict: findings, exempted overlaps, and checks that were not made.
pub(super) fn caveats(run: &RunReport, all_overlaps: bool) -> String {
    let exempted: Vec<String> = match all_overlaps {
        true => run
            .exempted_overlaps
            .iter()
            .map(ToString::to_string)
            .collect(),
        false => run.exempted_summary().into_iter().collect(),
    };
    let exempted = exempted.iter().map(|it| format!("exempted: {it}\n"));
    let unchecked = run.unchecked_lines().into_iter();
    let unchecked = unchecked.map(|it| format!("not checked: {it}\n"));
    let workloads = run.workloads.iter().filter_map(WorkloadSeen::inconclusive);
    let others = workloads.filter(|it| Some(it) != run.why.as_ref());
    let why = run.why.clone().into_iter().chain(others);
    let why = why.map(|it| format!("inconclusive: {}\n", indented(&it)));
    let not_tested = run
        .not_tested
        .iter()
        .map(|it| format!("not tested: {it}\n"));
    let findings = run.findings.iter().map(|it| format!("finding: {it}\n"));
    findings
        .chain(exempted)
        .chain(unchecked)
        .chain(not_tested)
        .chain(run.settings.lines().map(|it| it + "\n"))
        .chain(run.lab_errors.iter().map(|it| format!("lab error: {it}\n")))
        .chain(why)
        .collect()
}

/// Formats the lines on clients, limits and doubts.
pub(super) fn closing(run: &RunReport) -> String {
    run.closing.iter().map(|it| format!("{it}\n")).collect()
}

/// Indents all lines of a text but the first.
pub(super) fn indented(text: &str) -> String {
    text.replace('\n', "\n  ")
}

/// Formats the write statistics of all `command` workloads.
pub(super) fn writes(run: &RunReport) -> String {
    let seen = run.workloads.iter().filter(|it| it.writes.is_some());
    seen.map(|it| format!("workload {}: {}\n", it.name, it.write_lines().join("\n  ")))
        .collect()
}

/// Returns the part of the verdict line that counts skipped items; empty if there are none.
pub(super) fn skipped(run: &RunReport) -> String {
    run.skipped()
        .map(|it| format!(", {it}"))
        .unwrap_or_default()
}

/// Lists the long waits, each at the time of its end; empty if there was none.
fn waits(run: &RunReport) -> String {
    let mut text = String::new();
    for line in run.summary() {
        if line.sentence.topic == Topic::Wait {
            if text.is_empty() {
                text.push_str("\nwaits of more than 5 s, by their ends\n");
            }
            let _ = writeln!(text, "{:>12.3}  {}", line.at.0, line.sentence.say);
        }
    }
    text
}

fn timeline(event: &Event, width: usize) -> String {
    let who = event.node.as_deref().unwrap_or("-");
    let id = event.id.map(|id| format!(" [{id}]")).unwrap_or_default();
    format!("{:>12.3}  {who:<width$}  {}{id}\n", event.at.0, event.text)
}

fn line(step: &Step) -> String {
    let step_type = step.step.label();
    let took = match step.step {
        StepType::Expect | StepType::When => format!(" after {:.3} ms", step.until.0 - step.at.0),
        StepType::Fault | StepType::Do | StepType::Run | StepType::Ask => String::new(),
    };
    let mut text = format!(
        "  {:<14} {:<9} {step_type:<6} {}{took}\n",
        step.verdict.label(),
        step.place(),
        step.text
    );
    for target in step.targets.iter().filter(|it| it.hit) {
        let _ = writeln!(text, "  {:<14} {target}", "");
    }
    if let Some(after) = step.true_after.filter(|_| step.until != step.at) {
        let _ = writeln!(
            text,
            "  {:<14} true after {:.3} ms, and from then on",
            "", after.0
        );
    }
    for detail in step.detail.iter().flat_map(|it| it.lines()) {
        let _ = writeln!(text, "  {:<14} {detail}", "");
    }
    if let Some(answer) = super::lesson::line(step) {
        let _ = writeln!(text, "  {:<14} {answer}", "");
    }
    text
}

fn phases(failover: &Failover) -> String {
    let Failover {
        group,
        from,
        to,
        cause,
        at,
        phases,
        total,
        predicted,
        assumed,
    } = failover;
    let mut text = format!(
        "  {group}: {from} -> {to} ({cause}), begun at {:.3}\n",
        at.0
    );
    let rows = [
        ("detection", phases.detection),
        ("regroup", phases.regroup),
        ("quorum", phases.quorum),
        ("placement", phases.placement),
        ("arbitration", phases.arbitration),
        ("emulator-wait", phases.emulator_wait),
        ("online", phases.online),
        ("ready", phases.ready),
        ("total", *total),
        ("assumed", *assumed),
        ("predicted", *predicted),
    ];
    for (name, span) in rows {
        let note = match name {
            "emulator-wait" => "  for the lost owner to stop; not in Windows",
            "assumed" => "  of the total, by the key `times`; the rest is the cluster's",
            "predicted" => "  for Windows: the total without that wait",
            _ => "",
        };
        if let Some(Millis(span)) = span {
            let _ = writeln!(text, "    {name:<13}{span:>12.3}{note}");
        }
    }
    text
}
