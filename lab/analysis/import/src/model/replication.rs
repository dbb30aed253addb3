//! Gives the disks of a stretch cluster their arrays: one for each partnership of Storage Replica,
//! and one for the other disks of each site.
//!
//! A pool of a lab spans all nodes, so the pool of a site becomes an array too.

use std::collections::BTreeSet;

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{UNREACHABLE_FROM, Value};
use base::Generation;

use super::Model;
use crate::stretch::{Partnership, Stretch};

/// The disks of a role that Storage Replica does not copy.
#[derive(Clone, Debug, Default)]
pub struct UnreplicatedDisks {
    /// The disks, as a user can find them.
    pub disks: BTreeSet<String>,
    /// The nodes that reach them.
    pub site: Vec<String>,
}

impl Model {
    /// Must run before objects are renamed, and before the arrays are located.
    pub(super) fn adapt_replication(&mut self, stretch: &Stretch) {
        self.remove_unused(&stretch.unused);
        for (number, listed) in (1..).zip(&stretch.partnerships) {
            let array = format!("replica-{number}");
            for disk in &listed.disks {
                self.replicate(disk, &array, listed);
            }
            // An asynchronous copy takes over by itself only from version 1709.
            let may_take_over = listed.is_synchronous || self.generation > Generation::V2016;
            let partnership = Partnership {
                is_automatic: listed.is_automatic && may_take_over,
                ..listed.clone()
            };
            self.replicated.insert(array, partnership);
        }
        let sites = BTreeSet::from_iter(stretch.unreplicated.values());
        for (number, site) in (1..).zip(sites) {
            let array = format!("site-{number}");
            for (disk, _) in stretch.unreplicated.iter().filter(|(_, own)| *own == site) {
                self.place_at_site(disk, &array, site);
            }
            self.site_arrays.insert(array, site.clone());
        }
    }

    /// Returns the partnership that replicates a disk, which is given as `array/lun`.
    pub(crate) fn partnership(&self, disk: &str) -> Option<&Partnership> {
        self.replicated.get(disk.split_once('/')?.0)
    }

    /// Returns whether an array stands for storage that fails only together with its site.
    #[must_use]
    pub fn is_of_site(&self, array: &str) -> bool {
        self.replicated.contains_key(array) || self.site_arrays.contains_key(array)
    }

    /// Returns whether a disk, which is given as `array/lun`, is on such an array.
    pub(super) fn is_at_site(&self, disk: &str) -> bool {
        disk.split_once('/')
            .is_some_and(|(array, _)| self.is_of_site(array))
    }

    /// Ranks a disk by how well it survives the loss of its site, the worst first.
    pub(super) fn safety_of(&self, disk: &ResourceInfo) -> Option<(bool, bool, bool)> {
        let copy = self.partnership(disk.disk.as_ref()?)?;
        Some((!copy.is_behind, copy.is_automatic, copy.is_synchronous))
    }

    /// Returns the nodes that reach the array with a site's disks that have no copy.
    #[must_use]
    pub fn site_of(&self, array: &str) -> Option<Vec<String>> {
        let site = self.site_arrays.get(array)?;
        let is_near = |node: &&String| site.iter().any(|it| it == self.real_name(node));
        let nodes = self.snapshot.nodes.iter().map(|it| &it.name);
        Some(nodes.filter(is_near).cloned().collect())
    }

    /// Finds the roles with such disks. Must run after objects are renamed.
    pub(super) fn find_unreplicated(&mut self) {
        for disk in &self.snapshot.resources {
            let array = disk.disk.as_ref().and_then(|it| it.split_once('/'));
            if let Some(site) = array.and_then(|(array, _)| self.site_of(array)) {
                let label = self.label_of(disk);
                let role = self.unreplicated.entry(disk.group.clone()).or_default();
                role.disks.insert(label);
                role.site = site;
            }
        }
    }

    /// Takes the nodes of the other sites out of the possible owners of those roles' disks, which
    /// cannot come online there.
    pub(super) fn keep_at_sites(&mut self) {
        let disks = self.snapshot.resources.iter_mut();
        for disk in disks.filter(|it| it.disk.is_some()) {
            if let Some(role) = self.unreplicated.get(&disk.group) {
                disk.possible_owners.retain(|it| role.site.contains(it));
            }
        }
    }

    /// Names a disk without a copy. If its role has replicated disks too, it may be any of them.
    fn label_of(&self, disk: &ResourceInfo) -> String {
        let own = self.snapshot.resources.iter();
        let mut own = own.filter(|it| it.group == disk.group);
        match own.any(|it| {
            it.disk
                .as_ref()
                .is_some_and(|it| self.partnership(it).is_some())
        }) {
            true => format!("a disk of {}", self.real_name(&disk.group)),
            false => self.real_resource(disk).to_owned(),
        }
    }

    fn remove_unused(&mut self, unused: &BTreeSet<String>) {
        let resources = &mut self.snapshot.resources;
        let removed = resources.extract_if(.., |it| unused.contains(&it.name));
        let groups = BTreeSet::from_iter(removed.map(|it| it.group));
        for resource in resources.iter_mut() {
            let depends = &mut resource.depends;
            depends.retain(|any| !any.iter().any(|it| unused.contains(it)));
        }
        self.snapshot.groups.retain(|group| {
            let is_affected = groups.contains(&group.name) || unused.contains(&group.name);
            group.core || !is_affected || resources.iter().any(|it| it.group == group.name)
        });
    }

    fn replicate(&mut self, name: &str, array: &str, partnership: &Partnership) {
        let Some(at) = self.move_disk(name, array) else {
            return;
        };
        let owners = &mut self.snapshot.resources[at].possible_owners;
        if !owners.is_empty() {
            owners.retain(|it| !partnership.destination.contains(it));
            owners.extend_from_slice(&partnership.takers);
        }
        self.separate_volume(at);
    }

    /// Moves a shared volume out of the group that it shares with other resources, because it has
    /// a group of its own in a lab.
    fn separate_volume(&mut self, at: usize) {
        let resources = &self.snapshot.resources;
        let volume = &resources[at];
        let own = resources.iter().filter(|it| it.group == volume.group);
        let is_shared = volume.shared_volume && own.count() > 1;
        let Some(group) = self.snapshot.group(&volume.group).filter(|_| is_shared) else {
            return;
        };
        let name = format!("{} (volume)", volume.name);
        self.snapshot.groups.push(GroupInfo {
            name: name.clone(),
            ..group.clone()
        });
        self.snapshot.resources[at].group = name;
    }

    fn place_at_site(&mut self, name: &str, array: &str, site: &[String]) {
        let mut resources = self.snapshot.resources.iter_mut();
        // Nodes arbitrate for a witness whoever may own it, so only a missing path keeps them off.
        if let Some(witness) = resources.find(|it| it.name == name && it.core) {
            let nodes = self.snapshot.nodes.iter().map(|it| it.name.clone());
            let others = Value::Texts(nodes.filter(|it| !site.contains(it)).collect());
            witness.private.insert(UNREACHABLE_FROM.to_owned(), others);
        } else {
            self.move_disk(name, array);
        }
    }

    /// Moves a disk to an array; returns its position among the resources.
    fn move_disk(&mut self, name: &str, array: &str) -> Option<usize> {
        let resources = &mut self.snapshot.resources;
        let at = resources.iter().position(|it| it.name == name)?;
        let disk = resources[at].disk.as_mut()?;
        let (_, lun) = disk.split_once('/')?;
        let moved = format!("{array}/{lun}");
        let pools = self.snapshot.pools.iter_mut();
        let mut pooled = pools.flat_map(|it| &mut it.virtual_disks);
        if let Some(pooled) = pooled.find(|it| it.disk == *disk) {
            pooled.disk.clone_from(&moved);
            self.has_site_pools = true;
            let text = "the pool of a site is treated as an array, which keeps its data while one \
                        of the site's nodes runs";
            self.notes.omit(text, "");
        }
        *disk = moved;
        Some(at)
    }
}
