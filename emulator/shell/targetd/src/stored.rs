//! Checks the files of a state folder before a target changes any, and seals them afterwards.
//!
//! A file that the user names with `file=` is not ours to check.

use std::path::PathBuf;
use std::{fs, io};

use durable::seal::{self, Flaw, Seal, Sum};

use crate::identity;
use crate::options::{Options, UnitOptions};
use crate::server::StartError;
use crate::vault::FileVault;

/// Returns whether a target gives this name to a file in its state folder.
pub(crate) fn is_ours(name: &str) -> bool {
    name == "lock" || name.starts_with(identity::FILE) || name.starts_with("lun-")
}

/// Returns the file in the state folder that a unit has unless it names another.
pub(crate) fn disk(options: &Options, unit: &UnitOptions) -> PathBuf {
    options.state.join(format!("lun-{}.disk", unit.lun.0))
}

pub(crate) fn verify(options: &Options) -> Result<(), StartError> {
    seal::verify(&options.state.join(identity::FILE)).map_err(StartError::Damaged)?;
    for unit in &options.units {
        let (lun, record) = (unit.lun.0, FileVault::new(&options.state).path(unit.lun));
        seal::verify(&record).map_err(|damage| StartError::LostReservations { lun, damage })?;
        if let Some(disk) = own_disk(options, unit) {
            seal::verify(&disk).map_err(StartError::Damaged)?;
            let stored = disk.metadata().map_or(0, |it| it.len());
            if unit.bytes.is_some_and(|it| it < stored) {
                return Err(StartError::Shrunk { lun, stored });
            }
            // Earlier releases wrote no seals, but they wrote the disk before its reservations.
            if record.exists() && !disk.exists() {
                return Err(StartError::LostDisk(Flaw::Missing.of(&disk), record));
            }
        }
    }
    Ok(())
}

pub(crate) fn seal(options: &Options) -> io::Result<()> {
    let identity = options.state.join(identity::FILE);
    Seal::Whole(Sum::of(&fs::read(&identity)?)).set(&identity)?;
    for unit in &options.units {
        FileVault::new(&options.state).seal(unit.lun)?;
        if let Some(disk) = own_disk(options, unit) {
            Seal::Length(disk.metadata()?.len()).set(&disk)?;
        }
    }
    Ok(())
}

fn own_disk(options: &Options, unit: &UnitOptions) -> Option<PathBuf> {
    (!unit.null && unit.file.is_none()).then(|| disk(options, unit))
}
