//! Block disks, and the byte-stream view of a partition that the file system reads and writes.

use std::cell::{Cell, RefCell};
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::rc::Rc;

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

/// The number of blocks to read ahead, because directories are read entry by entry.
const AHEAD_BLOCKS: u64 = 64;

/// A disk that is shared between the file system and the code that syncs it.
pub(crate) type SharedDisk = Rc<RefCell<Box<dyn BlockDisk>>>;

/// The part of a disk that a volume is on. Writes go through to the disk.
pub(crate) struct Window {
    disk: SharedDisk,
    block_bytes: u32,
    /// The first block of the volume, and its number of blocks.
    start: u64,
    blocks: u64,
    at: u64,
    /// The read-ahead buffer: its first block number and its data.
    ahead: (u64, Vec<u8>),
    /// Set to have the next read go to the disk.
    stale: Rc<Cell<bool>>,
}

impl Window {
    pub(crate) fn new(disk: SharedDisk, start: u64, blocks: u64) -> Self {
        let block_bytes = disk.borrow().block_bytes();
        Self {
            disk,
            block_bytes,
            start,
            blocks,
            at: 0,
            ahead: (0, Vec::new()),
            stale: Rc::default(),
        }
    }

    /// Returns a flag that makes the next read bypass the read-ahead buffer. The flag stays usable
    /// after the window has been moved into the file system.
    pub(crate) fn stale_flag(&self) -> Rc<Cell<bool>> {
        Rc::clone(&self.stale)
    }

    fn block_bytes(&self) -> u64 {
        u64::from(self.block_bytes)
    }

    fn size(&self) -> u64 {
        self.blocks * self.block_bytes()
    }

    /// Returns the current block, the offset within it, and the bytes left in the volume.
    fn place(&self) -> (u64, usize, u64) {
        let within = usize::try_from(self.at % self.block_bytes()).unwrap_or_default();
        let left = self.size().saturating_sub(self.at);
        (self.at / self.block_bytes(), within, left)
    }

    /// Returns the read-ahead data from the current position on.
    fn ahead(&self) -> &[u8] {
        let (first, bytes) = &self.ahead;
        let begin = first * self.block_bytes();
        let offset = self.at.checked_sub(begin);
        let offset = offset.and_then(|it| usize::try_from(it).ok());
        offset.and_then(|it| bytes.get(it..)).unwrap_or_default()
    }

    fn read_ahead(&mut self, block: u64) -> io::Result<()> {
        let count = AHEAD_BLOCKS.min(self.blocks.saturating_sub(block));
        let mut bytes = self.room(count)?;
        self.ahead = (0, Vec::new());
        self.disk
            .borrow_mut()
            .read(self.start + block, &mut bytes)?;
        self.ahead = (block, bytes);
        Ok(())
    }

    fn room(&self, blocks: u64) -> io::Result<Vec<u8>> {
        let bytes = usize::try_from(blocks * self.block_bytes());
        Ok(vec![0; bytes.map_err(io::Error::other)?])
    }

    /// Writes whole blocks, and updates or discards the read-ahead buffer.
    fn put(&mut self, block: u64, bytes: &[u8]) -> io::Result<()> {
        let (first, ahead) = &mut self.ahead;
        let size = u64::from(self.block_bytes);
        let offset = block.checked_sub(*first).map(|it| it * size);
        let offset = offset.and_then(|it| usize::try_from(it).ok());
        let place = offset.and_then(|it| ahead.get_mut(it..it + bytes.len()));
        match place {
            Some(place) => place.copy_from_slice(bytes),
            None => self.ahead = (0, Vec::new()),
        }
        let written = self.disk.borrow_mut().write(self.start + block, bytes);
        if written.is_err() {
            self.ahead = (0, Vec::new());
        }
        written
    }
}

impl Read for Window {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let (block, _, left) = self.place();
        if left == 0 || into.is_empty() {
            return Ok(0);
        }
        if self.stale.take() || self.ahead().is_empty() {
            self.read_ahead(block)?;
        }
        let ahead = self.ahead();
        let count = ahead.len().min(into.len());
        into[..count].copy_from_slice(&ahead[..count]);
        self.at += count as u64;
        Ok(count)
    }
}

impl Write for Window {
    fn write(&mut self, from: &[u8]) -> io::Result<usize> {
        let (block, within, left) = self.place();
        let size = usize::try_from(self.block_bytes()).map_err(io::Error::other)?;
        let left = usize::try_from(left).unwrap_or(usize::MAX);
        let count = from.len().min(left);
        if count == 0 {
            return Ok(0);
        }
        let count = if within == 0 && count >= size {
            let whole = count - count % size;
            self.put(block, &from[..whole])?;
            whole
        } else {
            let count = count.min(size - within);
            let mut bytes = self.room(1)?;
            let begin = block * self.block_bytes();
            let at = std::mem::replace(&mut self.at, begin);
            let read = self.read_exact(&mut bytes);
            self.at = at;
            read?;
            bytes[within..within + count].copy_from_slice(&from[..count]);
            self.put(block, &bytes)?;
            count
        };
        self.at += count as u64;
        Ok(count)
    }

    /// Does nothing: writes go straight to the disk, and the volume's owner syncs it.
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for Window {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.at = volume::position(to, self.at, self.size())?;
        Ok(self.at)
    }
}
