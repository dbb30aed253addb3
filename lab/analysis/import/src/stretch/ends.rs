//! Finds the ends of replications among the resources and shared volumes of a cluster.

use admin_api::snapshot::ResourceInfo;
use admin_api::{FaultDomainKind, ResourceState, Snapshot, Value};
use base::restype::Runner;

use super::groups::ReplicationGroup;
use super::{STORAGE_REPLICA, has_sites};
use crate::model::kind_of;
use crate::record::is_lossy;
use crate::snapshot::machines::FILES;

/// The source or the destination of a replication.
#[derive(Debug)]
pub(super) struct End<'a> {
    /// Its resource of Storage Replica, which may be hidden for a shared volume.
    pub resource: Option<&'a ResourceInfo>,
    /// The name of its replication group, if that is listed.
    pub name: Option<String>,
    pub listed: Option<&'a ReplicationGroup>,
    /// The resources in the group of `resource`.
    pub own: Vec<&'a ResourceInfo>,
    /// The shared volumes that it replicates.
    pub volumes: Vec<&'a ResourceInfo>,
    /// The nodes that reach its disks; `None` if nothing sets them apart from the others.
    pub nodes: Option<Vec<String>>,
}

impl<'a> End<'a> {
    /// Returns an end for each resource of Storage Replica, and for each other source whose shared
    /// volumes are listed.
    pub(super) fn all(snapshot: &'a Snapshot, listed: &'a [ReplicationGroup]) -> Vec<Self> {
        let resources = snapshot.resources.iter();
        let resources = resources.filter(|it| it.resource_type == STORAGE_REPLICA);
        let mut all = Vec::from_iter(resources.map(|it| Self::of_resource(snapshot, it, listed)));
        for row in listed.iter().filter(|it| it.is_source == Some(true)) {
            let end = Self::new(snapshot, None, Some(row));
            if !end.volumes.is_empty() && all.iter().all(|it| it.name != end.name) {
                all.push(end);
            }
        }
        all
    }

    fn of_resource(
        snapshot: &'a Snapshot,
        resource: &'a ResourceInfo,
        listed: &'a [ReplicationGroup],
    ) -> Self {
        let given = resource.private.get("ReplicationGroupName");
        let given = given.map(Value::to_string);
        let name = given.as_ref().unwrap_or(&resource.name);
        let has_volume = |row: &&ReplicationGroup| {
            let mut volumes = row.volumes.iter().filter_map(|it| volume_at(snapshot, it));
            given.is_none()
                && row.is_source == Some(true)
                && volumes.any(|it| it.group == resource.group)
        };
        let row = listed.iter().find(|it| it.name.eq_ignore_ascii_case(name));
        let row = row.or_else(|| listed.iter().find(has_volume));
        let mut end = Self::new(snapshot, Some(resource), row);
        end.name = end.name.or(given);
        end
    }

    fn new(
        snapshot: &'a Snapshot,
        resource: Option<&'a ResourceInfo>,
        listed: Option<&'a ReplicationGroup>,
    ) -> Self {
        let is_own = |it: &&ResourceInfo| resource.is_some_and(|own| own.group == it.group);
        let own = Vec::from_iter(snapshot.resources.iter().filter(is_own));
        let paths = listed.map_or(&[][..], |it| &it.volumes);
        let mut end = Self {
            name: listed.map(|it| it.name.clone()),
            volumes: Vec::new(),
            nodes: None,
            resource,
            listed,
            own,
        };
        let is_data = |it: &&ResourceInfo| it.private.contains_key("Path") && !end.is_log(it);
        end.volumes = match paths {
            // A destination lists the paths of its source.
            _ if listed.is_some_and(|it| it.is_source == Some(false)) => Vec::new(),
            [] => end.disks().filter(is_data).collect(),
            _ => Vec::from_iter(paths.iter().filter_map(|it| volume_at(snapshot, it))),
        };
        let disks = Vec::from_iter(end.volumes.iter().copied().chain(end.disks()));
        let owner = disks.iter().find_map(|it| owner(snapshot, it));
        end.nodes = owner.and_then(|it| nodes_with(snapshot, &disks, it));
        end
    }

    /// Returns the name by which a user knows it.
    pub(super) fn label(&self) -> String {
        let served = self.volumes.first().map(|it| &it.name);
        let served = served.or(self.resource.map(|it| &it.group));
        served.cloned().unwrap_or_default()
    }

    /// Returns the disks of its group, without the shared volumes that it replicates.
    pub(super) fn disks(&self) -> impl Iterator<Item = &'a ResourceInfo> {
        let own = self.own.iter().copied();
        own.filter(|it| it.disk.is_some() && !self.volumes.contains(it))
    }

    /// Returns whether a disk and the resource of Storage Replica depend on each other, as only
    /// the log does.
    pub(super) fn is_log(&self, disk: &ResourceInfo) -> bool {
        let needs = |one: &ResourceInfo, other: &ResourceInfo| {
            one.depends.iter().any(|it| it.contains(&other.name))
        };
        self.resource
            .is_some_and(|it| needs(it, disk) || needs(disk, it))
    }

    /// Returns whether its group holds more than disks and Storage Replica.
    pub(super) fn has_role(&self) -> bool {
        let mut own = self.own.iter();
        own.any(|it| it.disk.is_none() && it.resource_type != STORAGE_REPLICA)
    }

    fn serves(&self) -> bool {
        self.has_role() || !self.volumes.is_empty()
    }

    pub(super) fn is_source(&self) -> bool {
        self.serves() && self.listed.and_then(|it| it.is_source) != Some(false)
    }

    pub(super) fn is_behind(&self) -> bool {
        self.resource
            .is_some_and(|it| it.state != ResourceState::Online)
            || self.listed.and_then(|it| it.is_in_sync) == Some(false)
    }

    /// Returns the name of the replication group at the other end.
    pub(super) fn partner(&self) -> Option<&'a String> {
        Some(&self.listed?.partner.as_ref()?.group)
    }

    /// Returns whether this is the partner of `other`; `None` if the names are not listed.
    pub(super) fn is_partner_of(&self, other: &Self) -> Option<bool> {
        Some(self.name.as_ref()?.eq_ignore_ascii_case(other.partner()?))
    }

    /// Returns the number of a source's disks, with its log.
    pub(super) fn size(&self) -> usize {
        let others = match self.has_role() {
            true => self.disks().count(),
            false => 1,
        };
        self.volumes.len() + others
    }

    /// Returns the number of a source's disks that have a copy, with its log.
    pub(super) fn copied_to(&self, destination: &Self) -> usize {
        match self.listed.map_or(0, |it| it.volumes.len()) {
            0 => destination.disks().count(),
            volumes => volumes + 1,
        }
    }

    /// Returns its nodes, unless one of them is at the `other` end too.
    pub(super) fn nodes_apart_from(&self, other: &Self) -> Option<&Vec<String>> {
        let others = other.nodes.as_ref()?;
        let nodes = self.nodes.as_ref()?;
        nodes.iter().all(|it| !others.contains(it)).then_some(nodes)
    }

    /// Returns whether the disks and the nodes of two ends fit a partnership.
    pub(super) fn can_copy_to(&self, destination: &Self) -> bool {
        let is_single = |end: &Self| {
            let own = end.own.iter();
            own.filter(|it| it.resource_type == STORAGE_REPLICA).count() < 2
        };
        let is_apart = destination.nodes_apart_from(self).is_some();
        self.nodes.is_some()
            && is_single(self)
            && is_single(destination)
            && !destination.serves()
            && destination.listed.and_then(|it| it.is_source) != Some(true)
            && (2..=self.size()).contains(&self.copied_to(destination))
            && (is_apart || self.is_behind() || destination.is_behind())
    }

    /// Returns whether the other end is outside this cluster. Without the names of the computers,
    /// that is certain only in a cluster of one site in which no other end may be the partner.
    pub(super) fn has_foreign_partner(&self, snapshot: &Snapshot, all: &[Self]) -> bool {
        let Some(partner) = self.listed.and_then(|it| it.partner.as_ref()) else {
            return false;
        };
        let is_own = |computer: &String| {
            let host = computer.split('.').next().unwrap_or_default();
            snapshot.own_server(computer).is_some()
                || host.eq_ignore_ascii_case(&snapshot.cluster.name)
        };
        let mut others = all.iter().filter(|it| !std::ptr::eq(*it, self));
        match &partner.computers {
            Some([_, there]) if is_own(there) => false,
            Some([here, _]) if is_own(here) => true,
            _ => !has_sites(snapshot) && others.all(|it| it.is_partner_of(self) == Some(false)),
        }
    }
}

pub(super) fn owner<'a>(snapshot: &'a Snapshot, disk: &ResourceInfo) -> Option<&'a String> {
    snapshot.group(&disk.group)?.owner.as_ref()
}

fn folder(path: &str) -> String {
    format!("{}\\", path.trim_end_matches('\\').to_lowercase())
}

fn folder_of(volume: &ResourceInfo) -> Option<String> {
    let path = volume.private.get("Path").filter(|_| volume.shared_volume);
    path.map(|it| folder(&it.to_string()))
}

/// Returns the shared volume that is mounted at `path`.
pub(super) fn volume_at<'a>(snapshot: &'a Snapshot, path: &str) -> Option<&'a ResourceInfo> {
    let mut all = snapshot.resources.iter();
    let wanted = Some(folder(path));
    all.find(|it| folder_of(it) == wanted)
}

/// Returns whether a source has a folder that may be a shared volume without a whole path.
pub(super) fn lacks_paths(snapshot: &Snapshot, listed: &[ReplicationGroup]) -> bool {
    let is_pathless = |volume: &ResourceInfo| {
        let path = volume.private.get("Path").map(Value::to_string);
        volume.shared_volume && path.is_none_or(|it| it.is_empty() || is_lossy(&it))
    };
    let is_drive = |path: &str| path.trim_end_matches('\\').ends_with(':');
    let sources = listed.iter().filter(|it| it.is_source != Some(false));
    let mut paths = sources.flat_map(|it| &it.volumes);
    snapshot.resources.iter().any(is_pathless)
        && paths.any(|it| !is_drive(it) && volume_at(snapshot, it).is_none())
}

/// Returns the paths of the files that a resource of a virtual machine lists.
fn files(resource: &ResourceInfo) -> impl Iterator<Item = String> {
    let drives = match resource.private.get(FILES) {
        Some(Value::Texts(paths)) => paths.as_slice(),
        _ => &[],
    };
    let root = resource.private.get("VmStoreRootPath");
    drives.iter().cloned().chain(root.map(Value::to_string))
}

pub(super) fn has_guests(snapshot: &Snapshot, volume: &ResourceInfo) -> bool {
    let mut paths = snapshot.resources.iter().flat_map(files);
    folder_of(volume).is_some_and(|root| paths.any(|it| folder(&it).starts_with(&root)))
}

/// Returns whether a role may keep files on a shared volume without listing them.
pub(super) fn has_unknown_files(snapshot: &Snapshot) -> bool {
    snapshot.resources.iter().any(|it| {
        let kind = kind_of(it);
        it.resource_type == "Scale Out File Server"
            || (matches!(kind.runner(), Runner::SqlServer { .. }) && !kind.is_replicated())
            || (kind.is_machine() && files(it).next().is_none())
    })
}

/// Returns the nodes that reach some disks: those of the owner's site, else their possible owners,
/// else those of the owner's subnets. `None` if each of these gives all nodes.
pub(super) fn nodes_with(
    snapshot: &Snapshot,
    disks: &[&ResourceInfo],
    owner: &String,
) -> Option<Vec<String>> {
    let site = |node: &String| snapshot.domain_of(node, FaultDomainKind::Site);
    let is_on = |node: &String, network: &String| {
        let mut interfaces = snapshot.interfaces.iter();
        interfaces.any(|it| it.node == *node && it.network == *network)
    };
    let is_at_site = |node: &String| site(node) == site(owner);
    let may_own = |node: &String| disks.iter().all(|it| it.allows(node));
    let is_neighbour = |node: &String| {
        let mut networks = snapshot.networks.iter();
        networks.all(|it| is_on(node, &it.name) == is_on(owner, &it.name))
    };
    let tests: [&dyn Fn(&String) -> bool; 3] = [&is_at_site, &may_own, &is_neighbour];
    let all = snapshot.nodes.iter().map(|it| &it.name);
    let mut sets = tests
        .into_iter()
        .map(|test| Vec::from_iter(all.clone().filter(|it| test(it)).cloned()));
    sets.find(|it| it.contains(owner) && it.len() < snapshot.nodes.len())
}
