//! A running total of the memory that the groups of each owner take.
//!
//! Every placement of a virtual machine needs it. Adding it up each time would make a drain take
//! quadratic time, so only the groups that have changed are counted again.

use std::collections::{BTreeMap, BTreeSet};

use base::{GroupId, NodeId, ResourceId, SharedMap};
use middle::database::Hive;
use middle::object::{GroupRow, ResourceRows};

use crate::rcm::model::{GroupSettings, Model, ResourceSettings};

/// The bytes of each group, and their sum for each owner.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryUse {
    // The inputs at the last `take_changed`, which the next call compares with.
    counted: Sources,
    of_groups: BTreeMap<GroupId, (Option<NodeId>, i64)>,
    of_owners: BTreeMap<NodeId, i128>,
}

/// Everything that the owner and the bytes of a group depend on.
#[derive(Clone, Debug, Default)]
struct Sources {
    groups: SharedMap<GroupId, GroupSettings>,
    resources: SharedMap<ResourceId, ResourceSettings>,
    owners: SharedMap<GroupId, GroupRow>,
    states: ResourceRows,
    hive: Hive,
}

impl MemoryUse {
    /// Returns the groups that may have changed since the last call. The caller has to
    /// [`set`](Self::set) each of them.
    pub(super) fn take_changed(
        &mut self,
        facts: &middle::Facts,
        model: &Model,
    ) -> BTreeSet<GroupId> {
        let now = Sources {
            groups: model.groups.clone(),
            resources: model.resources.clone(),
            owners: facts.objects.groups.clone(),
            states: facts.objects.resources.clone(),
            hive: Hive::clone(&facts.hive),
        };
        let old = std::mem::replace(&mut self.counted, now);
        let now = &self.counted;
        let keys = old.hive.keys().diff(now.hive.keys());
        let resources = keys
            .filter_map(|(key, ..)| resource_of(key))
            .chain(old.resources.diff(&now.resources).map(|(id, ..)| *id))
            .chain(old.states.diff(&now.states).map(|(id, ..)| *id));
        // A resource that leaves a group changes the settings of that group.
        resources
            .filter_map(|id| Some(now.resources.get(&id)?.group))
            .chain(old.groups.diff(&now.groups).map(|(id, ..)| *id))
            .chain(old.owners.diff(&now.owners).map(|(id, ..)| *id))
            .collect()
    }

    pub(super) fn set(&mut self, group: GroupId, owner: Option<NodeId>, bytes: i64) {
        if let Some((Some(owner), bytes)) = self.of_groups.remove(&group) {
            *self.of_owners.entry(owner).or_default() -= i128::from(bytes);
        }
        if let Some(owner) = owner {
            *self.of_owners.entry(owner).or_default() += i128::from(bytes);
        }
        if bytes > 0 {
            self.of_groups.insert(group, (owner, bytes));
        }
    }

    /// Returns the bytes that each node holds once these groups have moved to these nodes.
    pub(super) fn after(
        &self,
        moves: impl Iterator<Item = (GroupId, NodeId)>,
    ) -> BTreeMap<NodeId, i128> {
        let mut used = self.of_owners.clone();
        for (group, to) in moves {
            let (owner, bytes) = self.of_groups.get(&group).copied().unwrap_or_default();
            if let Some(owner) = owner {
                *used.entry(owner).or_default() -= i128::from(bytes);
            }
            *used.entry(to).or_default() += i128::from(bytes);
        }
        used
    }
}

/// Returns the resource that a key of the cluster database belongs to.
fn resource_of(key: &str) -> Option<ResourceId> {
    let number = key.strip_prefix("Resources\\")?.split('\\').next()?;
    number.parse().ok().map(ResourceId)
}
