//! Keeps each published port (a port of this computer that leads into the lab) pointed at its
//! machine, or at the owner of its role.

use std::net::Ipv4Addr;
use std::rc::Rc;

use admin_api::status::PortStatus;
use base::{GroupId, GroupState};
use lab_backend::observation::Observer;
use lab_file::model::Port;
use lab_plan::Plan;

use super::Backend;
use super::site::Site;
use crate::kept::Record;
use crate::ports::{Destination, Network, Published};
use crate::{LabError, docker};

/// The ports that a lab has published on this computer. Dropping one closes it.
#[derive(Debug)]
pub(crate) struct Ports {
    site: Rc<Site>,
    open: Vec<(Publisher, Published)>,
}

/// The machine, by its station number, or the role that publishes a port.
#[derive(Debug, Clone, Copy)]
enum Publisher {
    Machine(usize),
    Role(GroupId),
}

/// Iterates over the ports of a lab, each after the name of its machine or role.
pub(crate) fn ports_of(plan: &Plan) -> impl Iterator<Item = (&String, Port)> {
    publishers(plan).map(|(_, name, port)| (name, port))
}

/// Lets the system choose all ports of this computer, for a temporary lab. Even a free one is not
/// taken, because a test that relied on it would reach another lab as soon as two run.
pub(super) fn choose_freely(plan: &mut Plan, progress: fn(&str)) {
    let members = plan.members.iter_mut().map(|it| &mut it.machine);
    let machines = members.chain(&mut plan.others);
    let of_machines = machines.flat_map(|it| &mut it.software.ports);
    let of_roles = plan.programs.role_ports.iter_mut().map(|(_, port)| port);
    for port in of_machines.chain(of_roles).filter(|it| it.host.port() != 0) {
        let named = port.host.port();
        progress(&format!(
            "a temporary lab takes a free port instead of {named}"
        ));
        port.host.set_port(0);
    }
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

impl Ports {
    pub(super) fn new(site: Rc<Site>) -> Self {
        let open = Vec::new();
        Self { site, open }
    }

    /// Opens the ports, which lead nowhere until [`Self::update`].
    pub(super) fn publish(&mut self, plan: &Plan) -> Result<(), LabError> {
        let Site {
            options, folder, ..
        } = &*self.site;
        let shares_network = options.backend == Backend::Local && !options.expose_tun;
        let record = Record::read(folder)?;
        let mut earlier = record.iter().flat_map(|it| &it.ports);
        for (publisher, name, port) in publishers(plan) {
            // A port that the system has chosen is taken again if it is still free.
            let mut again = port;
            again
                .host
                .set_port(earlier.next().map_or(port.host.port(), |it| *it));
            let published = Published::open(again, shares_network)
                .or_else(|_| Published::open(port, shares_network))
                .map_err(LabError::Missing)?;
            (options.progress)(&format!(
                "port {} of {name} is at {}",
                port.machine, published.port.host
            ));
            self.open.push((publisher, published));
        }
        Ok(())
    }

    pub(super) fn clear(&mut self) {
        self.open.clear();
    }

    /// Returns the numbers of the ports on this computer.
    pub(super) fn numbers(&self) -> Vec<u16> {
        self.open
            .iter()
            .map(|(_, it)| it.port.host.port())
            .collect()
    }

    /// Points each port at its machine. While an update is on trial they lead nowhere, so that
    /// going back loses nothing that was acknowledged through them.
    pub(super) fn update(&self, lab: &dyn lab_backend::Backend, is_on_trial: bool) {
        for (publisher, published) in &self.open {
            let destination = self.destination(*publisher, published.port.is_udp, lab);
            published.lead_to(destination.filter(|_| !is_on_trial));
        }
    }

    fn destination(
        &self,
        publisher: Publisher,
        is_udp: bool,
        lab: &dyn lab_backend::Backend,
    ) -> Option<Destination> {
        let Site {
            options, folder, ..
        } = &*self.site;
        let (station, mut addresses) = match publisher {
            Publisher::Machine(station) => (station, Vec::new()),
            Publisher::Role(role) => {
                let seen = Observer::of(lab).group(role);
                // A UDP client would stay with another address if the role's was not there yet.
                let is_early = is_udp && seen.state == Some(GroupState::Pending);
                (
                    seen.owner().filter(|_| !is_early)?.index(),
                    admin_server::status::addresses_of_role(&lab.plan, role),
                )
            }
        };
        if lab.machines.get(station).is_some_and(|it| !it.powered) {
            return None;
        }
        let machine = lab.plan.machines().nth(station)?;
        addresses.push(Ipv4Addr::LOCALHOST);
        addresses.extend(machine.adapters.iter().map(|(_, address)| address));
        addresses.retain(|it| options.expose_tun || it.is_loopback());
        let network = match options.backend {
            Backend::Docker => Network::Container(docker::network_socket(folder, station).ok()?),
            Backend::Local if options.expose_tun => {
                Network::Namespace(folder.namespace(&machine.name))
            }
            Backend::Local => Network::Host,
        };
        Some(Destination {
            machine: machine.name.clone(),
            network,
            addresses,
        })
    }

    pub(crate) fn status(&self, plan: &Plan) -> Vec<PortStatus> {
        let names = &plan.names;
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
        self.open.iter().map(status).collect()
    }
}
