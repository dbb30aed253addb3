//! Tracks the writes to a shared volume that a member would still have in its cache on Windows, and
//! so would lose in a power loss.
//!
//! The volume's coordinator applies every write at once, and keeps undo data for it. A sync
//! discards the undo data, and so does a read or write by another node: Windows then breaks the
//! first node's oplock, which flushes that node's cache.

use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};

use base::{NodeId, NodeSet};

use super::protocol::{FileId, FileRequest};
use super::store::Store;

/// The number of tracked files above which those without unsynced writes are dropped.
const FILES_MAX: usize = 65_536;

/// A file whose last user has also written to it.
#[derive(Debug)]
struct Cached {
    writer: NodeId,
    /// When it was last written or synced.
    changed: Instant,
    /// Its length before the unsynced writes; absent if there are none.
    length: Option<u64>,
    /// The overwritten data, by offset, oldest first. A member syncs after 1,024 writes.
    overwritten: Vec<(u64, Vec<u8>)>,
}

#[derive(Debug, Default)]
pub(super) struct Unsynced {
    files: BTreeMap<FileId, Cached>,
    /// The nodes that have written anything.
    pub(super) writers: NodeSet,
}

impl Unsynced {
    /// Updates the undo data before a request is executed.
    pub(super) fn before(
        &mut self,
        node: NodeId,
        request: &FileRequest,
        store: &Store,
    ) -> io::Result<()> {
        let (FileRequest::Read { file, .. }
        | FileRequest::Write { file, .. }
        | FileRequest::Sync(file)
        | FileRequest::Set(file, _)) = request
        else {
            return Ok(());
        };
        let own = self.files.remove(file).filter(|it| it.writer == node);
        let synced = Cached {
            writer: node,
            changed: Instant::now(),
            length: None,
            overwritten: Vec::new(),
        };
        let cached = match request {
            FileRequest::Read { .. } => own,
            FileRequest::Write { offset, data, .. } => {
                let mut cached = own.unwrap_or(synced);
                let length = cached.length.map_or_else(|| store.length(*file), Ok)?;
                (cached.length, cached.changed) = (Some(length), Instant::now());
                if let Some(offset) = offset.filter(|it| *it < length) {
                    cached
                        .overwritten
                        .push((offset, store.read(*file, offset, data.len())?));
                }
                self.writers.insert(node);
                Some(cached)
            }
            _ => own.and(Some(synced)),
        };
        if self.files.len() >= FILES_MAX {
            self.files.retain(|_, it| it.length.is_some());
        }
        self.files.extend(cached.map(|it| (*file, it)));
        Ok(())
    }

    /// Discards the undo data of the files that were last written `age` ago.
    pub(super) fn write_back(&mut self, age: Duration) {
        let old = self.files.values_mut();
        for cached in old.filter(|it| it.changed.elapsed() >= age) {
            (cached.length, cached.overwritten) = (None, Vec::new());
        }
    }

    /// Rolls back the unsynced writes of a node. Returns whether the node was the last user of a
    /// file that it has written, synced or not.
    pub(super) fn lose(&mut self, node: NodeId, store: &Store) -> io::Result<bool> {
        let own: Vec<_> = self
            .files
            .extract_if(.., |_, it| it.writer == node)
            .collect();
        for (file, cached) in &own {
            if let Some(length) = cached.length {
                store.restore(*file, length, cached.overwritten.iter().rev())?;
            }
        }
        Ok(!own.is_empty())
    }

    /// Keeps the unsynced writes of a node that has left without losing power.
    pub(super) fn keep(&mut self, node: NodeId) {
        self.files.retain(|_, it| it.writer != node);
    }
}
