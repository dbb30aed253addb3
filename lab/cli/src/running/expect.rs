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
  {group: app, is: online, node: changed, within: 1m}
  [{cluster: quorate}, {exec: redis-cli -h db ping, node: cli}]

The exit code is 0 if all hold, 1 if one does not or an invariant was violated, 2 if one cannot be
checked, and 64 if one is invalid.")]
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
    let seconds = result.took_ms / 1e3;
    let detail = result.detail.iter().flat_map(|it| it.lines());
    let detail: String = detail.map(|it| format!("  {it}\n")).collect();
    format!("{verdict}: {} after {seconds:.3} s\n{detail}", result.text)
}
