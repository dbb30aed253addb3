//! A run passes only on evidence: faults hit what they name, and expectations read what is so.

mod claims;
mod generated;
mod metamorphic;
mod not_passed;
mod targets;

use lab_file::model::Lab;
use lab_report::report::{RunReport, Verdict};

/// Ends when `app` is online on n1; `idle` has never been online.
const LAB: &str = include_str!("evidence.lab.yaml");

fn read(text: &str) -> Lab {
    let checked = lab_file::check("evidence.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{problems}\n{text}"))
}

/// Plays [`LAB`] with more steps.
fn run(steps: &[&str]) -> RunReport {
    run_in(LAB, steps)
}

fn run_in(lab: &str, steps: &[&str]) -> RunReport {
    let text = format!("{lab}  - {}\n", steps.join("\n  - "));
    sim::play(&read(&text), sim::Options::new(1)).unwrap()
}

/// Asserts the verdict, and that the first step which has not passed gives this reason.
#[track_caller]
fn assert_ends(run: &RunReport, verdict: Verdict, reason: &str) {
    let open = run.steps.iter().find(|it| it.verdict != Verdict::Passed);
    let detail = open.and_then(|it| it.detail.as_deref()).unwrap_or_default();
    let is_right = run.verdict == verdict && detail.contains(reason);
    assert!(is_right, "{:?}, not `{reason}`: {open:?}", run.verdict);
}
