//! The settings that updates have replaced, and that another member may still go by.
//!
//! A lost node stops by its own copy of the settings. It lacks the last update if the commit did
//! not reach it, and several if a majority commits without it (DatabaseReadWriteMode 1 or 2).

use std::collections::VecDeque;
use std::sync::Arc;

use base::{NodeId, Timestamp};
use middle::settings::{ReadWriteMode, Settings};

/// How many are kept. Only those of the last detection time count.
const KEPT_MAX: usize = 32;

/// The settings by which a node may time its end, and those by which it may count votes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Version<'a> {
    pub(super) timers: &'a Settings,
    pub(super) votes: &'a Settings,
}

/// The settings of the open view that some member may not have replaced yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Replaced {
    present: Option<Arc<Settings>>,
    /// Each with the time at which it was replaced here, oldest first.
    earlier: VecDeque<(Arc<Settings>, Timestamp)>,
}

impl Replaced {
    /// A view has opened, so all members have these settings.
    pub(super) fn new(settings: &Arc<Settings>) -> Self {
        Self {
            present: Some(Arc::clone(settings)),
            earlier: VecDeque::new(),
        }
    }

    /// An update was applied, after which the cluster has `settings`.
    pub(super) fn update_applied(&mut self, settings: &Arc<Settings>, now: Timestamp) {
        let Some(before) = self.present.replace(Arc::clone(settings)) else {
            return;
        };
        // A member that agrees to an update has applied all before it.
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

    /// Returns what a node may go by that was last `heard` at this time, `present` included.
    ///
    /// A node that is still heard a detection time after an update has received it. One that has
    /// agreed to an update counts the new votes as well as the old ones.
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
