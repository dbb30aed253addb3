//! The binary encoding of frames and persistent records. Start reading at [`Codec`].
//!
//! Numbers are big-endian with a fixed width, a collection starts with its count, and an enum with
//! its tag. Each value has exactly one encoding, so decoded bytes encode to the same bytes.
//! [`codec!`] generates the implementations and fails to compile if a field or variant is missing.
//! No encoded type is recursive, so nesting needs no limit. Compression, signing and fragmentation
//! are not part of this crate.

mod codec;
mod error;
mod ids;
mod macros;
mod notice;
mod reader;
mod sample;
mod std_types;
mod writer;

pub use codec::Codec;
pub use error::DecodeError;
pub use reader::Reader;
pub use sample::{Sample, Source};
pub use writer::Writer;

/// The largest number of items in a collection, or of bytes in a string.
pub const ITEMS_MAX: usize = 1 << 20;
/// The largest size in bytes of a frame or persistent record.
pub const FRAME_LEN_MAX: usize = 16 << 20;

/// Returns the CRC32C (Castagnoli, RFC 3720 section 12.1) of the concatenated `parts`. It detects
/// torn writes and corruption, but not tampering.
#[must_use]
pub fn checksum(parts: &[&[u8]]) -> u32 {
    parts
        .iter()
        .fold(0, |sum, part| crc32c::crc32c_append(sum, part))
}

const _: () = assert!(ITEMS_MAX <= FRAME_LEN_MAX, "a text fits in a frame");

#[cfg(test)]
mod tests;
