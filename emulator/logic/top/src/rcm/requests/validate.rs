//! Validates an administrator's command on the node that carries it out. The result is a refusal,
//! or the changes that have to be committed first.
//!
//! Facts: reference sections 1.1 (maintenance mode), 1.3, 3, 7 and 9 (error numbers).

use base::{GroupId, NodeId, Notice, ResourceId, ResourceState, ServiceEvent};
use middle::database::{Change, HiveChange};
use middle::object::StateChange;
use middle::settings::ReadWriteMode;

use super::commands::Refusal;
use super::fault_domains;
use crate::api::disks::destination_change;
use crate::api::{AdminCommand, code};
use crate::rcm::groups::{Groups, persist};
use crate::rcm::model::Model;
use crate::rcm::owners::drain::space_degraded;
use crate::rcm::owners::orphans::can_host;
use crate::rcm::owners::placement::Reason;
use crate::rcm::requests::act::with_providers;
use crate::rcm::requests::commands::{group_of, live_member};
use crate::rcm::requests::configure::{validate_add, validate_quorum};
use crate::rcm::requests::create::{validate_new_group, validate_new_resource};
use crate::rcm::requests::delete::{
    validate_deleted_group, validate_deleted_resource, validate_other_group,
};
use crate::rcm::requests::dependencies::validate_dependency;
use crate::rcm::requests::disks::{
    add_disk, add_shared_volume, move_to_available_storage, place_available_storage,
    remove_shared_volume,
};
use crate::rcm::requests::evict::validate_evict;
use crate::rcm::requests::possible::validate_possible_owner;
use crate::rcm::requests::private::validate_private;
use crate::rcm::requests::properties::validate_property;
use crate::rcm::requests::replicas::{
    validate_replica_failover, validate_replica_report, validate_resumed_replica,
};
use crate::rcm::requests::types::{register_type, unregister_type};
use crate::rcm::requests::versions::validate_level;
use crate::rcm::resources::Resources;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

/// Returns the changes to commit before a command takes effect; none if it can take effect at once.
pub(crate) fn changes_for(
    turn: &mut Turn<'_, '_>,
    supervisor: &Supervisor,
    command: &AdminCommand,
) -> Result<Vec<Change>, Refusal> {
    match command {
        AdminCommand::PauseNode { drain, .. } => supervisor.groups.pause_changes(turn, *drain),
        AdminCommand::DrainTo { .. } => supervisor.groups.pause_changes(turn, true),
        AdminCommand::ResumeNode { failback, .. } => {
            supervisor.groups.resume_changes(turn, *failback)
        }
        AdminCommand::MoveGroup { group, to } => {
            refuse_moving(turn.model, &supervisor.groups, *group)?;
            validate_move(turn, &supervisor.groups, *group, *to)
        }
        AdminCommand::QueueMove { group, to } => {
            refuse_moving(turn.model, &supervisor.groups, *group)?;
            supervisor.groups.validate_queued_move(turn, *group, *to)
        }
        AdminCommand::MoveGroupBy { group, to, rules } => {
            refuse_moving(turn.model, &supervisor.groups, *group)?;
            supervisor
                .groups
                .validate_ruled_move(turn, *group, *to, *rules)
        }
        AdminCommand::MigrateMachine {
            group,
            to,
            migration,
        } => supervisor.validate_migration(turn, *group, *to, *migration),
        AdminCommand::FailOverReplica {
            resource,
            allow_data_loss,
            ..
        } => validate_replica_failover(turn, supervisor, *resource, *allow_data_loss),
        AdminCommand::ResumeReplica { resource, node } => {
            validate_resumed_replica(turn, *resource, *node)
        }
        AdminCommand::ReportReplicas { resource, report } => {
            validate_replica_report(turn, *resource, report)
        }
        AdminCommand::ReportSpaces { degraded } => Ok(vec![space_degraded(*degraded)]),
        AdminCommand::ReportDestination { disk, nodes } => {
            Ok(vec![Change::Hive(destination_change(*disk, *nodes))])
        }
        AdminCommand::OnlineGroup { group } => {
            validate_group(turn, &supervisor.groups, *group, true)
        }
        AdminCommand::OfflineGroup { group } => {
            validate_group(turn, &supervisor.groups, *group, false)
        }
        AdminCommand::OnlineResource { resource } => {
            refuse_moving(
                turn.model,
                &supervisor.groups,
                group_of(turn.model, *resource)?,
            )?;
            let mut wanted = with_providers(turn.model, *resource);
            wanted.reverse();
            Ok(persist::online(&turn.middle().hive, turn.model, &wanted))
        }
        AdminCommand::OfflineResource { resource } => {
            refuse_moving(
                turn.model,
                &supervisor.groups,
                group_of(turn.model, *resource)?,
            )?;
            Ok(persist::offline(&turn.middle().hive, *resource))
        }
        AdminCommand::FailResource { resource } => {
            validate_failing(turn.model, &supervisor.resources, *resource)
        }
        AdminCommand::SetMaintenanceMode { resource, on, at } => {
            validate_maintenance(turn, &supervisor.resources, *resource, *at)?;
            Ok(supervisor
                .groups
                .volumes
                .maintenance_changes(turn, *resource, *on))
        }
        AdminCommand::VolumeIo { resource, io, .. } => supervisor
            .groups
            .volumes
            .validate_volume_io(turn.model, *resource, io)
            .map(|()| Vec::new()),
        AdminCommand::ControlResource {
            resource, input, ..
        } => supervisor
            .resources
            .validate_control(*resource, input)
            .map(|()| Vec::new()),
        AdminCommand::ControlType { label, input, .. } => {
            match supervisor.groups.of_type(turn, label) {
                Some(resource) => supervisor
                    .resources
                    .validate_control(resource, input)
                    .map(|()| Vec::new()),
                None => Ok(Vec::new()),
            }
        }
        AdminCommand::ListObjects
        | AdminCommand::ControlCluster { .. }
        | AdminCommand::AwaitTask { .. } => Ok(Vec::new()),
        AdminCommand::GetProperty { .. }
        | AdminCommand::ListProperties { .. }
        | AdminCommand::Describe { .. } => {
            // With majority reads (DatabaseReadWriteMode 1), a read first commits an empty update
            // that a majority acknowledges. Where all members write, it does so only if another
            // member may have applied a change of the property that this one has only prepared.
            let waits = match turn.middle().settings.read_write_mode {
                ReadWriteMode::MajorityReadWrite => true,
                ReadWriteMode::AllWrite => reads_prepared_value(turn, command),
                ReadWriteMode::MajorityWrite => false,
            };
            let barrier = waits.then_some(Change::State(StateChange::Barrier));
            Ok(barrier.into_iter().collect())
        }
        AdminCommand::SetProperty {
            object,
            name,
            value,
        } => validate_property(turn, &supervisor.groups, object, name, value),
        AdminCommand::EvictNode { node } => validate_evict(turn, &supervisor.groups, *node),
        AdminCommand::AddNode { node, settings } => validate_add(turn, *node, settings),
        AdminCommand::UpdateFunctionalLevel => {
            let validated = validate_level(turn);
            if validated.is_err() {
                let event = ServiceEvent::FunctionalLevelKept;
                turn.notice(Notice::OfService { event });
            }
            validated
        }
        AdminCommand::SetQuorum {
            witness,
            endpoint,
            disk_only,
        } => validate_quorum(turn, (*witness, *endpoint), *disk_only),
        AdminCommand::AddDisk { disk } => add_disk(turn, *disk),
        AdminCommand::MoveToAvailableStorage { resource } => {
            move_to_available_storage(turn, supervisor, *resource)
        }
        AdminCommand::PlaceAvailableStorage { to } => place_available_storage(turn, *to),
        AdminCommand::SetSharedVolume { resource, shared } => match shared {
            true => add_shared_volume(turn, &supervisor.groups, *resource),
            false => remove_shared_volume(turn, &supervisor.groups, *resource),
        },
        AdminCommand::ChangeFaultDomains { change } => fault_domains::change(turn, change),
        AdminCommand::CreateGroup {
            settings,
            resources,
        } => validate_new_group(turn, settings, resources),
        AdminCommand::DeleteGroup {
            group,
            with_resources,
        } => validate_deleted_group(turn, supervisor, *group, *with_resources),
        AdminCommand::CreateResource { settings } => {
            validate_new_resource(turn, &supervisor.groups, settings)
        }
        AdminCommand::DeleteResource { resource } => {
            validate_deleted_resource(turn, supervisor, *resource)
        }
        AdminCommand::ChangeResourceGroup { resource, group } => {
            validate_other_group(turn, supervisor, *resource, *group)
        }
        AdminCommand::AddDependency { resource, provider } => {
            validate_dependency(turn, &supervisor.resources, *resource, *provider, true)
        }
        AdminCommand::RemoveDependency { resource, provider } => {
            validate_dependency(turn, &supervisor.resources, *resource, *provider, false)
        }
        AdminCommand::AddPossibleOwner { resource, node } => {
            validate_possible_owner(turn, &supervisor.resources, *resource, *node, true)
        }
        AdminCommand::RemovePossibleOwner { resource, node } => {
            validate_possible_owner(turn, &supervisor.resources, *resource, *node, false)
        }
        AdminCommand::CreateResourceType {
            name,
            display_name,
            dll,
        } => register_type(turn, name, display_name, dll),
        AdminCommand::DeleteResourceType { name } => unregister_type(turn.model, name),
        AdminCommand::SetPrivate {
            object,
            name,
            value,
            create,
        } => validate_private(
            turn,
            &supervisor.groups,
            object,
            (name, value.as_ref()),
            *create,
        ),
    }
}

/// Returns whether a command reads a property that the prepared update sets.
fn reads_prepared_value(turn: &Turn<'_, '_>, command: &AdminCommand) -> bool {
    let AdminCommand::GetProperty { object, name: read } = command else {
        return false;
    };
    let prepared = turn.middle().prepared.iter();
    let mut changes = prepared.flat_map(|update| update.changes.iter());
    changes.any(|change| {
        matches!(change, Change::Hive(HiveChange::Set { key, name, .. })
            if name.eq_ignore_ascii_case(read) && key.starts_with(&object.key()))
    })
}

fn validate_group(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    group: GroupId,
    online: bool,
) -> Result<Vec<Change>, Refusal> {
    refuse_moving(turn.model, groups, group)?;
    let hive = &turn.middle().hive;
    Ok(persist::group(hive, turn.model, group, online))
}

pub(crate) fn refuse_moving(model: &Model, groups: &Groups, group: GroupId) -> Result<(), Refusal> {
    let known = groups.records.get(&group);
    let group = model.group_name(group);
    match known {
        Some(known) if known.stays() => Ok(()),
        Some(_) => {
            let reason = format!("group {group} is moving");
            Err(Refusal(code::GROUP_MOVING, reason))
        }
        None => {
            let reason = format!("group {group} is on its way to this node; try again");
            Err(Refusal(code::GROUP_NOT_AVAILABLE, reason))
        }
    }
}

pub(crate) fn validate_move(
    turn: &mut Turn<'_, '_>,
    groups: &Groups,
    group: GroupId,
    to: Option<NodeId>,
) -> Result<Vec<Change>, Refusal> {
    refuse_locked(turn.model, group)?;
    validate_target(turn, groups, group, to)
}

pub(crate) fn refuse_locked(model: &Model, group: GroupId) -> Result<(), Refusal> {
    let locked = model.groups.get(&group).is_some_and(|it| it.locked);
    let name = model.group_name(group);
    let refusal = || Refusal(code::LOCKED, format!("group {name} is locked from moving"));
    if locked { Err(refusal()) } else { Ok(()) }
}

/// Checks that a group can move to `to` at present or, without a target, to any other node.
pub(crate) fn validate_target(
    turn: &mut Turn<'_, '_>,
    groups: &Groups,
    group: GroupId,
    to: Option<NodeId>,
) -> Result<Vec<Change>, Refusal> {
    let Some(to) = to else {
        let owner = turn.me();
        let reason = "no other possible owner is up".to_owned();
        let available = groups.available(turn, group);
        let choice = groups.choice(turn, group, Reason::BestPossible { owner }, available);
        return match choice {
            Some(_) => Ok(vec![]),
            None => Err(Refusal(code::NODE_CANNOT_HOST, reason)),
        };
    };
    refuse_absent(turn, to)?;
    if !can_host(turn, group, to) {
        let name = turn.middle().settings.node_name(to);
        let group = turn.model.group_name(group);
        let reason = format!("{name} is not a possible owner of group {group}");
        return Err(Refusal(code::NOT_GROUP_OWNER, reason));
    }
    Ok(vec![])
}

/// Refuses a node that is not a member or is paused, and so cannot take a group.
pub(super) fn refuse_absent(turn: &Turn<'_, '_>, node: NodeId) -> Result<(), Refusal> {
    live_member(turn, node)?;
    if turn.middle().settings.paused.contains(node) {
        let name = turn.middle().settings.node_name(node);
        return Err(Refusal(code::NODE_PAUSED, format!("{name} is paused")));
    }
    Ok(())
}

fn validate_failing(
    model: &Model,
    resources: &Resources,
    resource: ResourceId,
) -> Result<Vec<Change>, Refusal> {
    let name = model.resource_name(resource);
    match resources.state_of(resource) {
        ResourceState::Online | ResourceState::OnlinePending => Ok(vec![]),
        ResourceState::Failed => {
            let reason = format!("resource {name} has failed already");
            Err(Refusal(code::RESOURCE_FAILED, reason))
        }
        state @ (ResourceState::Offline | ResourceState::OfflinePending) => {
            let reason = format!("resource {name} is {state}");
            Err(Refusal(code::INVALID_STATE, reason))
        }
    }
}

/// Checks that the resource is an online disk other than the witness, as maintenance mode requires
/// (reference section 1.1).
fn validate_maintenance(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    resource: ResourceId,
    at: Option<NodeId>,
) -> Result<(), Refusal> {
    let name = turn.model.resource_name(resource);
    let refuse = |code, reason: &str| Err(Refusal(code, format!("resource {name} {reason}")));
    let kind = turn.model.resources.get(&resource).map(|it| it.kind());
    if at.is_some_and(|at| at != turn.me()) {
        return refuse(code::NOT_RESOURCE_OWNER, "belongs to another node");
    }
    if witness_resource(turn) == Some(resource) {
        return refuse(code::INVALID_REQUEST, "is the witness");
    }
    if kind != Some(ResourceKind::PhysicalDisk) {
        return refuse(
            code::INVALID_REQUEST,
            "is not a disk; only disks have maintenance mode",
        );
    }
    match resources.state_of(resource) {
        ResourceState::Online => Ok(()),
        state => refuse(code::INVALID_STATE, &format!("is {state}, not Online")),
    }
}
