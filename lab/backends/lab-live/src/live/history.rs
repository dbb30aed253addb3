//! Checks the invariants that compare several machines at one instant.
//!
//! The lab receives events from nodes, resource hosts and iSCSI targets through separate pipes, so
//! the events do not arrive in the order in which they happened. All processes of a lab share this
//! computer's monotonic clock, containers included. Events are therefore stamped where they happen,
//! held back for a while, and passed to the checkers in the order of their stamps.

use std::collections::{BTreeMap, BTreeSet};

use base::{DiskId, NodeId, NodeSet, Notice, ResourceId, Timestamp};
use lab_backend::LabState;
use lab_backend::checkers::{Change, Ended, Scene};
use lab_backend::log::{HoldEvent, WorldEvent};
use lab_environment::outside::Outside;
use node::NodeSnapshot;
use top::rcm::ResourceParameters;

/// A resource on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instance {
    pub(crate) node: NodeId,
    pub(crate) resource: ResourceId,
}

/// An event that these invariants' checkers need in chronological order.
#[derive(Debug)]
pub(super) enum Event {
    /// A cluster service reports its state.
    State(Box<NodeSnapshot>),
    /// A cluster service logs the stop deadlines of lost nodes: the times by which those nodes must
    /// have stopped their resources.
    Recorded(NodeId, Box<Notice>),
    /// A cluster service has halted; its process is about to end.
    Halted(NodeId),
    /// The process of a cluster service has ended, and with it its resource hosts.
    Ended(NodeId),
    /// A machine is frozen; with `hung`, only its cluster service.
    Paused { node: NodeId, hung: bool },
    /// A frozen machine or hung service resumes.
    Resumed(NodeId),
    /// A resource host starts to serve a resource.
    Started(Instance, Box<ResourceParameters>),
    /// A resource host stops serving a resource, or its process has ended.
    Stopped(Instance),
    /// A resource that no resource host serves on a node has processes there (`true`), or has none
    /// left (`false`).
    Processes(Instance, bool),
    /// A node begins or ceases to hold the I/O of a disk.
    IoHold(NodeId, DiskId, HoldEvent),
    /// An iSCSI target has logged a change of a disk's reservation holder.
    Reserved {
        disk: DiskId,
        holder: Option<NodeId>,
    },
}

impl Event {
    /// Converts an event of a machine; `None` if the checkers do not need it.
    pub(super) fn of(event: &WorldEvent, lab: &LabState) -> Option<Self> {
        Some(match *event {
            WorldEvent::PowerOff(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::ServiceKilled(node) => Self::Ended(node),
            WorldEvent::Frozen(node) => {
                let hung = lab.machine(node)?.hung;
                Self::Paused { node, hung }
            }
            WorldEvent::Thawed(node) => Self::Resumed(node),
            WorldEvent::IoHold(node, disk, event) => Self::IoHold(node, disk, event),
            _ => return None,
        })
    }
}

/// The events of a lab in the order in which they happened.
#[derive(Debug)]
pub(super) struct History {
    /// The events not yet checked, ordered by time and then by arrival.
    pending: BTreeMap<(Timestamp, u64), Event>,
    recorded: u64,
    /// The time up to which events have been replayed. The following fields hold the lab's state at
    /// that time.
    now: Timestamp,
    snapshots: Vec<Option<NodeSnapshot>>,
    running: NodeSet,
    frozen: NodeSet,
    hung: NodeSet,
    served: BTreeMap<Instance, Box<ResourceParameters>>,
    with_processes: BTreeSet<Instance>,
    outside: Outside,
}

impl History {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            pending: BTreeMap::new(),
            recorded: 0,
            now: Timestamp::ZERO,
            snapshots: vec![None; nodes],
            running: NodeSet::EMPTY,
            frozen: NodeSet::EMPTY,
            hung: NodeSet::EMPTY,
            served: BTreeMap::new(),
            with_processes: BTreeSet::new(),
            outside: Outside::default(),
        }
    }

    /// Queues an event. An event whose time has already been checked counts as happening at the
    /// time that the replay has reached.
    pub(super) fn record(&mut self, at: Timestamp, event: Event) {
        self.recorded += 1;
        self.pending.insert((at, self.recorded), event);
    }

    /// Replays and checks the events up to this time.
    pub(super) fn check_until(&mut self, until: Timestamp, lab: &mut LabState) {
        while let Some(first) = self.pending.first_entry()
            && let (at, _) = *first.key()
            && at <= until
        {
            self.now = self.now.max(at);
            let event = first.remove();
            self.replay(event, lab);
        }
        self.now = self.now.max(until);
        self.check(&Change::Time, lab);
    }

    fn replay(&mut self, event: Event, lab: &mut LabState) {
        match event {
            Event::State(snapshot) => {
                self.running.insert(snapshot.node);
                self.check(&Change::NodeSnapshot(&snapshot), lab);
                self.show(snapshot.node, Some(*snapshot));
            }
            Event::Recorded(node, notice) => {
                let notice = &*notice;
                self.check(&Change::Notice { node, notice }, lab);
            }
            Event::Halted(node) => {
                self.show(node, None);
                self.check(&Change::Time, lab);
            }
            Event::Ended(node) => self.ended(node, lab),
            Event::Paused { node, hung } => {
                self.set_paused(node, true, hung);
                self.check(&Change::Frozen { node }, lab);
            }
            Event::Resumed(node) => {
                self.set_paused(node, false, false);
                self.check(&Change::Thawed { node }, lab);
            }
            Event::Started(instance @ Instance { node, resource }, parameters) => {
                self.outside.serve(node, resource, &parameters);
                self.served.insert(instance, parameters);
            }
            Event::Stopped(instance) => self.stopped(instance),
            Event::Processes(instance, any) => {
                match any {
                    true => self.with_processes.insert(instance),
                    false => self.with_processes.remove(&instance),
                };
                self.update_running(instance);
            }
            Event::IoHold(node, disk, event) => {
                self.check(&Change::IoHold { node, disk, event }, lab)
            }
            Event::Reserved { disk, holder } => self.check(&Change::Holder { disk, holder }, lab),
        }
        for run in self.outside.take_changes() {
            self.check(&Change::Runs(run), lab);
        }
    }

    fn show(&mut self, node: NodeId, snapshot: Option<NodeSnapshot>) {
        if let Some(shown) = self.snapshots.get_mut(node.index()) {
            *shown = snapshot;
        }
    }

    fn set_paused(&mut self, node: NodeId, frozen: bool, hung: bool) {
        let set = |nodes: NodeSet, is_in| match is_in {
            true => nodes.with(node),
            false => nodes.without(node),
        };
        self.frozen = set(self.frozen, frozen);
        self.hung = set(self.hung, hung);
    }

    fn ended(&mut self, node: NodeId, lab: &mut LabState) {
        let own = self.served.keys().filter(|it| it.node == node);
        for instance in own.copied().collect::<Vec<_>>() {
            self.stopped(instance);
        }
        self.show(node, None);
        self.set_paused(node, false, false);
        if self.running.contains(node) {
            self.running.remove(node);
            // None of the checkers that get these events uses the reason.
            let why = Ended::Killed;
            self.check(&Change::Ended { node, why }, lab);
        }
    }

    fn stopped(&mut self, instance @ Instance { node, resource }: Instance) {
        if let Some(parameters) = self.served.remove(&instance) {
            self.outside.release(node, resource, &parameters);
            self.update_running(instance);
        }
    }

    fn update_running(&mut self, instance @ Instance { node, resource }: Instance) {
        let runs = self.served.contains_key(&instance) || self.with_processes.contains(&instance);
        self.outside.set_running(node, resource, runs);
    }

    fn check(&mut self, change: &Change<'_>, lab: &mut LabState) {
        let scene = Scene {
            now: self.now,
            plan: &lab.plan,
            snapshots: &self.snapshots,
            outside: &self.outside,
            asked: &BTreeMap::new(),
            running: self.running,
            frozen: self.frozen,
            hung: self.hung,
            lateness: lab.info.lateness,
            queued: 0,
        };
        lab.checkers.see_ordered(&scene, change);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use base::Rng;
    use lab_backend::backend::BackendInfo;
    use lab_backend::log::Log;
    use lab_environment::net::Networks;
    use lab_plan::Plan;

    use super::*;

    const LAB: &str = "
lab: 6
name: history
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.0.0.100 }
";

    fn on(node: u8) -> Instance {
        Instance {
            node: NodeId::new(node).unwrap(),
            resource: ResourceId(0),
        }
    }

    fn started(node: u8) -> Event {
        let program =
            ResourceParameters::hosted_of(base::restype::ResourceKind::GenericApplication);
        Event::Started(on(node), Box::new(program))
    }

    /// Returns whether two owners are found in events that arrive in this order with these times.
    fn finds_two_owners<const N: usize>(events: [(u64, Event); N]) -> bool {
        let plan = Plan::new(&lab_file::check("lab", LAB.as_bytes()).lab.unwrap()).unwrap();
        let networks = Networks::planned(&plan, Duration::ZERO, Rng::new(1, 1));
        let info = BackendInfo {
            name: "test",
            is_simulated: false,
            has_virtual_nics: false,
            lateness: Duration::ZERO,
        };
        let mut lab = LabState::new(info, plan, networks, Default::default(), Log::new(false));
        lab.checkers.defer(&["single-owner"]);
        let mut history = History::new(3);
        for (at, event) in events {
            history.record(Timestamp(at), event);
        }
        history.check_until(Timestamp(100), &mut lab);
        let mut found = lab.checkers.violations().iter();
        found.any(|it| it.checker == "single-owner")
    }

    #[test]
    fn what_counts_is_when_something_happened_and_not_when_it_was_heard() {
        let stop = || Event::Stopped(on(1));
        assert!(!finds_two_owners([
            (1, started(1)),
            (3, started(2)),
            (2, stop())
        ]));
        assert!(finds_two_owners([
            (1, started(1)),
            (3, stop()),
            (2, started(2))
        ]));
    }

    #[test]
    fn a_resource_runs_as_long_as_it_has_processes_whatever_its_host_says() {
        for (until, is_found) in [(3, false), (5, true)] {
            let events = [
                (1, started(1)),
                (2, Event::Stopped(on(1))),
                (2, Event::Processes(on(1), true)),
                (until, Event::Processes(on(1), false)),
                (4, started(2)),
            ];
            assert_eq!(finds_two_owners(events), is_found);
        }
    }
}
