//! Sites and racks: the groups of nodes that fail together, and the location of the witness.

use std::collections::BTreeMap;

use admin_api::{FaultDomainKind, Snapshot};
use import::Location;
use lab_file::model::{EndpointHost, Lab, NetworkRole, Witness};

use crate::Error;
use crate::subject::Subject;

/// The value of `--witness-at` or `--array-at` for a witness or array that does not fail together
/// with any node or site.
const OUTSIDE: &str = "outside";

/// Zones: groups of members that fail together. A cluster has either no zones or at least two.
#[derive(Clone, Debug, Default)]
pub(crate) struct Zones {
    pub(crate) members: BTreeMap<String, Vec<String>>,
    pub(crate) are_racks: bool,
    /// The only site with members, if all nodes of the other sites are down.
    pub(crate) last_site: Option<(String, Vec<String>)>,
}

impl Zones {
    /// Groups the members by site; with only one site, by rack; or else by client network, if no
    /// such network reaches all of them.
    pub(crate) fn of(snapshot: &Snapshot, lab: &Lab) -> Self {
        let members = || {
            snapshot
                .nodes
                .iter()
                .filter(|it| it.state.is_member())
                .map(|it| &it.name)
        };
        let machine = |node: &String| lab.nodes.iter().find(|it| it.name == *node);
        let clients = || {
            lab.networks
                .iter()
                .filter(|it| it.role == NetworkRole::ClusterAndClient)
                .map(|it| &it.name)
        };
        let is_on = |node: &String, network: &String| {
            snapshot
                .interfaces
                .iter()
                .any(|it| it.node == *node && it.network == *network)
        };
        let is_common = clients().any(|network| members().all(|it| is_on(it, network)));
        let by = |zone: &dyn Fn(&String) -> Option<String>, are_racks| {
            let mut zones = Self {
                are_racks,
                ..Self::default()
            };
            for (node, zone) in members().filter_map(|it| Some((it, zone(it)?))) {
                zones.members.entry(zone).or_default().push(node.clone());
            }
            Some(zones).filter(|it| it.members.len() > 1)
        };
        let site = |node: &String| {
            let listed = snapshot.domain_of(node, FaultDomainKind::Site);
            listed.or_else(|| machine(node)?.site.as_ref()).cloned()
        };
        let rack = |node: &String| snapshot.domain_of(node, FaultDomainKind::Rack).cloned();
        let network = |node: &String| clients().find(|it| !is_common && is_on(node, it)).cloned();
        let found = by(&site, false).or_else(|| by(&rack, true));
        let zones = found.or_else(|| by(&network, false)).unwrap_or_default();
        let is_last = |own: &String| {
            let mut sites = snapshot.nodes.iter().filter_map(|it| site(&it.name));
            sites.any(|it| it != *own) && members().all(|it| site(it).as_ref() == Some(own))
        };
        let last = members().find_map(site).filter(is_last);
        Self {
            last_site: last.map(|it| (it, members().cloned().collect())),
            ..zones
        }
    }

    /// Returns the members of each site; none if the zones are racks.
    pub(crate) fn sites(&self) -> impl Iterator<Item = &Vec<String>> + Clone {
        self.members.values().filter(|_| !self.are_racks)
    }

    /// Returns the location that `name`, the value of `--witness-at` or `--array-at`, stands for.
    pub(crate) fn find(
        &self,
        name: &str,
        subject: &Subject,
        snapshot: &Snapshot,
    ) -> Result<Location, Error> {
        let is_it = |it: &str| subject.stands_for(it, name);
        let node = snapshot
            .nodes
            .iter()
            .find(|it| is_it(&it.name) || it.name.eq_ignore_ascii_case(name));
        let zone = || self.members.iter().find(|(zone, _)| is_it(zone));
        let role = || {
            snapshot
                .groups
                .iter()
                .find(|it| is_it(&it.name))?
                .owner
                .clone()
        };
        let found = node.map(|it| Location::Node(it.name.clone()));
        let found = found.or_else(|| zone().map(|(_, nodes)| Location::Site(nodes.clone())));
        let found = found.or_else(|| role().map(Location::Role));
        let found = found.or(name
            .eq_ignore_ascii_case(OUTSIDE)
            .then_some(Location::Outside));
        found.ok_or_else(|| {
            let node = snapshot.nodes.first().map(|it| &it.name);
            let names = self.members.keys().chain(node);
            let names: String = names
                .map(|it| format!("`{}`, ", subject.name(it)))
                .collect();
            Error::Usage(format!(
                "`{name}` is not a node, role or site of this cluster; name one, such as \
                 {names}or `{OUTSIDE}`"
            ))
        })
    }
}

/// Returns the location of a lab file's witness share.
pub(crate) fn witness_of(lab: &Lab) -> Location {
    let at = |site: &String| {
        let nodes = lab.nodes.iter().filter(|it| it.site.as_ref() == Some(site));
        Location::Site(nodes.map(|it| it.name.clone()).collect())
    };
    site_of_witness(lab).map(at).unwrap_or_default()
}

fn site_of_witness(lab: &Lab) -> Option<&String> {
    let Witness::Share(name) = &lab.cluster.witness else {
        return None;
    };
    match &lab.endpoints.iter().find(|it| it.name == *name)?.host {
        EndpointHost::Node(node) => lab.nodes.iter().find(|it| it.name == *node)?.site.as_ref(),
        EndpointHost::Address {
            network, via: None, ..
        } => lab
            .networks
            .iter()
            .find(|it| it.name == *network)?
            .site
            .as_ref(),
        EndpointHost::Address { .. } | EndpointHost::Internet => None,
    }
}
