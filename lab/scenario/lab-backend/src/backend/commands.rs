//! The commands that the backend-independent rules send to a backend. A backend is whatever runs
//! the lab: the simulator, or real processes.

use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Check, FaultId, net};
use lab_file::model::DatabaseDamage;
use top::restype::CheckpointKey;

use crate::Due;

/// A command for a node's machine. The caller updates the [`crate::MachineState`].
#[derive(Clone, Copy, Debug)]
pub enum MachineCommand<'a> {
    /// Kill all processes of the machine at once and drop its unwritten data.
    PowerOff,
    /// Power the machine on.
    PowerOn,
    /// Start the cluster service with the start options in the machine's state, and mark the
    /// service as running.
    StartService,
    /// Ask the cluster service to stop.
    StopService,
    /// Clean up after the cluster service has exited.
    ReapService,
    /// Pause everything on the machine, or with `service_only` just its cluster service.
    Pause { service_only: bool },
    /// End a pause that [`Self::Pause`] began.
    Resume { service_only: bool },
    /// Call [`crate::machines::on_due`] after this delay.
    Schedule(Duration, Due),
    /// Call [`crate::machines::on_due`] once the pause has ended.
    Defer(Due),
    /// Remove the cluster database from the machine's disk.
    RemoveDatabase,
    /// Replace the cluster database on the machine's disk by this file.
    InstallDatabase(&'a [u8]),
    /// Damage the files of the machine's cluster database.
    DamageDatabase(DatabaseDamage),
    /// Kill the machine's resource host processes.
    KillHosts,
    /// Make the machine's local disk fail every write, or with `false` work again.
    FailDisk(bool),
    /// Make the machine's clock run fast by this many parts per million.
    SetClockRate(i32),
    /// Set the machine's wall clock this many milliseconds ahead.
    SetWallClock(i64),
    /// Write to the machine's registry, as a local program would.
    WriteRegistry(&'a CheckpointKey, &'a [u8]),
}

/// A command that injects or heals a fault of networks, disks or resources.
#[derive(Clone, Copy, Debug)]
pub enum FaultCommand<'a> {
    /// Add these rules to the networks.
    AddNetworkRules(FaultId, &'a [net::Rule]),
    /// Remove these network rules, whichever fault added them.
    LiftNetworkRules(&'a [net::Rule]),
    /// Remove the network rules and the scripted resource behaviour ([`Self::Script`]) of a fault.
    Heal(FaultId),
    /// After a change of power, processes, networks or disk paths: end the sessions that have lost
    /// their path, and notify nodes and SCSI targets.
    UpdatePaths,
    /// Overwrite a disk at this offset, without a SCSI command.
    WriteDisk(DiskId, u64, &'a [u8]),
    /// Preempt the reservation of a disk, as a tool on this node would.
    Preempt(NodeId, DiskId),
    /// Clear the reservation and the registrations of a disk.
    ClearReservations(DiskId),
    /// Power-cycle the array with this index.
    CycleArray(usize),
    /// Apply this behaviour to a resource on every node that runs it.
    Script(FaultId, ResourceId, Behaviour, Scope),
    /// Break a resource where it runs, until it is restarted.
    BreakOnce(ResourceId),
    /// Have the calls of a resource hang where it runs, until it is restarted.
    HangOnce(ResourceId),
    /// Remove the SMB share of a resource.
    RemoveShare(ResourceId),
    /// Remove the object that this health check of a resource tests.
    Lose(ResourceId, Check),
}
