//! Applies machine commands in the simulator; [`lab_backend::machines`] has the rules.

use std::time::Duration;

use base::{NetworkId, NodeId, NodeSet, StartMode, Timestamp};
use bottom::txlog::FileName;
use lab_backend::Backend;
use lab_backend::backend::MachineCommand;
use lab_backend::checkers::Change;
use lab_backend::log::WorldEvent;
use lab_environment::damage::damaged;
use node::{Event, NodeConfig};

use super::{ForNode, Happening, World};

impl World {
    pub(super) fn control_machine(&mut self, node: NodeId, command: MachineCommand<'_>) {
        let now = self.now;
        let server = &mut self.servers[node.index()];
        match command {
            MachineCommand::PowerOff => {
                server.disk.lose_power();
                self.end_incarnation(node);
                self.storage.lose_node(node);
                self.files.lose(node);
                self.state.outside.lose_machine(node);
                self.state.shares.abandon(now, node);
            }
            MachineCommand::PowerOn | MachineCommand::Pause { .. } => {}
            MachineCommand::StartService => self.start_service(node),
            MachineCommand::StopService => {
                self.send_to_node(node, Duration::ZERO, ForNode::Event(Event::Stop));
            }
            MachineCommand::ReapService => {
                server.disk.lose_process();
                self.end_incarnation(node);
                self.end_sessions(node);
                self.state.shares.close(node);
                self.share_seen();
            }
            MachineCommand::Resume { .. } => {
                server.frames_held = 0;
                // The events held during the pause arrive a nanosecond apart, so that shuffled ties
                // cannot reorder them.
                for (place, what) in (0_u64..).zip(std::mem::take(&mut server.held)) {
                    self.queue.push(now + Duration::from_nanos(place), what);
                }
                self.arm(node);
            }
            MachineCommand::Schedule(after, what) => {
                self.queue.push(now + after, Happening::Due { node, what })
            }
            MachineCommand::Defer(what) => server.held.push(Happening::Due { node, what }),
            MachineCommand::RemoveDatabase => server.disk.wipe(),
            MachineCommand::InstallDatabase(image) => {
                server.disk.wipe();
                server.disk.install(FileName::Hive, image.to_vec());
            }
            MachineCommand::DamageDatabase(damage) => {
                for file in [FileName::Hive, FileName::Log] {
                    let damaged = damaged(
                        damage,
                        file,
                        server.disk.content(file),
                        &self.state.plan,
                        node,
                    );
                    server.disk.install(file, damaged);
                }
            }
            MachineCommand::KillHosts => self.kill_monitors(node),
            MachineCommand::FailDisk(fails) => server.disk.set_failing(fails),
            MachineCommand::SetClockRate(ppm) => {
                server.clock.set_rate(now, ppm.saturating_mul(1_000));
                self.arm(node);
            }
            MachineCommand::SetWallClock(millis) => server.clock.jump_millis = millis,
            MachineCommand::WriteRegistry(key, data) => {
                self.write_registry(node, key.clone(), data.to_vec())
            }
        }
    }

    fn start_service(&mut self, node: NodeId) {
        let server = &mut self.servers[node.index()];
        let machine = &mut self.state.machines[node.index()];
        server.incarnation.0 += 1;
        let incarnation = server.incarnation;
        let entropy = server.draw_entropy();
        let config = NodeConfig {
            file_systems: Vec::new(),
            me: node,
            interfaces: server.networks.clone(),
            generation: machine.version,
            start: std::mem::replace(&mut machine.start, StartMode::Normal),
            trace_polls: self.trace_polls,
            defaults: self.state.plan.defaults.clone(),
            setup: self.setup.clone(),
        };
        let mut service = (self.boot)(config, incarnation, entropy, server.clock.read(self.now));
        if self.assertions {
            service.enable_assertions();
        }
        server.service = Some(service);
        machine.runs = true;
        machine.needs = NodeSet::EMPTY;
        server.unlinked.clear();
        server.silent.clear();
        server.faults.clear();
        let networks = server.networks.clone();
        self.record(WorldEvent::ServiceStarted(node));
        self.check(&Change::Started { node, incarnation });
        self.settle(node);
        self.tell_faults();
        for network in networks {
            self.tell_link(node, network);
        }
    }

    /// Ends the sessions of a cluster service that has ended, and with them its SPC-2 reservations.
    pub(super) fn end_sessions(&mut self, node: NodeId) {
        let disks = self.storage.disks();
        let held = Vec::from_iter(disks.filter(|disk| self.storage.holder(*disk) == Some(node)));
        self.storage.lose_node(node);
        for disk in held {
            self.holder_seen(disk, self.storage.holder(disk));
        }
    }

    /// Drops all state that belonged to the current incarnation (run) of the cluster service.
    fn end_incarnation(&mut self, node: NodeId) {
        let server = &mut self.servers[node.index()];
        server.service = None;
        server.wake_at = Timestamp::NEVER;
        server.wake_generation = server.wake_generation.wrapping_add(1);
        server.held.clear();
        server.frames_held = 0;
        server.hosts.end_all(&mut self.state.outside);
        self.state.snapshots[node.index()] = None;
        self.touched.remove(node);
    }

    /// Notifies a node of changes in the state of one of its adapters.
    pub(super) fn tell_link(&mut self, node: NodeId, network: NetworkId) {
        let up = self.state.networks.is_linked(node.into(), network);
        if set_listed(&mut self.servers[node.index()].unlinked, network, !up) {
            self.give_event(node, Event::Interface { network, up });
        }
        let silent = self
            .state
            .networks
            .hears_no_outside_host(node.into(), network);
        if set_listed(&mut self.servers[node.index()].silent, network, silent) {
            self.give_event(node, Event::OutsideHosts { network, silent });
        }
    }
}

/// Adds a network to a list or removes it; returns whether that changed the list.
fn set_listed(list: &mut Vec<NetworkId>, network: NetworkId, listed: bool) -> bool {
    let changes = list.contains(&network) != listed;
    list.retain(|it| *it != network);
    list.extend(listed.then_some(network));
    changes
}
