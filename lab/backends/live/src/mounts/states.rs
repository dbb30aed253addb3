//! Builds crash states from the recorded writes of disks, and mounts them over the real disks. A
//! crash state is the content that a power loss at some moment could have left on the disks.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use base::{DiskId, NodeId, Timestamp};
use play::crash::{CrashDisks, DiskEvent, DiskState, Recording};
use play::report::crash::Images;
use runtime::mounts::linux_partition;

use super::recorder::Replayer;
use super::service::Service;
use super::system::Mounted;
use super::{image, is_root};

/// The ext4 superblock begins at this byte of its partition. Crash states never tear the
/// superblock, because its checksum is in its second sector and the journal does not protect all
/// writes to it.
const SUPERBLOCK: u64 = 1_024;

/// The crash states of a lab.
pub(crate) struct States {
    service: Arc<Service>,
    replayers: BTreeMap<DiskId, Replayer>,
    /// The disk of each event of the recording, and the event's index among that disk's entries.
    order: Vec<(DiskId, usize)>,
    mounted: Vec<Mounted>,
}

impl States {
    pub(super) fn new(service: Arc<Service>) -> Self {
        Self {
            service,
            replayers: BTreeMap::new(),
            order: Vec::new(),
            mounted: Vec::new(),
        }
    }

    fn take(&mut self, owner: NodeId, disks: &[DiskId]) -> io::Result<Recording> {
        // The recording is valid only up to the time at which the first of the disks' logs ends.
        // Flush all disks twice, so that every log ends after all disks have been flushed once.
        for disk in [disks, disks].concat() {
            rustix::fs::syncfs(File::open(self.service.directory(owner, disk)?)?)?;
        }
        let take = |disk: &DiskId| Ok((*disk, self.service.recorder(*disk)?.take()?));
        self.replayers = disks.iter().map(take).collect::<io::Result<_>>()?;
        let mut recording = Recording {
            time: Timestamp::ZERO..Timestamp::NEVER,
            ..Recording::default()
        };
        let mut events = Vec::new();
        for (&disk, replayer) in &self.replayers {
            let (unit, time) = (self.service.disk(disk)?, &mut recording.time);
            let last = replayer.entries.last().map_or(Timestamp::ZERO, |it| it.at);
            *time = time.start.max(replayer.since)..time.end.min(last);
            let superblock = linux_partition(&unit.file, unit.block_bytes)?.start + SUPERBLOCK;
            recording.atomic.push((disk, superblock / unit.block_bytes));
            let changes = replayer.changes(unit.block_bytes, &unit.stem.with_extension("state"))?;
            for (place, (entry, changed)) in replayer.entries.iter().zip(changes).enumerate() {
                let blocks =
                    entry.bytes.start / unit.block_bytes..entry.bytes.end / unit.block_bytes;
                let at = entry.at;
                events.push((
                    DiskEvent {
                        at,
                        disk,
                        blocks,
                        changed,
                    },
                    (disk, place),
                ));
            }
        }
        events.sort_by_key(|it| it.0.at);
        (recording.events, self.order) = events.into_iter().unzip();
        Ok(recording)
    }

    /// Writes an image of each disk in the given crash state, and returns the images with their
    /// paths.
    fn build(&mut self, state: &DiskState) -> io::Result<Vec<(DiskId, PathBuf, File)>> {
        let mut images = Vec::new();
        for (&disk, replayer) in &mut self.replayers {
            let unit = self.service.disk(disk)?;
            let count = self.order[..state.events]
                .iter()
                .filter(|it| it.0 == disk)
                .count();
            let path = unit.stem.with_extension("state");
            let file = image::copy(replayer.flushed_within(count)?, &path)?;
            for &(event, (start, end)) in &state.unflushed {
                let (of, place) = self.order[event];
                if of == disk && start < end {
                    let [start, end] = [start, end].map(|it| it * unit.block_bytes);
                    replayer.apply(&replayer.entries[place], start, end, &file)?;
                }
            }
            images.push((disk, path, file));
        }
        Ok(images)
    }

    fn mount(&mut self, owner: NodeId, disk: DiskId, image: &Path) -> io::Result<()> {
        let directory = self.service.directory(owner, disk)?;
        let partition = linux_partition(image, self.service.disk(disk)?.block_bytes)?;
        let mounted = Mounted::of_image(image, partition, directory, &self.service.lab)?;
        self.mounted.push(mounted);
        image::remove(image)
    }

    fn mount_copy(&mut self, owner: NodeId, disk: DiskId, folder: &Path) -> io::Result<()> {
        let unit = self.service.disk(disk)?;
        let (saved, copy) = (
            folder.join(&unit.image_name),
            unit.stem.with_extension("state"),
        );
        let named = |why| io::Error::other(format!("{}: {why}", saved.display()));
        image::copy(&File::open(&saved).map_err(named)?, &copy)?;
        self.mount(owner, disk, &copy)
    }

    fn keep(&mut self, state: &DiskState) -> io::Result<Images> {
        let mut files = Vec::new();
        for (disk, path, file) in self.build(state)? {
            files.push((self.service.disk(disk)?.image_name.clone(), file));
            image::remove(&path)?;
        }
        Ok(Images(Arc::new(move |folder: &Path| {
            let mut files = files.iter();
            files.try_for_each(|(name, file)| image::copy(file, &folder.join(name)).map(drop))
        })))
    }
}

impl CrashDisks for States {
    fn take_recording(&mut self, owner: NodeId, disks: &[DiskId]) -> Result<Recording, String> {
        needs_root()?;
        self.take(owner, disks)
            .map_err(cannot("read the recording of the disk"))
    }

    fn mount_state(&mut self, owner: NodeId, state: &DiskState) -> Result<(), String> {
        let images = self.build(state).map_err(cannot("build a crash state"))?;
        let mut images = images.iter();
        let mounted = images.try_for_each(|(disk, path, _)| self.mount(owner, *disk, path));
        mounted.map_err(cannot("mount a crash state"))
    }

    fn mount_saved(
        &mut self,
        owner: NodeId,
        disks: &[DiskId],
        folder: &Path,
    ) -> Result<(), String> {
        needs_root()?;
        let mounted = disks
            .iter()
            .try_for_each(|it| self.mount_copy(owner, *it, folder));
        mounted.map_err(cannot("mount the saved crash state"))
    }

    fn unmount_state(&mut self) {
        self.mounted.clear();
    }

    fn keep_state(&mut self, state: &DiskState) -> Result<Images, String> {
        self.keep(state).map_err(|why| why.to_string())
    }
}

/// Fails unless this process is root. Other users mount with `fuse2fs`, which has no journal and so
/// cannot test how ext4 recovers from a crash.
fn needs_root() -> Result<(), String> {
    let why = "crash states need root; use sudo, or write `crash-states: 0`";
    is_root().then_some(()).ok_or_else(|| why.to_owned())
}

fn cannot(what: &'static str) -> impl Fn(io::Error) -> String {
    move |why| format!("cannot {what}: {why}")
}
