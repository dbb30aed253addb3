//! Disks, pools and the volumes of virtual machines as a lab can have them.

use std::collections::BTreeMap;

use admin::snapshot::ResourceInfo;
use admin::{Value, VirtualDiskState};
use base::restype::Hosted;

use super::names::{Names, plain};
use super::{Model, kind_of};

impl Model {
    /// A pool is an array in a lab, and no resource.
    pub(super) fn adapt_pools(&mut self) {
        let is_whole = self.members().count() == self.snapshot.nodes.len();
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
            } else if pool.state != admin::ResourceState::Online {
                self.notes.doubt("the pool is not online", &pool.name);
            }
        }
        let usual = if snapshot.nodes.len() > 2 { 3 } else { 2 };
        for disk in snapshot
            .pools
            .iter_mut()
            .flat_map(|it| &mut it.virtual_disks)
        {
            let volume = snapshot
                .resources
                .iter()
                .find(|it| it.disk.as_ref() == Some(&disk.disk));
            let name = volume.map_or(&disk.disk, |it| &it.name);
            if disk.copies == 1 {
                self.notes
                    .doubt("the virtual disk has no second copy", name);
            }
            if !(2..=usual).contains(&disk.copies) {
                self.notes.assume(
                    &format!("the virtual disk is a mirror of {usual} copies (Get-VirtualDisk)"),
                    name,
                );
                disk.copies = usual;
            }
            match std::mem::replace(&mut disk.state, VirtualDiskState::Unknown) {
                VirtualDiskState::Healthy => {}
                VirtualDiskState::Unknown => self
                    .notes
                    .assume("the virtual disk is healthy (Get-VirtualDisk)", name),
                _ if is_whole => self.notes.doubt(
                    "virtual disks are not healthy, and it is not known which drives fail",
                    name,
                ),
                _ => self.notes.assume(
                    "the virtual disk is unhealthy only because nodes are down",
                    name,
                ),
            }
        }
    }

    /// Names each LUN after its resource. The witness comes first, which makes it Cluster Disk 1.
    pub(super) fn adapt_storage(&mut self) {
        let (mut names, mut renamed) = (Names::new(plain, []), BTreeMap::new());
        for resource in &mut self.snapshot.resources {
            let Some(disk) = &mut resource.disk else {
                continue;
            };
            let (array, lun) = disk.split_once('/').unwrap_or(("san", ""));
            let name = format!(
                "{}/{}",
                plain(array),
                names.give(if file::is_name(lun) {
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
        if !renamed.is_empty() && self.snapshot.lab.is_empty() {
            self.notes.assume(
                "all disks are on one array, which does not fail with any node, network or site",
                "",
            );
        }
        self.find_volumes();
    }

    /// A virtual machine is on the volume that a private property in its group has the path of.
    fn find_volumes(&mut self) {
        let all = &self.snapshot.resources;
        let volumes: Vec<&ResourceInfo> = all.iter().filter(|it| it.shared_volume).collect();
        let mut found = Vec::new();
        for own in self.positions_by_group().values() {
            let resources = || own.iter().map(|at| &all[*at]);
            let Some(at) = own.iter().find(|at| kind_of(&all[**at]).is_machine()) else {
                continue;
            };
            if resources().any(|it| it.disk.is_some()) {
                continue;
            }
            let listed = volumes
                .iter()
                .find(|volume| resources().any(|it| is_on(it, volume)));
            match (listed, volumes.as_slice()) {
                (Some(_), _) => {}
                (None, [_]) => self
                    .notes
                    .assume("virtual machines are on the only shared volume", ""),
                (None, _) => self.notes.omit(
                    "the storage of these virtual machines is not listed, and never fails",
                    &all[*at].group,
                ),
            }
            let volume = listed.or(volumes.first().filter(|_| volumes.len() == 1));
            found.extend(volume.map(|it| (*at, format!("{}/{}", it.group, it.name))));
        }
        for (at, volume) in found {
            self.snapshot.resources[at]
                .private
                .insert(Hosted::VOLUME.to_owned(), Value::Text(volume));
        }
    }
}

fn is_on(resource: &ResourceInfo, volume: &ResourceInfo) -> bool {
    let folder = |it: &Value| format!("{}\\", it.to_string().trim_end_matches('\\').to_lowercase());
    let paths = resource
        .private
        .get("VmStoreRootPath")
        .zip(volume.private.get("Path"));
    paths.is_some_and(|(own, root)| folder(own).starts_with(&folder(root)))
}
