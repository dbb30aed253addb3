//! What the world observes of its own parts.

use std::time::Duration;

use base::{DiskId, ResourceId};
use play::{Inspect, MachineSeen, Machines};
use surroundings::net::{Rule, Station};
use surroundings::script::Behaviour;
use surroundings::{FaultId, storage};

use super::World;
use crate::service::Service;

impl<S: Service> Inspect for World<S> {
    fn boot_time(&self) -> Duration {
        Self::BOOT
    }

    fn inspect(&self, machine: Station) -> MachineSeen {
        let Some(seat) = self.seats.get(usize::from(machine.0)) else {
            return MachineSeen {
                boot: (!self.networks.has(Rule::Off(machine))).then_some(0),
                is_paused: self.networks.has(Rule::Paused(machine)),
                ..MachineSeen::default()
            };
        };
        let state = &seat.machine;
        MachineSeen {
            boot: (state.powered || seat.service.is_some()).then_some(state.boots),
            is_paused: state.frozen && !state.hung,
            is_hung: state.hung,
            services: seat.service.iter().map(|_| state.life.into()).collect(),
            hosts: seat.hosts.ids().map(|it| it.0.into()).collect(),
        }
    }

    fn storage_rules(&self) -> &[(FaultId, storage::Rule)] {
        self.storage.rules()
    }

    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>> {
        self.storage.peek(disk, offset, count)
    }

    fn is_scripted(&self, resource: ResourceId, behaviour: Behaviour) -> bool {
        self.scripts.has(resource, behaviour)
    }

    fn is_open(&self, resource: ResourceId) -> bool {
        self.seats.iter().any(|it| it.hosts.has_opened(resource))
    }
}
