//! How the world breaks its parts; what a fault comes to is decided for every backend by
//! [`Breakable`].

use std::time::Duration;

use base::{DiskFence, DiskId, NetworkId, NodeId, ResourceId};
use play::{Breakable, Machines, Standing, Unable};
use surroundings::names::Clocks;
use surroundings::net::{self, Station};
use surroundings::outside::Outside;
use surroundings::script::Behaviour;
use surroundings::share::Shares;
use surroundings::{Fault, FaultId, MachineFault, storage};
use target::Intrusion;
use top::restype::Check;

use super::{ForNode, World};
use crate::service::Service;

impl<S: Service> Breakable for World<S> {
    fn standing(&mut self) -> &mut Standing {
        &mut self.standing
    }

    fn outside_mut(&mut self) -> &mut Outside {
        &mut self.outside
    }

    fn shares_mut(&mut self) -> &mut Shares {
        &mut self.shares
    }

    fn clocks(&self) -> Clocks {
        Clocks::right(self.now)
    }

    fn break_networks(&mut self, id: FaultId, rules: Vec<net::Rule>) {
        let before = self.links();
        self.networks.add_all(id, rules);
        self.tell_links(&before);
        self.surroundings_changed();
    }

    fn break_disk(&mut self, id: FaultId, rule: storage::Rule) {
        self.storage.add(id, rule);
        self.surroundings_changed();
    }

    fn heal_disks(&mut self, id: FaultId) {
        self.storage.heal(id);
    }

    fn write_disk(&mut self, disk: DiskId, offset: u64, bytes: &[u8]) -> Result<(), Unable> {
        self.storage.write(disk, offset, bytes);
        Ok(())
    }

    fn heal_parts(&mut self, id: FaultId) {
        let before = self.links();
        self.networks.heal(id);
        self.storage.heal(id);
        self.scripts.heal(id);
        self.hosts_go_on();
        self.tell_links(&before);
    }

    fn script(&mut self, id: FaultId, of: ResourceId, to: Behaviour) -> Result<(), Unable> {
        self.scripts.add(id, of, to);
        Ok(())
    }

    fn break_once(&mut self, resource: ResourceId, behaviour: Behaviour) {
        for seat in &mut self.seats {
            match behaviour {
                Behaviour::Hung => seat.hosts.hang_once(resource),
                _ => seat.hosts.break_once(resource),
            }
        }
    }

    fn break_inside(&mut self, node: NodeId, what: MachineFault, on: bool) -> Result<(), Unable> {
        match what {
            MachineFault::KillMonitors => self.kill_monitors(node),
            MachineFault::DiskFails => self.set_disk_failing(node, on),
            MachineFault::DatabaseDamaged(damage) => self.damage_database(node, damage),
            MachineFault::ClockRuns(ppm) => self.set_clock_rate(node, if on { ppm } else { 0 }),
            MachineFault::ClockJumps(by) => self.set_wall_clock(node, if on { by } else { 0 }),
            MachineFault::PowerOff
            | MachineFault::Crash
            | MachineFault::Freeze
            | MachineFault::Reboot
            | MachineFault::ShutDown
            | MachineFault::StopService
            | MachineFault::KillService
            | MachineFault::ServiceHangs => {}
        }
        Ok(())
    }

    fn strike(&mut self, fault: Fault) -> Result<(), Unable> {
        match fault {
            Fault::Preempt(by, disk) => {
                // A cluster of 2003 registers nothing: there the outsider has to do as it does.
                let takes = match self.plan.settings.generation.defaults().disk_fence {
                    DiskFence::PersistentReservation => Intrusion::Preempt,
                    DiskFence::ReserveRelease => Intrusion::Reserve,
                };
                self.intrude(by, disk, takes);
            }
            Fault::ClearReservations(disk) => {
                if let Some(by) = self.plan.members.first().map(|member| member.id) {
                    self.intrude(by, disk, Intrusion::Clear);
                }
            }
            Fault::ArrayPower(place) => {
                self.storage.power_cycle(place);
                let disks: Vec<DiskId> = self.storage.disks().collect();
                for disk in disks {
                    self.holder_seen(disk, self.storage.holder(disk));
                }
            }
            Fault::ShareRemoved(resource) => self.outside.remove_share(resource),
            Fault::Lost(resource, check) => self.lose(resource, check),
            Fault::Machine(..)
            | Fault::Network(_)
            | Fault::Storage(_)
            | Fault::Resource(..)
            | Fault::VolumeCorrupted(_)
            | Fault::RootCorrupted(_)
            | Fault::FirstFileCorrupted(..)
            | Fault::BreakOnce(_)
            | Fault::HangOnce(_)
            | Fault::WitnessUnreachable(_)
            | Fault::Product(_)
            | Fault::Directory(_) => {}
        }
        Ok(())
    }
}

impl<S: Service> World<S> {
    /// Takes network rules away that `gone` says yes to, whatever fault made them.
    pub fn lift_network_rules(&mut self, gone: impl Fn(&net::Rule) -> bool) {
        let before = self.links();
        self.networks.retain(|_, rule| !gone(rule));
        self.trace.world(self.now, "network rules lifted");
        self.tell_links(&before);
        self.surroundings_changed();
        self.changes += 1;
    }

    fn intrude(&mut self, by: NodeId, disk: DiskId, how: Intrusion) {
        self.storage.intrude(by, disk, how);
        self.holder_seen(disk, self.storage.holder(disk));
    }

    /// The adapters of members that have a link, and whether outside hosts are silent there.
    fn links(&self) -> Vec<(NodeId, NetworkId, bool)> {
        let mut links = Vec::new();
        for seat in &self.seats {
            let id = seat.machine.id;
            let linked =
                |network: &&NetworkId| self.networks.is_linked(Station::from(id), **network);
            let of_seat = seat.networks.iter().filter(linked);
            let is_silent = |network| self.networks.hears_no_outside_host(id.into(), network);
            links.extend(of_seat.map(|network| (id, *network, is_silent(*network))));
        }
        links
    }

    /// Nodes see the links of their own adapters come and go.
    fn tell_links(&mut self, before: &[(NodeId, NetworkId, bool)]) {
        let after = self.links();
        let gone = before.iter().filter(|link| !after.contains(link));
        let come = after.iter().filter(|link| !before.contains(link));
        let changes: Vec<_> = gone.chain(come).copied().collect();
        for (node, network, _) in changes {
            self.send_to_node(node, Duration::ZERO, ForNode::Link { network });
        }
    }

    /// The NetBIOS names of a virtual server go as they do in life: somebody contests them. A name
    /// without any is told so by its host.
    fn lose(&mut self, resource: ResourceId, check: Check) {
        let clocks = self.clocks();
        let contested =
            check == Check::NetbtName && self.outside.names_mut().contest_netbios(resource, clocks);
        if !contested {
            for seat in &mut self.seats {
                seat.hosts.lose_once(resource, check);
            }
        }
    }
}
