//! Adapts the groups of a listed real cluster, their states and their owners to what a lab can
//! reproduce.

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{GroupState, Properties, ResourceState, Value};
use base::Generation;
use base::restype::{ResourceKind, Runner};
use lab_file::model::core::{CLUSTER_NAME, CORE_GROUP, cluster_address, cluster_disk};

use super::{Model, is_address, is_program, kind_of};

/// The type of the placeholder resource for a group whose resources are not listed.
const UNLISTED: &str = "Unlisted Resources";

impl Model {
    /// Reduces the core group to the cluster's name, addresses and witness, under their English
    /// names. A cluster whose name is distributed, or has only IPv6 addresses, gets neither name
    /// nor address: an invented address would tie the core group to one subnet.
    pub(super) fn adapt_core_group(&mut self) {
        let witness = self.snapshot.witness().cloned();
        let listed: Vec<ResourceInfo> = self
            .snapshot
            .resources
            .extract_if(.., |it| it.core)
            .collect();
        let of_kind = |kind| listed.iter().filter(move |it| kind_of(it) == kind);
        let mut core: Vec<ResourceInfo> = of_kind(ResourceKind::IpAddress).cloned().collect();
        let name = of_kind(ResourceKind::NetworkName).next();
        // A Network Name needs an address, and so does a cluster of an older release.
        let is_lost = name.is_some() && !listed.iter().any(is_address);
        if core.is_empty() && (is_lost || self.generation < Generation::V2012R2) {
            core.push(made_up(ResourceKind::IpAddress.label(), CORE_GROUP));
        }
        let name = name.filter(|_| !core.is_empty());
        core.extend(name.into_iter().chain(&witness).cloned());
        for other in listed
            .iter()
            .filter(|it| core.iter().all(|kept| kept.name != it.name))
        {
            self.notes
                .omit("other resources of the core group", &other.name);
        }
        self.is_disk_only &= witness.is_some_and(|it| it.disk.is_some());
        self.replace_core_group(core.first().and(listed.first()).map(|it| it.group.as_str()));
        let properties = &mut self.snapshot.cluster.properties;
        properties.remove("QuorumResource");
        // Without a witness, Windows lists a weight of 0, while a lab lists the weight that a
        // witness would get.
        if core
            .iter()
            .all(|it| is_address(it) || kind_of(it) == ResourceKind::NetworkName)
        {
            properties.remove("WitnessDynamicWeight");
        }
        (0..)
            .zip(&mut core)
            .for_each(|(at, it)| self.name_core_resource(at, it));
        self.snapshot.resources.splice(0..0, core);
    }

    /// Renames the core group, and removes Available Storage with its unused disks.
    fn replace_core_group(&mut self, name: Option<&str>) {
        let groups = &mut self.snapshot.groups;
        let resources = &mut self.snapshot.resources;
        for group in groups.extract_if(.., |it| it.core && Some(it.name.as_str()) != name) {
            for unused in resources.extract_if(.., |it| it.group == group.name) {
                self.notes.omit("unused disks", &unused.name);
            }
        }
        for group in groups.iter_mut().filter(|it| it.core) {
            (group.name, group.state) = (CORE_GROUP.to_owned(), GroupState::Unknown);
            group.preferred_owners.clear();
        }
    }

    fn name_core_resource(&mut self, at: usize, resource: &mut ResourceInfo) {
        let name = match kind_of(resource) {
            ResourceKind::IpAddress => cluster_address(at),
            ResourceKind::NetworkName => CLUSTER_NAME.to_owned(),
            ResourceKind::PhysicalDisk => cluster_disk(0),
            witness => witness.label().to_owned(),
        };
        let path = format!("{CORE_GROUP}/{name}");
        self.real_names
            .insert(path, std::mem::replace(&mut resource.name, name));
        (resource.group, resource.core) = (CORE_GROUP.to_owned(), true);
        resource.depends.clear();
    }

    pub(super) fn adapt_groups(&mut self) {
        let positions = self.positions_by_group();
        for mut group in std::mem::take(&mut self.snapshot.groups) {
            let own = positions.get(&group.name).map_or(&[][..], Vec::as_slice);
            let resources = own.iter().map(|at| &self.snapshot.resources[*at]);
            let only_helpers = have_only_helpers_failed(resources.clone());
            let mut failed = resources.filter(|it| it.state == ResourceState::Failed);
            if only_helpers && group.state != GroupState::Offline {
                group.state = GroupState::PartialOnline;
            } else if !group.core
                && failed.any(|it| group.state == GroupState::Unknown || is_program(it))
            {
                // A group that Get-ClusterGroup hides has no listed state.

                group.state = GroupState::Failed;
            }
            own.iter().for_each(|at| self.adapt_state(*at, &group));
            if !group.core {
                group.state = self.state_of(&group, own);
            }
            match (own, group.state) {
                ([], GroupState::Offline) => {
                    self.notes.omit("groups without resources", &group.name)
                }
                _ => self.keep(group, own.is_empty()),
            }
        }
        // The core group's address has no state if that group was not listed, so assume that it is
        // online.
        self.snapshot
            .resources
            .iter_mut()
            .filter(|it| it.state == ResourceState::Unknown)
            .for_each(|it| it.state = ResourceState::Online);
    }

    fn keep(&mut self, group: GroupInfo, is_empty: bool) {
        if is_empty && !group.core {
            self.snapshot.resources.push(made_up(UNLISTED, &group.name));
        }
        self.snapshot.groups.push(group);
    }

    /// Sets a resource to online or offline. Only the witness may stay failed; a failed role would
    /// fail over again in the lab.
    fn adapt_state(&mut self, at: usize, group: &GroupInfo) {
        let is_witness = group.core
            && self
                .snapshot
                .witness()
                .is_some_and(|it| it.name == self.snapshot.resources[at].name);
        let resource = &mut self.snapshot.resources[at];
        let played = match resource.state {
            ResourceState::Failed if is_witness => return,
            ResourceState::OnlinePending if is_witness => ResourceState::Failed,
            ResourceState::Unknown
                if matches!(group.state, GroupState::Offline | GroupState::Failed) =>
            {
                ResourceState::Offline
            }
            ResourceState::Online | ResourceState::OnlinePending | ResourceState::Unknown => {
                ResourceState::Online
            }
            _ => ResourceState::Offline,
        };
        match std::mem::replace(&mut resource.state, played) {
            ResourceState::Unknown if is_witness => self
                .notes
                .doubt("the state of the witness is not listed", ""),
            ResourceState::Unknown => self.notes.assume(
                "resources without a listed state have that of their group",
                "",
            ),
            listed if listed != played => self
                .notes
                .omit(&format!("{listed} is treated as {played}"), &resource.name),
            _ => {}
        }
    }

    /// Derives a group's state, online or offline, from its resources. `adapt_owners` later decides
    /// whether the group is only partly online, when it is known which addresses can be online.
    fn state_of(&mut self, group: &GroupInfo, own: &[usize]) -> GroupState {
        self.turn_off_with_machine(group, own);
        let all = &mut self.snapshot.resources;
        if group.state == GroupState::Failed {
            own.iter()
                .for_each(|at| all[*at].state = ResourceState::Offline);
            self.notes.doubt(
                "these roles have failed, so it is not known whether they can fail over",
                &group.name,
            );
            return GroupState::Offline;
        }
        let is_online = |at: &usize| self.snapshot.resources[*at].state == ResourceState::Online;
        let runs = if own.is_empty() {
            group.state == GroupState::Online
        } else {
            own.iter().any(is_online)
        };
        match (runs, group.state) {
            (true, GroupState::Offline) => self
                .notes
                .doubt("offline groups with resources that are online", &group.name),
            (false, GroupState::Online) => self
                .notes
                .doubt("online groups whose resources are not", &group.name),
            (false, GroupState::Offline) | (true, _) => {}
            (false, _) => self
                .notes
                .omit("roles that are down already are not judged", &group.name),
        }
        if runs {
            GroupState::Online
        } else {
            GroupState::Offline
        }
    }

    /// Marks all resources of a role offline if its virtual machine is turned off. Windows lists
    /// such a role as offline, while its configuration and disks stay online.
    fn turn_off_with_machine(&mut self, group: &GroupInfo, own: &[usize]) {
        let all = &mut self.snapshot.resources;
        let is_off = |at: &usize| {
            kind_of(&all[*at]).is_machine() && all[*at].state == ResourceState::Offline
        };
        if group.state == GroupState::Offline && own.iter().any(is_off) {
            own.iter()
                .for_each(|at| all[*at].state = ResourceState::Offline);
            self.notes
                .omit("virtual machines that are off are not judged", &group.name);
        }
    }

    pub(super) fn adapt_owners(&mut self) {
        let positions = self.positions_by_group();
        let mut groups = std::mem::take(&mut self.snapshot.groups);
        for group in &mut groups {
            let own = positions.get(&group.name).map_or(&[][..], Vec::as_slice);
            let possible = self.possible_owners(group, own);
            self.adapt_owner(group, own, &possible);
            let replicated = own
                .iter()
                .find(|at| kind_of(&self.snapshot.resources[**at]).is_replicated());
            let kept = replicated.map_or(possible.clone(), |at| {
                self.adapt_replicas(*at, group, &possible)
            });
            own.iter().for_each(|at| {
                self.snapshot.resources[*at]
                    .possible_owners
                    .clone_from(&kept)
            });
            let stays_down = |at: &usize| {
                self.is_kept_offline(&self.snapshot.resources[*at], group.owner.as_deref())
            };
            if group.state == GroupState::Online && own.iter().any(stays_down) {
                group.state = GroupState::PartialOnline;
            }
        }
        self.snapshot.groups = groups;
    }

    /// Returns whether a resource is deliberately offline. An address of a subnet that the owner is
    /// not in does not count, because it cannot be online there.
    pub(crate) fn is_kept_offline(&self, resource: &ResourceInfo, owner: Option<&str>) -> bool {
        let network = resource
            .private
            .get("Network")
            .filter(|_| is_address(resource))
            .map(Value::to_string);
        let is_elsewhere = || {
            network
                .zip(owner)
                .is_some_and(|(network, owner)| !self.is_attached(owner, &network))
        };
        resource.state == ResourceState::Offline && !is_elsewhere()
    }

    /// Returns the nodes that may own every resource of a group (`conformance/reference.toml`,
    /// section 3.1).
    fn possible_owners(&mut self, group: &GroupInfo, own: &[usize]) -> Vec<String> {
        let resources: Vec<_> = own.iter().map(|at| &self.snapshot.resources[*at]).collect();
        let all = self.snapshot.nodes.iter().map(|it| it.name.clone());
        let possible: Vec<String> = all
            .clone()
            .filter(|it| {
                resources
                    .iter()
                    .all(|one| one.allows(it) || self.has_alternative(one, &resources, it))
            })
            .collect();
        if possible.is_empty() {
            self.notes
                .doubt("no node may own all resources of the group", &group.name);
            return all.collect();
        }
        possible
    }

    /// Returns whether a node is in a subnet of each address that a group's resources need, and
    /// that subnet admits clients.
    pub(crate) fn has_addresses(&self, own: &[&ResourceInfo], node: &str) -> bool {
        let fits = |it: &&ResourceInfo| {
            let network = it.private.get("Network").filter(|_| is_address(it));
            it.state != ResourceState::Online
                || network.is_none_or(|it| self.is_attached(node, &it.to_string()))
                || self.has_alternative(it, own, node)
        };
        let is_closed = self.closed_addresses.iter().any(|address| {
            address.nodes.iter().any(|it| it == node)
                && own.iter().any(|it| it.group == address.role)
        });
        !is_closed && own.iter().all(fits)
    }

    /// Returns whether all that depends on an address can use another one on a node.
    fn has_alternative(
        &self,
        address: &ResourceInfo,
        siblings: &[&ResourceInfo],
        node: &str,
    ) -> bool {
        let works = |it: &ResourceInfo| {
            let network = it.private.get("Network");
            is_address(it)
                && it.allows(node)
                && network.is_some_and(|it| self.is_attached(node, &it.to_string()))
        };
        let mut clauses = siblings
            .iter()
            .flat_map(|it| &it.depends)
            .filter(|it| it.contains(&address.name))
            .peekable();
        match address.core {
            _ if !is_address(address) => false,
            true => siblings.iter().any(|it| works(it)),
            false => {
                clauses.peek().is_some()
                    && clauses.all(|any| {
                        siblings
                            .iter()
                            .any(|it| any.contains(&it.name) && works(it))
                    })
            }
        }
    }

    fn adapt_owner(&mut self, group: &mut GroupInfo, own: &[usize], possible: &[String]) {
        if group
            .preferred_owners
            .extract_if(.., |it| !possible.contains(it))
            .count()
            > 0
        {
            self.notes
                .omit("preferred owners that are not possible owners", &group.name);
        }
        let is_member = |name: &mut String| self.members().any(|it| it.name == *name);
        let is_known = group.owner.as_mut().is_some_and(is_member);
        // Any owner gives the same verdict for such a group, as for that of Cluster-Aware Updating.
        let is_free = group.owner.is_none()
            && possible.len() == self.snapshot.nodes.len()
            && own
                .iter()
                .map(|at| &self.snapshot.resources[*at])
                .all(|it| {
                    !is_program(it)
                        && !is_address(it)
                        && it.disk.is_none()
                        && it.resource_type != UNLISTED
                });
        if !is_known && !is_free && group.state == GroupState::Online {
            let what = group.owner.as_ref().map_or(
                "the owner is not listed",
                |_| "the role is online on a node that is not up",
            );
            self.notes.doubt(what, &group.name);
        }
        group.owner = group
            .owner
            .take()
            .filter(|it| is_known && (group.state != GroupState::Offline || possible.contains(it)));
    }
}

/// Returns whether a role's SQL Server or virtual machine runs, while programs beside it have
/// failed, such as its telemetry.
fn have_only_helpers_failed<'a>(resources: impl Iterator<Item = &'a ResourceInfo> + Clone) -> bool {
    let runners = |state| {
        resources
            .clone()
            .filter(move |it| it.state == state)
            .map(|it| kind_of(it).runner())
    };
    let is_main = |it: Runner| matches!(it, Runner::SqlServer { .. } | Runner::Machine { .. });
    runners(ResourceState::Failed).next().is_some()
        && runners(ResourceState::Online).any(is_main)
        && !runners(ResourceState::Failed)
            .any(|it| is_main(it) || matches!(it, Runner::Disk | Runner::Network))
}

fn made_up(resource_type: &str, group: &str) -> ResourceInfo {
    ResourceInfo {
        name: resource_type.to_owned(),
        id: String::new(),
        group: group.to_owned(),
        owner: None,
        state: ResourceState::Online,
        resource_type: resource_type.to_owned(),
        core: false,
        depends: Vec::new(),
        possible_owners: Vec::new(),
        disk: None,
        shared_volume: false,
        replicas: None,
        required_secondaries: None,
        guest: None,
        properties: Properties::new(),
        private: Properties::new(),
    }
}
