//! Remedies for the way of clients to a role: its addresses, and the switches of its guest.

use std::collections::BTreeSet;

use admin_api::snapshot::ResourceInfo;
use base::restype::ResourceKind;
use base::{restype::PROBE_PORT, some_of};
use import::{MissingSwitch, kind_of};
use lab_file::edit::quote;

use super::{Change, Command, Remedy, Search, for_roles, string};

pub(crate) const SAME_PROBE_PORT: &str = "two addresses have the same ProbePort";

/// Returns the probe ports in the order in which Microsoft's guides use them.
pub(crate) fn probe_ports() -> impl Iterator<Item = u64> {
    (1..=59_999).rev()
}

/// Returns the command that gives an address a probe port.
pub(crate) fn set_probe_port(address: &str, port: u64) -> String {
    format!(
        "Get-ClusterResource {} | Set-ClusterParameter {PROBE_PORT} {port}  # then restart the \
         role, and change the load balancer's probe and the firewall",
        string(address)
    )
}

impl<'a> Search<'a> {
    /// Lets the name of a role depend on any of its addresses, if it has left some out.
    pub(super) fn depend_on_any_address(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let mut keys = String::new();
        let change = |(role, loose): (&'a String, &Vec<ResourceInfo>)| {
            let own = played.get(role)?;
            let mut names = own
                .iter()
                .filter(|it| kind_of(it) == ResourceKind::NetworkName);
            let name = names.next().filter(|_| names.next().is_none())?;
            let [used] = name.depends.as_slice() else {
                return None;
            };
            let used = own.iter().copied().filter(|it| used.contains(&it.name));
            let either = |name_of: &dyn Fn(&ResourceInfo) -> String| {
                let all = used
                    .clone()
                    .chain(loose)
                    .map(|it| format!("[{}]", name_of(it)));
                Vec::from_iter(all).join(" or ")
            };
            let depends = quote(&either(&|it| it.name.clone()));
            keys += &format!("    {}:\n      resources:\n", quote(role));
            keys += &format!("        {}: {{ depends: {depends} }}\n", quote(&name.name));
            for it in loose {
                let kind = quote(&it.resource_type);
                let name = quote(&it.name);
                let value = |key| Some(quote(&it.private.get(key)?.to_string()));
                let address = value("Address")?;
                let network = value("Network")?;
                keys += &format!(
                    "        {name}: {{ type: {kind}, address: {address}, network: {network} }}\n"
                );
            }
            let line = format!(
                "Set-ClusterResourceDependency {} {}",
                string(self.subject.resource_name(name)),
                string(&either(&|it| self.subject.resource_name(it).to_owned()))
            );
            let lines = vec![line];
            let steps = Vec::new();
            Some(Change { role, lines, steps })
        };
        let changes = self
            .subject
            .model()?
            .loose_addresses
            .iter()
            .filter_map(change);
        let remedy = for_roles(
            "the name does not depend on the address of another subnet",
            changes,
        )?;
        let keys = format!("cluster:\n  roles:\n{keys}");
        Some(Remedy { keys, ..remedy })
    }

    /// Gives a free probe port to each address of a role that shares its port with an earlier one.
    pub(super) fn separate_probe_ports(&self) -> Option<Remedy> {
        let port = |it: &ResourceInfo| it.private.get(PROBE_PORT)?.number().filter(|it| *it > 0);
        let taken = BTreeSet::from_iter(self.snapshot.resources.iter().filter_map(port));
        let mut free = probe_ports().filter(|it| !taken.contains(it));
        let mut used = BTreeSet::new();
        let mut keys = String::new();
        let mut changes = Vec::new();
        let core = self.snapshot.resources.iter().filter(|it| it.core);
        used.extend(core.filter_map(port));
        for (role, own) in self.by_role(self.snapshot) {
            // The addresses of one role are in different subnets, and so never on one node.
            let ports = BTreeSet::from_iter(own.iter().filter_map(|it| port(it)));
            let shared = own
                .iter()
                .filter(|it| port(it).is_some_and(|it| used.contains(&it)));
            let mut lines = Vec::new();
            for (at, (address, new)) in shared.zip(&mut free).enumerate() {
                keys.extend((at == 0).then(|| format!("    {}:\n      resources:\n", quote(role))));
                let name = quote(&address.name);
                keys += &format!("        {name}: {{ properties: {{ {PROBE_PORT}: {new} }} }}\n");
                lines.push(set_probe_port(self.subject.resource_name(address), new));
            }
            used.extend(ports);
            let steps = Vec::new();
            changes.extend((!lines.is_empty()).then_some(Change { role, lines, steps }));
        }
        let remedy = for_roles(SAME_PROBE_PORT, changes.into_iter())?;
        // The role that keeps its port is harmed too, so the remedy is one of the whole cluster.
        let fix = remedy
            .fix
            .into_iter()
            .map(|it| Command { role: None, ..it });
        let keys = format!("cluster:\n  roles:\n{keys}");
        Some(Remedy {
            keys,
            fix: fix.collect(),
            roles: None,
            ..remedy
        })
    }

    /// Advises to create the virtual switches that hosts lack, or to make them external. Their
    /// adapters are not known, so there is no command.
    pub(super) fn add_switches(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let mut missing = BTreeSet::new();
        let change = |(role, switches): (&'a String, &'a Vec<MissingSwitch>)| {
            let nodes = Vec::from_iter(switches.iter().map(|it| &it.node));
            let steps = Self::own(played.get(role)?, &nodes);
            missing.extend(switches.iter().map(|it| {
                let place = format!("{} on {}", it.name, self.subject.name(&it.node));
                (it.is_inner, place)
            }));
            let lines = Vec::new();
            Some(Change { role, lines, steps })
        };
        let roles = self.subject.model()?.missing_switches.iter();
        let cause = "the other nodes lack the virtual switch of a virtual machine";
        let remedy = for_roles(cause, roles.filter_map(change))?;
        let sentence = |(is_inner, advice): (bool, &str)| {
            let places = missing.iter().filter(|(inner, _)| *inner == is_inner);
            let places = Vec::from_iter(places.map(|(_, place)| place.clone()));
            (!places.is_empty()).then(|| format!("{advice}: {}.", some_of(&places)))
        };
        let advice = [
            (false, "Create it with New-VMSwitch"),
            (true, "Make it external with Set-VMSwitch"),
        ];
        Some(remedy.saying(Vec::from_iter(advice.into_iter().filter_map(sentence)).join(" ")))
    }
}
