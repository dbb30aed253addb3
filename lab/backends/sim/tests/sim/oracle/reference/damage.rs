//! Keeps the oracle's own account of what is broken, from the faults that were injected.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    EntryName, NodeId, NodeSet, Notice, ProductEvent, ResourceId, ResourceState, Timestamp,
};
use lab_backend::LabState;
use lab_backend::log::{EntryKind, WorldEvent};
use lab_environment::net::Rule;
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, FaultId};
use lab_file::model::SqlFault;

use super::answer::{Answer, Cause};

#[derive(Default)]
pub(super) struct Damage {
    /// How many entries of the log were read.
    pub(super) read: usize,
    /// How often a fault has healed or a cluster service has started.
    pub(super) recoveries: u32,
    /// How often a fault has healed, or a service has started that nobody has switched on.
    pub(super) returns: u32,
    /// When each machine last went off, and those that were switched on later.
    off_at: BTreeMap<NodeId, Timestamp>,
    switched_on: NodeSet,
    /// When each guest will have booted, and each database will have recovered.
    pub(super) ready_at: BTreeMap<ResourceId, Timestamp>,
    /// The directory has had a fault, so a name may not resolve.
    pub(super) doubts_names: bool,
    /// When the latest loss or delay of packets was seen.
    pub(super) impaired_at: Option<Timestamp>,
    /// The faults of entry points that no call has met.
    pub(super) uncalled: Vec<(FaultId, ResourceId, Scope)>,
    in_force: Vec<(FaultId, Fault)>,
    /// Faults that end when their resource stops on that node.
    until_restart: Vec<(ResourceId, NodeId, Cause)>,
}

impl Damage {
    /// Reads what has happened since the last call.
    pub(super) fn follow(&mut self, world: &LabState) {
        for entry in &world.log.entries()[self.read..] {
            if self.is_impaired() {
                self.impaired_at = Some(entry.at);
            }
            match &entry.what {
                EntryKind::World(WorldEvent::Fault(id, fault)) => self.begin(*id, *fault, world),
                EntryKind::World(WorldEvent::Healed(id)) => {
                    self.in_force.retain(|it| it.0 != *id);
                    self.recoveries += 1;
                    self.returns += 1;
                }
                EntryKind::World(WorldEvent::ServiceStarted(node)) => {
                    self.recoveries += 1;
                    self.returns += u32::from(!self.switched_on.contains(*node));
                    self.switched_on.remove(*node);
                }
                EntryKind::World(WorldEvent::PowerOff(node) | WorldEvent::BugCheck(node, _)) => {
                    self.off_at.insert(*node, entry.at);
                }
                EntryKind::World(WorldEvent::PowerOn(node))
                    if self.off_at.get(node) < Some(&entry.at) =>
                {
                    self.switched_on.insert(*node)
                }
                EntryKind::Notice(
                    _,
                    Notice::OfProduct {
                        resource,
                        event: ProductEvent::GuestBooted,
                    },
                ) => {
                    self.ready_at
                        .insert(*resource, entry.at + world.plan.times.guest_boot);
                }
                EntryKind::Notice(
                    _,
                    Notice::ResourceState {
                        resource,
                        to: ResourceState::Online,
                        ..
                    },
                ) if world.plan.products.sql.contains_key(resource) => {
                    // The server runs a moment before its node hears of it.
                    self.ready_at.insert(
                        *resource,
                        entry.at + world.plan.times.database_recovery - Duration::from_millis(1),
                    );
                }
                EntryKind::World(_) => {}
                EntryKind::Notice(node, notice) => self.note_call(*node, notice),
            }
        }
        self.read = world.log.entries().len();
        self.until_restart.retain(|&(resource, node, _)| {
            // A guest outlives the resource host in which it was broken.
            let is_guest = world.plan.products.machines.contains_key(&resource);
            let is_online = reported(world, resource, node) == ResourceState::Online;
            world.outside.runs(resource).contains(node) && (is_online || !is_guest)
        });
    }

    pub(super) fn is_impaired(&self) -> bool {
        self.in_force
            .iter()
            .any(|it| matches!(it.1, Fault::Network(Rule::Impair { .. })))
    }

    /// Tells whether the faults in force leave a resource working on a node.
    pub(super) fn spares(&self, world: &LabState, resource: ResourceId, node: NodeId) -> Answer {
        let settings = world.plan.model.resources.get(&resource);
        let disk = settings.and_then(|it| it.parameters.disk());
        let lasting = self.in_force.iter().map(|(_, fault)| match *fault {
            Fault::Resource(of, behaviour, scope)
                if of == resource && scope.entry.is_none() && covers(scope, node) =>
            {
                match behaviour {
                    Behaviour::Stuck => Answer::No(Cause::Stuck),
                    // With `on`, a fault of a disk leaves the device itself working.
                    Behaviour::BROKEN if disk.is_some() => Answer::Unsure,
                    Behaviour::BROKEN => Answer::No(Cause::Broken),
                    // The others act on the calls of the cluster and leave clients alone.
                    _ => Answer::Yes,
                }
            }
            Fault::Product(ProductFault::Sql(of, on, fault)) if (of, on) == (resource, node) => {
                match fault {
                    SqlFault::Stalled | SqlFault::ServiceDown | SqlFault::DatabaseDiskLost => {
                        Answer::No(Cause::Stalled)
                    }
                    SqlFault::Unresponsive | SqlFault::Error(_) => Answer::Unsure,
                }
            }
            Fault::RootCorrupted(of) | Fault::TableCorrupted(of) if Some(of) == disk => {
                Answer::Unsure
            }
            Fault::FirstFileCorrupted(of, _) if of == resource => Answer::Unsure,
            _ => Answer::Yes,
        });
        let once = self.until_restart.iter();
        let once = once.filter(|it| (it.0, it.1) == (resource, node));
        Answer::all(lasting.chain(once.map(|it| Answer::No(it.2))))
    }

    fn begin(&mut self, id: FaultId, fault: Fault, world: &LabState) {
        self.in_force.push((id, fault));
        self.doubts_names |= matches!(fault, Fault::Directory(_));
        let (resource, cause) = match fault {
            Fault::BreakOnce(resource) => (resource, Cause::Broken),
            Fault::ShareRemoved(resource) => (resource, Cause::Removed),
            Fault::Resource(resource, _, scope) if scope.entry.is_some() => {
                // A call that is under way may still meet it.
                let is_busy = |it| covers(scope, it) && reported(world, resource, it).is_pending();
                if !world.plan.all().iter().any(is_busy) {
                    self.uncalled.push((id, resource, scope));
                }
                return;
            }
            _ => return,
        };
        let nodes = world.outside.runs(resource).iter();
        self.until_restart
            .extend(nodes.map(|node| (resource, node, cause)));
    }

    fn note_call(&mut self, node: NodeId, notice: &Notice) {
        let (resource, entry) = match *notice {
            // The calls of a disk are not logged, but the states that they begin with are.
            Notice::ResourceState { resource, to, .. } => match to {
                ResourceState::OnlinePending => (resource, EntryName::Online),
                ResourceState::OfflinePending => (resource, EntryName::Offline),
                _ => return,
            },
            Notice::EntryPointCalled {
                resource, entry, ..
            } => (resource, entry),
            Notice::LooksAliveAsked { resource } => (resource, EntryName::LooksAlive),
            Notice::IsAliveAsked { resource, .. } => (resource, EntryName::IsAlive),
            _ => return,
        };
        let in_force = &self.in_force;
        self.uncalled.retain(|&(id, of, scope)| {
            let is_met = of == resource && scope.entry == Some(entry) && covers(scope, node);
            !is_met || in_force.iter().all(|it| it.0 != id)
        });
    }
}

/// Returns the state that a node's own cluster service has for a resource.
pub(super) fn reported(world: &LabState, resource: ResourceId, node: NodeId) -> ResourceState {
    let state = world
        .snapshot(node)
        .and_then(|it| it.running.get(&resource));
    state.copied().unwrap_or_default()
}

fn covers(scope: Scope, node: NodeId) -> bool {
    scope.node.is_none_or(|it| it == node)
}
