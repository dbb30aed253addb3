//! The output buffer of encoding.

use crate::ITEMS_MAX;

/// A growing buffer of encoded bytes.
#[derive(Clone, Debug)]
pub struct Writer {
    bytes: Vec<u8>,
}

impl Default for Writer {
    #[inline]
    fn default() -> Self {
        // Most frames fit in 128 bytes, so this capacity saves four reallocations per frame.
        let bytes = Vec::with_capacity(128);
        Self { bytes }
    }
}

impl Writer {
    /// Appends raw bytes.
    #[inline]
    pub fn put(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Appends the count of a collection.
    ///
    /// # Panics
    /// When the count is above [`ITEMS_MAX`]: the code that fills the collection lacks a limit,
    /// which is a bug.
    pub fn count(&mut self, count: usize) {
        assert!(count <= ITEMS_MAX, "a collection outgrew the wire format");
        let count = u32::try_from(count).unwrap_or(u32::MAX);
        self.put(&count.to_be_bytes());
    }

    /// Returns the bytes written so far.
    #[must_use]
    #[inline]
    pub fn as_slice(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the buffer.
    #[must_use]
    #[inline]
    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}
