//! The [`Store`] trait for a unit's blocks, and a sparse in-memory implementation.

mod memory;

pub use memory::{Fate, MemoryStore, UNSYNCED_MAX, Unsynced};

/// An I/O error of a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The blocks cannot be read.
    #[error("the blocks cannot be read")]
    Read,
    /// The blocks cannot be written.
    #[error("the blocks cannot be written")]
    Write,
    /// There is no room for more blocks.
    #[error("there is no room for more blocks")]
    Full,
}

/// A range of bytes that are all mapped or all unmapped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Extent {
    /// Whether the bytes are mapped. Unmapped bytes read as zeros.
    pub mapped: bool,
    /// The length, at least one.
    pub bytes: u64,
}

/// The storage of a unit, addressed in bytes. The unit never accesses bytes beyond its size.
///
/// A write may stay in a volatile cache. The target requests a sync by returning an
/// [`crate::Obligation`].
pub trait Store {
    /// Reads as many bytes as `into` is long. What was never written reads as zeros.
    fn read(&mut self, offset: u64, into: &mut [u8]) -> Result<(), StoreError>;
    /// Writes `data`; a later read sees it.
    fn write(&mut self, offset: u64, data: &[u8]) -> Result<(), StoreError>;
    /// Deallocates bytes, which then read as zeros.
    fn discard(&mut self, offset: u64, bytes: u64) -> Result<(), StoreError>;
    /// Returns the extent that starts at `offset`, limited to `bytes`.
    fn extent(&mut self, offset: u64, bytes: u64) -> Extent;
}
