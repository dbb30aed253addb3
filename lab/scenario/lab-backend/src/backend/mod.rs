//! The interface to whatever runs a lab: the simulator, or real processes.
//!
//! A [`Backend`] advances time, executes commands, and reports what it observes. It decides
//! nothing: [`crate::machines`], [`crate::faults`] and [`crate::requests`] have the rules, and
//! [`LabState`] has the state that they share.

mod client;
mod commands;
mod fault_target;
mod holds;
mod state;
mod touched;

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Deref;

use base::{
    DiskId, NodeClusterState, NodeId, PaxosTag, RequestId, ResourceId, Timestamp, WallTime,
};
use lab_environment::files::{FileAnswer, FileIo};
use lab_environment::names::Clocks;
use lab_environment::net::Station;
use middle::settings::Witness;
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use crate::Applications;
use crate::checkers::Change;
use crate::crash::CrashDisks;
use crate::log::WorldEvent;
use crate::shell::Shell;

pub use client::{Client, Look};
pub use commands::{FaultCommand, MachineCommand};
pub use fault_target::FaultTarget;
pub use holds::IoHolds;
pub(crate) use state::ActiveMachineFault;
pub use state::{BackendInfo, LabState};
pub use touched::{RolesToCheck, TouchCursor};

/// The error for a fault or command that a backend cannot execute.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("backend `{backend}` cannot do this: {what}")]
pub struct Unable {
    /// The backend's name.
    pub backend: &'static str,
    /// A description of the action that failed.
    pub what: String,
}

/// The reason why [`Backend::run_to_change`] returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// An observable change occurred.
    Changed,
    /// The time limit was reached, and no earlier event is pending.
    Time,
}

/// A machine as its backend observes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MachineSeen {
    /// The number of power cycles before its current boot; `None` once it is off and all of its
    /// processes have ended.
    pub boot: Option<u32>,
    /// Whether the whole machine is paused.
    pub is_paused: bool,
    /// Whether only its cluster service is paused.
    pub is_hung: bool,
    /// A unique number for each live process of its cluster service.
    pub services: BTreeSet<u64>,
    /// A unique number for each live resource host process.
    pub hosts: BTreeSet<u64>,
    /// The result of GetNodeClusterState on the machine, if the backend can determine it.
    pub cluster_state: Option<NodeClusterState>,
}

/// Runs a lab. A backend dereferences to the state that all backends have.
///
/// A backend takes its observations from the real source, such as the kernel's process list, and
/// not from a record of the commands that it was given. The observations are the evidence that a
/// fault has hit its targets.
pub trait Backend: Any + Deref<Target = LabState> {
    /// Returns the shared state for a modification that changes no role, or whose caller
    /// [touches](LabState::touch_role) the roles that it changes.
    fn untouched_state_mut(&mut self) -> &mut LabState;
    /// Returns the shared state for any modification.
    fn state_mut(&mut self) -> &mut LabState {
        let state = self.untouched_state_mut();
        state.touch_all();
        state
    }

    /// Returns the time since the lab began.
    fn now(&self) -> Timestamp;
    /// Returns the current readings of clocks without drift or offset.
    fn clocks(&self) -> Clocks;
    /// Lets time pass until something observable changes, at most to `limit`.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop;

    /// Executes a command on a node's machine.
    ///
    /// # Errors
    /// The backend cannot do it, or has failed to.
    fn control(&mut self, node: NodeId, command: MachineCommand<'_>) -> Result<(), Unable>;
    /// Breaks or repairs networks, disks or resources.
    ///
    /// # Errors
    /// The backend cannot do it, or has failed to.
    fn apply(&mut self, command: FaultCommand<'_>) -> Result<(), Unable>;
    /// Sends an administrator's request to a node. The reply goes to [`LabState::asked`].
    fn send(&mut self, node: NodeId, request: RequestId, command: AdminCommand);

    /// Logs an event of the lab.
    fn record(&mut self, event: WorldEvent);
    /// Logs a step of the scenario.
    fn note_step(&mut self, text: &str);
    /// Passes a change to the checkers.
    fn check(&mut self, change: &Change<'_>);
    /// Checks everything that has happened so far. A backend on the wall clock checks some
    /// invariants a moment after the fact, so call this before violations decide a verdict.
    fn finish_checks(&mut self);
    /// Removes all that the lab has created outside this process, and checks for leftovers. The
    /// lab's last state can still be read, but time must not be advanced afterwards.
    fn end_lab(&mut self);
    /// Returns a hash of all events. In the simulator, equal seeds give equal hashes.
    fn trace_hash(&self) -> String;

    /// Returns the observed state of a machine of the lab file, which need not be a cluster node.
    fn inspect(&self, machine: Station) -> MachineSeen;
    /// Returns the holder of a disk's reservation, according to the SCSI target.
    fn holder(&self, disk: DiskId) -> Option<NodeId>;
    /// Reads bytes of a disk without a SCSI command.
    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>>;
    /// Returns whether the service, address or program behind a resource is broken on a node.
    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool;
    /// Returns whether a resource host has opened a resource, online or not.
    fn is_open(&self, resource: ResourceId) -> bool;
    /// Returns the registry and the key store of a node's machine.
    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>>;
    /// Returns the peak memory use of a node process so far, in bytes.
    ///
    /// # Errors
    /// The operating system does not report it.
    fn node_memory(&self) -> Result<u64, Unable>;
    /// Returns a background client's probe results since the last call, if it sends real packets.
    fn probes(&mut self, _client: &Client) -> Option<Vec<Look>> {
        None
    }
    /// Returns the name of a process that was told to apply a fault and has not confirmed it yet.
    fn unconfirmed(&self) -> Option<String> {
        None
    }

    /// Delivers a client's file request to a node's file server, and returns the reply, if any.
    ///
    /// # Errors
    /// The backend has no such clients.
    fn file_io(
        &mut self,
        _share: ResourceId,
        _at: NodeId,
        _io: FileIo,
    ) -> Result<Option<FileAnswer>, Unable> {
        Err(self.unable("write to shares as a client"))
    }
    /// Returns the shell that runs commands on machines. A backend has a shell if
    /// [`Self::applications`] returns `Some`.
    fn shell(&mut self) -> Option<&mut dyn Shell> {
        None
    }
    /// Returns the builder of crash states (disk contents as a power loss could leave them), if the
    /// backend mounts disks.
    fn crash_disks(&mut self) -> Option<&mut dyn CrashDisks> {
        None
    }
    /// Returns whether the start of a cluster service is still to come, as while a machine boots.
    fn is_starting(&self) -> bool {
        self.machines
            .iter()
            .any(|it| it.powered && it.booted_at > Some(self.now()))
    }

    /// Returns the speed of the lab's clock, as a multiple of the time that real programs take.
    fn clock_speed(&self) -> u32 {
        1
    }

    /// Ends the command and writes out the files of a machine that is about to shut down
    /// gracefully.
    fn shut_down(&mut self, _station: usize) {}

    /// Returns the user's programs, if the backend runs them.
    fn applications(&self) -> Option<&dyn Applications> {
        None
    }
}

impl dyn Backend {
    /// Returns the wall-clock time at which the lab began.
    pub fn wall_start(&self) -> WallTime {
        let clocks = self.clocks();
        WallTime(clocks.node.0.saturating_sub(clocks.mono.as_millis()))
    }

    /// Returns the Paxos tag (version) of the cluster database's copy on the witness disk, if there
    /// is a copy.
    pub fn witness_tag(&self) -> Option<PaxosTag> {
        let Witness::Disk(disk) = self.plan.settings.witness else {
            return None;
        };
        middle::database::witness_tag(|offset, count| self.read_disk(disk, offset, count))
    }

    /// Checks that commands can run on the machines of nodes.
    ///
    /// # Errors
    /// The backend does not run real programs.
    pub fn can_run_commands(&self) -> Result<(), Unable> {
        let unable = || self.unable("run a command on a node's machine");
        self.applications().map(drop).ok_or_else(unable)
    }
}

/// Logs the error of a command whose result has no other consumer.
pub(crate) fn log_failure(lab: &mut dyn Backend, result: Result<(), Unable>) {
    if let Err(why) = result {
        lab.record(WorldEvent::Step(why.to_string()));
    }
}

impl fmt::Debug for dyn Backend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.info.name)
    }
}

/// Sends a command whose failure is only logged.
pub(crate) fn control(lab: &mut dyn Backend, node: NodeId, command: MachineCommand<'_>) {
    let result = lab.control(node, command);
    log_failure(lab, result);
}

/// Sends a command whose failure is only logged.
pub fn apply(lab: &mut dyn Backend, command: FaultCommand<'_>) {
    let result = lab.apply(command);
    log_failure(lab, result);
}
