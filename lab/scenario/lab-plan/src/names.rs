//! The mapping between ids and names.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{DiskId, GroupId, NetworkId, NodeId, NodeSet, ResourceId, limits};
use lab_file::model::core::CORE_GROUP;
use lab_file::model::{Lab, LunRef};
use top::eventlog::Naming;
use top::rcm::model::Model;

use crate::PlanError;

/// The names of all objects that have an id. An id is an index into the list for its kind of
/// object, except that node ids count from 1.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Names {
    /// Members, then spare servers (machines that can be added to the cluster later); node 1 comes
    /// first.
    pub nodes: Vec<String>,
    /// Machines that are neither members nor spares.
    pub others: Vec<String>,
    /// Networks.
    pub networks: Vec<String>,
    /// Arrays.
    pub arrays: Vec<String>,
    /// The endpoints of witnesses, by the station of their server.
    pub(crate) endpoints: BTreeMap<usize, String>,
    /// Disks as `array/lun`.
    pub disks: Vec<LunRef>,
    disk_ids: Arc<BTreeMap<LunRef, DiskId>>,
    /// Groups; the core group comes first.
    pub groups: Vec<String>,
    /// Resources, each with its group's name.
    pub resources: Vec<(String, String)>,
    /// The newest resource of each group and name. Every check of a claim looks its resource up.
    ids: BTreeMap<String, BTreeMap<String, ResourceId>>,
}

impl Names {
    pub(crate) fn new(lab: &Lab) -> Result<Self, PlanError> {
        let mut nodes = lab.cluster.members.clone();
        nodes.extend(lab.spares().map(|it| it.name.clone()));
        let others = lab.nodes.iter().filter(|it| !nodes.contains(&it.name));
        let own = lab.cluster.groups.iter().map(|group| group.name.clone());
        let names = Self {
            others: others.map(|it| it.name.clone()).collect(),
            nodes,
            networks: lab.networks.iter().map(|it| it.name.clone()).collect(),
            arrays: lab.storage.iter().map(|it| it.name.clone()).collect(),
            endpoints: BTreeMap::new(),
            disks: lab.disks().collect(),
            disk_ids: Arc::new(lab.disks().zip((0..=u16::MAX).map(DiskId)).collect()),
            groups: std::iter::once(CORE_GROUP.to_owned()).chain(own).collect(),
            resources: Vec::new(),
            ids: BTreeMap::new(),
        };
        PlanError::check_nodes(names.nodes.len())?;
        let networks = names.networks.len();
        let groups = names.groups.len();
        PlanError::check_count("networks", networks, limits::NETWORKS_MAX)?;
        PlanError::check_count("groups", groups, limits::GROUPS_MAX)?;
        PlanError::check_count("disks", names.disks.len(), usize::from(u16::MAX))?;
        Ok(names)
    }

    /// Returns the id of the member or spare server with this name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<NodeId> {
        let place = self.nodes.iter().position(|it| it == name)?;
        NodeId::new(u8::try_from(place + 1).ok()?)
    }

    /// Returns the id of the network with this name.
    #[must_use]
    pub fn network(&self, name: &str) -> Option<NetworkId> {
        let place = self.networks.iter().position(|it| it == name)?;
        u8::try_from(place).ok().map(NetworkId)
    }

    /// Returns the id of a disk.
    #[must_use]
    pub fn disk(&self, lun: &LunRef) -> Option<DiskId> {
        self.disk_ids.get(lun).copied()
    }

    /// Returns the id of the group with this name; the newest if the name was reused.
    #[must_use]
    pub fn group(&self, name: &str) -> Option<GroupId> {
        let place = self.groups.iter().rposition(|it| it == name)?;
        u16::try_from(place).ok().map(GroupId)
    }

    /// Returns the id of a group's resource with this name; the newest if the name was reused.
    #[must_use]
    pub fn resource(&self, group: &str, name: &str) -> Option<ResourceId> {
        self.ids.get(group)?.get(name).copied()
    }

    /// Names the next resource, whose id is `id`.
    pub(crate) fn add_resource(&mut self, id: ResourceId, group: String, name: String) {
        self.ids
            .entry(group.clone())
            .or_default()
            .insert(name.clone(), id);
        self.resources.push((group, name));
    }

    /// Updates the names of groups and resources, and each resource's group, from a model. Deleted
    /// objects keep their names, so that old log entries stay readable.
    pub(crate) fn follow(&mut self, model: &Model) {
        for (id, group) in &model.groups {
            let place = usize::from(id.0);
            if place >= self.groups.len() {
                self.groups.resize(place + 1, String::new());
            }
            if let Some(name) = self.groups.get_mut(place) {
                name.clone_from(&group.name);
            }
        }
        let mut has_changed = false;
        for (id, resource) in &model.resources {
            let place = usize::from(id.0);
            let group = self.of_group(resource.group);
            if place >= self.resources.len() {
                self.resources.resize(place + 1, Default::default());
            }
            if let Some((known_group, known_name)) = self.resources.get_mut(place) {
                has_changed |= *known_group != group || *known_name != resource.name;
                *known_group = group;
                known_name.clone_from(&resource.name);
            }
        }
        if has_changed {
            self.ids.clear();
            for (id, (group, name)) in (0..=u16::MAX).zip(std::mem::take(&mut self.resources)) {
                self.add_resource(ResourceId(id), group, name);
            }
        }
    }

    /// Returns a member's name, or its number if it has none.
    #[must_use]
    pub fn of_node(&self, node: NodeId) -> String {
        or_number(self.nodes.get(node.index()), "node", node)
    }

    /// Returns the names of several members, separated by commas.
    #[must_use]
    pub fn of_nodes(&self, nodes: NodeSet) -> String {
        let names: Vec<String> = nodes.iter().map(|node| self.of_node(node)).collect();
        names.join(", ")
    }

    /// Returns a station's name by its number: a machine, an array or an endpoint's own server.
    #[must_use]
    pub fn of_machine(&self, place: usize) -> String {
        let mut listed = self.nodes.iter().chain(&self.others).chain(&self.arrays);
        let name = listed.nth(place).or_else(|| self.endpoints.get(&place));
        or_number(name, "machine", place)
    }

    /// Returns an array's name by its index in the file.
    #[must_use]
    pub fn of_array(&self, place: usize) -> String {
        or_number(self.arrays.get(place), "array", place)
    }

    /// Returns a network's name.
    #[must_use]
    pub fn of_network(&self, network: NetworkId) -> String {
        or_number(
            self.networks.get(usize::from(network.0)),
            "network",
            network,
        )
    }

    /// Returns a disk's name as `array/lun`.
    #[must_use]
    pub fn of_disk(&self, disk: DiskId) -> String {
        let name = self.disks.get(usize::from(disk.0)).map(ToString::to_string);
        or_number(name.as_ref(), "disk", disk)
    }

    /// Returns a group's name.
    #[must_use]
    pub fn of_group(&self, group: GroupId) -> String {
        let known = self.groups.get(usize::from(group.0));
        or_number(known.filter(|it| !it.is_empty()), "group", group)
    }

    /// Returns a resource's name as `group/resource`.
    #[must_use]
    pub fn of_resource(&self, resource: ResourceId) -> String {
        let known = self.resources.get(usize::from(resource.0));
        let name = known.filter(|(_, name)| !name.is_empty());
        let name = name.map(|(group, name)| format!("{group}/{name}"));
        or_number(name.as_ref(), "resource", resource)
    }
}

impl Naming for Names {
    fn node(&self, id: NodeId) -> String {
        self.of_node(id)
    }

    fn network(&self, id: NetworkId) -> String {
        self.of_network(id)
    }

    fn disk(&self, id: DiskId) -> String {
        self.of_disk(id)
    }

    fn group(&self, id: GroupId) -> String {
        self.of_group(id)
    }

    fn resource(&self, id: ResourceId) -> String {
        self.of_resource(id)
    }
}

fn or_number(name: Option<&String>, what: &str, number: impl std::fmt::Display) -> String {
    name.cloned().unwrap_or_else(|| format!("{what} {number}"))
}
