//! Remembers the owners of the groups before a fault or an action, for `node: changed` and
//! `node: unchanged`.
//!
//! Claims about a role are checked again only if the role has been touched (noted as possibly
//! changed). So whatever changes the mark also touches the roles that it concerns.

use std::collections::BTreeMap;

use admin_api::Operation;
use base::{GroupId, NodeId, Timestamp};
use lab_backend::backend::{Backend, TouchCursor};
use lab_backend::observation::Observer;
use lab_file::model::Action;

use super::operation::is_disruptive;

/// The state of the lab when the latest fault began.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// The time of the lab.
    pub at: Timestamp,
    /// The number of entries in the lab's log at that time.
    pub entry: usize,
    /// The owner of each group.
    pub owners: BTreeMap<GroupId, NodeId>,
    /// For each group that a step has moved since then, its owner before the latest move.
    pub moved_from: BTreeMap<GroupId, NodeId>,
}

/// Keeps the [`Mark`] up to date.
#[derive(Clone, Debug, Default)]
pub(super) struct Marker {
    mark: Mark,
    /// No time has passed since the mark was set.
    is_current: bool,
    /// How far [`Mark::moved_from`] has followed the owners of all groups.
    moved_cursor: TouchCursor,
}

impl Marker {
    pub(super) fn mark(&self) -> &Mark {
        &self.mark
    }

    /// Returns the mark if a fault has begun at this instant.
    pub(super) fn current(&self) -> Option<&Mark> {
        self.is_current.then_some(&self.mark)
    }

    pub(super) fn note_time_passes(&mut self) {
        self.is_current = false;
    }

    pub(super) fn note_removed_entries(&mut self, count: usize) {
        self.mark.entry = self.mark.entry.saturating_sub(count);
    }

    /// Records the owners that claims compare with until the first fault.
    pub(super) fn note_start(&mut self, world: &mut dyn Backend) {
        self.mark.owners = owners(world);
        world.untouched_state_mut().touch_all();
    }

    /// Records the current state, because a fault begins. Faults that begin together share a mark.
    pub(super) fn note_fault(&mut self, world: &mut dyn Backend) {
        if !std::mem::replace(&mut self.is_current, true) {
            self.mark.at = world.now();
            self.mark.entry = world.log.entries().len();
            self.mark.owners = owners(world);
        }
        self.mark.moved_from.clear();
        world.untouched_state_mut().touch_all();
    }

    /// Records the owners of the groups that an action may move.
    pub(super) fn note_action(&mut self, action: &Action, world: &mut dyn Backend) {
        if let Some(
            Operation::MoveGroup { group, .. }
            | Operation::MigrateVirtualMachine { group, .. }
            | Operation::FailOverAvailabilityGroup { group, .. },
        ) = action.operation()
        {
            if let Some(group) = world.plan.names.group(group)
                && let Some(owner) = Observer::of(world).group(group).owner()
            {
                self.set_moved_from(group, Some(owner), world);
            }
        } else if is_disruptive(action) {
            let roles = world.roles_to_check(&mut self.moved_cursor);
            for group in roles.with_deleted(self.mark.moved_from.keys()) {
                let exists = world.plan.model.groups.contains_key(&group);
                let owner = exists.then(|| Observer::of(world).group(group).owner());
                self.set_moved_from(group, owner.flatten(), world);
            }
        }
    }

    fn set_moved_from(&mut self, group: GroupId, owner: Option<NodeId>, world: &mut dyn Backend) {
        let before = match owner {
            Some(owner) => self.mark.moved_from.insert(group, owner),
            None => self.mark.moved_from.remove(&group),
        };
        if before != owner {
            world.untouched_state_mut().touch_role(group);
        }
    }
}

fn owners(world: &dyn Backend) -> BTreeMap<GroupId, NodeId> {
    let seen = Observer::of(world);
    let groups = world.plan.model.groups.keys();
    groups
        .filter_map(|group| Some((*group, seen.group(*group).owner()?)))
        .collect()
}
