//! The trouble of the computer that runs a lab on the wall clock: delays, and a full disk.
//!
//! This file holds the measurements. `excuse` alone decides whether they explain a failure.

mod excuse;
mod upsets;

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
use serde::Serialize;

use crate::LabState;
use crate::millis::Millis;
pub use excuse::{Excuse, Miss, Overrun, delay_in, excuse, overtime};

/// The most delays that are kept. The oldest are dropped.
const DELAYS_MAX: usize = 10_000;

/// Measures the trouble of this computer.
pub trait Meter: fmt::Debug + Send + Sync {
    /// Returns all that it has measured up to this moment.
    fn read(&self) -> Arc<Trouble>;
}

/// Fixed measurements, with which a simulated lab is judged as if it had run on such a computer.
impl Meter for Arc<Trouble> {
    fn read(&self) -> Arc<Trouble> {
        self.clone()
    }
}

/// The measurements of one lab, in the lab's time.
#[derive(Clone, Debug, Default)]
pub struct Trouble {
    /// In order, and without overlaps.
    delays: VecDeque<Delay>,
    /// The latest sighting of a full disk.
    pub full_disk: Option<FullDisk>,
}

/// A period in which the lab lost time, because its processes were not run.
#[derive(Clone, Debug)]
struct Delay {
    period: Range<Timestamp>,
    lost: Duration,
}

/// A moment at which the disk of the lab's folder was full.
#[derive(Clone, Debug)]
pub struct FullDisk {
    /// The time.
    pub at: Timestamp,
    /// A description with advice.
    pub text: String,
}

impl Trouble {
    /// Records that the lab has lost time in a period that ends now. A process reports a wait only
    /// once that is over, so the period may cover earlier ones, whose time is not counted twice.
    pub fn add_delay(&mut self, mut period: Range<Timestamp>, lost: Duration) {
        let mut covered = Duration::ZERO;
        while let Some(earlier) = self.delays.pop_back_if(|it| it.period.end > period.start) {
            period.start = period.start.min(earlier.period.start);
            covered += earlier.lost;
        }
        if self.delays.len() == DELAYS_MAX {
            self.delays.pop_front();
        }
        let lost = lost.max(covered);
        self.delays.push_back(Delay { period, lost });
    }

    /// Returns the time that the lab has lost in a period.
    fn lost_in(&self, period: Range<Timestamp>) -> Duration {
        let share = |delay: &Delay| {
            let start = delay.period.start.max(period.start);
            let overlap = delay.period.end.min(period.end).since(start);
            let length = delay.period.end.since(delay.period.start);
            match overlap < length {
                true => delay.lost.mul_f64(overlap.div_duration_f64(length)),
                false => delay.lost,
            }
        };
        self.delays_in(period.clone()).map(share).sum()
    }

    /// Iterates over the delays that overlap a period, the latest first.
    fn delays_in(&self, period: Range<Timestamp>) -> impl Iterator<Item = &Delay> {
        let latest_first = self.delays.iter().rev();
        latest_first
            .take_while(move |it| it.period.end > period.start)
            .filter(move |it| it.period.start < period.end)
    }
}

/// The delays of a whole run, for its report.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Overload {
    /// The longest single delay, in the lab's time.
    pub delay: Millis,
    /// The sum of all delays.
    pub total: Millis,
    /// A description.
    pub text: String,
}

impl Overload {
    /// Sums up the delays of a lab; `None` if they are negligible.
    #[must_use]
    pub fn of(lab: &LabState) -> Option<Self> {
        let total = Millis::nonzero(delay_in(lab, Timestamp::ZERO..Timestamp::NEVER))?;
        let longest = lab.trouble()?.delays.iter().map(|it| it.lost).max()?;
        Some(Self {
            delay: longest.into(),
            total,
            text: format!(
                "this computer delayed the lab by {:.1} s in all",
                total.seconds()
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn period(from_s: u64, to_s: u64) -> Range<Timestamp> {
        let at = |seconds| Timestamp::ZERO + Duration::from_secs(seconds);
        at(from_s)..at(to_s)
    }

    #[test]
    fn only_the_overlapping_part_of_a_delay_counts() {
        let mut trouble = Trouble::default();
        trouble.add_delay(period(10, 14), Duration::from_secs(2));
        trouble.add_delay(period(20, 21), Duration::from_secs(1));
        let lost = |from, to| trouble.lost_in(period(from, to)).as_secs();
        assert_eq!([lost(0, 10), lost(14, 20), lost(21, 30)], [0; 3]);
        assert_eq!([lost(12, 20), lost(0, 20), lost(0, 30)], [1, 2, 3]);
    }

    #[test]
    fn a_wait_that_is_reported_late_is_not_counted_twice() {
        let mut trouble = Trouble::default();
        trouble.add_delay(period(10, 11), Duration::from_secs(1));
        trouble.add_delay(period(11, 12), Duration::from_secs(1));
        trouble.add_delay(period(10, 13), Duration::from_secs(3));
        assert_eq!(trouble.lost_in(period(0, 20)), Duration::from_secs(3));
    }
}
