//! Holds, which keep a wanted group from starting: its cold-start setting, anti-affinity with a
//! group on the same node, preemption, and provider groups that have to start first.
//!
//! Facts: reference section 3 (ColdStartSetting, ClusterEnforcedAntiAffinity,
//! GroupDependencyTimeout, the bits of StatusInformation). Only preemption takes a running group
//! offline.
//!
//! Settling a group means starting and stopping its resources to match what is wanted; each changed
//! group is settled before the current call ends. The object table is the cluster's replicated
//! record of owners and states.

use std::collections::BTreeSet;

use base::{Feature, GroupId, GroupState, Notice, ResourceState, StateChangeCause};

use super::group::{Group, Timer};
use super::persist;
use crate::rcm::groups::Groups;
use crate::rcm::groups::subnet::shown_state;
use crate::rcm::model::{ColdStart, Model};
use crate::rcm::owners::queue;
use crate::rcm::report::Then;
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The reason why a group does not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// The group's ColdStartSetting keeps it offline, until an administrator brings it online.
    ColdStart,
    /// A group of the same anti-affinity class runs on this node, and anti-affinity is enforced.
    AntiAffinity { with: GroupId },
    /// The group `by`, which has a higher priority, has preempted it.
    Preempted { by: GroupId },
    /// The group `on` has to be online first.
    Dependency { on: GroupId },
}

/// Returns whether the hold is caused by another group on the same node.
fn is_by_others(hold: Option<Hold>) -> bool {
    matches!(
        hold,
        Some(Hold::AntiAffinity { .. } | Hold::Preempted { .. })
    )
}

impl Supervisor {
    /// Updates a group's hold, and logs it when it changes.
    pub(crate) fn update_hold(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let hold = self.hold(turn, id);
        let Some(group) = self.groups.records.get_mut(&id) else {
            return;
        };
        if group.hold == hold {
            return;
        }
        group.hold = hold;
        if is_by_others(hold) {
            self.groups.contended.insert(id);
        }
        match hold {
            Some(Hold::AntiAffinity { with }) => {
                turn.notice(Notice::AntiAffinityConflict { group: id, with });
            }
            Some(Hold::Dependency { on }) => turn.notice(Notice::GroupWaits { group: id, on }),
            Some(Hold::Preempted { by }) => turn.notice(Notice::GroupPreempted { group: id, by }),
            Some(Hold::ColdStart) | None => {}
        }
    }

    fn hold(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) -> Option<Hold> {
        let preemptor = self.preemptor(id);
        let group = self.groups.records.get(&id)?;
        if !group.runs() {
            return None;
        }
        if let Some(by) = preemptor {
            return Some(Hold::Preempted { by });
        }
        if self.resources.is_active(group) {
            return None;
        }
        if group.cold {
            return Some(Hold::ColdStart);
        }
        self.conflict(turn.model, id)
            .map(|with| Hold::AntiAffinity { with })
            .or_else(|| self.groups.waits_for_volume(turn, id))
            .or_else(|| self.groups.waits_for(turn, id))
    }

    /// Returns another group on this node that excludes the group `id` by enforced anti-affinity.
    /// That other group is active already, or comes earlier in the start order.
    fn conflict(&self, model: &Model, id: GroupId) -> Option<GroupId> {
        let beside = self
            .groups
            .records
            .get(&id)
            .is_some_and(|it| it.arrival.beside);
        if !model.cluster.enforced_anti_affinity || beside {
            return None;
        }
        let first = |other: GroupId, group: &Group| {
            let ahead = model.start_order(other) < model.start_order(id);
            let wanted = group.order.iter().any(|it| {
                let record = self.resources.records.get(it);
                record.is_some_and(|record| record.wanted)
            });
            group.runs()
                && (self.resources.is_active(group) || (ahead && wanted && group.hold.is_none()))
        };
        self.groups
            .records
            .iter()
            .filter(|(other, _)| model.avoid_each_other(id, **other))
            .find(|(other, group)| first(**other, group))
            .map(|(other, _)| *other)
    }

    /// Returns the bits of a group's StatusInformation that its owner knows (reference section 3):
    /// 1 locked, 2 preempted, 4 queued for move, 8 lacking resources, 0x10 waiting to start, 0x40
    /// anti-affinity conflict, 0x80 network failure (2012 R2 and later), 0x1000 waiting for
    /// provider groups.
    pub(crate) fn group_status(&self, turn: &Turn<'_, '_>, id: GroupId) -> u32 {
        let locked = turn.model.groups.get(&id).is_some_and(|it| it.locked);
        let hold = self.groups.records.get(&id).and_then(|group| group.hold);
        let held = match hold {
            None => 0,
            Some(Hold::Preempted { .. }) => 0x2,
            Some(Hold::ColdStart) => 0x10,
            Some(Hold::AntiAffinity { .. }) => 0x40,
            Some(Hold::Dependency { .. }) => 0x1000,
        };
        let group = self.groups.records.get(&id);
        let queued = queue::queued(turn, id).is_some();
        let lacking = group.is_some_and(|group| group.lacking.is_some());
        let reports = turn
            .middle()
            .settings
            .generation
            .has(Feature::NetworkHealth);
        let mut resources = turn.model.of_group(id);
        let unplugged = reports
            && resources.any(|(it, _)| self.resources.networks.interface_is_down(turn.model, it));
        u32::from(locked)
            | u32::from(queued) << 2
            | u32::from(lacking) << 3
            | u32::from(unplugged) << 7
            | held
    }

    /// Moves the groups that anti-affinity or preemption keeps offline here to other nodes.
    pub(crate) fn spread_conflicts(&mut self, turn: &mut Turn<'_, '_>) {
        let held = |(id, group): (&GroupId, &Group)| {
            let conflict = is_by_others(group.hold);
            let settled = !self.resources.is_active(group);
            (conflict && settled && group.runs()).then_some(*id)
        };
        let groups: Vec<GroupId> = self.groups.records.iter().filter_map(held).collect();
        for id in groups {
            self.groups.move_if_possible(turn, id);
        }
    }
}

impl Resources {
    /// Returns whether any resource of the group is online or pending.
    pub(crate) fn is_active(&self, group: &Group) -> bool {
        let idle = |state| matches!(state, ResourceState::Offline | ResourceState::Failed);
        group.order.iter().any(|id| !idle(self.state_of(*id)))
    }
}

impl Groups {
    /// Returns a hold if the shared volume of the group's virtual machine is not online.
    fn waits_for_volume(&self, turn: &Turn<'_, '_>, id: GroupId) -> Option<Hold> {
        let (volume, on) = self.volumes.volume_of(turn.model, id)?;
        let is_online = turn.reported_state(volume) == ResourceState::Online;
        (!is_online).then_some(Hold::Dependency { on })
    }

    /// Returns a hold while a provider group is not online or its delay has not passed, at most
    /// until GroupDependencyTimeout.
    fn waits_for(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) -> Option<Hold> {
        let settings = turn.model.groups.get(&id)?;
        let group = self.records.get_mut(&id)?;
        let until = group.since + turn.model.cluster.group_dependency_timeout;
        if group.started || turn.now() >= until {
            return None;
        }
        let missing = settings
            .after
            .iter()
            .find(|it| !is_group_online(turn, it.group))
            .map(|it| it.group);
        let delayed = settings.after.iter().max_by_key(|it| it.delay).copied();
        match (missing, delayed) {
            (Some(on), _) => {
                group.providers_since = None;
                self.set_timer(turn, id, Timer::Dependencies, until);
                Some(Hold::Dependency { on })
            }
            (None, Some(last)) => {
                let start = *group.providers_since.get_or_insert(turn.now()) + last.delay;
                let waits = turn.now() < start;
                if waits {
                    self.set_timer(turn, id, Timer::Dependencies, start);
                }
                waits.then_some(Hold::Dependency { on: last.group })
            }
            (None, None) => None,
        }
    }

    /// Marks the groups that wait for one of `providers` for settling.
    pub(crate) fn wake_dependents(&mut self, model: &Model, providers: &BTreeSet<GroupId>) {
        if providers.is_disjoint(&self.providers) {
            return;
        }
        let waits = |id: &GroupId| {
            let after = model.groups.get(id).into_iter().flat_map(|it| &it.after);
            let hold = self.records.get(id).and_then(|group| group.hold);
            matches!(hold, Some(Hold::Dependency { on }) if providers.contains(&on))
                || after.map(|it| it.group).any(|it| providers.contains(&it))
        };
        let waiting: Vec<GroupId> = self.records.keys().copied().filter(waits).collect();
        self.unsettled.extend(waiting);
    }

    /// Notes which groups others may have to wait for.
    pub(crate) fn read_providers(&mut self, model: &Model) {
        let named = model.groups.values().flat_map(|it| &it.after);
        let volumes = model.resources.values();
        let volumes = volumes.filter(|it| it.parameters.shared_disk().is_some());
        self.providers = (named.map(|it| it.group))
            .chain(volumes.map(|it| it.group))
            .collect();
    }

    /// Applies the ColdStartSetting of a group that this node has just taken.
    pub(crate) fn note_cold_start(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let setting = turn.model.groups.get(&id).map(|it| it.cold_start);
        let Some(group) = self.records.get_mut(&id) else {
            return;
        };
        let cold = group.arrived == StateChangeCause::Unknown;
        match setting {
            None | Some(ColdStart::Always) => {}
            Some(ColdStart::DoNotStart) => group.cold = true,
            Some(ColdStart::Allowed) => {
                group.cold = cold;
                if cold && self.ownership.owner(id) == Some(turn.me()) {
                    let change = persist::cold_start(id, ColdStart::DoNotStart);
                    turn.report.push(vec![change], Then::Nothing);
                }
            }
        }
    }

    /// Marks the groups that other groups keep offline for settling, after a group has changed its
    /// state or left.
    pub(crate) fn wake_conflicts(&mut self) {
        self.wake_contended(|group| is_by_others(group.hold) || group.lacking.is_some());
    }

    /// Marks for settling the groups that `wanted` selects, among those that other groups or a lack
    /// of system resources have kept offline here.
    pub(crate) fn wake_contended(&mut self, wanted: impl Fn(&Group) -> bool) {
        let is_wanted = |id: &&GroupId| self.records.get(id).is_some_and(&wanted);
        self.unsettled
            .extend(self.contended.iter().filter(is_wanted));
    }
}

/// Returns whether the object table shows a group online.
fn is_group_online(turn: &Turn<'_, '_>, id: GroupId) -> bool {
    shown_state(turn, id) == GroupState::Online
}
