//! The machines of a lab, and their state as the kernel or the container engine reports it.
//!
//! A machine's *station* is its number on the lab's software switch. The cluster's members come
//! first, in the order of their node ids, and then the others, such as clients.

use base::NodeId;
use lab_backend::{LabState, MachineSeen, faults};
use lab_environment::net::{Rule, Station};
use runtime::control::Request;

use super::catch_up::ReportCounter;
use super::hosts::Hosts;
use super::server::Server;
use crate::machine::{Activity, Machine};

/// All machines but those of storage arrays.
#[derive(Debug)]
pub(crate) struct Machines {
    pub(super) servers: Vec<Server>,
    pub(super) others: Vec<Box<dyn Machine>>,
}

impl Machines {
    pub(crate) fn server(&self, node: NodeId) -> Option<&Server> {
        self.servers.get(node.index())
    }

    /// Returns the machine at a station, unless it is a member.
    pub(super) fn other(&self, station: usize) -> Option<&dyn Machine> {
        let place = station.checked_sub(self.servers.len())?;
        self.others.get(place).map(Box::as_ref)
    }

    pub(super) fn at(&self, station: usize) -> Option<&dyn Machine> {
        let member = self.servers.get(station).map(|it| it.machine.as_ref());
        member.or_else(|| self.other(station))
    }

    /// Returns the process id of a node's cluster service.
    pub(crate) fn process_of(&self, node: NodeId, state: &LabState) -> Option<u32> {
        state.machine(node).filter(|it| it.runs)?;
        self.server(node)?.machine.process()
    }

    /// Returns, for each running node that is not frozen, the counter of reports received from it.
    pub(super) fn reports(&self, state: &LabState) -> Vec<ReportCounter> {
        let live = state.live().iter();
        live.filter_map(|it| self.server(it)?.reports.clone())
            .collect()
    }

    /// Sends a node's cluster service those faults of resource entry points that the service
    /// applies itself.
    pub(super) fn tell_faults(&self, node: NodeId, state: &LabState) {
        if let Some(server) = self.server(node) {
            server.tell(Request::Faults(faults::scripts_of_service(state, node)));
        }
    }

    pub(super) fn inspect(&self, station: Station, lab: &LabState, hosts: &Hosts) -> MachineSeen {
        let place = usize::from(station.0);
        let Some((server, state)) = self.servers.get(place).zip(lab.machines.get(place)) else {
            return self.inspect_other(station, lab);
        };
        let activity = || server.machine.activity();
        MachineSeen {
            boot: (state.powered || activity() != Activity::None).then_some(state.boots),
            is_paused: state.frozen && !state.hung && activity() != Activity::Running,
            is_hung: state.hung,
            services: server.services().collect(),
            hosts: hosts.of_node(state.id).collect(),
            cluster_state: None,
        }
    }

    /// Observes a machine that is not a cluster member. Its container, if any, stays up while the
    /// machine is off, so the power state is then taken only from `Rule::Off` in the lab's model of
    /// the networks.
    fn inspect_other(&self, station: Station, lab: &LabState) -> MachineSeen {
        let machine = self
            .other(station.0.into())
            .filter(|it| it.container().is_none());
        let activity = || machine.map_or(Activity::None, Machine::activity);
        let is_off = lab.networks.has(Rule::Off(station)) && activity() == Activity::None;
        MachineSeen {
            boot: (!is_off).then_some(0),
            is_paused: lab.networks.has(Rule::Paused(station)) && activity() != Activity::Running,
            ..MachineSeen::default()
        }
    }
}
