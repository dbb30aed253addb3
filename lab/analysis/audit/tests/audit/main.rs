//! Audits of listed and of generated clusters.

mod accepted;
mod cells;
mod damaged;
mod designs;
mod generated;
mod listings;
mod odd;
mod pauses;
mod plans;
mod present;
mod probes;
mod replicated;
mod routed;
mod rules;
mod shown;
mod sql;
mod stretch;
mod windows;

use audit::{Audit, Options, PlayedFailure, Report, Subject};
use import::{Input, Listed};
use lab_report::report::{RunReport, Verdict};

/// `LOOKSALIVE_CLUSTERS` sets how many cases a seeded property tries. A sample is a sixth of
/// the `full` search.
fn seeds(full: u64) -> std::ops::Range<u64> {
    let usual = test_depth::choose(full.div_ceil(6), full);
    0..std::env::var("LOOKSALIVE_CLUSTERS").map_or(usual, |it| it.parse().unwrap())
}

fn read(text: &str) -> Listed {
    let name = "cluster.txt".to_owned();
    let bytes = text.into();
    import::read(&[Input { name, bytes }]).unwrap_or_else(|why| panic!("{why}\n{text}"))
}

fn audit_with(listed: Listed, options: &Options) -> Audit {
    let subject = Subject::of_listing(listed, None).unwrap_or_else(|why| panic!("{why}"));
    Audit::of(&subject, options, &|_, _, _| {}).unwrap()
}

fn audit(text: &str) -> Report {
    audit_with(read(text), &Options::default()).report
}

fn failure<'a>(report: &'a Report, words: &str) -> &'a PlayedFailure {
    let found = report.failures.iter().find(|it| it.failure == words);
    found.unwrap_or_else(|| panic!("`{words}` was not played:\n{report}"))
}

fn lab(text: &str) -> lab_file::model::Lab {
    let checked = lab_file::check("the lab", text.as_bytes());
    let messages = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{messages}\n{text}"))
}

/// Plays a lab file from its beginning, as `looksalive run` does.
fn run(text: &str) -> RunReport {
    sim::play(&lab(text), sim::Options::new(1)).unwrap()
}

fn verdict_of(is_harmed: bool) -> Verdict {
    if is_harmed {
        Verdict::Failed
    } else {
        Verdict::Passed
    }
}
