//! Totals of exempted overlaps, by reason.
//!
//! An overlap is a period in which something exclusive, such as a resource or an address, is active
//! on several nodes at once. It is exempted if the invariant checkers do not count it as a
//! violation, for example because one of the nodes was paused.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use lab_backend::Backend;
use lab_backend::checkers::Reason;
use serde::{Deserialize, Serialize};

/// The exempted overlaps of one seed or of many.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Exemptions(BTreeMap<Reason, Total>);

/// The totals for one reason, in whole microseconds so that sums do not depend on their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Total {
    overlaps: u64,
    total_us: u64,
    longest_us: u64,
}

impl Exemptions {
    /// Collects the exempted overlaps of a run so far.
    pub(super) fn of(world: &dyn Backend) -> Self {
        let overlaps = world.checkers.overlaps().cloned();
        overlaps
            .map(|it| (it.exempt.reason, it.length(world.now())))
            .collect()
    }

    /// Adds the totals of other seeds.
    pub fn add(&mut self, other: &Self) {
        for (reason, total) in &other.0 {
            self.0.entry(*reason).or_default().add(*total);
        }
    }
}

/// Sums up overlaps, each given with its length.
impl FromIterator<(Reason, Duration)> for Exemptions {
    fn from_iter<I: IntoIterator<Item = (Reason, Duration)>>(overlaps: I) -> Self {
        let mut all = Self::default();
        for (reason, length) in overlaps {
            let length = u64::try_from(length.as_micros()).unwrap_or(u64::MAX);
            all.0.entry(reason).or_default().add(Total {
                overlaps: 1,
                total_us: length,
                longest_us: length,
            });
        }
        all
    }
}

impl Total {
    fn add(&mut self, other: Self) {
        self.overlaps = self.overlaps.saturating_add(other.overlaps);
        self.total_us = self.total_us.saturating_add(other.total_us);
        self.longest_us = self.longest_us.max(other.longest_us);
    }
}

/// Writes one line for each reason.
impl fmt::Display for Exemptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = |micros| Duration::from_micros(micros).as_secs_f64();
        self.0.iter().try_for_each(|(reason, it)| {
            let kind = if reason.is_finding() {
                "finding"
            } else {
                "exempted"
            };
            let reason = reason.label();
            let count = it.overlaps;
            let total = seconds(it.total_us);
            let longest = seconds(it.longest_us);
            writeln!(
                f,
                "{kind} ({reason}): {count} overlaps, {total:.1} s in all, longest {longest:.3} s"
            )
        })
    }
}
