//! Records the first and the latest mount of a disk: its image at the start, and the node's log of
//! writes and flushes. From these the lab builds crash states (what a power loss could leave).

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use base::Timestamp;
use parking_lot::Mutex;
use runtime::Clock;
use runtime::mounts::recording::{self, Entry};

use super::image;

/// The files of one disk's recording.
#[derive(Debug)]
pub(super) struct Recorder {
    /// The iSCSI target's file with the disk's blocks.
    disk: PathBuf,
    /// The path of the recording's files, without their extensions.
    stem: PathBuf,
    clock: Clock,
    /// The time at which the file system was mounted; `None` until then.
    mounted_at: Mutex<Option<Timestamp>>,
    /// Whether a recording has ended.
    has_ended: AtomicBool,
    /// The recording of the first mount, once another has followed it.
    first: Mutex<Option<io::Result<Replayer>>>,
}

impl Recorder {
    pub(super) fn new(disk: PathBuf, stem: PathBuf, clock: Clock) -> Self {
        Self {
            disk,
            stem,
            clock,
            mounted_at: Mutex::new(None),
            has_ended: AtomicBool::new(false),
            first: Mutex::new(None),
        }
    }

    /// Begins a recording, before a node does any I/O; returns the file to which the node logs its
    /// writes and flushes.
    pub(super) fn begin(&self) -> io::Result<File> {
        if self.mounted_at.lock().is_some() && !self.has_ended.load(Ordering::Relaxed) {
            *self.first.lock() = Some(self.take());
        }
        *self.mounted_at.lock() = None;
        image::copy(&File::open(&self.disk)?, &self.stem.with_extension("base"))?;
        image::create_anew(&self.stem.with_extension("log"))
    }

    /// Notes that the file system exists and is mounted. Crash states are built only for later
    /// times.
    pub(super) fn note_mounted(&self) {
        *self.mounted_at.lock() = Some(self.clock.mono());
    }

    /// Returns the recording of the first mount up to a time, once, unless that is the latest
    /// mount.
    pub(super) fn take_first(&self, until: Timestamp) -> Option<io::Result<Replayer>> {
        Some(self.first.lock().take()?.map(|mut it| {
            it.entries.retain(|it| it.at <= until);
            it.is_cut_short &= it.time.end < until;
            if !it.is_cut_short {
                it.time.end = until;
            }
            it
        }))
    }

    /// Ends the recording, and returns it.
    pub(super) fn take(&self) -> io::Result<Replayer> {
        self.has_ended.store(true, Ordering::Relaxed);
        let since = self.mounted_at.lock().take();
        let since = since.ok_or_else(|| {
            io::Error::other("the disk was not mounted again after its last recording")
        })?;
        let open = |extension| {
            let path = self.stem.with_extension(extension);
            let file = File::options().read(true).write(true).open(&path)?;
            image::remove(&path).map(|()| file)
        };
        let log = open("log")?;
        let durable = open("base")?;
        let mut entries = recording::entries(&log)?;
        let is_cut_short = entries
            .pop_if(|it| it.bytes.start == recording::CUT_SHORT)
            .is_some();
        let last = entries
            .last()
            .ok_or_else(|| io::Error::other("it could not be written; the node's log says why"))?;
        Ok(Replayer {
            time: since..last.at,
            is_cut_short,
            entries,
            log,
            durable,
            applied: 0,
        })
    }
}

/// A recording that has ended.
#[derive(Debug)]
pub(super) struct Replayer {
    pub(super) time: Range<Timestamp>,
    pub(super) is_cut_short: bool,
    pub(super) entries: Vec<Entry>,
    log: File,
    /// An image of the disk with the first `applied` log entries applied.
    durable: File,
    applied: usize,
}

impl Replayer {
    /// Returns an image of the disk with all writes that were flushed within the first `count` log
    /// entries. The image is updated in place, so `count` must not decrease between calls.
    pub(super) fn flushed_within(&mut self, count: usize) -> io::Result<&File> {
        let flush = self.entries[..count]
            .iter()
            .rposition(|it| it.bytes.is_empty());
        for entry in self.entries[..flush.unwrap_or(0)].iter().skip(self.applied) {
            self.apply(entry, entry.bytes.start, entry.bytes.end, &self.durable)?;
        }
        self.applied = self.applied.max(flush.unwrap_or(0));
        Ok(&self.durable)
    }

    /// Creates an image with all of the first `count` entries, and those of `flushes` more flushes.
    pub(super) fn image_after(&self, count: usize, flushes: usize, path: &Path) -> io::Result<()> {
        let disk = image::copy(&self.durable, path)?;
        let mut ends = (count..self.entries.len()).filter(|it| self.entries[*it].bytes.is_empty());
        let entries = &self.entries[self.applied..ends.nth(flushes).unwrap_or(self.entries.len())];
        entries
            .iter()
            .try_for_each(|it| self.apply(it, it.bytes.start, it.bytes.end, &disk))
    }

    /// Returns for each log entry the range from the first to the last block whose content it has
    /// changed. It leaves an image with all entries at `scratch`.
    pub(super) fn changes(&self, block_bytes: u64, scratch: &Path) -> io::Result<Vec<Range<u64>>> {
        let disk = image::copy(&self.durable, scratch)?;

        let size = usize::try_from(block_bytes).map_err(io::Error::other)?;
        let change = |entry: &Entry| {
            let Range { start, end } = entry.bytes;
            let old = read(&disk, start, end - start)?;
            let new = read(&self.log, entry.position, end - start)?;
            disk.write_all_at(&new, start)?;
            let blocks = (start / block_bytes..).zip(old.chunks(size).zip(new.chunks(size)));
            let mut changed = blocks
                .filter(|(_, (old, new))| old != new)
                .map(|(block, _)| block);
            let first = changed.next();
            Ok(first.map_or(0..0, |it| it..changed.last().unwrap_or(it) + 1))
        };
        self.entries.iter().map(change).collect()
    }

    /// Writes the part of an entry between two byte offsets of the disk to an image.
    pub(super) fn apply(&self, entry: &Entry, start: u64, end: u64, to: &File) -> io::Result<()> {
        let position = entry.position + (start - entry.bytes.start);
        to.write_all_at(&read(&self.log, position, end - start)?, start)
    }
}

fn read(file: &File, offset: u64, length: u64) -> io::Result<Vec<u8>> {
    let mut data = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    file.read_exact_at(&mut data, offset).map(|()| data)
}
