//! Checks the files of a state folder before a target changes any, and seals them afterwards.
//!
//! The content of a file that the user names with `file=` is not ours to check.

use std::path::PathBuf;
use std::{fs, io};

use durable::claim;
use durable::seal::{self, Checksum, Flaw, Seal};

use crate::identity;
use crate::options::{Options, UnitOptions};
use crate::served::{self, Served};
use crate::server::StartError;
use crate::vault::FileVault;

/// The file that a running target locks. It is always empty.
pub(crate) const LOCK: &str = "lock";
const COMMON_FILES: [&str; 3] = [LOCK, identity::FILE, served::FILE];

/// Returns whether a target gives this name to a file in its state folder.
pub(crate) fn is_ours(name: &str) -> bool {
    let name = claim::stored_name(name);
    let of_lun = |kind| lun_of(name, kind).is_some();
    COMMON_FILES.contains(&name) || of_lun(".disk") || of_lun(".reservations")
}

/// Returns the LUN in the name of a file that has this ending.
fn lun_of(name: &str, ending: &str) -> Option<u16> {
    name.strip_prefix("lun-")?
        .strip_suffix(ending)?
        .parse()
        .ok()
}

/// Returns whether the folder has a file that only a target can have written.
pub(crate) fn is_of_a_target(options: &Options) -> bool {
    let vault = FileVault::new(&options.state);
    let has_record = |unit: &UnitOptions| {
        let record = vault.path(unit.lun);
        Seal::Trailer.check(&record).is_ok()
    };
    claim::is_empty_file(&options.state.join(LOCK))
        || identity::is_in(&options.state)
        || options.units.iter().any(has_record)
}

/// Checks that a start would write over no file of the user's.
pub(crate) fn claim(options: &Options, is_of_a_target: bool) -> Result<(), StartError> {
    let folder = &options.state;
    if !is_of_a_target {
        for name in COMMON_FILES {
            claim::vacant(folder, name)?;
        }
    }
    let listed = served::read(folder).map_err(StartError::Damaged)?;
    for unit in options.units.iter().filter(|_| !options.has_prepared_disks) {
        let lun = unit.lun.0;
        if !is_of_a_target {
            claim::vacant(folder, &format!("lun-{lun}.reservations"))?;
        }
        let is_known = match &listed {
            Some(listed) => listed.contains(&Served::Disk(lun)),
            None => is_of_a_target,
        };
        let is_unsealed = |disk: PathBuf| matches!(Seal::of(&disk), Ok(None)) || !is_of_a_target;
        if !is_known && own_disk(options, unit).is_some_and(is_unsealed) {
            claim::vacant(folder, &format!("lun-{lun}.disk"))?;
        }
    }
    Ok(())
}

/// Returns the file in the state folder that a unit has unless it names another.
pub(crate) fn disk(options: &Options, unit: &UnitOptions) -> PathBuf {
    options.state.join(format!("lun-{}.disk", unit.lun.0))
}

/// Checks that no file is damaged or missing.
pub(crate) fn verify(options: &Options, is_of_a_target: bool) -> Result<(), StartError> {
    seal::verify(&options.state.join(identity::FILE)).map_err(StartError::Damaged)?;
    let listed = served::read(&options.state).map_err(StartError::Damaged)?;
    for unit in &options.units {
        let lun = unit.lun.0;
        let record = FileVault::new(&options.state).path(unit.lun);
        seal::verify(&record).map_err(|damage| StartError::LostReservations { lun, damage })?;
        let had_image = match &listed {
            Some(listed) => listed.contains(&Served::Image(lun)),
            // Without a list, any unit that has no disk of its own may have had one.
            None => is_of_a_target && !disk(options, unit).exists(),
        };
        let is_missing = |image: &PathBuf| matches!(image.try_exists(), Ok(false));
        if let Some(image) = unit.file.clone().filter(is_missing)
            && had_image
            && !unit.null
        {
            return Err(StartError::LostImage { lun, image });
        }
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

/// Lists the disks of the folder before they are made, so that a start which fails halfway leaves
/// none that looks like the user's.
pub(crate) fn list_own_disks(options: &Options, is_of_a_target: bool) -> io::Result<()> {
    let own = options
        .units
        .iter()
        .filter(|it| own_disk(options, it).is_some());
    let mut luns = Vec::from_iter(own.map(|it| it.lun.0));
    if is_of_a_target && !options.state.join(served::FILE).try_exists()? {
        for entry in fs::read_dir(&options.state)? {
            luns.extend(lun_of(&entry?.file_name().to_string_lossy(), ".disk"));
        }
    }
    served::add(&options.state, luns.into_iter().map(Served::Disk))
}

pub(crate) fn seal(options: &Options) -> io::Result<()> {
    let with_image = options
        .units
        .iter()
        .filter(|it| it.file.is_some() && !it.null);
    served::add(&options.state, with_image.map(|it| Served::Image(it.lun.0)))?;
    let identity = options.state.join(identity::FILE);
    Seal::Whole(Checksum::of(&fs::read(&identity)?)).set(&identity)?;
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
