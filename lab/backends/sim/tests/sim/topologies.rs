//! The labs of the repository, played.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use lab_file::model::{BackendKind, Lab};
use lab_report::report::{RunReport, Verdict};
use sim::Options;

pub(crate) fn labs(folder: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../..")
        .join(folder);
    let files = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let mut labs: Vec<PathBuf> = files
        .filter(|path| path.to_string_lossy().ends_with(".lab.yaml"))
        .collect();
    labs.sort();
    assert!(labs.len() >= 8, "{labs:?}");
    labs
}

pub(crate) fn lab(path: &Path) -> Lab {
    let checked = lab_file::check_path(path).unwrap();
    checked.lab.unwrap_or_else(|| panic!("{}", path.display()))
}

fn show(report: &RunReport) -> String {
    let mut text = String::new();
    for event in &report.log.events() {
        let node = event.node.as_deref().unwrap_or("");
        text += &format!("{:>12.3} {node:<4} {}\n", event.at.0, event.text);
    }
    for step in &report.steps {
        let detail = step.detail.as_deref().unwrap_or("");
        text += &format!(
            "line {:>3} {:?} {:>10.1} to {:>10.1} {} {detail}\n",
            step.line, step.verdict, step.at.0, step.until.0, step.text
        );
    }
    for broken in &report.violations {
        text += &format!("{broken:?}\n");
    }
    for failover in &report.failovers {
        text += &format!("{failover:?}\n");
    }
    text
}

/// The reports of three seeds, all of which have to pass.
fn passing(lab: &Lab) -> [RunReport; 3] {
    [1, 2, 3].map(|seed| {
        let report = sim::play(lab, Options::new(seed)).unwrap();
        let name = &lab.name;
        let text = show(&report);
        assert_eq!(report.verdict, Verdict::Passed, "{name} {seed}\n{text}");
        report
    })
}

#[test]
fn every_lab_after_a_published_report_passes() {
    for path in test_depth::sample(6, labs("fixtures/observed")) {
        passing(&lab(&path));
    }
}

/// `looksalive explain` reads the list, which `UPDATE_GOLDEN` writes again.
#[test]
fn every_built_in_lab_passes_and_logs_its_listed_events_with_any_seed() {
    let mut lines = BTreeSet::new();
    for lab in test_depth::sample(6, labs("topologies")).map(|it| lab(&it)) {
        let ids = |it: RunReport| it.log.events().iter().filter_map(|it| it.id).collect();
        let [one, two, three]: [BTreeSet<u16>; 3] = passing(&lab).map(ids);
        let always = &(&one & &two) & &three;
        if matches!(lab.backend.default, None | Some(BackendKind::Sim)) {
            let ids: String = always.iter().map(|it| format!(" {it}")).collect();
            lines.insert((always.len(), format!("{}:{ids}\n", lab.name)));
        }
    }
    let list: String = lines.into_iter().map(|it| it.1).collect();
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../../fixtures/events-by-lab.txt"
    );
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(path, &list).unwrap();
    }
    let listed = fs::read_to_string(path).unwrap();
    let is_played = |line: &&str| test_depth::is_full() || list.contains(*line);
    let listed: String = listed.split_inclusive('\n').filter(is_played).collect();
    assert_eq!(listed, list);
}

#[test]
fn a_run_repeats_to_the_byte() {
    let path = labs("topologies").remove(0);
    let lab = lab(&path);
    let run = |seed| {
        let report = sim::play(&lab, Options::new(seed)).unwrap();
        serde_json::to_string_pretty(&report).unwrap()
    };
    assert_eq!(run(5), run(5));
    assert_ne!(run(5), run(6));
}

#[test]
fn a_client_that_tries_addresses_in_turn_waits_for_the_dead_one() {
    let labs = labs("fixtures/observed");
    let path = labs
        .iter()
        .find(|it| it.ends_with("a-dead-address-costs-21-seconds.lab.yaml"));
    let report = sim::play(&lab(path.unwrap()), Options::new(1)).unwrap();
    assert_eq!(report.workloads[0].longest_outage_s, 21.0);
}
