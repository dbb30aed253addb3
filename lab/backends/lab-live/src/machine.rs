//! The interface between a running lab and the machines that a backend provides for it, as
//! processes (`local`) or as containers (`docker`).
//!
//! A machine is on or off, and runs at most one *part* of the lab: the cluster service of a node,
//! or the iSCSI target of a storage array. Everything else about a lab is the same on every
//! backend. A node's database, the disks of an array and all logs are files below the lab's folder,
//! at the same paths on every machine; parts communicate over Unix sockets there.

use std::ffi::OsString;
use std::fmt::Debug;
use std::io::Read;
use std::net::SocketAddr;
use std::path::PathBuf;

use base::NodeId;

use crate::ledger::Ledger;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder};

/// The identity of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MachineId {
    /// A member of the cluster.
    Node(NodeId),
    /// A storage array, by its index among the lab's arrays.
    Array(usize),
    /// A machine that is not a member, by its number on the lab's software switch.
    Other(usize),
}

/// Returns the name of an array's machine, which is also that of its log.
pub(crate) fn array_machine(array: impl std::fmt::Display) -> String {
    format!("array-{array}")
}

/// The process that a machine runs: a cluster service or a target.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    /// The arguments with which the `looksalive` executable runs as this part.
    pub(crate) arguments: Vec<OsString>,
    /// Environment variables, including those by which the lab finds the part and its descendants.
    pub(crate) environment: Vec<(&'static str, String)>,
    /// The file for its standard error.
    pub(crate) log: PathBuf,
}

/// The addresses of an array's target.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reach {
    /// The address for the nodes.
    pub(crate) from_nodes: SocketAddr,
    /// The address for other processes of this computer.
    pub(crate) from_here: SocketAddr,
}

/// The state of a machine's processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    /// There are none.
    None,
    /// All of them are stopped.
    Paused,
    /// At least one runs.
    Running,
}

/// One machine. It has power from the beginning.
pub(crate) trait Machine: Debug + Send {
    /// Powers it on. Returns at once; a part that is started on it waits until it is up.
    fn power_on(&mut self);

    /// Powers it off; nothing runs on it when this returns.
    fn power_off(&mut self);

    /// Starts its part, and returns that process's standard output, which closes when it ends.
    ///
    /// # Errors
    /// It cannot be started. If that turns out only later, the output closes at once.
    fn start(&mut self, part: &Part) -> Result<Box<dyn Read + Send>, LabError>;

    /// Asks its part to stop.
    fn stop(&mut self);

    /// Kills its part and every process that the part has started.
    fn kill(&mut self);

    /// Freezes or resumes all of its processes.
    ///
    /// # Errors
    /// The backend fails to do it.
    fn set_frozen(&mut self, frozen: bool) -> Result<(), LabError>;

    /// Returns the state of its processes, according to the kernel or the container engine.
    fn activity(&self) -> Activity;

    /// Returns the process id of its part, in this computer's PID namespace.
    fn process(&self) -> Option<u32>;

    /// Returns the directories with what it has written outside its bind mounts: each one's path on
    /// this computer, and on the machine.
    fn private_files(&self) -> Vec<(PathBuf, PathBuf)>;

    /// Returns the name of its container.
    fn container(&self) -> Option<&str> {
        None
    }

    /// Returns the path of its network namespace, if it has its own that this process can see;
    /// waits until it has power.
    fn network(&self) -> Option<PathBuf> {
        None
    }
}

/// A backend's factory of machines.
pub(crate) trait MachineFactory: Debug + Send {
    /// Creates the machines of a lab in the order of `wanted`, and powers them on. The commands in
    /// `wanted` are completed with those of the images.
    ///
    /// # Errors
    /// A machine cannot be created. Those that were created are recorded in `ledger`, the lab's
    /// list of things to remove.
    fn make(
        &mut self,
        folder: &LabFolder,
        wanted: &mut [Wanted],
        ledger: &mut Ledger,
    ) -> Result<Vec<Box<dyn Machine>>, LabError>;

    /// Returns the address at which the target of an array is to listen on its machine.
    fn listen(&self, array: usize) -> SocketAddr;

    /// Makes a target that listens at `listens` on its machine reachable, and returns its
    /// addresses.
    ///
    /// # Errors
    /// When the system gives no port for it.
    fn reach(&mut self, array: usize, listens: SocketAddr) -> Result<Reach, LabError>;

    /// Makes a target that the lab does not run reachable, and returns its addresses. This computer
    /// reaches the target at `portal`.
    ///
    /// # Errors
    /// When the system gives no socket for it.
    fn reach_external(&mut self, array: usize, portal: SocketAddr) -> Result<Reach, LabError> {
        self.reach(array, portal)
    }
}
