//! Groups of virtual machines whose owner is lost and may come back (2016 and later).
//!
//! Facts: reference section 6.3 (an isolated node goes on running its virtual machines, which
//! nobody monitors; error numbers), section 3 (bit 0x100 of a group's StatusInformation), section 9
//! (events 1681 and 1682).

use std::collections::BTreeSet;

use base::{GroupId, NodeId, NodeStanding, Notice, ResourceId, Timestamp};
use middle::resilience::{longest_period, period_of};

use crate::api::code;
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::commands::Refusal;
use crate::rcm::turn::Turn;

/// Bit of a group's StatusInformation: nobody monitors it.
pub(crate) const UNMONITORED: u32 = 0x100;
/// Bit of a resource's StatusInformation for the same.
pub(crate) const RESOURCE_UNMONITORED: u32 = 0x40;

impl Groups {
    /// Says which groups nobody monitors now, and which are monitored again or have failed over.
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

/// Until when a group of virtual machines is left to its lost owner, if it is.
pub(crate) fn isolated_until(turn: &Turn<'_, '_>, group: GroupId) -> Option<Timestamp> {
    let facts = turn.middle();
    let owner = facts.objects.groups.get(&group)?.owner;
    // The node is isolated for as long as the last of its groups waits for it.
    let last = facts.isolated.get(&owner).copied()?;
    let early = longest_period(facts, owner).saturating_sub(period_of(facts, group));
    let until = last - early;
    let quarantined = facts.objects.standing(owner) == NodeStanding::Quarantined;
    (!quarantined && is_of_machines(turn.model, group)).then_some(until)
}

pub(super) fn is_of_machines(model: &Model, group: GroupId) -> bool {
    let mut resources = model.of_group(group);
    resources.any(|(_, settings)| settings.kind().is_machine())
}

/// Whether a group's virtual machines run on an isolated node.
pub(crate) fn is_unmonitored(turn: &Turn<'_, '_>, group: GroupId) -> bool {
    let objects = &turn.middle().objects;
    let owner = objects.groups.get(&group).map(|row| row.owner);
    let isolated = owner.is_some_and(|it| objects.standing(it) == NodeStanding::Isolated);
    isolated && is_of_machines(turn.model, group)
}

/// Whether a resource belongs to such a group.
pub(crate) fn is_resource_unmonitored(turn: &Turn<'_, '_>, resource: ResourceId) -> bool {
    let settings = turn.model.resources.get(&resource);
    settings.is_some_and(|it| is_unmonitored(turn, it.group))
}

/// Why nothing can be asked of a group that nobody monitors.
pub(crate) fn unmonitored_refusal(model: &Model, group: GroupId) -> Refusal {
    let group = model.group_name(group);
    let reason = format!("the node that runs group {group} is isolated; wait or move nothing");
    Refusal(code::RESOURCE_NOT_MONITORED, reason)
}

/// Why a node that is no member cannot be asked.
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
