//! Merges the recorded writes and flushes of a role's disks over one mount into one order, and
//! builds from them the images of crash states (disk contents as a power loss could leave them).

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use base::{DiskId, Timestamp};
use lab_backend::crash::{DiskEvent, DiskState, FilePart, Recording};
use runtime::mounts::linux_partition;

use super::extents::Extents;
use super::image;
use super::recorder::Replayer;
use super::service::Service;

/// The ext4 superblock begins at this byte of its partition. Crash states never tear the
/// superblock, because its checksum is in its second sector and the journal does not protect all
/// writes to it.
const SUPERBLOCK: u64 = 1_024;
/// The size of ext4's blocks.
const PAGE_BYTES: usize = 4_096;
/// The numbers of flushes after a write at which its file is looked for. A new block belongs to its
/// file only once the journal has committed that.
const LOOKS: [usize; 4] = [0, 1, 2, 4];

pub(super) struct Replay {
    service: Arc<Service>,
    replayers: BTreeMap<DiskId, Replayer>,
    /// The disk of each event of the recording, and the event's index among that disk's entries.
    order: Vec<(DiskId, usize)>,
}

impl Replay {
    pub(super) fn new(service: Arc<Service>, replayers: Vec<(DiskId, Replayer)>) -> Self {
        let replayers = BTreeMap::from_iter(replayers);
        let mut order = Vec::from_iter(
            replayers
                .iter()
                .flat_map(|(disk, it)| (0..it.entries.len()).map(|place| (*disk, place))),
        );
        order.sort_by_key(|(disk, place)| replayers[disk].entries[*place].at);
        Self {
            service,
            replayers,
            order,
        }
    }

    pub(super) fn recording(&self) -> io::Result<Recording> {
        let mut recording = Recording {
            time: Timestamp::ZERO..Timestamp::NEVER,
            ..Recording::default()
        };
        let mut events = BTreeMap::new();
        for (&disk, replayer) in &self.replayers {
            let unit = self.service.disk(disk)?;
            let time = &mut recording.time;
            *time = time.start.max(replayer.time.start)..time.end.min(replayer.time.end);
            recording.is_cut_short |= replayer.is_cut_short;
            let superblock = linux_partition(&unit.file, unit.block_bytes)?.start + SUPERBLOCK;
            recording.atomic.push((disk, superblock / unit.block_bytes));
            let path = unit.stem.with_extension("state");
            let changes = replayer.changes(unit.block_bytes, &path)?;
            let extents = Extents::of_image(&path, unit, &self.service.lab)?;
            let mut overwritten = BTreeSet::new();
            for (event, &(_, place)) in self
                .order
                .iter()
                .enumerate()
                .rev()
                .filter(|(_, (of, _))| *of == disk)
            {
                let at = replayer.entries[place].at;
                let bytes = &replayer.entries[place].bytes;
                // An earlier write to the same blocks may have been one of a deleted file.
                let is_last = bytes
                    .clone()
                    .step_by(PAGE_BYTES)
                    .filter(|it| overwritten.insert(*it))
                    .count()
                    > 0;
                for part in extents.parts(bytes, bytes).filter(|_| is_last) {
                    recording.files.entry(part.path).or_default().push(event);
                }
                let blocks = bytes.start / unit.block_bytes..bytes.end / unit.block_bytes;
                events.insert(
                    event,
                    DiskEvent {
                        at,
                        disk,
                        blocks,
                        changed: changes[place].clone(),
                    },
                );
            }
        }
        recording.events = events.into_values().collect();
        Ok(recording)
    }

    /// Writes an image of each disk in the given crash state, and returns the images with their
    /// paths.
    pub(super) fn build(&mut self, state: &DiskState) -> io::Result<Vec<(DiskId, PathBuf, File)>> {
        let mut images = Vec::new();
        for (&disk, replayer) in &mut self.replayers {
            let unit = self.service.disk(disk)?;
            let count = entries_before(state, disk, &self.order);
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

    /// Returns the parts of files in each unflushed write of the state that was built last.
    pub(super) fn files(&self, state: &DiskState) -> io::Result<Vec<Vec<FilePart>>> {
        let mut files = vec![Vec::new(); state.unflushed.len()];
        for (&disk, replayer) in &self.replayers {
            let unit = self.service.disk(disk)?;
            let path = unit.stem.with_extension("state");
            for flushes in LOOKS {
                replayer.image_after(entries_before(state, disk, &self.order), flushes, &path)?;
                let extents = Extents::of_image(&path, unit, &self.service.lab)?;
                for (parts, &(event, (start, end))) in files.iter_mut().zip(&state.unflushed) {
                    let (of, place) = self.order[event];
                    if of == disk && parts.is_empty() {
                        parts.extend(extents.parts(
                            &replayer.entries[place].bytes,
                            &(start * unit.block_bytes..end * unit.block_bytes),
                        ));
                    }
                }
            }
        }
        Ok(files)
    }
}

fn entries_before(state: &DiskState, disk: DiskId, order: &[(DiskId, usize)]) -> usize {
    order[..state.events]
        .iter()
        .filter(|(of, _)| *of == disk)
        .count()
}
