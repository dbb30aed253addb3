//! Moves of virtual machines that their host has to agree to first.
//!
//! Facts: reference section 16. During a live migration the group stays online while memory is
//! copied. Then the virtual machine's resource is asked whether the target can take the guest: if
//! so the group moves like any other, and if not it stays as it is. A quick migration is a plain
//! move, because Offline saves the guest.

use std::time::Duration;

use base::migration::{Migration, PREPARE_MOVE};
use base::restype::Hosted;
use base::{
    Feature, GroupId, NodeId, NodeSet, Notice, ProductEvent, ResourceEvent, ResourceId,
    ResourceState, StateChangeCause,
};
use middle::database::Change;

use super::placement::Reason;
use crate::api::{AdminReply, code, private};
use crate::rcm::Rcm;
use crate::rcm::groups::group::Timer;
use crate::rcm::model::{Priority, types};
use crate::rcm::requests::commands::{Origin, Refusal, answer};
use crate::rcm::requests::tasks::{answer_accepted, departure};
use crate::rcm::turn::Turn;

/// A migration that is under way.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Migrating {
    /// The target.
    pub to: NodeId,
    machine: ResourceId,
    kind: Migration,
    cause: StateChangeCause,
    /// Who waits for its end.
    origin: Origin,
    /// The resource was asked, and has not answered.
    is_asked: bool,
}

impl Rcm {
    pub(crate) fn validate_migration(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
        kind: Migration,
    ) -> Result<Vec<Change>, Refusal> {
        let (name, generation) = (
            self.model.group_name(group),
            turn.middle().settings.generation,
        );
        if !self.is_of_machines(group) {
            let reason = format!("group {name} has no virtual machine");
            return Err(Refusal(code::INVALID_REQUEST, reason));
        }
        if kind == Migration::Live && !generation.has(Feature::LiveMigration) {
            let reason = format!("generation {generation} has no live migration");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        if kind == Migration::Live && self.running_machine(group).is_none() {
            let reason = format!("the virtual machine of group {name} does not run");
            return Err(Refusal(code::INVALID_STATE, reason));
        }
        self.stays_put(group)?;
        self.validate_move(turn, group, to)
    }

    /// An administrator's migration; the answer follows.
    pub(crate) fn migrate_for(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        group: GroupId,
        to: Option<NodeId>,
        kind: Migration,
    ) {
        let to = to.or_else(|| self.best_target(turn, group));
        match to.filter(|to| *to != turn.me()) {
            Some(to) => self.migrate(turn, group, (to, kind), StateChangeCause::Move, origin),
            None => answer_moving(turn, origin, group, turn.me()),
        }
    }

    /// The cluster itself moves a group, for a drain or a failback: live where that is possible.
    pub(crate) fn depart(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: NodeId,
        cause: StateChangeCause,
    ) {
        if self
            .groups
            .get(&group)
            .is_some_and(|it| it.migration.is_some())
        {
            return;
        }
        let kind = self.default_migration(turn, group);
        self.migrate(turn, group, (to, kind), cause, Origin::Internal);
    }

    /// A virtual machine whose host has no link on its protected network migrates live to a node
    /// that has one, and stays while there is none. That IsAlive finds this is unsourced.
    pub(crate) fn check_protected_network(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let (facts, owner) = (turn.middle(), turn.me());
        let network = self
            .model
            .resources
            .get(&id)
            .and_then(|it| it.parameters.hosted()?.network());
        let network = network.filter(|_| facts.settings.generation.has(Feature::ProtectedNetworks));
        let Some((network, resource)) = network.zip(self.resources.get_mut(&id)) else {
            return;
        };
        let has_link = |node: &NodeId| facts.objects.interface(*node, network).linked;
        let linked: NodeSet = facts
            .settings
            .attached(network)
            .iter()
            .filter(has_link)
            .collect();
        let was_logged = std::mem::replace(&mut resource.disconnected, !linked.contains(owner));
        if !resource.disconnected {
            return;
        }
        if !was_logged {
            let event = ResourceEvent::NetworkDisconnected;
            turn.notice(Notice::OfResource {
                resource: id,
                event,
            });
        }
        let group = resource.group;
        let targets = self.available(turn, group).intersection(linked);
        if self.open
            && self.stays_put(group).is_ok()
            && let Some(to) =
                self.choose_among(turn, group, Reason::BestPossible { owner }, targets)
        {
            let cause = StateChangeCause::Move;
            self.migrate(turn, group, (to, Migration::Live), cause, Origin::Internal);
        }
    }

    /// From 2012 on, priorities from MoveTypeThreshold of the resource type migrate live.
    fn default_migration(&self, turn: &Turn<'_, '_>, group: GroupId) -> Migration {
        let facts = turn.middle();
        let machine = self.running_machine(group).map(|it| it.1);
        let threshold = machine.map(|it| {
            let key = [&types::key(&it.type_name), private::SUBKEY, private::NAMED].join("\\");
            let given = facts.hive.dword(&key, "MoveTypeThreshold");
            given.unwrap_or(Priority::Medium.number())
        });
        let priority = self.model.start_order(group).1.0.number();
        let has_priorities = facts.settings.generation.has(Feature::Priorities);
        match threshold {
            Some(threshold) if has_priorities && priority >= threshold => Migration::Live,
            _ => Migration::Quick,
        }
    }

    fn running_machine(&self, group: GroupId) -> Option<(ResourceId, &Hosted)> {
        let runs = |id| self.state_of(id) == ResourceState::Online;
        let mut resources = self.model.of_group(group);
        let (id, it) = resources.find(|(id, it)| it.kind().is_machine() && runs(*id))?;
        let stays = self.groups.get(&group)?.runs();
        Some((id, it.parameters.hosted()?)).filter(|_| stays)
    }

    fn migrate(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        (to, kind): (NodeId, Migration),
        cause: StateChangeCause,
        origin: Origin,
    ) {
        let machine = self.running_machine(group);
        let Some((machine, hosted)) = machine.filter(|_| kind != Migration::Quick) else {
            self.leave(group, Some(to), cause);
            return answer_moving(turn, origin, group, to);
        };
        let mut copying = Duration::ZERO;
        if kind == Migration::Live {
            copying = hosted.duration(Hosted::MIGRATION_TIME).unwrap_or_default();
            tell(turn, machine, ProductEvent::LiveMigrationStarted);
        }
        let migrating = Migrating {
            to,
            machine,
            kind,
            cause,
            origin,
            is_asked: false,
        };
        self.await_migration(turn, group, migrating, copying);
    }

    fn await_migration(&mut self, turn: &Turn<'_, '_>, id: GroupId, it: Migrating, span: Duration) {
        if let Some(group) = self.groups.get_mut(&id) {
            group.migration = Some(it);
            group.set(Timer::Migration, turn.now() + span);
            self.arm_group(id);
        }
    }

    /// Memory is copied, or the resource has not answered in time.
    pub(crate) fn migration_due(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(mut it) = self.groups.get(&id).and_then(|group| group.migration) else {
            return;
        };
        let runs = self
            .running_machine(id)
            .is_some_and(|(id, _)| id == it.machine);
        if it.is_asked || !runs || self.validate_control(it.machine, &[]).is_err() {
            return self.end_migration(turn, id, Err(code::RESOURCE_FAILED));
        }
        if !self.open || !self.can_host(turn, id, it.to) {
            return self.end_migration(turn, id, Err(code::NODE_DOWN));
        }
        it.is_asked = true;
        self.await_migration(turn, id, it, self.pending_timeout(it.machine));
        let input = it.kind.input(it.to);
        self.control(turn, Origin::Internal, it.machine, PREPARE_MOVE, input);
    }

    /// A virtual machine's resource has said whether it can move.
    pub(crate) fn migration_answered(
        &mut self,
        turn: &mut Turn<'_, '_>,
        machine: ResourceId,
        result: Result<(), u32>,
    ) {
        let Some(id) = self.resources.get(&machine).map(|it| it.group) else {
            return;
        };
        let group = self.groups.get(&id).filter(|it| it.runs());
        if group.is_some_and(|group| group.migration.is_some_and(|it| it.is_asked)) {
            self.end_migration(turn, id, result);
        }
    }

    /// A group that fails over, or is lost, does not migrate any more.
    pub(crate) fn cancel_migration(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let group = self.groups.get_mut(&id).filter(|it| !it.runs());
        if let Some(it) = group.and_then(|group| group.migration.take()) {
            self.tell_failed(turn, id, it, code::GROUP_MOVING);
        }
    }

    fn end_migration(&mut self, turn: &mut Turn<'_, '_>, id: GroupId, result: Result<(), u32>) {
        let group = self.groups.get_mut(&id).filter(|it| it.runs());
        let Some(it) = group.and_then(|group| group.migration.take()) else {
            return;
        };
        match result {
            Ok(()) => answer_moving(turn, it.origin, id, it.to),
            Err(code) => self.tell_failed(turn, id, it, code),
        }
        if result.is_ok() {
            self.leave(id, Some(it.to), it.cause);
        } else if self.is_stopping() {
            // The guest cannot stay on a node that shuts down.
            self.leave(
                id,
                Some(it.to).filter(|_| self.open),
                StateChangeCause::Shutdown,
            );
        } else {
            self.drain_failed(turn, id);
            self.give_up_queued_move(turn, id);
        }
    }

    fn tell_failed(&self, turn: &mut Turn<'_, '_>, id: GroupId, it: Migrating, code: u32) {
        tell(turn, it.machine, ProductEvent::MigrationFailed);
        let (name, to) = (
            self.model.group_name(id),
            turn.middle().settings.node_name(it.to),
        );
        let reply = AdminReply::Refused {
            code,
            reason: format!("the migration of {name} to {to} has failed"),
            definite: true,
        };
        answer(turn, it.origin, reply);
    }
}

/// What is left of a migration is the move of its group.
fn answer_moving(turn: &mut Turn<'_, '_>, origin: Origin, group: GroupId, to: NodeId) {
    let work = departure(turn, group, Some(to));
    answer_accepted(turn, origin, vec![work]);
}

fn tell(turn: &mut Turn<'_, '_>, resource: ResourceId, event: ProductEvent) {
    turn.notice(Notice::OfProduct { resource, event });
}
