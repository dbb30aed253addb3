//! The memory of the file servers in front of the disks.
//!
//! The server of a plain share acknowledges a write that it has in memory, and writes it to the
//! disk a while later; the server of a continuously available one writes it there first. How long a
//! server waits is a constant of this model: unsourced, and asserted nowhere.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use volume::{PAGE_BYTES, SharedFile};

/// How long a server keeps a write in memory before it writes it to the disk.
pub(crate) const WRITTEN_BACK_AFTER: Duration = Duration::from_secs(1);
/// Bytes of a number.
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

/// What the server of a node has in memory of a share's file.
#[derive(Clone, Debug)]
pub(crate) struct Memory {
    pub(crate) page: Page,
    /// Some of it is not on the disk yet.
    pub(crate) is_dirty: bool,
}

/// The files of all shares that clients write to.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// Where each disk has its file, and the length of its blocks.
    pub(crate) places: BTreeMap<DiskId, SharedFile>,
    pub(crate) memory: BTreeMap<(NodeId, ResourceId), Memory>,
}

impl Files {
    /// Where the page of a disk's file begins, in bytes.
    pub(crate) fn offset(&self, disk: DiskId) -> Option<u64> {
        let file = self.places.get(&disk)?;
        Some(file.page * u64::from(PAGE_BYTES))
    }

    /// Where a number of that page begins, if the page has such a place.
    pub(crate) fn offset_of(&self, disk: DiskId, slot: usize) -> Option<u64> {
        let within = Some((slot * NUMBER) as u64).filter(|at| *at < u64::from(PAGE_BYTES))?;
        Some(self.offset(disk)? + within)
    }

    /// A machine without power remembers nothing.
    pub(crate) fn lose(&mut self, node: NodeId) {
        self.memory.retain(|(at, _), _| *at != node);
    }
}

#[cfg(test)]
mod tests {
    use surroundings::files::SLOTS;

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
