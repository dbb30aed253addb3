//! A sparse store in memory with a volatile write cache, for the simulator.
//!
//! The model: a write is seen at once and durable after a sync. At power loss each write since
//! then is kept, lost or torn, as the caller decides. At most [`UNSYNCED_MAX`] writes are held
//! back; older ones become durable by themselves, as in a cache of limited size.

use std::collections::{BTreeMap, VecDeque};

use super::{Extent, Store, StoreError};

const PAGE_BYTES: usize = 4096;
const PAGE: u64 = PAGE_BYTES as u64;
/// The sector size. A power loss can tear a write only between sectors.
const SECTOR: usize = 512;
/// The largest number of unsynced writes.
pub const UNSYNCED_MAX: usize = 256;

type Page = Box<[u8; PAGE_BYTES]>;

/// A write that no sync has covered yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unsynced {
    /// Where it starts, in bytes.
    pub offset: u64,
    /// How many bytes it covers.
    pub bytes: u64,
    /// The data, or `None` for a deallocation.
    data: Option<Vec<u8>>,
}

/// The effect of a power loss on an unsynced write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// The write reached the medium.
    Kept,
    /// The write did not reach the medium.
    Lost,
    /// Only this number of 512-byte sectors, from the start of the write, reached the medium.
    Torn(u64),
}

/// A sparse store in memory with a volatile write cache.
#[derive(Debug, Clone, Default)]
pub struct MemoryStore {
    /// The pages that survive a power loss.
    durable: BTreeMap<u64, Page>,
    /// The changed pages, with `None` for a deallocated one.
    cached: BTreeMap<u64, Option<Page>>,
    unsynced: VecDeque<Unsynced>,
    discards_writes: bool,
}

impl MemoryStore {
    /// Creates a store that keeps no data and reads as zeros, for benchmarks.
    pub fn null() -> Self {
        Self {
            discards_writes: true,
            ..Self::default()
        }
    }

    /// Makes all writes so far durable.
    pub fn sync(&mut self) {
        self.unsynced.clear();
        for (at, page) in std::mem::take(&mut self.cached) {
            match page {
                Some(page) => self.durable.insert(at, page),
                None => self.durable.remove(&at),
            };
        }
    }

    /// Simulates a power loss. `fate` decides for each unsynced write, oldest first.
    pub fn power_loss(&mut self, mut fate: impl FnMut(&Unsynced) -> Fate) {
        self.cached.clear();
        for write in std::mem::take(&mut self.unsynced) {
            match fate(&write) {
                Fate::Kept => self.apply(&write, write.bytes),
                Fate::Lost => {}
                Fate::Torn(sectors) => {
                    let kept = sectors.saturating_mul(SECTOR as u64).min(write.bytes);
                    self.apply(&write, kept);
                }
            }
        }
    }

    /// Reads into `into` without needing mutable access.
    pub fn peek(&self, offset: u64, into: &mut [u8]) {
        for (at, within, range) in pages(offset, into.len() as u64) {
            let into = &mut into[range];
            match self.page(at) {
                Some(page) => into.copy_from_slice(&page[within..within + into.len()]),
                None => into.fill(0),
            }
        }
    }

    /// Returns the number of unsynced writes.
    pub fn unsynced(&self) -> usize {
        self.unsynced.len()
    }

    /// Makes the first `bytes` of a write durable.
    fn apply(&mut self, write: &Unsynced, bytes: u64) {
        let Some(data) = &write.data else {
            return self.apply_discard(write.offset, bytes);
        };
        for (at, within, range) in pages(write.offset, bytes) {
            let data = &data[range];
            let page = self.durable.entry(at).or_insert_with(blank);
            page[within..within + data.len()].copy_from_slice(data);
        }
    }

    fn apply_discard(&mut self, offset: u64, bytes: u64) {
        let end = offset + bytes;
        let first_whole = offset.div_ceil(PAGE);
        let mut tail = self.durable.split_off(&first_whole);
        let mut rest = tail.split_off(&(end / PAGE).max(first_whole));
        self.durable.append(&mut rest);
        for edge in [offset / PAGE, end / PAGE] {
            let from = offset.max(edge * PAGE);
            let to = end.min((edge + 1) * PAGE);
            if let Some(page) = self.durable.get_mut(&edge).filter(|_| from < to) {
                page[size(from - edge * PAGE)..size(to - edge * PAGE)].fill(0);
            }
        }
    }

    fn remember(&mut self, write: Unsynced) {
        if self.unsynced.len() == UNSYNCED_MAX
            && let Some(oldest) = self.unsynced.pop_front()
        {
            self.apply(&oldest, oldest.bytes);
        }
        self.unsynced.push_back(write);
    }

    fn page(&self, at: u64) -> Option<&Page> {
        match self.cached.get(&at) {
            Some(page) => page.as_ref(),
            None => self.durable.get(&at),
        }
    }

    fn page_mut(&mut self, at: u64) -> &mut Page {
        let durable = &self.durable;
        let cached = self
            .cached
            .entry(at)
            .or_insert_with(|| durable.get(&at).cloned());
        cached.get_or_insert_with(blank)
    }
}

/// Converts a byte count that is known to fit in memory to `usize`.
fn size(bytes: u64) -> usize {
    usize::try_from(bytes).expect("a part of a page or of a buffer")
}

fn blank() -> Page {
    Box::new([0; PAGE_BYTES])
}

/// Splits a run of bytes into pages: page number, start within it, and range within the run.
fn pages(offset: u64, bytes: u64) -> impl Iterator<Item = (u64, usize, std::ops::Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let at = offset + done;
        let length = (bytes - done).min(PAGE - at % PAGE);
        let start = size(done);
        done += length;
        let within = size(at % PAGE);
        (length > 0).then(|| (at / PAGE, within, start..start + size(length)))
    })
}

impl Store for MemoryStore {
    fn read(&mut self, offset: u64, into: &mut [u8]) -> Result<(), StoreError> {
        self.peek(offset, into);
        Ok(())
    }

    fn write(&mut self, offset: u64, data: &[u8]) -> Result<(), StoreError> {
        if self.discards_writes {
            return Ok(());
        }
        for (at, within, range) in pages(offset, data.len() as u64) {
            let data = &data[range];
            self.page_mut(at)[within..within + data.len()].copy_from_slice(data);
        }
        let bytes = data.len() as u64;
        self.remember(Unsynced {
            offset,
            bytes,
            data: Some(data.to_vec()),
        });
        Ok(())
    }

    fn discard(&mut self, offset: u64, bytes: u64) -> Result<(), StoreError> {
        let end = offset + bytes;
        let mut next = self.next_present(offset / PAGE);
        while let Some(at) = next.filter(|at| at * PAGE < end) {
            self.discard_within(at, offset.max(at * PAGE), end.min((at + 1) * PAGE));
            next = self.next_present(at + 1);
        }
        self.remember(Unsynced {
            offset,
            bytes,
            data: None,
        });
        Ok(())
    }

    fn extent(&mut self, offset: u64, bytes: u64) -> Extent {
        let first = offset / PAGE;
        let mapped = self.page(first).is_some();
        let next = if mapped {
            self.next_absent(first)
        } else {
            self.next_present(first)
        };
        let room = next
            .and_then(|page| page.checked_mul(PAGE))
            .map_or(bytes, |end| end - offset);
        Extent {
            mapped,
            bytes: bytes.min(room),
        }
    }
}

impl MemoryStore {
    /// Deallocates the bytes `from..to` of the page `at`.
    fn discard_within(&mut self, at: u64, from: u64, to: u64) {
        if to - from == PAGE {
            self.cached.insert(at, None);
            return;
        }
        let start = size(from % PAGE);
        let length = size(to - from);
        self.page_mut(at)[start..start + length].fill(0);
    }

    fn next_absent(&self, from: u64) -> Option<u64> {
        (from..).find(|at| self.page(*at).is_none())
    }

    fn next_present(&self, from: u64) -> Option<u64> {
        let cached = self
            .cached
            .range(from..)
            .find(|(_, page)| page.is_some())
            .map(|(at, _)| *at);
        let mut durable = self.durable.range(from..).map(|(at, _)| *at);
        let durable = durable.find(|at| !matches!(self.cached.get(at), Some(None)));
        cached.into_iter().chain(durable).min()
    }
}

#[cfg(test)]
mod tests;
