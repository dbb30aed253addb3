//! The on-disk layout of a clustered disk: an MBR partition table and a FAT volume.
//!
//! [`format()`] creates both on a blank disk. [`RootReader`] lists the root directory block by
//! block, as IsAlive of a physical disk does (DISK-3). Windows Server uses NTFS; docs/adr/0008
//! explains why the emulator uses FAT.
//!
//! This crate does not read or write users' files. Programs use their own FAT library for that.

mod boot;
mod flags;
mod format;
mod root;
mod shared;
mod table;
#[cfg(test)]
mod tests;

pub use flags::{corruption, is_corrupt, is_in_use, mark_corrupt, mark_in_use};
pub use format::{Disk, FormatError, Piece, Reserve, format, position};
pub use root::{Damage, Entry, Root, RootReader, Step};
pub use shared::{PAGE_BYTES, SHARED_FILE, SHARED_PAGES, SharedFile};
pub use table::{COPY_BYTES, COPY_OFFSET, KIND_LINUX, Partition, Table, partition};

/// Reads a little-endian number of up to four bytes at `at`. Returns zero if it is out of range.
fn number(bytes: &[u8], at: usize, len: usize) -> u32 {
    let digits = bytes.get(at..at + len).unwrap_or_default();
    digits
        .iter()
        .rev()
        .fold(0, |value, byte| value << 8 | u32::from(*byte))
}
