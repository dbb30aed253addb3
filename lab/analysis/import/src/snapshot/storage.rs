//! Imports Cluster Shared Volumes, and the virtual disks of Storage Spaces Direct.

use admin_api::snapshot::{PoolInfo, ResourceInfo, VirtualDiskInfo};
use admin_api::{PoolState, UNREACHABLE_FROM, Value, VirtualDiskState};
use base::Generation;
use base::restype::ResourceKind;

use super::{Builder, groups, resources};
use crate::kind::{Kind, REMARK};
use crate::record::{Problem, Record};

/// The names given to the array and the pool, which listings do not name.
pub(crate) const ARRAY: &str = "san";
const POOL: &str = "pool";
/// A private property that marks a volume with tiers whose copies are not listed.
pub(crate) const TIERS_UNLISTED: &str = "TiersUnlisted";

impl Builder<'_> {
    /// Adds the shared volumes, which only Get-ClusterSharedVolume lists.
    pub(super) fn add_volumes(&mut self) -> Result<(), Problem> {
        for record in self.inventory.all(Kind::Volume) {
            let listed = self.resource(record.need(&["Name"])?, record)?;
            let at = listed.map_or_else(|| self.add_volume(record), Ok)?;
            let owner = self.owner(record)?;
            let volume = &mut self.snapshot.resources[at];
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
        Ok(())
    }

    /// Marks the volumes that are redirected because of a fault, and the nodes without a path.
    fn add_redirections(&mut self, is_direct: bool) {
        for record in self.inventory.all(Kind::VolumeState) {
            let Some(at) = self.resources.find(record.name()).first().copied() else {
                continue;
            };
            let volume = &self.snapshot.resources[at];
            let group = self
                .snapshot
                .groups
                .iter()
                .find(|it| it.name == volume.group);
            let owner = group.and_then(|it| it.owner.as_ref());
            let is_owner = owner
                .zip(record.get("Node"))
                .is_some_and(|(owner, node)| owner.eq_ignore_ascii_case(node));
            let is_virtual = is_direct || volume.name.starts_with("Cluster Virtual Disk");
            if !is_redirected_by_fault(record, is_virtual && !is_owner) {
                continue;
            }
            let private = &mut self.snapshot.resources[at].private;
            let state = Value::Text(record.get("StateInfo").unwrap_or_default().to_owned());
            private.insert("StateInfo".to_owned(), state);
            let reason = record.get("BlockRedirectedIOReason").unwrap_or_default();
            if !reason.contains(UNREACHABLE_FROM) && reason != "1" {
                continue;
            }
            let mut nodes = self.snapshot.nodes.iter();
            let node = record
                .get("Node")
                .and_then(|name| nodes.find(|it| it.name.eq_ignore_ascii_case(name)));
            let all = private
                .entry(UNREACHABLE_FROM.to_owned())
                .or_insert(Value::Texts(Vec::new()));
            match (node, all) {
                (Some(node), Value::Texts(all)) => all.push(node.name.clone()),
                _ => self.notes.doubt(
                    "it is not known which node has no path to the volume",
                    record.name(),
                ),
            }
        }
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

    /// Returns whether the cluster's pool is on Storage Spaces Direct, as opposed to shared disks.
    /// A pool is on shared disks if the release is before 2016, or if it holds the witness.
    fn is_direct(&mut self) -> bool {
        let snapshot = &self.snapshot;
        if let Some(listed) = snapshot
            .cluster
            .properties
            .get("S2DEnabled")
            .and_then(Value::number)
        {
            return listed != 0;
        }
        let is_virtual = |disk: &ResourceInfo| disk.name.starts_with("Cluster Virtual Disk");
        let witness = snapshot
            .cluster
            .properties
            .get("QuorumResource")
            .map(Value::to_string);
        let is_witness = |it: &ResourceInfo| {
            it.core
                && !it.name.contains("PerformanceHistory")
                && witness.as_ref().is_none_or(|name| *name == it.name)
        };
        let has_disks = snapshot
            .resources
            .iter()
            .any(|it| it.shared_volume || is_virtual(it));
        if !has_disks
            || snapshot
                .resources
                .iter()
                .all(|it| it.resource_type != "Storage Pool")
        {
            return false;
        }
        let is_direct = super::release(snapshot).is_none_or(|it| it >= Generation::V2016)
            && !snapshot
                .resources
                .iter()
                .any(|it| is_virtual(it) && is_witness(it));
        let text = match is_direct {
            true => "the shared volumes are on Storage Spaces Direct, as there is a pool",
            false => "the pool is on shared disks, which count as one array",
        };
        self.notes.assume(text, "");
        is_direct
    }

    /// Assigns each disk to the array, or to the pool if it is a virtual disk of Storage Spaces
    /// Direct.
    pub(super) fn add_storage(&mut self) {
        let is_direct = self.is_direct();
        let inventory = self.inventory;
        self.add_redirections(is_direct);
        let listed = inventory.all(Kind::VirtualDisk);
        let tiers = inventory.all(Kind::Tier);
        let disks = self.snapshot.resources.iter_mut();
        let disks = disks.filter(|it| it.resource_type == ResourceKind::PhysicalDisk.label());
        let mut volumes = Vec::new();
        for (number, disk) in disks.enumerate() {
            let is_virtual =
                is_direct && (disk.shared_volume || disk.name.starts_with("Cluster Virtual Disk"));
            // The health check names a virtual disk by this.
            disk.disk = Some(match is_virtual {
                true => format!("{POOL}/{}", disk.name),
                false => format!("{ARRAY}/{number}"),
            });
            volumes.extend(is_virtual.then_some(disk));
        }
        let records = records_of(&volumes, listed, tiers);
        let is_whole = self.snapshot.nodes.iter().all(|it| it.state.is_member());
        for disk in listed.iter().chain(tiers) {
            let name = disk.get("FriendlyName").unwrap_or_default();
            if is_direct && matches!(disk.get("FaultDomainAwareness"), Some("PhysicalDisk" | "1")) {
                let text =
                    "the copies of virtual disks may all be on one node (FaultDomainAwareness)";
                self.notes.doubt(text, name);
            }
            let is_played = records.iter().flatten().any(|it| std::ptr::eq(*it, disk));
            if is_whole && !is_played && state(disk) == VirtualDiskState::Degraded {
                self.notes.doubt(
                    "virtual disks are not healthy, and it is not known which drives fail",
                    name,
                );
            }
        }
        let volumes = volumes.into_iter().zip(records);
        let virtual_disks =
            Vec::from_iter(volumes.map(|(volume, record)| virtual_disk(volume, record, tiers)));
        if !virtual_disks.is_empty() {
            let name = POOL.to_owned();
            let state = PoolState::Unknown;
            let drives = Vec::new();
            self.snapshot.pools.push(PoolInfo {
                name,
                state,
                virtual_disks,
                drives,
            });
        }
    }
}

/// Returns whether a volume's I/O is redirected because of a fault. Redirection is normal for ReFS,
/// for tiers, and for a virtual disk on a node that does not own it (`is_unattached`). Windows may
/// give the same reason for that as for a lost path.
fn is_redirected_by_fault(state: &Record, is_unattached: bool) -> bool {
    const USUAL: [&str; 5] = [
        "NotFileSystemRedirected",
        "NotBlockRedirected",
        "FileSystemReFs",
        "FileSystemTiering",
        "StorageSpaceNotAttached",
    ];
    if is_unattached && matches!(state.get("StateInfo"), Some("BlockRedirected" | "4")) {
        return false;
    }
    let block_reason = (!is_unattached).then_some("BlockRedirectedIOReason");
    let mut reasons = ["FileSystemRedirectedIOReason"]
        .into_iter()
        .chain(block_reason)
        .filter_map(|it| state.get(it))
        .flat_map(|it| it.split(", "))
        .peekable();
    let is_usual = reasons.peek().is_some()
        && reasons.all(|reason| USUAL.iter().any(|it| it.eq_ignore_ascii_case(reason)));
    !is_usual && !matches!(state.get("StateInfo"), Some("Direct" | "2"))
}

/// Returns the record of each volume's virtual disk, such as `data` for the volume `Cluster Virtual
/// Disk (data)`. A renamed volume may be on any unmatched virtual disk, so it gets the least
/// healthy and least redundant of those.
fn records_of<'a>(
    volumes: &[&mut ResourceInfo],
    listed: &'a [Record],
    tiers: &[Record],
) -> Vec<Option<&'a Record>> {
    let is_it = |volume: &ResourceInfo, disk: &Record| {
        disk.get("FriendlyName")
            .is_some_and(|name| volume.name == name || volume.name.ends_with(&format!("({name})")))
    };
    let named = |volume: &ResourceInfo| listed.iter().find(|it| is_it(volume, it));
    let left = Vec::from_iter(
        listed
            .iter()
            .filter(|disk| !volumes.iter().any(|it| is_it(it, disk))),
    );
    let worst = left.iter().min_by_key(|it| {
        (
            state(it) == VirtualDiskState::Healthy,
            least_copies(it, tiers),
        )
    });
    let worst =
        worst.filter(|_| left.len() >= volumes.iter().filter(|it| named(it).is_none()).count());
    volumes
        .iter()
        .map(|it| named(it).or(worst.copied()))
        .collect()
}

/// Builds the virtual disk of a volume. Its number of copies is 0 if that is not listed.
fn virtual_disk(
    volume: &mut ResourceInfo,
    record: Option<&Record>,
    tiers: &[Record],
) -> VirtualDiskInfo {
    let copies = record.and_then(|it| least_copies(it, tiers));
    // A volume with tiers has no resiliency of its own.
    let has_tiers =
        |it: &Record| it.has("ResiliencySettingName") && it.get("ResiliencySettingName").is_none();
    if copies.is_none() && record.is_some_and(has_tiers) {
        volume
            .private
            .insert(TIERS_UNLISTED.to_owned(), Value::Number(1));
    }
    VirtualDiskInfo {
        disk: volume.disk.clone().unwrap_or_default(),
        copies: copies.unwrap_or(0),
        state: record.map_or(VirtualDiskState::Unknown, state),
    }
}

fn state(disk: &Record) -> VirtualDiskState {
    let status = disk
        .field("OperationalStatus")
        .map(Value::to_string)
        .unwrap_or_default();
    match disk.get("HealthStatus") {
        _ if !["", "OK", "2"].contains(&status.as_str()) => VirtualDiskState::Degraded,
        None => VirtualDiskState::Unknown,
        Some("Healthy") => VirtualDiskState::Healthy,
        Some(_) => VirtualDiskState::Degraded,
    }
}

/// Returns the number of copies of a virtual disk, or else of its weakest tier. Windows names a
/// tier after its virtual disk, as in `data-Capacity`; the script of `looksalive import --commands`
/// also lists each tier's virtual disk in the column VirtualDisk.
fn least_copies(disk: &Record, tiers: &[Record]) -> Option<u32> {
    let name = disk.get("FriendlyName").unwrap_or_default();
    let is_own = |tier: &&Record| match tier.get("VirtualDisk") {
        Some(of) => of == name,
        None => {
            let rest = tier
                .get("FriendlyName")
                .and_then(|it| it.strip_prefix(name));
            rest.is_some_and(|it| it.starts_with(['-', '_']))
        }
    };
    copies(disk).or_else(|| tiers.iter().filter(is_own).map(copies).min()?)
}

/// Returns the number of copies of a mirror that survives as many failures as this disk or tier.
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
