//! Plays one incident of a real cluster, and searches for the changes that would have prevented it.

mod incident;
mod steps;

use std::time::Duration;

use base::{Notice, ResourceState, WallTime};
use lab_backend::Backend;
use lab_report::cluster_log;

use crate::baseline::Baseline;
use crate::findings::changed;
use crate::remedy::{Remedy, Search, Timer};
use crate::simulated::SimulatedCluster;
use crate::step::Step;
use crate::subject::{Subject, extended};
use crate::trial::{self, Outcome};
use crate::{Error, step};

pub use incident::{Fault, Incident, ResourceFault};

/// The factors by which timeouts are multiplied, in order, until a pause causes no failover.
const FACTORS: [u64; 4] = [2, 3, 4, 6];

/// A change with which the simulated incident does less harm.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Prevention {
    /// A description of the change's effect and cost.
    pub text: String,
    /// The PowerShell commands that make the change; empty if no command can.
    pub powershell: String,
}

/// One way in which an incident was played.
#[derive(Debug)]
pub struct Rehearsal {
    /// A lab file that plays the incident, and then expects the cluster and its roles to run.
    pub lab: String,
    /// The cluster log of each node, under its name in the lab.
    pub logs: Vec<(String, String)>,
    /// When the fault began, on the clock of the logs.
    pub began: WallTime,
    /// The cluster, with its roles on the nodes where they were before the incident.
    subject: Subject,
    baseline: Baseline,
    incident: Incident,
    steps: Vec<Step>,
    outcome: Outcome,
    has_failed_over: bool,
}

/// Returns a cluster a minute after these actions.
fn continued(subject: &Subject, actions: Vec<Step>) -> Result<Subject, Error> {
    let wait = Step::Run(Duration::from_secs(60));
    let steps = Vec::from_iter(actions.into_iter().chain([wait]));
    let mut subject = subject.clone();
    subject.text = extended(&subject.text, &[step::overlay(&steps)])?.text;
    Ok(subject)
}

impl Rehearsal {
    /// Plays an incident in each variant that the logs leave open: which side has the witness or
    /// the deciding vote.
    ///
    /// # Errors
    /// The cluster does not form, or lacks the object that the fault affects.
    pub fn all(cluster: &SimulatedCluster, incident: &Incident) -> Result<Vec<Self>, Error> {
        let after = |cluster: &SimulatedCluster, actions: Vec<Step>| {
            let changed = (!actions.is_empty()).then(|| continued(cluster.subject(), actions));
            changed.transpose().map(|it| it.map(SimulatedCluster::from))
        };
        let repaired = incident
            .had_witness()
            .then(|| cluster.subject().with_working_witness());
        let repaired = repaired.flatten().map(SimulatedCluster::from);
        let cluster = repaired.as_ref().unwrap_or(cluster);
        let started = after(cluster, steps::Scene::of(cluster, incident)?.starts()?)?;
        let cluster = started.as_ref().unwrap_or(cluster);
        let stopped = after(cluster, steps::Scene::of(cluster, incident)?.stops())?;
        let cluster = stopped.as_ref().unwrap_or(cluster);
        let scene = steps::Scene::of(cluster, incident)?;
        let steps = scene.fault()?;
        let mut all = Vec::new();
        for placement in scene.placements()? {
            let mut subject = continued(cluster.subject(), placement)?;
            subject.keeps_log = true;
            all.push(Self::play(subject, incident, &steps)?);
        }
        Ok(all)
    }

    fn play(subject: Subject, incident: &Incident, steps: &[Step]) -> Result<Self, Error> {
        let baseline = Baseline::form(&subject, &[])?;
        if let Some(trouble) = baseline.troubles.first() {
            return Err(Error::Lab(format!(
                "the roles cannot be placed as they were: {trouble}"
            )));
        }
        let mut before = baseline.session().world().now();
        if incident.lacks_witness
            && baseline
                .snapshot
                .as_ref()
                .is_some_and(|it| it.witness().is_some())
        {
            before = before + steps::WITNESS_FAILS;
        }
        let (outcome, session) = trial::of_steps(&baseline, steps)?;
        let world: &dyn Backend = session.world();
        let plan = &world.plan;
        let entries = world.log.entries();
        let start = world.wall_start();
        Ok(Self {
            lab: trial::lab_of_steps(&baseline, &incident.to_string(), steps, None)?,
            logs: cluster_log::files_of_all(plan, entries, start),
            began: WallTime(start.0 + before.as_millis()),
            has_failed_over: has_failed_over(&baseline, &session),
            incident: incident.clone(),
            steps: steps.to_vec(),
            subject,
            baseline,
            outcome,
        })
    }

    /// Returns the changes that keep the cluster and its roles running. If the fault
    /// `is_transient`, also returns the smallest increase of timeouts that avoids a failover. Each
    /// change has been verified in the simulator.
    #[must_use]
    pub fn preventions(&self, is_transient: bool) -> Vec<Prevention> {
        let Some(search) = Search::of((&self.subject, &self.baseline)) else {
            return Vec::new();
        };
        let mut all = Vec::from_iter(
            is_transient
                .then(|| self.longer_timeouts(&search))
                .flatten(),
        );
        let down = self.outcome.down().count();
        if self.outcome.stops || down > 0 {
            let helps = |remedy: &Remedy| {
                self.with(&[remedy]).is_some_and(|(outcome, _)| {
                    !outcome.stops && (self.outcome.stops || outcome.down().count() < down)
                })
            };
            let what = if self.outcome.stops {
                "The cluster stops"
            } else {
                "A role stays down"
            };
            all.extend(
                search
                    .all()
                    .into_iter()
                    .filter(helps)
                    .map(|remedy| Prevention {
                        text: format!(
                            "{what} because {}. With that changed, it does not.",
                            remedy.cause
                        ),
                        powershell: commands(&[&remedy]),
                    }),
            );
        }
        all
    }

    fn longer_timeouts(&self, search: &Search<'_>) -> Option<Prevention> {
        use Timer::{HealthCheck, Heartbeats, Lease};
        let seconds = self
            .incident
            .lasts
            .filter(|_| self.has_failed_over)?
            .as_secs();
        let (what, choices): (_, &[&[Timer]]) = match self.incident.fault {
            Fault::Freeze(_) => ("pause", &[&[Heartbeats], &[Heartbeats, Lease]]),
            Fault::Partition(_) => ("interruption", &[&[Heartbeats]]),
            Fault::Resource(_, ResourceFault::SqlStalls) => {
                ("stall", &[&[Lease], &[Lease, HealthCheck]])
            }
            Fault::Resource(_, ResourceFault::SqlUnresponsive) => ("silence", &[&[HealthCheck]]),
            _ => return None,
        };
        let candidates = FACTORS.iter().flat_map(|factor| {
            choices
                .iter()
                .filter_map(|timers| search.longer(timers, *factor))
        });
        candidates.into_iter().find_map(|longer| {
            let remedies = Vec::from_iter(longer.iter().map(|it| &it.remedy));
            self.with(&remedies)
                .filter(|(_, has_failed_over)| !has_failed_over)?;
            let settings =
                Vec::from_iter(longer.iter().map(|it| it.setting.as_str())).join(" and ");
            let prices = Vec::from_iter(longer.iter().map(|it| it.price.as_str())).join(", and ");
            Some(Prevention {
                text: format!("With {settings} this {what} of {seconds} s is survived; {prices}."),
                powershell: commands(&remedies),
            })
        })
    }

    /// Plays the incident with remedies; returns its outcome, and whether anything failed over.
    fn with(&self, remedies: &[&Remedy]) -> Option<(Outcome, bool)> {
        let baseline = changed(&self.subject, &self.baseline, remedies)?;
        let (outcome, session) = trial::of_steps(&baseline, &self.steps).ok()?;
        let has_failed_over = has_failed_over(&baseline, &session);
        outcome
            .violation
            .is_none()
            .then_some((outcome, has_failed_over))
    }
}

/// Returns whether a node has lost contact with another node or has halted, or a resource has
/// failed, since the cluster was in the state `baseline`.
fn has_failed_over(baseline: &Baseline, after: &sim::Session) -> bool {
    let before = baseline.session().world().log.entries().len();
    after
        .world()
        .log
        .notices(before)
        .any(|(_, _, notice)| match notice {
            Notice::PeerLost { .. } | Notice::Halted { .. } => true,
            Notice::ResourceState { to, .. } => *to == ResourceState::Failed,
            _ => false,
        })
}

fn commands(remedies: &[&Remedy]) -> String {
    let commands = remedies.iter().flat_map(|remedy| &remedy.fix);
    Vec::from_iter(commands.map(|command| command.line.as_str())).join("\n")
}
