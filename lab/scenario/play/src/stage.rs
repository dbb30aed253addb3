//! What a scenario is played on: the virtual world, or the real processes of a lab.
//!
//! Sessions, plays and expectations see only this, so that every backend is driven with the same
//! words and judged by the same judge. A stage moves time and reports what is true in it; it
//! decides nothing about a lab file.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    DiskId, Generation, NodeClusterState, NodeId, NodeSet, PaxosTag, RequestId, ResourceId,
    StartMode, Timestamp, WallTime,
};
use middle::settings::functional_level;
use node::Picture;
use plan::Plan;
use surroundings::clock::WALL_START;
use surroundings::files::{FileAnswer, FileIo};
use surroundings::net::{Networks, Rule};
use surroundings::outside::Outside;
use surroundings::share::Share;
use surroundings::tap::FrameSeen;
use surroundings::{Fault, FaultId, Life};
use top::api::{AdminCommand, AdminReply};
use top::restype::CheckpointKey;

use crate::Applications;
use crate::checkers::{Overlap, Violation};
use crate::inspect::Inspect;
use crate::log::Log;
use crate::shell::Shell;
use crate::workload::{Client, Look};

/// A fault that a backend has no way to make.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("backend `{backend}` cannot do this: {what}")]
pub struct Unable {
    /// The backend's word.
    pub backend: &'static str,
    /// What is missing, in words.
    pub what: String,
}

/// An administrator's request and what became of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// When it was made.
    pub at: Timestamp,
    /// Where.
    pub node: NodeId,
    /// What.
    pub command: AdminCommand,
    /// The answer, if one has come.
    pub reply: Option<AdminReply>,
}

/// Why a stage has stopped letting time pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Something changed that could be seen.
    Changed,
    /// The time is over; nothing happens before it any more.
    Time,
}

/// Where a lab runs.
pub trait Stage: Inspect {
    /// The backend's word in commands and reports.
    fn backend(&self) -> &'static str;
    /// What the lab was built from.
    fn plan(&self) -> &Plan;
    /// Time since the lab began.
    fn now(&self) -> Timestamp;
    /// What wall clocks showed when the lab began.
    fn wall_start(&self) -> WallTime {
        WALL_START
    }
    /// How late, by its own time, whatever happens may be seen, because computing takes time.
    fn lateness(&self) -> Duration {
        Duration::ZERO
    }
    /// Grows with everything that could be seen from outside.
    fn changes(&self) -> u64;
    /// Lets time pass until something changes that could be seen, at most to `limit`.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop;

    /// What runs on a member's machine.
    fn life(&self, node: NodeId) -> Life;
    /// Members whose cluster service runs on a machine that is not frozen.
    fn live(&self) -> NodeSet;
    /// What a node last showed; nothing while its service does not run.
    fn picture(&self, node: NodeId) -> Option<&Picture>;
    /// The release that the cluster behaves like now, as its members have it.
    fn functional_level(&self) -> Generation {
        let live = self.live();
        let shown = live.iter().filter_map(|node| self.picture(node));
        let levels = shown.filter_map(|it| functional_level(&it.hive));
        levels.max().unwrap_or(self.plan().generation)
    }
    /// The networks and what is wrong with them.
    fn networks(&self) -> &Networks;
    /// What resources have put into the world.
    fn outside(&self) -> &Outside;
    /// The witness share, if the lab has one.
    fn share(&self) -> Option<&Share>;
    /// Who holds the reservation of a disk, by the target itself.
    fn holder(&self, disk: DiskId) -> Option<NodeId>;
    /// Whether commands of a node get to a disk and are answered as they should.
    fn serves(&self, node: NodeId, disk: DiskId) -> bool;
    /// The tag of the copy of the cluster database on the witness disk; none where no copy is kept.
    fn witness_tag(&self) -> Option<PaxosTag>;
    /// What a member's machine tells of its cluster service, where it can be asked.
    fn cluster_state(&self, _node: NodeId) -> Option<NodeClusterState> {
        None
    }
    /// The flags of the share that a resource serves, where they can be seen.
    fn share_flags(&self, _resource: ResourceId) -> Option<u32> {
        None
    }
    /// Whether what a resource stands for is broken where it runs on a node.
    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool;

    /// Everything that nodes and the lab have said.
    fn log(&self) -> &Log;
    /// The frames that nodes have sent, where the backend was told to record them and can.
    fn frames(&self) -> Option<&[FrameSeen]> {
        None
    }
    /// Notes what a scenario does, in its own words.
    fn note_step(&mut self, text: &str);
    /// Lets only those checkers judge that `keep` says yes to.
    fn keep_checkers(&mut self, keep: &dyn Fn(&str) -> bool);
    /// The rules that did not hold.
    fn violations(&self) -> &[Violation];
    /// Names of the invariants that are not checked: the backend cannot check them, or
    /// [`Self::keep_checkers`] has turned them off.
    fn unchecked(&self) -> Vec<&'static str>;
    /// Checks everything that has happened so far. A backend on the wall clock checks some
    /// invariants a moment after the fact, so call this before [`Self::violations`] decides a
    /// verdict.
    fn finish_checks(&mut self) {}
    /// The overlaps that invariants have exempted so far.
    fn overlaps(&self) -> Vec<Overlap>;
    /// Takes down whatever the lab has made outside this process, and checks that nothing is left
    /// behind. What was last seen of the lab can still be read; time must not pass any more.
    fn end_lab(&mut self);
    /// Hash of everything that happened; equal for equal seeds where a backend has seeds.
    fn trace_hash(&self) -> String;

    /// A number for a fault that is about to be made; one number may stand for many faults, which
    /// then heal together.
    fn next_fault(&mut self) -> FaultId;
    /// Makes a fault.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn make(&mut self, id: FaultId, fault: Fault) -> Result<(), Unable>;
    /// Makes many network faults of one number at once.
    fn make_rules(&mut self, id: FaultId, rules: Vec<Rule>);
    /// Takes these network rules away, whatever fault made them.
    fn lift_network_rules(&mut self, rules: &[Rule]);
    /// Boots a member's machine that is off, whatever fault switched it off.
    fn switch_on(&mut self, node: NodeId);
    /// Takes everything away that faults of this number did.
    fn heal(&mut self, id: FaultId);

    /// An administrator asks a node. Without a live service there, no answer ever comes.
    fn ask(&mut self, node: NodeId, command: AdminCommand) -> RequestId;
    /// An administrator's request and what became of it.
    fn asked(&self, request: RequestId) -> Option<&Asked>;

    /// As [`Self::ask`], without a word in the log: for calls that come all the time.
    fn call(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.ask(node, command)
    }

    /// Nobody asks for the answer to a request any more.
    fn forget(&mut self, _request: RequestId) {}

    /// What a background client has seen since it was last asked; here: what it would see now.
    fn look(&mut self, client: &Client) -> Vec<Look> {
        vec![(self.now(), client.is_answered(self))]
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
        let what = "write to shares as a client".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// An administrator starts the cluster service of a node that is no active member.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn start_service(&mut self, _node: NodeId, _start: StartMode) -> Result<(), Unable> {
        let what = "start the cluster service of a node with an option".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// An administrator stops the cluster service of a node in order.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn stop_service(&mut self, _node: NodeId) -> Result<(), Unable> {
        let what = "stop the cluster service of a node".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// An administrator installs another release on a node's machine, which restarts with it.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn upgrade(&mut self, _node: NodeId, _to: Generation) -> Result<(), Unable> {
        let what = "install another release on a node".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// Whether commands can run on the machines of nodes.
    ///
    /// # Errors
    /// The backend has no such machines.
    fn can_run_commands(&self) -> Result<(), Unable> {
        let what = "run a command on a node's machine".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// What runs commands on machines, if [`Self::can_run_commands`].
    fn shell(&mut self) -> Option<&mut dyn Shell> {
        None
    }

    /// The user's programs, if the backend runs them.
    fn applications(&self) -> Option<&dyn Applications> {
        None
    }

    /// The most memory, in bytes, that the process of a node has held so far.
    ///
    /// # Errors
    /// Nobody here can tell.
    fn node_memory(&self) -> Result<u64, Unable> {
        let what = "tell how much memory a node has used".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }

    /// The release that is installed on a node's machine.
    fn version(&self, node: NodeId) -> Generation;

    /// The command that adds a server of the lab, with the release that it runs now. `None` if the
    /// lab has no such server.
    fn addition(&self, node: NodeId) -> Option<AdminCommand> {
        let mut settings = self.plan().node_settings(node)?.clone();
        settings.version = self.version(node);
        Some(AdminCommand::AddNode { node, settings })
    }

    /// What the registry and the key store of a node's machine have, where they can be seen.
    fn registry(&self, _node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        None
    }

    /// A program on a node's machine writes into its registry.
    ///
    /// # Errors
    /// The backend has no registry that it could reach.
    fn write_registry(
        &mut self,
        _node: NodeId,
        _key: CheckpointKey,
        _data: Vec<u8>,
    ) -> Result<(), Unable> {
        let what = "write into a node's registry".to_owned();
        let backend = self.backend();
        Err(Unable { backend, what })
    }
}
