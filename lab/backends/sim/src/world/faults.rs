//! Applies fault commands to the simulated networks, disks and resources; [`lab_backend::faults`]
//! decides which commands inject and heal a fault.

use std::time::Duration;

use base::{DiskFence, DiskId, NetworkId, NodeId, ResourceId};
use lab_backend::backend::FaultCommand;
use lab_backend::{Backend, faults};
use lab_environment::net::Station;
use scsi_target::Intrusion;
use top::restype::Check;

use super::{ForNode, World};

impl World {
    pub(super) fn apply_fault(&mut self, command: FaultCommand<'_>) {
        match command {
            FaultCommand::AddNetworkRules(id, rules) => {
                let before = self.links();
                self.state.networks.add_all(id, rules.to_vec());
                self.tell_links(&before);
            }
            FaultCommand::LiftNetworkRules(rules) => {
                let before = self.links();
                self.state.networks.retain(|_, rule| !rules.contains(rule));
                self.trace.world(self.now, "network rules lifted");
                self.tell_links(&before);
                self.state.changes += 1;
            }
            FaultCommand::Heal(id) => {
                let before = self.links();
                self.state.networks.heal(id);
                self.state.scripts.heal(id);
                self.resume_hung_calls();
                self.tell_faults();
                self.tell_links(&before);
            }
            FaultCommand::UpdatePaths => {
                let paths = &self.state.disk_paths;
                let networks = &self.state.networks;
                self.storage.drop_sessions(paths, networks);
                self.release_stuck_io();
                self.release_held_io();
            }
            FaultCommand::WriteDisk(disk, offset, bytes) => self.storage.write(disk, offset, bytes),
            FaultCommand::Preempt(by, disk) => {
                // A Windows Server 2003 cluster uses RESERVE and RELEASE, not registrations, so the
                // tool that takes the disk away must use them too.
                let takes = match self.state.plan.settings.generation.defaults().disk_fence {
                    DiskFence::PersistentReservation => Intrusion::Preempt,
                    DiskFence::ReserveRelease => Intrusion::Reserve,
                };
                self.intrude(by, disk, takes);
            }
            FaultCommand::ClearReservations(disk) => {
                if let Some(by) = self.state.machines.first() {
                    self.intrude(by.id, disk, Intrusion::Clear);
                }
            }
            FaultCommand::CycleArray(place) => {
                self.storage.power_cycle(place);
                for disk in self.storage.disks().collect::<Vec<_>>() {
                    self.holder_seen(disk, self.storage.holder(disk));
                }
            }
            FaultCommand::Script(id, resource, behaviour, scope) => {
                self.state.scripts.add(id, resource, behaviour, scope);
                self.tell_faults();
            }
            FaultCommand::BreakOnce(resource) => self
                .servers
                .iter_mut()
                .for_each(|server| server.hosts.break_once(resource)),
            FaultCommand::HangOnce(resource) => self
                .servers
                .iter_mut()
                .for_each(|server| server.hosts.hang_once(resource)),
            FaultCommand::RemoveShare(resource) => self.state.outside.remove_share(resource),
            FaultCommand::Lose(resource, check) => self.lose(resource, check),
        }
    }

    /// Sends the entry-point fault scripts to each cluster service whose scripts have changed.
    pub(super) fn tell_faults(&mut self) {
        for node in self.state.plan.servers().iter() {
            let faults = faults::scripts_of_service(&self.state, node);
            if self.servers[node.index()].faults != faults {
                self.servers[node.index()].faults = faults;
                self.send_to_node(node, Duration::ZERO, ForNode::Faults);
            }
        }
    }

    fn intrude(&mut self, by: NodeId, disk: DiskId, how: Intrusion) {
        self.storage.intrude(by, disk, how);
        self.holder_seen(disk, self.storage.holder(disk));
    }

    /// Returns the members' adapters that have a link. Each comes with a flag that is set if its
    /// network has hosts outside the cluster and none of them answers.
    fn links(&self) -> Vec<(NodeId, NetworkId, bool)> {
        let mut links = Vec::new();
        for (server, machine) in self.servers.iter().zip(&self.state.machines) {
            let id = machine.id;
            let linked =
                |network: &&NetworkId| self.state.networks.is_linked(Station::from(id), **network);
            let of_server = server.networks.iter().filter(linked);
            let is_silent = |network| {
                self.state
                    .networks
                    .hears_no_outside_host(id.into(), network)
            };
            links.extend(of_server.map(|network| (id, *network, is_silent(*network))));
        }
        links
    }

    /// Notifies each node of its adapters whose entry in [`Self::links`] differs from `before`.
    fn tell_links(&mut self, before: &[(NodeId, NetworkId, bool)]) {
        let after = self.links();
        let gone = before.iter().filter(|link| !after.contains(link));
        let come = after.iter().filter(|link| !before.contains(link));
        let changes: Vec<_> = gone.chain(come).copied().collect();
        for (node, network, _) in changes {
            self.send_to_node(node, Duration::ZERO, ForNode::Link { network });
        }
    }

    /// Removes the object that a health check tests. A resource loses its NetBIOS name as it would
    /// on a real network, through a name conflict. In all other cases the resource's host simulates
    /// the loss.
    fn lose(&mut self, resource: ResourceId, check: Check) {
        let clocks = self.clocks();
        let contested = check == Check::NetbtName
            && self
                .state
                .outside
                .names_mut()
                .contest_netbios(resource, clocks);
        if !contested {
            for server in &mut self.servers {
                server.hosts.lose_once(resource, check);
            }
        }
    }
}
