//! Owning groups: taking them when an update says so, leaving them, and finding owners for those
//! that have none.
//!
//! Facts: RCM-7, RCM-8, reference sections 3 and 3.1. The object table decides who
//! owns a group; an owner leaves a group only after everything in it is offline. The view's leader
//! finds owners for groups that never had one and for those of nodes outside the view.

use std::collections::BTreeSet;

use base::{Feature, GroupId, NodeId, NodeSet, Notice, QuorumModel, ResourceId, StateChangeCause};
use middle::database::{Change, HiveChange, Update};
use middle::object::{FailoverCount, GroupRow, StateChange};

use super::arrival::Arrival;
use super::drain::DrainStatus;
use super::placement::Reason;
use crate::api::MoveRules;
use crate::rcm::Rcm;
use crate::rcm::deadlines::Due;
use crate::rcm::groups::group::{Group, Leaving};
use crate::rcm::model::{CORE_GROUP, Priority, ResourceSettings};
use crate::rcm::reload::is_ours;
use crate::rcm::report::Then;
use crate::rcm::resources::policy::Window;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Rcm {
    /// The view is quorate and open: everything is compared with the object table.
    pub(crate) fn opened(&mut self, turn: &mut Turn<'_, '_>, formed: bool) {
        self.open = true;
        self.shutdown.view_opened();
        if self
            .lost
            .view_opened(turn.middle(), turn.now(), self.members, formed)
        {
            self.rearm_waiting_groups();
        }
        self.log_stop_deadlines(turn);
        self.lift_self_fence();
        self.reload_model(turn);
        if formed {
            self.formed_at = Some(turn.now());
            self.ownership.clear_failovers();
        }
        self.learn_failovers(turn);
        self.try_for_room_again();
        let rows = turn.middle().objects.groups.clone();
        for (group, row) in &rows {
            self.owner_is(turn, *group, *row);
        }
        let known = |id: &GroupId| rows.contains_key(id);
        let strays: Vec<GroupId> = self
            .groups
            .keys()
            .filter(|id| !known(id))
            .copied()
            .collect();
        for group in strays {
            self.lose(group);
        }
        self.restart_report(turn);
        self.resume_evictions(turn);
        self.tell_version(turn);
        self.place_orphans(turn);
        self.retry_leaving();
        self.fail_back_on_join(turn);
        self.balance_volumes(turn);
        self.spread_conflicts(turn);
        self.try_queued_moves(turn);
        for group in self.groups.keys().copied().collect::<Vec<_>>() {
            self.fail_over(turn, group);
        }
        self.answer_unreachable(turn);
        self.look_at_servers(turn);
        self.claim_core_group(turn);
        self.yield_core_group(turn);
        self.members = members(turn);
        self.unsettled.extend(self.groups.keys().copied());
        self.tell_witness(turn);
    }

    /// A new view is being agreed on: nothing is decided or proposed until `opened`.
    pub(crate) fn closed(&mut self, turn: &mut Turn<'_, '_>) {
        self.open = false;
        self.drop_unsent(turn);
    }

    /// An update was applied; the facts already show it.
    pub(crate) fn applied(&mut self, turn: &mut Turn<'_, '_>, update: &Update) {
        self.lost
            .update_applied(&turn.middle().settings, turn.now());
        let is_reconfigured = update.changes.iter().any(is_ours) && self.reload_model(turn);
        self.hear_level(turn, update);
        self.hear_eviction(turn, update);
        match is_reconfigured {
            true => self.look_at_servers(turn),
            false => self.servers_touched(turn, update),
        }
        let mut place = false;
        for change in update.changes.iter() {
            place |= self.changed(turn, change);
        }
        self.wake_dependents(&reporting(update));
        if place {
            self.place_orphans(turn);
            self.spread_conflicts(turn);
        }
        self.yield_core_group(turn);
        self.try_queued_moves(turn);
        self.wake_waiting_for_room();
        self.tell_witness(turn);
    }

    /// One change of an update; whether groups may have to be placed anew for it.
    fn changed(&mut self, turn: &mut Turn<'_, '_>, change: &Change) -> bool {
        match change {
            Change::State(
                StateChange::Interface { .. }
                | StateChange::NodeLeaving { .. }
                | StateChange::MoveQueued { .. }
                | StateChange::Barrier
                | StateChange::RequestCommitted { .. }
                | StateChange::ResourceDeleted { .. },
            ) => {}
            Change::State(StateChange::MoveRuled {
                group,
                back,
                beside,
            }) => {
                let arrival = Arrival {
                    back: *back,
                    beside: *beside,
                };
                self.ownership.expect(*group, arrival);
            }
            Change::State(StateChange::GroupOwner {
                group,
                owner,
                cause,
            }) => {
                let row = GroupRow {
                    owner: *owner,
                    cause: *cause,
                };
                if *cause == StateChangeCause::Shutdown
                    && let Some(previous) = self.ownership.owner(*group)
                {
                    self.shutdown.member_stops(previous);
                }
                self.owner_is(turn, *group, row);
                self.count_offline(*group);
            }
            Change::State(StateChange::GroupDeleted { group }) => self.group_deleted(*group),
            Change::State(StateChange::NodeStanding { .. }) => {
                self.tell_unmonitored(turn);
                return true;
            }
            Change::State(StateChange::NodePaused { .. }) => return true,
            Change::State(StateChange::GroupFailovers { group, count }) => {
                let window = Window::resumed(turn.now(), count.count, count.age);
                self.ownership.set_failovers(*group, window);
            }
            Change::State(StateChange::Resource {
                resource,
                group,
                state,
            }) => self.state_applied(*resource, *group, *state),
            Change::State(StateChange::NoRoom { group, node }) => {
                self.no_room(turn, *group, *node);
            }
            Change::State(StateChange::MoveUnqueued { group }) => self.unqueued(*group),
            // A group without an owner may have a possible one now.
            Change::Hive(HiveChange::Set { name, .. }) => return name == "PossibleOwners",
            Change::Hive(_) => {}
        }
        false
    }

    /// A failover because of a resource counts against the group's limit; one because of a lost
    /// node does not (reference section 3: a group never fails by itself). The owner that gives the
    /// group away counts, and the count goes with the group.
    fn count_failover(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        cause: StateChangeCause,
    ) -> Option<Change> {
        let settings = self.model.groups.get(&group)?;
        if cause != StateChangeCause::Failover {
            return None;
        }
        let mut window = self.ownership.failovers(group).unwrap_or_default();
        let count = window.add(turn.now(), settings.failover_period);
        let age = window.age(turn.now());
        let count = FailoverCount { count, age };
        Some(Change::State(StateChange::GroupFailovers { group, count }))
    }

    /// Takes the counts over that the object table has and this node has not: it has just joined.
    /// The core group has to follow the witness wherever it goes, so for it a joiner starts anew.
    fn learn_failovers(&mut self, turn: &Turn<'_, '_>) {
        let now = turn.now();
        let counts = turn.middle().objects.failovers.iter();
        for (group, known) in counts.filter(|(group, _)| **group != CORE_GROUP) {
            if self.ownership.failovers(*group).is_none() {
                let window = Window::resumed(now, known.count, known.age);
                self.ownership.set_failovers(*group, window);
            }
        }
    }

    /// A change of owner makes all resources of a group count as offline in the object table.
    fn count_offline(&mut self, group: GroupId) {
        let order = self.groups.get(&group).map(|group| group.order.clone());
        for resource in order.unwrap_or_default() {
            self.report.assume_offline(resource);
        }
    }

    /// The object table names the owner of a group.
    fn owner_is(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, row: GroupRow) {
        let (previous, arrival) = self.ownership.set_owner(group, row.owner);
        if previous != Some(row.owner) {
            self.lost.owner_changed(turn.now(), group, previous);
        }
        if row.owner != turn.me() {
            self.lose(group);
        } else if let Some(known) = self.groups.get_mut(&group) {
            if known.foreign || previous != Some(row.owner) {
                known.foreign = false;
                known.leaving = None;
                known.arrived = row.cause;
                known.arrival = arrival;
            }
            self.unsettled.insert(group);
        } else {
            self.take(turn, group, row.cause, previous, arrival);
        }
    }

    fn take(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        cause: StateChangeCause,
        previous: Option<NodeId>,
        arrival: Arrival,
    ) {
        let model = std::sync::Arc::clone(&self.model);
        let to = turn.me();
        if previous != Some(to) {
            turn.notice(Notice::GroupMoved {
                group,
                from: previous,
                to,
                cause,
            });
        }
        let mut record = Group::new(&model, group, cause);
        record.since = turn.now();
        record.arrival = arrival;
        self.await_lost_owner(turn, group, &mut record);
        for resource in &record.order {
            self.adopt_resource(&model, group, *resource);
            self.suppress_auto_start(turn, *resource, cause);
        }
        self.groups.insert(group, record);
        self.tell_elsewhere(turn, group);
        self.note_cold_start(turn, group);
        self.arm_group(group);
        self.unsettled.insert(group);
        if self.is_stopping() {
            self.send_away(turn, group);
        } else if cause == StateChangeCause::Move {
            self.drain_late_arrival(turn, group);
        }
    }

    /// A group without automatic start comes online by a move, and else only by its administrator;
    /// so does whatever a cluster finds that forms without its quorum disk.
    fn suppress_auto_start(
        &mut self,
        turn: &Turn<'_, '_>,
        id: ResourceId,
        cause: StateChangeCause,
    ) {
        let moved = matches!(
            cause,
            StateChangeCause::Move | StateChangeCause::FailedMove | StateChangeCause::Shutdown
        );
        let Some(settings) = self.model.resources.get(&id).filter(|_| !moved) else {
            return;
        };
        let group = self.model.groups.get(&settings.group);
        let starts = group.is_none_or(|group| group.priority != Priority::NoAutoStart);
        let forms = cause == StateChangeCause::Unknown;
        let left = forms && lacks_quorum_disk(turn) && !is_of_cluster(settings);
        if let Some(record) = self.resources.get_mut(&id) {
            record.wanted &= starts && !left;
        }
    }

    /// Another node owns the group now, or nobody: what still runs of it is terminated.
    fn lose(&mut self, group: GroupId) {
        if let Some(known) = self.groups.get_mut(&group) {
            known.foreign = true;
            known.leaving = None;
            self.unsettled.insert(group);
        }
    }

    /// Takes the next step of a group that goes away, once everything in it is offline.
    pub(crate) fn leave_when_down(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(group) = self.groups.get(&id) else {
            return;
        };
        if !self.is_group_down(id) {
            return;
        }
        if group.foreign {
            self.forget(id);
            return;
        }
        let Some(leaving) = group.leaving else {
            return;
        };
        // An update that is under way may yet put a running resource into the group.
        let may_grow = self.report.is_changing_objects();
        if !self.open || leaving.proposed || leaving.to.is_none() || may_grow {
            return;
        }
        // Nodes that are drained together must not end up with each other's groups.
        let drains = matches!(self.drain, DrainStatus::InProgress { .. });
        let is_paused = |to| drains && turn.middle().objects.paused.contains(to);
        match leaving
            .to
            .filter(|to| self.can_host(turn, id, *to) && !is_paused(*to))
        {
            Some(to) => self.propose_owner(turn, id, to, leaving.cause),
            None => self.leave_elsewhere(turn, id, leaving.cause),
        }
    }

    /// The chosen node is gone meanwhile: another one, or the group stays.
    fn leave_elsewhere(&mut self, turn: &mut Turn<'_, '_>, id: GroupId, cause: StateChangeCause) {
        let owner = turn.me();
        let to = self.choose(turn, id, Reason::BestPossible { owner });
        match to {
            Some(to) => {
                self.leave(id, Some(to), cause);
                self.propose_owner(turn, id, to, cause);
            }
            None if self.is_stopping() => self.leave(id, None, cause),
            None => {
                turn.notice(Notice::NoOwnerAvailable { group: id });
                self.drain_failed(turn, id);
                if let Some(group) = self.groups.get_mut(&id) {
                    group.leaving = None;
                    group.arrived = StateChangeCause::FailedMove;
                }
                self.unsettled.insert(id);
            }
        }
    }

    fn propose_owner(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        owner: NodeId,
        cause: StateChangeCause,
    ) {
        if let Some(leaving) = self.groups.get_mut(&group).and_then(|g| g.leaving.as_mut()) {
            leaving.proposed = true;
        }
        let change = StateChange::GroupOwner {
            group,
            owner,
            cause,
        };
        let mut changes = self.ruled(turn, group);
        changes.push(Change::State(change));
        changes.extend(self.count_failover(turn, group, cause));
        changes.extend(self.default_owner(turn, group, owner));
        changes.extend(self.unqueue(turn, group, owner));
        changes.extend(self.mark_late_arrival(turn, group));
        self.report.push(changes, Then::Nothing);
    }

    pub(crate) fn forget(&mut self, id: GroupId) {
        if let Some(mut group) = self.groups.remove(&id) {
            self.contended.remove(&id);
            self.wake_preempted(id);
            self.deadlines.arm(Due::Group(id), &mut group.armed, None);
            for resource in group.order {
                self.remove_resource(resource);
            }
            self.wake_conflicts();
        }
    }

    /// Starts taking a group away: dependents go offline first, then `to` becomes the owner.
    pub(crate) fn leave(&mut self, id: GroupId, to: Option<NodeId>, cause: StateChangeCause) {
        if let Some(group) = self.groups.get_mut(&id) {
            group.failover_wanted = false;
            group.lacking = None;
            group.preempted_by = None;
            group.leaving = Some(Leaving {
                to,
                cause,
                rules: MoveRules::default(),
                proposed: false,
            });
            self.unsettled.insert(id);
        }
    }

    /// Moves a group to the best possible node; if there is none, it stays, or goes offline when
    /// the service stops.
    pub(crate) fn send_away(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        if !self.is_stopping() {
            if let Some(to) = self.best_target(turn, id) {
                self.depart(turn, id, to, StateChangeCause::Move);
            }
            return;
        }
        let (owner, drains) = (turn.me(), self.model.cluster.drain_on_shutdown);
        let to = drains.then(|| self.choose(turn, id, Reason::BestPossible { owner }));
        match to.flatten().filter(|_| self.open) {
            Some(to) => self.depart(turn, id, to, StateChangeCause::Shutdown),
            None => self.leave(id, None, StateChangeCause::Shutdown),
        }
    }

    /// The best other node for a group; says so if there is none.
    pub(crate) fn best_target(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) -> Option<NodeId> {
        let owner = turn.me();
        let to = self.choose(turn, id, Reason::BestPossible { owner });
        if to.is_none() {
            turn.notice(Notice::NoOwnerAvailable { group: id });
            self.drain_failed(turn, id);
        }
        to
    }

    /// Proposals of the old view have ended one way or the other; what is still ours to give away
    /// is proposed again.
    pub(crate) fn retry_leaving(&mut self) {
        for (id, group) in &mut self.groups {
            group.is_unqueuing = false;
            if let Some(leaving) = &mut group.leaving {
                leaving.proposed = false;
                self.unsettled.insert(*id);
            }
        }
    }
}

/// The groups of which an update reports the state of a resource.
fn reporting(update: &Update) -> BTreeSet<GroupId> {
    let group = |change: &Change| match change {
        Change::State(StateChange::Resource { group, .. }) => Some(*group),
        _ => None,
    };
    update.changes.iter().filter_map(group).collect()
}

/// Whether the view goes on without its quorum disk (FixQuorum of 2003; reference section 4.3).
fn lacks_quorum_disk(turn: &Turn<'_, '_>) -> bool {
    let (settings, view) = (&turn.middle().settings, &turn.middle().view);
    let of_disk = settings.model == QuorumModel::DiskOnly;
    let forced = view.as_ref().is_some_and(|view| view.forced().is_some());
    settings.generation.has(Feature::QuorumDevice) && of_disk && forced
}

/// Whether it is the cluster's own address or name.
fn is_of_cluster(settings: &ResourceSettings) -> bool {
    let reached = [ResourceKind::IpAddress, ResourceKind::NetworkName];
    settings.group == CORE_GROUP && reached.contains(&settings.kind())
}

/// Members of the current view.
pub(crate) fn members(turn: &Turn<'_, '_>) -> NodeSet {
    turn.middle()
        .view
        .as_ref()
        .map_or(NodeSet::EMPTY, |view| view.members)
}
