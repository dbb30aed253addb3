//! Crash states: the disks of a role as a power loss could have left them.
//!
//! A backend records each write and flush of a mounted disk ([`CrashDisks`]). A crash state is
//! built from a prefix of that recording: all writes before a disk's last flush, and a part of each
//! later write. The player picks the states, and starts the user's server on each of them.

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Formatter};
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use base::{DiskId, NodeId, Timestamp};
use serde::{Deserialize, Serialize};

/// A write or a flush of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskEvent {
    /// When the disk completed it, which is before the file system received the completion.
    pub at: Timestamp,
    /// The disk.
    pub disk: DiskId,
    /// The blocks of a write; empty for a flush.
    pub blocks: Range<u64>,
    /// The range from the first to the last block whose content the write changed. A power loss
    /// that cuts the write off outside this range cannot leave it visibly half done.
    pub changed: Range<u64>,
}

/// The writes and flushes of some disks since they were mounted.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// The events in chronological order.
    pub events: Vec<DiskEvent>,
    /// The time in which all disks were mounted and recorded.
    pub time: Range<Timestamp>,
    /// The blocks that the file system assumes to be written atomically, such as its superblock.
    pub atomic: Vec<(DiskId, u64)>,
    /// For each file that exists at the end, by its path, the events that wrote its content.
    pub files: BTreeMap<String, Vec<usize>>,
    /// The time of a checkpoint that the lab has forced; empty without one.
    pub checkpoint: Range<Timestamp>,
    /// Whether it reached its limit of size, so that later writes are missing.
    pub is_cut_short: bool,
}

/// The content of the recorded disks after a power loss.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DiskState {
    /// How many events came before the power loss.
    pub events: usize,
    /// The unflushed writes among those events, oldest first. Each is given as its index in the
    /// recording, and the half-open range of its blocks that reached the disk.
    pub unflushed: Vec<(usize, (u64, u64))>,
}

/// Builds crash states, and mounts them for a node's programs in place of the real disks.
///
/// Errors are sentences for the report.
pub trait CrashDisks {
    /// Flushes these disks, ends their recording and returns it. Their programs must have stopped.
    /// With `first_until`, the recording of an earlier first mount up to that time comes before it.
    ///
    /// # Errors
    /// One of them was not recorded.
    fn take_recordings(
        &mut self,
        owner: NodeId,
        disks: &[DiskId],
        first_until: Option<Timestamp>,
    ) -> Result<Vec<Recording>, String>;

    /// Mounts a state of a recording from [`Self::take_recordings`] over the real disks. Callers
    /// pass the states in ascending order.
    ///
    /// # Errors
    /// The state cannot be built or mounted.
    fn mount_state(
        &mut self,
        owner: NodeId,
        recording: usize,
        state: &DiskState,
    ) -> Result<(), String>;

    /// Mounts copies of the images in a folder over these disks.
    ///
    /// # Errors
    /// An image is missing, or cannot be mounted.
    fn mount_saved(&mut self, owner: NodeId, disks: &[DiskId], folder: &Path)
    -> Result<(), String>;

    /// Removes the mounted state, if there is one.
    fn unmount_state(&mut self);

    /// Builds disk images of the latest mounted state, without the changes that the server under
    /// test has made since it was mounted.
    ///
    /// # Errors
    /// There is no room for the images.
    fn keep_state(&mut self, recording: usize, state: &DiskState) -> Result<Images, String>;

    /// Returns the parts of files in each unflushed write of the latest mounted state.
    ///
    /// # Errors
    /// An image cannot be built or mounted.
    fn files(&mut self, recording: usize, state: &DiskState) -> Result<Vec<Vec<FilePart>>, String>;
}

/// The part of a file that a write to the disk has covered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilePart {
    /// The file's path on the machine.
    pub path: String,
    /// The offsets of the first and the last byte. Files are written in whole pages.
    pub bytes: (u64, u64),
    /// Those of the bytes that reached the disk; absent if all are lost.
    pub kept: Option<(u64, u64)>,
}

/// A function that writes the images of a crash state's disks into a folder. It can be called after
/// the lab has ended.
#[derive(Clone)]
pub struct Images(pub Arc<SaveImages>);

type SaveImages = dyn Fn(&Path) -> io::Result<()> + Send + Sync;

impl Debug for Images {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("Images")
    }
}

impl PartialEq for Images {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}
