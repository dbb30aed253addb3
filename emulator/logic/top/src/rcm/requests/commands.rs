//! Administrators' commands: sent to the node that can carry them out, validated there, answered
//! once.
//!
//! A command that changes the cluster database takes effect when the change is committed. So a
//! refusal marked `definite` means that the command had no effect, and a positive answer means that
//! it had, on the node that was asked too. Error numbers are Windows Server's (see `api::code`).

use base::{GroupId, NodeId, NodeSet, NodeStanding, RequestId, ResourceId};
use middle::database::Change;

use super::tasks::is_repeated;
use crate::api::{AdminCommand, AdminReply, Object, code};
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::isolated;
use crate::rcm::owners::isolated::{is_resource_unmonitored, is_unmonitored, unmonitored_refusal};
use crate::rcm::owners::owner::members;
use crate::rcm::owners::readiness::answer_volume;
use crate::rcm::report::Then;
use crate::rcm::requests::Admin;
use crate::rcm::requests::ask_cluster::ask_cluster;
use crate::rcm::requests::describe::describe;
use crate::rcm::requests::dlls::is_dll;
use crate::rcm::requests::evict::evicting_member;
use crate::rcm::requests::properties::{objects, properties_of, property_value};
use crate::rcm::requests::tasks::accept;
use crate::rcm::requests::validate::changes_for;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output};

/// The source of a command, which gets the reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A client at this node or at another member.
    Client { node: NodeId, request: RequestId },
    /// Resource control itself, which needs no reply.
    Internal,
}

/// A refusal that certainly had no effect: the Windows error number and the reason.
#[derive(Debug)]
pub(crate) struct Refusal(pub u32, pub String);

impl From<Refusal> for AdminReply {
    fn from(Refusal(code, reason): Refusal) -> Self {
        Self::Refused {
            code,
            reason,
            definite: true,
        }
    }
}

impl Admin {
    /// Handles a client's request: carries it out here, or forwards it to the responsible node.
    pub(crate) fn command(
        &mut self,
        turn: &mut Turn<'_, '_>,
        supervisor: &mut Supervisor,
        request: RequestId,
        command: AdminCommand,
    ) {
        let origin = Origin::Client {
            node: turn.me(),
            request,
        };
        if let AdminCommand::AwaitTask { task } = command {
            return self.await_task(turn, request, task);
        }
        if is_repeated(turn, origin, &command) {
            return accept(turn, supervisor, origin, &command);
        }
        match handler(turn, &supervisor.groups, &command) {
            Err(refusal) => refuse(turn, origin, refusal),
            Ok(node) if node == turn.me() => self.carry_out(turn, supervisor, origin, command),
            Ok(node) if self.clients.forward(request, node) => {
                let to = NodeSet::one(node);
                let message = Message::Command { request, command };
                turn.emit(Output::Send { to, message });
            }
            Ok(_) => {
                let reason = "too many requests of this node are under way".to_owned();
                refuse(turn, origin, Refusal(code::BUSY, reason));
            }
        }
    }

    /// Handles a message from another member.
    pub(crate) fn message(
        &mut self,
        turn: &mut Turn<'_, '_>,
        supervisor: &mut Supervisor,
        from: NodeId,
        message: Message,
    ) {
        match message {
            Message::ClaimCoreGroup => supervisor.groups.core_group_claimed(turn, from),
            Message::StartProvider { group } => supervisor.start_provider(turn, group),
            Message::AskVolume { disk } => answer_volume(turn, from, disk),
            Message::HasVolume { disk } => supervisor.groups.readiness.answered(turn, from, disk),
            Message::Command { request, command } => {
                let origin = Origin::Client {
                    node: from,
                    request,
                };
                self.carry_out(turn, supervisor, origin, command);
            }
            Message::Reply {
                request,
                reply,
                applied,
            } => self.clients.replied(request, from, reply, applied),
        }
    }

    /// Passes on the replies of other nodes, once this node has applied what they had applied.
    pub(crate) fn pass_on_replies(&mut self, turn: &mut Turn<'_, '_>) {
        for (request, reply) in self.clients.take_replies(turn.middle().applied) {
            turn.emit(Output::Reply { request, reply });
        }
    }

    /// Starts a command, unless it is delayed after an eviction or passed to a resource DLL.
    pub(crate) fn carry_out(
        &mut self,
        turn: &mut Turn<'_, '_>,
        supervisor: &mut Supervisor,
        origin: Origin,
        command: AdminCommand,
    ) {
        let Some(command) = self.hold_addition(turn, origin, command) else {
            return;
        };
        if !supervisor
            .resources
            .offer_to_dll(turn, &mut supervisor.groups, origin, &command)
        {
            supervisor.begin(turn, origin, command);
        }
    }

    /// Fails the unanswered forwarded requests after a change of view; their outcome is unknown.
    pub(crate) fn fail_forwarded_requests(&mut self, turn: &mut Turn<'_, '_>) {
        // A view opens with every update that was committed before it.
        for (request, reply) in self.clients.take_replies(u64::MAX) {
            turn.emit(Output::Reply { request, reply });
        }
        for (request, node) in self.clients.take_forwarded() {
            let name = turn.middle().settings.node_name(node);
            let reply = AdminReply::Refused {
                code: code::NODE_DOWN,
                reason: format!("the membership changed while {name} carried it out"),
                definite: false,
            };
            turn.emit(Output::Reply { request, reply });
        }
    }
}

impl Supervisor {
    /// Starts a command: queues a write for validation under the global update lock, and validates
    /// any other command at once.
    pub(super) fn begin(&mut self, turn: &mut Turn<'_, '_>, origin: Origin, command: AdminCommand) {
        let (changes, then) = match command.writes() {
            true => (Vec::new(), Then::Validate { origin, command }),
            false => match validate(turn, self, &command) {
                Err(refusal) => return refuse(turn, origin, refusal),
                Ok(none) if none.is_empty() => return self.carry_out_here(turn, origin, command),
                Ok(barrier) => (barrier, Then::Act { origin, command }),
            },
        };
        submit(turn, origin, changes, then);
    }

    /// Carries out a command whose changes are committed, if it has any, and answers.
    pub(crate) fn carry_out_here(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        command: AdminCommand,
    ) {
        match command {
            AdminCommand::ControlResource {
                resource,
                code,
                input,
            } => self
                .resources
                .control(turn, &mut self.groups, origin, resource, code, input),
            AdminCommand::VolumeIo { resource, io, .. } => {
                self.groups.volumes.volume_io(turn, origin, resource, io);
            }
            AdminCommand::MigrateMachine {
                group,
                to,
                migration,
            } => self.migrate_for(turn, origin, group, to, migration),
            AdminCommand::ControlType { label, code, input } => match self
                .groups
                .of_type(turn, &label)
            {
                Some(resource) => {
                    self.resources
                        .control(turn, &mut self.groups, origin, resource, code, input)
                }
                None => {
                    let reason = format!("there is no resource of type `{label}`");
                    let refusal = Refusal(code::RESOURCE_NOT_FOUND, reason);
                    refuse(turn, origin, refusal);
                }
            },
            AdminCommand::GetProperty { object, name } => {
                match property_value(turn, self, &object, &name) {
                    Ok(value) => answer(turn, origin, AdminReply::Value { value }),
                    Err(refusal) => refuse(turn, origin, refusal),
                }
            }
            AdminCommand::ControlCluster { code, input } => match ask_cluster(turn, code, &input) {
                Ok(bytes) => answer(turn, origin, AdminReply::Data { bytes }),
                Err(refusal) => refuse(turn, origin, refusal),
            },
            AdminCommand::ListObjects => {
                let entries = objects(turn);
                answer(turn, origin, AdminReply::Objects { entries });
            }
            AdminCommand::Describe { own } => {
                let objects = describe(turn, self, own);
                let fault_domains = super::fault_domains::list(turn);
                let reply = AdminReply::Description {
                    objects,
                    fault_domains,
                };
                answer(turn, origin, reply);
            }
            AdminCommand::ListProperties { object } => {
                let values = properties_of(turn, self, &object);
                answer(turn, origin, AdminReply::Properties { values });
            }
            command => {
                self.act(turn, &command);
                self.start_providers(turn, origin, &command);
                accept(turn, self, origin, &command);
            }
        }
    }
}

/// Returns the node that has to carry out a command.
pub(crate) fn handler(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    command: &AdminCommand,
) -> Result<NodeId, Refusal> {
    if !groups.open {
        return Err(no_quorum());
    }
    match command {
        AdminCommand::MoveGroup { group, .. }
        | AdminCommand::QueueMove { group, .. }
        | AdminCommand::MoveGroupBy { group, .. }
        | AdminCommand::MigrateMachine { group, .. }
        | AdminCommand::OnlineGroup { group }
        | AdminCommand::OfflineGroup { group }
        | AdminCommand::DeleteGroup { group, .. } => owner_of(turn, *group),
        AdminCommand::OnlineResource { resource }
        | AdminCommand::OfflineResource { resource }
        | AdminCommand::FailResource { resource }
        | AdminCommand::SetMaintenanceMode { resource, .. }
        | AdminCommand::ControlResource { resource, .. } => {
            owner_of(turn, group_of(turn.model, *resource)?)
        }
        AdminCommand::PauseNode { node, .. }
        | AdminCommand::DrainTo { node, .. }
        | AdminCommand::ResumeNode { node, .. }
        | AdminCommand::FailOverReplica { to: node, .. }
        | AdminCommand::VolumeIo { at: node, .. } => live_member(turn, *node),
        // Only the owner, or the node itself, knows these status properties.
        AdminCommand::GetProperty {
            object: Object::Group { group },
            name,
        } if name.eq_ignore_ascii_case("StatusInformation") && !is_unmonitored(turn, *group) => {
            owner_of(turn, *group)
        }
        AdminCommand::GetProperty {
            object: Object::Resource { resource },
            name,
        } if name.eq_ignore_ascii_case("StatusInformation")
            && !is_resource_unmonitored(turn, *resource) =>
        {
            owner_of(turn, group_of(turn.model, *resource)?)
        }
        AdminCommand::GetProperty {
            object: Object::Node { node },
            name,
        } if (name.eq_ignore_ascii_case("StatusInformation")
            || name.eq_ignore_ascii_case("NodeDrainStatus"))
            && turn.middle().objects.standing(*node) == NodeStanding::Normal =>
        {
            live_member(turn, *node)
        }
        AdminCommand::SetPrivate {
            object: Object::Resource { resource },
            ..
        } if is_dll(turn.model, *resource) => owner_of(turn, group_of(turn.model, *resource)?),
        AdminCommand::EvictNode { node } => evicting_member(turn, *node),
        AdminCommand::CreateResource { settings } => owner_of(turn, settings.group),
        AdminCommand::DeleteResource { resource }
        | AdminCommand::ChangeResourceGroup { resource, .. }
        | AdminCommand::MoveToAvailableStorage { resource }
        | AdminCommand::SetSharedVolume { resource, .. }
        | AdminCommand::AddDependency { resource, .. }
        | AdminCommand::RemoveDependency { resource, .. }
        | AdminCommand::RemovePossibleOwner { resource, .. } => {
            owner_of(turn, group_of(turn.model, *resource)?)
        }
        // A group without an owner may only get an owner after a possible owner is added, so any
        // node may carry out this command for such a group.
        AdminCommand::AddPossibleOwner { resource, .. } => {
            match owner_of(turn, group_of(turn.model, *resource)?) {
                Err(Refusal(code::GROUP_NOT_AVAILABLE, _)) => Ok(turn.me()),
                owner => owner,
            }
        }
        // The owner of the core group knows whether the witness is online.
        AdminCommand::SetQuorum { .. } => owner_of(turn, CORE_GROUP),
        AdminCommand::AddNode { .. }
        | AdminCommand::AddDisk { .. }
        | AdminCommand::PlaceAvailableStorage { .. }
        | AdminCommand::ChangeFaultDomains { .. }
        | AdminCommand::CreateGroup { .. }
        | AdminCommand::ControlType { .. }
        | AdminCommand::ControlCluster { .. }
        | AdminCommand::GetProperty { .. }
        | AdminCommand::ListProperties { .. }
        | AdminCommand::ListObjects
        | AdminCommand::Describe { .. }
        | AdminCommand::UpdateFunctionalLevel
        | AdminCommand::CreateResourceType { .. }
        | AdminCommand::DeleteResourceType { .. }
        | AdminCommand::SetPrivate { .. }
        | AdminCommand::ResumeReplica { .. }
        | AdminCommand::ReportReplicas { .. }
        | AdminCommand::ReportSpaces { .. }
        | AdminCommand::ReportDestination { .. }
        | AdminCommand::AwaitTask { .. }
        | AdminCommand::SetProperty { .. } => Ok(turn.me()),
    }
}

pub(crate) fn group_of(model: &Model, resource: ResourceId) -> Result<GroupId, Refusal> {
    let settings = model.resources.get(&resource);
    settings.map(|settings| settings.group).ok_or_else(|| {
        Refusal(
            code::RESOURCE_NOT_FOUND,
            format!("there is no resource {resource}"),
        )
    })
}

pub(super) fn owner_of(turn: &Turn<'_, '_>, group: GroupId) -> Result<NodeId, Refusal> {
    if !turn.model.groups.contains_key(&group) {
        let reason = format!("there is no group {group}");
        return Err(Refusal(code::GROUP_NOT_FOUND, reason));
    }
    if is_unmonitored(turn, group) {
        return Err(unmonitored_refusal(turn.model, group));
    }
    let row = turn.middle().objects.groups.get(&group);
    row.map(|row| row.owner)
        .filter(|owner| members(turn).contains(*owner))
        .ok_or_else(|| {
            let group = turn.model.group_name(group);
            let reason = format!("group {group} has no owner at the moment; try again");
            Refusal(code::GROUP_NOT_AVAILABLE, reason)
        })
}

pub(crate) fn live_member(turn: &Turn<'_, '_>, node: NodeId) -> Result<NodeId, Refusal> {
    let settings = &turn.middle().settings;
    if !settings.nodes.contains_key(&node) {
        let reason = format!("there is no node {node}");
        return Err(Refusal(code::NODE_NOT_FOUND, reason));
    }
    if !members(turn).contains(node) {
        return Err(isolated::absent(turn, node));
    }
    Ok(node)
}

/// Queues the changes of a command as a proposal, or refuses the command if the queue is full.
pub(super) fn submit(turn: &mut Turn<'_, '_>, origin: Origin, changes: Vec<Change>, then: Then) {
    if turn.report.is_full() {
        let reason = "too many changes wait for the cluster".to_owned();
        return refuse(turn, origin, Refusal(code::BUSY, reason));
    }
    turn.report.push(changes, then);
}

/// Validates a command and returns its changes. Refuses the command if another node is responsible.
pub(crate) fn validate(
    turn: &mut Turn<'_, '_>,
    supervisor: &Supervisor,
    command: &AdminCommand,
) -> Result<Vec<Change>, Refusal> {
    let node = handler(turn, &supervisor.groups, command)?;
    if node != turn.me() {
        return Err(other_owner_refusal(turn, node));
    }
    changes_for(turn, supervisor, command)
}

pub(super) fn other_owner_refusal(turn: &Turn<'_, '_>, node: NodeId) -> Refusal {
    let name = turn.middle().settings.node_name(node);
    let reason = format!("the owner is {name} now; try again");
    Refusal(code::NOT_GROUP_OWNER, reason)
}

pub(crate) fn refuse(turn: &mut Turn<'_, '_>, origin: Origin, refusal: Refusal) {
    answer(turn, origin, refusal.into());
}

/// Replies that the cluster has no quorum; `definite` if the command certainly had no effect.
pub(crate) fn answer_no_quorum(turn: &mut Turn<'_, '_>, origin: Origin, definite: bool) {
    let Refusal(code, reason) = no_quorum();
    let reply = AdminReply::Refused {
        code,
        reason,
        definite,
    };
    answer(turn, origin, reply);
}

pub(crate) fn answer_done(turn: &mut Turn<'_, '_>, origin: Origin) {
    answer(turn, origin, AdminReply::Done);
}

fn no_quorum() -> Refusal {
    let reason = "the cluster has no quorum or is regrouping; try again".to_owned();
    Refusal(code::NO_QUORUM, reason)
}

/// Sends a reply to the client, through the node that received its request.
pub(crate) fn answer(turn: &mut Turn<'_, '_>, origin: Origin, reply: AdminReply) {
    let Origin::Client { node, request } = origin else {
        return;
    };
    if node == turn.me() {
        turn.emit(Output::Reply { request, reply });
    } else {
        let to = NodeSet::one(node);
        let message = Message::Reply {
            request,
            reply,
            applied: turn.middle().applied,
        };
        turn.emit(Output::Send { to, message });
    }
}
