//! The timeouts of a regroup (reference section 6.2) and of a halting service.

use std::time::Duration;

use base::Defaults;

use crate::database::{Hive, Value};

/// Times of a regroup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Regroup {
    /// ClusSvcRegroupTickInMilliseconds: the retransmission interval.
    pub tick: Duration,
    /// ClusSvcRegroupOpeningTimeout: how long nodes wait to have heard each other.
    pub opening: Duration,
    /// ClusSvcRegroupStageTimeout: how long nodes wait for the proposed view, for the members'
    /// agreement to it, and for its installation.
    pub stage: Duration,
    /// The longest time from a service's decision to halt until it and its resources have stopped.
    /// Windows Server documents no such time, so this is a setting of the emulator and never
    /// asserted.
    pub halt: Duration,
    /// Whether a regroup that lost a member ends as soon as all survivors have answered. Windows
    /// Server always takes a minimum number of ticks.
    pub early: bool,
    /// Whether survivors wait until a lost node must have stopped before they take over those of
    /// its groups that no disk reservation protects. Windows Server has no such wait.
    pub awaits_lost_owner: bool,
}

/// The names of this emulator's own values in the cluster database (the hive).
const HALT: &str = "ServiceHaltInMilliseconds";
const EARLY: &str = "RegroupEndsEarly";
/// The value that disables `awaits_lost_owner`. Databases that earlier releases of the emulator
/// wrote lack this value, and so keep the wait.
const NO_WAIT: &str = "NoWaitForLostOwner";

impl Regroup {
    /// Returns the release's default timeouts.
    #[must_use]
    pub(super) fn of(defaults: &Defaults) -> Self {
        Self {
            tick: defaults.regroup_tick,
            opening: defaults.regroup_opening_timeout,
            stage: defaults.regroup_stage_timeout,
            halt: defaults.service_halt,
            early: false,
            awaits_lost_owner: true,
        }
    }

    /// Returns the minimum time from the loss of a node until `survivors` nodes agree on a view.
    ///
    /// Two logs of real clusters show two ticks for one survivor and fourteen for six (reference
    /// section 13); other sizes are interpolated. The result is capped at two ticks below the
    /// opening timeout, so that the later stages finish in time.
    #[must_use]
    pub fn least(self, survivors: u32) -> Duration {
        if self.early {
            return Duration::ZERO;
        }
        let in_proportion = self.tick * 2 + self.tick * survivors.saturating_sub(1) * 5 / 2;
        in_proportion.min(self.opening.saturating_sub(self.tick * 2))
    }

    /// Returns how much longer than one opening stage an active node may lack quorum.
    ///
    /// This time lets each later message of the regroup (proposal, agreement, installation and
    /// quorum decision) be lost or late once. It is one second at the default tick, and is part of
    /// the survivors' wait for a lost node.
    #[must_use]
    pub fn undecided_slack(self) -> Duration {
        self.tick * 10 / 3
    }

    /// Returns how long an active node may lack quorum if it does not arbitrate for a witness.
    #[must_use]
    pub fn undecided_max(self) -> Duration {
        self.opening + self.undecided_slack()
    }

    /// Reads the values that the hive has, and clamps them to their documented bounds.
    pub(super) fn read(&mut self, hive: &Hive) {
        let number = |(name, least, most): (&str, u32, u32)| {
            let set = hive.dword("", name);
            set.map(|it| u64::from(it.clamp(least, most)))
        };
        let millis = |what| number(what).map(Duration::from_millis);
        let seconds = |what| number(what).map(Duration::from_secs);
        let [tick, opening, stage] = WINDOWS_VALUES;
        self.tick = millis(tick).unwrap_or(self.tick);
        self.opening = seconds(opening).unwrap_or(self.opening);
        self.stage = seconds(stage).unwrap_or(self.stage);
        self.halt = millis((HALT, 1, u32::MAX)).unwrap_or(self.halt);
        self.early = hive.dword("", EARLY).map_or(self.early, |it| it != 0);
        self.awaits_lost_owner &= hive.dword("", NO_WAIT).is_none_or(|it| it == 0);
    }

    /// Writes the times that differ from the release's defaults.
    pub(super) fn write(self, hive: &mut Hive, defaults: &Defaults) {
        let usual = Self::of(defaults);
        let number = |count: u128| Value::Dword(u32::try_from(count).unwrap_or(u32::MAX));
        let [(tick, ..), (opening, ..), (stage, ..)] = WINDOWS_VALUES;
        let values = [
            (tick, self.tick != usual.tick, self.tick.as_millis()),
            (
                opening,
                self.opening != usual.opening,
                self.opening.as_secs().into(),
            ),
            (
                stage,
                self.stage != usual.stage,
                self.stage.as_secs().into(),
            ),
            (HALT, self.halt != usual.halt, self.halt.as_millis()),
            (EARLY, self.early != usual.early, u128::from(self.early)),
            (NO_WAIT, !self.awaits_lost_owner, 1),
        ];
        for (name, _, count) in values.into_iter().filter(|(_, differs, _)| *differs) {
            hive.set("", name, number(count));
        }
    }
}

/// The names of Windows Server's own values, each with its minimum and maximum. They exist from
/// 2008 on; 2003 uses the release's defaults.
const WINDOWS_VALUES: [(&str, u32, u32); 3] = [
    ("ClusSvcRegroupTickInMilliseconds", 50, 1_000),
    ("ClusSvcRegroupOpeningTimeout", 1, 20),
    ("ClusSvcRegroupStageTimeout", 2, 30),
];

#[cfg(test)]
mod tests {
    use base::Generation;

    use super::*;

    #[test]
    fn what_was_configured_is_read_again_and_what_was_not_leaves_no_value() {
        let defaults = Generation::default().defaults();
        let usual = Regroup::of(&defaults);
        let mut hive = Hive::default();
        usual.write(&mut hive, &defaults);
        assert!(
            WINDOWS_VALUES
                .iter()
                .all(|(name, ..)| hive.dword("", name).is_none())
        );
        let short = Regroup {
            tick: Duration::from_millis(50),
            opening: Duration::from_secs(1),
            halt: Duration::from_millis(200),
            early: true,
            awaits_lost_owner: false,
            ..usual
        };
        short.write(&mut hive, &defaults);
        let mut read = usual;
        read.read(&hive);
        assert_eq!(read, short);
    }

    #[test]
    fn the_slack_follows_the_tick_and_is_a_second_at_the_default_one() {
        let usual = Regroup::of(&Generation::default().defaults());
        assert_eq!(usual.undecided_slack(), Duration::from_secs(1));
        assert_eq!(usual.undecided_max(), Duration::from_secs(6));
    }

    #[test]
    fn a_regroup_takes_ticks_and_more_with_more_survivors_unless_it_may_end_early() {
        let usual = Regroup::of(&Generation::default().defaults());
        let least = |survivors| usual.least(survivors).as_millis();
        assert_eq!([1, 2, 6, 64].map(least), [600, 1_350, 4_350, 4_400]);
        let early = Regroup {
            early: true,
            ..usual
        };
        assert_eq!(early.least(6), Duration::ZERO);
    }
}
