//! The write caches of the simulated file servers.
//!
//! The server of a plain share acknowledges a write once it is in memory, and writes it to the disk
//! later; that of a continuously available share writes it to the disk first. The delay is a
//! constant of this model: it has no source, and no test asserts it.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use volume::{PAGE_BYTES, SharedFile};

/// How long a server keeps a write in memory before it writes it to the disk.
pub(crate) const WRITTEN_BACK_AFTER: Duration = Duration::from_secs(1);
/// The size of a stored number in bytes.
pub(crate) const NUMBER: usize = 8;

/// One page of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Page(pub(crate) Vec<u8>);

impl Page {
    pub(crate) fn number(&self, slot: usize) -> u64 {
        let bytes = self.0.get(slot * NUMBER..(slot + 1) * NUMBER);
        let bytes = bytes.and_then(|bytes| bytes.try_into().ok());
        bytes.map_or(0, u64::from_le_bytes)
    }

    pub(crate) fn set(&mut self, slot: usize, value: u64) {
        if let Some(bytes) = self.0.get_mut(slot * NUMBER..(slot + 1) * NUMBER) {
            bytes.copy_from_slice(&value.to_le_bytes());
        }
    }
}

/// A node's cached copy of a share's file.
#[derive(Clone, Debug)]
pub(crate) struct Memory {
    pub(crate) page: Page,
    /// Whether it has changes that are not on the disk yet.
    pub(crate) is_dirty: bool,
}

/// The files of all shares that clients write to.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// The location of the file on each disk.
    pub(crate) places: BTreeMap<DiskId, SharedFile>,
    pub(crate) memory: BTreeMap<(NodeId, ResourceId), Memory>,
}

impl Files {
    /// Returns the byte offset of the file's page on a disk.
    pub(crate) fn offset(&self, disk: DiskId) -> Option<u64> {
        let file = self.places.get(&disk)?;
        Some(file.page * u64::from(PAGE_BYTES))
    }

    /// Returns the byte offset of a slot of that page on the disk; `None` if it is out of range.
    pub(crate) fn offset_of(&self, disk: DiskId, slot: usize) -> Option<u64> {
        let within = Some((slot * NUMBER) as u64).filter(|at| *at < u64::from(PAGE_BYTES))?;
        Some(self.offset(disk)? + within)
    }

    /// Drops the cache of a machine that has lost power.
    pub(crate) fn lose(&mut self, node: NodeId) {
        self.memory.retain(|(at, _), _| *at != node);
    }
}

#[cfg(test)]
mod tests {
    use lab_environment::files::SLOTS;

    use super::*;

    #[test]
    fn a_page_keeps_each_number_in_its_own_place() {
        let mut page = Page(vec![0; PAGE_BYTES as usize]);
        for slot in [0, 1, SLOTS - 1, SLOTS] {
            page.set(slot, 7 + slot as u64);
        }
        assert_eq!([0, 1, 2].map(|slot| page.number(slot)), [7, 8, 0]);
        assert_eq!(page.number(SLOTS - 1), 7 + SLOTS as u64 - 1);
        assert_eq!(page.number(SLOTS), 0, "there is no such place");
    }
}
