//! The whole suite on the simulator. It is one test, because a process for each of its short runs
//! would cost more than the runs; `looksalive conformance run CASE` repeats one.

use std::sync::Arc;

use base::Generation;
use conformance::{Row, RowListener, Selection, Simulator, Verdict, run_silently};

/// Returns whether a case does not apply because it needs real processes.
fn needs_machine(row: &Row) -> bool {
    let why = row.why.as_deref().unwrap_or_default();
    row.verdict == Verdict::NotApplicable && why.starts_with("backend `sim` cannot do this: ")
}

#[test]
fn every_case_passes_on_every_release() {
    let all = Selection {
        generation: test_depth::choose(Some(Generation::V2025), None),
        ..Selection::default()
    };
    let nobody: RowListener = Arc::new(|_| {});
    let jobs = std::thread::available_parallelism().map_or(1, usize::from);
    let report = run_silently(&all, &Simulator, jobs, &nobody);
    assert_eq!(report.cases.len(), all.runs().len());
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    for row in &report.cases {
        assert!(
            row.verdict == Verdict::Passed || needs_machine(row),
            "{row}"
        );
    }
}
