//! Parses, diagnoses and prints arbitrary bytes as a cluster log.

use std::io::Cursor;

/// Reads `bytes` as a log, and checks the invariants that every report relies on.
pub fn play(bytes: &[u8]) {
    let mut reader = logs::Reader::default();
    let read = reader.read("n1_cluster.log", Cursor::new(bytes));
    read.expect("memory can be read");
    let logs = reader.finish(logs::Options::default());
    assert!(logs.facts.is_sorted_by_key(|fact| fact.at));
    assert!(logs.files.iter().all(|it| it.not_understood <= it.rows));
    let report = why::Report::of(&logs, None);
    assert_eq!(report.incidents.is_empty(), logs.is_empty());
    let text = report.to_string();
    assert!(!text.contains(|it: char| it.is_control() && it != '\n'));
}
