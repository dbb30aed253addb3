//! Time values. The logic reads no clock; each call receives the time as an argument.

use std::fmt;
use std::ops::{Add, Sub};
use std::time::Duration;

use chrono::{DateTime, Utc};

/// Monotonic time of one node in nanoseconds since that node's clock started.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// The clock's start.
    pub const ZERO: Self = Self(0);
    /// Later than any time that can be reached.
    pub const NEVER: Self = Self(u64::MAX);

    /// Returns the time since `earlier`, or zero if `earlier` is later.
    #[must_use]
    #[inline]
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }

    /// Returns the whole milliseconds since the clock started.
    #[must_use]
    pub fn as_millis(self) -> u64 {
        self.0 / 1_000_000
    }
}

impl Add<Duration> for Timestamp {
    type Output = Self;

    #[inline]
    fn add(self, span: Duration) -> Self {
        let nanos = u64::try_from(span.as_nanos()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(nanos))
    }
}

impl Sub<Duration> for Timestamp {
    type Output = Self;

    #[inline]
    fn sub(self, span: Duration) -> Self {
        let nanos = u64::try_from(span.as_nanos()).unwrap_or(u64::MAX);
        Self(self.0.saturating_sub(nanos))
    }
}

impl fmt::Debug for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}.{:03}s",
            self.0 / 1_000_000_000,
            self.0 / 1_000_000 % 1_000
        )
    }
}

/// An uninterrupted period of downtime: in a lab, in a failover test, or in logs, which have
/// another type of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period<T = Timestamp> {
    /// When the role went down.
    pub from: T,
    /// When it was back; `None` if that was not observed.
    pub to: Option<T>,
}

impl Period {
    /// Returns its length, if it has ended.
    #[must_use]
    pub fn length(self) -> Option<Duration> {
        Some(self.to?.since(self.from))
    }

    /// Returns its length up to its end, or else up to `now`.
    #[must_use]
    pub fn length_at(self, now: Timestamp) -> Duration {
        self.to.unwrap_or(now).since(self.from)
    }
}

/// Wall-clock time in milliseconds since 1970-01-01 UTC. Data for notices and failback windows
/// only; never compared between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct WallTime(pub u64);

/// Date and time in GMT as logs have them: `2007/12/31-15:35:55.889` (reference section 9).
impl fmt::Display for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let millis = i64::try_from(self.0).ok();
        let at = millis.and_then(DateTime::from_timestamp_millis);
        let at = at.unwrap_or(DateTime::<Utc>::MAX_UTC).naive_utc();
        at.format("%Y/%m/%d-%H:%M:%S%.3f").fmt(f)
    }
}

impl WallTime {
    /// Returns the hour of the day, 0 to 23.
    #[must_use]
    pub fn hour_of_day(self) -> u8 {
        u8::try_from(self.0 / 3_600_000 % 24).unwrap_or(0)
    }

    /// Formats the time as in a Paxos tag: ``2007/12/31-15`35`55.889`` (reference section 4.3).
    #[must_use]
    pub fn stamp(self) -> String {
        self.to_string().replace(':', "`")
    }
}

/// Both clocks at the moment of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Now {
    /// The node's monotonic clock, which all timeouts use.
    pub mono: Timestamp,
    /// The node's wall clock.
    pub wall: WallTime,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_saturates_instead_of_wrapping() {
        assert_eq!(Timestamp::NEVER + Duration::from_secs(1), Timestamp::NEVER);
        assert_eq!(Timestamp::ZERO - Duration::from_secs(1), Timestamp::ZERO);
        assert_eq!(Timestamp(5).since(Timestamp(9)), Duration::ZERO);
    }

    #[test]
    fn the_hour_of_the_day_wraps_at_midnight() {
        assert_eq!(WallTime(0).hour_of_day(), 0);
        assert_eq!(WallTime(25 * 3_600_000).hour_of_day(), 1);
    }
}
