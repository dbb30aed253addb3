//! The state that the mount service (which mounts disks for their owners) keeps for one clustered
//! disk, whichever node owns the disk.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base::{NodeId, NodeSet};
use lab_plan::Plan;
use parking_lot::Mutex;
use runtime::Clock;

use super::recorder::Recorder;
use super::{Formatted, MountPoint, is_root, volume_name, write_back};
use crate::LabFolder;
use crate::live::disk_file;

pub(super) struct Disk {
    /// Its name in messages, such as `san/data at /srv/data`.
    pub(super) name: String,
    /// The name of the disk's image in a saved crash state (the contents that a power loss could
    /// leave).
    pub(super) image_name: String,
    /// The iSCSI target's file with the disk's blocks.
    pub(super) file: PathBuf,
    /// The path, without extension, of the files with the disk's recorded writes and crash states.
    /// It is also the directory at which the lab looks into their images.
    pub(super) stem: PathBuf,
    /// The directory at which programs see it.
    pub(super) path: PathBuf,
    pub(super) block_bytes: u64,
    /// The recorder of the disk's writes; present if the lab tests crash states.
    pub(super) recorder: Option<Recorder>,
    // Records how far its formatting has come.
    pub(super) formatted: Formatted,
    /// The age in real time at which files are written back; never in a lab with a drill.
    pub(super) write_back: Option<Duration>,

    pub(super) mount: Mutex<Option<LastMount>>,
    /// For a shared volume: the nodes that have lost power since the volume's coordinator node last
    /// checked.
    pub(super) powered_off: Mutex<NodeSet>,
    /// Whether some node has lost unsynced writes.
    pub(super) has_dropped_cache: AtomicBool,
}

impl Disk {
    pub(super) fn of(disk: &lab_plan::Disk, plan: &Plan, folder: &LabFolder, clock: Clock) -> Self {
        let lun = plan.names.of_disk(disk.id);
        let array = plan.arrays.get(disk.array);
        let file = disk_file(&folder.array(array.map_or("", |it| &it.name)), disk.lun);
        let stem = MountPoint::of(folder, "", disk).directory;
        let is_recorded = plan.programs.records_disks
            && is_root()
            && volume_name(disk).is_none()
            && array.is_some_and(|it| it.external.is_none());
        let path = disk.mount.as_ref().map_or("", |it| &it.path);
        Self {
            name: format!("{lun} at {path}"),
            image_name: format!("{}.img", lun.replace('/', ".")),
            recorder: is_recorded.then(|| Recorder::new(file.clone(), stem.clone(), clock)),
            formatted: Formatted::of_clustered(folder.path(), disk),
            write_back: (!plan.programs.has_drill).then(|| clock.real(write_back::AGE)),
            file,
            stem,
            path: path.into(),
            block_bytes: disk.block_bytes.into(),
            mount: Mutex::new(None),
            powered_off: Mutex::default(),
            has_dropped_cache: AtomicBool::new(false),
        }
    }

    /// Records a new mount. Unsynced writes of the previous mount count as lost.
    pub(super) fn note_mount(&self, node: NodeId, has_writes: bool) {
        let last = self.mount.lock().replace(LastMount { node, has_writes });
        let is_lost = last.is_some_and(|it| it.has_writes);
        self.has_dropped_cache.fetch_or(is_lost, Ordering::Relaxed);
    }

    /// Records whether `node` has unsynced writes to lose, if it is the one that mounted the disk
    /// last.
    pub(super) fn note_writes(&self, node: NodeId, has_writes: bool) {
        if let Some(mount) = self.mount.lock().as_mut().filter(|it| it.node == node) {
            mount.has_writes = has_writes;
        }
    }
}

/// The latest mount of a disk.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastMount {
    pub(super) node: NodeId,
    /// Whether the node has unsynced writes to lose.
    has_writes: bool,
}
