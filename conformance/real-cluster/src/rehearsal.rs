//! Rehearses a case in the simulator, restricted to what a real cluster offers, before that cluster
//! is touched. This rejects cases that could not finish, or that would pass only because they
//! cannot observe what they test.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use base::{Generation, PaxosTag};
use conformance::{
    Case, Document, Evidence, Factory, Health, Observation, Of, PlainReply, Refusal, Shape, Shaped,
    Stop, Subject, Trial, Verdict, in_time, run_case,
};
use lab_file::ClusterKind;

use crate::operation::{NodeAction, RemoteOperation};
use crate::script::{FORMS_NONE, Script};
use crate::survey::Survey;
use crate::undo::in_order;
use crate::{dialect, unfit};

const INSIDE: &str = "it needs to see what happens inside the cluster service";

/// The estimated time of a batch of commands on a real cluster.
const COMMAND: Duration = Duration::from_millis(500);
/// The estimated time of commands that only touch the files of the recording resource, the suite's
/// script that logs the calls of its entry points.
const FILE_COMMAND: Duration = Duration::from_millis(100);

const FORMING_MAX: Duration = Duration::from_secs(300);

/// The predicted effect of one case or a whole run on a cluster.
#[derive(Debug, Clone, Default)]
pub struct Forecast {
    /// The commands, those of the rollback included.
    pub commands: Vec<String>,
    /// The expected time on the wall clock, without the boots of nodes.
    pub duration: Duration,
    /// How often a node is powered off or rebooted.
    pub power_offs: usize,
    /// How often nodes are cut off from each other.
    pub partitions: usize,
    /// The exact values that the case asserts, each with its evidence.
    pub values: BTreeMap<String, Option<Evidence>>,
}

impl Forecast {
    /// Adds the forecast of another case, without its commands and values.
    pub fn add(&mut self, other: &Self) {
        self.duration += other.duration;
        self.power_offs += other.power_offs;
        self.partitions += other.partitions;
    }
}

impl fmt::Display for Forecast {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let minutes = self.duration.as_secs().div_ceil(60);
        let power_offs = self.power_offs;
        let boots = if power_offs > 0 { " and the boots" } else { "" };
        write!(
            f,
            "expected duration: {minutes} min{boots}; power-offs: {power_offs}; partitions: {}",
            self.partitions
        )
    }
}

impl Survey {
    /// Rehearses a case, and returns its forecast.
    ///
    /// # Errors
    /// The reason why the case does not apply.
    pub fn rehearse(
        &self,
        case: &Case,
        generation: Generation,
        timeout: Duration,
    ) -> Result<Forecast, Refusal> {
        let is_pacemaker = self.file.kind == ClusterKind::Pacemaker;
        if generation != self.generation {
            if is_pacemaker {
                return Err(unfit("it needs a release of Windows"));
            }
            let own = self.generation;
            return Err(unfit(format!(
                "release: the case has {generation}, the cluster {own}"
            )));
        }
        let mut rehearsal = Rehearsal::new(self)?;
        let mut trial = Trial::new(&mut rehearsal, generation);
        let ended = (case.run)(&mut trial);
        let values = trial.values().clone();
        match ended {
            _ if is_pacemaker && values.keys().any(|it| it.starts_with("event ")) => {
                return Err(unfit("it needs the events of Windows"));
            }
            Err(Stop::NotApplicable(why)) => return Err(unfit(why)),
            _ if rehearsal.veil.seen.overheard.get() => return Err(unfit(INSIDE)),
            Err(_) => return Err(unfit(self.why_it_fails(case))),
            Ok(()) => {}
        }
        // Reject a case without steps: it would only test the initial placement of groups, which
        // the suite itself sets on a real cluster.
        let seen = &rehearsal.veil.seen;
        if rehearsal.steps == 0 && !seen.groups.is_empty() && seen.calls.is_empty() {
            return Err(unfit(FORMS_NONE));
        }
        if is_pacemaker && Document::of_pacemaker(&case.id).is_empty() {
            return Err(unfit(
                "no document of Pacemaker or corosync states what it asserts",
            ));
        }
        in_time(rehearsal.elapsed(), timeout.saturating_mul(self.file.speed))?;
        rehearsal.finish()?;
        let waits = rehearsal.elapsed().saturating_sub(rehearsal.forming);
        let duration = waits / self.file.speed.max(1)
            + rehearsal.forecast.duration
            + self.poll * rehearsal.polls;
        Ok(Forecast {
            duration,
            values,
            ..rehearsal.forecast
        })
    }

    /// Returns why a case failed its rehearsal: it needs internal state that a real cluster hides,
    /// or it does not hold for this cluster's shape (its nodes, witness, networks and settings).
    fn why_it_fails(&self, case: &Case) -> &'static str {
        match run_case(case, self.generation, &Shaped(self.shape())).verdict {
            Verdict::Passed => INSIDE,
            _ => "it does not hold in the simulator with this cluster's shape and settings",
        }
    }
}

struct Rehearsal {
    simulator: Box<dyn Subject>,
    script: Script,
    veil: Veil,
    forecast: Forecast,
    owed: Vec<RemoteOperation>,
    /// The time that simulated clusters took to form, which a real one does not need.
    forming: Duration,
    /// The number of faults, commands and queries so far.
    steps: u32,
    /// The polls that add to the waits: one before the case, and one at the end of each wait.
    polls: u32,
}

impl Rehearsal {
    fn new(survey: &Survey) -> Result<Self, Refusal> {
        let has_logs = survey.file.kind == ClusterKind::Windows;
        Ok(Self {
            simulator: Shaped(survey.shape()).make()?,
            script: Script::new(Arc::new(survey.clone())),
            veil: Veil {
                has_logs,
                ..Veil::default()
            },
            forecast: Forecast::default(),
            owed: Vec::new(),
            forming: Duration::ZERO,
            steps: 0,
            polls: 1,
        })
    }

    fn step(
        &mut self,
        operations: impl FnOnce(&mut Script, &Observation) -> Result<Vec<RemoteOperation>, Refusal>,
    ) -> Result<(), Refusal> {
        self.steps += 1;
        self.end_faults()?;
        let operations = operations(&mut self.script, self.simulator.observe())?;
        self.note(&operations)
    }

    fn end_faults(&mut self) -> Result<(), Refusal> {
        let due = self.script.due(self.simulator.observe().at);
        self.note(&due)
    }

    fn note(&mut self, operations: &[RemoteOperation]) -> Result<(), Refusal> {
        let survey = &self.script.survey;
        let is_cut = |it: &RemoteOperation| matches!(it, RemoteOperation::Cut { .. });
        self.forecast.partitions += usize::from(operations.iter().any(is_cut));
        let time = |batch: &Vec<RemoteOperation>| match batch.first() {
            Some(RemoteOperation::Recorder(..)) => FILE_COMMAND,
            _ => COMMAND,
        };
        self.forecast.duration += survey
            .batches(operations)
            .iter()
            .map(time)
            .sum::<Duration>();
        for operation in operations {
            let is_off = matches!(
                operation,
                RemoteOperation::Node(_, NodeAction::PowerOff | NodeAction::Reboot)
            );
            self.forecast.power_offs += usize::from(is_off);
            let place = operation.place().map_or("a member", |it| &it.alias);
            let place = if operation.is_hook() { "here" } else { place };
            self.forecast.commands.push(format!(
                "{place}: {}",
                dialect::command(operation, &survey.file)?
            ));
            self.owed
                .extend(operation.undone_by(Some("<as before>".to_owned()), &survey.members));
        }
        Ok(())
    }
}

impl Subject for Rehearsal {
    fn form(&mut self, _lab: &str) -> Result<(), Refusal> {
        Err(unfit(FORMS_NONE))
    }

    fn adopt(&mut self, lab: &str) -> Result<(), Refusal> {
        self.finish()?;
        let operations = self.script.adopt(lab)?;
        self.note(&operations)?;
        self.veil.seen.events.clear();
        self.simulator.form(lab)?;
        let mut is_up = |seen: &Observation| seen.nodes.keys().all(|node| seen.up(node));
        self.simulator.wait(FORMING_MAX, &mut is_up);
        self.forming += self.simulator.observe().at;
        Ok(())
    }

    fn shape(&self) -> Option<Shape> {
        self.simulator.shape()
    }

    fn finish(&mut self) -> Result<(), Refusal> {
        self.end_faults()?;
        let owed = in_order(std::mem::take(&mut self.owed));
        self.note(&owed)
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        self.faults(&[fault.to_owned()])
    }

    fn faults(&mut self, faults: &[String]) -> Result<(), Refusal> {
        self.step(|script, seen| script.faults(faults, seen))?;
        self.simulator.faults(faults)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        self.step(|script, seen| script.action(action, seen))?;
        self.simulator.act(action)
    }

    fn answer(&mut self, action: &str) -> Result<PlainReply, Refusal> {
        self.step(|script, seen| script.action(action, seen))?;
        self.simulator.answer(action)
    }

    fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Refusal> {
        self.step(|script, _| Ok(vec![script.read(of, name)?]))?;
        self.simulator.property(through, of, name)
    }

    /// Reads a setting. On Pacemaker the value comes from the surveyed shape of the cluster, so no
    /// command is sent.
    fn setting(&mut self, of: &Of, name: &str) -> Result<PlainReply, Refusal> {
        match self.script.survey.file.kind {
            ClusterKind::Windows => self.property(None, of, name),
            ClusterKind::Pacemaker => self.simulator.setting(of, name),
        }
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        self.step(|script, _| script.health(resource, health))?;
        self.simulator.health(resource, health)
    }

    fn elapsed(&mut self) -> Duration {
        self.simulator.elapsed()
    }

    fn observe(&mut self) -> &Observation {
        self.veil.over(self.simulator.observe())
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        self.polls += 1;
        let is_decided = self.veil.seen.overheard.get();
        !is_decided
            && self
                .simulator
                .wait(bound, &mut |all| until(self.veil.over(all)))
    }
}

/// A filter that hides the state that a real cluster does not show. Values that cases compare are
/// falsified instead, because two absent values would compare as equal.
#[derive(Default)]
struct Veil {
    seen: Observation,
    has_logs: bool,
    tags: u64,
}

impl Veil {
    fn over(&mut self, all: &Observation) -> &Observation {
        let seen = &mut self.seen;
        (seen.at, seen.witness) = (all.at, all.witness.clone());
        (seen.nodes, seen.groups) = (all.nodes.clone(), all.groups.clone());
        seen.calls.clone_from(&all.calls);
        if self.has_logs {
            seen.events.extend(all.since(seen.events.len()).cloned());
        }
        let mut wrong_tag = || {
            self.tags += 1;
            Some(PaxosTag {
                sequence: u64::from(u32::MAX) - self.tags,
                ..PaxosTag::default()
            })
        };
        for node in seen.nodes.values_mut() {
            (node.tag, node.cluster_state, node.has_witness_hive) = (wrong_tag(), None, true);
            (node.log, node.registry) = Default::default();
            node.votes = node.votes.filter(|it| it.held);
        }
        if let Some(witness) = &mut seen.witness {
            witness.tag = wrong_tag();
        }
        seen
    }
}
