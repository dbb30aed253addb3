//! Checks one expectation or condition of a scenario, and writes the verdict into its report row.

use base::Timestamp;
use lab_backend::trouble::Overrun;
use lab_file::model::{ClockStart, Expectation, Mode, Timing};
use lab_file::span_text;
use lab_report::report::{Step, StepType};
use lab_session::claims::{Mismatch, Truth};

use super::caveat::Caveat;
use super::decision::Decision;
use super::early::{Early, Progress};
use super::margins::measure_deadline;
use super::rows::Rows;
use super::testbed::Testbed;
use super::watch::Watch;
use crate::workload::Record;

/// An expectation or condition with its row of the report.
#[derive(Debug)]
pub(super) struct Check {
    watch: Watch,
    pub(super) row: usize,
    /// Whether it is a `when` condition, whose failure is inconclusive and skips the guarded steps.
    is_condition: bool,
    /// Tells, after a failure, when the clock started; empty if it started with the check.
    clock_note: String,
}

impl Check {
    /// Begins to check an expectation, going on from what was found before the scenario reached
    /// it. Returns `None` if that decides it.
    pub(super) fn begin(
        expectation: &Expectation,
        row: usize,
        early: Option<Early>,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
    ) -> Option<Self> {
        let check = Self {
            watch: Watch::new(expectation.clone(), testbed.now()),
            row,
            is_condition: rows.steps[row].step == StepType::When,
            clock_note: String::new(),
        };
        match early {
            Some(early) => check.take_over(early, testbed, rows),
            None => Some(check),
        }
    }

    fn take_over(
        mut self,
        early: Early,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
    ) -> Option<Self> {
        let Expectation { clock, timing, .. } = *self.watch.expectation();
        self.clock_note =
            clock_note(&early, timing, testbed.now(), &rows.steps).unwrap_or_default();
        if let Some(since) = early.is_next_since {
            rows.steps[self.row].at = since.into();
        }
        let limit = early.limit();
        match early.progress {
            Progress::Counting | Progress::Leftover | Progress::Recorded => {
                self.watch = self.watch.counted_from(early.began)
            }
            Progress::Watching if clock == ClockStart::Step => {
                self.watch = early.watch.after_action(timing, testbed.now())
            }
            Progress::Watching => self.watch = early.watch,
            Progress::Seen => {
                rows.decide(testbed, self.row, Decision::PASSED);
                rows.note_check(testbed, true);
                return None;
            }
            Progress::Missed(found) => {
                self.decide(testbed, rows, Err(found));
                // It has had no overtime, but may have come true during the action.
                let has_come = self.watch.check_in_passing(testbed).is_ok();
                let late = limit.filter(|_| has_come).map(|it| testbed.now().since(it));
                rows.misses.entry(self.row).and_modify(|miss| {
                    miss.period.start = early.began;
                    miss.overrun = late.map_or(Overrun::Unknown, Overrun::By);
                });
                return None;
            }
            Progress::Decided(at, found) => {
                self.watch = early.watch;
                self.decide(testbed, rows, found);
                let miss = rows.misses.entry(self.row);
                miss.and_modify(|it| it.period.end = at);
                let row = &mut rows.steps[self.row];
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
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) -> bool {
        let Some(found) = self.watch.poll(testbed) else {
            return false;
        };
        self.decide(testbed, rows, found);
        true
    }

    /// Decides the expectation at the end of the scenario, unless its command or its workload is
    /// still running. Returns whether it was decided.
    pub(super) fn close(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) -> bool {
        let is_client_done = self.watch.client(&testbed.clients).map(Record::is_done);
        let may_change = self.watch.is_running() || is_client_done.is_some();
        let last = may_change.then(|| self.watch.collect(testbed));
        match last.flatten() {
            Some(found) => self.decide(testbed, rows, found),
            None if self.watch.is_running() || is_client_done == Some(false) => return false,
            None if self.watch.holds() => {
                self.decide(testbed, rows, Ok(()));
                rows.check_span_under_loss(testbed, self.row, self.watch.expectation().timing);
            }
            None => {
                let why = "the scenario ended before it had to hold";
                rows.decide(testbed, self.row, Decision::inconclusive(why));
            }
        }
        true
    }

    fn decide(&self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>, found: Truth) {
        let timing = self.watch.expectation().timing;
        if timing.held_for.is_some() {
            rows.waited_until = testbed.now();
        }
        if let Some(caveat) = self.watch.caveat {
            rows.add_caveat(testbed, self.row, caveat, timing);
            if caveat == Caveat::HeavyLoss {
                return;
            }
        }
        let is_measured = !self.is_condition && !matches!(found, Err(Mismatch::Unknown(_)));
        if is_measured && let Some(world) = testbed.target.world() {
            let limit = measure_deadline(&rows.steps[self.row], &self.watch, found.is_ok(), world);
            rows.limits.extend(limit);
        }
        match found {
            Ok(()) => {
                rows.decide(testbed, self.row, Decision::PASSED);
                if !self.is_condition {
                    rows.note_check(testbed, self.watch.has_seen_effect());
                }
                if timing.mode == Mode::Settled {
                    rows.steps[self.row].true_after = self.watch.true_after().map(Into::into);
                }
            }
            Err(found) if self.is_condition => {
                let why = format!("the step is left out: {found}");
                rows.decide(testbed, self.row, Decision::inconclusive(why));
            }
            Err(found) => {
                let miss = self.watch.miss(testbed.now(), testbed.target.plan());
                rows.misses.insert(self.row, miss);
                let mut decision = Decision::from(found);
                decision
                    .detail
                    .get_or_insert_default()
                    .push_str(&self.clock_note);
                rows.decide(testbed, self.row, decision);
            }
        }
    }
}

/// Explains a clock that has started before the scenario reached its expectation.
fn clock_note(early: &Early, timing: Timing, now: Timestamp, rows: &[Step]) -> Option<String> {
    let took = now.since(early.began).as_secs_f64();
    let is_missed = matches!(early.progress, Progress::Missed(_));
    let key = if timing.always { "always" } else { "for" };
    let is_early = timing.is_throughout() && early.limit()? < now;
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
                clock_start(early, rows)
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
fn clock_start(early: &Early, rows: &[Step]) -> String {
    match early.started_by.and_then(|it| rows.get(it)) {
        Some(row) => format!("the `{}` in {}", row.step.label(), row.place()),
        None => "the start of the expectations before it".to_owned(),
    }
}
