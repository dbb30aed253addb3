//! Adapts the types, dependencies, addresses and network names of resources to what a lab can
//! reproduce.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::{NetworkInfo, ResourceInfo};
use admin_api::{ResourceState, Value};
use base::Generation;
use base::restype::{ResourceKind, Runner};

use super::closed::is_listed_on;
use super::names::{Names, object, plain, short};
use super::topology::role;
use super::{Model, Subnet, is_address, kind_of};
use crate::notes::NoteKind;
use crate::stretch::STORAGE_REPLICA;

impl Model {
    pub(super) fn adapt_resources(&mut self) {
        let mut names = Names::new(short, self.snapshot.nodes.iter().map(|it| it.name.as_str()));
        self.name_cluster(&mut names);
        let owners = self
            .snapshot
            .groups
            .iter()
            .filter_map(|it| Some((it.name.clone(), it.owner.clone()?)));
        let owners: BTreeMap<String, String> = owners.collect();
        for (group, own) in self.positions_by_group() {
            own.iter().for_each(|at| self.adapt_dependencies(*at, &own));
            own.iter().for_each(|at| self.adapt_type(*at, &own));
            own.iter().for_each(|at| self.free_machine(*at, &own));
            own.iter()
                .for_each(|at| self.adapt_parameters(*at, owners.get(&group), &mut names));
        }
        self.add_endpoint();
    }

    /// Removes the addresses that wait in a subnet without a possible owner, such as that of a
    /// recovery site. A lab file refuses them, and their names use another address on every owner.
    pub(super) fn omit_unusable_addresses(&mut self) {
        let is_unusable = |it: &ResourceInfo| {
            let network = it.private.get("Network").map(Value::to_string);
            let is_there =
                |node: &String| network.as_ref().is_none_or(|it| self.is_attached(node, it));
            is_address(it)
                && !it.core
                && it.state == ResourceState::Offline
                && !it.possible_owners.is_empty()
                && !it.possible_owners.iter().any(is_there)
        };
        let unusable = self.snapshot.resources.iter().filter(|it| is_unusable(it));
        for (group, name) in Vec::from_iter(unusable.map(|it| (it.group.clone(), it.name.clone())))
        {
            let all = &mut self.snapshot.resources;
            let own = all.iter_mut().filter(|it| it.group == group);
            let clauses = Vec::from_iter(
                own.flat_map(|it| &mut it.depends)
                    .filter(|it| it.contains(&name)),
            );
            if clauses.iter().all(|it| it.len() > 1) {
                clauses
                    .into_iter()
                    .for_each(|any| any.retain(|it| *it != name));
                all.retain(|it| it.group != group || it.name != name);
                self.notes
                    .omit("addresses in a subnet without a possible owner", &name);
            }
        }
    }

    /// Removes the offline addresses of other subnets that nothing depends on. In a lab they would
    /// fail at the role's start, and no client gains from them.
    pub(super) fn omit_loose_addresses(&mut self) {
        let groups = self.snapshot.groups.iter();
        let owners = BTreeMap::from_iter(groups.map(|group| (&group.name, &group.owner)));
        let owner = |role: &String| owners.get(role)?.as_deref();
        let by_group = self.resources_by_group();
        let is_loose = |it: &&ResourceInfo| {
            let mut providers = by_group[it.group.as_str()]
                .iter()
                .flat_map(|it| &it.depends);
            is_address(it)
                && !it.core
                && it.state == ResourceState::Offline
                && !self.is_kept_offline(it, owner(&it.group))
                && !providers.any(|any| any.contains(&it.name))
        };
        for address in Vec::from_iter(self.snapshot.resources.iter().filter(is_loose).cloned()) {
            self.snapshot.resources.retain(|it| *it != address);
            self.notes
                .omit("addresses that no name depends on", &address.name);
            let own = self.loose_addresses.entry(address.group.clone());
            own.or_default().push(address);
        }
    }

    fn name_cluster(&mut self, names: &mut Names) {
        let resource = self
            .snapshot
            .resources
            .iter()
            .find(|it| it.core && kind_of(it) == ResourceKind::NetworkName);
        let listed = Some(self.snapshot.cluster.name.clone()).filter(|it| !it.is_empty());
        let real = listed
            .or_else(|| client_name(resource?))
            .unwrap_or_else(|| "CLUSTER".to_owned());
        self.snapshot.cluster.name = names.give(&real);
    }

    /// Gives a resource the usual dependencies of its type, if none are listed.
    fn adapt_dependencies(&mut self, at: usize, own: &[usize]) {
        let all = &mut self.snapshot.resources;
        if all[at].properties.remove("DependencyExpression").is_some() || all[at].core {
            return;
        }
        let siblings: Vec<&ResourceInfo> = own
            .iter()
            .filter(|it| **it != at)
            .map(|it| &all[*it])
            .collect();
        let depends = usual_dependencies(&all[at], &siblings, self.generation >= Generation::V2008);
        if !depends.is_empty() {
            self.notes.assume(
                "dependencies are the usual ones (Get-ClusterResourceDependency)",
                &all[at].group,
            );
        }
        all[at].depends = depends;
    }

    /// Changes a resource's type to a registered type, which only starts, stops and fails over, if
    /// a lab cannot have the resource with its real type.
    fn adapt_type(&mut self, at: usize, own: &[usize]) {
        let kind = kind_of(&self.snapshot.resources[at]);
        let all = &mut self.snapshot.resources;
        let providers = own.iter().map(|it| &all[*it]).filter(|it| {
            all[at]
                .depends
                .iter()
                .flatten()
                .any(|name| *name == it.name)
        });
        let providers: Vec<ResourceKind> = providers.map(kind_of).collect();
        let is_second = kind.descriptor().one_per_group
            && own.iter().any(|it| *it < at && kind_of(&all[*it]) == kind);
        let resource = &mut all[at];
        if resource.core
            || (can_be(kind, &providers)
                && !is_second
                && kind.descriptor().since <= self.generation)
        {
            return;
        }
        match resource.resource_type.as_str() {
            STORAGE_REPLICA => self.notes.doubt(self.why_unpaired, &resource.group),
            name => self.notes.omit(
                "types whose resources only start, stop and fail over here",
                name,
            ),
        }
        resource.resource_type = object(&resource.resource_type);
        if lab_file::is_reserved_type(&resource.resource_type) {
            resource.resource_type += " Model";
        }
        (resource.disk, resource.replicas) = (None, None);
    }

    /// Makes a virtual machine depend on disks only: its own, and those of the resources that it
    /// depends on. In a lab the virtual machine includes its configuration resource, and keeps
    /// running without the cluster service.
    fn free_machine(&mut self, at: usize, own: &[usize]) {
        let all = &mut self.snapshot.resources;
        if !kind_of(&all[at]).is_machine() {
            return;
        }
        let named = |name: &String| own.iter().map(|it| &all[*it]).find(|it| it.name == *name);
        let is_disks =
            |names: &&Vec<String>| names.iter().filter_map(named).all(|it| it.disk.is_some());
        let indirect = all[at]
            .depends
            .iter()
            .flatten()
            .filter_map(named)
            .flat_map(|it| &it.depends);
        let disks: BTreeSet<Vec<String>> = all[at]
            .depends
            .iter()
            .chain(indirect)
            .filter(is_disks)
            .cloned()
            .collect();
        if all[at].depends.iter().any(|it| !disks.contains(it)) {
            self.notes.omit(
                "virtual machines depend on nothing but disks here",
                &all[at].group,
            );
        }
        all[at].depends = disks.into_iter().collect();
    }

    fn adapt_parameters(&mut self, at: usize, owner: Option<&String>, names: &mut Names) {
        let resource = &self.snapshot.resources[at];
        let values = match kind_of(resource) {
            _ if is_address(resource) => self.address_of(at, owner),
            ResourceKind::NetworkName if resource.core => {
                vec![("Name", self.snapshot.cluster.name.clone())]
            }
            ResourceKind::NetworkName | ResourceKind::DistributedNetworkName => {
                vec![(
                    "Name",
                    names.give(&client_name(resource).unwrap_or_else(|| resource.name.clone())),
                )]
            }
            kind => match kind.runner() {
                Runner::Service { name, .. } => vec![(
                    name,
                    plain(
                        &resource
                            .private
                            .get(name)
                            .map_or(resource.name.clone(), Value::to_string),
                    ),
                )],
                _ => Vec::new(),
            },
        };
        let resource = &mut self.snapshot.resources[at];
        for (name, value) in values {
            match resource
                .private
                .insert(name.to_owned(), Value::Text(value.clone()))
            {
                Some(listed) if listed.to_string().eq_ignore_ascii_case(&value) => {}
                Some(_) => self.notes.add_for_file(
                    NoteKind::NotModelled,
                    &format!("the lab has another {name}"),
                    &resource.name,
                ),
                None if name == "Address" => self.notes.add_for_file(
                    NoteKind::Assumed,
                    "addresses are made up (Get-ClusterParameter)",
                    &resource.group,
                ),
                None => {}
            }
        }
    }

    fn address_of(&mut self, at: usize, owner: Option<&String>) -> Vec<(&'static str, String)> {
        let resource = &self.snapshot.resources[at];
        let listed = resource
            .private
            .get("Address")
            .map(Value::to_string)
            .unwrap_or_default();
        let Some(network) = self.network_of(resource, owner) else {
            return Vec::new();
        };
        let name = network.name.clone();
        let subnet = Subnet::of(network);
        let address = match (kind_of(resource), subnet) {
            (ResourceKind::IpAddress, Some(subnet)) => self.addresses.take(subnet, &listed),
            _ => listed
                .parse::<std::net::Ipv6Addr>()
                .map_or_else(|_| format!("2001:db8::1:{at:x}"), |it| it.to_string()),
        };
        vec![("Address", address), ("Network", name)]
    }

    /// Returns the network of an address resource, by its address or its Network property. Without
    /// either, an online address is assumed to be on a network of its owner node, and an offline
    /// address on a network that this node lacks.
    fn network_of(&self, resource: &ResourceInfo, owner: Option<&String>) -> Option<&NetworkInfo> {
        let mut networks = self.snapshot.networks.iter().filter(|it| role(it) == 3);
        let is_online = resource.state == ResourceState::Online;
        let fits = |it: &&NetworkInfo| {
            owner.is_none_or(|owner| self.is_attached(owner, &it.name) == is_online)
        };
        networks
            .clone()
            .find(|it| is_listed_on(resource, it))
            .or_else(|| networks.clone().find(fits))
            .or_else(|| networks.next())
    }

    fn add_endpoint(&mut self) {
        let is_outside = self.snapshot.witness().is_some_and(|it| it.disk.is_none());
        let has_all = |network: &&NetworkInfo| {
            self.members()
                .all(|it| self.is_attached(&it.name, &network.name))
        };
        let mut networks = self
            .snapshot
            .networks
            .iter()
            .filter(|it| role(it) == 3 && is_outside);
        let Some(network) = networks.clone().find(has_all).or_else(|| networks.next()) else {
            return;
        };
        if self.routed.is_empty() && self.snapshot.networks.len() > 1 {
            self.notes.assume(
                "the witness is reached only over this network",
                &network.name,
            );
        }
        self.endpoint =
            Subnet::of(network).map(|it| (network.name.clone(), self.addresses.take(it, "")));
    }
}

fn client_name(resource: &ResourceInfo) -> Option<String> {
    let listed = ["Name", "DnsName"]
        .iter()
        .find_map(|it| resource.private.get(*it));
    listed.map(Value::to_string).filter(|it| !it.is_empty())
}

/// Returns whether a lab file accepts, in a role, a resource of this kind that depends on resources
/// of the kinds in `providers`.
fn can_be(kind: ResourceKind, providers: &[ResourceKind]) -> bool {
    let has = |kinds: &[ResourceKind]| kinds.iter().any(|it| providers.contains(it));
    match kind {
        ResourceKind::Registered => false,
        ResourceKind::FileServer => has(&[ResourceKind::NetworkName]),
        _ => {
            kind.runner() != Runner::Witness && kind.descriptor().requires.iter().all(|it| has(it))
        }
    }
}

fn usual_dependencies(
    resource: &ResourceInfo,
    siblings: &[&ResourceInfo],
    has_or: bool,
) -> Vec<Vec<String>> {
    // An online resource cannot depend on one that is not online.
    let works = |it: &ResourceInfo| {
        resource.state != ResourceState::Online || it.state == ResourceState::Online
    };
    let each = |wanted: &dyn Fn(&ResourceInfo) -> bool| -> Vec<Vec<String>> {
        siblings
            .iter()
            .filter(|it| wanted(it) && works(it))
            .map(|it| vec![it.name.clone()])
            .collect()
    };
    let is_base = |it: &ResourceInfo| {
        matches!(
            kind_of(it),
            ResourceKind::NetworkName | ResourceKind::PhysicalDisk
        )
    };
    let addresses = siblings
        .iter()
        .filter(|it| is_address(it))
        .map(|it| it.name.clone());
    let mut all = match kind_of(resource) {
        ResourceKind::NetworkName if has_or => vec![addresses.collect()],
        ResourceKind::NetworkName => each(&is_address),
        kind if matches!(kind.runner(), Runner::Network | Runner::Disk) => Vec::new(),
        kind if kind.is_machine() => each(&|it| it.disk.is_some()),
        ResourceKind::FileShare => {
            each(&|it| is_base(it) || kind_of(it) == ResourceKind::FileServer)
        }
        _ => each(&is_base),
    };
    all.retain(|it| !it.is_empty());
    all
}
