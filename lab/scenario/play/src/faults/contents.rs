//! Faults that overwrite bytes on a clustered disk, and their repair.

use std::io;

use base::{DiskId, ResourceId};
use surroundings::FaultId;
use surroundings::contents::{Contents, Corruption};
use surroundings::volumes::corruption_of;
use top::rcm::ResourceParameters;

use super::Breakable;
use crate::stage::Unable;

/// Sets the dirty bit of a volume; only a check of the volume clears it.
pub(super) fn mark_corrupt<B: Breakable + ?Sized>(lab: &mut B, disk: DiskId) -> Result<(), Unable> {
    let mut pieces = corruption_of(lab.plan(), disk).into_iter();
    pieces.try_for_each(|it| lab.write_disk(disk, it.offset, &it.bytes))
}

pub(super) fn corrupt_root<B: Breakable + ?Sized>(
    lab: &mut B,
    id: FaultId,
    disk: DiskId,
) -> Result<(), Unable> {
    corrupt(lab, id, disk, &|contents| contents.corrupt_root())
}

pub(super) fn corrupt_first_file<B: Breakable + ?Sized>(
    lab: &mut B,
    id: FaultId,
    share: ResourceId,
    disk: DiskId,
) -> Result<(), Unable> {
    let path = match lab
        .plan()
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

/// Restores what a fault overwrote, unless another fault needs the damage or the entry has been
/// rewritten since.
pub(super) fn restore<B: Breakable + ?Sized>(lab: &mut B, id: FaultId) -> Result<(), Unable> {
    let all = std::mem::take(&mut lab.standing().corruptions).into_iter();
    let (healed, kept): (Vec<_>, Vec<_>) = all.partition(|it| it.0 == id);
    lab.standing().corruptions = kept;
    for (_, disk, corruption) in healed {
        let Corruption { broken, intact, .. } = &corruption;
        let now = lab.read_disk(disk, broken.offset, broken.bytes.len());
        if in_force(lab, disk, &corruption).is_none() && now.as_ref() == Some(&broken.bytes) {
            lab.write_disk(disk, intact.offset, &intact.bytes)?;
        }
    }
    Ok(())
}

fn corrupt<B: Breakable + ?Sized>(
    lab: &mut B,
    id: FaultId,
    disk: DiskId,
    how: &dyn Fn(Contents<'_>) -> io::Result<Corruption>,
) -> Result<(), Unable> {
    let read = |offset, count| lab.read_disk(disk, offset, count);
    let contents = Contents::of(lab.plan(), disk, &read);
    let new = how(contents).map_err(|why| unable(lab, disk, &why.to_string()))?;
    for piece in new.preparation.iter().chain([&new.broken]) {
        lab.write_disk(disk, piece.offset, &piece.bytes)?;
    }
    // Only the first fault on an entry has seen it intact.
    let corruption = in_force(lab, disk, &new).unwrap_or(new);
    lab.standing().corruptions.push((id, disk, corruption));
    Ok(())
}

/// The same damage, made by a fault that has not been healed.
fn in_force<B: Breakable + ?Sized>(
    lab: &mut B,
    disk: DiskId,
    like: &Corruption,
) -> Option<Corruption> {
    let mut all = lab.standing().corruptions.iter();
    let same = all.find(|(_, on, it)| *on == disk && it.broken == like.broken);
    same.map(|(_, _, it)| it.clone())
}

fn unable<B: Breakable + ?Sized>(lab: &B, disk: DiskId, why: &str) -> Unable {
    let disk = lab.plan().names.of_disk(disk);
    Unable {
        backend: lab.backend(),
        what: format!("damage the volume of {disk}: {why}"),
    }
}
