//! Requests of resource DLLs, and the private properties that administrators set through them.
//!
//! Facts: reference section 1.4. A DLL's write is answered once the cluster has committed it.

use base::{HostId, ResourceId};
use middle::database::Change;

use super::commands::{Origin, Refusal};
use super::control::Control;
use crate::api::{AdminCommand, Object, code};
use crate::dll::{self, Cluster, Reply, Request};
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::report::Then;
use crate::rcm::requests::commands::{answer_done, refuse, submit};
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryResult, HostCommand, Output};

/// CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES
const SET_PRIVATE_PROPERTIES: u32 = 0x0140_0086;
/// ERROR_RESOURCE_PROPERTIES_STORED: the properties are stored, and take effect at the next Online.
const PROPERTIES_STORED: u32 = 5024;

/// A DLL's request that waits for its reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Caller {
    pub host: HostId,
    pub ticket: u32,
}

impl Caller {
    pub(crate) fn reply(self, turn: &mut Turn<'_, '_>, reply: Reply) {
        let Self { host, ticket } = self;
        let command = HostCommand::DllReply { ticket, reply };
        turn.emit(Output::Host { host, command });
    }
}

impl Resources {
    /// Passes a SetPrivate command to the resource's DLL, if the resource is open here. Returns
    /// whether the command is thereby taken care of.
    pub(super) fn offer_to_dll(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        origin: Origin,
        command: &AdminCommand,
    ) -> bool {
        let AdminCommand::SetPrivate {
            object: Object::Resource { resource },
            name,
            value: Some(value),
            ..
        } = command
        else {
            return false;
        };
        if !is_dll(turn.model, *resource) || !self.is_instance_open(*resource) {
            return false;
        }
        let input = dll::property_list(name, value);
        if let Err(refusal) = self.validate_control(*resource, &input) {
            refuse(turn, origin, refusal);
        } else if let Some(record) = self.records.get_mut(resource) {
            record.control = Some(Control {
                origin,
                code: SET_PRIVATE_PROPERTIES,
                input,
                called: false,
                command: Some(Box::new(command.clone())),
            });
            self.call_next(turn, groups, *resource);
        }
        true
    }
}

pub(crate) fn dll_request(
    turn: &mut Turn<'_, '_>,
    groups: &Groups,
    caller: Caller,
    resource: ResourceId,
    request: &Request,
) {
    let cluster = Cluster {
        name: &turn.middle().settings.cluster_name,
        hive: &turn.middle().hive,
        model: turn.model,
        resource,
    };
    match cluster.serve(request) {
        (reply, changes) if changes.is_empty() => caller.reply(turn, reply),
        _ if !groups.open => caller.reply(turn, Reply::error(code::NO_QUORUM)),
        _ if turn.report.is_full() => caller.reply(turn, Reply::error(code::BUSY)),
        (reply, changes) => {
            let changes = changes.into_iter().map(Change::Hive).collect();
            turn.report.push(changes, Then::Reply { caller, reply });
        }
    }
}

pub(super) fn is_dll(model: &Model, id: ResourceId) -> bool {
    let settings = model.resources.get(&id);
    settings.is_some_and(|it| it.parameters.dll().is_some())
}

/// Handles a DLL's result for SetPrivate: stored, refused, or left to the cluster service.
pub(super) fn dll_has_set(
    turn: &mut Turn<'_, '_>,
    origin: Origin,
    command: AdminCommand,
    result: EntryResult,
) {
    match result {
        EntryResult::Failure {
            code: code::INVALID_FUNCTION,
        } => submit(turn, origin, Vec::new(), Then::Validate { origin, command }),
        EntryResult::Failure { code } if code != PROPERTIES_STORED => {
            let reason = "the resource DLL refused the value; see the cluster log".to_owned();
            refuse(turn, origin, Refusal(code, reason));
        }
        _ => answer_done(turn, origin),
    }
}
