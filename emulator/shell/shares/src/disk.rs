//! Block disks, and the byte-stream view of a partition that the file system reads and writes.

use std::cell::RefCell;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::rc::Rc;

use crate::cache::Cache;

/// A disk that is read and written in whole blocks.
pub trait BlockDisk: Send {
    /// Returns the block size in bytes.
    fn block_bytes(&self) -> u32;
    /// Returns the number of blocks.
    fn blocks(&self) -> u64;
    /// Fills `into`, which is whole blocks, from block `lba` on.
    ///
    /// # Errors
    /// When the disk fails or refuses the read.
    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()>;
    /// Writes `from`, which is whole blocks, from block `lba` on.
    ///
    /// # Errors
    /// When the disk fails or refuses the write.
    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()>;
    /// Makes all earlier writes durable.
    ///
    /// # Errors
    /// When the disk fails or refuses the flush.
    fn sync(&mut self) -> io::Result<()>;
    /// Writes like [`Self::write`], and makes at least these blocks durable.
    ///
    /// # Errors
    /// When the disk fails or refuses the write or the flush.
    fn write_durably(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        self.write(lba, from)?;
        self.sync()
    }

    /// Writes several runs of blocks in any order, each from its first block on.
    ///
    /// # Errors
    /// When the disk fails or refuses one of the writes.
    fn write_together(&mut self, runs: &[(u64, Vec<u8>)]) -> io::Result<()> {
        runs.iter()
            .try_for_each(|(lba, from)| self.write(*lba, from))
    }
}

/// A disk that is a file of this machine.
#[derive(Debug)]
pub struct ImageFile {
    file: File,
    blocks: u64,
}

/// The block size of an image file.
const IMAGE_BLOCK_BYTES: u32 = 512;

impl ImageFile {
    /// Opens an existing image.
    ///
    /// # Errors
    /// When it cannot be opened for reading and writing.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        let blocks = file.metadata()?.len() / u64::from(IMAGE_BLOCK_BYTES);
        Ok(Self { file, blocks })
    }
}

impl BlockDisk for ImageFile {
    fn block_bytes(&self) -> u32 {
        IMAGE_BLOCK_BYTES
    }

    fn blocks(&self) -> u64 {
        self.blocks
    }

    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
        self.file
            .read_exact_at(into, lba * u64::from(IMAGE_BLOCK_BYTES))
    }

    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        self.file
            .write_all_at(from, lba * u64::from(IMAGE_BLOCK_BYTES))
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync_data()
    }
}

/// Formats a blank disk with a partition table and an empty volume with this label. Does nothing
/// unless the first block is all zeros.
///
/// # Errors
/// When the disk is too small, or cannot be read or written.
pub fn lay_out_blank(disk: &mut dyn BlockDisk, label: &str) -> io::Result<()> {
    let block_bytes = disk.block_bytes();
    let mut table = vec![0; usize::try_from(block_bytes).map_err(io::Error::other)?];
    disk.read(0, &mut table)?;
    if table.iter().any(|it| *it != 0) {
        return Ok(());
    }
    let layout = ::volume::Disk {
        blocks: disk.blocks(),
        block_bytes,
        signature: SIGNATURE,
    };
    let pieces = ::volume::format(layout, label, ::volume::Reserve::Nothing);
    for piece in pieces.map_err(io::Error::other)? {
        disk.write(piece.offset / u64::from(block_bytes), &piece.bytes)?;
    }
    disk.sync()
}

/// The disk signature in the partition tables that this module writes.
const SIGNATURE: u32 = 0x1005_a11e;

/// A cache that is shared between the file system and the code that writes it out.
pub(crate) type SharedCache = Rc<RefCell<Cache>>;

pub(crate) fn boot_sector(cache: &SharedCache) -> io::Result<[u8; 512]> {
    let mut boot = [0; 512];
    Window::new(Rc::clone(cache)).read_exact(&mut boot)?;
    Ok(boot)
}

/// The part of a disk that a volume is on, as a stream of bytes.
pub(crate) struct Window {
    cache: SharedCache,
    size: u64,
    at: u64,
}

impl Window {
    pub(crate) fn new(cache: SharedCache) -> Self {
        let size = cache.borrow().size();
        Self { cache, size, at: 0 }
    }

    /// Transfers as many of `wanted` bytes as the volume has from the current position on.
    fn transfer(
        &mut self,
        wanted: usize,
        transfer: impl FnOnce(&mut Cache, u64, usize) -> io::Result<usize>,
    ) -> io::Result<usize> {
        let left = usize::try_from(self.size.saturating_sub(self.at));
        let count = match wanted.min(left.unwrap_or(usize::MAX)) {
            0 => 0,
            count => transfer(&mut self.cache.borrow_mut(), self.at, count)?,
        };
        self.at += count as u64;
        Ok(count)
    }
}

impl Read for Window {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.transfer(into.len(), |it, at, count| it.read(at, &mut into[..count]))
    }
}

impl Write for Window {
    fn write(&mut self, from: &[u8]) -> io::Result<usize> {
        self.transfer(from.len(), |it, at, count| it.write(at, &from[..count]))
    }

    /// Does nothing: the volume's thread writes the cache out at the end of each request.
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for Window {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.at = volume::position(to, self.at, self.size)?;
        Ok(self.at)
    }
}
