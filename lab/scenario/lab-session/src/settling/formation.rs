//! Tracks a cluster that may be about to form, or has formed and not placed its roles yet. Such a
//! cluster looks quiet, but has not settled (finished reacting).

use base::{NodeState, Notice, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::observation::authority;

use super::{JOIN_TIME, QUIET};
use crate::settling::live_snapshots;

#[derive(Clone, Debug, Default)]
pub(super) struct Formation {
    /// When a machine last went down, which may free the witness for a node that waits for it.
    freed_at: Option<Timestamp>,
    formed_at: Option<Timestamp>,
}

impl Formation {
    pub(super) fn read(&mut self, entry: &Entry) {
        match entry.what {
            EntryKind::World(WorldEvent::BugCheck(..) | WorldEvent::PowerOff(_)) => {
                self.freed_at = Some(entry.at)
            }
            EntryKind::Notice(_, Notice::Joined { formed: true, .. }) => {
                self.formed_at = Some(entry.at)
            }
            _ => {}
        }
    }

    /// Returns when the wait for a node's next attempt, or for a preferred owner, is over.
    pub(super) fn until(&self, world: &dyn Backend) -> Option<Timestamp> {
        let Some(member) = authority(world) else {
            let mut snapshots = live_snapshots(world);
            let freed_at = self
                .freed_at
                .filter(|_| snapshots.any(|it| it.state == NodeState::Joining))?;
            return Some(freed_at + JOIN_TIME);
        };
        let model = &world.plan.model;
        let formed_at = self
            .formed_at
            .filter(|_| member.groups.len() < model.groups.len())?;
        Some(formed_at + model.group_wait_delay(&world.plan.defaults) + QUIET)
    }
}
