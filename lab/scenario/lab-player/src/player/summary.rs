//! Builds the report of a run, with its verdict and the list of what was not checked.

use std::collections::BTreeMap;

use base::Timestamp;
use lab_backend::Applications;
use lab_backend::backend::Backend;
use lab_backend::checkers::{Overlap, Violation};
use lab_backend::trouble::{self, Miss, Overload, Overrun};
use lab_file::model::{Invariant, Keep, Lab, Skipped};
use lab_report::database_text;
use lab_report::report::clients::ClientTimeline;
use lab_report::report::crash::CrashState;
use lab_report::report::writes::StepRef;
use lab_report::report::{
    Broken, Exempted, Failover, FailureKind, LateStop, MeasuredLimit, RunLog, RunReport, Step,
    StepType, Unchecked, VERSION, Verdict, WorkloadSeen,
};
use lab_session::Session;

use super::downtime::RoleOutage;
use super::rows::{DisruptiveRow, stop_warning};
use super::step_log::StepLog;
use super::{failover, limits};
use crate::workload::{Disruption, Record};

/// Returns whether a checker is enabled, given the invariants (`rules`) that the lab file selects.
/// Checkers that belong to no such invariant always run.
pub(super) fn is_wanted(checker: &str, rules: &[Invariant]) -> bool {
    let rule = match checker {
        "single-owner" | "stop-deadline" => Invariant::SingleOwner,
        "reservation" => Invariant::OneReservationHolder,
        "one-primary" | "stale-life" => Invariant::NoSplitBrain,
        "dependency-order" => Invariant::DependencyOrder,
        "replica-tags" | "durability" | "update-order" | "db-references" => Invariant::DbConverges,
        "epochs" => Invariant::EpochMonotonic,
        "address-unique" => Invariant::AddressUnique,
        "name-owned-once" => Invariant::NameOwnedOnce,
        "votes" => Invariant::VotesAddUp,
        "no-leaks" | "bounds" => Invariant::NoLeaks,
        _ => return true,
    };
    rules.contains(&rule)
}

/// The results of a scenario that has been played.
#[derive(Debug)]
pub struct Played {
    /// The steps, as a report has them.
    pub steps: Vec<Step>,
    pub(super) misses: BTreeMap<usize, Miss>,
    pub(crate) began: Timestamp,
    pub(crate) clients: Vec<Record>,
    pub(super) timelines: Vec<ClientTimeline>,
    /// The outages of roles that exceed the lab's limit.
    pub(super) outages: Vec<RoleOutage>,
    pub(super) disruptions: Vec<DisruptiveRow>,
    pub(super) unchecked_fault: Option<usize>,
    pub(super) crash_state: Option<CrashState>,
    pub(super) limits: Vec<MeasuredLimit>,
    pub(super) log: Option<StepLog>,
}

impl Played {
    /// Returns the first step that did not pass.
    pub(crate) fn first_problem(&self) -> Option<&Step> {
        let mut steps = self.steps.iter();
        steps.find(|it| it.verdict != Verdict::Passed && !it.for_other_backends)
    }

    /// Adds a step that the target has made by itself, and that may have lost writes.
    pub fn add_disruption(&mut self, step: Step) {
        let at = Timestamp::ZERO + step.at.duration();
        self.disruptions.push(DisruptiveRow {
            row: self.steps.len(),
            at,
        });
        self.steps.push(step);
    }

    /// Returns the verdict of a run of [`play_on`](crate::play_on), a reason if no single step
    /// explains it, and what its clients have seen. `starts` are the failovers and restarts that
    /// polls have shown.
    pub fn conclude(
        &mut self,
        lab: &Lab,
        plan: &lab_plan::Plan,
        starts: &[(base::GroupId, lab_report::report::writes::FailoverRef)],
    ) -> (Verdict, Option<String>, Vec<WorkloadSeen>) {
        let steps = self.disruptions();
        let failures = Vec::from_iter(
            self.clients
                .iter_mut()
                .filter_map(|it| it.assess_outside(&steps, plan, starts)),
        );
        let seen = Vec::from_iter(self.clients.iter().map(Record::seen));
        let (verdict, why) = match failures.is_empty() {
            true => self.verdict_with(self.doubt(lab, &seen).or_else(|| self.unmeasured(lab, &[]))),
            false => (Verdict::Failed, Some(failures.join("; "))),
        };
        (verdict, why, seen)
    }

    /// Ends the lab and reports the run.
    pub(super) fn report(mut self, session: &mut Session, lab: &Lab, seed: u64) -> RunReport {
        session.world_mut().finish_checks();
        // Measure first: taking the lab down takes time, and ends the processes that limits apply
        // to.
        let disruptions = self.disruptions();
        for record in &mut self.clients {
            record.assess(&disruptions, session.world());
        }
        let mut report = self.report_so_far(session.world(), lab, seed);
        self.excuse_steps(session.world());
        let slow_failovers = self.excuse_failovers(lab, &mut report.violations, session.world());
        session.world_mut().end_lab();
        let violations = session.world().checkers.violations().iter().map(broken);
        report.violations.splice(0..0, violations);
        // A violated invariant or a failed step fails the run. Otherwise an inconclusive step, or
        // any of these reasons, makes it inconclusive.
        let doubt = session
            .world()
            .malfunction()
            .or(slow_failovers)
            .or_else(|| self.doubt(lab, &report.workloads))
            .or_else(|| self.unmeasured(lab, &report.failovers))
            .or_else(|| report.settings.doubt());
        (report.verdict, report.why) = self.verdict_with(doubt);
        report.failure = match report.verdict {
            _ if !report.violations.is_empty() => Some(FailureKind::Safety),
            Verdict::Failed => Some(FailureKind::Expectation),
            _ => None,
        };
        if report.failure.is_some() {
            (report.verdict, report.why) = (Verdict::Failed, None);
        }
        if let Some(log) = &self.log {
            let broken = report.violations.first().map(|broken| &broken.what);
            log.verdict(report.verdict, broken.or(report.why.as_ref()));
        }
        (report.steps, report.clients) = (self.steps, self.timelines);
        report.close(&session.world().doubts);
        report
    }

    /// Makes the failed steps inconclusive that this computer's trouble could explain.
    fn excuse_steps(&mut self, world: &dyn Backend) {
        let steps = self.steps.iter_mut().enumerate();
        for (row, step) in steps.filter(|(_, step)| step.verdict == Verdict::Failed) {
            let [at, until] = [step.at, step.until].map(|it| Timestamp::ZERO + it.duration());
            let miss = self.misses.remove(&row);
            let miss = miss.unwrap_or(Miss::new(at..until, Overrun::Unknown));
            let Some(excuse) = trouble::excuse(world, &miss) else {
                continue;
            };
            step.verdict = Verdict::Inconclusive;
            step.detail = Some(excuse.added_to(step.detail.as_deref().unwrap_or_default()));
            if step.warning == Some(stop_warning(Verdict::Failed)) {
                step.warning = Some(stop_warning(step.verdict));
            }
        }
    }

    /// Takes the limit on failover times out of `violations` if this computer's trouble could
    /// explain every outage that has exceeded it, and returns why the run is then inconclusive.
    fn excuse_failovers(
        &self,
        lab: &Lab,
        violations: &mut Vec<Broken>,
        world: &dyn Backend,
    ) -> Option<String> {
        let is_limit = |it: &Broken| it.invariant == limits::FAILOVER_LIMIT;
        let place = violations.iter().position(is_limit)?;
        let misses = limits::misses(lab, &self.outages, world);
        let excuses = misses.iter().map(|it| trouble::excuse(world, it));
        let excuse = excuses.collect::<Option<Vec<_>>>()?.pop()?;
        Some(excuse.added_to(&violations.remove(place).what))
    }

    fn verdict_with(&self, doubt: Option<String>) -> (Verdict, Option<String>) {
        let any = |verdict| self.steps.iter().any(|it| it.verdict == verdict);
        match doubt {
            _ if any(Verdict::Failed) => (Verdict::Failed, None),
            _ if any(Verdict::Inconclusive) => (Verdict::Inconclusive, None),
            None => (Verdict::Passed, None),
            why => (Verdict::Inconclusive, why),
        }
    }

    /// Returns why a run without failures is inconclusive, if it is.
    fn doubt(&self, lab: &Lab, workloads: &[WorkloadSeen]) -> Option<String> {
        if let Some(why) = workloads.iter().find_map(WorkloadSeen::inconclusive) {
            return Some(why);
        }
        let skipped = self.steps.iter().find(|it| it.is_skipped_unexpectedly());
        if let Some(step) = skipped.filter(|_| lab.skipped == Skipped::Inconclusive) {
            let place = step.place();
            return Some(format!(
                "the step in {place} was skipped; use another backend, or name the backends that \
                 it is for with `backends`"
            ));
        }
        let has_rule = lab.invariants.failover_max.is_some()
            || lab.workloads.iter().any(|it| !it.verify.is_empty());
        let is_checked_at_end = has_rule && !self.disruptions.is_empty();
        if self.expectations(Verdict::Passed) == 0 && !is_checked_at_end {
            return Some("no expectation was checked".to_owned());
        }
        if let Some(row) = self.unchecked_fault.filter(|_| !is_checked_at_end) {
            return Some(format!(
                "every check ended before the cluster noticed the fault in {}; add an `expect` \
                 after it",
                self.steps[row].place()
            ));
        }
        let is_heard = |name: &str, it: &Record| it.name() == name && it.longest().is_some();
        let mut names = lab.workloads.iter().map(|it| &it.name);
        let unheard = names.find(|name| !self.clients.iter().any(|it| is_heard(name, it)));
        unheard.map(|name| format!("workload {name} never had an answer"))
    }

    /// Describes a limit or `verify` rule of the lab file for which the run has no measurement.
    fn unmeasured(&self, lab: &Lab, failovers: &[Failover]) -> Option<String> {
        let rules = self.clients.iter().flat_map(Record::unchecked);
        let mut all = rules.chain(limits::unchecked(lab, failovers, &self.outages));
        let Unchecked { invariant, why } = all.next()?;
        Some(format!("`{invariant}` was not checked: {why}"))
    }

    fn expectations(&self, verdict: Verdict) -> usize {
        let counts = |it: &&Step| it.step == StepType::Expect && it.verdict == verdict;
        self.steps.iter().filter(counts).count()
    }

    /// Returns the faults and disruptive actions that were carried out.
    fn disruptions(&self) -> Vec<Disruption> {
        let disruption = |&DisruptiveRow { row: index, at }| {
            // A random fault that found nothing to break also has the verdict Passed, but unlike a
            // fault that hit, it has a `detail`.
            let is_done = |it: &&Step| it.verdict == Verdict::Passed && it.detail.is_none();
            let row = self.steps.get(index).filter(is_done)?;
            let key = format!("{}:", row.step.label());
            // A step written in YAML's flow style has its keyword in its text already.
            let has_key = row.text.trim_start_matches(['{', ' ']).starts_with(&key);
            let step = StepRef {
                at: row.at,
                place: row.place(),
                row: index,
                text: match has_key {
                    true => row.text.clone(),
                    false => format!("{key} {}", row.text),
                },
            };
            let is_fault = row.step == StepType::Fault;
            Some(Disruption { at, is_fault, step })
        };
        self.disruptions.iter().filter_map(disruption).collect()
    }

    fn unchecked(&self, world: &dyn Backend, lab: &Lab, failovers: &[Failover]) -> Vec<Unchecked> {
        let checker = |invariant| Unchecked {
            invariant,
            why: match is_wanted(invariant, &lab.invariants.rules) {
                true => format!("backend {} cannot check it", world.info.name),
                false => "turned off in the lab file".to_owned(),
            },
        };
        let mut all: Vec<Unchecked> = world
            .checkers
            .unchecked()
            .iter()
            .copied()
            .map(checker)
            .collect();
        all.extend(limits::unchecked(lab, failovers, &self.outages));
        all.extend(self.clients.iter().flat_map(Record::unchecked));
        all.sort_by(|one, other| (&one.why, one.invariant).cmp(&(&other.why, other.invariant)));
        all
    }

    /// Builds the report without the steps, the verdict and the checkers' violations.
    fn report_so_far(&self, world: &dyn Backend, lab: &Lab, seed: u64) -> RunReport {
        let entries = world.log.entries();
        let plan = &world.plan;
        let failovers = failover::breakdown(entries, plan);
        let mut violations = limits::exceeded(lab, &failovers, &self.outages, world);
        violations.extend(self.clients.iter().flat_map(|it| it.broken(&self.clients)));
        let of_failovers = limits::measured(lab, &failovers, &self.outages, world.now());
        let applications = world.applications();
        let logged = applications.filter(|_| lab.report.keep_logs != Keep::Never);
        let programs = Some(plan.program_names()).filter(|it| !it.is_empty());
        let not_tested = programs.filter(|_| applications.is_none()).map(|it| {
            format!(
                "backend `{}` leaves out the programs ({it})",
                world.info.name
            )
        });
        RunReport {
            not_tested,
            lab_errors: world.errors.clone(),
            overload: Overload::of(world),
            settings: lab_report::report::Settings::of(lab, &self.steps),
            program_failures: applications.map(Applications::failures).unwrap_or_default(),
            program_logs: logged.map(Applications::logs).unwrap_or_default(),
            version: VERSION,
            lab: lab.name.clone(),
            seed,
            generation: lab.cluster.generation,
            backend: world.info.name,
            speed: Some(world.clock_speed()).filter(|it| *it > 1),
            verdict: Verdict::Inconclusive,
            why: None,
            skipped_expectations: self.expectations(Verdict::NotApplicable),
            failure: None,
            trace: world.trace_hash(),
            began: self.began.into(),
            elapsed: world.now().into(),
            unchecked_invariants: self.unchecked(world, lab, &failovers),
            exempted_overlaps: exempted(world.checkers.overlaps().cloned().collect(), world.now()),
            findings: LateStop::all(world),
            limits: Vec::from_iter(self.limits.iter().cloned().chain(of_failovers)),
            doubts: Vec::new(),
            closing: Vec::new(),
            failovers,
            workloads: self.clients.iter().map(|it| it.seen_in(world)).collect(),
            crash_state: self.crash_state.clone(),
            violations,
            log: RunLog::of(world),
            databases: match lab.report.keep_database {
                Some(_) => databases(world),
                None => Vec::new(),
            },
            steps: Vec::new(),
            clients: Vec::new(),
        }
    }
}

fn exempted(mut overlaps: Vec<Overlap>, end: Timestamp) -> Vec<Exempted> {
    overlaps.retain(|it| !it.exempt.reason.is_finding());
    overlaps.sort_by_key(|it| it.from);
    let row = |it: Overlap| Exempted {
        invariant: it.checker,
        reason: it.exempt.reason,
        at: it.from.into(),
        took: it.length(end).into(),
        what: it.exempt.what,
    };
    overlaps.into_iter().map(row).collect()
}

/// Returns the name and the cluster database, as text, of each running node.
fn databases(world: &dyn Backend) -> Vec<(String, String)> {
    let nodes = world.live().iter();
    let shown = nodes.filter_map(|node| {
        let snapshot = world.snapshot(node)?;
        let name = world.plan.names.of_node(node);
        Some((name, database_text::text(&snapshot.hive)))
    });
    shown.collect()
}

fn broken(violation: &Violation) -> Broken {
    Broken {
        invariant: violation.checker.to_owned(),
        clause: violation.clause.to_owned(),
        at_us: violation.at.0 / 1_000,
        what: violation.what.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excepted_invariant_is_not_checked() {
        assert!(is_wanted("single-owner", &Invariant::STANDARD));
        assert!(!is_wanted("single-owner", &[Invariant::DbConverges]));
        assert!(is_wanted("states", &[]));
    }
}
