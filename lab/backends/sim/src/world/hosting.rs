//! Delivers commands to the simulated resource hosts, and their reports to the node.

use std::time::Duration;

use base::{HostId, NodeId};
use lab_backend::checkers::Change;
use lab_backend::{Backend, io_hold};
use lab_environment::contents::Contents;
use lab_environment::names::Clocks;
use node::Event;
use top::rcm::{EntryPoint, HostCommand};
use top::restype::CheckpointKey;

use super::server::Server;
use super::{ForNode, World};
use crate::hosts::{Later, Surroundings};

/// How long a command takes to reach a host, and a report to reach the service.
pub(super) const DISPATCH: Duration = Duration::from_micros(100);

impl World {
    pub(super) fn host_command(&mut self, node: NodeId, host: HostId, command: HostCommand) {
        if let HostCommand::Call {
            resource,
            entry: EntryPoint::Open(_),
            ..
        } = command
        {
            self.check(&Change::Opened {
                node,
                host,
                resource,
            });
        }
        if !self.state.plan.written_shares.is_empty() {
            self.share_called(node, &command);
        }
        let steps = self.with_hosts(node, |server, around| {
            server.hosts.command(host, command, around)
        });
        self.plan_steps(node, host, steps);
    }

    pub(super) fn host_later(&mut self, node: NodeId, host: HostId, later: Later) {
        match later {
            Later::Report(report) => self.give_event(node, Event::Host { host, report }),
            Later::Finish {
                resource,
                attempt,
                call,
            } => {
                let steps = self.with_hosts(node, |server, around| {
                    server.hosts.finish(host, resource, attempt, call, around)
                });
                self.plan_steps(node, host, steps);
            }
            Later::Transfer(transfer) => {
                let steps = self.with_hosts(node, |server, around| {
                    server.hosts.transfer(host, transfer, around)
                });
                self.plan_steps(node, host, steps);
            }
            Later::Register { resource, attempt } => {
                let steps = self.with_hosts(node, |server, around| {
                    server.hosts.register(host, resource, attempt, around)
                });
                self.plan_steps(node, host, steps);
            }
        }
    }

    /// Kills all resource host processes of a node, and notifies the node.
    pub(super) fn kill_monitors(&mut self, node: NodeId) {
        let hosts: Vec<HostId> = self.servers[node.index()].hosts.ids().collect();
        for host in hosts {
            let steps = self.with_hosts(node, |server, around| server.hosts.die(host, around));
            self.plan_steps(node, host, steps);
        }
    }

    /// Resumes the entry-point calls that hung because of a fault that has since been healed.
    pub(super) fn resume_hung_calls(&mut self) {
        for node in self.state.plan.servers().iter() {
            let resumed = self.with_hosts(node, |server, around| server.hosts.resume_calls(around));
            for (host, steps) in resumed {
                self.plan_steps(node, host, steps);
            }
        }
    }

    /// Writes to the registry of a node's machine, as a program on it would.
    pub(super) fn write_registry(&mut self, node: NodeId, key: CheckpointKey, data: Vec<u8>) {
        let reports = self.servers[node.index()].hosts.write_registry(key, data);
        for (host, report) in reports {
            self.send_to_node(
                node,
                DISPATCH,
                ForNode::Later {
                    host,
                    later: Later::Report(report),
                },
            );
        }
        io_hold::update_paths(self);
    }

    fn plan_steps(&mut self, node: NodeId, host: HostId, steps: Vec<(Duration, Later)>) {
        for (after, later) in steps {
            self.send_to_node(node, after + DISPATCH, ForNode::Later { host, later });
        }
    }

    fn with_hosts<T>(
        &mut self,
        node: NodeId,
        act: impl FnOnce(&mut Server, &mut Surroundings<'_>) -> T,
    ) -> T {
        let awake = self.awake();
        let machine = &self.state.plan.members[node.index()].machine;
        let shown = self.servers[node.index()].clock.read(self.now);
        let clocks = Clocks {
            node: shown.wall,
            ..self.clocks()
        };
        let first_file_opens = |disk, path: &str| {
            let read = |offset, count| self.storage.peek(disk, offset, count);
            Contents::of(&self.state.plan, disk, &read).first_file_opens(path)
        };
        let mut around = Surroundings {
            first_file_opens: &first_file_opens,
            machine,
            outside: &mut self.state.outside,
            networks: &self.state.networks,
            scripts: &self.state.scripts,
            times: self.state.plan.times,
            awake,
            clocks,
            rng: &mut self.hosts_rng,
        };
        act(&mut self.servers[node.index()], &mut around)
    }
}
