//! A model of a node's disk for tests. At a power failure it keeps synced data and tears the rest.
//!
//! Built for tests of this crate and, by feature `disk-model`, of the crates above.

use std::collections::BTreeMap;

use super::{DiskOutcome, DiskRequest, FileName};

/// The two files of the cluster database. Requests are performed in order.
#[derive(Clone, Debug, Default)]
pub struct DiskModel {
    /// The content of each file as a running node reads it.
    pub files: BTreeMap<FileName, Vec<u8>>,
    /// How many bytes of each file survive a crash.
    pub synced: BTreeMap<FileName, usize>,
    /// Whether every request fails.
    pub refuses: bool,
    /// A planted fault: syncs are acknowledged and not performed.
    pub lies: bool,
}

impl DiskModel {
    /// Performs one request.
    pub fn perform(&mut self, request: DiskRequest) -> DiskOutcome {
        if self.refuses {
            return DiskOutcome::Failed;
        }
        match request {
            DiskRequest::Read { file } => {
                return DiskOutcome::Read(self.files.get(&file).cloned().unwrap_or_default());
            }
            DiskRequest::Append { file, bytes } => {
                self.files.entry(file).or_default().extend(bytes);
            }
            DiskRequest::Sync { .. } if self.lies => {}
            DiskRequest::Sync { file } => {
                let len = self.files.get(&file).map_or(0, Vec::len);
                self.synced.insert(file, len);
            }
            DiskRequest::Replace { file, bytes } => {
                self.synced.insert(file, bytes.len());
                self.files.insert(file, bytes);
            }
        }
        DiskOutcome::Done
    }

    /// Simulates a power failure. Each file keeps its synced bytes and the first `kept % (n + 1)`
    /// of its `n` unsynced bytes. The last unsynced byte that is kept is XORed with `rot`.
    #[must_use]
    pub fn crash(mut self, kept: usize, rot: u8) -> Self {
        for (file, content) in &mut self.files {
            let synced = self.synced.get(file).copied().unwrap_or(0);
            let unsynced = content.len().saturating_sub(synced);
            content.truncate(synced + kept % (unsynced + 1));
            if content.len() > synced
                && let Some(last) = content.last_mut()
            {
                *last ^= rot;
            }
        }
        self
    }
}
