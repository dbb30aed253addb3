//! Takes groups when an update assigns them to this node, and hands them over to other nodes.
//!
//! Facts: RCM-7, RCM-8, reference sections 3 and 3.1. The object table (the replicated record of
//! owners and states) decides who owns a group; an owner hands a group over only when all of it is
//! offline. The view's leader places orphans: groups without an owner in the view.

use std::collections::BTreeSet;

use base::{Feature, GroupId, NodeId, NodeSet, Notice, QuorumModel, ResourceId, StateChangeCause};
use middle::database::{Change, HiveChange, Update};
use middle::object::{FailoverCount, GroupRow, StateChange};
use middle::settings::PAUSED;

use super::arrival::Arrival;
use super::drain::DrainStatus;
use crate::api::MoveRules;
use crate::rcm::deadlines::Due;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::{Group, Leaving};
use crate::rcm::model::{CORE_GROUP, Priority, ResourceSettings};
use crate::rcm::owners::orphans::{can_host, default_owner};
use crate::rcm::owners::queue::unqueue;
use crate::rcm::owners::readiness::Readiness;
use crate::rcm::report::Then;
use crate::rcm::resources::Resources;
use crate::rcm::resources::policy::Window;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Supervisor {
    /// Takes and gives up groups until this node owns exactly those that the object table gives it.
    pub(crate) fn sync_ownership(&mut self, turn: &mut Turn<'_, '_>, formed: bool) {
        if formed {
            self.groups.formed_at = Some(turn.now());
            self.groups.ownership.clear_failovers();
        }
        self.groups.learn_failovers(turn);
        self.groups.try_for_room_again();
        let rows = turn.middle().objects.groups.clone();
        for (group, row) in &rows {
            self.apply_owner(turn, *group, *row);
        }
        let strays = self
            .groups
            .records
            .keys()
            .filter(|id| !rows.contains_key(id));
        for group in Vec::from_iter(strays.copied()) {
            self.groups.lose(group);
        }
    }

    /// Starts the moves that a new view calls for, and those that had to wait for it.
    ///
    /// Orphans come first, because their roles are down. Failback, balancing, anti-affinity and
    /// queued moves each skip a group that is leaving already, so the earlier rule wins. A pending
    /// failover is last: it is not needed, and does not count, if the group leaves anyway.
    pub(crate) fn review_placement(&mut self, turn: &mut Turn<'_, '_>) {
        self.groups.readiness = Readiness::default();
        self.groups.place_orphans(turn);
        self.groups.retry_leaving();
        self.fail_back_on_join(turn);
        self.groups.balance_volumes(turn);
        self.spread_conflicts(turn);
        self.try_queued_moves(turn);
        for group in self.groups.records.keys().copied().collect::<Vec<_>>() {
            self.resources.fail_over(turn, &mut self.groups, group);
        }
    }

    /// Moves the core group to the witness's holder, and rechecks every group in the new view.
    pub(crate) fn enter_view(&mut self, turn: &mut Turn<'_, '_>) {
        self.review_servers(turn);
        self.groups.claim_core_group(turn);
        self.groups.yield_core_group(turn);
        self.groups.members = members(turn);
        self.groups.unsettle_all();
        self.groups.witness.send_witness_state(turn);
    }

    /// Acts on the changes of an update. `is_reconfigured`: it has changed more than policies.
    pub(crate) fn follow_update(
        &mut self,
        turn: &mut Turn<'_, '_>,
        update: &Update,
        is_reconfigured: bool,
    ) {
        match is_reconfigured {
            true => self.review_servers(turn),
            false => self.servers_touched(turn, update),
        }
        let mut place = false;
        for change in update.changes.iter() {
            place |= self.changed(turn, change);
        }
        self.groups.wake_dependents(turn.model, &reporting(update));
        if place {
            self.groups.place_orphans(turn);
            self.spread_conflicts(turn);
        }
        self.groups.yield_core_group(turn);
        self.try_queued_moves(turn);
        self.groups.wake_waiting_for_room();
        self.groups.witness.send_witness_state(turn);
    }

    /// Acts on one change of an update. Returns whether groups may have to be placed again.
    fn changed(&mut self, turn: &mut Turn<'_, '_>, change: &Change) -> bool {
        match change {
            Change::State(
                StateChange::Interface { .. }
                | StateChange::NodeLeaving { .. }
                | StateChange::MoveQueued { .. }
                | StateChange::Barrier
                | StateChange::RequestCommitted { .. },
            ) => {}
            // A new resource may get the same id, and must not count as reported.
            Change::State(StateChange::ResourceDeleted { resource }) => {
                turn.report.assume_offline(*resource);
            }
            Change::State(StateChange::MoveRuled {
                group,
                back,
                beside,
            }) => {
                let back = *back;
                let beside = *beside;
                let arrival = Arrival { back, beside };
                self.groups.ownership.expect(*group, arrival);
            }
            Change::State(StateChange::GroupOwner {
                group,
                owner,
                cause,
            }) => {
                let owner = *owner;
                let cause = *cause;
                if cause == StateChangeCause::Shutdown
                    && let Some(previous) = self.groups.ownership.owner(*group)
                {
                    self.groups.shutdown.member_stops(previous);
                }
                self.groups.note_move_of_volume(turn, *group, owner);
                self.apply_owner(turn, *group, GroupRow { owner, cause });
                self.groups.count_offline(turn, *group);
            }
            Change::State(StateChange::GroupDeleted { group }) => self.group_deleted(turn, *group),
            Change::State(StateChange::NodeStanding { .. }) => {
                self.groups.log_unmonitored(turn);
                return true;
            }
            Change::Hive(HiveChange::Set { name, .. } | HiveChange::Unset { name, .. })
                if name == PAUSED =>
            {
                return true;
            }
            Change::State(StateChange::GroupFailovers { group, count }) => {
                let window = Window::resumed(turn.now(), count.count, count.age);
                self.groups.ownership.set_failovers(*group, window);
            }
            Change::State(StateChange::Resource {
                resource,
                group,
                state,
            }) => self
                .resources
                .state_applied(turn, *resource, *group, *state),
            Change::State(StateChange::NoRoom { group, node }) => {
                self.groups.no_room(turn, *group, *node);
            }
            Change::State(StateChange::MoveUnqueued { group }) => self.groups.unqueued(*group),
            // A group without an owner may have a possible one now.
            Change::Hive(HiveChange::Set { name, .. }) => return name == "PossibleOwners",
            Change::Hive(_) => {}
        }
        false
    }

    /// Takes, keeps or gives up a group according to its row in the object table.
    fn apply_owner(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, row: GroupRow) {
        let (previous, arrival) = self.groups.ownership.set_owner(group, row.owner);
        if previous != Some(row.owner) {
            self.groups.lost.owner_changed(turn.now(), group, previous);
        }
        if row.owner != turn.me() {
            self.groups.lose(group);
        } else if let Some(known) = self.groups.records.get_mut(&group) {
            if known.foreign || previous != Some(row.owner) {
                known.foreign = false;
                known.leaving = None;
                known.arrived = row.cause;
                known.arrival = arrival;
                self.resources.start_afresh(known);
            }
            self.groups.unsettled.insert(group);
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
        let to = turn.me();
        if previous != Some(to) {
            turn.notice(Notice::GroupMoved {
                group,
                from: previous,
                to,
                cause,
            });
        }
        let mut record = Group::new(turn.model, group, cause);
        record.since = turn.now();
        record.arrival = arrival;
        self.groups.await_lost_owner(turn, group, &mut record);
        for resource in &record.order {
            self.resources.adopt_resource(turn, group, *resource);
            self.resources.suppress_auto_start(turn, *resource, cause);
        }
        self.groups.records.insert(group, record);
        self.resources
            .log_foreign_addresses(turn, &self.groups, group);
        self.groups.note_cold_start(turn, group);
        self.groups.arm_group(turn, group);
        self.groups.unsettled.insert(group);
        if self.groups.is_stopping() {
            self.send_away(turn, group);
        } else if cause == StateChangeCause::Move {
            self.drain_late_arrival(turn, group);
        }
    }

    /// Once a group is fully offline, proposes its new owner, or forgets it if it has one already.
    pub(crate) fn leave_when_down(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(group) = self.groups.records.get(&id) else {
            return;
        };
        if !self.is_group_down(id) {
            return;
        }
        if group.foreign {
            self.forget(turn, id);
            return;
        }
        let Some(leaving) = group.leaving else {
            return;
        };
        // Wait while an update that changes groups is under way: it may add a running resource.
        let may_grow = turn.report.is_changing_objects();
        if !self.groups.open || leaving.proposed || leaving.to.is_none() || may_grow {
            return;
        }
        // Nodes that are drained together must not end up with each other's groups, and a node that
        // stops must not leave its groups to one that was paused while they went offline.
        let drains = matches!(self.groups.drain, DrainStatus::InProgress { .. })
            || self.groups.is_stopping();
        let is_paused = |to| drains && turn.middle().settings.paused.contains(to);
        match leaving
            .to
            .filter(|to| can_host(turn, id, *to) && !is_paused(*to))
        {
            Some(to) => self.groups.propose_owner(turn, id, to, leaving.cause),
            None => self.groups.leave_elsewhere(turn, id, leaving.cause),
        }
        if let Some(group) = self.groups.records.get(&id).filter(|it| it.runs()) {
            self.resources.start_afresh(group);
        }
    }

    pub(crate) fn forget(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        if let Some(mut group) = self.groups.records.remove(&id) {
            self.groups.contended.remove(&id);
            self.groups.wake_preempted(id);
            turn.deadlines.arm(Due::Group(id), &mut group.armed, None);
            for resource in group.order {
                self.resources.remove_resource(turn, resource);
            }
            self.groups.wake_conflicts();
        }
    }

    /// Moves a group to the best possible node. If there is no such node, the group stays, or goes
    /// offline if the service is stopping.
    pub(crate) fn send_away(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        if !self.groups.is_stopping() {
            if let Some(to) = self.groups.best_target(turn, id) {
                self.depart(turn, id, to, StateChangeCause::Move);
            }
            return;
        }
        let drains = turn.model.cluster.drain_on_shutdown;
        let to = drains.then(|| self.groups.best_other(turn, id));
        match to.flatten().filter(|_| self.groups.open) {
            Some(to) => self.depart(turn, id, to, StateChangeCause::Shutdown),
            None => self.groups.leave(id, None, StateChangeCause::Shutdown),
        }
    }
}

impl Resources {
    /// Keeps a resource offline if its group's priority is NoAutoStart, or if the cluster forms
    /// without its quorum disk (except the cluster's name and address). Moved groups are exempt.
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
        let Some(settings) = turn.model.resources.get(&id).filter(|_| !moved) else {
            return;
        };
        let group = turn.model.groups.get(&settings.group);
        let starts = group.is_none_or(|group| group.priority != Priority::NoAutoStart);
        let forms = cause == StateChangeCause::Unknown;
        let left = forms && lacks_quorum_disk(turn) && !is_of_cluster(settings);
        if let Some(record) = self.records.get_mut(&id) {
            record.wanted &= starts && !left;
        }
    }
}

impl Groups {
    /// Returns the change that counts a failover against the group's limit. The old owner counts
    /// it, and passes the count on with the group. Only failovers caused by a resource count, not
    /// those caused by a lost node (reference section 3).
    fn count_failover(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        cause: StateChangeCause,
    ) -> Option<Change> {
        let settings = turn.model.groups.get(&group)?;
        if cause != StateChangeCause::Failover {
            return None;
        }
        let mut window = self.ownership.failovers(group).unwrap_or_default();
        let count = window.add(turn.now(), settings.failover_period);
        let age = window.age(turn.now());
        let count = FailoverCount { count, age };
        Some(Change::State(StateChange::GroupFailovers { group, count }))
    }

    /// Copies the failover counts that this node lacks, after a join, from the object table. The
    /// core group's is left out, because that group must always be able to follow the witness.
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

    /// Records that a change of owner has reset a group's resources to Offline in the object table.
    fn count_offline(&self, turn: &mut Turn<'_, '_>, group: GroupId) {
        for resource in self.order_of(group) {
            turn.report.assume_offline(resource);
        }
    }

    /// Marks a group as not owned by this node, so that its running resources are terminated.
    fn lose(&mut self, group: GroupId) {
        if let Some(known) = self.records.get_mut(&group) {
            known.foreign = true;
            known.leaving = None;
            self.unsettled.insert(group);
        }
    }

    /// Chooses another target, as the first is unavailable. If there is none, the group stays.
    fn leave_elsewhere(&mut self, turn: &mut Turn<'_, '_>, id: GroupId, cause: StateChangeCause) {
        match self.best_other(turn, id) {
            Some(to) => {
                self.leave(id, Some(to), cause);
                self.propose_owner(turn, id, to, cause);
            }
            None if self.is_stopping() => self.leave(id, None, cause),
            None => {
                turn.notice(Notice::NoOwnerAvailable { group: id });
                self.drain_failed(turn, id);
                if let Some(group) = self.records.get_mut(&id) {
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
        if let Some(leaving) = self
            .records
            .get_mut(&group)
            .and_then(|g| g.leaving.as_mut())
        {
            leaving.proposed = true;
        }
        let change = StateChange::GroupOwner {
            group,
            owner,
            cause,
        };
        let mut changes = self.move_rule_changes(turn, group);
        changes.push(Change::State(change));
        changes.extend(self.count_failover(turn, group, cause));
        changes.extend(default_owner(turn, group, owner));
        changes.extend(unqueue(turn, group, owner));
        changes.extend(self.mark_late_arrival(turn, group));
        turn.report.push(changes, Then::Nothing);
    }

    /// Starts moving a group away: its resources go offline, then `to` becomes the owner.
    pub(crate) fn leave(&mut self, id: GroupId, to: Option<NodeId>, cause: StateChangeCause) {
        if let Some(group) = self.records.get_mut(&id) {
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

    /// Returns the best other node for a group, or logs that there is none.
    pub(crate) fn best_target(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) -> Option<NodeId> {
        let to = self.best_other(turn, id);
        if to.is_none() {
            turn.notice(Notice::NoOwnerAvailable { group: id });
            self.drain_failed(turn, id);
        }
        to
    }

    /// Lets leaving groups propose their new owner again, after earlier proposals have ended.
    pub(crate) fn retry_leaving(&mut self) {
        for (id, group) in &mut self.records {
            group.is_unqueuing = false;
            if let Some(leaving) = &mut group.leaving {
                leaving.proposed = false;
                self.unsettled.insert(*id);
            }
        }
    }
}

/// Returns the groups for which an update reports the state of a resource.
fn reporting(update: &Update) -> BTreeSet<GroupId> {
    let group = |change: &Change| match change {
        Change::State(StateChange::Resource { group, .. }) => Some(*group),
        _ => None,
    };
    update.changes.iter().filter_map(group).collect()
}

/// Returns whether the view runs without its quorum disk (FixQuorum of 2003; reference section
/// 4.3).
fn lacks_quorum_disk(turn: &Turn<'_, '_>) -> bool {
    let settings = &turn.middle().settings;
    let view = &turn.middle().view;
    let of_disk = settings.model == QuorumModel::DiskOnly;
    let forced = view.as_ref().is_some_and(|view| view.forced().is_some());
    settings.generation.has(Feature::QuorumDevice) && of_disk && forced
}

/// Returns whether a resource is the cluster's own address or name.
fn is_of_cluster(settings: &ResourceSettings) -> bool {
    let reached = [ResourceKind::IpAddress, ResourceKind::NetworkName];
    settings.group == CORE_GROUP && reached.contains(&settings.kind())
}

/// Returns the members of the current view.
pub(crate) fn members(turn: &Turn<'_, '_>) -> NodeSet {
    turn.middle()
        .view
        .as_ref()
        .map_or(NodeSet::EMPTY, |view| view.members)
}
