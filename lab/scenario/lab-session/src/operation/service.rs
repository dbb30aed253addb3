//! Waits for a node's cluster service to end or to join the cluster. A cluster cannot report that
//! its last member has stopped or its first has started, so the service's state is read from the
//! machines, as the service control manager does.

use std::time::Duration;

use base::{NodeId, NodeState, StartMode, Timestamp, code};
use lab_backend::backend::Backend;
use lab_backend::checkers::is_active;
use lab_backend::observation::authority;
use lab_environment::RunState;
use lab_plan::Names;
use middle::settings::Settings;

use super::Outcome;
use crate::settling::live_snapshots;

/// The least time allowed for a node to boot and join a running cluster. Our choice.
const JOIN_MAX: Duration = Duration::from_secs(300);
/// How long a service tries to form a cluster before it counts as waiting for more nodes.
const FORM_MAX: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Awaited {
    /// The service ends, and no member has it in its view.
    End,
    /// A service that is started from now on becomes a member.
    Start,
    /// Like `Start`, for a service that is started with forced quorum and so needs no other node to
    /// form a cluster.
    ForcedStart,
    /// Like `Start`, for a machine that has booted this often. An evicted one only boots again.
    Reboot(u32),
}

/// The wait for a node's cluster service to start or end.
#[derive(Clone, Debug)]
pub struct ServiceWait {
    node: NodeId,
    awaited: Awaited,
    /// The incarnation (run number) of the service that ran when the operation began.
    old: Option<u32>,
    /// When its successor must have joined, or the boot ends; set once that incarnation has ended.
    join_by: Option<Timestamp>,
    /// Since when the successor has been running without a cluster to join.
    alone_since: Option<Timestamp>,
}

impl ServiceWait {
    /// Waits for the running service to end.
    pub fn end(world: &dyn Backend, node: NodeId) -> Self {
        Self {
            awaited: Awaited::End,
            ..Self::start(world, node)
        }
    }

    /// Waits for the next start of the service.
    fn start(world: &dyn Backend, node: NodeId) -> Self {
        Self {
            old: running(world, node),
            ..Self::join(node)
        }
    }

    /// Waits for the next start of the service with this option.
    pub(crate) fn start_with(world: &dyn Backend, node: NodeId, mode: StartMode) -> Self {
        let awaited = match mode {
            StartMode::ForceQuorum { .. } | StartMode::FixQuorum => Awaited::ForcedStart,
            _ => Awaited::Start,
        };
        Self {
            awaited,
            ..Self::start(world, node)
        }
    }

    /// Waits for a reboot: until the node has joined or, if it is evicted, until it has booted.
    pub(crate) fn reboot(world: &dyn Backend, node: NodeId) -> Self {
        Self {
            awaited: Awaited::Reboot(world.machine(node).map_or(0, |it| it.boots)),
            ..Self::start(world, node)
        }
    }

    /// Waits for a newly added node to join.
    pub(super) fn join(node: NodeId) -> Self {
        Self {
            node,
            awaited: Awaited::Start,
            old: None,
            join_by: None,
            alone_since: None,
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        let alone = self.alone_since.map(|it| it + FORM_MAX);
        alone.or(self.join_by)
    }

    pub(super) fn poll(&mut self, world: &dyn Backend) -> Option<Outcome> {
        if self.old.is_some() && running(world, self.node) == self.old {
            return None;
        }
        match self.awaited {
            Awaited::End => self.is_out(world).then_some(Outcome::Succeeded),
            Awaited::Reboot(boots) => match world.machine(self.node) {
                Some(machine) if machine.evicted && machine.powered => {
                    // Until it goes down, the machine still has the time of its previous boot.
                    self.join_by = machine.booted_at.filter(|_| machine.boots != boots);
                    (self.join_by? <= world.now()).then_some(Outcome::Succeeded)
                }
                _ => self.joined(world),
            },
            Awaited::Start | Awaited::ForcedStart => self.joined(world),
        }
    }

    /// Returns whether no member has the old service in its view, or a successor has joined.
    fn is_out(&self, world: &dyn Backend) -> bool {
        let snapshots = live_snapshots(world);
        let mut members = snapshots.filter(|it| it.state != NodeState::Joining);
        let counts = |member: &node::NodeSnapshot| {
            member
                .view
                .is_some_and(|(_, nodes)| nodes.contains(self.node))
        };
        world.snapshot(self.node).is_some_and(is_active) || members.all(|it| !counts(it))
    }

    /// Returns whether the node is active, and every member has recorded which Windows release the
    /// node runs; the next operation may depend on that.
    fn is_member(&self, world: &dyn Backend) -> bool {
        let Some(own) = world.snapshot(self.node).filter(|it| is_active(it)) else {
            return false;
        };
        let members = own.view.map(|(_, members)| members).unwrap_or_default();
        let members = members.intersection(world.live());
        let mut snapshots = members.iter().filter_map(|it| world.snapshot(it));
        snapshots.all(|it| {
            let recorded = Settings::read(&it.hive)
                .nodes
                .get(&self.node)
                .map(|it| it.version);
            is_active(it) && recorded == Some(own.version)
        })
    }

    fn joined(&mut self, world: &dyn Backend) -> Option<Outcome> {
        let now = world.now();
        let run_state = world.run_state(self.node);
        if run_state == RunState::Running && self.is_member(world) {
            return Some(Outcome::Succeeded);
        }
        // Nodes are started one by one, and the first of them cannot have quorum alone. So a node
        // that has tried for `FORM_MAX` while others are missing counts as started.
        let nodes = world.plan.all();
        let lacks_nodes = nodes.contains(self.node) && !nodes.is_subset(world.live());
        let may_wait = self.awaited != Awaited::ForcedStart && lacks_nodes;
        if run_state == RunState::Running && may_wait && authority(world).is_none() {
            let has_tried = now >= *self.alone_since.get_or_insert(now) + FORM_MAX;
            return has_tried.then_some(Outcome::Succeeded);
        }
        self.alone_since = None;
        let allowed = JOIN_MAX.max(world.plan.times.boot * 2);
        if now < *self.join_by.get_or_insert(now + allowed) {
            return None;
        }
        let name = world.plan.names.of_node(self.node);
        let seconds = allowed.as_secs();
        let reason = format!("{name} has not joined the cluster within {seconds} s");
        Some(Outcome::failed(code::TIMEOUT, reason))
    }

    pub(super) fn words(&self, names: &Names) -> String {
        let name = names.of_node(self.node);
        match self.awaited {
            Awaited::End => format!("the cluster service of {name} to end"),
            Awaited::Start | Awaited::ForcedStart | Awaited::Reboot(_) => format!("{name} to join"),
        }
    }
}

/// Returns the incarnation of the node's cluster service whose process exists, if any. The node's
/// snapshot cannot tell that: a real process outlives its last snapshot, and no other process can
/// be started until it has exited.
fn running(world: &dyn Backend, node: NodeId) -> Option<u32> {
    let machine = world.machine(node).filter(|it| it.runs)?;
    Some(machine.incarnation)
}
