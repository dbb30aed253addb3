//! The failover test: plays a lab file, the *plan*, on the user's own roles in a real cluster.
//!
//! Start at [`Test`]. It rehearses the scenario in the simulator (`rehearsal`), and translates it
//! without sending anything (`preview`). [`Test::run`] then plays it through
//! `real_cluster::scenario`, with clients on this machine (`workstation`). The [`Record`] has the
//! measurement beside the prediction; `measure` derives both in the same way.

mod measure;
mod preview;
mod record;
mod rehearsal;
mod workstation;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use import::Model;
use lab_file::RealCluster;
use lab_file::model::Lab;
use lab_report::report::{Step, StepType, Verdict};
use lab_session::Workstation;
use lab_session::claims::Mismatch;
use real_cluster::Services;
use real_cluster::scenario::{Binding, Connection, RealTarget, Trace};

use measure::Run;
pub use preview::Preview;
use record::Clock;
pub use record::{Circumstances, Impact, Record, RecordedStep, Times};
use workstation::{Client, ThisMachine};

/// A plan that has been rehearsed, and can be carried out on its cluster.
#[derive(Debug)]
pub struct Test {
    /// What the user has to agree to.
    pub preview: Preview,
    cluster: Connection,
    binding: Binding,
    clients: Vec<Client>,
    predicted: Run,
}

impl Test {
    /// Rehearses the scenario of `plan` on `fresh`, the cluster as it is now, or without one on the
    /// plan's own cluster. Nothing is changed.
    ///
    /// # Errors
    /// The reasons why the plan is refused, one on each line.
    pub fn prepare(
        plan: &Lab,
        fresh: Option<&Model>,
        mut cluster: Connection,
    ) -> Result<Self, String> {
        let clients = plan
            .workloads
            .iter()
            .map(|it| Client::of(it, plan))
            .collect::<Result<_, _>>()?;
        let (lab, setup) = rehearsal::compose(plan, fresh)?;
        let binding = Binding::new(lab, &cluster, &|name| {
            fresh.map_or(name, |it| it.real_name(name)).to_owned()
        })?;
        binding.check(plan)?;
        let predicted = rehearsal::play(&binding, setup)?;
        Ok(Self {
            preview: Preview::of(&binding, &predicted, &mut cluster)?,
            cluster,
            binding,
            clients,
            predicted,
        })
    }

    /// Returns what keeps the cluster from being ready, besides the defects of its health check.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        self.binding.obstacles()
    }

    /// Checks that the clients reach their servers.
    ///
    /// # Errors
    /// The first that does not.
    pub fn check_clients(&self) -> Result<(), String> {
        self.clients.iter().try_for_each(Client::check)
    }

    /// Plays the plan up to its first failure, or until `is_interrupted` is set, and restores the
    /// cluster.
    ///
    /// # Errors
    /// The cluster is no longer as it was rehearsed, or another operator has locked it; nothing
    /// was changed.
    pub fn run(
        mut self,
        file: &RealCluster,
        is_interrupted: &AtomicBool,
        progress: &mut dyn FnMut(&Step),
    ) -> Result<Record, String> {
        let clients = std::mem::take(&mut self.clients);
        let aliases = self.binding.aliases().collect();
        let mut machine = ThisMachine::start(clients, file, aliases, Instant::now());
        self.run_with(&mut machine, is_interrupted, progress)
    }

    /// Runs like [`Self::run`] with other clients, whose times count from this call.
    ///
    /// # Errors
    /// As for [`Self::run`].
    pub fn run_with(
        self,
        clients: &mut dyn Workstation,
        is_interrupted: &AtomicBool,
        progress: &mut dyn FnMut(&Step),
    ) -> Result<Record, String> {
        let binding = &self.binding;
        let terms = self.preview.terms.clone();
        let mut target = RealTarget::open(self.cluster, binding, terms, clients, is_interrupted)?;
        let mut played = lab_player::play_on(&mut target, progress);
        let mut trace = target.finish();
        // A fault or action without a result ends the run at once too.
        let is_cut_short = |it: &Step| {
            it.verdict == Verdict::Inconclusive && matches!(it.step, StepType::Fault | StepType::Do)
        };
        let was_stopped = trace.was_stopped
            || played.steps.iter().any(is_cut_short)
            || is_interrupted.load(Ordering::Relaxed)
            || !matches!(trace.services, Services::Answer { .. });
        for it in std::mem::take(&mut trace.rollback) {
            // The error of a command does not matter if all has been restored all the same.
            let error = it
                .error
                .filter(|_| !trace.doubts.is_empty())
                .map(String::from);
            played.add_disruption(Step::of_rollback(
                it.text,
                it.at.into(),
                it.until.into(),
                error,
            ));
        }
        // What fails after somebody else's change says nothing about the cluster.
        for step in played
            .steps
            .iter_mut()
            .filter(|it| it.verdict == Verdict::Failed)
        {
            // Reports round times to microseconds.
            let decided_at = measure::time(step.until) + Duration::from_millis(1);
            if trace.disturbed_at.is_some_and(|it| it <= decided_at) {
                step.verdict = Verdict::Inconclusive;
            }
        }
        let starts = measure::starts(&trace.states, binding);
        let (verdict, why, workloads) = played.conclude(&binding.lab, &binding.plan, &starts);
        let measured = Run {
            steps: played.steps,
            states: std::mem::take(&mut trace.states),
            workloads,
        };
        // The simulator does not predict Pacemaker.
        let predicted = Some(&self.predicted).filter(|_| binding.is_windows());
        let mut record = Record::of(binding, &measured, predicted, &trace);
        record.thresholds = self.preview.thresholds_after(binding, &measured);
        // The clients of a run that was stopped have had no time for their last answer.
        (record.verdict, record.problems) = match was_stopped {
            true => {
                let has_lost = record.steps.iter().any(|it| it.lost_writes > 0);
                (
                    record.verdict_so_far(),
                    Vec::from_iter(why.filter(|_| has_lost)),
                )
            }
            false => (verdict, Vec::from_iter(why)),
        };
        record.conclude(binding, trace);
        record.circumstances.max_outage_s = self.preview.max_outage_s;
        record.hide_secrets(binding);
        Ok(record)
    }
}

impl Record {
    /// Returns the verdict of a run that has not reached its end.
    fn verdict_so_far(&self) -> Verdict {
        let mut steps = self.steps.iter();
        match steps.any(|it| it.step.verdict == Verdict::Failed || it.lost_writes > 0) {
            true => Verdict::Failed,
            false => Verdict::Inconclusive,
        }
    }

    /// Adds the supervisor's findings, any of which prevents a pass.
    fn conclude(&mut self, binding: &Binding, trace: Trace) {
        let is_down = matches!(trace.services, Services::Down { .. });
        self.verdict = match (&trace.alarm, self.verdict) {
            (Some((_, Mismatch::False(_))), _) => Verdict::Failed,
            (None, _) if is_down && trace.doubts.is_empty() => Verdict::Failed,
            (alarm, Verdict::Passed) if alarm.is_some() || !trace.doubts.is_empty() => {
                Verdict::Inconclusive
            }
            (_, other) => other,
        };
        let first = trace.alarm.map(|(_, mismatch)| mismatch.to_string());
        self.problems
            .splice(0..0, first.into_iter().chain(trace.later_failures));
        self.problems.extend(trace.doubts);
        if self.problems.is_empty() && !matches!(trace.services, Services::Answer { .. }) {
            self.problems
                .push("not all services answer after the rollback".to_owned());
        }
        let clock = Clock::ending_now(trace.took);
        for it in &mut self.steps {
            it.time = clock.time(measure::time(it.step.at));
        }
        let notes = trace.notes.iter();
        self.warnings
            .extend(notes.map(|(at, what)| format!("{}: {what}", clock.time(*at))));
        self.warnings.extend(trace.warnings);
        for (role, node) in trace.failed_on {
            let place = (binding.role_name(role), binding.plan.names.of_node(node));
            self.failed_on
                .extend(Some(place).filter(|it| !self.failed_on.contains(it)));
        }
        self.circumstances = Circumstances {
            software: binding.software(),
            before: trace.before,
            after: trace.after,
            not_restored: trace.not_restored,
            rollback_after_s: trace.rollback_at.since(base::Timestamp::ZERO).as_secs_f64(),
            ..Circumstances::of_this_run(clock)
        };
    }
}
