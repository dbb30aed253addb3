//! Carries out an administrator's command on the responsible node.
//!
//! Facts: reference sections 1.1 (maintenance mode), 1.2 (FailClusterResource) and 3.1.

use base::{GroupId, NodeId, ResourceId, ResourceState};

use crate::api::AdminCommand;
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::commands::group_of;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

impl Supervisor {
    /// Applies a validated command to this node's groups and resources.
    pub(crate) fn act(&mut self, turn: &mut Turn<'_, '_>, command: &AdminCommand) {
        match command {
            AdminCommand::MoveGroup { group, to } => self.groups.act_move(turn, *group, *to),
            AdminCommand::QueueMove { group, to } => self.groups.queue_move(turn, *group, *to),
            AdminCommand::MoveGroupBy { group, to, rules } => {
                self.groups.act_move(turn, *group, *to);
                self.groups.move_by(*group, *rules);
            }
            AdminCommand::FailOverReplica { resource, .. } => {
                if let Ok(group) = group_of(turn.model, *resource) {
                    self.set_group_wanted(group, true);
                }
            }
            AdminCommand::OnlineGroup { group } => {
                self.await_providers(turn, *group);
                self.set_group_wanted(*group, true);
            }
            AdminCommand::OfflineGroup { group } => self.set_group_wanted(*group, false),
            AdminCommand::OnlineResource { resource } => {
                for id in with_providers(turn.model, *resource) {
                    self.clear_cold_start(id);
                    self.set_wanted(id, true);
                }
            }
            AdminCommand::OfflineResource { resource } => self.set_wanted(*resource, false),
            AdminCommand::FailResource { resource } => {
                let state = self.resources.state_of(*resource);
                if matches!(state, ResourceState::Online | ResourceState::OnlinePending) {
                    self.resources.fail(turn, &mut self.groups, *resource);
                }
            }
            AdminCommand::PauseNode { drain: true, .. } => self.drain(turn, None),
            AdminCommand::DrainTo { to, .. } => self.drain(turn, Some(*to)),
            AdminCommand::SetMaintenanceMode { resource, on, .. } => {
                if let Some(record) = self.resources.records.get_mut(resource) {
                    record.maintenance = *on && record.state == ResourceState::Online;
                }
            }
            AdminCommand::PauseNode { drain: false, .. }
            | AdminCommand::ResumeNode { .. }
            | AdminCommand::MigrateMachine { .. }
            | AdminCommand::ResumeReplica { .. }
            | AdminCommand::ReportReplicas { .. }
            | AdminCommand::ReportSpaces { .. }
            | AdminCommand::ReportDestination { .. }
            | AdminCommand::AwaitTask { .. }
            | AdminCommand::VolumeIo { .. }
            | AdminCommand::ControlResource { .. }
            | AdminCommand::ControlType { .. }
            | AdminCommand::ControlCluster { .. }
            | AdminCommand::GetProperty { .. }
            | AdminCommand::ListProperties { .. }
            | AdminCommand::ListObjects
            | AdminCommand::Describe { .. }
            | AdminCommand::SetPrivate { .. }
            | AdminCommand::SetProperty { .. }
            | AdminCommand::EvictNode { .. }
            | AdminCommand::AddNode { .. }
            | AdminCommand::AddDisk { .. }
            | AdminCommand::MoveToAvailableStorage { .. }
            | AdminCommand::PlaceAvailableStorage { .. }
            | AdminCommand::SetSharedVolume { .. }
            | AdminCommand::ChangeFaultDomains { .. }
            | AdminCommand::UpdateFunctionalLevel
            | AdminCommand::CreateResourceType { .. }
            | AdminCommand::DeleteResourceType { .. }
            | AdminCommand::CreateGroup { .. }
            | AdminCommand::DeleteGroup { .. }
            | AdminCommand::CreateResource { .. }
            | AdminCommand::DeleteResource { .. }
            | AdminCommand::ChangeResourceGroup { .. }
            | AdminCommand::AddDependency { .. }
            | AdminCommand::RemoveDependency { .. }
            | AdminCommand::AddPossibleOwner { .. }
            | AdminCommand::RemovePossibleOwner { .. } => {}
            // Setting the witness also restarts a witness resource that has failed or is offline.
            AdminCommand::SetQuorum { .. } => {
                if let Some(witness) = witness_resource(turn) {
                    self.set_wanted(witness, true);
                }
            }
        }
    }

    fn set_group_wanted(&mut self, group: GroupId, wanted: bool) {
        if let Some(record) = self.groups.records.get_mut(&group) {
            record.cold &= !wanted;
        }
        for resource in self.groups.order_of(group) {
            self.set_wanted(resource, wanted);
        }
    }

    fn clear_cold_start(&mut self, id: ResourceId) {
        let group = self.resources.records.get(&id).map(|record| record.group);
        if let Some(record) = group.and_then(|group| self.groups.records.get_mut(&group)) {
            record.cold = false;
        }
    }

    pub(crate) fn set_wanted(&mut self, id: ResourceId, wanted: bool) {
        if let Some(record) = self.resources.records.get_mut(&id) {
            // A wanted resource should be online. The command also releases one that is held back
            // after a failure.
            record.wanted = wanted;
            record.last_try = false;
            record.held &= !wanted;
            self.groups.unsettled.insert(record.group);
        }
    }
}

impl Groups {
    pub(crate) fn act_move(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, to: Option<NodeId>) {
        match to {
            None => {
                if let Some(to) = self.best_target(turn, group) {
                    self.leave(group, Some(to), base::StateChangeCause::Move);
                }
            }
            Some(to) if to != turn.me() => {
                self.leave(group, Some(to), base::StateChangeCause::Move);
            }
            Some(_) => {}
        }
    }
}

/// Returns a resource followed by all its direct and indirect providers.
pub(crate) fn with_providers(model: &Model, resource: ResourceId) -> Vec<ResourceId> {
    let mut found = vec![resource];
    let mut at = 0;
    while let Some(next) = found.get(at).copied() {
        at += 1;
        let settings = model.resources.get(&next);
        for provider in settings
            .into_iter()
            .flat_map(|s| s.dependencies.providers())
        {
            if !found.contains(&provider) {
                found.push(provider);
            }
        }
    }
    found
}
