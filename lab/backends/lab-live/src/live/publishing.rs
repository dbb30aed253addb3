//! Keeps each published port pointed at its machine, or at the owner of its role.

use std::net::Ipv4Addr;

use admin_api::status::PortStatus;
use base::{GroupId, GroupState};
use lab_backend::observation::Observer;
use lab_file::model::Port;
use lab_plan::Plan;

use super::{Backend, Live};
use crate::kept::Record;
use crate::ports::{Destination, Network, Published};
use crate::{LabError, docker};

/// The machine, by its station number, or the role that publishes a port.
#[derive(Debug, Clone, Copy)]
pub(super) enum Publisher {
    Machine(usize),
    Role(GroupId),
}

/// Iterates over the ports of a lab, each after the name of its machine or role.
pub(crate) fn ports_of(plan: &Plan) -> impl Iterator<Item = (&String, Port)> {
    publishers(plan).map(|(_, name, port)| (name, port))
}

fn publishers(plan: &Plan) -> impl Iterator<Item = (Publisher, &String, Port)> {
    let of_machines = plan.machines().enumerate().flat_map(|(station, it)| {
        it.software
            .ports
            .iter()
            .map(move |port| (Publisher::Machine(station), &it.name, *port))
    });
    let of_roles =
        plan.programs.role_ports.iter().filter_map(|(name, port)| {
            Some((Publisher::Role(plan.names.group(name)?), name, *port))
        });
    of_machines.chain(of_roles)
}

impl Live {
    pub(super) fn publish_ports(&mut self) -> Result<(), LabError> {
        let shares_network = self.options.backend == Backend::Local && !self.options.expose_tun;
        let record = Record::read(&self.folder)?;
        let mut earlier = record.iter().flat_map(|it| &it.ports);
        for (publisher, name, port) in publishers(&self.state.plan) {
            // A port that the system has chosen is taken again if it is still free.
            let mut again = port;
            again
                .host
                .set_port(earlier.next().map_or(port.host.port(), |it| *it));
            let published = Published::open(again, shares_network)
                .or_else(|_| Published::open(port, shares_network))
                .map_err(LabError::Missing)?;
            (self.options.progress)(&format!(
                "port {} of {name} is at {}",
                port.machine, published.port.host
            ));
            self.ports.push((publisher, published));
        }
        self.update_ports();
        Ok(())
    }

    pub(super) fn update_ports(&self) {
        for (publisher, published) in &self.ports {
            published.lead_to(self.destination(*publisher, published.port.is_udp));
        }
    }

    fn destination(&self, publisher: Publisher, is_udp: bool) -> Option<Destination> {
        let (station, mut addresses) = match publisher {
            Publisher::Machine(station) => (station, Vec::new()),
            Publisher::Role(role) => {
                let seen = Observer::of(self).group(role);
                // A UDP client would stay with another address if the role's was not there yet.
                let is_early = is_udp && seen.state == Some(GroupState::Pending);
                (
                    seen.owner().filter(|_| !is_early)?.index(),
                    admin_server::status::addresses_of_role(&self.state.plan, role),
                )
            }
        };
        let machine = self.state.machines.get(station);
        if machine.is_some_and(|it| !it.powered) || self.trial.is_some() {
            return None;
        }
        let machine = self.state.plan.machines().nth(station)?;
        addresses.push(Ipv4Addr::LOCALHOST);
        addresses.extend(machine.adapters.iter().map(|it| it.1));
        addresses.retain(|it| self.options.expose_tun || it.is_loopback());
        let network = match self.options.backend {
            Backend::Docker => {
                Network::Container(docker::network_socket(&self.folder, station).ok()?)
            }
            Backend::Local if self.options.expose_tun => {
                Network::Namespace(self.folder.namespace(&machine.name))
            }
            Backend::Local => Network::Host,
        };
        Some(Destination {
            machine: machine.name.clone(),
            network,
            addresses,
        })
    }

    pub(crate) fn port_status(&self) -> Vec<PortStatus> {
        let names = &self.state.plan.names;
        let status = |(publisher, published): &(Publisher, Published)| {
            let (role, machine) = match *publisher {
                Publisher::Machine(station) => (None, Some(names.of_machine(station))),
                Publisher::Role(role) => (Some(names.of_group(role)), published.machine()),
            };
            let port = published.port;
            PortStatus {
                role,
                machine,
                host: port.host.to_string(),
                port: port.machine,
                protocol: if port.is_udp { "udp" } else { "tcp" }.to_owned(),
            }
        };
        self.ports.iter().map(status).collect()
    }
}
