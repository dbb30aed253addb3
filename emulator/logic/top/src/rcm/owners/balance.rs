//! Load balancing: virtual machines by free memory, shared volumes by their number per node.
//!
//! Facts: reference section 16. Windows asks each node for its free memory. Here the cluster
//! database holds the `memory` that a lab's description gives to nodes and resources, so every
//! member can compute the free memory of all nodes.

use std::collections::BTreeMap;

use base::{
    Feature, GroupId, NodeId, NodeSet, Placement, PlacementRule, ResourceState, StateChangeCause,
};
use middle::database::{Hive, Value};
use middle::settings::NodeSettings;

use super::orphans::log_choice;
use super::owner::members;
use super::placement::{Balance, Reason};
use crate::api::private;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::model::{GroupSettings, ResourceSettings};
use crate::rcm::owners::isolated::is_of_machines;
use crate::rcm::turn::Turn;

/// The name of the database value that stores the memory of a node or a resource, in bytes. The
/// name is our own.
pub const MEMORY_VALUE: &str = "LabMemoryBytes";

/// Returns the memory of the node or resource with this key, in bytes. A user-defined private
/// property of the name [`MEMORY_VALUE`] overrides the value that setup has written.
#[must_use]
pub fn memory_in(hive: &Hive, key: &str) -> Option<u64> {
    let read = |key: &str| match hive.value(key, MEMORY_VALUE)? {
        Value::Qword(bytes) => Some(*bytes),
        Value::Dword(bytes) => Some((*bytes).into()),
        _ => None,
    };
    read(&[key, private::SUBKEY, private::NAMED].join("\\")).or_else(|| read(key))
}

type Scores = BTreeMap<NodeId, i64>;

/// The placements that the view's leader has decided in one round.
#[derive(Clone, Debug, Default)]
pub(crate) struct Planned {
    pub(super) owners: BTreeMap<GroupId, NodeId>,
    /// The free memory of each node after these placements. Cached once the first virtual machine
    /// is placed, because recomputing it for each machine would take quadratic time.
    free_memory: Option<Scores>,
}

impl Groups {
    /// Records the owner that was chosen for an orphaned group.
    pub(super) fn plan(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, owner: NodeId) {
        self.planned.owners.insert(group, owner);
        self.planned.free_memory = match self.planned.free_memory.take() {
            Some(mut free) => {
                if let Some(free) = free.get_mut(&owner) {
                    *free = free.saturating_sub(memory_in_use(turn, group));
                }
                Some(free)
            }
            None => is_of_machines(turn.model, group).then(|| self.free_memory(turn)),
        };
    }

    /// Returns the nodes that lack the memory for a group, and the load scores for placing it.
    pub(super) fn load(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        reason: Reason,
    ) -> (NodeSet, Option<Balance>) {
        if is_balanced_volume(turn, group) {
            let scores = self.volume_scores(turn);
            return (NodeSet::EMPTY, Some((scores, PlacementRule::FewestVolumes)));
        }
        if !is_of_machines(turn.model, group) {
            return (NodeSet::EMPTY, None);
        }
        // At a cold start a virtual machine goes to its preferred or last owner, regardless of
        // load.
        let has_home =
            |it: &GroupSettings| it.default_owner.is_some() || !it.preferred_owners.is_empty();
        if reason.owner().is_none() && turn.model.groups.get(&group).is_some_and(has_home) {
            return (NodeSet::EMPTY, None);
        }
        let free = self.free_memory(turn);
        let needed = memory_of(turn, group);
        let full = free.iter().filter(|(_, free)| **free < needed);
        let full: NodeSet = full.map(|(node, _)| *node).collect();
        match reason {
            // A new virtual machine starts on the view's leader if that node has enough free
            // memory.
            Reason::Start { leader } if !full.contains(leader) => (NodeSet::EMPTY, None),
            _ => (full, Some((free, PlacementRule::FreeMemory))),
        }
    }

    /// Returns a group's planned owner, else the target of its move, else its owner.
    pub(super) fn destination(&self, turn: &Turn<'_, '_>, group: GroupId) -> Option<NodeId> {
        let leaving = self.records.get(&group).and_then(target);
        let owner = turn.middle().objects.groups.get(&group).map(|it| it.owner);
        self.planned
            .owners
            .get(&group)
            .copied()
            .or(leaving)
            .or(owner)
    }

    /// Returns the free memory of each member whose total memory is known. A group counts at its
    /// [destination](Self::destination).
    fn free_memory(&self, turn: &mut Turn<'_, '_>) -> Scores {
        if let Some(free) = &self.planned.free_memory {
            return free.clone();
        }
        let total = |node| Some((node, memory(turn, &NodeSettings::key(node))?));
        let mut free: Scores = members(turn).iter().filter_map(total).collect();
        if free.is_empty() {
            return free;
        }
        let facts = turn.middle();
        for group in turn.memory_use.take_changed(facts, turn.model) {
            let owner = facts.objects.groups.get(&group).map(|it| it.owner);
            let bytes = memory_in_use(turn, group);
            turn.memory_use.set(group, owner, bytes);
        }
        let planned = &self.planned.owners;
        let leaving = self
            .records
            .iter()
            .filter_map(|(id, it)| Some((*id, target(it)?)));
        let leaving = leaving.filter(|(id, _)| !planned.contains_key(id));
        let moves = planned.iter().map(|(id, to)| (*id, *to)).chain(leaving);
        for (node, used) in turn.memory_use.after(moves) {
            if let Some(free) = free.get_mut(&node) {
                *free = free.saturating_sub(used.try_into().unwrap_or(i64::MAX));
            }
        }
        free
    }

    /// Returns for each member the number of volumes that it coordinates, negated.
    fn volume_scores(&self, turn: &Turn<'_, '_>) -> Scores {
        let mut scores: Scores = members(turn).iter().map(|node| (node, 0)).collect();
        let owners = volumes(turn)
            .into_iter()
            .filter_map(|it| self.destination(turn, it));
        for owner in owners {
            scores.entry(owner).and_modify(|score| *score -= 1);
        }
        scores
    }

    /// Moves volumes after nodes have joined, until the counts within a site differ by at most one.
    /// Every member computes the same moves and starts those of its own volumes.
    pub(crate) fn balance_volumes(&mut self, turn: &mut Turn<'_, '_>) {
        if members(turn).is_subset(self.members) {
            return;
        }
        let mut scores = self.volume_scores(turn);
        for group in volumes(turn) {
            let Some((from, to)) = self.better_coordinator(turn, group, &scores) else {
                continue;
            };
            scores.entry(from).and_modify(|score| *score += 1);
            scores.entry(to).and_modify(|score| *score -= 1);
            if self.records.get(&group).is_some_and(|it| it.runs()) {
                self.move_volume(turn, group, to);
            }
        }
    }

    /// Returns the source and target of a move that improves the balance. A volume that has
    /// preferred owners or is locked does not move.
    fn better_coordinator(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        scores: &Scores,
    ) -> Option<(NodeId, NodeId)> {
        let settings = turn.model.groups.get(&group)?;
        let from = self.destination(turn, group)?;
        let site = |node| turn.middle().settings.nodes.get(&node).map(|it| &it.site);
        let others = self
            .available(turn, group)
            .difference(self.avoided(turn, group));
        let near = others.iter().filter(|node| site(*node) == site(from));
        let to = near.min_by_key(|node| std::cmp::Reverse(scores.get(node)))?;
        let is_free = settings.preferred_owners.is_empty() && !settings.locked;
        (is_free && scores.get(&to)? - scores.get(&from)? > 1).then_some((from, to))
    }

    fn move_volume(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, to: NodeId) {
        let placement = Placement {
            possible: self.available(turn, group).without(turn.me()),
            preferred: Vec::new(),
            avoided: self.avoided(turn, group),
            full: base::NodeSet::EMPTY,
            rule: PlacementRule::FewestVolumes,
        };
        log_choice(turn, group, (to, placement));
        self.leave(group, Some(to), StateChangeCause::Move);
    }
}

/// Returns the node that a group of this node is moving or migrating to.
fn target(group: &Group) -> Option<NodeId> {
    group
        .leaving
        .map_or(group.migration.map(|it| it.to), |it| it.to)
}

/// Returns the memory of a group's resources, without those that are kept offline or have failed.
fn memory_in_use(turn: &Turn<'_, '_>, group: GroupId) -> i64 {
    let resources = turn.model.of_group(group).map(|(id, _)| id);
    let in_use = resources.filter(|id| {
        turn.model.is_kept_online(*id) && turn.reported_state(*id) != ResourceState::Failed
    });
    let sizes = in_use.filter_map(|id| memory(turn, &ResourceSettings::key(id)));
    sizes.fold(0, i64::saturating_add)
}

fn memory_of(turn: &Turn<'_, '_>, group: GroupId) -> i64 {
    let resources = turn.model.of_group(group);
    let sizes = resources.filter_map(|(id, _)| memory(turn, &ResourceSettings::key(id)));
    sizes.fold(0, i64::saturating_add)
}

fn is_balanced_volume(turn: &Turn<'_, '_>, group: GroupId) -> bool {
    let mut resources = turn.model.of_group(group);
    turn.middle()
        .settings
        .generation
        .has(Feature::VolumeBalancing)
        && resources.any(|(_, it)| it.parameters.shared_disk().is_some())
}

fn volumes(turn: &Turn<'_, '_>) -> Vec<GroupId> {
    let shared = turn
        .model
        .resources
        .values()
        .filter(|it| it.parameters.shared_disk().is_some());
    let groups = shared.map(|it| it.group);
    groups.filter(|it| is_balanced_volume(turn, *it)).collect()
}

fn memory(turn: &Turn<'_, '_>, key: &str) -> Option<i64> {
    memory_in(&turn.middle().hive, key)?.try_into().ok()
}
