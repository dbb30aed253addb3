//! Faults that are chosen at random while a scenario runs.

use std::time::Duration;

/// The settings of a step that injects a sequence of random faults.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RandomFaults {
    /// The time during which faults are injected.
    pub lasts: Duration,
    /// The shortest and the longest time until the next fault begins.
    pub every: (Duration, Duration),
    /// The shortest and the longest time until a fault ends.
    pub heals_after: (Duration, Duration),
    /// The candidate faults, each with a relative weight above zero.
    pub picks: Vec<(RandomFault, u32)>,
    /// The number of members that are always free of faults.
    pub keep_members: usize,
    /// The number of sites whose members are always all free of faults.
    pub keep_sites: usize,
    /// The seed for choosing faults; absent: the seed of the run.
    pub seed: Option<u64>,
}

/// A kind of fault that can be chosen at random.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RandomFault {
    /// A node stops at once, and boots when the fault ends.
    Crash,
    /// A node freezes.
    Pause,
    /// The process of a node's cluster service dies.
    KillService,
    /// The resource hosts of a node die.
    KillMonitors,
    /// A node's wall clock is set forward.
    ClockJump,
    /// A node reaches nobody.
    Partition,
    /// A node's outgoing packets are dropped, while it still receives.
    OneWayPartition,
    /// A node's outgoing packets are not lost, but arrive much later.
    Clog,
    /// Several nodes get the fault [`Self::Clog`] one after the other, and recover in a different
    /// order.
    SwizzleClog,
    /// A network carries nothing.
    NetworkDown,
    /// A network is slow and loses packets.
    Impair,
    /// A logical unit of the cluster answers nothing.
    LunOffline,
    /// Nobody reaches the witness.
    WitnessUnreachable,
    /// A resource stops working.
    ResourceFail,
}

impl RandomFault {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Pause => "pause",
            Self::KillService => "kill-service",
            Self::KillMonitors => "monitor-kill",
            Self::ClockJump => "clock-jump",
            Self::Partition => "partition",
            Self::OneWayPartition => "one-way-partition",
            Self::Clog => "clog",
            Self::SwizzleClog => "swizzle-clog",
            Self::NetworkDown => "network-down",
            Self::Impair => "impair",
            Self::LunOffline => "lun-offline",
            Self::WitnessUnreachable => "witness-unreachable",
            Self::ResourceFail => "resource-fail",
        }
    }

    /// Returns whether the fault targets a member, not a network, disk, witness or resource.
    #[must_use]
    pub fn is_of_member(self) -> bool {
        matches!(
            self,
            Self::Crash
                | Self::Pause
                | Self::KillService
                | Self::KillMonitors
                | Self::ClockJump
                | Self::Partition
                | Self::OneWayPartition
                | Self::Clog
                | Self::SwizzleClog
        )
    }
}
