//! Control codes of resources and types: the resource handles a code first, and the cluster service
//! handles the codes that the resource declines.
//!
//! Facts: reference sections 1.3 (characteristics, classes), 1.4 (ERROR_INVALID_FUNCTION asks for
//! default handling) and 1.5 (a control code that does not return is a deadlock as well). The
//! codes' numbers are from Microsoft's crate `windows-sys`. In answers, numbers are
//! little-endian DWORDs and texts are UTF-16 with a final zero, as in Windows Server; property
//! lists are not implemented.

use base::migration::PREPARE_MOVE;
use base::{CallId, NodeId, ResourceId};

use super::commands::{Origin, Refusal};
use crate::api::{AdminCommand, AdminReply, code};
use crate::dll::{class, text};
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::commands::refuse;
use crate::rcm::requests::dlls::dll_has_set;
use crate::rcm::resources::Resources;
use crate::rcm::resources::resource::{Place, Timer};
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, EntryResult};
use crate::restype::{ResourceKind, Runner};

/// Longest input and output of a control code, in bytes.
const CONTROL_BYTES_MAX: usize = 65_536;

/// CLUSCTL_RESOURCE_GET_CHARACTERISTICS
const GET_CHARACTERISTICS: u32 = 0x0100_0005;
/// CLUSCTL_RESOURCE_GET_CLASS_INFO
const GET_CLASS_INFO: u32 = 0x0100_000D;
/// CLUSCTL_RESOURCE_GET_REQUIRED_DEPENDENCIES
const GET_REQUIRED_DEPENDENCIES: u32 = 0x0100_0011;
/// CLUSCTL_RESOURCE_GET_NAME
const GET_NAME: u32 = 0x0100_0029;
/// CLUSCTL_RESOURCE_GET_RESOURCE_TYPE
const GET_RESOURCE_TYPE: u32 = 0x0100_002D;
/// CLUSCTL_RESOURCE_GET_ID
const GET_ID: u32 = 0x0100_0039;
/// CLUSCTL_RESOURCE_TYPE_GET_ARB_TIMEOUT
const GET_ARB_TIMEOUT: u32 = 0x0200_0015;
/// The top byte of a type's control code is 2; that of a resource's is 1.
pub(crate) const OF_TYPES: u32 = 0x0200_0000;

/// A control code that is waiting or in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Control {
    pub origin: Origin,
    pub code: u32,
    pub input: Vec<u8>,
    /// Whether the entry point has been called.
    pub called: bool,
    /// The SetPrivate command that this control code passes to a resource DLL.
    pub command: Option<Box<AdminCommand>>,
}

impl Control {
    fn is_of_migration(&self) -> bool {
        self.code == PREPARE_MOVE && self.origin == Origin::Internal
    }
}

impl Resources {
    /// Checks the size of the input, and that the resource has no other control code under way.
    pub(crate) fn validate_control(&self, id: ResourceId, input: &[u8]) -> Result<(), Refusal> {
        if input.len() > CONTROL_BYTES_MAX {
            let reason = format!("a control code takes at most {CONTROL_BYTES_MAX} bytes");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        match self.records.get(&id) {
            Some(record) if record.control.is_some() => {
                let reason = format!("another control code of resource {id} is under way");
                Err(Refusal(code::BUSY, reason))
            }
            _ => Ok(()),
        }
    }

    /// Queues a control code for a resource. The reply may be sent later.
    pub(crate) fn control(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        origin: Origin,
        id: ResourceId,
        code: u32,
        input: Vec<u8>,
    ) {
        let open = self.is_instance_open(id);
        let control = Control {
            origin,
            code,
            input,
            called: false,
            command: None,
        };
        match self.records.get_mut(&id) {
            Some(record) if open => {
                record.control = Some(control);
                self.call_next(turn, groups, id);
            }
            // The resource has no open instance here, so the cluster service's default handling
            // applies.
            _ => answer_by_default(turn, id, &control),
        }
    }

    pub(super) fn is_instance_open(&self, id: ResourceId) -> bool {
        let place = self.records.get(&id).map(|record| record.place);
        match place {
            Some(Place::Host(host)) => self
                .hosts
                .get(&host)
                .is_some_and(|host| host.opened.contains(&id)),
            Some(Place::Disk(_) | Place::Share) | None => false,
        }
    }

    /// Calls the entry point for a control code that waits.
    pub(crate) fn call_control(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let Some(control) = self
            .records
            .get_mut(&id)
            .and_then(|record| record.control.as_mut())
            .filter(|control| !control.called)
        else {
            return;
        };
        control.called = true;
        let code = control.code;
        let input = control.input.clone();
        let point = if code >= OF_TYPES {
            EntryPoint::ResourceTypeControl { code, input }
        } else {
            EntryPoint::ResourceControl { code, input }
        };
        self.call(turn, id, point);
    }

    /// Handles the output of a control code that the resource has carried out.
    pub(crate) fn control_returned(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        call: CallId,
        output: Vec<u8>,
    ) {
        let Some(record) = self.records.get_mut(&id) else {
            return;
        };
        if record.call.is_some_and(|known| known.id == call) {
            record.call = None;
            record.clear(Timer::Call);
            self.controlled(turn, groups, id, EntryResult::Success, output);
            self.call_ended(turn, groups, id);
        }
    }

    /// Handles the result of a control code: replies to the client, or continues a migration.
    pub(crate) fn controlled(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: EntryResult,
        mut output: Vec<u8>,
    ) {
        let record = self.records.get_mut(&id);
        let Some(control) = record.and_then(|record| record.control.take()) else {
            return;
        };
        if let Some(command) = control.command {
            return dll_has_set(turn, control.origin, *command, result);
        }
        match result {
            EntryResult::Failure { code } if control.is_of_migration() => {
                self.migration_answered(turn, groups, id, Err(code));
            }
            _ if control.is_of_migration() => self.migration_answered(turn, groups, id, Ok(())),
            EntryResult::Failure {
                code: code::INVALID_FUNCTION,
            } => answer_by_default(turn, id, &control),
            EntryResult::Failure { code } => {
                let reason = format!("resource {id} refused control code {:#010x}", control.code);
                refuse(turn, control.origin, Refusal(code, reason));
            }
            EntryResult::Success | EntryResult::Watched | EntryResult::Pending => {
                output.truncate(CONTROL_BYTES_MAX);
                super::commands::answer(turn, control.origin, AdminReply::Data { bytes: output });
            }
        }
    }

    /// Fails a resource's control code after its host has ended.
    pub(crate) fn control_lost(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let record = self.records.get_mut(&id);
        if let Some(control) = record.and_then(|record| record.control.take()) {
            let reason = format!("the call to resource {id} timed out or its host ended");
            let refusal = Refusal(code::RESOURCE_CALL_TIMED_OUT, reason);
            refuse(turn, control.origin, refusal);
            if control.is_of_migration() {
                self.migration_answered(turn, groups, id, Err(code::RESOURCE_CALL_TIMED_OUT));
            }
        }
    }
}

impl Groups {
    /// Returns a resource of the type, preferably one on this node, whose host can answer for the
    /// type.
    pub(crate) fn of_type(&self, turn: &Turn<'_, '_>, label: &str) -> Option<ResourceId> {
        let here: NodeId = turn.me();
        turn.model
            .resources
            .iter()
            .filter(|(_, settings)| settings.type_name() == label)
            .map(|(id, settings)| (id, self.ownership.owner(settings.group) == Some(here)))
            .max_by_key(|(id, here)| (*here, std::cmp::Reverse(**id)))
            .map(|(id, _)| *id)
    }
}

fn answer_by_default(turn: &mut Turn<'_, '_>, id: ResourceId, control: &Control) {
    match default_answer(turn.model, id, control.code) {
        Some(bytes) => {
            super::commands::answer(turn, control.origin, AdminReply::Data { bytes });
        }
        None => {
            let reason = format!("nobody handles control code {:#010x}", control.code);
            refuse(
                turn,
                control.origin,
                Refusal(code::INVALID_FUNCTION, reason),
            );
        }
    }
}

fn default_answer(model: &Model, id: ResourceId, code: u32) -> Option<Vec<u8>> {
    let settings = model.resources.get(&id)?;
    let kind = settings.kind();
    let of_resource = if code >= OF_TYPES {
        code - OF_TYPES + 0x0100_0000
    } else {
        code
    };
    match of_resource {
        _ if code == GET_ARB_TIMEOUT => Some(dword(ARBITRATION_TIMEOUT_SECONDS)),
        GET_CHARACTERISTICS => Some(dword(characteristics(kind))),
        GET_CLASS_INFO => Some([dword(class(kind)), dword(0)].concat()),
        GET_REQUIRED_DEPENDENCIES => Some(required(kind)),
        GET_NAME if code < OF_TYPES => Some(text(&settings.name)),
        GET_RESOURCE_TYPE if code < OF_TYPES => Some(text(settings.type_name())),
        GET_ID if code < OF_TYPES => Some(text(&id.to_string())),
        _ => None,
    }
}

/// CLUSCTL_RESOURCE_TYPE_GET_ARB_TIMEOUT: documented default 60 s.
const ARBITRATION_TIMEOUT_SECONDS: u32 = 60;

/// Returns the CLUS_CHAR_* flags: quorum-capable 1, one per group 0x80.
fn characteristics(kind: ResourceKind) -> u32 {
    let quorum_capable = matches!(kind.runner(), Runner::Disk | Runner::Witness);
    u32::from(quorum_capable) | (u32::from(kind.descriptor().one_per_group) << 7)
}

/// Returns the names of the required provider types, each as null-terminated UTF-16.
fn required(kind: ResourceKind) -> Vec<u8> {
    let labels = kind
        .descriptor()
        .requires
        .iter()
        .filter_map(|needs| needs.first());
    labels.flat_map(|kind| text(kind.label())).collect()
}

pub(crate) fn dword(number: u32) -> Vec<u8> {
    number.to_le_bytes().to_vec()
}
