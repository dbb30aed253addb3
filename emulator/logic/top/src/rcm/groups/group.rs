//! The record of a group that this node owns, and the starting and stopping of its resources in
//! dependency order.
//!
//! Facts: RCM-10, RCM-11, reference section 3.2: providers online first, dependents offline first,
//! an OR list holds while one of its providers is online; section 1.2: dependents of a failed
//! resource go offline and come back with it.
//!
//! At the end of every call, each changed group is *settled*: every resource that may start or stop
//! does so. A resource is *ready* while its group may run here, it is wanted and not held back by a
//! failure, and every item of its dependencies has a ready provider that is online.

use std::collections::BTreeSet;

use base::{
    GroupId, GroupState, NodeId, Notice, ResourceId, ResourceState, StateChangeCause, Timers,
    Timestamp,
};

use super::hold::Hold;
use crate::api::MoveRules;
use crate::rcm::deadlines::Due;
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::owners::arrival::Arrival;
use crate::rcm::owners::migration::Migrating;
use crate::rcm::owners::preempt::Lacking;
use crate::rcm::resources::Resources;
use crate::rcm::resources::resource::Resource;
use crate::rcm::resources::state::Cause;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

base::timers! {
    /// Timers of a group.
    pub(crate) enum Timer {
        /// The group's previous owner, which left the cluster, has certainly stopped the group.
        LostOwner,
        /// A failback window opens.
        Failback,
        /// The delay after the provider groups came online, or the timeout of the wait for them, is
        /// over. Also wakes a group that waits for free system resources.
        Dependencies,
        /// A migration has finished copying memory, or its resource has not answered in time.
        Migration,
        /// The shared volume of its guest has been at another site for a while.
        FollowVolume,
    }
}

/// A group's move away from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Leaving {
    /// The target; `None` if the group only goes offline because the service stops.
    pub to: Option<NodeId>,
    /// Why it leaves, as the event log reports it.
    pub cause: StateChangeCause,
    /// The flags of the move.
    pub rules: MoveRules,
    /// Whether the update that names the new owner was proposed, and has not failed.
    pub proposed: bool,
}

/// A group that this node owns, or has just lost and is still terminating.
#[derive(Clone, Debug)]
pub(crate) struct Group {
    /// Its resources, providers first.
    pub order: Vec<ResourceId>,
    /// Why the group came to this node.
    pub arrived: StateChangeCause,
    /// The flags of the move that brought it here.
    pub arrival: Arrival,
    /// Its move away from this node, if one is under way.
    pub leaving: Option<Leaving>,
    /// The migration of its virtual machine, while that still runs here.
    pub migration: Option<Migrating>,
    /// The group's queued move has failed, and the update that takes the move off the queue is not
    /// yet applied.
    pub is_unqueuing: bool,
    /// Another node owns it: its resources are terminated, then the record is removed.
    pub foreign: bool,
    /// A resource has used up its restarts; the group fails over as soon as the view is open
    /// (agreed on, and with quorum).
    pub failover_wanted: bool,
    /// Whether a node outside the view may still run the group, so that it must wait; see
    /// `owners::fence`.
    pub awaits_lost_owner: bool,
    /// When it came here, or began to wait for its provider groups again.
    pub since: Timestamp,
    /// One of its resources has been started here.
    pub started: bool,
    /// Its ColdStartSetting keeps it offline until an administrator brings it online.
    pub cold: bool,
    /// The reason why it does not start although it is wanted.
    pub hold: Option<Hold>,
    /// Set while one of its resources cannot start for lack of system resources.
    pub lacking: Option<Lacking>,
    /// The group that has preempted this one.
    pub preempted_by: Option<GroupId>,
    /// Since when all its provider groups are online.
    pub providers_since: Option<Timestamp>,
    /// The group state that was last logged.
    pub state: GroupState,
    pub timers: Timers<Timer, { Timer::COUNT }>,
    /// The time of its entry in the deadline index.
    pub armed: Timestamp,
}

impl Group {
    pub(crate) fn new(model: &Model, group: GroupId, arrived: StateChangeCause) -> Self {
        Self {
            order: model.providers_first(group).unwrap_or_default(),
            arrived,
            arrival: Arrival::default(),
            leaving: None,
            migration: None,
            is_unqueuing: false,
            foreign: false,
            failover_wanted: false,
            awaits_lost_owner: false,
            since: Timestamp::ZERO,
            started: false,
            cold: false,
            hold: None,
            lacking: None,
            preempted_by: None,
            providers_since: None,
            state: GroupState::Offline,
            timers: Timers::default(),
            armed: Timestamp::NEVER,
        }
    }

    /// Returns the cause to log for the state changes of its resources.
    pub(crate) fn cause(&self) -> StateChangeCause {
        self.leaving.map_or(self.arrived, |leaving| leaving.cause)
    }

    /// Returns whether its resources may run here.
    pub(crate) fn runs(&self) -> bool {
        self.leaving.is_none() && !self.foreign
    }

    /// Returns whether no move or migration of the group is under way.
    pub(crate) fn stays(&self) -> bool {
        self.runs() && self.migration.is_none()
    }

    pub(crate) fn set(&mut self, timer: Timer, at: Timestamp) {
        self.timers.set(timer, at);
    }

    /// Removes and returns the earliest timer that is due.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<Timer> {
        self.timers.pop_due(now)
    }
}

impl Supervisor {
    /// Handles the timers of a group that have expired.
    pub(crate) fn group_due(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let now = turn.now();
        while let Some(timer) = self
            .groups
            .records
            .get_mut(&id)
            .and_then(|g| g.pop_due(now))
        {
            match timer {
                Timer::LostOwner => self.groups.lost_owner_stopped(turn, id),
                Timer::Failback => self.failback_due(turn, id),
                Timer::FollowVolume => self.follow_volume(turn, id),
                Timer::Migration => self.migration_due(turn, id),
                Timer::Dependencies => {
                    self.groups.unsettled.insert(id);
                }
            }
        }
        self.groups.arm_group(turn, id);
    }

    /// Settles every changed group, in start order, until no more changes follow.
    pub(crate) fn settle(&mut self, turn: &mut Turn<'_, '_>) {
        if !self.groups.unsettled.is_empty() {
            self.resources.networks.learn_networks(turn);
        }
        let mut queue = BTreeSet::new();
        loop {
            let news = std::mem::take(&mut self.groups.unsettled).into_iter();
            queue.extend(news.map(|id| turn.model.start_order(id)));
            let Some((.., id)) = queue.pop_first() else {
                return;
            };
            if self.groups.records.contains_key(&id) {
                self.groups.cancel_migration(turn, id);
                self.retry_if_room(turn, id);
                self.settle_group(turn, id);
                self.groups.return_if_blocked(turn, id);
                self.update_group_state(turn, id);
                self.send_preempted(turn, id);
                self.leave_when_down(turn, id);
            }
        }
    }

    fn settle_group(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(group) = self.groups.records.get(&id) else {
            return;
        };
        let order = group.order.clone();
        if group.foreign {
            self.terminate_all(turn, &order);
            return;
        }
        if self.groups.self_fence.is_active() {
            self.terminate_hosted(turn, &order);
            return;
        }
        self.update_hold(turn, id);
        let ready = self.ready(turn.model, id, &order);
        for resource in &order {
            self.start_if_due(turn, id, *resource, &ready);
        }
        for resource in order.iter().rev() {
            self.stop_if_due(turn, id, *resource, &ready);
        }
    }

    /// Returns the group's resources that are ready, as the module documentation defines the word.
    pub(crate) fn ready(
        &self,
        model: &Model,
        id: GroupId,
        order: &[ResourceId],
    ) -> BTreeSet<ResourceId> {
        let mut ready = BTreeSet::new();
        let may_run = |group: &Group| group.runs() && group.hold.is_none();
        if !self.groups.records.get(&id).is_some_and(may_run) {
            return ready;
        }
        for resource in order {
            let Some(record) = self.resources.records.get(resource) else {
                continue;
            };
            let here = !record.held && !self.resources.networks.is_elsewhere(model, *resource);
            if record.wanted
                && here
                && self
                    .resources
                    .has_online_providers(model, *resource, None, &ready)
            {
                ready.insert(*resource);
            }
        }
        ready
    }

    fn start_if_due(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        id: ResourceId,
        ready: &BTreeSet<ResourceId>,
    ) {
        let startable = self
            .resources
            .records
            .get(&id)
            .is_some_and(|record| record.is_down() && record.call.is_none());
        if !startable
            || !ready.contains(&id)
            || !self.groups.self_fence.allows_starts(turn)
            || self.groups.awaits_lost_owner(turn.model, group, id)
        {
            return;
        }
        // Dependents that were online before this resource failed must go offline first.
        let falling = self
            .groups
            .dependents(turn.model, group, id)
            .any(|dependent| !ready.contains(&dependent) && !self.resources.is_down(dependent));
        if !falling {
            self.resources.place_resource(turn, id);
            if let Some(group) = self.groups.records.get_mut(&group) {
                group.started = true;
            }
            self.resources
                .transition(turn, &mut self.groups, id, Cause::OnlineBegun);
            self.resources.call_next(turn, &mut self.groups, id);
        }
    }

    fn stop_if_due(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        id: ResourceId,
        ready: &BTreeSet<ResourceId>,
    ) {
        if ready.contains(&id) {
            return;
        }
        match self.resources.state_of(id) {
            ResourceState::Online if !self.has_running_dependent(turn.model, group, id, ready) => {
                self.resources
                    .transition(turn, &mut self.groups, id, Cause::OfflineBegun);
                self.resources.call_next(turn, &mut self.groups, id);
            }
            ResourceState::OnlinePending => {
                self.resources.abort(turn, &mut self.groups, id);
            }
            ResourceState::Failed if self.may_forget_failure(turn.model, group, id) => {
                self.resources
                    .transition(turn, &mut self.groups, id, Cause::WentOffline);
            }
            _ => {}
        }
    }

    /// Returns whether a failed resource may become Offline: the resource is not wanted here, and
    /// it and its dependents are down.
    fn may_forget_failure(&self, model: &Model, group: GroupId, id: ResourceId) -> bool {
        let down = |id| self.resources.is_down(id);
        let runs = self.groups.records.get(&group).is_some_and(Group::runs);
        let wanted = self
            .resources
            .records
            .get(&id)
            .is_some_and(|record| record.wanted);
        down(id) && !(runs && wanted) && self.groups.dependents(model, group, id).all(down)
    }

    /// Returns whether a dependent that is not down yet needs this resource to be online.
    fn has_running_dependent(
        &self,
        model: &Model,
        group: GroupId,
        id: ResourceId,
        ready: &BTreeSet<ResourceId>,
    ) -> bool {
        self.groups.dependents(model, group, id).any(|dependent| {
            !self.resources.is_down(dependent)
                && !self
                    .resources
                    .has_online_providers(model, dependent, Some(id), ready)
        })
    }

    /// Terminates all resources at once, ignoring dependencies, because another node owns the
    /// group.
    fn terminate_all(&mut self, turn: &mut Turn<'_, '_>, order: &[ResourceId]) {
        for id in order {
            match self.resources.state_of(*id) {
                ResourceState::Online | ResourceState::OnlinePending => {
                    self.resources.abort(turn, &mut self.groups, *id);
                }
                ResourceState::Failed
                    if self
                        .resources
                        .records
                        .get(id)
                        .is_some_and(Resource::is_down) =>
                {
                    self.resources
                        .transition(turn, &mut self.groups, *id, Cause::WentOffline);
                }
                _ => {}
            }
        }
    }

    fn update_group_state(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(group) = self.groups.records.get(&id) else {
            return;
        };
        let here = group
            .order
            .iter()
            .filter(|id| !self.resources.networks.is_elsewhere(turn.model, **id));
        let state = GroupState::derive(here.map(|id| self.resources.state_of(*id)));
        if state != group.state {
            turn.notice(Notice::GroupState { group: id, state });
            if let Some(group) = self.groups.records.get_mut(&id) {
                group.state = state;
                group.arrival.settle(state);
            }
            self.groups.wake_conflicts();
        }
    }

    /// Returns whether all resources of a group are offline here, with no call in flight.
    pub(crate) fn is_group_down(&self, id: GroupId) -> bool {
        self.groups.records.get(&id).is_none_or(|group| {
            group
                .order
                .iter()
                .filter_map(|id| self.resources.records.get(id))
                .all(Resource::is_settled_offline)
        })
    }
}

impl Resources {
    /// Returns whether every item of a resource's dependencies has a provider that is ready and
    /// online, not counting the provider `without`.
    fn has_online_providers(
        &self,
        model: &Model,
        id: ResourceId,
        without: Option<ResourceId>,
        ready: &BTreeSet<ResourceId>,
    ) -> bool {
        let carries = |provider: ResourceId| {
            Some(provider) != without
                && ready.contains(&provider)
                && self.state_of(provider) == ResourceState::Online
        };
        model
            .resources
            .get(&id)
            .is_none_or(|settings| settings.dependencies.satisfied(carries))
    }

    /// Returns the online providers of a resource, nearest first.
    pub(crate) fn online_providers(&self, model: &Model, id: ResourceId) -> Vec<ResourceId> {
        let is_online = |it| self.state_of(it) == ResourceState::Online;
        model.providers_of(id, is_online)
    }
}

impl Groups {
    /// Sets a timer of a group, and updates the group's deadline.
    pub(crate) fn set_timer(
        &mut self,
        turn: &mut Turn<'_, '_>,
        id: GroupId,
        timer: Timer,
        at: Timestamp,
    ) {
        if let Some(group) = self.records.get_mut(&id) {
            group.set(timer, at);
            self.arm_group(turn, id);
        }
    }

    /// Marks every group of this node for settling.
    pub(crate) fn unsettle_all(&mut self) {
        self.unsettled.extend(self.records.keys().copied());
    }

    /// Returns a group's resources, providers first; none if the group is not on this node.
    pub(crate) fn order_of(&self, id: GroupId) -> Vec<ResourceId> {
        let group = self.records.get(&id);
        group.map(|group| group.order.clone()).unwrap_or_default()
    }

    /// Updates the deadline index from a group's timers.
    pub(crate) fn arm_group(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        if let Some(group) = self.records.get_mut(&id) {
            let at = group.timers.deadline();
            turn.deadlines.arm(Due::Group(id), &mut group.armed, at);
        }
    }

    /// Returns the resources that depend directly on this one.
    pub(crate) fn dependents(
        &self,
        model: &Model,
        group: GroupId,
        id: ResourceId,
    ) -> impl Iterator<Item = ResourceId> {
        let order = self.records.get(&group).map(|group| group.order.as_slice());
        order
            .unwrap_or_default()
            .iter()
            .copied()
            .filter(move |other| {
                let settings = model.resources.get(other);
                settings.is_some_and(|other| other.dependencies.providers().any(|p| p == id))
            })
    }
}
