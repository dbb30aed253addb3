//! Formats a run as JUnit XML.

use lab_report::report::{RunReport, Verdict};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::case::{Case, cases};

/// Returns the XML document for a run.
pub(super) fn document(run: &RunReport) -> anyhow::Result<String> {
    let mut suite = TestSuite::new(run.lab.clone());
    for (key, value) in [
        ("seed", run.seed.to_string()),
        ("generation", run.generation.to_string()),
        ("backend", run.backend.to_owned()),
        ("trace", run.trace.clone()),
        ("program", version::full().to_owned()),
    ] {
        suite.add_property((key, value.as_str()));
    }
    suite.add_properties(run.speed.map(|it| ("speed".to_owned(), it.to_string())));
    of_cases(suite, cases(run))
}

/// Returns the XML document of a suite with these cases.
pub(crate) fn of_cases(suite: TestSuite, cases: Vec<Case>) -> anyhow::Result<String> {
    of_suites([(suite, cases)])
}

/// Returns the XML document of several suites, each with its cases.
pub(crate) fn of_suites(
    suites: impl IntoIterator<Item = (TestSuite, Vec<Case>)>,
) -> anyhow::Result<String> {
    let mut report = Report::new("looksalive");
    for (mut suite, cases) in suites {
        let name = suite.name.to_string();
        suite.add_test_cases(cases.into_iter().map(|it| test_case(it, &name)));
        report.add_test_suite(suite);
    }
    // XML has no way to write these two, and the library removes only the control characters.
    let forbidden = ['\u{fffe}', '\u{ffff}'];
    Ok(report.to_string()?.replace(forbidden, "\u{fffd}") + "\n")
}

/// Converts a case. Its class name, by which JUnit viewers group cases, is the lab's name.
fn test_case(case: Case, lab: &str) -> TestCase {
    let mut test = TestCase::new(case.name, status(case.verdict, case.detail.as_deref()));
    test.set_classname(lab);
    test.set_time(case.took);
    if let (Verdict::Passed, Some(detail)) = (case.verdict, case.detail) {
        test.set_system_out(detail);
    }
    test
}

/// Converts a verdict. JUnit has no status for inconclusive, so that becomes an error.
fn status(verdict: Verdict, detail: Option<&str>) -> TestCaseStatus {
    let mut status = match verdict {
        Verdict::Passed => return TestCaseStatus::success(),
        Verdict::NotApplicable => TestCaseStatus::skipped(),
        Verdict::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
        Verdict::Inconclusive => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_type(verdict.label());
    // GitLab shows only the content of the element; Jenkins and Azure DevOps also its message.
    let reason = detail.unwrap_or(verdict.label());
    status.set_message(reason).set_description(reason);
    status
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::case::of_run;

    #[test]
    fn the_reason_is_the_content_of_every_case_that_has_not_passed() {
        for (verdict, element) in [
            (Verdict::Failed, "failure"),
            (Verdict::Inconclusive, "error"),
            (Verdict::NotApplicable, "skipped"),
        ] {
            let case = of_run("step".to_owned(), verdict, Some("1 < 2".to_owned()));
            let xml = of_cases(TestSuite::new("lab"), vec![case]).unwrap();
            assert!(xml.contains(&format!(">1 &lt; 2</{element}>")), "{xml}");
        }
    }

    #[test]
    fn binary_output_leaves_the_document_well_formed() {
        let output = Some("a\0\u{fffe}\u{ffff}".to_owned());
        let case = of_run("step".to_owned(), Verdict::Failed, output);
        let xml = of_cases(TestSuite::new("lab"), vec![case]).unwrap();
        assert!(xml.contains(">a\u{fffd}\u{fffd}</failure>"), "{xml}");
    }
}
