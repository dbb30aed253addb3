//! The node's clocks: the system's monotonic clock counted from an epoch, and the wall clock.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base::{Now, Timestamp, WallTime};
use rustix::time::{ClockId, clock_gettime};
use tokio::time::Instant;

/// A clock that shows the time since an epoch. All processes of one machine read the same monotonic
/// clock, so those that share an epoch and a speed show the same time.
///
/// A lab may run it faster than real time. All intervals and timeouts of the cluster then shrink by
/// that factor, but CPU time does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Clock {
    epoch_nanos: u64,
    speed: u32,
}

impl Clock {
    /// Creates a clock whose epoch is `epoch_nanos` on the system's monotonic clock.
    #[must_use]
    pub fn since(epoch_nanos: u64) -> Self {
        Self {
            epoch_nanos,
            speed: 1,
        }
    }

    /// Returns this clock running at `speed` times real time; 0 counts as 1.
    #[must_use]
    pub fn at_speed(self, speed: u32) -> Self {
        let speed = speed.max(1);
        Self { speed, ..self }
    }

    /// Returns the clock's speed as a multiple of real time.
    #[must_use]
    pub fn speed(self) -> u32 {
        self.speed
    }

    /// Converts a duration of this clock to real time.
    #[must_use]
    pub fn real(self, span: Duration) -> Duration {
        span / self.speed
    }

    /// Creates a clock whose epoch is the current time.
    #[must_use]
    pub fn start() -> Self {
        Self::since(monotonic_nanos())
    }

    /// Returns the epoch, to pass to other processes.
    #[must_use]
    pub fn epoch_nanos(self) -> u64 {
        self.epoch_nanos
    }

    /// Returns the time since the epoch.
    #[must_use]
    pub fn mono(self) -> Timestamp {
        self.at(monotonic_nanos())
    }

    /// Converts a reading of the system's monotonic clock to a time of this clock.
    #[must_use]
    pub fn at(self, monotonic_nanos: u64) -> Timestamp {
        let real = monotonic_nanos.saturating_sub(self.epoch_nanos);
        Timestamp(real.saturating_mul(self.speed.into()))
    }

    fn real_nanos(self) -> u64 {
        monotonic_nanos().saturating_sub(self.epoch_nanos)
    }

    /// Returns the current monotonic and wall-clock times.
    #[must_use]
    pub fn now(self) -> Now {
        let wall = SystemTime::now().duration_since(UNIX_EPOCH);
        let wall = u64::try_from(wall.unwrap_or_default().as_millis()).unwrap_or(u64::MAX);
        let real = self.real_nanos();
        let mono = Timestamp(real.saturating_mul(self.speed.into()));
        let gained = mono.0.saturating_sub(real) / 1_000_000;
        Now {
            mono,
            wall: WallTime(wall.saturating_add(gained)),
        }
    }

    /// Converts a time of this clock to a Tokio `Instant`.
    pub(crate) fn instant(self, at: Timestamp) -> Instant {
        Instant::now() + self.real(at.since(self.mono()))
    }
}

fn monotonic_nanos() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    let seconds = u64::try_from(now.tv_sec).unwrap_or_default();
    let nanos = u64::try_from(now.tv_nsec).unwrap_or_default();
    seconds.saturating_mul(1_000_000_000).saturating_add(nanos)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fast_clock_gains_on_the_world_by_its_speed_and_its_wall_clock_with_it() {
        let hour = 3_600_000_000_000;
        let usual = Clock::since(monotonic_nanos().saturating_sub(hour));
        let fast = usual.at_speed(10);
        let one = usual.now();
        let other = fast.now();
        let ahead = other.mono.since(one.mono);
        assert!(ahead >= Duration::from_secs(9 * usual.real_nanos() / 1_000_000_001));
        let wall = Duration::from_millis(other.wall.0 - one.wall.0);
        assert!(
            wall.abs_diff(ahead) < Duration::from_secs(1),
            "{wall:?} {ahead:?}"
        );
        assert_eq!(fast.real(Duration::from_secs(10)), Duration::from_secs(1));
    }
}
