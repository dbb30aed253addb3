//! Turns the two groups of each Storage Replica partnership into one set of replicated disks.
//!
//! The disks of the source's group, with their log, move to an array of their own. The
//! destination's group is removed. A partnership that cannot be made out is left as it is, and
//! prevents a pass.

use admin_api::snapshot::ResourceInfo;
use admin_api::{FaultDomainKind, ResourceState, UNREACHABLE_FROM, Value};

use super::Model;
use crate::notes::NoteKind;
use crate::replication::ReplicationGroup;

/// The resource type that stands for a replication group in the cluster.
pub(super) const STORAGE_REPLICA: &str = "Storage Replica";

/// The replication of the disks of an array. Nodes have their real names.
#[derive(Clone, Debug)]
pub(crate) struct Partnership {
    pub source: Vec<String>,
    pub destination: Vec<String>,
    pub is_synchronous: bool,
    pub is_automatic: bool,
    pub is_behind: bool,
}

/// A cluster group with a resource of Storage Replica.
#[derive(Clone, Debug)]
struct End<'a> {
    group: String,
    listed: Option<&'a ReplicationGroup>,
    /// The names of its disks, and of the shared volumes that it replicates.
    disks: Vec<String>,
    /// Whether the group holds more than disks and Storage Replica, or replicates a shared volume.
    serves: bool,
    is_online: bool,
    /// The nodes that reach its disks.
    nodes: Vec<String>,
}

impl End<'_> {
    fn is_behind(&self) -> bool {
        !self.is_online || self.listed.and_then(|it| it.is_in_sync) == Some(false)
    }

    fn is_source(&self) -> bool {
        let listed = self.listed.and_then(|it| it.is_source);
        self.serves && listed.unwrap_or(true)
    }
}

impl Model {
    /// Must run before objects are renamed, and before the arrays are located.
    pub(super) fn adapt_replication(&mut self, listed: &[ReplicationGroup]) {
        let all = self.snapshot.resources.iter();
        let all = all.filter(|it| it.resource_type == STORAGE_REPLICA);
        let ends = Vec::from_iter(all.filter_map(|it| self.end(it, listed)));
        let (sources, mut destinations): (Vec<_>, Vec<_>) =
            ends.into_iter().partition(End::is_source);
        // Without names, any destination will do if all are at one site, and each source has one.
        let are_alike = sources.len() == destinations.len()
            && destinations.windows(2).all(|it| it[0].nodes == it[1].nodes);
        for source in sources {
            let partner = source.listed.and_then(|it| it.partner.as_ref());
            let is_apart = |it: &End<'_>| it.nodes.iter().all(|it| !source.nodes.contains(it));
            let fits = |it: &End<'_>| {
                let is_named = |name: &String| it.listed.is_some_and(|it| it.name == *name);
                partner.map_or(are_alike, is_named)
                    && !it.serves
                    // The role may have a disk that is not replicated.
                    && it.disks.len() == source.disks.len()
                    && (is_apart(it) || it.is_behind() || source.is_behind())
            };
            if let Some(at) = destinations.iter().position(fits) {
                let mut destination = destinations.remove(at);
                // While its site is down, a node of the source may own the destination's group.
                if !is_apart(&destination) {
                    let all = self.snapshot.nodes.iter().map(|it| it.name.clone());
                    destination.nodes = all.filter(|it| !source.nodes.contains(it)).collect();
                }
                self.replicate(&source, &destination);
            }
        }
    }

    fn end<'a>(&self, resource: &ResourceInfo, all: &'a [ReplicationGroup]) -> Option<End<'a>> {
        let name = resource.private.get("ReplicationGroupName");
        let name = name.map_or(resource.name.clone(), Value::to_string);
        let listed = all.iter().find(|it| it.name.eq_ignore_ascii_case(&name));
        let is_replicated_volume = |it: &&ResourceInfo| {
            let path = it.private.get("Path").map(Value::to_string);
            let mut volumes = listed.into_iter().flat_map(|it| &it.volumes);
            let is_at =
                |at: &str| volumes.any(|it| it.trim_end_matches('\\').eq_ignore_ascii_case(at));
            it.shared_volume && path.as_deref().is_some_and(is_at)
        };
        let (resources, group) = (self.snapshot.resources.iter(), &resource.group);
        let own = resources.clone().filter(|it| it.group == *group);
        let volumes = resources.filter(|it| it.group != *group);
        let volumes = Vec::from_iter(volumes.filter(is_replicated_volume));
        let serves = !volumes.is_empty() || !own.clone().all(is_of_replication);
        let disks = Vec::from_iter(own.filter(|it| it.disk.is_some()).chain(volumes));
        let owner = self.snapshot.group(group)?.owner.as_ref()?;
        Some(End {
            group: group.clone(),
            listed,
            serves,
            is_online: resource.state == ResourceState::Online,
            nodes: self.nodes_with(&disks, owner)?,
            disks: disks.iter().map(|it| it.name.clone()).collect(),
        })
    }

    /// Returns the nodes that reach some disks: those of the owner's site, else their possible
    /// owners, else those of the owner's subnets. `None` if each of these gives all nodes.
    fn nodes_with(&self, disks: &[&ResourceInfo], owner: &String) -> Option<Vec<String>> {
        let may_own = |node: &String| disks.iter().all(|it| it.allows(node));
        let site = |node: &String| self.snapshot.domain_of(node, FaultDomainKind::Site);
        let is_at_site = |node: &String| site(node) == site(owner);
        let is_neighbour = |node: &String| {
            let mut networks = self.snapshot.networks.iter();
            networks.all(|it| self.is_attached(node, &it.name) == self.is_attached(owner, &it.name))
        };
        let tests: [&dyn Fn(&String) -> bool; 3] = [&is_at_site, &may_own, &is_neighbour];
        let all = self.snapshot.nodes.iter().map(|it| &it.name);
        let mut sets = tests
            .into_iter()
            .map(|test| Vec::from_iter(all.clone().filter(|it| test(it)).cloned()));
        sets.find(|it| it.contains(owner) && it.len() < self.snapshot.nodes.len())
    }

    /// Returns the partnership that replicates a disk, which is given as `array/lun`.
    pub(crate) fn partnership(&self, disk: &str) -> Option<&Partnership> {
        self.replicated.get(disk.split_once('/')?.0)
    }

    fn replicate(&mut self, source: &End<'_>, destination: &End<'_>) {
        let settings = self.settings_of(source, destination);
        let array = format!("replica-{}", self.replicated.len() + 1);
        let resources = &mut self.snapshot.resources;
        // A shared volume has a group of its own in a lab, so the one with its log is not needed.
        let mut own = resources.iter().filter(|it| it.group == source.group);
        let of_log = own.all(is_of_replication).then_some(&source.group);
        let is_unused = |group: &String| *group == destination.group || Some(group) == of_log;
        self.snapshot.groups.retain(|it| !is_unused(&it.name));
        let removed = resources.extract_if(.., |it| {
            is_unused(&it.group)
                || (it.group == source.group && it.resource_type == STORAGE_REPLICA)
        });
        let removed = Vec::from_iter(removed);
        let is_removed = |name: &String| removed.iter().any(|it| it.name == *name);
        let of_destination = removed.iter().filter(|it| it.group == destination.group);
        let may_own = |node: &&String| of_destination.clone().all(|it| it.allows(node));
        let takers = Vec::from_iter(destination.nodes.iter().filter(may_own).cloned());
        for resource in resources {
            resource.depends.retain(|any| !any.iter().any(is_removed));
            if source.disks.contains(&resource.name) {
                move_disk(resource, &array, &destination.nodes, &takers);
            }
        }
        self.replicated.insert(array, settings);
        let text = "the arrays of Storage Replica fail only together with their sites";
        self.notes.omit(text, "");
    }

    fn settings_of(&mut self, source: &End<'_>, destination: &End<'_>) -> Partnership {
        let listed = [source, destination].map(|it| it.listed);
        let all = |value: fn(&ReplicationGroup) -> Option<bool>| {
            listed.into_iter().flatten().filter_map(value).min()
        };
        let (is_synchronous, is_in_sync) = (all(|it| it.is_synchronous), all(|it| it.is_in_sync));
        let is_behind = source.is_behind() || destination.is_behind();
        for disk in &source.disks {
            if is_behind {
                let text = "a copy of Storage Replica that is not in sync stays behind";
                self.notes.assume(text, disk);
            } else if is_synchronous.and(is_in_sync).is_none() {
                let text = "Storage Replica is assumed to be synchronous and in sync (Get-SRGroup)";
                self.notes.add_caveat(NoteKind::Assumed, text, disk);
            }
        }
        let is_synchronous = is_synchronous.unwrap_or(true);
        Partnership {
            source: source.nodes.clone(),
            destination: destination.nodes.clone(),
            is_synchronous,
            is_automatic: all(|it| it.is_automatic).unwrap_or(is_synchronous),
            is_behind,
        }
    }
}

/// Returns whether a resource is one that the group of a destination has too.
fn is_of_replication(resource: &ResourceInfo) -> bool {
    resource.disk.is_some() || resource.resource_type == STORAGE_REPLICA
}

/// Moves a disk to a replicated array. Of the `destination`'s nodes, the `takers` may own it.
fn move_disk(disk: &mut ResourceInfo, array: &str, destination: &[String], takers: &[String]) {
    if let Some((_, lun)) = disk.disk.as_ref().and_then(|it| it.split_once('/')) {
        disk.disk = Some(format!("{array}/{lun}"));
    }
    if !disk.possible_owners.is_empty() {
        disk.possible_owners.retain(|it| !destination.contains(it));
        disk.possible_owners.extend_from_slice(takers);
    }
    // The destination's nodes never have a path to the source's copy.
    if let Some(Value::Texts(nodes)) = disk.private.get_mut(UNREACHABLE_FROM) {
        nodes.retain(|it| !destination.contains(it));
        if nodes.is_empty() {
            disk.private.remove(UNREACHABLE_FROM);
            disk.private.remove("StateInfo");
        }
    }
}
