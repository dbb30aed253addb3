//! Assigns subnets and addresses in a lab file that the page edits. The cluster and each role get
//! an address on every client subnet that has nodes.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::ops::RangeInclusive;

use super::properties::OBJECTS_MAX;
use super::{Done, Draft, Kind};

const ADDRESS: &[&str] = &["cluster", "address"];
const ANY_OF: &[&str] = &["cluster", "addresses", "any-of"];
/// The first host number that is assigned. Lower ones are reserved for the nodes.
const FIRST_HOST: u32 = 100;

/// The addresses of a subnet, as numbers.
type Subnet = RangeInclusive<u32>;

impl Draft {
    /// Returns the client networks that need addresses: for each member, the first of its networks
    /// that serves clients.
    pub(super) fn client_networks(&self) -> Vec<String> {
        let first = |node: &String| {
            self.networks_of(node)
                .into_iter()
                .find(|it| self.serves_clients(it))
        };
        let used: BTreeSet<String> = self.members().iter().filter_map(first).collect();
        let mut networks = self.0.names(&["networks"]);
        networks.retain(|it| used.contains(it));
        networks
    }

    fn subnet(&self, network: &str) -> Option<Subnet> {
        let text = self.0.get(&["networks", network, "subnet"])?;
        let (base, bits) = text.split_once('/')?;
        let base = number(base)?;
        let hosts = u32::MAX.checked_shr(bits.parse().ok()?)?;
        Some(base..=base | hosts)
    }

    fn is_in(&self, network: &str, address: &str) -> bool {
        let subnet = self.subnet(network).zip(number(address));
        subnet.is_some_and(|(subnet, address)| subnet.contains(&address))
    }

    pub(super) fn free_subnet(&self) -> Result<String, String> {
        let networks = self.0.names(&["networks"]);
        let used: Vec<Subnet> = networks.iter().filter_map(|it| self.subnet(it)).collect();
        let bases = [[10, 0], [172, 16]].into_iter();
        let mut bases = bases.flat_map(|[a, b]| (1..=255).map(move |c| Ipv4Addr::new(a, b, c, 0)));
        let is_free = |base: u32| {
            used.iter()
                .all(|it| *it.end() < base || base + 255 < *it.start())
        };
        let free = bases.find(|it| is_free(it.to_bits()));
        Ok(format!("{}/24", free.ok_or("no subnet is free")?))
    }

    pub(super) fn free_address(&self, network: &str) -> Result<String, String> {
        let subnet = self
            .subnet(network)
            .ok_or(format!("{network} has no valid subnet"))?;
        let first = subnet.start() + FIRST_HOST.min((subnet.end() - subnet.start()) / 2);
        let used = self.used_addresses();
        let all = (first..*subnet.end()).map(|it| Ipv4Addr::from_bits(it).to_string());
        let mut free = all.filter(|it| !used.contains(it));
        free.next().ok_or(format!("{network} has no free address"))
    }

    fn used_addresses(&self) -> BTreeSet<String> {
        let roles = self.0.names(Kind::Role.section());
        let of_roles = roles
            .iter()
            .flat_map(|it| self.addresses_of(it))
            .map(|(_, address)| address);
        let of_machines = ["endpoints", "nodes"].into_iter().flat_map(|section| {
            let names = self.0.names(&[section]).into_iter();
            names.filter_map(move |it| self.0.get(&[section, &it, "address"]))
        });
        of_roles
            .chain(of_machines)
            .chain(self.witness_server())
            .chain(self.cluster_addresses())
            .collect()
    }

    fn cluster_addresses(&self) -> Vec<String> {
        [self.0.names(ADDRESS), self.0.names(ANY_OF)].concat()
    }

    /// Returns the IP address resources of a role, with their addresses.
    fn addresses_of(&self, role: &str) -> Vec<(String, String)> {
        let address = |name: String| {
            let address = self
                .0
                .get(&Kind::Role.path(role, &["resources", &name, "address"]));
            Some((name, address.filter(|it| number(it).is_some())?))
        };
        self.resources(role)
            .into_iter()
            .filter_map(address)
            .collect()
    }

    /// Adds addresses on the client networks that are not in `before`, and removes the addresses on
    /// networks without nodes.
    pub(super) fn follow_networks(&mut self, before: &[String]) -> Done {
        let now = self.client_networks();
        if now == before || now.is_empty() {
            return Ok(());
        }
        let new: Vec<String> = now.into_iter().filter(|it| !before.contains(it)).collect();
        let roles = self.0.names(Kind::Role.section());
        if roles.len() > OBJECTS_MAX {
            return Err(format!(
                "with more than {OBJECTS_MAX} roles, change subnets in the lab file"
            ));
        }
        self.follow_in_cluster(&new)?;
        roles
            .iter()
            .try_for_each(|it| self.follow_in_role(it, &new))
    }

    fn is_hosted(&self, address: &str) -> bool {
        let networks = self.0.names(&["networks"]);
        networks
            .iter()
            .any(|it| self.is_in(it, address) && self.has_members(it))
    }

    fn follow_in_cluster(&mut self, new: &[String]) -> Done {
        let mut addresses = self.cluster_addresses();
        if addresses.is_empty() {
            return Ok(());
        }
        for network in new {
            if !addresses.iter().any(|it| self.is_in(network, it)) {
                addresses.push(self.free_address(network)?);
            }
        }
        addresses.retain(|it| self.is_hosted(it));
        if let [only] = addresses.as_slice() {
            self.remove_pruning(ANY_OF, 1);
            return self.0.set(ADDRESS, only);
        }
        self.0.remove(ADDRESS);
        self.0.set(ANY_OF, &format!("[{}]", addresses.join(", ")))
    }

    fn follow_in_role(&mut self, role: &str, new: &[String]) -> Done {
        let addresses = self.addresses_of(role);
        let Some((first, _)) = addresses.first() else {
            return Ok(());
        };
        for network in new {
            if !addresses
                .iter()
                .any(|(_, address)| self.is_in(network, address))
            {
                let added = self.add_address(role, network)?;
                self.change_providers(role, first, &[first, &added])?;
            }
        }
        for (resource, address) in &addresses {
            if !self.is_hosted(address) {
                self.0
                    .remove(&Kind::Role.path(role, &["resources", resource]));
                self.change_providers(role, resource, &[])?;
            }
        }
        Ok(())
    }

    /// Gives a role an IP address resource on a network; returns the name of the resource.
    pub(super) fn add_address(&mut self, role: &str, network: &str) -> Result<String, String> {
        let name = format!("ip-{network}");
        let resource = format!(
            "{{ type: ip-address, address: {} }}",
            self.free_address(network)?
        );
        self.0
            .set(&Kind::Role.path(role, &["resources", &name]), &resource)?;
        Ok(name)
    }
}

fn number(address: &str) -> Option<u32> {
    address.parse().ok().map(Ipv4Addr::to_bits)
}
