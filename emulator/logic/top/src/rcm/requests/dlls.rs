//! Requests of resource DLLs, and the private properties that administrators set through them.
//!
//! Facts: reference section 1.4. A DLL's write is answered once the cluster has committed it.

use base::{HostId, ResourceId};
use middle::database::Change;

use super::commands::{Origin, Refusal};
use super::control::Control;
use crate::api::{AdminCommand, Object, code};
use crate::dll::{self, Cluster, Reply, Request};
use crate::rcm::report::Then;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryResult, HostCommand, Output, Rcm};

/// CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES
const SET_PRIVATE_PROPERTIES: u32 = 0x0140_0086;
/// ERROR_RESOURCE_PROPERTIES_STORED: they take effect at the next Online.
const PROPERTIES_STORED: u32 = 5024;

/// A request that waits for its reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Caller {
    pub host: HostId,
    pub ticket: u32,
}

impl Caller {
    pub(crate) fn reply(self, turn: &mut Turn<'_, '_>, reply: Reply) {
        let Self { host, ticket } = self;
        let command = HostCommand::DllReply { ticket, reply };
        turn.say(Output::Host { host, command });
    }
}

impl Rcm {
    pub(crate) fn dll_request(
        &mut self,
        turn: &mut Turn<'_, '_>,
        caller: Caller,
        resource: ResourceId,
        request: &Request,
    ) {
        let cluster = Cluster {
            name: &turn.middle().settings.cluster_name,
            hive: &turn.middle().hive,
            model: &self.model,
            resource,
        };
        match cluster.serve(request) {
            (reply, changes) if changes.is_empty() => caller.reply(turn, reply),
            _ if !self.open => caller.reply(turn, Reply::error(code::NO_QUORUM)),
            _ if self.report.is_full() => caller.reply(turn, Reply::error(code::BUSY)),
            (reply, changes) => {
                let changes = changes.into_iter().map(Change::Hive).collect();
                self.report.push(changes, Then::Reply { caller, reply });
            }
        }
    }

    pub(super) fn is_dll(&self, id: ResourceId) -> bool {
        let settings = self.model.resources.get(&id);
        settings.is_some_and(|it| it.parameters.dll().is_some())
    }

    /// Hands a private property to the DLL of its resource, if that is open here; whether it did.
    pub(super) fn offer_to_dll(
        &mut self,
        turn: &mut Turn<'_, '_>,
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
        if !self.is_dll(*resource) || !self.is_instance_open(*resource) {
            return false;
        }
        let input = dll::property_list(name, value);
        if let Err(refusal) = self.validate_control(*resource, &input) {
            self.refuse(turn, origin, refusal);
        } else if let Some(record) = self.resources.get_mut(resource) {
            record.control = Some(Control {
                origin,
                code: SET_PRIVATE_PROPERTIES,
                input,
                called: false,
                command: Some(Box::new(command.clone())),
            });
            self.pump(turn, *resource);
        }
        true
    }

    /// The DLL has stored the property, refused it, or left it to the cluster service.
    pub(super) fn dll_has_set(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        command: AdminCommand,
        result: EntryResult,
    ) {
        match result {
            EntryResult::Failure {
                code: code::INVALID_FUNCTION,
            } => self.begin(turn, origin, command),
            EntryResult::Failure { code } if code != PROPERTIES_STORED => {
                let reason = "the resource DLL refused the value; see the cluster log".to_owned();
                self.refuse(turn, origin, Refusal(code, reason));
            }
            _ => self.accept(turn, origin, &command),
        }
    }
}
