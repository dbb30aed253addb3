//! The faults that can be injected into a lab, on every backend.

use base::{DiskId, NodeId, NodeSet, ResourceId};
use lab_file::model::DatabaseDamage;
use top::restype::Check;

use crate::names::DirectoryFault;
use crate::products::ProductFault;
use crate::script::{Behaviour, Scope};
use crate::{net, storage};

/// The id of a fault, from its injection until it is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub u64);

/// A fault of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineFault {
    /// The machine loses power; healing the fault powers it on again.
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
    /// The cluster service process hangs until healing, or until its watchdog fires
    /// (ClusSvcHangTimeout, HangRecoveryAction; reference section 1.5).
    ServiceHangs,
    /// The node's own disk refuses to write.
    DiskFails,
    /// Its files of the cluster database are damaged.
    DatabaseDamaged(DatabaseDamage),
    /// Its clock drifts by this many parts per million; negative is slower.
    ClockRuns(i32),
    /// Its wall clock jumps by this many milliseconds; negative is backward.
    ClockJumps(i64),
}

/// A fault, with the ids of the nodes, disks or resources that it affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A fault of a member's machine.
    Machine(NodeId, MachineFault),
    /// A fault of a network.
    Network(net::Rule),
    /// A fault of a logical unit, or of the paths to an array.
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
    /// The array with this index loses power and regains it at once.
    ArrayPower(usize),
    /// A fault of a resource's entry point calls; a restart does not repair it.
    Resource(ResourceId, Behaviour, Scope),
    /// A resource stops working on its current node; a restart repairs it.
    BreakOnce(ResourceId),
    /// A resource's entry points hang on its current node until its host process ends.
    HangOnce(ResourceId),
    /// The share behind a resource is removed; its next Online brings it back.
    ShareRemoved(ResourceId),
    /// The object that one health check of a resource inspects disappears on its current node; the
    /// next Online brings it back.
    Lost(ResourceId, Check),
    /// These nodes do not reach the witness.
    WitnessUnreachable(NodeSet),
    /// A fault of the lab's Active Directory, DNS or WINS.
    Directory(DirectoryFault),
    /// A fault of SQL Server, Hyper-V or Storage Spaces Direct.
    Product(ProductFault),
}

impl Fault {
    /// Returns the resource that the fault affects, for faults of one resource's behaviour.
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

    /// Returns whether the fault breaks its resource again after each restart, until it is healed.
    #[must_use]
    pub fn outlasts_restarts(self) -> bool {
        matches!(self, Self::Resource(..) | Self::Product(_))
    }
}
