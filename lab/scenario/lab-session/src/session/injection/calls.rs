//! Checks whether a fault of some entry points of a resource has hit. Such a fault has hit once the
//! cluster has made a call that the fault applies to.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{EntryName, EntryResult, NodeId, Notice, ResourceId, ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::words::fault_text;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, FaultId};

use super::{Impact, Target};

/// The margin after a poll interval has ended, within which the health check has surely been
/// answered.
const CALL_DELAY_MAX: Duration = Duration::from_secs(1);

/// Follows the log for a call that a fault applies to.
#[derive(Clone, Debug)]
pub(super) struct Probe {
    resource: ResourceId,
    behaviour: Behaviour,
    scope: Scope,
    /// All nodes that the fault applies to: a call on one of them is enough.
    nodes: Vec<Option<NodeId>>,
    // The fault's id, from its entry in the log, by which its healing is recognised.
    id: Option<FaultId>,
    /// How many entries of the log were read.
    read: usize,
    /// Since when the resource has been online, during the fault, on each of those nodes.
    online: BTreeMap<NodeId, Timestamp>,
    // Whether the fault has hit.
    is_called: bool,
}

/// Returns the target of a fault that is limited to an entry point or to
/// `nodes`.
pub(super) fn of(
    resource: ResourceId,
    behaviour: Behaviour,
    scope: Scope,
    nodes: Vec<Option<NodeId>>,
    world: &dyn Backend,
) -> Target {
    let mut probe = Probe {
        resource,
        behaviour,
        scope,
        nodes,
        id: None,
        read: world.log.entries().len(),
        online: BTreeMap::new(),
        is_called: false,
    };
    for node in world
        .plan
        .all()
        .iter()
        .filter(|it| probe.covers(*it))
        .collect::<Vec<_>>()
    {
        let state = world
            .snapshot(node)
            .and_then(|it| it.running.get(&resource));
        match state {
            // An Online call that is already pending counts as hit, since the fault decides its
            // result. A fault that only slows calls down does not affect a pending call.
            Some(ResourceState::OnlinePending) if !matches!(behaviour, Behaviour::Slow(_)) => {
                probe.call(EntryName::Online);
            }
            Some(ResourceState::Online) => probe.come_online(node, world.now()),
            _ => {}
        }
    }
    // Stuck I/O hits a shared volume at once: every node reads and writes the volume without
    // calling its entry points.
    let settings = world.plan.model.resources.get(&resource);
    let is_shared = settings.is_some_and(|it| it.parameters.shared_disk().is_some());
    probe.is_called |= is_shared && behaviour == Behaviour::Stuck;
    let name = world.plan.names.of_resource(resource);
    Target::new(name, super::Probe::Calls(probe))
}

impl Probe {
    pub(super) fn check(&mut self, world: &dyn Backend) -> Impact {
        let Some(settings) = world.plan.model.resources.get(&self.resource) else {
            return Impact::missed("it was deleted");
        };
        if self.behaviour == Behaviour::FailingRestore && settings.checkpoints.is_empty() {
            return Impact::missed("it has no checkpoints");
        }
        let entries = world.log.entries();
        let first = std::mem::replace(&mut self.read, entries.len());
        let mut is_healed = false;
        for entry in entries.iter().skip(first) {
            self.poll_until(entry.at, world);
            is_healed = matches!(
                entry.what,
                EntryKind::World(WorldEvent::Healed(id)) if self.id == Some(id)
            );
            if is_healed {
                break;
            }
            self.read_entry(entry);
        }
        if !is_healed {
            self.poll_until(world.now(), world);
        }
        let fault = Fault::Resource(self.resource, self.behaviour, self.scope);
        match (self.is_called, is_healed) {
            (true, _) => Impact::Unconfirmed(fault_text(&fault, &world.plan.names)),
            (false, true) => Impact::Missed(self.not_called()),
            (false, false) => Impact::Pending(self.not_called()),
        }
    }

    fn read_entry(&mut self, entry: &Entry) {
        let (node, notice) = match &entry.what {
            EntryKind::Notice(node, notice) if self.covers(*node) => (*node, notice),
            EntryKind::World(WorldEvent::Fault(id, _)) => return self.id = self.id.or(Some(*id)),
            EntryKind::World(
                WorldEvent::PowerOff(node)
                | WorldEvent::BugCheck(node, _)
                | WorldEvent::Frozen(node)
                | WorldEvent::ServiceKilled(node)
                | WorldEvent::ServiceEnded(node, _),
            ) => return self.online.retain(|it, _| it != node),
            _ => return,
        };
        match *notice {
            Notice::ResourceState { resource, to, .. } if resource == self.resource => {
                self.online.remove(&node);
                match to {
                    ResourceState::OnlinePending => self.call(EntryName::Online),
                    ResourceState::OfflinePending => self.call(EntryName::Offline),
                    ResourceState::Online => self.come_online(node, entry.at),
                    _ => {}
                }
            }
            Notice::EntryPointCalled {
                resource, entry, ..
            }
            | Notice::EntryPointTimedOut {
                resource, entry, ..
            } if resource == self.resource => self.call(entry),
            Notice::LooksAliveFailed { resource } if resource == self.resource => {
                self.fail_check(EntryName::LooksAlive);
                self.call(EntryName::IsAlive);
            }
            Notice::IsAliveFailed { resource } if resource == self.resource => {
                self.fail_check(EntryName::IsAlive);
            }
            _ => {}
        }
    }

    /// Records that the resource is online on a node. A fault of all entry points hits it at once.
    fn come_online(&mut self, node: NodeId, at: Timestamp) {
        self.is_called |= self.scope.entry.is_none() && !self.flaps();
        self.online.insert(node, at);
    }

    /// Counts a health check as called once a whole interval has passed, because nodes do not log a
    /// check that passes.
    fn poll_until(&mut self, now: Timestamp, world: &dyn Backend) {
        let plan = &world.plan;
        let settings = plan.model.resources.get(&self.resource);
        let intervals = settings.map(|it| plan.model.intervals(it, &plan.defaults));
        let interval = match self.scope.entry {
            Some(EntryName::LooksAlive) => intervals.map(|it| it.looks_alive_interval),
            Some(EntryName::IsAlive) => intervals.map(|it| it.is_alive_interval),
            _ => None,
        };
        let interval = interval.map(|it| it + CALL_DELAY_MAX);
        let is_due = |since: &Timestamp| interval.is_some_and(|it| now.since(*since) >= it);
        if !self.is_called && self.online.values().any(is_due) {
            self.is_called =
                self.scope.entry == Some(EntryName::IsAlive) || !self.is_watched(world);
            self.online.clear();
        }
    }

    /// Returns whether the resource reports its failures by itself, and so gets no LooksAlive.
    fn is_watched(&self, world: &dyn Backend) -> bool {
        let mut results = world
            .log
            .notices(0)
            .filter_map(|(.., notice)| match notice {
                Notice::EntryPointReturned {
                    resource, result, ..
                } => Some((*resource, *result)),
                _ => None,
            });
        results.any(|it| it == (self.resource, EntryResult::Watched))
    }

    fn call(&mut self, entry: EntryName) {
        self.is_called |= !self.flaps() && self.scope.entry.is_none_or(|it| it == entry);
    }

    fn fail_check(&mut self, entry: EntryName) {
        self.call(entry);
        self.is_called |= self.flaps();
    }

    /// Returns whether only every other check fails, so that a call alone is no evidence.
    fn flaps(&self) -> bool {
        self.behaviour == Behaviour::Flapping
    }

    fn covers(&self, node: NodeId) -> bool {
        self.nodes.iter().any(|on| on.is_none_or(|id| id == node))
    }

    fn not_called(&self) -> String {
        let there = if self.scope.node.is_some() {
            " there"
        } else {
            ""
        };
        match self.scope.entry {
            Some(entry) if entry.is_check() => {
                format!("it was not online{there} for a whole interval of {entry} during the fault")
            }
            Some(entry) => format!("{entry} was not called{there} during the fault"),
            None if self.flaps() => "no health check failed during the fault".to_owned(),
            None => format!("none of its entry points was called{there} during the fault"),
        }
    }
}
