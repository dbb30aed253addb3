//! A repeatable simulated run, to which the user can add faults and actions.

use std::any::Any;
use std::time::Duration;

use anyhow::{Error, bail, ensure};
use base::Timestamp;
use lab_file::model::{Ending, Fault, Lab, Step, StepKind};
use lab_file::words::Context;
use lab_player::History;
use lab_report::report::{RunReport, Verdict};
use lab_report::state_dump::StateDump;
use sim::swarm::{self, ActKind, Failure, SwarmPlan, run_watched};
use sim::{Options, World};

/// How long a scenario continues after the last fault or action that the user added.
const AFTER_ACTS: Duration = Duration::from_secs(600);

/// The inputs that determine a run.
#[derive(Clone)]
pub(super) enum Run {
    /// A lab, its seed, and the faults and actions that the user added.
    Scenario(Box<Lab>, u64, Vec<(Timestamp, Step)>),
    Swarm(Box<SwarmPlan>),
}

/// What the user adds to a run, in the words of a lab file.
pub(super) enum Typed {
    Fault(String),
    Action(String),
}

impl Typed {
    fn step(&self, lab: &Lab) -> Result<Step, String> {
        let context = Context::of(&lab.text)?;
        Ok(match self {
            Self::Fault(words) => {
                let fault = Fault {
                    position: lab_file::Position::default(),
                    ..context.fault(&[], words)?
                };
                Step::manual(StepKind::Fault(fault), words)
            }
            Self::Action(words) => {
                let action = context.action(&[], words)?;
                Step::manual(StepKind::Do(action, Ending::Accepted), words)
            }
        })
    }
}

/// The outcome of a run.
#[derive(Default)]
pub(super) struct End {
    pub(super) failure: Option<String>,
    /// Why the last step that the user added did not pass.
    pub(super) refusal: Option<String>,
}

impl Run {
    /// Plays the run, calling `watch` after every change of the simulated world and at the end,
    /// until `watch` returns false.
    pub(super) fn play(&self, watch: &mut dyn FnMut(&World) -> bool) -> anyhow::Result<End> {
        let mut goes_on = true;
        let mut watch = |world: &World| {
            goes_on = goes_on && watch(world);
            goes_on
        };
        match self {
            Self::Scenario(lab, seed, acts) => {
                let mut session = sim::open((**lab).clone(), Options::new(*seed))?;
                let report = play_with(&mut session, *seed, acts, &mut |backend| {
                    (backend as &dyn Any).downcast_ref().is_some_and(&mut watch)
                });
                watch(session.world());
                Ok(end_of(&report))
            }
            Self::Swarm(plan) => {
                let (outcome, world) = run_watched(plan, &mut watch)?;
                watch(&world);
                Ok(End {
                    failure: outcome.failure.map(failure_text),
                    refusal: None,
                })
            }
        }
    }

    /// Replays the run, and returns the state after change number `place`, counted from 0.
    pub(super) fn snapshot(&self, place: usize) -> anyhow::Result<StateDump> {
        let mut places = 0..;
        let mut taken = None;
        self.play(&mut |world| {
            taken = (places.next() == Some(place)).then(|| StateDump::of(world));
            taken.is_none()
        })?;
        Ok(taken.unwrap_or_default())
    }

    /// Returns a copy of the run with a fault or action added at the time `at`.
    pub(super) fn with(&self, what: &Typed, at: Timestamp) -> anyhow::Result<Self> {
        let mut run = self.clone();
        match &mut run {
            Self::Scenario(lab, _, acts) => {
                acts.retain(|(time, _)| *time < at);
                acts.push((at, what.step(lab).map_err(Error::msg)?));
            }
            Self::Swarm(plan) => {
                let at = at.since(Timestamp::ZERO);
                ensure!(
                    at < plan.length,
                    "fault injection has ended at this time; go back with r or t first"
                );
                let step = what.step(&plan.lab).map_err(Error::msg)?;
                let act = of_swarm(step)?;
                plan.acts.push((at, act));
            }
        }
        Ok(run)
    }
}

fn play_with(
    session: &mut sim::Session,
    seed: u64,
    acts: &[(Timestamp, Step)],
    watch: &mut lab_player::Watcher<'_>,
) -> RunReport {
    let Some(((first, _), (last, _))) = acts.first().zip(acts.last()) else {
        return lab_player::play_watched(session, seed, &mut |_| {}, watch);
    };
    let mut history = History::of_scenario(session, seed, *first, watch);
    for (at, step) in acts {
        history.run_to(session, *at, watch);
        history.perform(session, std::slice::from_ref(step), watch);
    }
    history.run_to(session, *last + AFTER_ACTS, watch);
    history.report(session)
}

/// Converts a step that the user typed into an act (a fault or action) of a `looksalive swarm`
/// plan.
fn of_swarm(step: Step) -> anyhow::Result<swarm::Act> {
    let (text, kind) = match step.kind {
        StepKind::Fault(fault) => (format!("fault: {}", step.text), ActKind::Fault(fault)),
        StepKind::Do(action, _) => (step.text, ActKind::Action(action)),
        _ => bail!("a seed of the swarm takes only faults and commands"),
    };
    Ok(swarm::Act { text, kind })
}

fn end_of(report: &RunReport) -> End {
    let by_hand = report.steps.iter().rfind(|row| row.line == 0);
    let refused = by_hand.filter(|row| row.verdict != Verdict::Passed);
    End {
        failure: report.failure.map(|kind| kind.label().to_owned()),
        refusal: refused.and_then(|row| row.detail.clone()),
    }
}

fn failure_text(failure: Failure) -> String {
    let rule = failure.invariant.unwrap_or_default();
    let kind = failure.kind.label();
    let at = failure.at.0;
    format!("{kind}, {rule} at {at:.3} ms: {}", failure.what)
}
