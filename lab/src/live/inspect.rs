//! What a live lab observes of its own parts: processes by the kernel's word, and what its nodes
//! and targets have confirmed.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Duration;

use base::{DiskId, ResourceId};
use play::{Inspect, MachineSeen, Machines};
use surroundings::net::{Rule, Station};
use surroundings::script::Behaviour;
use surroundings::{FaultId, storage};

use super::Live;
use super::seat::Seat;
use crate::machine::Activity;

impl Inspect for Live {
    fn boot_time(&self) -> Duration {
        Self::BOOT
    }

    fn inspect(&self, machine: Station) -> MachineSeen {
        match self.seats.get(usize::from(machine.0)) {
            Some(seat) => self.inspect_node(seat),
            None => self.inspect_other(machine),
        }
    }

    fn storage_rules(&self) -> &[(FaultId, storage::Rule)] {
        &self.storage_rules
    }

    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; count];
        let file = File::open(self.disk_path(disk)?).ok()?;
        file.read_exact_at(&mut bytes, offset).ok()?;
        Some(bytes)
    }

    fn is_scripted(&self, resource: ResourceId, behaviour: Behaviour) -> bool {
        let mut scripts = self.scripts.iter();
        scripts.any(|(_, of, does)| (*of, *does) == (resource, behaviour))
    }

    fn is_open(&self, resource: ResourceId) -> bool {
        self.has_connection_of(resource)
    }

    fn has_virtual_nics(&self) -> bool {
        self.options.expose_tun
    }

    fn unconfirmed(&self) -> Option<String> {
        let is_behind = |it: &&Seat| it.state.is_awake() && it.has_unconfirmed_faults();
        if let Some(seat) = self.seats.iter().find(is_behind) {
            return Some(format!("the cluster service of {}", seat.name));
        }
        let told = |disk| self.ailing.get(&disk).copied().unwrap_or_default();
        let mut disks = self.plan.disks.iter();
        let disk = disks.find(|it| told(it.id) != self.ailment(it.id))?;
        let array = self.plan.names.of_array(disk.array);
        Some(format!("the target of array {array}"))
    }
}

impl Live {
    fn inspect_node(&self, seat: &Seat) -> MachineSeen {
        let state = &seat.state;
        let is_paused = state.frozen && !state.hung;
        MachineSeen {
            boot: (state.powered || seat.activity() != Activity::None).then_some(state.boots),
            is_paused: is_paused && seat.activity() != Activity::Running,
            is_hung: state.hung,
            services: seat.services().collect(),
            hosts: self.hosts_of_node(state.id).collect(),
        }
    }

    /// A container stays up while its machine is off, so there only its links are observed.
    fn inspect_other(&self, station: Station) -> MachineSeen {
        let place = usize::from(station.0) - self.seats.len();
        let machine = self.others.get(place).filter(|it| it.container().is_none());
        let activity = || machine.map_or(Activity::None, |it| it.activity());
        let is_off = self.networks.has(Rule::Off(station)) && activity() == Activity::None;
        MachineSeen {
            boot: (!is_off).then_some(0),
            is_paused: self.networks.has(Rule::Paused(station)) && activity() != Activity::Running,
            ..MachineSeen::default()
        }
    }
}
