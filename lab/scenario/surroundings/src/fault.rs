//! What may go wrong in a lab, on every backend.

use base::{DiskId, NodeId, NodeSet, ResourceId};
use file::model::DatabaseDamage;
use top::restype::Check;

use crate::names::DirectoryFault;
use crate::products::ProductFault;
use crate::script::{Behaviour, Scope};
use crate::{net, storage};

/// Names a fault from the moment it is made until it is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub u64);

/// What goes wrong with a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineFault {
    /// The power goes; healing brings it back.
    PowerOff,
    /// The machine stops at once and boots again by itself.
    Crash,
    /// Nothing runs until healing.
    Freeze,
    /// The machine shuts down gracefully and boots again by itself.
    Reboot,
    /// The machine shuts down gracefully; healing switches it on again.
    ShutDown,
    /// The cluster service is stopped; healing starts it.
    StopService,
    /// The process of the cluster service dies; it is started again by itself.
    KillService,
    /// The processes of the resource hosts die.
    KillMonitors,
    /// The process of the cluster service hangs, until healing or until its watchdog has had
    /// enough (ClusSvcHangTimeout, HangRecoveryAction; reference section 1.5).
    ServiceHangs,
    /// The node's own disk refuses to write.
    DiskFails,
    /// Its files of the cluster database are damaged.
    DatabaseDamaged(DatabaseDamage),
    /// Its clock runs faster (or slower) by so many parts in a million.
    ClockRuns(i32),
    /// Its wall clock is set forward (or back) by so many milliseconds.
    ClockJumps(i64),
}

/// Something that goes wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// With a member's machine.
    Machine(NodeId, MachineFault),
    /// With a network.
    Network(net::Rule),
    /// With the paths to an array, or a unit.
    Storage(storage::Rule),
    /// A node takes a disk's reservation away from its holder.
    Preempt(NodeId, DiskId),
    /// All registrations and the reservation of a disk disappear.
    ClearReservations(DiskId),
    /// The file system on a disk is marked as corrupt: its next mount has it checked.
    VolumeCorrupted(DiskId),
    /// The root directory of a disk's volume cannot be listed until healing.
    RootCorrupted(DiskId),
    /// A disk has no partition table until healing.
    TableCorrupted(DiskId),
    /// The first file of a share, which is on this disk, cannot be read until healing.
    FirstFileCorrupted(ResourceId, DiskId),
    /// The power of an array goes and comes back at once.
    ArrayPower(usize),
    /// With calls of a resource; a restart does not repair it.
    Resource(ResourceId, Behaviour, Scope),
    /// What a resource stands for stops working where it runs; a restart repairs it.
    BreakOnce(ResourceId),
    /// Its entry points do not return where it runs; the end of its host repairs it.
    HangOnce(ResourceId),
    /// Somebody removes the share that a resource stands for; its next Online brings it back.
    ShareRemoved(ResourceId),
    /// What a health check of a resource looks at is gone where it runs; its next Online brings it
    /// back.
    Lost(ResourceId, Check),
    /// These nodes do not reach the witness.
    WitnessUnreachable(NodeSet),
    /// With the directory.
    Directory(DirectoryFault),
    /// With SQL Server, Hyper-V or Storage Spaces Direct.
    Product(ProductFault),
}

impl Fault {
    /// Returns the resource that it is aimed at.
    #[must_use]
    pub fn resource(self) -> Option<ResourceId> {
        match self {
            Self::Resource(it, ..)
            | Self::BreakOnce(it)
            | Self::HangOnce(it)
            | Self::ShareRemoved(it)
            | Self::Lost(it, _)
            | Self::Product(ProductFault::Sql(it, ..) | ProductFault::Migration(it)) => Some(it),
            _ => None,
        }
    }

    /// Returns whether it breaks its resource again after each restart, until it is healed.
    #[must_use]
    pub fn outlasts_restarts(self) -> bool {
        matches!(self, Self::Resource(..) | Self::Product(_))
    }
}
