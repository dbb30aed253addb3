//! Formats a run as TAP version 13 (testanything.org), the latest that `prove` supports.

use std::fmt::Write;

use lab_report::report::{RunReport, Verdict};
use serde_json::json;

use super::case::{Case, cases};

/// Returns the TAP document for a run.
pub(super) fn document(run: &RunReport) -> String {
    let cases = cases(run);
    let mut text = format!("TAP version 13\n1..{}\n", cases.len());
    for (number, case) in (1..).zip(&cases) {
        text.push_str(&test_point(number, case));
    }
    text
}

fn test_point(number: usize, case: &Case) -> String {
    let name = case.name.replace('\\', "\\\\").replace('#', "\\#");
    let detail = case.detail.as_deref().unwrap_or_default();
    match case.verdict {
        Verdict::Passed => {
            let comments: String = detail.lines().map(|it| format!("# {it}\n")).collect();
            format!("ok {number} - {name}\n{comments}")
        }
        Verdict::NotApplicable => {
            let why = detail.replace('\n', " ");
            format!("ok {number} - {name} # SKIP {why}\n")
        }
        Verdict::Failed | Verdict::Inconclusive => {
            let mut text = format!("not ok {number} - {name}\n  ---\n");
            // A JSON string is also valid YAML.
            let _ = writeln!(text, "  verdict: {}", json!(case.verdict.label()));
            let _ = writeln!(text, "  message: {}", json!(detail));
            text + "  ...\n"
        }
    }
}
