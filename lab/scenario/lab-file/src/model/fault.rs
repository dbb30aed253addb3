//! The faults of a scenario.
//!
//! `for` is the key of a lab file that gives the time after which a fault heals; see
//! [`Fault::heal_after`].

use std::num::NonZeroU64;
use std::time::Duration;

use super::{DirectoryFault, LunRef, NicSelector, Selector};
use crate::position::Position;

/// A fault that a step injects.
#[derive(Debug, Clone, PartialEq)]
pub struct Fault {
    /// Its position in the lab file.
    pub position: Position,
    /// The target and what happens to it.
    pub kind: FaultKind,
    /// The time after which it heals; absent: it lasts until `do: heal` or the end of the run.
    pub heal_after: Option<Duration>,
    /// Whether the step passes also if the fault hits nothing (`try: true`).
    pub may_miss: bool,
    /// Whether its step waits until the cluster services that it asks to stop have ended.
    pub waits: bool,
    /// Whether the latency of the `command` workloads' writes is added to `heal_after`. A drill
    /// sets it for disk faults, which could otherwise fall between two writes of a slow client.
    pub outlasts_write: bool,
}

impl Fault {
    /// Returns a fault that lasts until it is healed, and has no position in a lab file.
    #[must_use]
    pub fn of(kind: FaultKind) -> Self {
        Self {
            position: Position::default(),
            kind,
            heal_after: None,
            may_miss: false,
            waits: true,
            outlasts_write: false,
        }
    }
}

/// The target and effect of a fault.
#[derive(Debug, Clone, PartialEq)]
pub enum FaultKind {
    /// A fault of the simulated SQL Server or Hyper-V that a resource controls.
    Product {
        /// The resource's group.
        group: String,
        /// The resource's name.
        resource: String,
        /// The fault to inject.
        fault: super::ProductFault,
    },
    /// Drives of a pool of Storage Spaces Direct fail.
    Drives {
        /// The pool.
        array: String,
        /// Their nodes.
        nodes: Selector,
        /// The number of drives that fail in each node.
        count: u32,
    },
    /// Nodes.
    Node {
        /// The nodes that are hit.
        nodes: Selector,
        /// The fault to inject.
        fault: NodeFault,
    },
    /// A whole network segment goes down or comes up.
    Network {
        /// The networks that are hit.
        networks: Selector,
        /// Down or up.
        to: UpDown,
    },
    /// All traffic on a segment is impaired.
    ImpairNetwork {
        /// The networks that are hit.
        networks: Selector,
        /// The delay, loss and other damage.
        impairment: Impairment,
    },
    /// Adapters go down or come up.
    Nic {
        /// The adapters that are hit.
        nics: NicSelector,
        /// Down or up.
        to: UpDown,
    },
    /// All traffic of adapters is impaired.
    ImpairNic {
        /// The adapters that are hit.
        nics: NicSelector,
        /// The delay, loss and other damage.
        impairment: Impairment,
    },
    /// The links between two sets of nodes go down or come up.
    Link {
        /// The links that are hit.
        ways: Ways,
        /// Down or up.
        to: UpDown,
    },
    /// The links between two sets of nodes are impaired.
    ImpairLink {
        /// The links that are hit.
        ways: Ways,
        /// The delay, loss and other damage.
        impairment: Impairment,
    },
    /// Sets of nodes cannot reach each other.
    Partition(Partition),
    /// A logical unit.
    Lun {
        /// The LUN that is hit.
        lun: LunRef,
        /// The fault to inject.
        fault: LunFault,
    },
    /// A whole array.
    Array {
        /// Its name.
        array: String,
        /// The fault of the array.
        fault: ArrayFault,
    },
    /// Nodes lose their path to an array.
    PathDrop(PathEnds),
    /// A resource.
    Resource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
        /// The fault of the resource.
        fault: ResourceFault,
    },
    /// A fault of a resource's entry point calls, which lasts until it is healed.
    Calls {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
        /// The affected calls, and their fault.
        fault: CallFault,
    },
    /// A fault of the lab's Active Directory, DNS or WINS.
    Directory(DirectoryFault),
    /// Nodes cannot reach the witness.
    WitnessUnreachable {
        /// The nodes.
        from: Selector,
        /// The disk or share or cloud service that the step names as the witness. It must still be
        /// the witness when the step runs.
        named: Option<String>,
    },
}

impl FaultKind {
    /// Returns the packet impairment, if the fault is one.
    #[must_use]
    pub fn impairment(&self) -> Option<Impairment> {
        match self {
            Self::ImpairNetwork { impairment, .. }
            | Self::ImpairNic { impairment, .. }
            | Self::ImpairLink { impairment, .. } => Some(*impairment),
            _ => None,
        }
    }
}

/// A fault of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeFault {
    /// The power goes; `for` brings it back and the machine boots.
    PowerOff,
    /// A machine that is off boots, before the fault that switched it off is healed.
    PowerOn,
    /// The machine stops at once and boots again.
    Crash,
    /// The machine freezes, and later resumes where it was.
    Pause,
    /// The machine shuts down gracefully and boots again.
    Reboot,
    /// The machine shuts down gracefully and stays off; `for` switches it on again.
    ShutDown,
    /// The cluster service is stopped; `for` starts it again.
    StopService,
    /// The process of the cluster service dies; it is started again by itself.
    KillService,
    /// The processes of the resource hosts die; the cluster service starts others.
    KillMonitors,
    /// The machine's own disk refuses writes.
    DiskFails,
    /// The wall clock is set to another time; `for` undoes that.
    ClockJump {
        /// The size of the jump, in whole seconds.
        offset: Duration,
        /// Whether it is set back instead of forward.
        is_backward: bool,
    },
    /// The clock runs at another rate; `for` ends that.
    ClockDrift {
        /// The rate error in parts per million; negative is slower.
        ppm: i32,
    },
    /// The cluster service process hangs while the rest of the machine runs. After
    /// `ClusSvcHangTimeout` the machine performs its `HangRecoveryAction`.
    Hang,
    /// The node's cluster database files are damaged. This takes effect at the next start of the
    /// cluster service.
    Database(DatabaseDamage),
}

/// A kind of damage to a node's cluster database files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DatabaseDamage {
    /// The newer half of the transaction log is lost.
    Truncated,
    /// The files are reset to their initial state, as if restored from an old backup.
    Stale,
    /// The checkpoint does not match its checksum.
    Corrupt,
    /// The files are reset to their initial state, and have the secret of another cluster.
    WrongSecret,
    /// The files are reset to their initial state, and have another name for this node.
    WrongName,
}

/// Down or up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpDown {
    /// Carries nothing.
    Down,
    /// Carries traffic again.
    Up,
}

/// A probability in parts per million.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Probability {
    /// 0 to 1,000,000; 0.01 % is 100.
    pub per_million: u32,
}

/// Packet delay, loss and other damage. Zero values have no effect.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Impairment {
    /// The delay added to every packet, in each direction.
    pub delay: Duration,
    /// The maximum random extra delay per packet.
    pub jitter: Duration,
    /// The probability that a packet is lost.
    pub loss: Probability,
    /// The probability that a burst of losses begins.
    pub bursts: Probability,
    /// The probability that a packet is delivered twice.
    pub duplicate: Probability,
    /// The probability that a packet is overtaken by later ones.
    pub reorder: Probability,
    /// The probability that one bit of a packet is flipped.
    pub corrupt: Probability,
    /// The bandwidth in bits per second; absent: unlimited.
    pub rate: Option<NonZeroU64>,
}

/// The network links between two sets of nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ways {
    /// The two ends.
    pub between: (Selector, Selector),
    /// On these networks; absent: on all.
    pub networks: Option<Selector>,
    /// From the first end to the second only.
    pub one_way: bool,
}

/// Sets of nodes that cannot reach each other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Partition {
    /// The sets.
    pub sides: Sides,
    /// On these networks; absent: on all.
    pub networks: Option<Selector>,
}

/// The sides of a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Sides {
    /// These sets, at least two; a node in none of them reaches everyone.
    Between(Vec<Selector>),
    /// Members are assigned to the sides of this shape at random, using the run's seed.
    Drawn(PartitionShape),
}

/// The shape of a random partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PartitionShape {
    /// One member and all others.
    One,
    /// A minority and a majority.
    Minority,
    /// Members form a ring, and each reaches just enough neighbours to make a majority.
    MajoritiesRing,
    /// Two halves, and a member that both reach.
    Bridge,
}

impl PartitionShape {
    /// Returns the fewest members that this shape needs.
    #[must_use]
    pub fn members_min(self) -> usize {
        match self {
            Self::One => 2,
            Self::Minority | Self::Bridge => 3,
            Self::MajoritiesRing => 4,
        }
    }
}

/// A fault of a logical unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LunFault {
    /// Answers nothing.
    Offline,
    /// Answers every command with an error.
    Fail,
    /// Some nodes do not reach it, although they reach its array.
    Unreachable {
        /// The nodes.
        from: Selector,
    },
    /// Has no room: refuses what is written.
    Full,
    /// Fails reads and writes, while its reservations still work.
    MediumError {
        /// The first and the last block that fail; absent: all.
        blocks: Option<(u32, u32)>,
    },
    /// A power loss of its array drops or tears the writes that were not flushed.
    TornWrites,
    /// Answers late.
    Slow {
        /// The added latency.
        latency: Duration,
    },
    /// A node takes the reservation away from its holder.
    PreemptReservation {
        /// The node.
        by: Selector,
    },
    /// All registrations and the reservation disappear.
    ClearReservations,
    /// The file system on it is marked as corrupt.
    Corrupt,
    /// The root directory of its volume is damaged and cannot be listed.
    CorruptRoot,
    /// Its partition table, with the disk signature, is overwritten.
    CorruptTable,
}

/// A fault of a whole array.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ArrayFault {
    /// The array loses power and its unsaved data, and is unreachable until `for` has passed.
    PowerOff,
    /// The power goes and comes back at once.
    Restart,
    /// All its units answer late.
    Slow {
        /// The added latency.
        latency: Duration,
    },
}

/// The paths from nodes to an array.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathEnds {
    /// The array.
    pub array: String,
    /// The portal, counted from zero; absent: all.
    pub portal: Option<u32>,
    /// The nodes; absent: all.
    pub from: Option<Selector>,
}

/// A fault of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourceFault {
    /// The underlying service stops working: LooksAlive and IsAlive return false. A restart repairs
    /// it unless `for` keeps it broken.
    Fail,
    /// Its entry points do not return.
    Hang,
    /// Its host process crashes whenever it comes online.
    CrashHost,
    /// Its health checks succeed and fail by turns.
    Flap,
    /// Somebody removes the share; the resource's next Online brings it back.
    RemoveShare,
    /// The first file of the share is damaged and cannot be read.
    CorruptFirstFile,
}

/// A fault of a resource's entry point calls. A restart of the resource does not repair it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallFault {
    /// The effect on the calls.
    pub effect: CallEffect,
    /// The entry point; absent: all.
    pub entry: Option<base::EntryName>,
    /// The nodes; absent: all.
    pub on: Option<Selector>,
}

/// The effect of a fault on a call of an entry point.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallEffect {
    /// The call fails. If the fault names no entry point, LooksAlive and IsAlive fail.
    Fail,
    /// It does not return.
    Hang,
    /// The call waits for I/O that is stuck in a driver, so the resource's host process cannot be
    /// ended either.
    StuckIo,
    /// Restoring the resource's checkpoints before the call fails.
    FailRestore,
    /// It is delayed by this time.
    Slow(Duration),
}

impl FaultKind {
    /// Returns whether it ends a fault: `power-on`, or `up`.
    #[must_use]
    pub fn is_repair(&self) -> bool {
        matches!(
            self,
            Self::Node {
                fault: NodeFault::PowerOn,
                ..
            } | Self::Network { to: UpDown::Up, .. }
                | Self::Nic { to: UpDown::Up, .. }
                | Self::Link { to: UpDown::Up, .. }
        )
    }
}
