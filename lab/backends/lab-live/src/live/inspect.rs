//! Observes the state of a live lab's machines, mainly from what the kernel reports about their
//! processes.

use lab_backend::{MachineSeen, MachineState};
use lab_environment::net::{Rule, Station};

use super::Live;
use super::server::Server;
use crate::machine::Activity;

impl Live {
    pub(super) fn inspect_node(&self, server: &Server, state: &MachineState) -> MachineSeen {
        let is_paused = state.frozen && !state.hung;
        MachineSeen {
            boot: (state.powered || server.activity() != Activity::None).then_some(state.boots),
            is_paused: is_paused && server.activity() != Activity::Running,
            is_hung: state.hung,
            services: server.services().collect(),
            hosts: self.hosts_of_node(state.id).collect(),
            cluster_state: None,
        }
    }

    /// Observes a machine that is not a cluster member. Its container, if any, stays up while the
    /// machine is off, so the power state is then taken only from `Rule::Off` in the lab's model of
    /// the networks.
    pub(super) fn inspect_other(&self, station: Station) -> MachineSeen {
        let place = usize::from(station.0) - self.servers.len();
        let machine = self.others.get(place).filter(|it| it.container().is_none());
        let activity = || machine.map_or(Activity::None, |it| it.activity());
        let is_off = self.state.networks.has(Rule::Off(station)) && activity() == Activity::None;
        MachineSeen {
            boot: (!is_off).then_some(0),
            is_paused: self.state.networks.has(Rule::Paused(station))
                && activity() != Activity::Running,
            ..MachineSeen::default()
        }
    }
}
