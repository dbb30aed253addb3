//! Preemption: a group of a lower priority makes room for one that lacks resources (2012 and
//! later).
//!
//! Facts: reference section 3 (Priority, MinimumPreemptorPriority, MinimumNeverPreemptPriority,
//! bits 2 and 8 of StatusInformation) and section 9 (event 1251). A group lacks resources when
//! Online of one of its resources fails with an out-of-resources error. The choice of the victim is
//! unsourced: here it is the group of the lowest priority on the same node, one at a time, the
//! latest arrival first. The victim moves to another node if there is one, or else waits until the
//! preempting group is gone.
//!
//! Settling a group means starting and stopping its resources to match what is wanted; each changed
//! group is settled before the current call ends.

use base::{Feature, GroupId, ResourceId, Timestamp, code};

use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::groups::hold::Hold;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::room::propose_no_room;
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The errors which mean that the node lacks the memory or other system resources.
const LACKING: [u32; 4] = [
    code::NOT_ENOUGH_MEMORY,
    code::OUT_OF_MEMORY,
    code::NO_SYSTEM_RESOURCES,
    code::COMMITMENT_LIMIT,
];

/// Returns whether an error of Online means that the node lacks system resources.
#[must_use]
pub fn is_out_of_resources(code: u32) -> bool {
    LACKING.contains(&code)
}

/// The state of a group that cannot start for lack of system resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lacking {
    /// The resource that could not come online.
    pub resource: ResourceId,
    /// The group that is preempted to make room; with `None` this group waits for room.
    pub from: Option<GroupId>,
    /// When Online failed.
    pub since: Timestamp,
    /// Whether this node has stopped waiting for the update which records that the node has no room
    /// for the group.
    pub told: bool,
}

impl Supervisor {
    /// Returns the group that has preempted the group `id`, as long as the preempting group is on
    /// this node and needs the room.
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

    /// Retries the resource that lacked system resources, once there may be room.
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

    /// Moves a preempted group to another node once it is offline, and wakes the preempting group.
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
        self.groups.move_if_possible(turn, id);
    }
}

impl Resources {
    /// Handles an Online that failed for lack of system resources: preempts a group of a lower
    /// priority, or lets the resource's group wait for room. Returns false for other errors, and
    /// before 2012.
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
        self.abort(turn, groups, id);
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

    /// Returns the group to preempt for `group`, if any may be preempted.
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
    /// Marks for settling the groups that `by` has preempted, after `by` has left this node.
    pub(crate) fn wake_preempted(&mut self, by: GroupId) {
        self.wake_contended(|group| group.preempted_by == Some(by));
    }
}
