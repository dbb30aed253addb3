//! Formats a run as the JSON lines that Rust's test programs print with `--format json`.

use lab_report::report::{RunReport, Verdict};
use serde_json::{Value, json};

use super::case::{Case, cases};

/// Returns all lines for a run.
pub(super) fn document(run: &RunReport) -> String {
    let cases = cases(run);
    let count = |verdicts: &[Verdict]| {
        let of = cases.iter().filter(|it| verdicts.contains(&it.verdict));
        of.count()
    };
    let failed = count(&[Verdict::Failed, Verdict::Inconclusive]);
    let seconds: f64 = cases.iter().map(|it| it.took.as_secs_f64()).sum();
    let started = json!({ "type": "suite", "event": "started", "test_count": cases.len() });
    let ended = json!({
        "type": "suite",
        "event": if failed == 0 { "ok" } else { "failed" },
        "passed": count(&[Verdict::Passed]),
        "failed": failed,
        "ignored": count(&[Verdict::NotApplicable]),
        "measured": 0,
        "filtered_out": 0,
        "exec_time": seconds,
    });
    let tests = cases.iter().flat_map(test);
    let lines = [started].into_iter().chain(tests).chain([ended]);
    lines.map(|line| format!("{line}\n")).collect()
}

fn test(case: &Case) -> [Value; 2] {
    let name = &case.name;
    let event = match case.verdict {
        Verdict::Passed => "ok",
        Verdict::Failed | Verdict::Inconclusive => "failed",
        Verdict::NotApplicable => "ignored",
    };
    let mut ended = json!({
        "type": "test", "event": event, "name": name, "exec_time": case.took.as_secs_f64(),
    });
    if let Some(detail) = &case.detail {
        let key = if event == "ignored" {
            "message"
        } else {
            "stdout"
        };
        ended[key] = format!("{}: {detail}\n", case.verdict.label()).into();
    }
    [
        json!({ "type": "test", "event": "started", "name": name }),
        ended,
    ]
}
