//! Checks a lab file's own `verify` rules, limits and `always` under the random faults of a seed.
//!
//! The seed's plan (its timed faults and operations) is played a second time as an ordinary lab,
//! with its clients. Operations that reconfigure the cluster or give up data are left out, because
//! they are not the design's fault.

use std::time::Duration;

use lab_backend::millis::Millis;
use lab_file::edit::{Document, lasting_expectations, without_scenario};
use lab_file::model::Operation;
use lab_file::write;
use lab_report::report::{FailureKind, RunReport, StepType, Unchecked, Verdict};

use super::text::tried_steps;
use super::{Act, Failure, SwarmPlan};
use crate::world::Options;

/// How long the cluster gets to recover, before clients read their data back.
const RECOVERY: Duration = Duration::from_secs(300);

#[derive(Debug, Default)]
pub(super) struct OwnChecks {
    pub(super) failure: Option<Failure>,
    /// A client with `verify` could not read its data back.
    pub(super) is_unverified: bool,
    /// The lab file that was played.
    pub(super) lab_file: String,
}

impl SwarmPlan {
    /// Plays the lab's own checks, if it has any.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub(super) fn own_checks(&self) -> Result<OwnChecks, String> {
        let lasting = lasting_expectations(&self.lab.text)?;
        let verifies = self
            .lab
            .workloads
            .iter()
            .any(|it| it.commands.is_none() && !it.verify.is_empty());
        if lasting.is_empty() && !verifies && self.lab.invariants.failover_max.is_none() {
            return Ok(OwnChecks::default());
        }
        let lab_file = self.with_own_checks(&lasting)?;
        let checked = lab_file::check("swarm", lab_file.as_bytes());
        let lab = checked
            .lab
            .as_ref()
            .ok_or_else(|| lab_file::render::render(&checked, false))?;
        let options = Options {
            by_bytes: false,
            ..Options::new(self.seed)
        };
        let report = crate::play(lab, options).map_err(|why| why.to_string())?;
        let is_unread = |unchecked: &Unchecked| {
            let mut rules = lab.workloads.iter().flat_map(|workload| &workload.verify);
            rules.any(|rule| rule.label() == unchecked.invariant)
        };
        Ok(OwnChecks {
            failure: failure(&report),
            is_unverified: verifies && report.unchecked_invariants.iter().any(is_unread),
            lab_file,
        })
    }

    fn with_own_checks(&self, lasting: &str) -> Result<String, String> {
        let mut document: Document = self.with_options()?;
        document.set(&["start"], "settled")?;
        let mut acts: Vec<_> = self
            .acts
            .iter()
            .filter(|(_, act)| is_routine(act))
            .cloned()
            .collect();
        acts.sort_by_key(|(at, _)| *at);
        acts.push((self.length, Act::heal()));
        let roles = self
            .lab
            .cluster
            .groups
            .iter()
            .map(|it| Operation::OnlineGroup {
                group: it.name.clone(),
            });
        acts.extend(roles.map(|it| (self.length + RECOVERY, it.into())));
        let head = without_scenario(&document.text())?;
        let end = acts.last().map_or(self.length, |(at, _)| *at) + RECOVERY;
        let steps = write::steps(tried_steps(&acts, end));
        Ok(format!("{head}scenario:\n{lasting}{steps}"))
    }
}

/// Returns whether an act is a fault, or a planned move.
fn is_routine(act: &Act) -> bool {
    matches!(
        act.as_operation(),
        None | Some(
            Operation::MoveGroup { .. }
                | Operation::FailOverAvailabilityGroup {
                    allow_data_loss: false,
                    ..
                }
        )
    )
}

fn failure(report: &RunReport) -> Option<Failure> {
    if let Some(broken) = report.violations.first() {
        return Some(Failure {
            kind: FailureKind::Safety,
            invariant: Some(broken.invariant.clone()),
            clause: Some(broken.clause.clone()),
            at: Millis::from(Duration::from_micros(broken.at_us)),
            what: broken.what.clone(),
        });
    }
    let step = report
        .steps
        .iter()
        .find(|it| it.step == StepType::Expect && it.verdict == Verdict::Failed)?;
    Some(Failure {
        kind: FailureKind::Expectation,
        invariant: None,
        clause: None,
        at: step.until,
        what: format!(
            "`{}`: {}",
            step.text,
            step.detail.as_deref().unwrap_or_default()
        ),
    })
}
