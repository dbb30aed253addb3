//! Finds in a run's log the long waits of whole groups: for an owner, for a lost owner to stop, and
//! for other groups.

use std::collections::{BTreeMap, BTreeSet};

use base::{Feature, GroupId, NodeId, Notice, PlacementRule, ResourceState, Timestamp};
use lab_backend::log::WorldEvent;
use lab_backend::lookup::disk_of;
use lab_plan::Plan;
use top::api::{AdminCommand, Object};
use top::rcm::model::{CORE_GROUP, Failback, GroupSettings};

use super::Ending::{Early, Expired};
use super::{Ending, Key, Slot, Timers, reasons};
use crate::story::subjects::Subject;

/// The property of a group that overrides ResiliencyDefaultPeriod, unless it is 0.
const OWN_PERIOD: &str = "ResiliencyPeriod";

#[derive(Debug, Default)]
pub(super) struct Groups {
    /// The groups that have had an owner. These, and the groups of the lab file, exist when a
    /// cluster forms.
    placed: BTreeSet<GroupId>,
    /// The groups whose ResiliencyPeriod an administrator has set.
    with_own_period: BTreeSet<GroupId>,
    /// When each node last joined.
    joined: BTreeMap<NodeId, Timestamp>,
}

/// Returns the key of a wait that outlasts any one node's cluster service.
fn cluster_wide_key(slot: Slot, group: GroupId) -> Key {
    (None, slot, Subject::Group(group))
}

impl Groups {
    pub(super) fn note_world_event(&mut self, event: &WorldEvent) {
        if let WorldEvent::Asked(_, AdminCommand::SetProperty { object, name, .. }) = event
            && let Object::Group { group } = object
            && name.eq_ignore_ascii_case(OWN_PERIOD)
        {
            self.with_own_period.insert(*group);
        }
    }

    pub(super) fn note_notice(
        &mut self,
        timers: &mut Timers,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) {
        match *notice {
            Notice::Joined { formed } => {
                self.joined.insert(node, timers.now);
                if formed && plan.generation.has(Feature::DefaultOwner) {
                    self.await_owners(timers, plan);
                }
            }
            Notice::GroupUnmonitored { group }
                if !timers.has(cluster_wide_key(Slot::Isolation, group)) =>
            {
                let own = plan.hive.dword(&GroupSettings::key(group), OWN_PERIOD);
                let has_own =
                    own.is_some_and(|it| it != 0) || self.with_own_period.contains(&group);
                let reason = match has_own {
                    true => reasons::ISOLATED.by(OWN_PERIOD),
                    false => reasons::ISOLATED,
                };
                timers.begin(cluster_wide_key(Slot::Isolation, group), reason);
            }
            Notice::GroupMonitored { group } => {
                let key = cluster_wide_key(Slot::Isolation, group);
                let since = timers.begun.get(&key).map(|it| it.since);
                // A node that has joined since is taken to be the isolated host.
                let is_back = self.joined.values().any(|it| Some(*it) > since);
                timers.end(key, Ending::expired_if(!is_back));
            }
            Notice::OwnerChosen {
                group,
                node: home,
                ref placement,
            } if placement.rule == PlacementRule::Failback => {
                let failback = plan.model.groups.get(&group).map(|it| it.failback);
                let joined = self.joined.get(&home);
                if let (Some(Failback::Window { .. }), Some(joined)) = (failback, joined) {
                    let span = timers.now.since(*joined);
                    timers.add(Subject::Group(group), reasons::FAILBACK, Expired, span);
                }
            }
            Notice::GroupMoved { group, .. } | Notice::NoOwnerAvailable { group } => {
                self.placed.insert(group);
                let delay = plan.model.group_wait_delay(&plan.defaults);
                timers.end_by(cluster_wide_key(Slot::Placement, group), delay);
            }
            _ => {}
        }
        note_owner_notice(timers, node, notice, plan);
    }

    /// Begins each existing group's wait for its preferred owner, when the cluster forms.
    fn await_owners(&self, timers: &mut Timers, plan: &Plan) {
        for &group in plan.model.groups.keys().filter(|it| **it != CORE_GROUP) {
            let is_initial = plan.hive.text(&GroupSettings::key(group), "Name").is_some();
            let key = cluster_wide_key(Slot::Placement, group);
            if (is_initial || self.placed.contains(&group)) && !timers.has(key) {
                timers.begin(key, reasons::PREFERRED);
            }
        }
    }
}

/// Tracks the waits of a group that has an owner.
fn note_owner_notice(timers: &mut Timers, node: NodeId, notice: &Notice, plan: &Plan) {
    let here = |slot, group| (Some(node), slot, Subject::Group(group));
    match *notice {
        Notice::LostOwnerAwaited { group, span, .. } => {
            let due = Some(timers.now + span);
            timers.begin_until(here(Slot::LostOwner, group), reasons::LOST_OWNER, due);
        }
        Notice::GroupWaits { group, on } if !timers.has(here(Slot::Provider, group)) => {
            let after = plan.model.groups.get(&group).map(|it| &it.after);
            let reason = match after.into_iter().flatten().find(|it| it.group == on) {
                Some(it) if it.delay.is_zero() => reasons::PROVIDER,
                Some(_) => reasons::PROVIDER.by("their delay, or GroupDependencyTimeout"),
                None => reasons::VOLUME,
            };
            timers.begin(here(Slot::Provider, group), reason);
        }
        Notice::ResourceState {
            resource,
            to: ResourceState::OnlinePending,
            ..
        } => {
            let Some(group) = plan.model.resources.get(&resource).map(|it| it.group) else {
                return;
            };
            let timeout = plan.model.cluster.group_dependency_timeout;
            timers.end_by(here(Slot::Provider, group), timeout);
            // End the wait for the lost owner too: that node may have announced that it has
            // stopped, which shortens the wait. What a disk fences starts without that wait, so
            // only in a group without disks does a start show that it is over.
            let mut resources = plan.model.of_group(group);
            if !resources.any(|(id, _)| disk_of(plan, id).is_some()) {
                timers.end(here(Slot::LostOwner, group), Early);
            }
        }
        // The wait for room shares the slot of providers, because both end when a resource starts.
        Notice::GroupPreempted { group, .. } => {
            timers.begin(here(Slot::Provider, group), reasons::ROOM);
        }
        Notice::MoveQueued { group, .. } if !timers.has(cluster_wide_key(Slot::Queue, group)) => {
            timers.begin(cluster_wide_key(Slot::Queue, group), reasons::QUEUE);
        }
        Notice::QueuedMoveFailed { group } => {
            timers.end(cluster_wide_key(Slot::Queue, group), Early);
        }
        Notice::GroupMoved {
            group, from, to, ..
        } => {
            timers.end(cluster_wide_key(Slot::Queue, group), Early);
            for slot in [Slot::LostOwner, Slot::Provider] {
                if from.is_some_and(|it| it != to) {
                    timers.end((from, slot, Subject::Group(group)), Early);
                }
            }
        }
        _ => {}
    }
}
