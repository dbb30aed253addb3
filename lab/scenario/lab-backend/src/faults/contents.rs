//! Faults that overwrite bytes on a clustered disk, and their repair.

use std::io;

use base::{DiskId, ResourceId};
use lab_environment::FaultId;
use lab_environment::contents::{Contents, Corruption};
use lab_environment::volumes::corruption_of;
use top::rcm::ResourceParameters;

use crate::backend::{Backend, FaultCommand, Unable};

/// Sets the dirty bit of a volume; only a check of the volume clears it.
pub(super) fn mark_corrupt(lab: &mut dyn Backend, disk: DiskId) -> Result<(), Unable> {
    let read = |offset, count| lab.read_disk(disk, offset, count);
    let mut pieces = corruption_of(&lab.plan, disk, &read).into_iter();
    pieces.try_for_each(|it| lab.apply(FaultCommand::WriteDisk(disk, it.offset, &it.bytes)))
}

pub(super) fn corrupt_first_file(
    lab: &mut dyn Backend,
    id: FaultId,
    share: ResourceId,
    disk: DiskId,
) -> Result<(), Unable> {
    let path = match lab
        .plan
        .model
        .resources
        .get(&share)
        .map(|it| &it.parameters)
    {
        Some(ResourceParameters::FileShare { path, .. }) => path.clone(),
        _ => return Err(unable(lab, disk, "the resource is not a file share")),
    };
    corrupt(lab, id, disk, &|contents| {
        contents.corrupt_first_file(&path)
    })
}

/// Restores the bytes that a fault overwrote, unless another active fault has made the same damage,
/// or the damaged bytes have been rewritten since.
pub(super) fn restore(lab: &mut dyn Backend, id: FaultId) -> Result<(), Unable> {
    let active = &mut lab.state_mut().faults.corruptions;
    for (_, disk, corruption) in active
        .extract_if(.., |(fault, ..)| *fault == id)
        .collect::<Vec<_>>()
    {
        let Corruption { broken, intact, .. } = &corruption;
        let now = lab.read_disk(disk, broken.offset, broken.bytes.len());
        if in_force(lab, disk, &corruption).is_none() && now.as_ref() == Some(&broken.bytes) {
            lab.apply(FaultCommand::WriteDisk(disk, intact.offset, &intact.bytes))?;
        }
    }
    Ok(())
}

pub(super) fn corrupt(
    lab: &mut dyn Backend,
    id: FaultId,
    disk: DiskId,
    how: &dyn Fn(Contents<'_>) -> io::Result<Corruption>,
) -> Result<(), Unable> {
    let read = |offset, count| lab.read_disk(disk, offset, count);
    let contents = Contents::of(&lab.plan, disk, &read);
    let new = how(contents).map_err(|why| unable(lab, disk, &why.to_string()))?;
    for piece in new.preparation.iter().chain([&new.broken]) {
        lab.apply(FaultCommand::WriteDisk(disk, piece.offset, &piece.bytes))?;
    }
    // If an earlier active fault has made the same damage, only its record has the intact bytes, so
    // reuse that record.
    let corruption = in_force(lab, disk, &new).unwrap_or(new);
    lab.state_mut()
        .faults
        .corruptions
        .push((id, disk, corruption));
    Ok(())
}

/// Returns the record of an active fault that has made the same damage, if any.
fn in_force(lab: &dyn Backend, disk: DiskId, like: &Corruption) -> Option<Corruption> {
    let mut all = lab.faults.corruptions.iter();
    let same = all.find(|(_, on, it)| *on == disk && it.broken == like.broken);
    same.map(|(_, _, it)| it.clone())
}

fn unable(lab: &dyn Backend, disk: DiskId, why: &str) -> Unable {
    let disk = lab.plan.names.of_disk(disk);
    lab.unable(&format!("damage the volume of {disk}: {why}"))
}
