//! Access to the failures, logs and files of the user's programs, on backends that run them.

use base::{DiskId, Timestamp};

use crate::report::ProgramFailure;

/// The user's programs on a backend with real processes. Query it before the lab is taken down.
pub trait Applications {
    /// Returns the failures of the resources' programs, oldest first.
    fn failures(&self) -> Vec<ProgramFailure>;

    /// Returns whether a machine still waits for the first success of its health check.
    fn is_booting(&self) -> bool;

    /// Returns the output of the programs on each machine, with the machine's name.
    fn logs(&self) -> Vec<(String, Vec<u8>)>;

    /// Returns the modification times of the files on a mounted disk, read now and at each unmount.
    fn file_changes(&self, disk: DiskId) -> Vec<Timestamp>;

    /// Returns whether a node has lost unsynced writes to a mounted disk: it lost the disk without
    /// unmounting it, or lost power while writing a file on a shared volume.
    fn has_dropped_cache(&self, disk: DiskId) -> bool;
}
