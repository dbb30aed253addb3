//! What the world does to machines; how they live is decided for every backend by [`Machines`].

use std::time::Duration;

use base::{NetworkId, NodeId, NodeSet, Notice, StartMode, Timestamp};
use bottom::txlog::FileName;
use file::model::DatabaseDamage;
use node::{Event, NodeConfig};
use play::checkers::{Change, Scene};
use play::log::WorldEvent;
use play::{Backup, Due, MachineState, Machines, Unable};
use surroundings::damage::damaged;

use super::seat::Seat;
use super::{ForNode, Happening, World};
use crate::service::Service;

impl<S: Service> Machines for World<S> {
    const BOOT: Duration = Duration::from_secs(20);

    fn machine(&self, node: NodeId) -> Option<&MachineState> {
        self.seats.get(node.index()).map(|seat| &seat.machine)
    }

    fn machine_mut(&mut self, node: NodeId) -> Option<&mut MachineState> {
        let seat = self.seats.get_mut(node.index());
        seat.map(|seat| &mut seat.machine)
    }

    fn schedule(&mut self, after: Duration, node: NodeId, what: Due) {
        let due = Happening::Due { node, what };
        self.queue.push(self.now + after, due);
    }

    fn say(&mut self, event: WorldEvent) {
        self.trace.world(self.now, &format!("{event:?}"));
        self.changes += 1;
        self.log.world(self.now, event);
    }

    fn log_notice(&mut self, node: NodeId, notice: Notice) {
        self.changes += 1;
        self.log.notice(self.now, node, notice);
    }

    fn judge(&mut self, change: &Change<'_>) {
        let scene = Scene {
            now: self.now,
            plan: &self.plan,
            pictures: &self.pictures,
            outside: &self.outside,
            asked: &self.asked,
            running: self.those(|it| it.runs),
            frozen: self.those(|it| it.frozen),
            hung: self.those(|it| it.hung),
            lateness: play::Stage::lateness(self),
            queued: self.queue.len(),
        };
        self.jury.see(&scene, change);
    }

    fn surroundings_changed(&mut self) {
        self.storage.drop_sessions(&self.networks);
        let awake = self.awake();
        self.shares.refresh(self.now, awake, &self.networks);
    }

    fn cut_power(&mut self, node: NodeId) {
        self.seats[node.index()].disk.lose_power();
        self.end_life(node);
        self.storage.lose_node(node);
        self.files.lose(node);
        self.outside.lose_machine(node);
        self.shares.abandon(self.now, node);
    }

    fn bury(&mut self, node: NodeId) {
        self.seats[node.index()].disk.lose_process();
        self.end_life(node);
        self.shares.close(node);
        self.share_seen();
    }

    fn ask_to_stop(&mut self, node: NodeId) {
        self.send_to_node(node, Duration::ZERO, ForNode::Event(Event::Stop));
    }

    fn boot(&mut self, node: NodeId) -> bool {
        let now = self.now;
        let seat = &mut self.seats[node.index()];
        seat.incarnation.0 += 1;
        let entropy = seat.draw_entropy();
        let config = NodeConfig {
            file_systems: Vec::new(),
            me: node,
            interfaces: seat.networks.clone(),
            generation: seat.machine.version,
            start: std::mem::replace(&mut seat.machine.start, StartMode::Normal),
            trace_polls: self.trace_polls,
            defaults: self.plan.defaults.clone(),
        };
        let incarnation = seat.incarnation;
        let mut service = S::boot(config, incarnation, entropy, seat.clock.read(now));
        if self.assertions {
            service.enable_assertions();
        }
        seat.service = Some(Box::new(service));
        seat.machine.runs = true;
        seat.machine.needs = NodeSet::EMPTY;
        seat.unlinked.clear();
        seat.silent.clear();
        let networks = seat.networks.clone();
        self.say(WorldEvent::ServiceStarted(node));
        self.judge(&Change::Started { node, incarnation });
        self.settle(node);
        for network in networks {
            self.tell_link(node, network);
        }
        true
    }

    fn keep_for_later(&mut self, node: NodeId, what: Due) {
        let due = Happening::Due { node, what };
        self.seats[node.index()].held.push(due);
    }

    /// What came in while a machine was frozen comes in when it goes on, in its order.
    fn set_frozen(&mut self, node: NodeId, frozen: bool, _alone: bool) -> Result<(), Unable> {
        if !frozen {
            let seat = &mut self.seats[node.index()];
            seat.frames_held = 0;
            // A nanosecond apart, so that no shuffle changes the order of one node's own events.
            for (place, what) in (0_u64..).zip(std::mem::take(&mut seat.held)) {
                let at = self.now + Duration::from_nanos(place);
                self.queue.push(at, what);
            }
            self.arm(node);
        }
        Ok(())
    }

    fn clean_up(&mut self, node: NodeId) {
        self.seats[node.index()].disk.wipe();
    }

    fn install_database(&mut self, node: NodeId, image: &[u8]) {
        let disk = &mut self.seats[node.index()].disk;
        disk.wipe();
        disk.install(FileName::Hive, image.to_vec());
    }

    fn backup(&mut self) -> &mut Option<Backup> {
        &mut self.standing.backup
    }
}

impl<S: Service> World<S> {
    /// The node's own disk refuses every write from now on, or no longer.
    pub fn set_disk_failing(&mut self, node: NodeId, failing: bool) {
        if let Some(seat) = self.seats.get_mut(node.index()) {
            seat.disk.set_failing(failing);
        }
    }

    /// Something happens to the files of a node's cluster database.
    pub(super) fn damage_database(&mut self, node: NodeId, damage: DatabaseDamage) {
        let image = self.plan.database_image();
        if let Some(seat) = self.seats.get_mut(node.index()) {
            for file in [FileName::Hive, FileName::Log] {
                let damaged = damaged(damage, file, seat.disk.content(file), &image);
                seat.disk.install(file, damaged);
            }
        }
    }

    /// A node's clock runs at another rate from now on.
    pub(super) fn set_clock_rate(&mut self, node: NodeId, ppm: i32) {
        let now = self.now;
        if let Some(seat) = self.seats.get_mut(node.index()) {
            seat.clock.set_rate(now, ppm.saturating_mul(1_000));
            self.arm(node);
        }
    }

    /// A node's wall clock stands this far from where it would.
    pub(super) fn set_wall_clock(&mut self, node: NodeId, millis: i64) {
        if let Some(seat) = self.seats.get_mut(node.index()) {
            seat.clock.jump_millis = millis;
        }
    }

    /// An administrator's set-up of a node that was added: its machine gets the cluster database
    /// as the member that was asked has it, and the cluster service starts.
    pub(super) fn set_up(&mut self, asked: NodeId, node: NodeId) {
        let asked = self.seats.get(asked.index());
        let Some(service) = asked.and_then(|seat| seat.service.as_ref()) else {
            return;
        };
        let picture = service.picture();
        let image = middle::database::image(&picture.hive, picture.tag);
        let free = |seat: &&Seat<S>| !seat.machine.runs;
        if self.seats.get(node.index()).filter(free).is_some() {
            self.install_database(node, &image);
            self.is_set_up(node);
        }
    }

    /// What belonged to a life of the service is gone.
    fn end_life(&mut self, node: NodeId) {
        let seat = &mut self.seats[node.index()];
        seat.service = None;
        seat.wake_at = Timestamp::NEVER;
        seat.wake_generation = seat.wake_generation.wrapping_add(1);
        seat.held.clear();
        seat.frames_held = 0;
        seat.hosts.end_all(&mut self.outside);
        self.pictures[node.index()] = None;
        self.touched.remove(node);
    }

    /// Tells a node what it does not know of one of its adapters.
    pub(super) fn tell_link(&mut self, node: NodeId, network: NetworkId) {
        let up = self.networks.is_linked(node.into(), network);
        if set_listed(&mut self.seats[node.index()].unlinked, network, !up) {
            self.give(node, Event::Interface { network, up });
        }
        let silent = self.networks.hears_no_outside_host(node.into(), network);
        if set_listed(&mut self.seats[node.index()].silent, network, silent) {
            self.give(node, Event::OutsideHosts { network, silent });
        }
    }
}

/// Adds a network to a list or removes it; whether that changed the list.
fn set_listed(list: &mut Vec<NetworkId>, network: NetworkId, listed: bool) -> bool {
    let changes = list.contains(&network) != listed;
    list.retain(|it| *it != network);
    list.extend(listed.then_some(network));
    changes
}
