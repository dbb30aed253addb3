//! Logs the type-specific events of resources.
//!
//! Facts: reference sections 1.5 (1265), 2 (1054, 1055, 1077, 1585 to 1587), 9 (1039 to 1045, 1205,
//! 1563, 1564). Event 1049 is logged if Online fails with the error for an address in use.

use base::{Feature, GroupId, Notice, ResourceEvent, ResourceId, ServiceEvent, code};
use middle::settings::Witness;

use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::control::OF_TYPES;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;
use crate::restype::{ResourceKind, Runner};

impl Resources {
    /// Logs the addresses of a newly arrived group that are on subnets which this node is not on.
    pub(crate) fn log_foreign_addresses(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &Groups,
        id: GroupId,
    ) {
        self.networks.learn_networks(turn);
        let order = groups.records.get(&id).map(|group| group.order.as_slice());
        for resource in order.unwrap_or_default() {
            if self.networks.is_elsewhere(turn.model, *resource) {
                log_event(turn, *resource, ResourceEvent::NoInterface);
            }
        }
    }

    /// Logs an event if the call that has timed out was a control code of the resource type.
    pub(crate) fn log_type_control_timeout(&self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let Some(record) = self.records.get(&id) else {
            return;
        };
        let controls = record.call.is_some_and(|call| call.entry.is_control());
        let control = record.control.as_ref().filter(|_| controls);
        let of_type = control.is_some_and(|control| control.code >= OF_TYPES);
        if of_type
            && turn
                .middle()
                .settings
                .generation
                .has(Feature::TypeControlTimeout)
        {
            log_event(turn, id, ResourceEvent::TypeControlTimedOut);
        }
    }
}

pub(crate) fn log_event(turn: &mut Turn<'_, '_>, resource: ResourceId, event: ResourceEvent) {
    turn.notice(Notice::OfResource { resource, event });
}

fn kind_of(model: &Model, id: ResourceId) -> Option<ResourceKind> {
    model.resources.get(&id).map(|it| it.kind())
}

/// Logs the type's event for an Online that failed with the error `code`.
pub(crate) fn log_failed_online(turn: &mut Turn<'_, '_>, id: ResourceId, code: u32) {
    match kind_of(turn.model, id) {
        _ if code == code::ADDRESS_IN_USE => turn.notice(Notice::AddressInUse { resource: id }),
        Some(kind) if matches!(kind.runner(), Runner::Program { .. }) => {
            log_event(turn, id, ResourceEvent::ProgramNotStarted);
        }
        Some(kind) if is_service(kind) && code == code::SERVICE_DOES_NOT_EXIST => {
            log_event(turn, id, ResourceEvent::ServiceNotOpened);
        }
        Some(kind) if is_service(kind) => {
            log_event(turn, id, ResourceEvent::ServiceNotStarted);
        }
        Some(ResourceKind::FileShare) => {
            turn.notice(Notice::ShareNotCreated { resource: id, code });
        }
        Some(ResourceKind::FileShareWitness)
            if turn.middle().settings.witness == Witness::Share =>
        {
            // Online of a witness share arbitrates for the share even if no vote is missing, so its
            // failure is also a failed arbitration.
            let event = ServiceEvent::WitnessNotArbitrated;
            turn.notice(Notice::OfService { event });
            log_event(turn, id, ResourceEvent::WitnessNotOnline);
        }
        _ => {}
    }
}

/// Logs the type's event for a failed health check; `code` is the error from the host.
pub(crate) fn log_unhealthy(turn: &mut Turn<'_, '_>, id: ResourceId, code: u32) {
    match kind_of(turn.model, id) {
        Some(ResourceKind::FileShare) if code == code::SHARE_NOT_FOUND => {
            turn.notice(Notice::ShareNotFound { resource: id });
        }
        Some(ResourceKind::FileShare) => log_event(turn, id, ResourceEvent::ShareUnhealthy),
        Some(ResourceKind::FileServer) => {
            let event = match code {
                code::SERVER_NOT_STARTED => ResourceEvent::ServerServiceStopped,
                code::SHARE_NOT_FOUND => ResourceEvent::ServerNameMissing,
                _ => ResourceEvent::ServerUnhealthy,
            };
            log_event(turn, id, event);
        }
        Some(ResourceKind::IpAddress | ResourceKind::Ipv6Address) => {
            log_event(turn, id, ResourceEvent::AddressUnhealthy);
        }
        Some(kind) if is_service(kind) => {
            log_event(turn, id, ResourceEvent::ServiceFailed);
        }
        _ => {}
    }
}

/// Logs that a group is not completely online, because a resource stays failed.
pub(crate) fn log_incomplete(turn: &mut Turn<'_, '_>, group: GroupId) {
    turn.notice(Notice::GroupIncomplete { group });
}

fn is_service(kind: ResourceKind) -> bool {
    matches!(kind.runner(), Runner::Service { .. })
}
