//! Cluster Shared Volumes, and the virtual disks of Storage Spaces Direct.

use admin::snapshot::{PoolInfo, ResourceInfo, VirtualDiskInfo};
use admin::{PoolState, Value, VirtualDiskState};
use base::restype::ResourceKind;

use super::{Builder, groups, resources};
use crate::kind::{Kind, REMARK};
use crate::record::{Problem, Record};

/// The names of arrays in the snapshot of a real cluster, whose listings name none.
const ARRAY: &str = "san";
const POOL: &str = "pool";

impl Builder<'_> {
    /// Real clusters list shared volumes only by their own command.
    pub(super) fn add_volumes(&mut self) -> Result<(), Problem> {
        for record in self.inventory.all(Kind::Volume) {
            let listed = self.resource(record.need(&["Name"])?, record)?;
            let at = listed.map_or_else(|| self.add_volume(record), Ok)?;
            let (owner, volume) = (self.owner(record)?, &mut self.snapshot.resources[at]);
            volume.shared_volume = true;
            match record.get(REMARK).map(str::to_lowercase) {
                Some(remark) if remark.starts_with("redirected") => {
                    volume
                        .private
                        .insert("StateInfo".to_owned(), Value::Text(remark));
                }
                Some(remark) if remark.starts_with("no ") => {
                    self.notes
                        .doubt("shared volumes cannot be accessed", &volume.name);
                }
                _ => {}
            }
            volume.private.extend(
                ["Path", "PercentFree"]
                    .map(|it| Some((it.to_owned(), super::values::typed(it, record.field(it)?))))
                    .into_iter()
                    .flatten(),
            );
            let group = self
                .snapshot
                .groups
                .iter_mut()
                .find(|it| it.name == volume.group);
            group
                .into_iter()
                .for_each(|it| it.owner = it.owner.take().or(owner.clone()));
        }
        self.index_resources();
        for record in self
            .inventory
            .all(Kind::VolumeState)
            .iter()
            .filter(|it| is_redirected_by_fault(it))
        {
            let found = self.resources.find(record.name()).first().copied();
            let state = Value::Text(record.get("StateInfo").unwrap_or_default().to_owned());
            found.map(|at| {
                self.snapshot.resources[at]
                    .private
                    .insert("StateInfo".to_owned(), state)
            });
        }
        Ok(())
    }

    fn add_volume(&mut self, record: &Record) -> Result<usize, Problem> {
        let is_taken = !self.groups.find(record.name()).is_empty();
        let group = format!(
            "{}{}",
            record.name(),
            if is_taken { " (volume)" } else { "" }
        );
        let mut volume = resources::resource(
            record,
            &group,
            ResourceKind::PhysicalDisk.label().to_owned(),
        )?;
        volume.properties.clear();
        self.snapshot
            .groups
            .push(groups::group(&group, record, None));
        self.snapshot.resources.push(volume);
        Ok(self.snapshot.resources.len() - 1)
    }

    /// Gives every disk its array: the pool if it is a virtual disk of Storage Spaces Direct.
    pub(super) fn add_storage(&mut self) {
        let is_enabled = self
            .snapshot
            .cluster
            .properties
            .get("S2DEnabled")
            .and_then(Value::number)
            .map(|it| it != 0);
        let has_pool = self
            .snapshot
            .resources
            .iter()
            .any(|it| it.resource_type == "Storage Pool");
        let mut volumes = Vec::new();
        let disks = self
            .snapshot
            .resources
            .iter_mut()
            .filter(|it| it.resource_type == ResourceKind::PhysicalDisk.label());
        for (number, disk) in disks.enumerate() {
            let is_virtual = is_enabled.unwrap_or(has_pool)
                && (disk.shared_volume || disk.name.starts_with("Cluster Virtual Disk"));
            disk.disk = Some(format!(
                "{}/{number}",
                if is_virtual { POOL } else { ARRAY }
            ));
            volumes.extend(is_virtual.then_some(&*disk));
        }
        let listed = self.inventory.all(Kind::VirtualDisk);
        let virtual_disks = virtual_disks(&volumes, listed);
        for disk in listed
            .iter()
            .filter(|it| matches!(it.get("FaultDomainAwareness"), Some("PhysicalDisk" | "1")))
        {
            let text = "the copies of virtual disks may all be on one node (FaultDomainAwareness)";
            self.notes
                .doubt(text, disk.get("FriendlyName").unwrap_or_default());
        }
        if virtual_disks.is_empty() {
            return;
        }
        if is_enabled.is_none() {
            self.notes.assume(
                "the shared volumes are on Storage Spaces Direct, as there is a pool",
                "",
            );
        }
        let (name, state) = (POOL.to_owned(), PoolState::Unknown);
        self.snapshot.pools.push(PoolInfo {
            name,
            state,
            virtual_disks,
            drives: Vec::new(),
        });
    }
}

/// ReFS and tiers are always redirected, and so is a virtual disk on the nodes that do not own it.
fn is_redirected_by_fault(state: &Record) -> bool {
    const USUAL: [&str; 5] = [
        "NotFileSystemRedirected",
        "NotBlockRedirected",
        "FileSystemReFs",
        "FileSystemTiering",
        "StorageSpaceNotAttached",
    ];
    let reasons = ["FileSystemRedirectedIOReason", "BlockRedirectedIOReason"];
    let mut reasons = reasons
        .iter()
        .filter_map(|it| state.get(it))
        .flat_map(|it| it.split(", "))
        .peekable();
    let is_usual = reasons.peek().is_some()
        && reasons.all(|reason| USUAL.iter().any(|it| it.eq_ignore_ascii_case(reason)));
    !is_usual && !matches!(state.get("StateInfo"), Some("Direct" | "2"))
}

/// The volume `Cluster Virtual Disk (data)` is the virtual disk `data`. A volume that was renamed
/// may be any virtual disk that is left, so it is taken for the worst of them.
fn virtual_disks(volumes: &[&ResourceInfo], listed: &[Record]) -> Vec<VirtualDiskInfo> {
    let is_it = |volume: &ResourceInfo, disk: &Record| {
        disk.get("FriendlyName")
            .is_some_and(|name| volume.name == name || volume.name.ends_with(&format!("({name})")))
    };
    let named = |volume: &ResourceInfo| listed.iter().find(|it| is_it(volume, it));
    let left: Vec<&Record> = listed
        .iter()
        .filter(|disk| !volumes.iter().any(|it| is_it(it, disk)))
        .collect();
    let worst = left
        .iter()
        .min_by_key(|it| (it.get("HealthStatus") == Some("Healthy"), copies(it)));
    let worst =
        worst.filter(|_| left.len() >= volumes.iter().filter(|it| named(it).is_none()).count());
    volumes
        .iter()
        .map(|it| virtual_disk(it, named(it).or(worst.copied())))
        .collect()
}

/// Its copies are 0 if they are not listed.
fn virtual_disk(volume: &ResourceInfo, record: Option<&Record>) -> VirtualDiskInfo {
    VirtualDiskInfo {
        disk: volume.disk.clone().unwrap_or_default(),
        copies: record.and_then(copies).unwrap_or(0),
        state: match record.and_then(|it| it.get("HealthStatus")) {
            None => VirtualDiskState::Unknown,
            Some("Healthy") => VirtualDiskState::Healthy,
            Some(_) => VirtualDiskState::Degraded,
        },
    }
}

/// As many as a mirror has that survives the same number of losses.
fn copies(record: &Record) -> Option<u32> {
    let number = |name| record.get(name)?.parse::<u32>().ok();
    let losses = number("FaultDomainRedundancy").or_else(|| number("PhysicalDiskRedundancy"));
    let listed = match record.get("ResiliencySettingName") {
        Some("Simple") => Some(1),
        Some("Mirror") => number("NumberOfDataCopies"),
        _ => None,
    };
    listed.or(losses.map(|it| it.saturating_add(1)))
}
