//! Bounds-checked reads of big-endian fields.

/// The error for a malformed structure received from another party.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{what} is malformed: {why}")]
pub struct Malformed {
    /// The name of the structure.
    pub what: &'static str,
    /// The defect.
    pub why: &'static str,
}

/// Reads the 16-bit field at `at`. A field beyond the end reads as zero, as SPC requires for a
/// structure that is shorter than its newest definition.
pub fn be16(bytes: &[u8], at: usize) -> u16 {
    u16::from_be_bytes(array(bytes, at))
}

/// Reads the 32-bit field at `at`, or zero beyond the end.
pub fn be32(bytes: &[u8], at: usize) -> u32 {
    u32::from_be_bytes(array(bytes, at))
}

/// Reads the 64-bit field at `at`, or zero beyond the end.
pub fn be64(bytes: &[u8], at: usize) -> u64 {
    u64::from_be_bytes(array(bytes, at))
}

fn array<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    let end = at.saturating_add(N);
    bytes
        .get(at..end)
        .and_then(|field| field.try_into().ok())
        .unwrap_or([0; N])
}
