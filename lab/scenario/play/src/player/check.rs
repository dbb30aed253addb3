//! Checks one expectation or condition of a scenario, and writes the verdict into its report row.

use base::Timestamp;
use file::model::Expectation;
use file::span_text;

use super::Player;
use super::step_limit::StepLimit;
use super::watch::Watch;
use crate::claims::Truth;
use crate::report::{StepType, Verdict};
use crate::workload::Record;

/// An expectation or condition with its row of the report.
#[derive(Debug)]
pub(super) struct Check {
    pub(super) watch: Watch,
    pub(super) row: usize,
    /// Whether it is a `when` condition, whose failure is inconclusive and skips the guarded steps.
    is_condition: bool,
    /// Only in files with a schema version before `lab: 4`: the time limit that the expectation
    /// would have from that version on. Missing it causes a warning.
    newer_limit: Option<Box<StepLimit>>,
}

impl Check {
    /// Begins to check an expectation; `None` if its row is decided already, or it has become a
    /// limit on a client's outages.
    pub(super) fn begin(
        expectation: &Expectation,
        name: Option<&String>,
        step_type: StepType,
        player: &mut Player<'_>,
    ) -> Option<Self> {
        let row = player.begin(expectation.position, name, step_type, &expectation.text);
        let is_condition = step_type == StepType::When;
        let mut limit = player.take_step_limit(expectation);
        if let Err(why) = player.can_evaluate(&expectation.claim) {
            let verdict = match is_condition {
                true => Verdict::Inconclusive,
                false => Verdict::NotApplicable,
            };
            player.decide(row, verdict, Some(why.to_string()));
            return None;
        }
        if !is_condition
            && player.begin_client_limit(row, expectation, limit.as_ref().map(|it| it.began))
        {
            return None;
        }
        if limit.as_ref().is_some_and(|it| it.was_seen) {
            player.decide(row, Verdict::Passed, None);
            player.note_check(true);
            return None;
        }
        limit.take_if(|_| expectation.timing.within.is_none());
        let mut watch = Watch::new(expectation.clone(), player.now());

        let includes_action = player.target.lab().within_includes_action || watch.is_recovery();
        if let Some(limit) = limit.take_if(|_| includes_action) {
            if let Some(found) = limit.missed {
                let within = span_text(limit.limit.since(limit.began));
                let took = player.now().since(limit.began).as_secs_f64();
                let why = if watch.is_recovery() {
                    format!("{found}; the recovery took longer than `within: {within}`")
                } else {
                    format!(
                        "{found}; `within: {within}` counts from the start of the step, whose \
                         fault, action and `run` took {took:.1} s"
                    )
                };
                player.decide(row, found.verdict(), Some(why));
                return None;
            }
            watch.count_from(limit.began);
        }
        Some(Self {
            watch,
            row,
            is_condition,
            newer_limit: limit.map(Box::new),
        })
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.watch.deadline()
    }

    /// Checks the expectation; returns whether its step can continue.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        let found = match self.watch.poll(&mut player.facts()) {
            Some(found) => found,
            None if self.watch.only_awaits_settling() && !player.target.lab().waits_to_settle => {
                player.confirm_later(self.row, self.watch.hand_over());
                Ok(())
            }
            None => return false,
        };
        self.decide(player, found);
        true
    }

    /// Decides the expectation at the end of the scenario, unless its command or its workload is
    /// still running. Returns whether it was decided.
    pub(super) fn close(&mut self, player: &mut Player<'_>) -> bool {
        let is_client_done = self.watch.client(&player.clients).map(Record::is_done);
        let may_change = self.watch.is_running() || is_client_done.is_some();
        let last = may_change.then(|| self.watch.collect(&mut player.facts()));
        match last.flatten() {
            Some(found) => self.decide(player, found),
            None if self.watch.is_running() || is_client_done == Some(false) => return false,
            None if self.watch.holds() => self.decide(player, Ok(())),
            None => {
                let why = "the scenario ended before it had to hold".to_owned();
                player.decide(self.row, Verdict::Inconclusive, Some(why));
            }
        }
        true
    }

    fn decide(&self, player: &mut Player<'_>, found: Truth) {
        match found {
            Ok(()) => {
                player.decide(self.row, Verdict::Passed, None);
                if !self.is_condition {
                    player.note_check(self.watch.has_seen_effect());
                    player.await_answer(self.row, self.watch.expectation());
                }
                if let Some(row) = player.rows.get_mut(self.row) {
                    row.warning = self.warning();
                }
            }
            Err(found) if self.is_condition => {
                let why = format!("the step is left out: {found}");
                player.decide(self.row, Verdict::Inconclusive, Some(why));
            }
            Err(found) => player.decide(self.row, found.verdict(), Some(found.to_string())),
        }
    }

    /// Returns the warning for an expectation that has passed, but would fail from `lab: 4` on.
    fn warning(&self) -> Option<String> {
        let (limit, held_at) = (self.newer_limit.as_ref()?, self.watch.holds_since()?);
        let came_late = held_at > limit.limit.max(self.watch.began());
        (limit.missed.is_some() || came_late).then(|| {
            let took = held_at.since(limit.began).as_secs_f64();
            format!(
                "it held {took:.1} s after the start of its step; `within` leaves out the step's \
                 fault, action and `run` here, and includes them from `lab: 4`"
            )
        })
    }
}
