//! What a backend that runs the user's programs knows about them.

use base::{DiskId, Timestamp};

use crate::report::ProgramFailure;

/// The user's programs on a backend with real processes. Ask before the lab is taken down.
pub trait Applications {
    /// How the programs of resources have failed, oldest first.
    fn failures(&self) -> Vec<ProgramFailure>;

    /// Everything that the programs of each machine have printed, by the machine's name.
    fn logs(&self) -> Vec<(String, Vec<u8>)>;

    /// When the files on a mounted disk were last changed, as found now and at each unmount.
    fn file_changes(&self, disk: DiskId) -> Vec<Timestamp>;

    /// Returns whether a node has lost what it had not synced of a mounted disk: it lost the disk
    /// without unmounting it, or lost power as the writer of a file on a shared volume.
    fn has_dropped_cache(&self, disk: DiskId) -> bool;
}
