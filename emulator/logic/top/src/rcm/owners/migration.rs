//! Migrations of virtual machines: moves that the virtual machine's resource has to approve first.
//!
//! Facts: reference section 16. During a live migration the group stays online while memory is
//! copied. Then the resource is asked whether the target can take the guest: if so the group moves
//! like any other, and if not the group stays where it is. A quick migration is a plain move,
//! because Offline saves the guest.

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
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Timer;
use crate::rcm::model::{Model, Priority, types};
use crate::rcm::owners::isolated::is_of_machines;
use crate::rcm::owners::orphans::can_host;
use crate::rcm::requests::commands::{Origin, Refusal, answer};
use crate::rcm::requests::tasks::{answer_accepted, departure};
use crate::rcm::requests::validate::{refuse_moving, validate_move};
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_event;
use crate::rcm::resources::pending::pending_timeout;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// A migration that is under way.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Migrating {
    /// The target.
    pub to: NodeId,
    machine: ResourceId,
    kind: Migration,
    cause: StateChangeCause,
    /// The client that waits for the result.
    origin: Origin,
    /// Whether the resource has been asked to prepare the move, and has not answered yet.
    is_asked: bool,
}

impl Supervisor {
    pub(crate) fn validate_migration(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
        kind: Migration,
    ) -> Result<Vec<Change>, Refusal> {
        let name = turn.model.group_name(group);
        let generation = turn.middle().settings.generation;
        if !is_of_machines(turn.model, group) {
            let reason = format!("group {name} has no virtual machine");
            return Err(Refusal(code::INVALID_REQUEST, reason));
        }
        if kind == Migration::Live && !generation.has(Feature::LiveMigration) {
            let reason = format!("generation {generation} has no live migration");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        if kind == Migration::Live
            && self
                .resources
                .running_machine(turn.model, &self.groups, group)
                .is_none()
        {
            let reason = format!("the virtual machine of group {name} does not run");
            return Err(Refusal(code::INVALID_STATE, reason));
        }
        refuse_moving(turn.model, &self.groups, group)?;
        validate_move(turn, &self.groups, group, to)
    }

    /// Starts a migration that an administrator has requested. The reply may be sent later.
    pub(crate) fn migrate_for(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        group: GroupId,
        to: Option<NodeId>,
        kind: Migration,
    ) {
        let to = to.or_else(|| self.groups.best_target(turn, group));
        match to.filter(|to| *to != turn.me()) {
            Some(to) => self.resources.migrate(
                turn,
                &mut self.groups,
                group,
                (to, kind),
                StateChangeCause::Move,
                origin,
            ),
            None => answer_moving(turn, origin, group, turn.me()),
        }
    }

    /// Starts a move that the cluster initiates, such as a drain or a failback, as a live migration
    /// if possible.
    pub(crate) fn depart(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: NodeId,
        cause: StateChangeCause,
    ) {
        if self
            .groups
            .records
            .get(&group)
            .is_some_and(|it| it.migration.is_some())
        {
            return;
        }
        let kind = self.default_migration(turn, group);
        self.resources.migrate(
            turn,
            &mut self.groups,
            group,
            (to, kind),
            cause,
            Origin::Internal,
        );
    }

    /// Returns the kind of migration for a move that the cluster initiates. DefaultMoveType decides
    /// if it is set. Otherwise the move is live from 2012 on, if the group's priority is at least
    /// the MoveTypeThreshold of the resource type.
    fn default_migration(&self, turn: &Turn<'_, '_>, group: GroupId) -> Migration {
        let facts = turn.middle();
        let machine = self
            .resources
            .running_machine(turn.model, &self.groups, group)
            .map(|(_, machine)| machine);
        if let Some(kind) = machine.and_then(Hosted::default_move) {
            return kind;
        }
        let threshold = machine.map(|it| {
            let key = [&types::key(&it.type_name), private::SUBKEY].join("\\");
            let read = |key: &str| facts.hive.dword(key, "MoveTypeThreshold");
            // The databases of earlier versions have it among the user-defined properties.
            let given = read(&key).or_else(|| read(&[&key, private::NAMED].join("\\")));
            given.unwrap_or(Priority::Medium.number())
        });
        let priority = turn.model.start_order(group).1.0.number();
        let has_priorities = facts.settings.generation.has(Feature::Priorities);
        match threshold {
            Some(threshold) if has_priorities && priority >= threshold => Migration::Live,
            _ => Migration::Quick,
        }
    }

    /// Handles the migration timer: asks the resource to prepare the move once memory is copied, or
    /// fails the migration if the resource has not answered in time.
    pub(crate) fn migration_due(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(mut it) = self
            .groups
            .records
            .get(&id)
            .and_then(|group| group.migration)
        else {
            return;
        };
        let runs = self
            .resources
            .running_machine(turn.model, &self.groups, id)
            .is_some_and(|(id, _)| id == it.machine);
        if it.is_asked || !runs || self.resources.validate_control(it.machine, &[]).is_err() {
            return self
                .groups
                .end_migration(turn, id, Err(code::RESOURCE_FAILED));
        }
        if !self.groups.open || !can_host(turn, id, it.to) {
            return self.groups.end_migration(turn, id, Err(code::NODE_DOWN));
        }
        it.is_asked = true;
        self.groups
            .await_migration(turn, id, it, pending_timeout(turn, it.machine));
        let input = it.kind.input(it.to);
        self.resources.control(
            turn,
            &mut self.groups,
            Origin::Internal,
            it.machine,
            PREPARE_MOVE,
            input,
        );
    }
}

impl Resources {
    /// Live-migrates a virtual machine if this node has no link on the machine's protected network
    /// and another available node has such a link. This check runs as part of IsAlive, which no
    /// source confirms.
    pub(crate) fn check_protected_network(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let facts = turn.middle();
        let owner = turn.me();
        let network = turn
            .model
            .resources
            .get(&id)
            .and_then(|it| it.parameters.hosted()?.network());
        let network = network.filter(|_| facts.settings.generation.has(Feature::ProtectedNetworks));
        let Some((network, resource)) = network.zip(self.records.get_mut(&id)) else {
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
            log_event(turn, id, ResourceEvent::NetworkDisconnected);
        }
        let group = resource.group;
        let targets = groups.available(turn, group).intersection(linked);
        if groups.open
            && refuse_moving(turn.model, groups, group).is_ok()
            && let Some(to) =
                groups.choose_among(turn, group, Reason::BestPossible { owner }, targets)
        {
            let cause = StateChangeCause::Move;
            self.migrate(
                turn,
                groups,
                group,
                (to, Migration::Live),
                cause,
                Origin::Internal,
            );
        }
    }

    pub(super) fn running_machine<'m>(
        &self,
        model: &'m Model,
        groups: &Groups,
        group: GroupId,
    ) -> Option<(ResourceId, &'m Hosted)> {
        let runs = |id| self.state_of(id) == ResourceState::Online;
        let mut resources = model.of_group(group);
        let (id, it) = resources.find(|(id, it)| it.kind().is_machine() && runs(*id))?;
        let stays = groups.records.get(&group)?.runs();
        Some((id, it.parameters.hosted()?)).filter(|_| stays)
    }

    pub(super) fn migrate(
        &self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        group: GroupId,
        (to, kind): (NodeId, Migration),
        cause: StateChangeCause,
        origin: Origin,
    ) {
        let machine = self.running_machine(turn.model, groups, group);
        let Some((machine, hosted)) = machine.filter(|_| kind != Migration::Quick) else {
            groups.leave(group, Some(to), cause);
            return answer_moving(turn, origin, group, to);
        };
        let mut copying = Duration::ZERO;
        if kind == Migration::Live {
            copying = hosted.duration(Hosted::MIGRATION_TIME).unwrap_or_default();
            log_product_event(turn, machine, ProductEvent::LiveMigrationStarted);
        }
        let migrating = Migrating {
            to,
            machine,
            kind,
            cause,
            origin,
            is_asked: false,
        };
        groups.await_migration(turn, group, migrating, copying);
    }

    /// Handles the answer of a virtual machine's resource to the request to prepare a move.
    pub(crate) fn migration_answered(
        &self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        machine: ResourceId,
        result: Result<(), u32>,
    ) {
        let Some(id) = self.records.get(&machine).map(|it| it.group) else {
            return;
        };
        let group = groups.records.get(&id).filter(|it| it.runs());
        if group.is_some_and(|group| group.migration.is_some_and(|it| it.is_asked)) {
            groups.end_migration(turn, id, result);
        }
    }
}

impl Groups {
    fn await_migration(
        &mut self,
        turn: &mut Turn<'_, '_>,
        id: GroupId,
        it: Migrating,
        span: Duration,
    ) {
        if let Some(group) = self.records.get_mut(&id) {
            group.migration = Some(it);
            group.set(Timer::Migration, turn.now() + span);
            self.arm_group(turn, id);
        }
    }

    /// Cancels the migration of a group that is leaving for another reason, or that this node has
    /// lost.
    pub(crate) fn cancel_migration(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let group = self.records.get_mut(&id).filter(|it| !it.runs());
        if let Some(it) = group.and_then(|group| group.migration.take()) {
            migration_failed(turn, id, it, code::GROUP_MOVING);
        }
    }

    fn end_migration(&mut self, turn: &mut Turn<'_, '_>, id: GroupId, result: Result<(), u32>) {
        let group = self.records.get_mut(&id).filter(|it| it.runs());
        let Some(it) = group.and_then(|group| group.migration.take()) else {
            return;
        };
        match result {
            Ok(()) => answer_moving(turn, it.origin, id, it.to),
            Err(code) => migration_failed(turn, id, it, code),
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
}

fn migration_failed(turn: &mut Turn<'_, '_>, id: GroupId, it: Migrating, code: u32) {
    log_product_event(turn, it.machine, ProductEvent::MigrationFailed);
    let name = turn.model.group_name(id);
    let to = turn.middle().settings.node_name(it.to);
    let reply = AdminReply::Refused {
        code,
        reason: format!("the migration of {name} to {to} has failed"),
        definite: true,
    };
    answer(turn, it.origin, reply);
}

/// Replies that the command is accepted, with the group's move as the remaining task.
fn answer_moving(turn: &mut Turn<'_, '_>, origin: Origin, group: GroupId, to: NodeId) {
    let work = departure(turn, group, Some(to));
    answer_accepted(turn, origin, vec![work]);
}

fn log_product_event(turn: &mut Turn<'_, '_>, resource: ResourceId, event: ProductEvent) {
    turn.notice(Notice::OfProduct { resource, event });
}
