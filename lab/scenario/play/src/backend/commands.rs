//! What the shared rules ask a backend to do.

use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use file::model::DatabaseDamage;
use surroundings::script::{Behaviour, Scope};
use surroundings::{Check, FaultId, net};
use top::restype::CheckpointKey;

use crate::machines::Due;

/// Something to do to a node's machine. Its [`crate::MachineState`] is the caller's to change.
#[derive(Clone, Copy, Debug)]
pub enum MachineCommand<'a> {
    /// End everything on it at once, and lose what it has in memory.
    PowerOff,
    /// Give it power again.
    PowerOn,
    /// Start the cluster service with the options of its machine, and mark it as running.
    StartService,
    /// Ask the cluster service to stop.
    StopService,
    /// The cluster service has ended: end what is left of it.
    ReapService,
    /// Pause everything on it, or with `service_only` its cluster service.
    Pause { service_only: bool },
    /// End that pause.
    Resume { service_only: bool },
    /// Call [`crate::machines::on_due`] after this time.
    Schedule(Duration, Due),
    /// Call it once the pause has ended.
    Defer(Due),
    /// Remove the cluster database from its disk.
    RemoveDatabase,
    /// Replace the cluster database on its disk by this file.
    InstallDatabase(&'a [u8]),
    /// Damage the files of its cluster database.
    DamageDatabase(DatabaseDamage),
    /// Kill its resource hosts.
    KillHosts,
    /// Whether its own disk refuses every write.
    FailDisk(bool),
    /// Let its clock run this many parts in a million too fast.
    SetClockRate(i32),
    /// Set its wall clock this many milliseconds ahead.
    SetWallClock(i64),
    /// Write to its registry, as a program on it would.
    WriteRegistry(&'a CheckpointKey, &'a [u8]),
}

/// Something to do to networks, disks or resources.
#[derive(Clone, Copy, Debug)]
pub enum FaultCommand<'a> {
    /// Add these rules to the networks.
    AddNetworkRules(FaultId, &'a [net::Rule]),
    /// Remove these rules, whatever fault added them.
    LiftNetworkRules(&'a [net::Rule]),
    /// Remove the network rules and scripts of a fault.
    Heal(FaultId),
    /// Power, processes, networks or disk paths have changed: end the sessions that have lost their
    /// path, and tell nodes and targets.
    UpdatePaths,
    /// Overwrite a disk at this offset, without a SCSI command.
    WriteDisk(DiskId, u64, &'a [u8]),
    /// Take the reservation of a disk with a tool on this node.
    Preempt(NodeId, DiskId),
    /// Clear the reservation and the registrations of a disk.
    ClearReservations(DiskId),
    /// Switch the array at this place off and on.
    CycleArray(usize),
    /// Have a resource behave like this wherever it runs.
    Script(FaultId, ResourceId, Behaviour, Scope),
    /// Break a resource where it runs, until it is restarted.
    BreakOnce(ResourceId),
    /// Have the calls of a resource hang where it runs, until it is restarted.
    HangOnce(ResourceId),
    /// Remove the SMB share of a resource.
    RemoveShare(ResourceId),
    /// Remove what one health check of a resource looks at.
    Lose(ResourceId, Check),
}
