//! Records the latest mount of a disk: its image at the start, and the node's log of writes and
//! flushes. From these the lab builds crash states, the contents that a power loss could leave.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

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
}

impl Recorder {
    pub(super) fn new(disk: PathBuf, stem: PathBuf, clock: Clock) -> Self {
        Self {
            disk,
            stem,
            clock,
            mounted_at: Mutex::new(None),
        }
    }

    /// Begins a recording, before a node does any I/O; returns the file to which the node logs its
    /// writes and flushes.
    pub(super) fn begin(&self) -> io::Result<File> {
        *self.mounted_at.lock() = None;
        image::copy(&File::open(&self.disk)?, &self.stem.with_extension("base"))?;
        image::create_anew(&self.stem.with_extension("log"))
    }

    /// Notes that the file system exists and is mounted. Crash states are built only for later
    /// times.
    pub(super) fn note_mounted(&self) {
        *self.mounted_at.lock() = Some(self.clock.mono());
    }

    /// Ends the recording, and returns it.
    pub(super) fn take(&self) -> io::Result<Replayer> {
        let since = self.mounted_at.lock().take();
        let since = since.ok_or_else(|| {
            io::Error::other("the disk was not mounted again after its last recording")
        })?;
        let open = |extension| {
            let path = self.stem.with_extension(extension);
            let file = File::options().read(true).write(true).open(&path)?;
            image::remove(&path).map(|()| file)
        };
        let (log, durable) = (open("log")?, open("base")?);
        Ok(Replayer {
            since,
            entries: recording::entries(&log)?,
            log,
            durable,
            applied: 0,
        })
    }
}

/// A recording that has ended.
#[derive(Debug)]
pub(super) struct Replayer {
    pub(super) since: Timestamp,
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

    /// Returns for each log entry the range from the first to the last block whose content it has
    /// changed. `scratch` is an unused path.
    pub(super) fn changes(&self, block_bytes: u64, scratch: &Path) -> io::Result<Vec<Range<u64>>> {
        let disk = image::copy(&self.durable, scratch)?;
        image::remove(scratch)?;
        let size = usize::try_from(block_bytes).map_err(io::Error::other)?;
        let change = |entry: &Entry| {
            let Range { start, end } = entry.bytes;
            let (old, new) = (
                read(&disk, start, end - start)?,
                read(&self.log, entry.position, end - start)?,
            );
            disk.write_all_at(&new, start)?;
            let blocks = (start / block_bytes..).zip(old.chunks(size).zip(new.chunks(size)));
            let mut changed = blocks.filter(|(_, (old, new))| old != new).map(|it| it.0);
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
