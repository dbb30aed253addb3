//! A run in short, for whoever sits at a terminal: what went wrong, what came of it, the verdict.

use std::fmt::Write;

use play::report::{Millis, RunReport, Verdict};
use play::story::{Sentence, Topic};

/// Most sentences; of a longer run the first and the last ones are told.
const SENTENCES_MAX: usize = 19;

/// The text.
pub(super) fn render(run: &RunReport, colour: bool) -> String {
    let mut text = format!("{}, seed {}\n\n", run.lab, run.seed);
    let story = run.log.story();
    let told: Vec<_> = story.iter().filter(|(_, it)| is_worth(it)).collect();
    let left_out = told.len().saturating_sub(SENTENCES_MAX);
    let first = if left_out == 0 {
        told.len()
    } else {
        SENTENCES_MAX / 2
    };
    for (at, sentence) in told.iter().take(first) {
        line(&mut text, *at, sentence, colour);
    }
    if left_out > 0 {
        let _ = writeln!(text, "{:>9}  {left_out} more", "…");
        for (at, sentence) in told.iter().skip(first + left_out) {
            line(&mut text, *at, sentence, colour);
        }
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
    let verdict = paint(run.verdict.label(), of_verdict(run.verdict), colour);
    let took = run.elapsed.0 / 1_000.0;
    let skipped = super::text::skipped(run);
    let _ = writeln!(text, "verdict: {verdict} after {took:.1} s{skipped}");
    text.push_str(
        "More: --timeline shows every line, `looksalive open LAB` a page to try things on.\n",
    );
    text
}

/// What the cluster does with its own group, and how it starts, is for the timeline.
fn is_worth(sentence: &Sentence) -> bool {
    !sentence.say.contains("Cluster Group") && !sentence.say.ends_with("starts.")
}

fn line(text: &mut String, at: Millis, sentence: &Sentence, colour: bool) {
    let say = paint(&sentence.say, of_topic(sentence.topic), colour);
    let _ = writeln!(text, "{:>7.1} s  {say}", at.0 / 1_000.0);
}

const RED: u8 = 31;
const GREEN: u8 = 32;
const YELLOW: u8 = 33;

fn of_topic(topic: Topic) -> Option<u8> {
    match topic {
        Topic::Fault => Some(RED),
        Topic::Repair => Some(GREEN),
        Topic::Order => Some(YELLOW),
        Topic::Node | Topic::Votes | Topic::Disk | Topic::Group => None,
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
