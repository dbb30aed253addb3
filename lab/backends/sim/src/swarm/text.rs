//! Formats the plan of a run with random faults as a numbered list, or as a lab file.

use std::fmt::{self, Write};
use std::time::Duration;

use base::{GroupState, NodeState, ResourceState};
use lab_file::edit::{Document, without_scenario};
use lab_file::model::{
    Claim, ClusterState, Ending, Fault, Lab, NodeClaim, ResourceClaim, Selector, SimpleStep, Start,
    StepKind, Timing,
};
use lab_file::write::{self, Yaml};
use lab_report::down::Object;
use lab_report::report::FailureKind;

use super::{Act, ActKind, Failure, SwarmPlan, phases};
use crate::world::Options;

/// How long a saved lab runs on after the time of a failure.
const AFTER_FAILURE: Duration = Duration::from_secs(1);

impl fmt::Display for SwarmPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.heading())?;
        let mut acts: Vec<_> = (1..).zip(&self.acts).collect();
        acts.sort_by_key(|(_, (at, _))| *at);
        acts.into_iter().try_for_each(|(number, (at, act))| {
            writeln!(f, "{number:>4} {:>10.3} s  {}", at.as_secs_f64(), act.text)
        })
    }
}

impl SwarmPlan {
    /// Reads the scenario of a lab as a plan. Returns `None` if it has other steps than single
    /// faults, actions and `run`.
    #[must_use]
    pub fn of_scenario(lab: &Lab, seed: u64) -> Option<Self> {
        let mut length = Duration::ZERO;
        let mut acts = Vec::new();
        for step in &lab.scenario {
            let kind = match &step.kind {
                StepKind::Run(time) => {
                    length += *time;
                    continue;
                }
                StepKind::Fault(fault) => ActKind::Fault(fault.clone()),
                StepKind::Do(action, _) => ActKind::Action(action.clone()),
                _ => return None,
            };
            let text = step.text.clone();
            acts.push((length, Act { text, kind }));
        }
        Some(Self {
            seed,
            lab: lab.clone(),
            options: Self::options(seed),
            length,
            acts,
        })
    }

    /// Plays the plan, and writes all that was done as a lab file, the recovery included.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn to_lab_file(&self) -> Result<String, String> {
        let record = phases::record(self).map_err(|why| why.to_string())?;
        let mut text = format!("# Swarm {}\n", self.heading());
        if let Some(failure) = &record.failure {
            let what = failure.what.replace(char::is_control, " ");
            let _ = writeln!(text, "# Failed: {what}");
            if failure.kind != FailureKind::Assertion
                && let Ok(own) = self.own_checks()
                && own.failure.as_ref() == Some(failure)
            {
                return Ok(text + &own.lab_file);
            }
        }
        let is_unrecovered = |it: &Failure| it.kind == FailureKind::Liveness;
        let claims = match record.left_down.and_then(|it| self.return_of(it)) {
            Some(claim) => vec![claim],
            None if record.failure.as_ref().is_none_or(is_unrecovered) => self.recovery(),
            None => Vec::new(),
        };
        let mut steps = tried_steps(&record.acts, record.end + AFTER_FAILURE);
        if !claims.is_empty() {
            steps.push(write::expect(
                claims.into_iter().map(|claim| (claim, Timing::SETTLED)),
                "role",
            ));
        }
        let head = self.lab_without_scenario()?;
        let steps = write::steps(steps);
        Ok(format!("{text}{head}scenario:\n{steps}"))
    }

    fn heading(&self) -> String {
        let cluster = &self.lab.cluster;
        let options = self.options;
        let ties = match options.shuffle_ties {
            true => "ties drawn",
            false => "ties in order",
        };
        let clocks = match options.drift_ppm_max {
            0 => "exact clocks".to_owned(),
            drift => format!("clocks up to {drift} ppm off"),
        };
        format!(
            "seed {}: {} nodes of {}, {} networks, {}, {} groups, {ties}, {clocks}",
            self.seed,
            cluster.members.len(),
            cluster.generation.label(),
            self.lab.networks.len(),
            cluster.quorum.model.label(),
            cluster.groups.len(),
        )
    }

    /// Returns the text of the lab file with the seed's options, but without its scenario and
    /// without its workloads, which a plan does not run.
    fn lab_without_scenario(&self) -> Result<String, String> {
        let mut document = self.with_options()?;
        document.remove(&["workload"]);
        document.remove(&["+workload"]);
        // The times of a plan count from the start of the machines.
        if self.lab.start == Start::Settled {
            document.set(&["start"], "cold")?;
        }
        without_scenario(&document.text())
    }

    /// Returns the lab file with the seed's options.
    pub(super) fn with_options(&self) -> Result<Document, String> {
        let Options {
            seed,
            shuffle_ties,
            drift_ppm_max,
            ..
        } = self.options.for_lab(&self.lab);
        let drift = (drift_ppm_max > 0).then(|| format!(", drift: {drift_ppm_max}ppm"));
        let sim = format!("shuffle-ties: {shuffle_ties}{}", drift.unwrap_or_default());
        let mut document = Document::as_written(&self.lab.text)?;
        document.set(
            &["backend"],
            &format!("{{ seed: {seed}, sim: {{ {sim} }} }}"),
        )?;
        Ok(document)
    }

    /// Returns the claim that an object is back; `None` if the lab file does not name it.
    fn return_of(&self, object: Object) -> Option<Claim> {
        let plan = lab_plan::Plan::new(&self.lab).ok()?;
        let (_, name) = object.named(&plan.names);
        Some(match object {
            Object::Node(_) => are_up(Selector::Name(name)),
            Object::Role(id) => is_online(&plan.model.groups.get(&id)?.name),
            Object::Resource(id) => {
                let resource = plan.model.resources.get(&id)?;
                Claim::Resource {
                    group: plan.names.of_group(resource.group),
                    resource: resource.name.clone(),
                    is: Some(ResourceClaim::State(ResourceState::Online)),
                    status_contains: None,
                }
            }
        })
    }

    /// Returns the claims that the cluster has recovered.
    fn recovery(&self) -> Vec<Claim> {
        let cluster = &self.lab.cluster;
        let quorate = Claim::Cluster {
            is: ClusterState::Quorate,
            at: None,
        };
        let roles = cluster
            .groups
            .iter()
            .filter(|role| !role.resources.is_empty());
        let mut claims = vec![quorate, are_up(Selector::of_names(&cluster.members))];
        claims.extend(roles.map(|role| is_online(&role.name)));
        claims
    }
}

fn are_up(nodes: Selector) -> Claim {
    Claim::Node {
        nodes,
        is: NodeClaim::State(NodeState::Up),
        at: None,
    }
}

fn is_online(role: &str) -> Claim {
    Claim::of_roles(
        Selector::Name(role.to_owned()),
        Some(GroupState::Online),
        None,
    )
}

/// Returns the steps that attempt these acts, each at its time, and then wait until `end`.
pub(super) fn tried_steps(acts: &[(Duration, Act)], end: Duration) -> Vec<Yaml> {
    let mut steps = Vec::new();
    let mut now = Duration::ZERO;
    for (at, act) in acts {
        steps.push(SimpleStep::Run(at.saturating_sub(now)));
        steps.push(match act.kind.clone() {
            ActKind::Fault(fault) => SimpleStep::Fault(Fault {
                may_miss: true,
                waits: true,
                ..fault
            }),
            ActKind::Action(action) => SimpleStep::Do(action, Ending::Any),
        });
        now = *at;
    }
    steps.push(SimpleStep::Run(end.saturating_sub(now)));
    steps.retain(|step| *step != SimpleStep::Run(Duration::ZERO));
    steps.iter().map(SimpleStep::yaml).collect()
}
