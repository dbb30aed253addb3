//! Prepares the folder of a lab that is about to start: its lock, its ledger (the list of things to
//! remove with the lab) and its first files.

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use lab_plan::Plan;

use super::{LiveOptions, server};
use crate::gate::Gate;
use crate::kept::{Record, Settings};
use crate::ledger::{Ledger, LedgerEntry};
use crate::{LabError, LabFolder};

const LOCK_TRIES: u32 = 100;
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// Locks the lab's folder, creates its ledger, and writes its first files.
pub(super) fn begin(
    plan: &Plan,
    text: &str,
    options: &LiveOptions,
    folder: &LabFolder,
    gate: Gate,
) -> Result<(fs::File, Ledger), LabError> {
    let at = folder.lock();
    let lock = folder
        .claim(&plan.lab, text)
        .map_err(LabError::path("lock", &at))?;
    if options.keeps_data {
        let settings = Settings {
            backend: options.backend,
            seed: options.seed,
            speed: options.speed,
            has_nics: options.expose_tun,
            file_directory: plan.programs.file_directory.clone(),
        };
        let mut record = Record::new(settings);
        record.read_environments(plan)?;
        record.write(folder.path())?;
    }
    let at = folder.ledger();
    let mut ledger = Ledger::create(&at, gate).map_err(LabError::path("write to", &at))?;
    let files = || write_files(plan, folder).map_err(io::Error::other);
    ledger
        .enter(&LedgerEntry::Folder, files)
        .map_err(LabError::system("cannot make the lab"))?;
    Ok((lock, ledger))
}

/// Takes the lock of a kept lab that has no daemon.
pub(super) fn lock_again(folder: &LabFolder) -> Result<fs::File, LabError> {
    let at = folder.lock();
    let lock = || {
        let mut lock = fs::File::options().create(true).append(true).open(&at)?;
        // Commands take the lock for a moment, to see whether the lab runs.
        let is_locked = (0..LOCK_TRIES).any(|it| {
            std::thread::sleep(LOCK_PAUSE * it.min(1));
            lock.try_lock().is_ok()
        });
        if !is_locked {
            return Err(io::Error::other("the lab is running"));
        }
        lock.set_len(0)?;
        write!(lock, "{}", std::process::id()).map(|()| lock)
    };
    lock().map_err(LabError::path("lock", &at))
}

/// Prepares the locked folder of a kept lab for another run, and continues its ledger.
pub(super) fn begin_again(folder: &LabFolder, gate: Gate) -> Result<Ledger, LabError> {
    let open = gate.enter();
    crate::kept::reopen(folder)?;
    drop(open);
    let at = folder.ledger();
    Ledger::resume(&at, gate).map_err(LabError::path("write to", &at))
}

/// Creates the folder of a new lab.
pub(super) fn make_folder(folder: &LabFolder, gate: &Gate) -> Result<(), LabError> {
    let _open = gate.enter();
    folder
        .create()
        .map_err(LabError::path("make", folder.path()))?;
    folder.make_private()
}

fn write_files(plan: &Plan, folder: &LabFolder) -> Result<(), LabError> {
    for folder in [folder.path().join("logs"), folder.sockets()] {
        fs::create_dir(&folder).map_err(LabError::path("make", &folder))?;
    }
    write_scripts(plan, &folder.scripts())?;
    crate::chap::create(plan, &folder.chap_file())?;
    let image = plan.checkpoint().image();
    for member in &plan.members {
        // A spare server, which is not in the cluster at first, gets its database when it is added.
        let image = member.spare.as_ref().map_or(image.as_slice(), |_| &[]);
        server::install(&folder.node(&member.machine.name), image)?;
    }
    Ok(())
}

/// Writes the scripts of a built-in lab into a directory.
pub(crate) fn write_scripts(plan: &Plan, directory: &Path) -> Result<(), LabError> {
    for (name, text) in &plan.programs.scripts {
        let written = fs::create_dir_all(directory)
            .and_then(|()| platform::create_script(&directory.join(name), text));
        written.map_err(LabError::path("write to", directory))?;
    }
    Ok(())
}
