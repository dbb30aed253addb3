//! The history of replaced cluster settings, which another member may still be using.
//!
//! A node that has lost contact with the cluster computes when to stop from its own copy of the
//! settings. That copy lacks the last update if the commit did not reach the node, and several
//! updates if a majority commits without it (DatabaseReadWriteMode 1 or 2).

use std::collections::VecDeque;
use std::sync::Arc;

use base::{NodeId, Timestamp};
use middle::settings::{ReadWriteMode, Settings};

/// The maximum number of old versions that are kept. Only versions that were replaced within the
/// time that it takes to detect a lost node matter.
const KEPT_MAX: usize = 32;

/// The settings from which a lost node may take its timeouts, and those from which it may take its
/// vote counts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Version<'a> {
    pub(super) timers: &'a Settings,
    pub(super) votes: &'a Settings,
}

/// The versions of the settings in the open view that some member may still be using.
#[derive(Clone, Debug, Default)]
pub(super) struct Replaced {
    present: Option<Arc<Settings>>,
    /// The old versions, each with the time at which it was replaced here, oldest first.
    earlier: VecDeque<(Arc<Settings>, Timestamp)>,
}

impl Replaced {
    /// Starts a new history when a view opens, at which point all members have these settings.
    pub(super) fn new(settings: &Arc<Settings>) -> Self {
        Self {
            present: Some(Arc::clone(settings)),
            earlier: VecDeque::new(),
        }
    }

    /// Records the cluster's `settings` after an update.
    pub(super) fn update_applied(&mut self, settings: &Arc<Settings>, now: Timestamp) {
        let Some(before) = self.present.replace(Arc::clone(settings)) else {
            return;
        };
        // A member that acknowledges an update has applied all earlier ones.
        if needs_all_members(&before) {
            self.earlier.clear();
        }
        if before != *settings {
            if self.earlier.len() == KEPT_MAX {
                self.earlier.pop_front();
            }
            self.earlier.push_back((before, now));
        }
    }

    /// Returns the versions that a node may be using, including `present`, given that its last
    /// heartbeat arrived at `heard`.
    ///
    /// A node that still sends heartbeats one detection time after an update has received the
    /// update. A node that has acknowledged an update counts the new votes as well as the old ones.
    pub(super) fn versions<'a>(
        &'a self,
        present: &'a Settings,
        node: NodeId,
        heard: Timestamp,
    ) -> impl Iterator<Item = Version<'a>> {
        let earlier = self.earlier.iter();
        let missed = earlier.filter(move |(old, at)| heard < *at + old.detection_by(node));
        let missed = missed.map(move |(old, _)| Version {
            timers: old,
            votes: if needs_all_members(old) { present } else { old },
        });
        missed.chain([Version {
            timers: present,
            votes: present,
        }])
    }
}

fn needs_all_members(settings: &Settings) -> bool {
    settings.read_write_mode == ReadWriteMode::AllWrite
}
