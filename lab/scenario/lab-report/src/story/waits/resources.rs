//! Finds in a run's log the long waits of resources: for health checks, entry points and restarts.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    EntryName, Feature, NodeId, Notice, ProductEvent, ResourceId, ResourceState, Timestamp,
};
use lab_backend::log::WorldEvent;
use lab_environment::products::ProductFault;
use lab_environment::script::Behaviour;
use lab_environment::{Fault, FaultId};
use lab_file::model::SqlFault;
use lab_plan::Plan;
use top::api::AdminCommand;

use super::Ending::{Early, Expired};
use super::nodes::of_service;
use super::{Key, Reason, Slot, Timers, reasons};
use crate::story::subjects::Subject;

/// How long the call of a health check may add to its interval.
const CALL_TIME: Duration = Duration::from_secs(6);

#[derive(Debug)]
struct Online {
    node: NodeId,
    healthy_since: Timestamp,
}

#[derive(Debug, Default)]
pub(super) struct Resources {
    online: BTreeMap<ResourceId, Online>,
    /// The faults that last until they are healed, with their resources.
    lasting: BTreeMap<FaultId, (ResourceId, Fault)>,
}

fn key(node: NodeId, slot: Slot, resource: ResourceId) -> Key {
    (Some(node), slot, Subject::Resource(resource))
}

impl Resources {
    pub(super) fn note_world_event(&mut self, timers: &mut Timers, event: &WorldEvent) {
        match *event {
            WorldEvent::Fault(id, fault) => {
                let Some(resource) = fault.resource() else {
                    return;
                };
                if fault.outlasts_restarts() {
                    self.lasting.insert(id, (resource, fault));
                }
                if let Some(&Online { node, .. }) = self.online.get(&resource) {
                    await_check(timers, node, resource, fault);
                }
            }
            WorldEvent::Healed(id) => {
                if let Some((resource, _)) = self.lasting.remove(&id)
                    && let Some(&Online { node, .. }) = self.online.get(&resource)
                {
                    timers.end(key(node, Slot::Check, resource), Early);
                }
            }
            WorldEvent::PowerOff(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::ServiceKilled(node)
            | WorldEvent::ServiceEnded(node, _) => self.online.retain(|_, it| it.node != node),
            WorldEvent::Asked(_, AdminCommand::OnlineResource { resource }) => {
                let retry = (Slot::Restart, Subject::Resource(resource));
                timers.end_all(Early, |key| (key.1, key.2) == retry);
            }
            _ => {}
        }
    }

    pub(super) fn note_notice(
        &mut self,
        timers: &mut Timers,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) {
        match *notice {
            Notice::ResourceState { resource, to, .. } => {
                self.changed(timers, (node, resource), to, plan);
            }
            Notice::RestartScheduled {
                resource, delay, ..
            } => {
                let due = Some(timers.now + delay);
                timers.begin_until(key(node, Slot::Restart, resource), reasons::RESTART, due);
            }
            Notice::RestartsExhausted { resource } => await_retry(timers, node, resource, plan),
            Notice::PendingTimedOut { resource, .. } => {
                timers.end(key(node, Slot::Pending, resource), Expired);
            }
            Notice::EntryPointTimedOut {
                resource, waited, ..
            } => self.timed_out(timers, (node, resource), waited, plan),
            Notice::HostExited { .. } => {
                timers.end(of_service(node, Slot::Watchdog), Early);
            }
            _ => self.of_check(timers, node, notice, plan),
        }
    }

    fn changed(
        &mut self,
        timers: &mut Timers,
        (node, resource): (NodeId, ResourceId),
        to: ResourceState,
        plan: &Plan,
    ) {
        let own = |slot| key(node, slot, resource);
        for slot in [Slot::Check, Slot::Pending, Slot::Restart] {
            timers.end(own(slot), Early);
        }
        if self.online.get(&resource).is_some_and(|it| it.node == node) {
            self.online.remove(&resource);
        }
        match to {
            ResourceState::OnlinePending => timers.begin(own(Slot::Pending), reasons::ONLINE),
            ResourceState::OfflinePending => timers.begin(own(Slot::Pending), reasons::OFFLINE),
            ResourceState::Online => {
                self.online.insert(
                    resource,
                    Online {
                        node,
                        healthy_since: timers.now,
                    },
                );
                for (_, fault) in self.lasting.values().filter(|(of, _)| *of == resource) {
                    await_check(timers, node, resource, *fault);
                }
            }
            // A failed witness is retried without limit.
            ResourceState::Failed if plan.witness_resource == Some(resource) => {
                await_retry(timers, node, resource, plan);
            }
            ResourceState::Failed | ResourceState::Offline => {}
        }
    }

    fn timed_out(
        &self,
        timers: &mut Timers,
        (node, resource): (NodeId, ResourceId),
        waited: Duration,
        plan: &Plan,
    ) {
        let subject = Subject::Resource(resource);
        if let Some(since) = timers.cancel(key(node, Slot::Check, resource)) {
            let before_call = timers.now.since(since).saturating_sub(waited);
            timers.add(subject, reasons::CHECK, Early, before_call);
        }
        timers.cover(key(node, Slot::Pending, resource), waited);
        let reason = match plan.model.cluster.resource_dll_deadlock_timeout {
            Some(_) => reasons::CALL.by("ResourceDllDeadlockTimeout"),
            None => reasons::CALL,
        };
        timers.add(subject, reason, Expired, waited);
        let is_stuck = |(of, fault): &(ResourceId, Fault)| {
            *of == resource && matches!(fault, Fault::Resource(_, Behaviour::Stuck, _))
        };
        let watchdog = of_service(node, Slot::Watchdog);
        if self.lasting.values().any(is_stuck)
            && plan.generation.has(Feature::HostWatchdog)
            && !timers.has(watchdog)
        {
            timers.begin(watchdog, reasons::HOST_END);
        }
    }

    /// Reports the time from a fault to the health check or health report that detected it.
    fn of_check(&mut self, timers: &mut Timers, node: NodeId, notice: &Notice, plan: &Plan) {
        let Some((resource, reason, interval)) = finding(notice, plan) else {
            return;
        };
        let aimed = timers.cancel(key(node, Slot::Check, resource));
        let Some(Online {
            healthy_since: since,
            ..
        }) = self.online.get_mut(&resource).filter(|it| it.node == node)
        else {
            return;
        };
        let healthy = std::mem::replace(since, timers.now);
        // If no fault targeted this resource, count from the latest fault of any kind, provided
        // that it is at most one check interval ago.
        let other = timers.last_fault.map(|it| it.max(healthy));
        let other = other.filter(|it| timers.now.since(*it) <= interval.saturating_add(CALL_TIME));
        if let Some(began) = aimed.or(other) {
            let span = timers.now.since(began);
            timers.add(Subject::Resource(resource), reason, Expired, span);
        }
    }
}

/// Returns the resource that a notice reports as unhealthy, the reason for the wait until that
/// detection, and the longest time that the wait can take.
fn finding(notice: &Notice, plan: &Plan) -> Option<(ResourceId, Reason, Duration)> {
    let intervals = |resource| {
        let settings = plan.model.resources.get(&resource)?;
        Some(plan.model.intervals(settings, &plan.defaults))
    };
    Some(match *notice {
        Notice::LooksAliveFailed { resource } => {
            let reason = reasons::CHECK.by("LooksAlivePollInterval");
            (resource, reason, intervals(resource)?.looks_alive_interval)
        }
        // These events come from the IsAlive check of a network name.
        Notice::IsAliveFailed { resource }
        | Notice::NetworkName {
            resource,
            event: 1589 | 1683..=1687,
            ..
        } => (
            resource,
            reasons::CHECK,
            intervals(resource)?.is_alive_interval,
        ),
        Notice::OfProduct { resource, event } => {
            let server = plan.products.sql.get(&resource)?;
            let timeout = server.health_check_timeout;
            match event {
                ProductEvent::DiagnosticsLost => (resource, reasons::HEALTH_REPORT, timeout * 2),
                ProductEvent::ComponentFailed => {
                    let reason = reasons::HEALTH_REPORT.by("HealthCheckTimeout / 3");
                    (resource, reason, timeout / 3)
                }
                ProductEvent::LeaseExpired => (resource, reasons::LEASE, server.lease_timeout),
                _ => return None,
            }
        }
        _ => return None,
    })
}

/// Begins the wait for a health check, if a check can detect this fault of an online resource.
fn await_check(timers: &mut Timers, node: NodeId, resource: ResourceId, fault: Fault) {
    let is_check = |it| matches!(it, EntryName::LooksAlive | EntryName::IsAlive);
    let reason = match fault {
        Fault::Resource(_, behaviour, scope)
            if scope.node.is_none_or(|it| it == node) && scope.entry.is_none_or(is_check) =>
        {
            match behaviour {
                Behaviour::Hung | Behaviour::Stuck => reasons::CALL,
                Behaviour::Answers {
                    is_alive: false, ..
                } => reasons::CHECK,
                _ => return,
            }
        }
        Fault::HangOnce(_) => reasons::CALL,
        Fault::BreakOnce(_) | Fault::ShareRemoved(_) | Fault::Lost(..) => reasons::CHECK,
        Fault::Product(ProductFault::Sql(_, on, SqlFault::Stalled | SqlFault::Unresponsive))
            if on == node =>
        {
            reasons::HEALTH_REPORT
        }
        _ => return,
    };
    if !timers.has(key(node, Slot::Check, resource)) {
        timers.begin(key(node, Slot::Check, resource), reason);
    }
}

/// Begins the wait until a failed resource is tried again; does nothing if it is never retried.
fn await_retry(timers: &mut Timers, node: NodeId, resource: ResourceId, plan: &Plan) {
    let is_witness = plan.witness_resource == Some(resource);
    let (reason, period) = if is_witness && plan.generation.has(Feature::WitnessRestartInterval) {
        let reason = reasons::RETRY.fixed("WitnessRestartInterval, always 15 min here");
        (reason, Some(plan.defaults.witness_restart_interval))
    } else {
        let settings = plan.model.resources.get(&resource);
        (reasons::RETRY, settings.and_then(|it| it.retry_period))
    };
    if let Some(period) = period {
        let due = Some(timers.now + period);
        timers.begin_until(key(node, Slot::Restart, resource), reason, due);
    }
}
