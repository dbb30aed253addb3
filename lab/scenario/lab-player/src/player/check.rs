//! Checks one expectation or condition of a scenario, and writes the verdict into its report row.

use base::Timestamp;
use lab_file::model::{ClockStart, Expectation, Mode, Timing};
use lab_file::span_text;
use lab_report::report::{StepType, Verdict};
use lab_session::claims::{Mismatch, Truth};

use super::Player;
use super::caveat::Caveat;
use super::early::{Early, Progress};
use super::rows::verdict_of;
use super::watch::Watch;
use crate::workload::Record;

/// An expectation or condition with its row of the report.
#[derive(Debug)]
pub(super) struct Check {
    pub(super) watch: Watch,
    pub(super) row: usize,
    /// Whether it is a `when` condition, whose failure is inconclusive and skips the guarded steps.
    is_condition: bool,
    /// Tells, after a failure, when the clock started; empty if it started with the check.
    clock_note: String,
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
        let early = player.take_early(expectation);
        if let Err(why) = player.can_evaluate(&expectation.claim) {
            let verdict = match is_condition {
                true => Verdict::Inconclusive,
                false => Verdict::NotApplicable,
            };
            player.decide(row, verdict, Some(why.to_string()));
            return None;
        }
        if !is_condition && player.begin_client_limit(row, expectation, early.as_ref()) {
            return None;
        }
        let check = Self {
            watch: Watch::new(expectation.clone(), player.now()),
            row,
            is_condition,
            clock_note: String::new(),
        };
        match early {
            Some(early) => check.take_over(early, player),
            None => Some(check),
        }
    }

    /// Goes on from what was found before the scenario reached the expectation; `None` if that
    /// decides it.
    fn take_over(mut self, early: Early, player: &mut Player<'_>) -> Option<Self> {
        let Expectation { clock, timing, .. } = *self.watch.expectation();
        self.clock_note = clock_note(&early, timing, player).unwrap_or_default();
        if let Some(since) = early.is_next_since {
            player.rows[self.row].at = since.into();
        }
        match early.progress {
            Progress::Counting | Progress::Leftover | Progress::Recorded => {
                self.watch = self.watch.counted_from(early.began)
            }
            Progress::Watching if clock == ClockStart::Step => {
                self.watch = early.watch.after_action(timing, player.now())
            }
            Progress::Watching => self.watch = early.watch,
            Progress::Seen => {
                player.decide(self.row, Verdict::Passed, None);
                player.note_check(true);
                return None;
            }
            Progress::Missed(found) => {
                self.decide(player, Err(found));
                return None;
            }
            Progress::Decided(at, found) => {
                self.watch = early.watch;
                self.decide(player, found);
                let row = &mut player.rows[self.row];
                (row.at, row.until) = (self.watch.began().into(), at.into());
                return None;
            }
        }
        Some(self)
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.watch.deadline()
    }

    /// Checks the expectation; returns whether its step can continue.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        let Some(found) = self.watch.poll(&mut player.facts()) else {
            return false;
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
            None if self.watch.holds() => {
                self.decide(player, Ok(()));
                player.check_span_under_loss(self.row, self.watch.expectation().timing);
            }
            None => {
                let why = "the scenario ended before it had to hold".to_owned();
                player.decide(self.row, Verdict::Inconclusive, Some(why));
            }
        }
        true
    }

    fn decide(&self, player: &mut Player<'_>, found: Truth) {
        let timing = self.watch.expectation().timing;
        if timing.held_for.is_some() {
            player.waited_until = player.now();
        }
        if let Some(caveat) = self.watch.caveat {
            player.add_caveat(self.row, caveat, timing);
            if caveat == Caveat::HeavyLoss {
                return;
            }
        }
        if !self.is_condition && !matches!(found, Err(Mismatch::Unknown(_))) {
            player.note_deadline(self.row, &self.watch, found.is_ok());
        }
        match found {
            Ok(()) => {
                player.decide(self.row, Verdict::Passed, None);
                if !self.is_condition {
                    player.note_check(self.watch.has_seen_effect());
                }
                if timing.mode == Mode::Settled {
                    player.rows[self.row].true_after = self.watch.true_after().map(Into::into);
                }
            }
            Err(found) if self.is_condition => {
                let why = format!("the step is left out: {found}");
                player.decide(self.row, Verdict::Inconclusive, Some(why));
            }
            Err(found) => {
                let why = format!("{found}{}", self.clock_note);
                player.decide(self.row, verdict_of(&found), Some(why));
            }
        }
    }
}

/// Explains a clock that has started before the scenario reached its expectation.
fn clock_note(early: &Early, timing: Timing, player: &Player<'_>) -> Option<String> {
    let took = player.now().since(early.began).as_secs_f64();
    let is_missed = matches!(early.progress, Progress::Missed(_));
    let key = if timing.always { "always" } else { "for" };
    let is_early = timing.is_throughout() && early.limit()? < player.now();
    let restart = "to count from here, add `run: 0s` to this step";
    Some(
        match (
            early.watch.expectation().clock,
            timing.within.map(span_text),
        ) {
            (_, Some(within)) if is_missed && early.watch.is_recovery() => {
                format!("; the recovery took longer than `within: {within}`")
            }
            (ClockStart::Step, Some(within)) if is_missed => format!(
                "; `within: {within}` counts from the start of the step, whose fault, action and \
             `run` took {took:.1} s"
            ),
            (ClockStart::Latest, Some(within)) if took > 0.0 => format!(
                "; `within: {within}` counts from {}; {restart}",
                clock_start(early, player)
            ),
            _ if !is_early || !matches!(early.progress, Progress::Decided(..)) => return None,
            (ClockStart::Step, _) => format!(
                "; `{key}` covers the fault, action and `run` of its step; to begin after them, \
                 make it the next step"
            ),
            _ => format!("; `{key}` begins together with the expectations before it; {restart}"),
        },
    )
}

/// Names the moment at which a clock has started.
fn clock_start(early: &Early, player: &Player<'_>) -> String {
    match early.started_by.and_then(|it| player.rows.get(it)) {
        Some(row) => format!("the `{}` in {}", row.step.label(), row.place()),
        None => "the start of the expectations before it".to_owned(),
    }
}
