//! What clients write to shares, and what they are answered.

use std::time::Duration;

use volume::PAGE_BYTES;

/// Bytes of a number.
const NUMBER: usize = 8;
/// Numbers in the one page of the file that a client uses.
pub const SLOTS: usize = PAGE_BYTES as usize / NUMBER;

/// What a client asks of its file, which has [`SLOTS`] numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileIo {
    /// Write a number.
    Write {
        /// The place in the file.
        slot: usize,
        /// The number to store.
        value: u64,
    },
    /// Read a number.
    Read {
        /// The place in the file.
        slot: usize,
    },
}

/// What a file server answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileAnswer {
    /// What was written or read.
    pub value: u64,
    /// The highest number that anybody still has for this place: the disk, or a server's memory.
    pub newest: u64,
    /// How long the answer took.
    pub after: Duration,
}
