//! Validating an administrator's command at the node that carries it out: refused, or the changes
//! that the cluster has to agree on first.
//!
//! Facts: reference sections 1.1 (maintenance mode), 1.3, 3, 7 and 9 (error numbers).

use base::{GroupId, NodeId, Notice, ResourceId, ResourceState, ServiceEvent};
use middle::database::Change;
use middle::object::StateChange;
use middle::settings::ReadWriteMode;

use super::commands::Refusal;
use super::fault_domains;
use crate::api::{AdminCommand, code};
use crate::rcm::Rcm;
use crate::rcm::groups::persist;
use crate::rcm::owners::drain::space_degraded;
use crate::rcm::owners::placement::Reason;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Rcm {
    /// What has to be agreed on by the cluster before a command takes effect; nothing where it
    /// takes effect here and now.
    pub(crate) fn changes_for(
        &mut self,
        turn: &mut Turn<'_, '_>,
        command: &AdminCommand,
    ) -> Result<Vec<Change>, Refusal> {
        match command {
            AdminCommand::PauseNode { drain, .. } => self.pause_changes(turn, *drain),
            AdminCommand::DrainTo { .. } => self.pause_changes(turn, true),
            AdminCommand::ResumeNode { failback, .. } => self.resume_changes(turn, *failback),
            AdminCommand::MoveGroup { group, to } => {
                self.stays_put(*group)?;
                self.validate_move(turn, *group, *to)
            }
            AdminCommand::QueueMove { group, to } => {
                self.stays_put(*group)?;
                self.validate_queued_move(turn, *group, *to)
            }
            AdminCommand::MoveGroupBy { group, to, rules } => {
                self.stays_put(*group)?;
                self.validate_ruled_move(turn, *group, *to, *rules)
            }
            AdminCommand::MigrateMachine {
                group,
                to,
                migration,
            } => self.validate_migration(turn, *group, *to, *migration),
            AdminCommand::FailOverReplica {
                resource,
                allow_data_loss,
                ..
            } => self.validate_replica_failover(turn, *resource, *allow_data_loss),
            AdminCommand::ResumeReplica { resource, node } => {
                self.validate_resumed_replica(turn, *resource, *node)
            }
            AdminCommand::ReportReplicas { resource, report } => {
                self.validate_replica_report(turn, *resource, report)
            }
            AdminCommand::ReportSpaces { degraded } => Ok(vec![space_degraded(*degraded)]),
            AdminCommand::OnlineGroup { group } => self.validate_group(turn, *group, true),
            AdminCommand::OfflineGroup { group } => self.validate_group(turn, *group, false),
            AdminCommand::OnlineResource { resource } => {
                self.stays_put(self.group_of(*resource)?)?;
                let mut wanted = self.with_providers(*resource);
                wanted.reverse();
                Ok(persist::online(&turn.middle().hive, &self.model, &wanted))
            }
            AdminCommand::OfflineResource { resource } => {
                self.stays_put(self.group_of(*resource)?)?;
                Ok(persist::offline(&turn.middle().hive, *resource))
            }
            AdminCommand::FailResource { resource } => self.validate_failing(*resource),
            AdminCommand::SetMaintenanceMode { resource, on, at } => {
                self.validate_maintenance(turn, *resource, *at)?;
                Ok(self.maintenance_changes(turn, *resource, *on))
            }
            AdminCommand::VolumeIo { resource, io, .. } => {
                self.validate_volume_io(*resource, io).map(|()| Vec::new())
            }
            AdminCommand::ControlResource {
                resource, input, ..
            } => self.validate_control(*resource, input).map(|()| Vec::new()),
            AdminCommand::ControlType { label, input, .. } => match self.of_type(turn, label) {
                Some(resource) => self.validate_control(resource, input).map(|()| Vec::new()),
                None => Ok(Vec::new()),
            },
            AdminCommand::ListObjects
            | AdminCommand::ControlCluster { .. }
            | AdminCommand::AwaitTask { .. } => Ok(Vec::new()),
            AdminCommand::GetProperty { .. }
            | AdminCommand::ListProperties { .. }
            | AdminCommand::Describe { .. } => {
                // A read that a majority has to agree to is one after an update of nothing.
                let mode = turn.middle().settings.read_write_mode;
                let by_majority = mode == ReadWriteMode::MajorityReadWrite;
                let barrier = by_majority.then_some(Change::State(StateChange::Barrier));
                Ok(barrier.into_iter().collect())
            }
            AdminCommand::SetProperty {
                object,
                name,
                value,
            } => self.validate_property(turn, object, name, value),
            AdminCommand::EvictNode { node } => self.validate_evict(turn, *node),
            AdminCommand::AddNode { node, settings } => self.validate_add(turn, *node, settings),
            AdminCommand::UpdateFunctionalLevel => {
                let validated = self.validate_level(turn);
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
            } => self.validate_quorum(turn, (*witness, *endpoint), *disk_only),
            AdminCommand::AddDisk { disk } => self.add_disk(turn, *disk),
            AdminCommand::MoveToAvailableStorage { resource } => {
                self.move_to_available_storage(turn, *resource)
            }
            AdminCommand::PlaceAvailableStorage { to } => self.place_available_storage(turn, *to),
            AdminCommand::SetSharedVolume { resource, shared } => match shared {
                true => self.add_shared_volume(turn, *resource),
                false => self.remove_shared_volume(turn, *resource),
            },
            AdminCommand::ChangeFaultDomains { change } => fault_domains::change(turn, change),
            AdminCommand::CreateGroup {
                settings,
                resources,
            } => self.validate_new_group(turn, settings, resources),
            AdminCommand::DeleteGroup {
                group,
                with_resources,
            } => self.validate_deleted_group(turn, *group, *with_resources),
            AdminCommand::CreateResource { settings } => self.validate_new_resource(turn, settings),
            AdminCommand::DeleteResource { resource } => {
                self.validate_deleted_resource(turn, *resource)
            }
            AdminCommand::ChangeResourceGroup { resource, group } => {
                self.validate_other_group(turn, *resource, *group)
            }
            AdminCommand::AddDependency { resource, provider } => {
                self.validate_dependency(turn, *resource, *provider, true)
            }
            AdminCommand::RemoveDependency { resource, provider } => {
                self.validate_dependency(turn, *resource, *provider, false)
            }
            AdminCommand::AddPossibleOwner { resource, node } => {
                self.validate_possible_owner(turn, *resource, *node, true)
            }
            AdminCommand::RemovePossibleOwner { resource, node } => {
                self.validate_possible_owner(turn, *resource, *node, false)
            }
            AdminCommand::CreateResourceType {
                name,
                display_name,
                dll,
            } => self.register_type(turn, name, display_name, dll),
            AdminCommand::DeleteResourceType { name } => self.unregister_type(name),
            AdminCommand::SetPrivate {
                object,
                name,
                value,
                create,
            } => self.validate_private(turn, object, (name, value.as_ref()), *create),
        }
    }

    fn validate_group(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        online: bool,
    ) -> Result<Vec<Change>, Refusal> {
        self.stays_put(group)?;
        let hive = &turn.middle().hive;
        Ok(persist::group(hive, &self.model, group, online))
    }

    pub(crate) fn stays_put(&self, group: GroupId) -> Result<(), Refusal> {
        let known = self.groups.get(&group);
        let group = self.model.group_name(group);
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
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
    ) -> Result<Vec<Change>, Refusal> {
        self.refuse_locked(group)?;
        self.validate_target(turn, group, to)
    }

    pub(crate) fn refuse_locked(&self, group: GroupId) -> Result<(), Refusal> {
        let locked = self.model.groups.get(&group).is_some_and(|it| it.locked);
        let name = self.model.group_name(group);
        let refusal = || Refusal(code::LOCKED, format!("group {name} is locked from moving"));
        if locked { Err(refusal()) } else { Ok(()) }
    }

    /// Whether a group can go to this node now, or to any.
    pub(crate) fn validate_target(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
    ) -> Result<Vec<Change>, Refusal> {
        let Some(to) = to else {
            let owner = turn.me();
            let reason = "no other possible owner is up".to_owned();
            let available = self.available(turn, group);
            let choice = self.choice(turn, group, Reason::BestPossible { owner }, available);
            return match choice {
                Some(_) => Ok(vec![]),
                None => Err(Refusal(code::NODE_CANNOT_HOST, reason)),
            };
        };
        self.refuse_absent(turn, to)?;
        if !self.can_host(turn, group, to) {
            let name = turn.middle().settings.node_name(to);
            let group = self.model.group_name(group);
            let reason = format!("{name} is not a possible owner of group {group}");
            return Err(Refusal(code::NOT_GROUP_OWNER, reason));
        }
        Ok(vec![])
    }

    /// A node takes a group only while it is a member and not paused.
    pub(super) fn refuse_absent(&self, turn: &Turn<'_, '_>, node: NodeId) -> Result<(), Refusal> {
        self.live_member(turn, node)?;
        if turn.middle().objects.paused.contains(node) {
            let name = turn.middle().settings.node_name(node);
            return Err(Refusal(code::NODE_PAUSED, format!("{name} is paused")));
        }
        Ok(())
    }

    fn validate_failing(&self, resource: ResourceId) -> Result<Vec<Change>, Refusal> {
        let name = self.model.resource_name(resource);
        match self.state_of(resource) {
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

    /// Maintenance mode is for disks that are online, and never for the witness (reference section
    /// 1.1).
    fn validate_maintenance(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
        at: Option<NodeId>,
    ) -> Result<(), Refusal> {
        let name = self.model.resource_name(resource);
        let refuse = |code, reason: &str| Err(Refusal(code, format!("resource {name} {reason}")));
        let kind = self.model.resources.get(&resource).map(|it| it.kind());
        if at.is_some_and(|at| at != turn.me()) {
            return refuse(code::NOT_RESOURCE_OWNER, "belongs to another node");
        }
        if self.witness_resource(turn) == Some(resource) {
            return refuse(code::INVALID_REQUEST, "is the witness");
        }
        if kind != Some(ResourceKind::PhysicalDisk) {
            return refuse(
                code::INVALID_REQUEST,
                "is not a disk; only disks have maintenance mode",
            );
        }
        match self.state_of(resource) {
            ResourceState::Online => Ok(()),
            state => refuse(code::INVALID_STATE, &format!("is {state}, not Online")),
        }
    }
}
