//! Preemption: a group of a lower priority makes room for one that lacks resources (2012 and
//! later).
//!
//! Facts: reference section 3 (Priority, MinimumPreemptorPriority, MinimumNeverPreemptPriority,
//! bits 2 and 8 of StatusInformation) and section 9 (event 1251). A group lacks resources when
//! Online of one of its resources says so by its error code. Who makes room is unsourced: here the
//! group of the lowest priority on the same node, one at a time, the one that came last first. It
//! goes to another node if there is one, else it waits until the other group is gone.

use base::{Feature, GroupId, ResourceId, StateChangeCause, Timestamp, code};

use super::placement::Reason;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::groups::hold::Hold;
use crate::rcm::model::CORE_GROUP;
use crate::rcm::model::Model;
use crate::rcm::owners::room::propose_no_room;
use crate::rcm::resources::Resources;
use crate::rcm::resources::state::Cause;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The node has no room for the resource.
const LACKING: [u32; 4] = [
    code::NOT_ENOUGH_MEMORY,
    code::OUT_OF_MEMORY,
    code::NO_SYSTEM_RESOURCES,
    code::COMMITMENT_LIMIT,
];

/// Whether an error number of Online says that there is no room.
pub(crate) fn is_out_of_resources(code: u32) -> bool {
    LACKING.contains(&code)
}

/// What a group lacks resources for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lacking {
    /// The resource that could not come online.
    pub resource: ResourceId,
    /// The group that makes room; without one it waits until there is some.
    pub from: Option<GroupId>,
    /// When the group first lacked them.
    pub since: Timestamp,
    /// All members know that there was no room here.
    pub told: bool,
}

impl Supervisor {
    /// Whoever a group makes room for, as long as that one is here and wants it.
    pub(crate) fn preemptor(&mut self, id: GroupId) -> Option<GroupId> {
        let by = self.groups.records.get(&id)?.preempted_by?;
        let stays = self.groups.records.get(&by).is_some_and(|other| {
            other.runs() && (other.lacking.is_some() || self.resources.is_active(other))
        });
        if !stays && let Some(group) = self.groups.records.get_mut(&id) {
            group.preempted_by = None;
        }
        stays.then_some(by)
    }

    /// Tries again what a group lacked resources for, once room was made.
    pub(crate) fn retry_if_room(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(lacking) = self.groups.records.get(&id).and_then(|it| it.lacking) else {
            return;
        };
        let resource = lacking.resource;
        let wanted = self
            .resources
            .records
            .get(&resource)
            .is_some_and(|it| it.wanted && it.held);
        let made = match lacking.from {
            Some(from) => self.is_group_down(from),
            None => self.groups.may_retry_here(turn, id, lacking),
        };
        if wanted && !made {
            return;
        }
        if let Some(group) = self.groups.records.get_mut(&id) {
            group.lacking = None;
        }
        if let Some(record) = self.resources.records.get_mut(&resource) {
            record.held = false;
        }
    }

    /// A group that made room goes where there is some.
    pub(crate) fn send_preempted(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(by) = self
            .groups
            .records
            .get(&id)
            .and_then(|group| match group.hold {
                Some(Hold::Preempted { by }) if group.runs() => Some(by),
                _ => None,
            })
        else {
            return;
        };
        if !self.groups.open || !self.is_group_down(id) {
            return;
        }
        self.groups.unsettled.insert(by);
        let owner = turn.me();
        if let Some(to) = self.groups.choose(turn, id, Reason::BestPossible { owner }) {
            self.groups.leave(id, Some(to), StateChangeCause::Move);
        }
    }
}

impl Resources {
    /// Has a group of a lower priority make room for a resource whose Online failed for want of
    /// resources, or has its group wait for room; false when that was not the reason.
    pub(crate) fn make_room(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        code: u32,
    ) -> bool {
        let preempts = turn.middle().settings.generation.has(Feature::Priorities);
        let group = self.records.get(&id).map(|record| record.group);
        let Some(group) = group.filter(|_| preempts && is_out_of_resources(code)) else {
            return false;
        };
        let from = self.victim(turn.model, groups, group);
        self.transition(turn, groups, id, Cause::OfflineBegun);
        self.terminate(turn, groups, id);
        if let Some(record) = self.records.get_mut(&id) {
            record.held = true;
        }
        if let Some(record) = groups.records.get_mut(&group) {
            record.lacking = Some(Lacking {
                resource: id,
                from,
                since: turn.now(),
                told: false,
            });
        }
        match from.and_then(|victim| groups.records.get_mut(&victim)) {
            Some(record) => record.preempted_by = Some(group),
            None => propose_no_room(turn, group),
        }
        groups.contended.extend(from.into_iter().chain([group]));
        groups.unsettled.extend(from.into_iter().chain([group]));
        true
    }

    /// The group that makes room for another one, if any may.
    fn victim(&self, model: &Model, groups: &Groups, group: GroupId) -> Option<GroupId> {
        let priority = |id: &GroupId| {
            let settings = model.groups.get(id);
            settings.map_or(u32::MAX, |settings| settings.priority.number())
        };
        let cluster = &model.cluster;
        let own = priority(&group);
        if own < cluster.minimum_preemptor_priority {
            return None;
        }
        let may = |(id, record): &(&GroupId, &Group)| {
            let lower = priority(id) < own && priority(id) < cluster.minimum_never_preempt_priority;
            **id != CORE_GROUP
                && lower
                && record.runs()
                && record.preempted_by.is_none()
                && self.is_active(record)
        };
        let candidates = groups.records.iter().filter(may);
        let order = |(id, record): &(&GroupId, &Group)| {
            (priority(id), std::cmp::Reverse(record.since), **id)
        };
        candidates.min_by_key(order).map(|(id, _)| *id)
    }
}

impl Groups {
    /// A group is gone: those that made room for it look again.
    pub(crate) fn wake_preempted(&mut self, by: GroupId) {
        self.wake_contended(|group| group.preempted_by == Some(by));
    }
}
