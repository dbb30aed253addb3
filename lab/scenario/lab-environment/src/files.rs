//! The file requests that `smb-io` clients send to shares, and the responses.

use std::time::Duration;

use volume::PAGE_BYTES;

/// The size of a stored number in bytes.
const NUMBER: usize = 8;
/// The number of slots in the one-page file that a client uses.
pub const SLOTS: usize = PAGE_BYTES as usize / NUMBER;

/// A client's request on its file, which holds [`SLOTS`] numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileIo {
    /// Write a number.
    Write {
        /// The slot's index in the file.
        slot: usize,
        /// The number to store.
        value: u64,
    },
    /// Read a number.
    Read {
        /// The slot's index in the file.
        slot: usize,
    },
}

/// A file server's response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileAnswer {
    /// The number that was written or read.
    pub value: u64,
    /// The highest number for this slot that still exists, on the disk or in a server's memory.
    pub newest: u64,
    /// The latency of the answer.
    pub after: Duration,
}
