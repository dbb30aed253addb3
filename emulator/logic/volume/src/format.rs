//! Creates a partition table and a volume on a blank disk.

use std::collections::BTreeMap;
use std::io::{Error, ErrorKind, Read, Result as IoResult, Seek, SeekFrom, Write};

use crate::boot::ENTRY_BYTES;
use crate::shared::{SHARED_FILE, SHARED_FILE_BYTES};
use crate::table::{self, COPY_BYTES, COPY_OFFSET, KIND_COPY, KIND_FAT, KIND_LINUX, Partition};

/// The byte offset of the first partition, except on very small disks.
const START: u64 = 1 << 20;
/// The byte offset of the Linux partition.
const LINUX_START: u64 = 16 << 20;
/// The blocks that FAT32 needs: one for each of its 65,525 clusters, and two tables.
const FAT32_BLOCKS_MIN: u32 = 66_600;
/// The sizes of a root folder on FAT12 and FAT16. Both fill whole blocks of 4096 bytes.
const ROOT_ENTRIES_MIN: u16 = 512;
const ROOT_ENTRIES_MAX: u16 = 65_408;

/// The size and signature of the disk to format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disk {
    /// The number of blocks.
    pub blocks: u64,
    /// The block size in bytes: 512 or 4096.
    pub block_bytes: u32,
    /// The disk signature in the partition table.
    pub signature: u32,
}

/// The space that formatting reserves besides the empty volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reserve {
    /// None, for a data disk.
    Nothing,
    /// A partition before the volume for the copy of the cluster database, for a disk witness.
    Copy,
    /// The file [`crate::SHARED_FILE`], which every node writes in place, for a cluster shared
    /// volume.
    SharedFile,
    /// The partition and the file, for a disk that may become a witness or a shared volume.
    Both,
    /// Like `Both`, but the volume is small and the rest of the disk is a blank Linux partition.
    Linux,
}

/// Data to write at an offset of the disk. Blocks that no piece covers stay zero.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Piece {
    /// The byte offset on the disk.
    pub offset: u64,
    /// The data.
    pub bytes: Vec<u8>,
}

/// An error from [`format()`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The disk has no room for a volume.
    #[error("a disk of {bytes} bytes is too small for a volume: {why}")]
    TooSmall {
        /// The size of the disk.
        bytes: u64,
        /// The part that does not fit.
        why: String,
    },
}

/// Returns the writes that give a blank disk a partition table and an empty FAT volume. The label
/// is truncated to 11 characters.
///
/// # Errors
/// The disk is too small.
pub fn format(disk: Disk, label: &str, reserve: Reserve) -> Result<Vec<Piece>, FormatError> {
    let bytes = disk.blocks.saturating_mul(u64::from(disk.block_bytes));
    let too_small = |why: String| FormatError::TooSmall { bytes, why };
    let partitions = partitions(disk, reserve).unwrap_or_default();
    let volume = partitions.iter().find(|it| it.kind == KIND_FAT);
    let volume = volume.ok_or_else(|| too_small("no partition".into()))?;
    let mut window = Window {
        start: u64::from(volume.lba),
        block_bytes: u64::from(disk.block_bytes),
        size: u64::from(volume.blocks) * u64::from(disk.block_bytes),
        at: 0,
        blocks: BTreeMap::new(),
    };
    let options = root_options(volume.blocks, disk.block_bytes)
        .bytes_per_sector(u16::try_from(disk.block_bytes).unwrap_or(u16::MAX))
        .total_sectors(volume.blocks)
        .volume_id(disk.signature)
        .volume_label(padded(label));
    fatfs::format_volume(&mut window, options).map_err(|error| too_small(error.to_string()))?;
    if !matches!(reserve, Reserve::Nothing | Reserve::Copy) {
        keep_file(&mut window).map_err(|error| too_small(error.to_string()))?;
    }
    let table = table::write(disk.signature, &partitions, disk.block_bytes);
    window.blocks.insert(0, table);
    let piece = |(block, bytes)| Piece {
        offset: block * u64::from(disk.block_bytes),
        bytes,
    };
    Ok(window.blocks.into_iter().map(piece).collect())
}

/// Returns the options that keep the root folder from filling up before the volume does. On FAT32
/// it grows like any folder. A volume that is too small for FAT32 gives it a sixteenth of its size.
fn root_options(blocks: u32, block_bytes: u32) -> fatfs::FormatVolumeOptions {
    let options = fatfs::FormatVolumeOptions::new();
    if blocks >= FAT32_BLOCKS_MIN {
        return options.fat_type(fatfs::FatType::Fat32);
    }
    let entries = blocks / 16 * (block_bytes / ENTRY_BYTES);
    let entries = u16::try_from(entries).unwrap_or(ROOT_ENTRIES_MAX);
    options.max_root_dir_entries(entries.max(ROOT_ENTRIES_MIN))
}

/// Creates the shared file as one contiguous extent of zeros.
fn keep_file(window: &mut Window) -> IoResult<()> {
    window.at = 0;
    let volume = fatfs::FileSystem::new(&mut *window, fatfs::FsOptions::new())?;
    let mut file = volume.root_dir().create_file(SHARED_FILE)?;
    file.write_all(&vec![0; SHARED_FILE_BYTES])?;
    file.flush()
}

/// Returns the partitions for a disk, or `None` if one does not fit.
fn partitions(disk: Disk, reserve: Reserve) -> Option<Vec<Partition>> {
    let block = |bytes: u64| bytes / u64::from(disk.block_bytes);
    let partition = |kind: u8, start: u64, end: u64| {
        let blocks = end.checked_sub(start)?.min(u64::from(u32::MAX));
        Some(Partition {
            kind,
            lba: u32::try_from(start).ok().filter(|lba| *lba > 0)?,
            blocks: u32::try_from(blocks).ok()?,
        })
    };
    let copy_end = block(COPY_OFFSET + COPY_BYTES);
    let linux = block(LINUX_START);
    let end = disk.blocks;
    let copy = partition(KIND_COPY, block(COPY_OFFSET), copy_end)?;
    Some(match reserve {
        Reserve::Nothing | Reserve::SharedFile => {
            vec![partition(KIND_FAT, block(START).min(end / 8), end)?]
        }
        Reserve::Copy | Reserve::Both => vec![copy, partition(KIND_FAT, copy_end, end)?],
        Reserve::Linux => vec![
            copy,
            partition(KIND_FAT, copy_end, linux)?,
            partition(KIND_LINUX, linux, end)?,
        ],
    })
}

/// Converts a label to FAT's form: upper case, padded with spaces.
fn padded(label: &str) -> [u8; 11] {
    let mut padded = [b' '; 11];
    let plain = |byte: u8| {
        if byte.is_ascii_alphanumeric() {
            byte.to_ascii_uppercase()
        } else {
            b'_'
        }
    };
    for (place, byte) in padded.iter_mut().zip(label.bytes()) {
        *place = plain(byte);
    }
    padded
}

/// A sparse in-memory partition, which stores only blocks with non-zero data.
#[derive(Debug)]
struct Window {
    /// The first block of the partition.
    start: u64,
    block_bytes: u64,
    /// The size of the partition in bytes.
    size: u64,
    at: u64,
    blocks: BTreeMap<u64, Vec<u8>>,
}

impl Window {
    /// Returns the block at the current position, the offset in that block, and how many of `len`
    /// bytes fit in it.
    fn span(&self, len: usize) -> (u64, usize, usize) {
        let within = self.at % self.block_bytes;
        let room = (self.block_bytes - within).min(self.size.saturating_sub(self.at));
        let len = usize::try_from(room).unwrap_or(usize::MAX).min(len);
        let within = usize::try_from(within).unwrap_or_default();
        (self.start + self.at / self.block_bytes, within, len)
    }
}

impl Read for Window {
    fn read(&mut self, into: &mut [u8]) -> IoResult<usize> {
        let (block, within, len) = self.span(into.len());
        match self.blocks.get(&block) {
            Some(bytes) => into[..len].copy_from_slice(&bytes[within..within + len]),
            None => into[..len].fill(0),
        }
        self.at += len as u64;
        Ok(len)
    }
}

impl Write for Window {
    fn write(&mut self, from: &[u8]) -> IoResult<usize> {
        let (block, within, len) = self.span(from.len());
        let blank = || vec![0; usize::try_from(self.block_bytes).unwrap_or_default()];
        if !is_blank(&from[..len]) || self.blocks.contains_key(&block) {
            let bytes = self.blocks.entry(block).or_insert_with(blank);
            bytes[within..within + len].copy_from_slice(&from[..len]);
        }
        self.at += len as u64;
        Ok(len)
    }

    fn flush(&mut self) -> IoResult<()> {
        Ok(())
    }
}

/// Returns whether all bytes are zero. Formatting writes mostly zeros, and comparing slices is many
/// times faster than testing each byte.
fn is_blank(bytes: &[u8]) -> bool {
    const ZEROS: [u8; 512] = [0; 512];
    bytes
        .chunks(ZEROS.len())
        .all(|part| ZEROS.starts_with(part))
}

impl Seek for Window {
    fn seek(&mut self, to: SeekFrom) -> IoResult<u64> {
        self.at = position(to, self.at, self.size)?;
        Ok(self.at)
    }
}

/// Returns the position after a seek from `at` on a volume of `size` bytes.
///
/// # Errors
/// The position is negative or overflows 64 bits.
pub fn position(to: SeekFrom, at: u64, size: u64) -> IoResult<u64> {
    let at = match to {
        SeekFrom::Start(at) => Some(at),
        SeekFrom::End(by) => size.checked_add_signed(by),
        SeekFrom::Current(by) => at.checked_add_signed(by),
    };
    at.ok_or_else(|| Error::from(ErrorKind::InvalidInput))
}
