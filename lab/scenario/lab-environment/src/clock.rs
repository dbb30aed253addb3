//! A node's simulated clock, with an offset and a drift relative to the lab's true (world) time.

use std::time::Duration;

use base::{Now, Timestamp, WallTime};

/// The wall time at the start of a lab: 2026-01-01 00:00 UTC. Any fixed date would do.
pub const WALL_START: WallTime = WallTime(1_767_225_600_000);

/// One billion, since rates are in parts per billion.
const UNIT: i128 = 1_000_000_000;

/// A node's clock, defined relative to world time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Clock {
    /// Its reading at world time zero.
    pub offset_nanos: i64,
    /// Its rate error in parts per billion, negative for slower; 20 ppm is 20,000.
    pub drift_ppb: i32,
    /// The total adjustment of its wall clock, in milliseconds.
    pub jump_millis: i64,
}

impl Clock {
    /// Changes its rate from world time `at` on, without a jump in its reading.
    pub fn set_rate(&mut self, at: Timestamp, drift_ppb: i32) {
        let before = self.scale(at.0);
        self.drift_ppb = drift_ppb;
        let gained = i128::from(before) - i128::from(self.scale(at.0));
        let gained = i64::try_from(gained).unwrap_or(0);
        self.offset_nanos = self.offset_nanos.saturating_add(gained);
    }

    /// Sets the wall clock to the correct time at world time `at`, plus `ahead`.
    pub fn set_wall(&mut self, at: Timestamp, ahead: Duration) {
        let ahead = i128::try_from(ahead.as_millis()).unwrap_or(0);
        let shown = i128::from(self.read(at).mono.as_millis());
        let off = i128::from(at.as_millis()) + ahead - shown;
        self.jump_millis = i64::try_from(off).unwrap_or(0);
    }

    /// Returns this clock's monotonic and wall readings at world time `at`.
    #[must_use]
    pub fn read(self, at: Timestamp) -> Now {
        let mono = self.mono(at);
        let wall = WALL_START.0 + mono.as_millis();
        let wall = WallTime(wall.saturating_add_signed(self.jump_millis));
        Now { mono, wall }
    }

    /// Returns the monotonic reading at world time `at`.
    #[inline]
    #[must_use]
    pub fn mono(self, at: Timestamp) -> Timestamp {
        Timestamp(self.scale(at.0).saturating_add_signed(self.offset_nanos))
    }

    /// Returns the first world time at which this clock shows `mono` or more.
    #[must_use]
    pub fn world_time(self, mono: Timestamp) -> Timestamp {
        let shown = mono.0.saturating_sub_signed(self.offset_nanos);
        if self.drift_ppb == 0 || mono == Timestamp::NEVER {
            return Timestamp(shown);
        }
        let rate = UNIT + i128::from(self.drift_ppb);
        let at = (i128::from(shown) * UNIT + rate - 1) / rate;
        Timestamp(u64::try_from(at).unwrap_or(u64::MAX))
    }

    #[inline]
    fn scale(self, nanos: u64) -> u64 {
        if self.drift_ppb == 0 {
            return nanos;
        }
        let shown = i128::from(nanos) * (UNIT + i128::from(self.drift_ppb)) / UNIT;
        u64::try_from(shown).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wall_clock_that_is_set_forward_moves_no_deadline() {
        let at = Timestamp(5_000_000);
        let clock = Clock::default();
        let ahead = Clock {
            jump_millis: 3_600_000,
            ..clock
        };
        assert_eq!(ahead.read(at).mono, clock.read(at).mono);
        assert_eq!(ahead.read(at).wall.0, clock.read(at).wall.0 + 3_600_000);
    }

    #[test]
    fn a_wall_clock_that_is_set_shows_the_right_time_and_moves_no_deadline() {
        let at = Timestamp(3_600_000_000_000);
        let mut clock = Clock {
            offset_nanos: 5_000_000_000,
            drift_ppb: 200_000,
            jump_millis: 60_000,
        };
        let before = clock.read(at).mono;
        clock.set_wall(at, Duration::from_secs(2));
        assert_eq!(clock.read(at).wall.0, WALL_START.0 + 3_602_000);
        assert_eq!(clock.read(at).mono, before);
    }

    #[test]
    fn a_deadline_translated_to_world_time_is_never_early() {
        for drift_ppb in [-50_000, -1, 0, 1, 50_000] {
            let clock = Clock {
                offset_nanos: 17,
                drift_ppb,
                jump_millis: 0,
            };
            for mono in [17, 18, 1_000_000_007, 86_400_000_000_013] {
                let at = clock.world_time(Timestamp(mono));
                assert!(clock.read(at).mono >= Timestamp(mono), "{drift_ppb} {mono}");
            }
        }
    }

    #[test]
    fn a_clock_that_changes_its_rate_does_not_jump() {
        let mut clock = Clock {
            offset_nanos: 1_000_000_000,
            ..Clock::default()
        };
        let at = Timestamp(3_600_000_000_000);
        let before = clock.read(at).mono;
        clock.set_rate(at, 200_000);
        assert_eq!(clock.read(at).mono, before);
        clock.set_rate(at, -200_000);
        assert_eq!(clock.read(at).mono, before);
    }

    #[test]
    fn a_fast_clock_gains_on_the_world() {
        let clock = Clock {
            offset_nanos: 0,
            drift_ppb: 20_000,
            jump_millis: 0,
        };
        assert_eq!(
            clock.read(Timestamp(1_000_000_000)).mono,
            Timestamp(1_000_020_000)
        );
    }
}
