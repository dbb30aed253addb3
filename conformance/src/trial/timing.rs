//! Times from a fault to its consequences, checked with the error of their measurement.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use std::time::Duration;

use lab_backend::trouble::Overrun;

use super::Trial;
use crate::case::Stop;
use crate::measurement::Weight;
use crate::observation::Observation;
use crate::timed::{Bound, Timed};
use crate::words::Worded;

/// How long a measurement goes on after its bound, so that the report can say how late it was.
const OVERTIME: Duration = Duration::from_secs(120);

/// The wait before a fault, so that global updates finish: an unacknowledged update can get a node
/// removed before its missing heartbeats do.
const QUIET: Duration = Duration::from_secs(5);

type Span = (Duration, Duration);

/// A stopwatch that starts at a fault. The conditions that it times must come true in the order in
/// which they are measured.
#[derive(Debug)]
pub struct Stopwatch {
    /// The subject's time before and after the fault was injected.
    before_fault: Duration,
    after_fault: Duration,
    /// The minimum and maximum time of the previous measurement.
    reached: Span,
}

impl Trial<'_> {
    /// Lets the cluster come to rest, injects a fault and starts a stopwatch.
    ///
    /// # Errors
    /// When the subject has no such fault.
    pub fn timed_fault(&mut self, fault: impl AsRef<str>) -> Result<Stopwatch, Stop> {
        self.run(QUIET);
        let before = self.seen().at;
        self.fault(fault)?;
        Ok(Stopwatch {
            before_fault: before,
            after_fault: self.seen().at,
            reached: Span::default(),
        })
    }

    /// Asserts that something comes true within a bound, counted from the fault.
    ///
    /// # Errors
    /// Failed when it was certainly outside; inconclusive when the error allows both.
    pub fn measure(
        &mut self,
        watch: &mut Stopwatch,
        (what, bound): (&str, &Bound),
        until: impl FnMut(&Observation) -> bool,
    ) -> Result<(), Stop> {
        let (_, most) = bound.range();
        let took = self.time(watch, most + OVERTIME, until);
        self.compare(watch, (what, bound), Duration::ZERO, took)
    }

    /// Asserts that a resource starts within `limit`, the time that the named `setting` allows. The
    /// time counts from the previous measurement, so that time left unused by an earlier phase does
    /// not extend the limit.
    ///
    /// # Errors
    /// As [`Self::measure`].
    pub fn measure_start(
        &mut self,
        watch: &mut Stopwatch,
        (what, (setting, limit)): (&str, (&str, Duration)),
        until: impl FnMut(&Observation) -> bool,
    ) -> Result<(), Stop> {
        let (least, most) = watch.reached;
        let took = self.time(watch, most + limit + OVERTIME, until);
        let bound = Bound::new(least, most, "the phase before".to_owned()).plus(setting, limit);
        self.compare(watch, (what, &bound), most.saturating_sub(least), took)
    }

    /// Compares the measured time with a bound whose upper end may in fact be up to `doubt`
    /// earlier.
    fn compare(
        &mut self,
        watch: &Stopwatch,
        (what, bound): (&str, &Bound),
        doubt: Duration,
        took: Option<Span>,
    ) -> Result<(), Stop> {
        let (earliest, latest) = bound.range();
        if took.is_none_or(|(least, most)| least < earliest || latest < most) {
            let start = watch.before_fault;
            self.timeline.expect(start + earliest, start + latest);
        }
        let expected = format!("{what} after {} to {}", earliest.words(), latest.words());
        let expected = format!("{expected} ({})", bound.from);
        let range = format!("{} to {}", earliest.words(), latest.words());
        let Some((least, most)) = took else {
            self.offer((Weight::Phase, false), what, range, "never".to_owned());
            return self.assert(&format!("{expected}, and it did not happen"), false);
        };
        self.times.push(Timed {
            bound: Some(bound.clone()),
            ..Timed::between(what, (least, most))
        });
        let found = format!("it took {} to {}", least.words(), most.words());
        let overlaps = earliest <= most && least <= latest;
        self.offer(
            (Weight::Phase, overlaps),
            what,
            range,
            ((least + most) / 2).words(),
        );
        let off = least.saturating_sub(latest) + earliest.saturating_sub(most);
        let text = format!("{expected}, and {found}");
        self.assert_time(&text, overlaps, Overrun::By(off))?;
        if (earliest <= least && most + doubt <= latest) || self.rehearsing {
            return Ok(());
        }
        Err(Stop::Inconclusive(format!(
            "the measurement is too coarse to decide whether {expected}: {found}"
        )))
    }

    /// Waits for a condition, and returns the minimum and maximum time since the fault.
    fn time(
        &mut self,
        watch: &mut Stopwatch,
        timeout: Duration,
        mut until: impl FnMut(&Observation) -> bool,
    ) -> Option<Span> {
        let mut unmet = Duration::ZERO;
        let mut now = Duration::ZERO;
        let mut poll = |seen: &Observation| {
            (unmet, now) = (now, seen.at);
            self.timeline.look(seen);
            until(self.view.of(seen))
        };
        self.subject
            .wait_closely(timeout, &mut poll)
            .then_some(())?;
        // In virtual time every change is seen when it happens. In real time it may have happened
        // at any time since the previous poll.
        let late = self.subject.lateness();
        let least = if late.is_zero() { now } else { unmet };
        let least = least.saturating_sub(watch.after_fault + late);
        let polled = (least, now.saturating_sub(watch.before_fault));
        let (least, most) = self.subject.stopwatch().unwrap_or(polled);
        watch.reached = (watch.reached.0.max(least), most);
        Some(watch.reached)
    }
}
