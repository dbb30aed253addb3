//! Remembers the owners of the groups before a fault or an action, for `node: changed` and
//! `node: unchanged`.

use std::collections::BTreeMap;

use base::{GroupId, NodeId, Timestamp};

use super::Session;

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

impl Session {
    /// Records the owners that `changed` and `unchanged` compare with until the first fault.
    pub fn mark_start(&mut self) {
        self.mark_mut().owners = self.owners();
    }

    fn owners(&self) -> BTreeMap<GroupId, NodeId> {
        let (seen, groups) = (self.observer(), self.world.plan.model.groups.keys());
        groups
            .filter_map(|group| Some((*group, seen.group(*group).owner()?)))
            .collect()
    }

    /// Records the current state as the [`Mark`], because a fault begins. Faults that begin
    /// together share a mark.
    pub(super) fn set_mark(&mut self) {
        if std::mem::replace(&mut self.is_mark_current, true) {
            return self.mark_mut().moved_from.clear();
        }
        *self.mark_mut() = Mark {
            at: self.world.now(),
            entry: self.world.log.entries().len(),
            owners: self.owners(),
            moved_from: BTreeMap::new(),
        };
    }

    /// Returns the mark for a change, after which claims about any role may have another value.
    fn mark_mut(&mut self) -> &mut Mark {
        self.world.untouched_state_mut().touch_all();
        &mut self.mark
    }

    /// Records the owner of a group, because a step moves it.
    pub(super) fn mark_move(&mut self, group: &str) {
        if let Ok(group) = self.group(group)
            && let Some(owner) = self.observer().group(group).owner()
        {
            self.set_moved_from(group, Some(owner));
        }
    }

    /// Records the owners of all groups, because a step may move any of them.
    pub(super) fn mark_all_moved(&mut self) {
        let roles = self.world.roles_to_check(&mut self.moved_cursor);
        for group in roles.with_deleted(self.mark.moved_from.keys()) {
            let exists = self.world.plan.model.groups.contains_key(&group);
            let owner = exists.then(|| self.observer().group(group).owner());
            self.set_moved_from(group, owner.flatten());
        }
    }

    fn set_moved_from(&mut self, group: GroupId, owner: Option<NodeId>) {
        let before = match owner {
            Some(owner) => self.mark.moved_from.insert(group, owner),
            None => self.mark.moved_from.remove(&group),
        };
        if before != owner {
            self.world.untouched_state_mut().touch_role(group);
        }
    }
}
