//! Adapts disks and storage pools to what a lab can reproduce.

use std::collections::BTreeMap;

use admin_api::{
    FaultDomainKind, ResourceState, Snapshot, UNREACHABLE_FROM, Value, VirtualDiskState,
};
use base::{DiskFence, Generation};
use lab_file::model::HoldTimer;

use super::Model;
use super::names::{Names, plain};
use crate::notes::NoteKind;
use crate::snapshot::storage::ARRAY;

/// The name of the pool that has the virtual disks which are listed as not healthy.
const DEGRADED_POOL: &str = "degraded-pool";

impl Model {
    /// Adds a note for each pool that is not online. For releases before 2016, in which a pool is
    /// on shared disks, also turns the pool's virtual disks into LUNs of the lab's array.
    pub(super) fn check_pools(&mut self) {
        let resources = &mut self.snapshot.resources;
        for pool in resources
            .iter()
            .filter(|it| it.resource_type == "Storage Pool")
        {
            if ![ResourceState::Online, ResourceState::Unknown].contains(&pool.state) {
                self.notes.doubt("the pool is not online", &pool.name);
            }
        }
        if self.generation >= Generation::V2016 || self.snapshot.pools.is_empty() {
            return;
        }
        self.notes.assume(
            "with this release the pool is on shared disks, which count as one array",
            "",
        );
        for disk in self
            .snapshot
            .pools
            .drain(..)
            .flat_map(|it| it.virtual_disks)
        {
            for volume in resources
                .iter_mut()
                .filter(|it| it.disk.as_ref() == Some(&disk.disk))
            {
                volume.disk = disk
                    .disk
                    .split_once('/')
                    .map(|(_, lun)| format!("{ARRAY}/{lun}"));
                if disk.state == VirtualDiskState::Degraded {
                    self.notes
                        .doubt("virtual disks are not healthy", &volume.name);
                }
            }
        }
    }

    /// Removes the pool resources, because a pool is an array in a lab, and adapts the virtual
    /// disks.
    pub(super) fn adapt_pools(&mut self) {
        let is_whole = self.members().count() == self.snapshot.nodes.len();
        self.remove_site_pools();
        let snapshot = &mut self.snapshot;
        for pool in snapshot
            .resources
            .extract_if(.., |it| it.resource_type == "Storage Pool")
        {
            snapshot.groups.retain(|it| it.name != pool.group);
            if snapshot.pools.is_empty() {
                self.notes.omit(
                    "pool quorum is not judged, as no volume of Storage Spaces Direct is listed",
                    &pool.name,
                );
            }
        }
        let (usual, most) = copies_of(snapshot);
        for disk in snapshot
            .pools
            .iter_mut()
            .flat_map(|it| &mut it.virtual_disks)
        {
            let volume = snapshot
                .resources
                .iter_mut()
                .find(|it| it.disk.as_ref() == Some(&disk.disk));
            let name = &volume.as_ref().map_or(&disk.disk, |it| &it.name).clone();
            if disk.copies == 1 {
                self.notes
                    .doubt("the virtual disk has no second copy", name);
            }
            if disk.copies > most {
                self.notes.omit(
                    &format!("the virtual disk has only {most} copies here"),
                    name,
                );
            }
            disk.copies = if disk.copies < 2 {
                usual
            } else {
                disk.copies.min(most)
            };
            match std::mem::replace(&mut disk.state, VirtualDiskState::Unknown) {
                VirtualDiskState::Healthy | VirtualDiskState::Unknown => {}
                _ if is_whole => {
                    let text = "virtual disks are not healthy, and it is not known which drives \
                                fail; the audit takes one drive away";
                    self.notes.doubt(text, name);
                    // A failed drive degrades every virtual disk of its pool in a lab.
                    let lun = disk.disk.split_once('/').map_or("", |(_, lun)| lun);
                    disk.disk = format!("{DEGRADED_POOL}/{lun}");
                    if let Some(volume) = volume {
                        volume.disk = Some(disk.disk.clone());
                        self.degraded_pool = Some(DEGRADED_POOL.to_owned());
                    }
                }
                _ => self.notes.assume(
                    "the virtual disk is unhealthy only because nodes are down",
                    name,
                ),
            }
        }
    }

    /// Takes the virtual disks of a stretch cluster out of the pool, with a note for each that an
    /// array cannot stand for.
    fn remove_site_pools(&mut self) {
        let mut pools = std::mem::take(&mut self.snapshot.pools);
        for pool in &mut pools {
            let disks = &mut pool.virtual_disks;
            for disk in Vec::from_iter(disks.extract_if(.., |it| self.is_at_site(&it.disk))) {
                let name = disk.disk.split_once('/').map_or("", |(_, lun)| lun);
                if disk.copies == 1 {
                    self.notes
                        .doubt("the virtual disk has no second copy", name);
                }
                if disk.state == VirtualDiskState::Degraded {
                    let text = "the pool of a site is not whole, and a lab cannot model that";
                    self.notes.doubt(text, name);
                }
            }
        }
        self.snapshot.pools = pools;
    }

    /// Moves the volumes that some members do not reach to arrays of their own, because a node of a
    /// lab loses its path to a whole array.
    pub(super) fn adapt_paths(&mut self) {
        let members: Vec<_> = self
            .members()
            .map(|it| (it.name.clone(), self.real_name(&it.name).to_owned()))
            .collect();
        for volume in &mut self.snapshot.resources {
            let Some(Value::Texts(listed)) = volume.private.remove(UNREACHABLE_FROM) else {
                continue;
            };
            let nodes = members.iter().filter(|(_, real)| listed.contains(real));
            let nodes: Vec<String> = nodes.map(|(name, _)| name.clone()).collect();
            match volume.disk.as_ref().and_then(|it| it.split_once('/')) {
                _ if nodes.is_empty() => {}
                Some((array, lun)) if array == ARRAY || self.site_arrays.contains_key(array) => {
                    let name = format!("{ARRAY}-{}", self.lost_paths.len() + 2);
                    let array = self.lost_paths.entry(nodes).or_insert(name);
                    volume.disk = Some(format!("{array}/{lun}"));
                }
                _ => self
                    .notes
                    .doubt("nodes do not reach the virtual disk", &volume.name),
            }
        }
    }

    /// Assumes MPIO, which has the shortest default, unless a timer for lost paths is listed.
    pub(super) fn adapt_timers(&mut self) {
        let disks = self
            .snapshot
            .resources
            .iter()
            .filter(|it| it.disk.is_some());
        let pooled = self.snapshot.pools.iter().flat_map(|it| &it.virtual_disks);
        if self.generation.defaults().disk_fence == DiskFence::ReserveRelease {
            for (name, _) in self.timers.keys.drain(..) {
                self.notes.omit("no I/O is held in this release", name);
            }
        } else if self.timers.nodes == 0 && !self.has_site_pools && disks.count() > pooled.count() {
            let HoldTimer { name, time } = HoldTimer::MPIO;
            self.timers.keys.push((name, time.as_secs()));
            let text = format!("the nodes use MPIO with the default {name} (Get-MPIOSetting)");
            self.notes.add_for_file(NoteKind::Assumed, &text, "");
        }
    }

    /// Names each LUN after its resource. The witness comes first, which makes it Cluster Disk 1.
    pub(super) fn adapt_storage(&mut self) {
        let mut names = Names::new(plain, []);
        let mut renamed = BTreeMap::new();
        for resource in &mut self.snapshot.resources {
            let Some(disk) = &mut resource.disk else {
                continue;
            };
            let (array, lun) = disk.split_once('/').unwrap_or(("san", ""));
            let name = format!(
                "{}/{}",
                plain(array),
                names.give(if lab_file::is_name(lun) {
                    lun
                } else {
                    &resource.name
                })
            );
            renamed.insert(std::mem::replace(disk, name.clone()), name);
        }
        for pool in &mut self.snapshot.pools {
            pool.virtual_disks.retain_mut(|it| {
                renamed
                    .remove(&it.disk)
                    .map(|name| it.disk = name)
                    .is_some()
            });
        }
    }
}

/// Returns the usual and the highest number of copies that a virtual disk has in a cluster.
fn copies_of(snapshot: &Snapshot) -> (u32, u32) {
    let usual = if snapshot.nodes.len() > 2 { 3 } else { 2 };
    let domains = snapshot.fault_domains.iter();
    let racks = domains.filter(|it| it.kind == FaultDomainKind::Rack);
    let spans_racks = racks.count() > 1 && snapshot.nodes.len() > 3;
    (usual, if spans_racks { 4 } else { usual })
}
