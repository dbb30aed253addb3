//! Keeps a group at the source of its asynchronously replicated disks, on Server 2016.
//!
//! Source: Microsoft's known issues of Storage Replica, where a move to the other site is refused
//! because its nodes are no possible owners. A group whose owner is lost may still go there, and
//! its disk then decides whether it comes online.

use base::{Feature, GroupId, NodeSet};

use crate::api::disks;
use crate::rcm::owners::owner::members;
use crate::rcm::turn::Turn;

/// Returns the nodes to which the owner of a group may not hand it over.
pub(crate) fn barred(turn: &Turn<'_, '_>, group: GroupId) -> NodeSet {
    let facts = turn.middle();
    let release = facts.settings.generation;
    if !release.has(Feature::AsynchronousCopyBarsMoves) {
        return NodeSet::EMPTY;
    }
    let owner = facts.objects.groups.get(&group).map(|row| row.owner);
    let Some(owner) = owner.filter(|owner| members(turn).contains(*owner)) else {
        return NodeSet::EMPTY;
    };
    turn.model
        .of_group(group)
        .filter_map(|(_, resource)| resource.parameters.disk())
        .map(|disk| disks::destination(&facts.hive, disk))
        .filter(|destination| !destination.contains(owner))
        .fold(NodeSet::EMPTY, NodeSet::union)
}
