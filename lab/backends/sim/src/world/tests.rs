//! Tests the simulated world alone, with a stub service that only sends heartbeats.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    HaltReason, Incarnation, NodeId, NodeSet, NodeState, Notice, Now, PaxosTag, QuorumState,
    Timestamp,
};
use bottom::netft::Heartbeat;
use bottom::txlog::{DiskOutcome, DiskRequest};
use lab_backend::log::WorldEvent;
use lab_backend::{faults, machines};
use lab_environment::net::Rule;
use lab_environment::{Fault, MachineFault, RunState};
use lab_plan::Plan;
use node::{NodeConfig, NodeSnapshot};

use super::*;
use crate::service::Service;
use crate::shape::Shape;

/// A stub service. It sends and answers heartbeats once a second, reads its disk at start, and
/// stops on request.
#[derive(Clone, Debug)]
struct Beater {
    config: NodeConfig,
    incarnation: Incarnation,
    due: Timestamp,
    heard: NodeSet,
    read: Vec<u8>,
    effects: Vec<Effect>,
}

const EVERY: Duration = Duration::from_secs(1);

impl Beater {
    fn beat(&mut self, to: NodeSet, reply: bool) {
        self.effects.push(Effect::Send {
            network: NetworkId(0),
            to,
            frame: Frame::Heartbeat(Heartbeat {
                incarnation: self.incarnation,
                asked: Timestamp::ZERO,
                reply,
                losses: 0,
                partings: 0,
            }),
        });
    }
}

impl Service for Beater {
    fn boot(config: NodeConfig, incarnation: Incarnation, _: [u8; 32], now: Now) -> Self {
        let notice = Effect::Notice(Notice::ServiceStarted { incarnation });
        let request = DiskRequest::Read {
            file: FileName::Hive,
        };
        let read = Effect::Disk {
            io: IoId(1),
            request,
        };
        Self {
            config,
            incarnation,
            due: now.mono + EVERY,
            heard: NodeSet::EMPTY,
            read: Vec::new(),
            effects: vec![notice, read],
        }
    }

    fn handle(&mut self, _: Now, event: Event) {
        match event {
            Event::Frame {
                from,
                frame: Frame::Heartbeat(heartbeat),
                ..
            } => {
                if !self.heard.contains(from) {
                    self.heard.insert(from);
                    self.effects
                        .push(Effect::Notice(Notice::PeerFound { peer: from }));
                }
                if !heartbeat.reply {
                    self.beat(NodeSet::one(from), true);
                }
            }
            Event::Disk {
                outcome: DiskOutcome::Read(bytes),
                ..
            } => self.read = bytes,
            Event::Interface { network, up } => self
                .effects
                .push(Effect::Notice(Notice::InterfaceChanged { network, up })),
            Event::Stop => self.effects.push(Effect::Halt(HaltReason::Stopped)),
            _ => {}
        }
    }

    fn advance(&mut self, now: Now) {
        if now.mono >= self.due {
            self.due = now.mono + EVERY;
            self.beat(NodeSet(u64::MAX), false);
        }
    }

    fn deadline(&self) -> Option<Timestamp> {
        Some(self.due)
    }

    fn drain(&mut self, effects: &mut Vec<Effect>) {
        effects.append(&mut self.effects);
    }

    fn snapshot(&self) -> NodeSnapshot {
        NodeSnapshot {
            events: top::eventlog::Events::default(),
            node: self.config.me,
            incarnation: self.incarnation,
            version: self.config.generation,
            state: NodeState::Up,
            standings: BTreeMap::new(),
            view: None,
            quorum: QuorumState::Absent,
            ready: !self.read.is_empty(),
            lock_owner: None,
            tag: PaxosTag::default(),
            applied: self.heard.len().into(),
            hive: Arc::default(),
            groups: base::SharedMap::default(),
            running: base::SharedMap::default(),
            disks: base::SharedMap::default(),
            tally: None,
            witness_held: false,
            networks: BTreeMap::new(),
            interfaces: BTreeMap::new(),
            volumes: BTreeMap::new(),
            witness_hive: false,
            prepared_hive: None,
            reachable: NodeSet::EMPTY,
        }
    }
}

fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

fn world(seed: u64) -> World {
    let plan = Plan::new(&Shape::default().lab()).unwrap();
    World::with_service::<Beater>(plan, Options::new(seed))
}

fn seconds(count: u64) -> Timestamp {
    Timestamp::ZERO + Duration::from_secs(count)
}

fn count_notices(world: &World, from: usize, notice: &Notice) -> usize {
    world
        .log
        .notices(from)
        .filter(|(_, _, it)| *it == notice)
        .count()
}

#[test]
fn equal_seeds_leave_equal_traces_and_others_do_not() {
    let run = |seed| {
        let mut world = world(seed);
        let fault = faults::next_id(&mut world);
        world.run_to(seconds(5));
        faults::inject(
            &mut world,
            fault,
            Fault::Machine(node(2), MachineFault::PowerOff),
        )
        .unwrap();
        world.run_to(seconds(9));
        faults::heal(&mut world, fault);
        world.run_to(seconds(60));
        world.trace().hash()
    };
    assert_eq!(run(1), run(1));
    assert_ne!(run(1), run(2));
}

#[test]
fn everybody_hears_everybody_and_reads_what_setup_installed() {
    let mut world = world(1);
    world.run_to(seconds(5));
    for server in &world.servers {
        let shown = server.service.as_ref().unwrap().snapshot();
        assert_eq!(shown.applied, 2, "peers that {} has heard", shown.node);
        assert!(shown.ready, "{} has read its database", shown.node);
    }
    assert_eq!(world.live().len(), 3);
}

#[test]
fn a_quiet_world_costs_its_heartbeats_and_nothing_else() {
    let mut world = world(1);
    world.run_to(seconds(10));
    let changes = world.changes;
    let deliveries = world.deliveries();
    world.run_to(seconds(110));
    assert_eq!(world.changes, changes);
    // Each of three nodes sends the two others a heartbeat per second, and gets replies.
    assert_eq!(world.deliveries() - deliveries, 100 * 12);
}

#[test]
fn a_machine_without_power_is_silent_and_boots_into_a_new_incarnation() {
    let mut world = world(1);
    world.run_to(seconds(5));
    machines::power_off(&mut world, node(1));
    assert_eq!(world.run_state(node(1)), RunState::Off);
    assert_eq!(world.snapshot(node(1)), None);
    machines::power_on(&mut world, node(1));
    assert_eq!(world.run_state(node(1)), RunState::Stopped);
    world.run_to(seconds(10) + world.plan.times.boot);
    let incarnation = world.snapshot(node(1)).unwrap().incarnation;
    assert_eq!(incarnation, Incarnation(2));
}

#[test]
fn a_dead_process_is_started_again_after_its_time_and_a_stopped_one_is_not() {
    let mut world = world(1);
    world.run_to(seconds(5));
    machines::kill_service(&mut world, node(1));
    machines::stop(&mut world, node(2));
    world.run_to(seconds(64));
    assert_eq!(world.run_state(node(1)), RunState::Stopped);
    world.run_to(seconds(66));
    assert_eq!(world.run_state(node(1)), RunState::Running);
    world.run_to(seconds(600));
    assert_eq!(world.run_state(node(2)), RunState::Stopped);
    machines::start(&mut world, node(2));
    world.run_to(seconds(601));
    assert_eq!(world.run_state(node(2)), RunState::Running);
}

#[test]
fn a_service_that_is_started_while_it_stops_starts_when_it_has_stopped() {
    let mut world = world(1);
    world.run_to(seconds(5));
    machines::stop(&mut world, node(1));
    machines::start(&mut world, node(1));
    world.run_to(seconds(6));
    let incarnation = world.snapshot(node(1)).map(|snapshot| snapshot.incarnation);
    assert_eq!(incarnation, Some(Incarnation(2)));
}

#[test]
fn a_frozen_machine_goes_on_with_what_came_in_meanwhile() {
    let mut world = world(1);
    world.run_to(seconds(5));
    machines::freeze(&mut world, node(1)).unwrap();
    world.set_link(node(1), false);
    world.run_to(seconds(20));
    let before = world.log.entries().len();
    let down = Notice::InterfaceChanged {
        network: NetworkId(0),
        up: false,
    };
    assert_eq!(count_notices(&world, 0, &down), 0);
    machines::thaw(&mut world, node(1)).unwrap();
    world.run_to(seconds(21));
    assert_eq!(count_notices(&world, before, &down), 1);
}

#[test]
fn a_reboot_stops_the_service_in_order_and_starts_it_in_a_new_incarnation() {
    let mut world = world(1);
    world.run_to(seconds(5));
    machines::reboot(&mut world, node(3));
    world.run_to(seconds(6));
    let ended = |entry: &lab_backend::log::Entry| {
        entry.what
            == lab_backend::log::EntryKind::World(WorldEvent::ServiceEnded(
                node(3),
                HaltReason::Stopped,
            ))
    };
    assert!(world.log.entries().iter().any(ended));
    world.run_to(seconds(10) + world.plan.times.boot);
    assert_eq!(world.snapshot(node(3)).unwrap().incarnation, Incarnation(2));
}

#[test]
fn clocks_that_drift_still_wake_their_nodes() {
    let plan = Plan::new(&Shape::default().lab()).unwrap();
    let options = Options {
        drift_ppm_max: 200,
        shuffle_ties: true,
        ..Options::new(7)
    };
    let mut world = World::with_service::<Beater>(plan, options);
    world.run_to(seconds(1_000));
    let expected = 3 * 2 * 2 * 1_000;
    assert!(
        world.deliveries().abs_diff(expected) < 20,
        "{}",
        world.deliveries()
    );
}

impl World {
    fn set_link(&mut self, node: NodeId, up: bool) {
        assert!(!up);
        let fault = faults::next_id(self);
        let rule = Rule::NicDown(node.into(), NetworkId(0));
        faults::inject(self, fault, Fault::Network(rule)).unwrap();
    }
}
