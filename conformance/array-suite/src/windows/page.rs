//! The result of the Windows profile (the tests of whether a LUN is fit for a Windows cluster) as
//! an HTML page.

use report_html::{Cell, Page, Text, Tone};

use super::report::{Fitness, LunFailure, Status, TestResult, Validation};

impl Validation {
    /// Returns the report as a page, with the first failure on top.
    #[must_use]
    pub fn page(&self) -> Page {
        let failed = self
            .tests
            .iter()
            .filter(|test| test.status == Status::Failed);
        let first = failed.flat_map(|test| &test.failures).next();
        let product = self.luns.first().map_or("the storage", |lun| &lun.product);
        let luns = self.luns.iter().map(|lun| ("LUN", lun.to_string()));
        let tone = match self.verdict {
            Fitness::Fit => Tone::Good,
            Fitness::NotFit => Tone::Bad,
            Fitness::Undetermined => Tone::Doubtful,
        };
        Page {
            title: format!("Windows failover clustering on {product}"),
            verdict: (self.conclusion(), tone),
            lead: first.map(sentence).or_else(|| self.reason.clone()),
            facts: luns.chain([("Profile", self.profile.to_owned())]).collect(),
            body: self.sections(),
        }
    }

    /// Returns the tests and the run's other findings, as HTML.
    fn sections(&self) -> String {
        let mut html = report_html::list("Not restored", &self.not_restored);
        html += &report_html::list("Stopped", self.reason.as_slice());
        html += &tests("Tests for Windows", &self.tests);
        if let Some(tool) = &self.host_tool {
            let heading = format!("Through the host's {}: {}", tool.name, tool.verdict);
            html += &tests(&heading, &tool.tests);
            html += &report_html::list("Stopped", tool.reason.as_slice());
        }
        html + &format!("<p class=muted>{}</p>", Text(self.disclaimer))
    }
}

/// Returns a table of tests, the worst first.
fn tests(heading: &str, tests: &[TestResult]) -> String {
    let mut tests: Vec<&TestResult> = tests.iter().collect();
    tests.sort_by_key(|test| std::cmp::Reverse(test.status));
    let row = |test: &TestResult| {
        let tone = match test.status {
            Status::Passed => Tone::Good,
            Status::Failed => Tone::Bad,
            Status::Warning | Status::NotRun => Tone::Doubtful,
            Status::NotTested => Tone::Muted,
        };
        let details = test
            .note
            .iter()
            .cloned()
            .chain(test.failures.iter().map(sentence));
        vec![
            Cell::plain(test.name),
            Cell::toned(&test.status.to_string().to_lowercase(), tone),
            Cell::plain(&details.collect::<Vec<_>>().join(" ")),
        ]
    };
    let table = report_html::table(["test", "result", "details"], tests.into_iter().map(row));
    format!("<h2>{}</h2>{table}", Text(heading))
}

fn sentence(LunFailure { lun, failure }: &LunFailure) -> String {
    format!(
        "Broken rule: {}. On {lun}, {} sent {} and got {} instead of {}.",
        failure.rule, failure.host, failure.command, failure.actual, failure.expected
    )
}
