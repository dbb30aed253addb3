//! `looksalive expect`: expectations against a running lab.

use admin_api::{ExpectationResult, Outcome, Request, Response};
use anyhow::bail;
use clap::Args;
use lab_report::report::{VERSION, Verdict};
use serde_json::json;

use crate::run;
use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Check expectations against a running lab
#[derive(Debug, Args)]
#[command(after_help = "\
Expectations are those of lab files (docs/lab-file.md), one or a list, for example:
  {role: app, is: online, node: changed, within: 1m}
  [{cluster: quorate}, {exec: redis-cli -h db ping, node: cli}]

An expectation that is true passes once the cluster has settled, as in `run`. The exit code is 0 \
if all hold, 1 if one does not or an invariant was violated, 2 if one cannot be checked or this \
computer was too busy or full, and 64 if one is invalid.")]
pub(crate) struct Expect {
    /// The lab, optional if only one is running, and the expectation as in a lab file
    #[arg(value_name = "[LAB] YAML", num_args = 1..=2, required = true)]
    argv: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl Expect {
    pub(crate) fn run(mut self) -> anyhow::Result<Exit> {
        let expectation = self.argv.pop().unwrap_or_default();
        let lab = self.argv.first().map(String::as_str);
        let (verdict, expectations, violations) =
            match requests::send(lab, &Request::Expect { expectation })? {
                Ok(Response::Verdict {
                    verdict,
                    expectations,
                    violations,
                }) => (verdict, expectations, violations),
                Ok(other) => bail!("unexpected response from the lab: {other:?}"),
                Err(exit) => return Ok(exit),
            };
        match self.format {
            Format::Text => output::print_text(&text(&expectations, &violations))?,
            Format::Json => output::print(&output::json(json!({
                "version": VERSION, "verdict": verdict, "expectations": expectations,
                "violations": violations,
            }))?)?,
        }
        Ok(run::exit(as_verdict(verdict)))
    }
}

fn as_verdict(outcome: Outcome) -> Verdict {
    match outcome {
        Outcome::Passed => Verdict::Passed,
        Outcome::Failed => Verdict::Failed,
        Outcome::Inconclusive => Verdict::Inconclusive,
    }
}

fn text(expectations: &[ExpectationResult], violations: &[String]) -> String {
    let violations = violations.iter().map(|it| format!("violated: {it}\n"));
    expectations.iter().map(lines).chain(violations).collect()
}

fn lines(result: &ExpectationResult) -> String {
    let verdict = as_verdict(result.verdict).label();
    let seconds = result.true_after_ms.unwrap_or(result.took_ms) / 1e3;
    let settling = result.awaited_settling.then(|| {
        let more = result.took_ms / 1e3 - seconds;
        format!("then waited {more:.3} s for the cluster to settle")
    });
    let detail = result.detail.iter().chain(&settling);
    let detail = detail.flat_map(|it| it.lines());
    let detail: String = detail.map(|it| format!("  {it}\n")).collect();
    format!("{verdict}: {} after {seconds:.3} s\n{detail}", result.text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_shows_when_it_came_true_and_the_wait_after_that() {
        let result = ExpectationResult {
            text: "{ cluster: quorate }".to_owned(),
            verdict: Outcome::Passed,
            detail: None,
            took_ms: 7_000.0,
            true_after_ms: Some(5_000.0),
            awaited_settling: true,
        };
        assert_eq!(
            lines(&result),
            "passed: { cluster: quorate } after 5.000 s\n  \
             then waited 2.000 s for the cluster to settle\n"
        );
    }
}
