//! Lets time pass, and asserts that conditions come true or stay true.

use std::ops::Range;
use std::time::Duration;

use lab_backend::trouble::Overrun;

use super::Trial;
use super::view::brief;
use crate::case::Stop;
use crate::measurement::Weight;
use crate::observation::Observation;
use crate::shape::Shape;
use crate::timed::Timed;
use crate::words::Worded;

impl Trial<'_> {
    /// Lets time pass.
    pub fn run(&mut self, time: Duration) {
        self.wait(time, |_| false);
    }

    /// Lets time pass until a condition holds, and returns whether it did. It asserts nothing.
    pub fn run_until(
        &mut self,
        bound: Duration,
        mut until: impl FnMut(&Observation) -> bool,
    ) -> bool {
        let end = self.subject.elapsed().saturating_add(bound);
        let held = self.subject.wait(bound, &mut |seen| {
            self.timeline.look(seen);
            until(self.view.of(seen))
        });
        self.is_cut_short |= !held && self.shape.is_some() && self.subject.elapsed() < end;
        held
    }

    /// Returns `bound`, extended if a real cluster's heartbeat settings make it slow to detect lost
    /// nodes.
    pub(crate) fn lengthened(&self, bound: Duration) -> Duration {
        bound + self.shape.as_ref().map(Shape::slack).unwrap_or_default()
    }

    /// Asserts that something becomes true before the bound.
    ///
    /// # Errors
    /// Failed when it does not.
    pub fn within(
        &mut self,
        bound: Duration,
        what: &str,
        mut until: impl FnMut(&Observation) -> bool,
    ) -> Result<(), Stop> {
        let bound = self.lengthened(bound);
        let began = self.subject.elapsed();
        let mut was_false = false;
        let held = self.run_until(bound, |seen| {
            let holds = until(seen);
            was_false |= !holds;
            holds
        });
        let took = self.subject.stopwatch().filter(|_| held);
        self.times.extend(took.map(|it| Timed::between(what, it)));
        let waited = took.map_or_else(
            || self.subject.elapsed().saturating_sub(began),
            |(_, most)| most,
        );
        let expected = format!("within {}", bound.words());
        let claim = format!("{what} {expected}");
        // What was true from the start has taken no time that could be measured.
        let (weight, expected, measured) = match (held, was_false) {
            (true, false) => (Weight::Condition, "yes".to_owned(), "yes".to_owned()),
            (true, true) => (Weight::State, expected, format!("after {}", waited.words())),
            (false, _) => (
                Weight::State,
                expected,
                format!("not after {}", waited.words()),
            ),
        };
        self.offer((weight, held), what, expected, measured);
        self.headline.has_just_waited = was_false;
        let asserted = self.assert(&claim, held);
        asserted.inspect_err(|_| self.overrun = Some(self.overtime(began..began + bound, until)))
    }

    /// Goes on waiting for a condition that has missed its time, for as long as this computer has
    /// delayed the subject, and returns how much time it has lacked.
    fn overtime(
        &mut self,
        allowed: Range<Duration>,
        mut until: impl FnMut(&Observation) -> bool,
    ) -> Overrun {
        loop {
            let left = match self.subject.overtime(allowed.clone()) {
                Ok(left) => left,
                Err(overrun) => return overrun,
            };
            let end = self.subject.elapsed() + left;
            if self.run_until(left, &mut until) {
                return Overrun::By(self.subject.elapsed().min(end).saturating_sub(allowed.end));
            }
        }
    }

    /// Asserts that something stays true for all of this time.
    ///
    /// # Errors
    /// Failed when it ever is not.
    pub fn stays(
        &mut self,
        time: Duration,
        what: &str,
        mut holds: impl FnMut(&Observation) -> bool,
    ) -> Result<(), Stop> {
        let broken = self.run_until(time, |seen| !holds(seen));
        let span = format!("for {}", time.words());
        // If the case has waited for the same condition, the measurement says when it began.
        let (expected, measured) = match self.headline.last() {
            _ if broken => (span.clone(), "ended sooner".to_owned()),
            Some(it) if it.what == what && self.headline.has_just_waited => (
                format!("{}, {span}", it.expected),
                format!("{}, {span}", it.measured),
            ),
            _ => (span.clone(), span.clone()),
        };
        self.offer((Weight::State, !broken), what, expected, measured);
        self.assert(&format!("{what} {span}"), !broken)
    }

    /// Waits for something that the case needs but does not assert.
    ///
    /// # Errors
    /// Inconclusive when it does not come.
    pub fn needs(
        &mut self,
        bound: Duration,
        what: &str,
        until: impl FnMut(&Observation) -> bool,
    ) -> Result<(), Stop> {
        let bound = self.lengthened(bound);
        if self.wait(bound, until) || self.rehearsing {
            return Ok(());
        }
        let seen = brief(self.seen());
        Err(Stop::Inconclusive(format!(
            "the case needs that {what} within {}; {seen}",
            bound.words()
        )))
    }

    fn wait(&mut self, bound: Duration, mut until: impl FnMut(&Observation) -> bool) -> bool {
        self.subject.wait(bound, &mut |seen| {
            self.timeline.look(seen);
            until(seen)
        })
    }
}
