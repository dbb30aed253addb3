//! Decides whether a cluster has finished reacting to the faults and actions so far.
//!
//! A cluster has settled when every fault is detected or its detection time has passed
//! (`detection`), and no regroup, arbitration, restart or move is pending. Until then its state
//! may not reflect the latest fault. The answer comes from the log and the nodes' snapshots, so it
//! is the same on every backend.

mod decisions;
mod detection;
mod failures;
mod formation;
pub mod loss;
mod returns;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use base::{
    InterfaceState, NodeId, NodeSet, NodeStanding, NodeState, Notice, ResourceState, Timestamp,
};
use lab_backend::backend::Backend;
use lab_backend::checkers::is_active;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::observation::Observer;
use lab_backend::trouble;
use lab_environment::{Fault, FaultId, MachineFault, RunState};
use lab_file::model::VirtualDiskState;

use decisions::Decisions;
use detection::Detection;
use failures::Failures;
use formation::Formation;
use returns::Returns;

/// The time after the latest fault or action at which a cluster counts as settled in any case. A
/// limit is needed because a resource can be restarted for ever. The slowest reaction at default
/// settings, that of the watchdog of a resource host, takes 26 minutes.
const SETTLING_MAX: Duration = Duration::from_secs(30 * 60);
/// The longest pause between two steps of one reaction, such as a failure and the move after it.
const QUIET: Duration = Duration::from_secs(1);
/// How long a cluster service that has started gets to form or join a cluster.
const JOIN_TIME: Duration = Duration::from_secs(30);

/// A reaction of the cluster that has not ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reaction {
    /// When to ask again if nothing changes; always in the future.
    pub(crate) next_check: Timestamp,
    /// A fault has not been detected yet.
    pub is_undetected: bool,
    /// The latest fault or action has repaired something.
    pub follows_repair: bool,
}

/// How far a cluster has come to rest. Each stage includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rest {
    /// It has finished reacting to all faults and actions.
    Settled,
    /// Nodes that were rebooted are back, and virtual disks are repaired.
    Recovered,
    /// Timed faults have healed, and nodes that restart by themselves have had their time.
    Final,
}

/// Follows the log of a lab for the reactions of its cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settling {
    /// How many entries of the log were read.
    read: usize,
    /// The time of the latest fault, repair or action.
    disturbed_at: Option<Timestamp>,
    repaired_at: Option<Timestamp>,
    /// The nodes that were members when a later fault or action began. If one leaves, that is not
    /// for the repair to undo.
    were_members: NodeSet,
    /// The nodes that a fault has killed and that have not joined since, with that fault. The
    /// repair of another fault does not bring them back.
    killed: BTreeMap<NodeId, FaultId>,
    /// Whether quorum has ever been forced, after which the other nodes may form a second cluster.
    was_forced: bool,
    follows_repair: bool,
    /// The end of the latest activity, or of a wait that a node has announced.
    active_until: Timestamp,
    /// The nodes whose cluster service was asked to stop and has not started since.
    stopped: NodeSet,
    detection: Detection,
    failures: Failures,
    decisions: Decisions,
    returns: Returns,
    formation: Formation,
}

impl Settling {
    /// Returns when to ask again whether the cluster has reached `rest`; `None` if it has.
    pub(crate) fn until(&mut self, rest: Rest, world: &dyn Backend) -> Option<Timestamp> {
        if let Some(reaction) = self.reaction(world) {
            return Some(reaction.next_check);
        }
        let is_open =
            world.now() < self.disturbed_at? + SETTLING_MAX && self.returns.is_open(rest, world);
        (is_open || (rest >= Rest::Recovered && is_repairing(world))).then(|| world.now() + QUIET)
    }

    /// Returns the reaction that is pending; `None` if the cluster has settled.
    pub(crate) fn reaction(&mut self, world: &dyn Backend) -> Option<Reaction> {
        self.read_log(world);
        let now = world.now();
        let disturbed_at = self.disturbed_at?;
        if now >= disturbed_at + SETTLING_MAX {
            return None;
        }
        let undetected = self.detection.until(world);
        let quiet_from = self.active_until - (QUIET + world.info.lateness);
        let active_until = postponed(quiet_from..self.active_until, world);
        // A reaction can leave a failure behind, such as a guest that is off under an online
        // resource.
        let is_undetected = undetected.is_some()
            || has_unnoticed_loss(world)
            || world.outside.products().has_waiting_guest()
            || self.failures.is_any_pending(world, active_until);
        let timers = [
            undetected,
            self.detection.recurs_until(world),
            Some(active_until),
            self.joins_by(world),
            self.formation.until(world),
            self.reconnects_by(world),
        ];
        let timer = timers.into_iter().flatten().filter(|it| *it > now).min();
        let is_pending = is_undetected
            || timer.is_some()
            || self.decisions.is_open(world)
            || world.outside.products().is_busy()
            || self.decisions.has_migration(now)
            || has_expiring_lease(world)
            || awaits_isolated_host(world)
            || is_busy(world);

        is_pending.then(|| Reaction {
            next_check: timer.unwrap_or(Timestamp::NEVER).min(now + QUIET),
            is_undetected,
            follows_repair: self.follows_repair,
        })
    }

    /// Keeps the nodes that the next fault or action takes away from being awaited for an earlier
    /// repair.
    pub(crate) fn before_disturbance(&mut self, world: &dyn Backend) {
        if self.reaction(world).is_none() {
            self.repaired_at = None;
        }
        self.were_members = self.were_members.union(members(world));
    }

    /// Returns the nodes whose cluster service was asked to stop and has not started since.
    pub(crate) fn stopped(&mut self, world: &dyn Backend) -> NodeSet {
        self.read_log(world);
        self.stopped
    }

    /// Notes a repair that has no entry in the log, such as a network that is brought up.
    pub(crate) fn note_repair(&mut self, world: &dyn Backend) {
        self.read_log(world);
        self.repair(world.now(), world);
    }

    fn read_log(&mut self, world: &dyn Backend) {
        for entry in world.log.unread(&mut self.read) {
            self.returns.read(entry, self.stopped, world);
            self.detection.read(entry, world);
            self.decisions.read(entry);
            self.formation.read(entry);
            self.follow_killed(entry);
            self.read_entry(entry, world);
        }
    }

    fn follow_killed(&mut self, entry: &Entry) {
        match entry.what {
            EntryKind::World(WorldEvent::Fault(
                id,
                Fault::Machine(node, MachineFault::KillService | MachineFault::Crash),
            )) => {
                self.killed.insert(node, id);
            }
            EntryKind::World(WorldEvent::Healed(id)) => self.killed.retain(|_, it| *it != id),
            EntryKind::World(WorldEvent::PowerOff(node) | WorldEvent::StopAsked(node))
            | EntryKind::Notice(node, Notice::Joined { .. }) => {
                self.killed.remove(&node);
            }
            _ => {}
        }
    }

    fn read_entry(&mut self, entry: &Entry, world: &dyn Backend) {
        let wait = match &entry.what {
            EntryKind::World(WorldEvent::Healed(_)) => return self.repair(entry.at, world),
            EntryKind::World(WorldEvent::ServiceStarted(node)) if self.stopped.contains(*node) => {
                self.stopped.remove(*node);
                return self.repair(entry.at, world);
            }
            EntryKind::World(WorldEvent::PowerOn(node)) => {
                self.stopped.remove(*node);
                None
            }
            EntryKind::World(
                event @ (WorldEvent::Fault(..) | WorldEvent::Asked(..) | WorldEvent::StopAsked(_)),
            ) => {
                if let WorldEvent::StopAsked(node) = event {
                    self.stopped.insert(*node);
                }
                (self.disturbed_at, self.follows_repair) = (Some(entry.at), false);
                Some(Duration::ZERO)
            }
            EntryKind::World(_) => None,
            EntryKind::Notice(_, notice) => {
                self.was_forced |= matches!(notice, Notice::QuorumForced { .. });
                activity(notice)
            }
        };
        if let Some(wait) = wait {
            self.extend(entry.at + wait, world);
        }
    }

    /// Records a repair. The cluster counts as reacting until the nodes' next heartbeats have
    /// detected the repair.
    fn repair(&mut self, at: Timestamp, world: &dyn Backend) {
        (self.disturbed_at, self.repaired_at) = (Some(at), Some(at));
        self.follows_repair = true;
        self.were_members = NodeSet::default();
        self.extend(at + detection::heartbeat(world) * 2, world);
    }

    fn extend(&mut self, until: Timestamp, world: &dyn Backend) {
        self.active_until = self.active_until.max(until + QUIET + world.info.lateness);
    }

    /// Returns the time by which the cluster has noticed a repaired interface; `None` if it counts
    /// all as up.
    fn reconnects_by(&self, world: &dyn Backend) -> Option<Timestamp> {
        let repaired_at = self.repaired_at?;
        let snapshots = live_snapshots(world);
        let mut states = snapshots.flat_map(|it| it.interfaces.values());
        let is_down =
            states.any(|it| matches!(it, InterfaceState::Failed | InterfaceState::Unreachable));
        is_down.then(|| repaired_at + detection::node_time(world) + QUIET)
    }

    /// Returns the time by which the nodes that a repair may bring back must have joined; `None` if
    /// all have.
    fn joins_by(&self, world: &dyn Backend) -> Option<Timestamp> {
        let repaired_at = self.repaired_at?;
        let machines = world.machines.iter();
        let observer = Observer::of(world);
        let members = members(world);
        let may_form = members.is_empty() || self.was_forced;
        let absent = machines.filter(|it| {
            let reaches = |member: NodeId| world.networks.exchange(it.id.into(), member.into());
            let is_kept_out = observer.node(it.id).is_kept_out();
            it.powered
                && !it.frozen
                && !it.evicted
                && !self.stopped.contains(it.id)
                && !members.contains(it.id)
                && !self.were_members.contains(it.id)
                && !self.killed.contains_key(&it.id)
                && !is_kept_out
                // Another fault may still keep it from the cluster.
                && (may_form || members.iter().any(reaches))
        });
        let start = absent.map(|it| it.service_restart).max()?;
        Some(repaired_at + world.plan.times.boot + start + JOIN_TIME)
    }
}

/// Returns the nodes that are active members of a cluster.
fn members(world: &dyn Backend) -> NodeSet {
    world.those(|it| world.snapshot(it.id).is_some_and(is_active))
}

/// Returns when a wait for the cluster ends. The time that this computer has taken from the lab
/// does not count, or a cluster that has had no chance to react would seem to have settled.
fn postponed(wait: Range<Timestamp>, world: &dyn Backend) -> Timestamp {
    wait.end + trouble::delay_in(world, wait.start..world.now())
}

/// Returns whether a member is in a regroup, or arbitrates for the witness.
pub(crate) fn is_regrouping(world: &dyn Backend) -> bool {
    let mut snapshots = live_snapshots(world);
    snapshots.any(|it| it.state != NodeState::Joining && !is_active(it))
}

/// Returns whether a member still has a node in its view whose service does not run. A real process
/// can stand still for longer than the detection time without a delay being measured.
fn has_unnoticed_loss(world: &dyn Backend) -> bool {
    if world.info.is_simulated {
        return false;
    }
    let running = world.those(|it| it.powered && it.runs);
    let members = live_snapshots(world).filter(|it| is_active(it));
    let mut views = members.filter_map(|it| it.view);
    views.any(|(_, view)| !view.is_subset(running))
}

/// Returns whether the cluster waits for an isolated node that still owns a virtual machine.
fn awaits_isolated_host(world: &dyn Backend) -> bool {
    let snapshots = live_snapshots(world);
    snapshots.filter(|it| is_active(it)).any(|member| {
        let mut isolated = member
            .standings
            .iter()
            .filter(|(_, standing)| **standing == NodeStanding::Isolated);
        isolated.any(|(node, _)| {
            let mut groups = member.groups.iter();
            groups.any(|(id, row)| row.owner == *node && world.plan.model.has_machine(*id))
        })
    })
}

/// Returns whether a replica is primary only until its lease expires.
fn has_expiring_lease(world: &dyn Backend) -> bool {
    world.plan.products.sql.keys().any(|&id| {
        let group = world.outside.products().availability_group(id);
        let primaries = group.map(|it| it.primaries()).unwrap_or_default();
        let is_serviceless = |it| world.run_state(it) == RunState::Stopped;
        primaries.iter().any(is_serviceless)
    })
}

fn is_repairing(world: &dyn Backend) -> bool {
    let mut disks = world
        .plan
        .products
        .pools
        .iter()
        .flat_map(|it| it.disks.keys());
    disks.any(|it| world.outside.products().spaces().disk(*it) == VirtualDiskState::InService)
}

/// Returns whether the cluster regroups, or is starting, stopping or moving something.
fn is_busy(world: &dyn Backend) -> bool {
    let mut snapshots = live_snapshots(world);
    let is_pending = |it: &ResourceState| it.is_pending();

    is_regrouping(world)
        || world.machines.iter().any(|it| it.stopping && !it.frozen)
        || world.outside.products().has_migrating_guest()
        || snapshots.any(|it| {
            // A member stays active in its old view during the first stages of a regroup.
            let misses_member = it
                .view
                .is_some_and(|(_, all)| !all.difference(it.reachable).is_empty());
            it.running.values().any(is_pending) || (is_active(it) && misses_member)
        })
}

/// Returns how long the activity that a notice (a node's log event) reports will last; `None` if
/// the notice is not part of a reaction.
///
/// The stages of a regroup do not count, because a node without quorum repeats them for ever.
fn activity(notice: &Notice) -> Option<Duration> {
    match notice {
        Notice::LostOwnerAwaited { span, .. } | Notice::VolumeAwaited { span, .. } => Some(*span),
        Notice::PeerLost { .. }
        | Notice::NodeRemoved { .. }
        | Notice::NodeIsolationEnded { .. }
        | Notice::Joined { .. }
        | Notice::NetworkState { .. }
        | Notice::InterfaceState { .. }
        | Notice::DiskLost { .. }
        | Notice::SharedVolume { .. }
        | Notice::GroupMoved { .. }
        | Notice::ResourceState { .. }
        | Notice::LooksAliveFailed { .. }
        | Notice::EntryPointTimedOut { .. }
        | Notice::HostExited { .. }
        | Notice::OfProduct { .. } => Some(Duration::ZERO),
        _ => None,
    }
}

/// Returns the snapshots of the nodes that are live.
pub(crate) fn live_snapshots(world: &dyn Backend) -> impl Iterator<Item = &node::NodeSnapshot> {
    world.live().iter().filter_map(|it| world.snapshot(it))
}
