//! Finds the networks behind a load balancer, and the addresses in Azure that need one.

use std::collections::BTreeSet;

use admin_api::snapshot::ResourceInfo;
use admin_api::{GroupState, Value};
use base::restype::{PROBE_PORT, ResourceKind};

use super::{Model, kind_of};
use crate::notes::NoteKind;

fn port(address: &ResourceInfo) -> Option<u64> {
    address.private.get(PROBE_PORT)?.number()
}

fn network(address: &ResourceInfo) -> Option<String> {
    address.private.get("Network").map(Value::to_string)
}

impl Model {
    /// Finds the addresses in Azure that can move within a subnet and have no probe port.
    /// A role with a distributed name needs none, and neither does a subnet with one owner.
    pub(super) fn check_probe_ports(&mut self) {
        let all = self.resources_by_group();
        let needs_port = |it: &&ResourceInfo| {
            let is_distributed =
                |it: &&ResourceInfo| kind_of(it) == ResourceKind::DistributedNetworkName;
            let is_there =
                |node: &&String| network(it).is_some_and(|on| self.is_attached(node, &on));
            self.is_in_azure
                && it.possible_owners.iter().filter(is_there).count() > 1
                && !all[it.group.as_str()].iter().any(is_distributed)
        };
        let needy = self.addresses_of_roles().filter(needs_port);
        for address in Vec::from_iter(needy.cloned()) {
            let role = address.group.clone();
            match port(&address) {
                Some(0) => {
                    let text = "clients do not reach these roles: in one subnet of Azure, an \
                                address needs a load balancer and a ProbePort, or else a \
                                distributed name";
                    self.notes.add_for_file(NoteKind::Inconclusive, text, &role);
                    self.unprobed.push(address);
                }
                Some(_) => {}
                None => self.notes.assume(
                    "each address has a ProbePort of its own (Get-ClusterParameter)",
                    &role,
                ),
            }
        }
    }

    /// Adds a note on the networks in which only some addresses have a probe port. They get no load
    /// balancer, with which the other roles would be down before any failure.
    pub(super) fn check_mixed_networks(&mut self) {
        let probed = self.addresses_of_roles().filter(|it| port(it) > Some(0));
        let mut mixed = BTreeSet::from_iter(probed.filter_map(network));
        mixed.retain(|name| !self.is_balanced(name));
        for name in mixed {
            let text = "outages lack the 10 to 15 s of a load balancer, as not every address here \
                        has a ProbePort";
            self.notes.add_caveat(NoteKind::NotModelled, text, &name);
        }
    }

    /// Returns whether a network has addresses of roles, and all of them have a probe port.
    pub(crate) fn is_balanced(&self, name: &String) -> bool {
        let on_it = |it: &&ResourceInfo| network(it).as_ref() == Some(name);
        let mut addresses = self.addresses_of_roles().filter(on_it).peekable();
        addresses.peek().is_some() && addresses.all(|it| port(it).is_some_and(|it| it > 0))
    }

    /// Returns the IPv4 addresses of the roles that run.
    fn addresses_of_roles(&self) -> impl Iterator<Item = &ResourceInfo> {
        let groups = self.snapshot.groups.iter();
        let running = groups.filter(|group| group.state != GroupState::Offline);
        let running = BTreeSet::from_iter(running.map(|group| &group.name));
        let all = self.snapshot.resources.iter();
        all.filter(move |it| {
            !it.core && kind_of(it) == ResourceKind::IpAddress && running.contains(&it.group)
        })
    }
}
