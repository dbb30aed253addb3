//! The log of a mounted disk's writes and flushes, from which the lab builds crash states: the
//! contents that a power loss could leave on the disk.
//!
//! An entry is three little-endian `u64` (time, byte offset on the disk, length) and then the data;
//! a flush has the length 0. An entry is written after the disk completes the operation and before
//! the kernel gets the reply, so anything that a program acknowledges after a flush has a later
//! time. The log lasts only as long as its lab.

use std::fs::File;
use std::io::{self, Write};
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};

use base::Timestamp;
use shares::BlockDisk;

use crate::clock::Clock;

const HEAD_BYTES: usize = 24;
/// The size at which recording stops.
const BYTES_MAX: u64 = 1 << 30;
/// The offset of the last entry of a log that has reached its limit. That entry has no data.
pub const CUT_SHORT: u64 = u64::MAX;

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The time at which the disk completed the operation.
    pub at: Timestamp,
    /// The bytes of the disk that were written; empty for a flush.
    pub bytes: Range<u64>,
    /// The offset of the written data in the log.
    pub position: u64,
}

/// Returns the complete entries of a log.
///
/// # Errors
/// The log cannot be read.
pub fn entries(log: &File) -> io::Result<Vec<Entry>> {
    let length = log.metadata()?.len();
    let mut position = 0;
    let mut all = Vec::new();
    while position + HEAD_BYTES as u64 <= length {
        let mut head = [[0; 8]; 3];
        log.read_exact_at(head.as_flattened_mut(), position)?;
        let [at, offset, size] = head.map(u64::from_le_bytes);
        position += HEAD_BYTES as u64;
        if size > length - position {
            break;
        }
        all.push(Entry {
            at: Timestamp(at),
            bytes: offset..offset.saturating_add(size),
            position,
        });
        position += size;
    }
    Ok(all)
}

/// A disk whose writes and flushes are logged.
pub(super) struct Recorded<D> {
    disk: D,
    clock: Clock,
    /// The log file; `None` if recording is off or has ended.
    log: Option<File>,
    /// Reused for each entry.
    buffer: Vec<u8>,
    written: u64,
}

impl<D> Recorded<D> {
    pub(super) fn new(disk: D, log: Option<File>, clock: Clock) -> Self {
        Self {
            disk,
            clock,
            log,
            buffer: Vec::new(),
            written: 0,
        }
    }

    /// Appends an entry. A log with a gap would be wrong, and one that is cut short would test
    /// less than it seems to. So a failed write empties the log, which leaves no crash states.
    fn record(&mut self, offset: u64, data: &[u8]) {
        let Some(log) = &mut self.log else {
            return;
        };
        self.written += (HEAD_BYTES + data.len()) as u64;
        let (offset, data) = if self.written > BYTES_MAX {
            (CUT_SHORT, &[][..])
        } else {
            (offset, data)
        };
        let head = [self.clock.mono().0, offset, data.len() as u64].map(u64::to_le_bytes);
        self.buffer.clear();
        self.buffer.extend_from_slice(head.as_flattened());
        self.buffer.extend_from_slice(data);
        if let Err(error) = log.write_all(&self.buffer) {
            let error = log.set_len(0).err().unwrap_or(error);
            tracing::error!("cannot record a disk's writes for crash states: {error}");
            self.log = None;
        } else if offset == CUT_SHORT {
            self.log = None;
        }
    }
}

impl<D: BlockDisk> BlockDisk for Recorded<D> {
    fn block_bytes(&self) -> u32 {
        self.disk.block_bytes()
    }

    fn blocks(&self) -> u64 {
        self.disk.blocks()
    }

    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
        self.disk.read(lba, into)
    }

    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        self.disk.write(lba, from)?;
        self.record(lba * u64::from(self.block_bytes()), from);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.disk.sync()?;
        // The lab ends a recording by deleting its log.
        self.log
            .take_if(|log| log.metadata().is_ok_and(|meta| meta.nlink() == 0));
        self.record(0, &[]);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use shares::ImageFile;
    use tempfile::NamedTempFile;

    use super::*;

    #[test]
    fn a_log_that_reaches_its_limit_says_so() {
        let log = tempfile::tempfile().unwrap();
        let mut disk = Recorded::new((), log.try_clone().ok(), Clock::start());
        disk.written = BYTES_MAX - 600;
        (1..4).for_each(|offset| disk.record(offset, &[7; 512]));
        assert_eq!(
            Vec::from_iter(entries(&log).unwrap().iter().map(|it| it.bytes.start)),
            [1, CUT_SHORT]
        );
    }

    #[test]
    fn a_log_has_what_the_disk_took_until_it_is_deleted() {
        let [image, log] = [(); 2].map(|()| NamedTempFile::new().unwrap());
        image.as_file().set_len(1 << 20).unwrap();
        let disk = ImageFile::open(image.path()).unwrap();
        let file = log.reopen().unwrap();
        let mut disk = Recorded::new(disk, Some(log.reopen().unwrap()), Clock::start());
        disk.write(2, &[7; 1_024]).unwrap();
        disk.sync().unwrap();
        disk.write(5, &[8; 512]).unwrap();
        log.close().unwrap();
        disk.sync().unwrap();
        disk.write(6, &[9; 512]).unwrap();
        let bytes = || Vec::from_iter(entries(&file).unwrap().into_iter().map(|it| it.bytes));
        assert_eq!(bytes(), [1_024..2_048, 0..0, 2_560..3_072]);
        file.set_len(file.metadata().unwrap().len() - 1).unwrap();
        assert_eq!(bytes(), [1_024..2_048, 0..0]);
    }
}
