//! Finds in a run's log the long waits of availability groups, virtual machines and Storage Spaces
//! Direct.

use std::collections::{BTreeMap, BTreeSet};

use base::{NodeId, Notice, ProductEvent, ResourceId};
use lab_backend::log::WorldEvent;
use lab_plan::Plan;

use super::Ending::{Early, Expired};
use super::{LONG, Slot, Timers, reasons};
use crate::story::subjects::Subject;

#[derive(Debug, Default)]
pub(super) struct Products {
    primaries: BTreeMap<ResourceId, NodeId>,
    /// The synchronized secondary replicas, which a primary's commits wait for.
    synchronized: BTreeSet<(NodeId, ResourceId)>,
    /// The guests whose memory is on disk. Any other resumes from a pause, which takes no time.
    saved: BTreeSet<ResourceId>,
}

impl Products {
    /// Begins a primary's wait for a secondary whose machine has gone off. The secondary cannot log
    /// the end of that wait, so the wait gets a fixed end time.
    pub(super) fn note_world_event(
        &mut self,
        timers: &mut Timers,
        event: &WorldEvent,
        plan: &Plan,
    ) {
        let (WorldEvent::PowerOff(node) | WorldEvent::BugCheck(node, _)) = *event else {
            return;
        };
        self.primaries.retain(|_, primary| *primary != node);
        for (_, resource) in self
            .synchronized
            .extract_if(.., |(replica, _)| *replica == node)
        {
            let server = plan.products.sql.get(&resource);
            if let Some((primary, server)) = self.primaries.get(&resource).zip(server) {
                let key = (Some(*primary), Slot::Session, Subject::Resource(resource));
                let due = Some(timers.now + server.session_timeout);
                timers.begin_until(key, reasons::SESSION, due);
            }
        }
    }

    pub(super) fn note_notice(
        &mut self,
        timers: &mut Timers,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) {
        let Notice::OfProduct { resource, event } = *notice else {
            return;
        };
        let subject = Subject::Resource(resource);
        let here = (Some(node), Slot::Product, subject);
        let anywhere = (None, Slot::Product, subject);
        if matches!(
            event,
            ProductEvent::GuestBooted | ProductEvent::LiveMigrationCompleted
        ) {
            // The guest may have been paused on another host.
            for host in plan.all().iter() {
                timers.end((Some(host), Slot::Product, subject), Early);
            }
        }
        match event {
            ProductEvent::ReplicaPrimary => {
                self.primaries.insert(resource, node);
                self.synchronized.remove(&(node, resource));
                timers.end(here, Early);
            }
            ProductEvent::Synchronizing => {
                let server = plan.products.sql.get(&resource);
                let pair = server.zip(self.primaries.get(&resource));
                if pair.is_some_and(|(server, primary)| server.is_synchronous(node, *primary)) {
                    timers.begin(here, reasons::CATCH_UP);
                }
            }
            ProductEvent::Synchronized => {
                self.synchronized.insert((node, resource));
                timers.end(here, Expired);
            }
            ProductEvent::NotSynchronizing | ProductEvent::Suspended => {
                timers.end(here, Early);
                if self.synchronized.remove(&(node, resource)) {
                    session_ended(timers, resource, plan);
                }
            }
            ProductEvent::GuestReady => {
                timers.add(subject, reasons::GUEST_BOOT, Expired, plan.times.guest_boot)
            }
            ProductEvent::DatabasesRecovered => timers.add(
                subject,
                reasons::RECOVERY,
                Expired,
                plan.times.database_recovery,
            ),
            ProductEvent::ProbeAwaited => timers.begin(here, reasons::PROBE),
            ProductEvent::ProbeAnswered => drop(timers.end(here, Expired)),
            ProductEvent::GuestPausedCritical => timers.begin(here, reasons::PAUSED_GUEST),
            ProductEvent::GuestTurnedOff => drop(timers.end(here, Expired)),
            ProductEvent::GuestResumed | ProductEvent::GuestSaved | ProductEvent::GuestBooted => {
                timers.end(here, Early);
                timers.end(anywhere, Early);
                let is_copied = match event {
                    ProductEvent::GuestSaved => self.saved.insert(resource),
                    _ => self.saved.remove(&resource),
                };
                if is_copied {
                    memory_copied(timers, (node, resource), event, plan);
                }
            }
            ProductEvent::LiveMigrationStarted => timers.begin(anywhere, reasons::MIGRATION),
            ProductEvent::SpaceInService => timers.begin(anywhere, reasons::REPAIR),
            ProductEvent::LiveMigrationCompleted | ProductEvent::SpaceHealthy => {
                timers.end(anywhere, Expired);
            }
            ProductEvent::MigrationFailed
            | ProductEvent::SpaceDegraded
            | ProductEvent::SpaceDetached => drop(timers.end(anywhere, Early)),
            _ => {}
        }
    }
}

/// Reports the time for which a pending resource has saved or restored its guest.
fn memory_copied(
    timers: &mut Timers,
    (node, resource): (NodeId, ResourceId),
    event: ProductEvent,
    plan: &Plan,
) {
    let memory = plan.memory.get(&resource).copied();
    let (reason, span) = match event {
        ProductEvent::GuestSaved => (reasons::GUEST_SAVE, plan.times.save(memory)),
        ProductEvent::GuestResumed => (reasons::GUEST_RESTORE, plan.times.restore(memory)),
        _ => return,
    };
    let pending = (Some(node), Slot::Pending, Subject::Resource(resource));
    if timers.has(pending) && span > LONG {
        timers.cover(pending, span);
        timers.add(pending.2, reason, Expired, span);
    }
}

/// Reports a primary's wait for a secondary, if the primary has dropped that secondary about one
/// session timeout after the latest fault.
fn session_ended(timers: &mut Timers, resource: ResourceId, plan: &Plan) {
    let server = plan.products.sql.get(&resource);
    if let Some((server, fault)) = server.zip(timers.last_fault)
        && timers.now.since(fault).abs_diff(server.session_timeout) < server.session_timeout / 10
    {
        let subject = Subject::Resource(resource);
        timers.add(subject, reasons::SESSION, Expired, server.session_timeout);
    }
}
