//! Where a lab runs: the simulator, or real processes.
//!
//! A [`Backend`] moves time, carries out commands that it gets as values, and reports what it
//! observes. It decides nothing: [`crate::machines`], [`crate::faults`] and [`crate::requests`]
//! have the rules, and [`LabState`] has the state that they share.

mod commands;
mod state;

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Deref;

use base::{
    DiskId, NodeClusterState, NodeId, PaxosTag, RequestId, ResourceId, Timestamp, WallTime,
};
use middle::settings::Witness;
use surroundings::files::{FileAnswer, FileIo};
use surroundings::names::Clocks;
use surroundings::net::Station;
use top::api::{AdminCommand, AdminReply};
use top::restype::CheckpointKey;

use crate::Applications;
use crate::checkers::Change;
use crate::crash::CrashDisks;
use crate::log::WorldEvent;
use crate::session::Session;
use crate::shell::Shell;
use crate::workload::{Client, Look};

pub use commands::{FaultCommand, MachineCommand};
pub use state::{BackendInfo, LabState};

/// A fault that a backend has no way to make.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("backend `{backend}` cannot do this: {what}")]
pub struct Unable {
    /// The backend's name.
    pub backend: &'static str,
    /// What is missing, in words.
    pub what: String,
}

/// An administrator's request and what became of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// When it was made.
    pub at: Timestamp,
    /// The node that got the request.
    pub node: NodeId,
    /// The command that was sent.
    pub command: AdminCommand,
    /// The answer, if one has come.
    pub reply: Option<AdminReply>,
}

/// Why a backend has stopped letting time pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Something changed that could be seen.
    Changed,
    /// The time is over; nothing happens before it any more.
    Time,
}

/// A machine as its backend observes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MachineSeen {
    /// How often it had been switched on again when it last booted; `None` once it is off and
    /// nothing runs on it any more.
    pub boot: Option<u32>,
    /// Everything on it stands still.
    pub is_paused: bool,
    /// Its cluster service alone stands still.
    pub is_hung: bool,
    /// The processes of its cluster service that have not ended, each by a number of its own.
    pub services: BTreeSet<u64>,
    /// The same for its resource hosts.
    pub hosts: BTreeSet<u64>,
    /// What GetNodeClusterState returns there, if the backend can tell.
    pub cluster_state: Option<NodeClusterState>,
}

/// Answers waiting requests, and returns when it has to be called again if nothing changes.
pub type RequestServer = fn(&mut crate::Session) -> Option<Timestamp>;

/// Runs a lab. It dereferences to the state that all backends have.
///
/// Observations come from the parts themselves, such as the kernel's process list, and not from a
/// record of the commands: they are the evidence that a fault has hit its targets.
pub trait Backend: Any + Deref<Target = LabState> {
    /// The shared state, for the rules to change.
    fn state_mut(&mut self) -> &mut LabState;

    /// Time since the lab began.
    fn now(&self) -> Timestamp;
    /// What correct clocks show.
    fn clocks(&self) -> Clocks;
    /// Lets time pass until something observable changes, at most to `limit`.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop;
    /// Returns the function that answers the requests of a scenario's own commands, if any has run.
    fn request_server(&self) -> Option<RequestServer> {
        None
    }

    /// Does something to a node's machine.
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

    /// Logs something that has happened to the lab.
    fn record(&mut self, event: WorldEvent);
    /// Logs a step of the scenario.
    fn note_step(&mut self, text: &str);
    /// Shows a change to the checkers.
    fn check(&mut self, change: &Change<'_>);
    /// Checks everything that has happened so far. A backend on the wall clock checks some
    /// invariants a moment after the fact, so call this before violations decide a verdict.
    fn finish_checks(&mut self);
    /// Takes down whatever the lab has made outside this process, and checks that nothing is left
    /// behind. What was last seen of the lab can still be read; time must not pass any more.
    fn end_lab(&mut self);
    /// Hash of everything that happened; equal for equal seeds in the simulator.
    fn trace_hash(&self) -> String;

    /// A machine of the lab file, whether or not it is a cluster node.
    fn inspect(&self, machine: Station) -> MachineSeen;
    /// Who holds the reservation of a disk, according to the target.
    fn holder(&self, disk: DiskId) -> Option<NodeId>;
    /// Bytes of a disk, read without a SCSI command.
    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>>;
    /// Whether what a resource stands for is broken where it runs on a node.
    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool;
    /// Whether a resource host has opened a resource, online or not.
    fn is_open(&self, resource: ResourceId) -> bool;
    /// The registry and the key store of a node's machine.
    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>>;
    /// The most memory, in bytes, that the process of a node has held so far.
    ///
    /// # Errors
    /// The operating system does not tell.
    fn node_memory(&self) -> Result<u64, Unable>;
    /// What a background client has seen since it was last asked, if it sends real packets.
    fn probes(&mut self, _client: &Client) -> Option<Vec<Look>> {
        None
    }
    /// Names a process that was sent a fault and has not confirmed it yet.
    fn unconfirmed(&self) -> Option<String> {
        None
    }

    /// A client's request reaches the file server of a node: its answer, if there is one.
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
    /// Copies `session`, whose backend this is, if the backend can be copied.
    fn copy_session(&self, _session: &Session) -> Option<Box<Session>> {
        None
    }
    /// What runs commands on machines; there is one if there are [`Self::applications`].
    fn shell(&mut self) -> Option<&mut dyn Shell> {
        None
    }
    /// What builds crash states, if the backend mounts disks.
    fn crash_disks(&mut self) -> Option<&mut dyn CrashDisks> {
        None
    }
    /// The user's programs, if the backend runs them.
    fn applications(&self) -> Option<&dyn Applications> {
        None
    }
}

impl dyn Backend {
    /// What wall clocks showed when the lab began.
    pub fn wall_start(&self) -> WallTime {
        let clocks = self.clocks();
        WallTime(clocks.node.0.saturating_sub(clocks.mono.as_millis()))
    }

    /// The tag of the copy of the cluster database on the witness disk, if there is a copy.
    pub fn witness_tag(&self) -> Option<PaxosTag> {
        let Witness::Disk(disk) = self.plan.settings.witness else {
            return None;
        };
        middle::database::witness_tag(|offset, count| self.read_disk(disk, offset, count))
    }

    /// Whether commands can run on the machines of nodes.
    ///
    /// # Errors
    /// The backend has no such machines.
    pub fn can_run_commands(&self) -> Result<(), Unable> {
        let unable = || self.unable("run a command on a node's machine");
        self.applications().map(drop).ok_or_else(unable)
    }
}

/// Logs why a command has failed, where nobody waits for its result.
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
