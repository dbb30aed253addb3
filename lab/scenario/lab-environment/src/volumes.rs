//! The initial contents that setup writes to the disks of a lab.

use base::DiskId;
use lab_plan::Plan;
use middle::settings::Witness;

use crate::contents::ReadAt;

/// The base of disk signatures, to which the disk's id is added.
const SIGNATURE: u32 = 0x4c41_0000;

/// Returns the writes that format a disk with a partition table and an empty volume; none if the
/// disk is too small.
#[must_use]
pub fn volume_of(plan: &Plan, disk: &lab_plan::Disk) -> Vec<volume::Piece> {
    let unit = volume::Disk {
        blocks: disk.blocks,
        block_bytes: disk.block_bytes,
        signature: SIGNATURE + u32::from(disk.id.0),
    };
    let name = plan.names.disks.get(usize::from(disk.id.0));
    let label = name.map_or("", |name| name.lun.as_str());
    // Reserve space in the volume, since any disk may later become a shared volume, and a large
    // disk may become the witness.
    let reserve = match disk.can_be_witness(plan.generation) {
        _ if disk.mount.is_some() => volume::Reserve::Linux,
        true => volume::Reserve::Both,
        false => volume::Reserve::SharedFile,
    };
    let bare = |_| volume::format(unit, label, volume::Reserve::Nothing);
    let pieces = volume::format(unit, label, reserve).or_else(bare);
    pieces.unwrap_or_default()
}

/// Returns the writes that mark a disk's volume as corrupt and, on the witness, make the copy of
/// the cluster database unreadable.
#[must_use]
pub fn corruption_of(plan: &Plan, disk: DiskId, read: ReadAt<'_>) -> Vec<volume::Piece> {
    let known = plan.disks.iter().find(|it| it.id == disk);
    let marks = known.and_then(|it| {
        let volume = volume::partition(&volume_of(plan, it).first()?.bytes)?;
        let at = u64::from(volume.lba) * u64::from(it.block_bytes);
        // The disk of a kept lab may have another kind of FAT than a new one would.
        volume::corruption(&read(at, it.block_bytes as usize)?, at)
    });
    let piece = |(offset, bytes)| volume::Piece { offset, bytes };
    let garbage = middle::database::witness_garbage().map(piece);
    let is_witness = plan.settings.witness == Witness::Disk(disk);
    marks
        .into_iter()
        .chain(garbage.filter(|_| is_witness))
        .collect()
}

/// Returns whether a disk carries a cluster shared volume.
pub fn is_shared(plan: &Plan, disk: DiskId) -> bool {
    let mut resources = plan.model.resources.values();
    resources.any(|it| it.parameters.shared_disk() == Some(disk))
}

/// Returns whether a client writes to a share on a disk.
pub fn is_written(plan: &Plan, disk: DiskId) -> bool {
    plan.written_shares.iter().any(|it| it.disk == disk)
}
