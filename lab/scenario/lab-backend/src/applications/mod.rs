//! Access to the failures, logs and files of the user's programs, on backends that run them.

mod failure;

use std::time::Duration;

use base::{DiskId, Timestamp};

pub use failure::ProgramFailure;

/// The user's programs on a backend with real processes. Query it before the lab is taken down.
pub trait Applications {
    /// Returns the failures of the resources' programs, oldest first.
    fn failures(&self) -> Vec<ProgramFailure>;

    /// Returns whether a machine still waits for the first success of its health check.
    fn is_booting(&self) -> bool;

    /// Returns why a machine's own commands do not work, as a sentence, and whether they have
    /// ended. Only health checks that are younger than `age` count; the call asks for another.
    fn machine_problem(&self, machine: &str, age: Duration) -> Option<(String, bool)>;

    /// Returns the last lines that the programs of a machine have printed.
    fn last_output(&self, machine: &str) -> Vec<String>;

    /// Returns the machines whose main command has failed or cannot be started.
    fn failed_machines(&self) -> Vec<String>;

    /// Returns the files of own disks that have lost unsynced data, once their machines are back.
    fn lost_files(&self) -> &[LostFile];

    /// Returns what has happened to the machines' own files.
    ///
    /// # Errors
    /// The reason why those files cannot lose unsynced writes.
    fn own_files(&self) -> Result<OwnFiles, String>;

    /// Returns the latest change of a file in a bind that several machines share, with its path.
    fn shared_bind_change(&self) -> Option<(Timestamp, String)>;

    /// Returns the output of the programs on each machine, with the machine's name.
    fn logs(&self) -> Vec<(String, Vec<u8>)>;

    /// Returns the modification times of the files on a mounted disk, read now and at each unmount.
    fn file_changes(&self, disk: DiskId) -> Vec<Timestamp>;

    /// Returns whether a node has lost unsynced writes to a mounted disk: it lost the disk without
    /// unmounting it, or lost power while writing a file on a shared volume.
    fn has_dropped_cache(&self, disk: DiskId) -> bool;
}

/// The files that machines keep outside clustered disks.
#[derive(Clone, Debug, Default)]
pub struct OwnFiles {
    /// The power losses of machines with an own disk.
    pub losses: Vec<PowerLoss>,
    /// The latest change on any own disk.
    pub changed: Option<Timestamp>,
    /// The latest change of a file that survives a power-off unsynced, with its path and machine.
    pub elsewhere: Option<(Timestamp, String)>,
}

/// A power loss of a machine, in which its own disk lost all unsynced writes.
#[derive(Clone, Copy, Debug)]
pub struct PowerLoss {
    /// Its time.
    pub at: Timestamp,
    /// The latest change on that disk before it.
    pub changed: Option<Timestamp>,
    /// Whether the machine ran a command of its own, which may be the server.
    pub had_command: bool,
}

/// A file of a machine's own disk that differs after a power loss.
#[derive(Clone, Debug)]
pub struct LostFile {
    /// The machine's name.
    pub machine: String,
    /// The directory of `own-disk` that has the file.
    pub disk: String,
    /// The file's path on the machine.
    pub path: String,
    /// Its size in bytes before the power loss.
    pub size_before: u64,
    /// Its size afterwards; `None` if it is gone.
    pub size_after: Option<u64>,
    /// The time of its last change.
    pub changed: Timestamp,
    /// The time of the power loss.
    pub lost: Timestamp,
}
