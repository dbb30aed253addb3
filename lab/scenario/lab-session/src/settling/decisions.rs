//! Tracks the restarts and failovers that a node has decided on and has not begun. While there is
//! one, the cluster has not settled (finished reacting).
//!
//! Both wait for the failed resource's Terminate call, which can take seconds and changes no state.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, NodeId, Notice, ProductEvent, ResourceId, ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::log::{Entry, EntryKind};

/// How long a role counts as about to move after its next owner was chosen. The time is bounded
/// because the move may be abandoned without a log entry.
const DEPARTURE_MAX: Duration = Duration::from_secs(30);
/// The same bound for a live migration, above the longest `migration-time`.
const MIGRATION_MAX: Duration = Duration::from_secs(90);

#[derive(Clone, Debug, Default)]
pub(super) struct Decisions {
    restarts: BTreeSet<(NodeId, ResourceId)>,
    /// The groups that are to move, each with the time at which its next owner was chosen.
    moves: BTreeMap<GroupId, Timestamp>,
    /// The guests whose memory is being copied, each with the time at which that began.
    migrations: BTreeMap<ResourceId, Timestamp>,
}

impl Decisions {
    pub(super) fn read(&mut self, entry: &Entry) {
        let EntryKind::Notice(node, notice) = &entry.what else {
            return;
        };
        match *notice {
            Notice::RestartScheduled { resource, .. } => {
                self.restarts.insert((*node, resource));
            }
            Notice::ResourceState { resource, .. } => {
                self.restarts.remove(&(*node, resource));
            }
            Notice::OwnerChosen { group, .. } => {
                self.moves.insert(group, entry.at);
            }
            Notice::GroupMoved { group, .. } => {
                self.moves.remove(&group);
            }
            Notice::OfProduct {
                resource,
                event: ProductEvent::LiveMigrationStarted,
            } => {
                self.migrations.insert(resource, entry.at);
            }
            Notice::OfProduct { resource, event } if event != ProductEvent::GuestReady => {
                self.migrations.remove(&resource);
            }
            _ => {}
        }
    }

    /// Returns whether a live migration is under way.
    pub(super) fn has_migration(&self, now: Timestamp) -> bool {
        self.migrations.values().any(|at| now < *at + MIGRATION_MAX)
    }

    /// Returns whether a restart or a move is still to begin.
    pub(super) fn is_open(&self, world: &dyn Backend) -> bool {
        let is_failed = |(node, resource): &(NodeId, ResourceId)| {
            let snapshot = world
                .snapshot(*node)
                .filter(|_| world.live().contains(*node));
            snapshot.and_then(|it| it.running.get(resource)) == Some(&ResourceState::Failed)
        };
        let mut moves = self.moves.values();
        self.restarts.iter().any(is_failed) || moves.any(|at| world.now() < *at + DEPARTURE_MAX)
    }
}
