//! Groups of virtual machines whose owner is lost and may come back (2016 and later).
//!
//! Facts: reference section 6.3 (an isolated node goes on running its virtual machines, which
//! nobody monitors; error numbers), section 3 (bit 0x100 of a group's StatusInformation), section 9
//! (events 1681 and 1682).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, NodeId, NodeStanding, Notice, ResourceId, Timestamp};
use middle::resilience::{longest_period, period_of};

use crate::api::code;
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::commands::Refusal;
use crate::rcm::turn::Turn;

/// The Unmonitored bit of a group's StatusInformation.
pub(crate) const UNMONITORED: u32 = 0x100;
/// The Unmonitored bit of a resource's StatusInformation.
pub(crate) const RESOURCE_UNMONITORED: u32 = 0x40;

impl Groups {
    /// Logs the groups that have become unmonitored, and those that are monitored again or have
    /// failed over.
    pub(crate) fn log_unmonitored(&mut self, turn: &mut Turn<'_, '_>) {
        let groups = turn.model.groups.keys().copied();
        let now: BTreeSet<GroupId> = groups.filter(|id| is_unmonitored(turn, *id)).collect();
        let before = self.ownership.set_unmonitored(now.clone());
        for group in before.difference(&now) {
            turn.notice(Notice::GroupMonitored { group: *group });
        }
        for group in now.difference(&before) {
            turn.notice(Notice::GroupUnmonitored { group: *group });
        }
    }
}

/// The end and the length of each node's isolation. They are looked up once for many groups,
/// because finding the length takes a pass over all groups.
pub(crate) struct Isolations(BTreeMap<NodeId, (Timestamp, Duration)>);

impl Isolations {
    pub(crate) fn of(turn: &Turn<'_, '_>) -> Self {
        let facts = turn.middle();
        let isolated = facts.isolated.iter();
        let ends = isolated.map(|(&node, &last)| (node, (last, longest_period(facts, node))));
        Self(ends.collect())
    }

    /// Returns until when a group of virtual machines stays with its isolated owner; `None` if the
    /// group does not stay.
    pub(crate) fn until(&self, turn: &Turn<'_, '_>, group: GroupId) -> Option<Timestamp> {
        let facts = turn.middle();
        let owner = facts.objects.groups.get(&group)?.owner;
        // The node's isolation lasts as long as the longest resiliency period of its groups, so a
        // group with a shorter period leaves earlier by the difference.
        let (last, longest) = *self.0.get(&owner)?;
        let until = last - longest.saturating_sub(period_of(facts, group));
        let quarantined = facts.objects.standing(owner) == NodeStanding::Quarantined;
        (!quarantined && is_of_machines(turn.model, group)).then_some(until)
    }
}

pub(super) fn is_of_machines(model: &Model, group: GroupId) -> bool {
    let mut resources = model.of_group(group);
    resources.any(|(_, settings)| settings.kind().is_machine())
}

/// Returns whether a group's virtual machines run on an isolated node.
pub(crate) fn is_unmonitored(turn: &Turn<'_, '_>, group: GroupId) -> bool {
    let objects = &turn.middle().objects;
    let owner = objects.groups.get(&group).map(|row| row.owner);
    let isolated = owner.is_some_and(|it| objects.standing(it) == NodeStanding::Isolated);
    isolated && is_of_machines(turn.model, group)
}

/// Returns whether a resource belongs to an unmonitored group.
pub(crate) fn is_resource_unmonitored(turn: &Turn<'_, '_>, resource: ResourceId) -> bool {
    let settings = turn.model.resources.get(&resource);
    settings.is_some_and(|it| is_unmonitored(turn, it.group))
}

/// Returns the refusal of a command for an unmonitored group.
pub(crate) fn unmonitored_refusal(model: &Model, group: GroupId) -> Refusal {
    let group = model.group_name(group);
    let reason = format!("the node that runs group {group} is isolated; wait or move nothing");
    Refusal(code::RESOURCE_NOT_MONITORED, reason)
}

/// Returns the refusal of a command for a node that is not a member.
pub(crate) fn absent(turn: &Turn<'_, '_>, node: NodeId) -> Refusal {
    let facts = turn.middle();
    let name = facts.settings.node_name(node);
    match facts.objects.standing(node) {
        NodeStanding::Normal => Refusal(code::NODE_DOWN, format!("{name} is down")),
        NodeStanding::Isolated => {
            let reason =
                format!("{name} is isolated: lost, and its virtual machines are left to it");
            Refusal(code::NODE_ISOLATED, reason)
        }
        NodeStanding::Quarantined => {
            let reason = format!(
                "{name} is quarantined: start its service with clear-quarantine to let it in"
            );
            Refusal(code::NODE_QUARANTINED, reason)
        }
    }
}
