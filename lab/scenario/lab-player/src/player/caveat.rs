//! The reasons for which the result of an expectation says less than it seems to.

use lab_file::model::{Mode, Timing};
use lab_report::report::Verdict;
use lab_session::ClusterUnderTest;
use lab_session::settling::loss;

use super::Player;

/// The reason why heavy packet loss leaves an expectation undecided.
pub(super) const NEVER_SETTLES: &str = "packet loss is high enough to remove a node at any time, \
    so the cluster does not settle; say how long this must hold, such as `for: 1h`";

/// A limit to the meaning of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Caveat {
    /// The result rests on a settled cluster, and packet loss may still remove a node.
    HeavyLoss,
    /// A role was down on the settled cluster, and came back only with a node or a disk.
    AwaitedReturn,
}

impl Caveat {
    /// Returns [`Self::HeavyLoss`] if it applies to an expectation that is decided now.
    pub(super) fn of_loss(
        timing: Timing,
        holds: bool,
        target: &dyn ClusterUnderTest,
    ) -> Option<Self> {
        let needs_rest = match timing.mode {
            Mode::Settled => holds || timing.within.is_none(),
            Mode::Once => !holds && timing.within.is_none(),
            _ => holds && timing.always,
        };
        let applies = needs_rest && timing.needs_calm;
        (applies && target.world().is_some_and(loss::is_heavy)).then_some(Self::HeavyLoss)
    }
}

impl Player<'_> {
    /// Adds a caveat to the row of an expectation.
    pub(super) fn add_caveat(&mut self, row: usize, caveat: Caveat, timing: Timing) {
        let text = match caveat {
            Caveat::HeavyLoss if timing.always => {
                "packet loss is high enough to remove a node at any time, \
                so the cluster does not settle; say how long to watch, such as `run: 1h` after \
                the fault"
            }
            Caveat::HeavyLoss => NEVER_SETTLES,
            Caveat::AwaitedReturn => {
                "it came true only when the rebooted node or its disks were back, \
                not by a failover; to require one, add `node: changed` or `within`"
            }
        };
        match caveat {
            Caveat::HeavyLoss => self.decide(row, Verdict::Inconclusive, Some(text.to_owned())),
            Caveat::AwaitedReturn => self.rows[row].warning = Some(text.to_owned()),
        }
    }

    /// Adds the caveat of heavy loss to an expectation that has held for a span of the run, unless
    /// the scenario has said how long to watch the latest fault.
    pub(super) fn check_span_under_loss(&mut self, row: usize, timing: Timing) {
        if self.waited_until <= self.target.mark().at
            && let Some(caveat) = Caveat::of_loss(timing, true, self.target)
        {
            self.add_caveat(row, caveat, timing);
        }
    }
}
