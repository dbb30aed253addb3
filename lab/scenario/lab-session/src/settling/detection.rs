//! Computes how long a cluster may take to detect each fault (the fault's detection time), and
//! tracks which faults it has detected. Until all are detected or their time has passed, it has not
//! settled (finished reacting).

use std::time::Duration;

use base::{DiskId, EntryName, NodeId, NodeState, Notice, ResourceId, ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::log::{Entry, EntryKind, HoldEvent, WorldEvent};
use lab_backend::machines::hang_policy;
use lab_backend::serving::is_reported_online;
use lab_environment::net::Rule;
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::storage::{self, ANSWER_DEADLINE};
use lab_environment::{Fault, FaultId, MachineFault};
use top::rcm::ResourceParameters;
use top::rcm::model::ResourceSettings;

use super::{QUIET, SETTLING_MAX, postponed};

/// The evidence that a fault was detected before its detection time has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sign {
    /// No running node has this node in its membership view.
    Removed(NodeId),
    /// The resource has failed, or is not online on this node (with `None`: on any node).
    Failed(ResourceId, Option<NodeId>),
    /// The watchdog has stopped this machine, or no I/O on the machine is stuck any more.
    BugCheck(NodeId),
    /// The node reaches the disk again, or is no member of a cluster.
    Reaches(NodeId, DiskId),
    /// There is no such evidence, so the fault counts as undetected for its whole detection time.
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Undetected {
    /// The fault whose healing ends the wait for detection; `None` if the cluster reacts to the
    /// fault even after it has healed.
    fault: Option<FaultId>,
    sign: Sign,
    /// The start and the end of its detection time.
    since: Timestamp,
    until: Timestamp,
}

impl Undetected {
    fn ends_at(&self, world: &dyn Backend) -> Timestamp {
        postponed(self.since..self.until, world)
    }
}

/// A lasting fault: a fault of a resource that restarting the resource does not end.
#[derive(Clone, Copy, Debug)]
struct Lasting {
    fault: FaultId,
    sign: Sign,
    /// How long the fault may go undetected after each time that the resource comes online.
    time: Duration,
    /// A health check has failed or timed out while the fault was in force.
    was_found: bool,
}

/// The faults that the cluster may not have detected yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Detection {
    undetected: Vec<Undetected>,
    lasting: Vec<Lasting>,
    /// The lasting faults that were detected before, and whose resource is online again.
    recurring: Vec<Undetected>,
}

impl Detection {
    /// Returns the earliest time at which an undetected fault's detection time ends; `None` if
    /// every fault is detected.
    pub(super) fn until(&mut self, world: &dyn Backend) -> Option<Timestamp> {
        earliest(&mut self.undetected, world)
    }

    /// Returns the earliest end of a detection time among the faults that were detected before and
    /// will fail their resource again; `None` if there are none.
    pub(super) fn recurs_until(&mut self, world: &dyn Backend) -> Option<Timestamp> {
        earliest(&mut self.recurring, world)
    }

    pub(super) fn read(&mut self, entry: &Entry, world: &dyn Backend) {
        let mut add = |fault, (sign, time): (Sign, Duration)| {
            let until = entry.at + time + world.info.lateness;
            let new = Undetected {
                fault,
                sign,
                since: entry.at,
                until,
            };
            // Skip duplicates: a partition logs a fault for every pair of machines.
            if new.ends_at(world) > world.now() && !self.undetected.contains(&new) {
                self.undetected.push(new);
            }
        };
        match &entry.what {
            EntryKind::World(WorldEvent::Fault(id, fault)) => {
                let fault_id = Some(*id).filter(|_| !matches!(fault, Fault::Machine(..)));
                let times = detection_times(*fault, world);
                times.iter().for_each(|it| add(fault_id, *it));
                if fault.outlasts_restarts() {
                    let times = times.into_iter();
                    self.lasting.extend(times.map(|(sign, time)| Lasting {
                        fault: *id,
                        sign,
                        time,
                        was_found: false,
                    }));
                }
            }
            EntryKind::World(WorldEvent::Healed(id)) => {
                self.undetected.retain(|it| it.fault != Some(*id));
                self.recurring.retain(|it| it.fault != Some(*id));
                self.lasting.retain(|it| it.fault != *id);
            }
            EntryKind::World(
                WorldEvent::ServiceKilled(node) | WorldEvent::ServiceEnded(node, _),
            ) => {
                add(None, (Sign::Removed(*node), node_time(world)));
            }
            EntryKind::World(WorldEvent::IoHold(node, disk, event)) => {
                let sign = Sign::Reaches(*node, *disk);
                match event {
                    HoldEvent::Began(timer) => add(None, (sign, timer.time + disk_time(world))),
                    HoldEvent::Resumed | HoldEvent::Dropped => self.detect(|it| it == sign),
                    HoldEvent::Expired => {}
                }
            }
            EntryKind::World(WorldEvent::BugCheck(node, _)) => {
                add(None, (Sign::Removed(*node), node_time(world)));
                self.detect(|it| it == Sign::BugCheck(*node));
            }
            EntryKind::Notice(node, Notice::EntryPointTimedOut { resource, .. }) => {
                // If its I/O is stuck, the resource cannot restart until the I/O completes or the
                // watchdog stops the machine.
                if world.scripts.stuck_on(*node).any(|it| it == *resource) {
                    add(None, (Sign::BugCheck(*node), SETTLING_MAX));
                }
                self.note_finding(*resource, *node);
            }
            EntryKind::Notice(node, Notice::IsAliveFailed { resource }) => {
                self.note_finding(*resource, *node)
            }
            EntryKind::Notice(node, Notice::ResourceState { resource, to, .. }) => match to {
                ResourceState::Failed => self.detect_failure(*resource, *node),
                ResourceState::Online => self.recur(*resource, *node, entry.at),
                _ => {}
            },
            _ => {}
        }
    }

    fn detect_failure(&mut self, resource: ResourceId, node: NodeId) {
        self.detect(|it| it.is_about(resource, node));
    }

    fn note_finding(&mut self, resource: ResourceId, node: NodeId) {
        for lasting in &mut self.lasting {
            lasting.was_found |= lasting.sign.is_about(resource, node);
        }
        self.detect_failure(resource, node);
    }

    /// Starts the detection times of a resource's lasting faults again, because it has come online.
    fn recur(&mut self, resource: ResourceId, node: NodeId, at: Timestamp) {
        self.recurring
            .retain(|it| !it.sign.is_about(resource, node));
        for lasting in self
            .lasting
            .iter()
            .filter(|it| it.sign.is_about(resource, node))
        {
            let list = match lasting.was_found {
                true => &mut self.recurring,
                false => &mut self.undetected,
            };
            list.push(Undetected {
                fault: Some(lasting.fault),
                sign: lasting.sign,
                since: at,
                until: at + lasting.time,
            });
        }
    }

    fn detect(&mut self, is_detected: impl Fn(Sign) -> bool) {
        self.undetected.retain(|it| !is_detected(it.sign));
    }
}

fn earliest(all: &mut Vec<Undetected>, world: &dyn Backend) -> Option<Timestamp> {
    all.retain(|it| it.ends_at(world) > world.now());
    let open = all.iter().filter(|it| !it.sign.shows(world));
    open.map(|it| it.ends_at(world)).min()
}

impl Sign {
    fn is_about(self, resource: ResourceId, node: NodeId) -> bool {
        matches!(self, Self::Failed(id, on) if id == resource && on.is_none_or(|it| it == node))
    }

    fn shows(self, world: &dyn Backend) -> bool {
        let mut live = world.live().iter();
        match self {
            Self::Removed(node) => {
                let is_hung = world.machine(node).is_some_and(|it| it.hung);
                let view = |other| world.snapshot(other)?.view;
                !is_hung
                    && !live
                        .any(|peer| view(peer).is_some_and(|(_, members)| members.contains(node)))
            }
            Self::Failed(resource, on) => !live
                .any(|it| on.is_none_or(|on| on == it) && is_reported_online(world, it, resource)),
            Self::BugCheck(node) => world.scripts.stuck_on(node).next().is_none(),
            Self::Reaches(node, disk) => {
                world.serves(node, disk)
                    || world
                        .snapshot(node)
                        .is_none_or(|it| it.state == NodeState::Joining)
            }
            Self::None => false,
        }
    }
}

/// Returns the longest interval between heartbeats.
pub(super) fn heartbeat(world: &dyn Backend) -> Duration {
    let settings = &world.plan.settings;
    let between = |one| {
        let others = settings.nodes.keys();
        others.map(move |other| settings.heartbeat(one, *other).delay)
    };
    let longest = settings.nodes.keys().copied().flat_map(between).max();
    longest.unwrap_or(settings.same_subnet.delay)
}

/// Returns how long each effect of a fault may go undetected.
fn detection_times(fault: Fault, world: &dyn Backend) -> Vec<(Sign, Duration)> {
    let polled = |id, on, more| (Sign::Failed(id, on), poll_time(world, id) + more);
    let timed = |time| (Sign::None, time);
    let sessions = || timed(session_time(world));
    let of_disk = |disk: DiskId| {
        let ids = resources(world, move |it| it.parameters.disk() == Some(disk));
        ids.map(|id| polled(id, None, disk_time(world))).collect()
    };
    match fault {
        Fault::Machine(node, MachineFault::ServiceHangs) => {
            let time = hang_policy(world, node).timeout + node_time(world);
            vec![(Sign::Removed(node), time)]
        }
        Fault::Machine(_, MachineFault::KillMonitors | MachineFault::DatabaseDamaged(_))
        | Fault::Product(ProductFault::Migration(_) | ProductFault::Drives(..)) => Vec::new(),
        Fault::Machine(node, _) => vec![(Sign::Removed(node), node_time(world)), sessions()],
        Fault::Network(rule) => {
            let disks = (!world.plan.disks.is_empty()).then(|| timed(disk_time(world)));
            let guests = resources(world, move |it| is_protected_from(it, rule));
            let guests = guests.map(|id| polled(id, None, Duration::ZERO));
            let all = [timed(node_time(world)), sessions()].into_iter();
            all.chain(disks).chain(guests).collect()
        }
        Fault::Storage(storage::Rule::Tearing(_)) => Vec::new(),
        Fault::Storage(
            storage::Rule::Slow(disk, _)
            | storage::Rule::Full(disk)
            | storage::Rule::BadBlocks(disk, ..),
        )
        | Fault::VolumeCorrupted(disk)
        | Fault::RootCorrupted(disk)
        | Fault::TableCorrupted(disk) => of_disk(disk),
        Fault::Storage(_)
        | Fault::Preempt(..)
        | Fault::ClearReservations(_)
        | Fault::ArrayPower(_)
        | Fault::WitnessUnreachable(_) => vec![timed(disk_time(world))],
        Fault::Resource(id, behaviour, scope) => {
            let delay = call_delay(world, id, behaviour, scope);
            let polled = delay.map(|more| polled(id, scope.node, more));
            polled.into_iter().collect()
        }
        Fault::HangOnce(id) => vec![polled(id, None, deadlock_time(world, id))],
        Fault::BreakOnce(id)
        | Fault::ShareRemoved(id)
        | Fault::Lost(id, _)
        | Fault::FirstFileCorrupted(id, _) => vec![polled(id, None, Duration::ZERO)],
        Fault::Directory(_) => {
            let is_name = |it: &ResourceSettings| {
                matches!(it.parameters, ResourceParameters::NetworkName { .. })
            };
            let names = resources(world, is_name).map(|id| poll_time(world, id));
            names.max().map(timed).into_iter().collect()
        }
        Fault::Product(ProductFault::Sql(id, node, _)) => {
            // At FailureConditionLevel 1, SQL Server counts as failed only after five missing
            // health reports, which are due every third of HealthCheckTimeout.
            let server = world.plan.products.sql.get(&id);
            let reports = server.map(|it| it.health_check_timeout / 3 * 5);
            let failure = polled(id, Some(node), reports.unwrap_or_default());
            vec![failure, sessions()]
        }
    }
}

/// Returns how long a fault of a resource's entry points delays the health check that reveals the
/// fault; `None` if no health check reveals it.
fn call_delay(
    world: &dyn Backend,
    resource: ResourceId,
    behaviour: Behaviour,
    scope: Scope,
) -> Option<Duration> {
    let deadlock = deadlock_time(world, resource);
    match behaviour {
        _ if !scope.entry.is_none_or(EntryName::is_check) => None,
        Behaviour::Refusing(_) | Behaviour::Crashing | Behaviour::FailingRestore => None,
        Behaviour::Hung | Behaviour::Stuck => Some(deadlock),
        Behaviour::Slow(by) => Some(by.min(deadlock)),
        Behaviour::Flapping | Behaviour::Answers { .. } => Some(Duration::ZERO),
    }
}

/// Returns whether a rule takes away the protected network of a virtual machine.
fn is_protected_from(settings: &ResourceSettings, rule: Rule) -> bool {
    let (Rule::NetworkDown(network) | Rule::NicDown(_, network)) = rule else {
        return false;
    };
    settings.parameters.hosted().and_then(|it| it.network()) == Some(network)
}

fn resources<'w>(
    world: &'w dyn Backend,
    is_wanted: impl Fn(&ResourceSettings) -> bool + 'w,
) -> impl Iterator<Item = ResourceId> + 'w {
    let all = world.plan.model.resources.iter();
    all.filter(move |(_, it)| is_wanted(it)).map(|(id, _)| *id)
}

/// Returns how long a node can be silent before the others report it lost.
pub(super) fn node_time(world: &dyn Backend) -> Duration {
    world.plan.detection_max + heartbeat(world) * 2
}

/// Returns how long a node takes to detect a lost disk: the interval of its reservation check, and
/// the timeout of that check.
fn disk_time(world: &dyn Backend) -> Duration {
    world.plan.settings.disk_arbitration_interval + ANSWER_DEADLINE
}

/// Returns how long a product may count a peer that does not answer as connected.
fn session_time(world: &dyn Backend) -> Duration {
    let longest = world.outside.products().detection_time(&world.plan);
    longest.map_or(Duration::ZERO, |it| it + QUIET)
}

/// Returns how long a resource can go without its thorough health check.
pub(super) fn poll_time(world: &dyn Backend, resource: ResourceId) -> Duration {
    let plan = &world.plan;
    let settings = plan.model.resources.get(&resource);
    let intervals = settings.map(|it| plan.model.intervals(it, &plan.defaults));
    intervals.map_or(Duration::ZERO, |it| it.is_alive_interval + QUIET)
}

fn deadlock_time(world: &dyn Backend, resource: ResourceId) -> Duration {
    let settings = world.plan.model.resources.get(&resource);
    settings.map_or(Duration::ZERO, |it| it.deadlock_timeout)
}
