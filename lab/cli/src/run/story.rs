//! Formats the short report of a run for a terminal: the faults, their effects and the verdict.

use std::fmt::Write;

use lab_report::report::{RunReport, Verdict};
use lab_report::story::Topic;
use lab_report::summary::{Line, Row, shorten};

/// Returns the short report.
pub(super) fn render(run: &RunReport, colour: bool) -> String {
    let mut text = format!("{}, seed {}\n\n", run.lab, run.seed);
    for row in shorten(&run.summary()) {
        text.push_str(&match row {
            Row::Line(it) => line(it, "", colour),
            Row::Repeated(it, times, until) => {
                let until = until.0 / 1_000.0;
                line(it, &format!(" ({times} times until {until:.1} s)"), colour)
            }
            Row::Folded(count) => format!("{:>9}  {count} more\n", "…"),
        });
    }
    text.push('\n');
    let open = run.steps.iter().filter(|it| it.verdict != Verdict::Passed);
    for step in open {
        let why = super::text::indented(step.detail.as_deref().unwrap_or_default());
        let label = step.verdict.label();
        let _ = writeln!(text, "{label}: {}, {}: {why}", step.place(), step.text);
    }
    text.push_str(&super::text::causes(run));
    text.push_str(&super::text::writes(run));
    for broken in &run.violations {
        let _ = writeln!(text, "broken: {}: {}", broken.invariant, broken.what);
    }
    text.push_str(&super::text::caveats(run, false));
    text.push_str(&super::text::closing(run));
    let verdict = paint(run.verdict.label(), of_verdict(run.verdict), colour);
    let took = run.elapsed.0 / 1_000.0;
    let skipped = super::text::skipped(run);
    let _ = writeln!(text, "verdict: {verdict} after {took:.1} s{skipped}");
    text.push_str("More: --timeline shows every line, `looksalive open LAB` opens the console.\n");
    text
}

fn line(line: &Line, note: &str, colour: bool) -> String {
    let say = paint(&line.sentence.say, of_topic(line.sentence.topic), colour);
    let ids: String = line.ids.iter().map(|id| format!(" [{id}]")).collect();
    let mut text = format!("{:>7.1} s  {say}{ids}{note}\n", line.at.0 / 1_000.0);
    let is_failure = line.is_decisive && line.sentence.topic != Topic::Wait;
    if let Some(names) = line.names.as_ref().filter(|_| is_failure) {
        let _ = writeln!(text, "{:>9}    {names}", "");
    }
    text
}

const RED: u8 = 31;
const GREEN: u8 = 32;
const YELLOW: u8 = 33;

fn of_topic(topic: Topic) -> Option<u8> {
    match topic {
        Topic::Fault | Topic::Failure => Some(RED),
        Topic::Repair => Some(GREEN),
        Topic::Order => Some(YELLOW),
        Topic::Node | Topic::Votes | Topic::Disk | Topic::Group | Topic::Wait => None,
    }
}

fn of_verdict(verdict: Verdict) -> Option<u8> {
    Some(match verdict {
        Verdict::Passed => GREEN,
        Verdict::Failed => RED,
        Verdict::Inconclusive | Verdict::NotApplicable => YELLOW,
    })
}

fn paint(text: &str, colour: Option<u8>, wanted: bool) -> String {
    match colour.filter(|_| wanted) {
        Some(colour) => format!("\u{1b}[{colour}m{text}\u{1b}[0m"),
        None => text.to_owned(),
    }
}
