//! Applied updates form one sequence and every node has a prefix of it (GUM-4, OM-5): after the
//! same number of updates all active members of a membership view have the same database version
//! (tag) and the same group owners.
//!
//! Nodes are compared only within a view, because group ownership is held in memory and is lost
//! with the last member.

use std::collections::BTreeMap;

use base::{GroupId, NodeId, PaxosTag, SharedMap, ViewId};
use middle::object::GroupRow;
use node::NodeSnapshot;

use super::copies::NodeCopy;
use super::{Change, Checker, Scene, is_active};

/// The number of recent states that are stored for comparison.
const REMEMBERED_MAX: usize = 256;

/// The state after a given number of updates.
#[derive(Clone, Debug, PartialEq, Eq)]
struct State {
    tag: PaxosTag,
    owners: SharedMap<GroupId, GroupRow>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct UpdateOrder {
    /// The states, by view and by the number of the last applied update.
    states: BTreeMap<(ViewId, u64), State>,
    copies: BTreeMap<NodeId, NodeCopy<GroupId, GroupRow>>,
}

impl Checker for UpdateOrder {
    fn name(&self) -> &'static str {
        "update-order"
    }

    fn clause(&self) -> &'static str {
        "GUM-4, OM-5"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::NodeSnapshot(snapshot) = change else {
            return Ok(());
        };
        let Some((view, _)) = snapshot.view.filter(|_| is_active(snapshot)) else {
            return Ok(());
        };
        let is_known = |old: &NodeSnapshot| {
            let place = |it: &NodeSnapshot| (it.view, it.applied, it.tag);
            is_active(old) && place(old) == place(snapshot) && old.groups == snapshot.groups
        };
        if scene.snapshot(snapshot.node).is_some_and(is_known) {
            return Ok(());
        }
        let tag = snapshot.tag;
        let copy = self.copies.entry(snapshot.node).or_default();
        let place = self.states.entry((view, snapshot.applied));
        let known = place.or_insert_with(|| State {
            tag,
            owners: copy.reference_for(&snapshot.groups),
        });
        if known.tag != tag || !copy.advance(&snapshot.groups, &known.owners) {
            let owners = snapshot.groups.clone();
            return Err(format!(
                "after update {} {} has {:?}, another had {known:?}",
                snapshot.applied,
                scene.node(snapshot.node),
                State { tag, owners },
            ));
        }
        while self.states.len() > REMEMBERED_MAX {
            self.states.pop_first();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, node};
    use super::*;

    #[test]
    fn two_nodes_with_different_owners_after_the_same_update_are_found() {
        let mut harness = Harness::new(UpdateOrder::default());
        let owned = |by: u8, owner: u8| {
            let mut snapshot = active(by, 5, &[1, 2]);
            snapshot.applied = 7;
            let owner = node(owner);
            let cause = base::StateChangeCause::Unknown;
            snapshot
                .groups
                .insert(GroupId(1), GroupRow { owner, cause });
            snapshot
        };
        harness.shows(owned(1, 1));
        harness.shows(owned(2, 1));
        assert_eq!(harness.verdict(), Ok(()));
        harness.shows(owned(2, 2));
        assert!(harness.verdict().is_err());
    }
}
