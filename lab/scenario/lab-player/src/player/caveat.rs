//! The reasons for which the result of an expectation says less than it seems to.

use lab_file::model::{Mode, Timing};
use lab_session::ClusterUnderTest;
use lab_session::settling::loss;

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
        // Loss matters only to a result that relies on the cluster having settled.
        let needs_rest = match timing.mode {
            Mode::Settled => holds || timing.within.is_none(),
            Mode::Once => !holds && timing.within.is_none(),
            _ => holds && timing.always,
        };
        let applies = needs_rest && timing.needs_calm;
        (applies && target.world().is_some_and(loss::is_heavy)).then_some(Self::HeavyLoss)
    }

    /// Returns the explanation for the report.
    pub(super) fn text(self, timing: Timing) -> &'static str {
        match self {
            Self::HeavyLoss if timing.always => {
                "packet loss is high enough to remove a node at any time, \
                so the cluster does not settle; say how long to watch, such as `run: 1h` after \
                the fault"
            }
            Self::HeavyLoss => NEVER_SETTLES,
            Self::AwaitedReturn => {
                "it came true only when the rebooted node or its disks were back, \
                not by a failover; to require one, add `node: changed` or `within`"
            }
        }
    }
}
