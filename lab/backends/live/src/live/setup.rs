//! Prepares the folder of a lab that is about to start: its lock, its ledger (the list of things to
//! remove with the lab) and its first files.

use std::fs;

use plan::Plan;

use super::server;
use crate::gate::Gate;
use crate::ledger::{Ledger, LedgerEntry};
use crate::{LabError, LabFolder};

/// Locks the lab's folder, creates its ledger, and writes its first files.
pub(super) fn begin(
    plan: &Plan,
    text: &str,
    folder: &LabFolder,
    gate: Gate,
) -> Result<(fs::File, Ledger), LabError> {
    let at = folder.lock();
    let lock = folder
        .claim(&plan.lab, text)
        .map_err(LabError::path("lock", &at))?;
    let at = folder.ledger();
    let mut ledger = Ledger::create(&at, gate).map_err(LabError::path("write to", &at))?;
    let files = || write_files(plan, folder).map_err(std::io::Error::other);
    ledger
        .enter(&LedgerEntry::Folder, files)
        .map_err(LabError::system("cannot make the lab"))?;
    Ok((lock, ledger))
}

/// Creates the folder of a new lab.
pub(super) fn make_folder(folder: &LabFolder, gate: &Gate) -> Result<(), LabError> {
    let _open = gate.enter();
    folder
        .create()
        .map_err(LabError::path("make", folder.path()))
}

fn write_files(plan: &Plan, folder: &LabFolder) -> Result<(), LabError> {
    for folder in [folder.path().join("logs"), folder.sockets()] {
        fs::create_dir(&folder).map_err(LabError::path("make", &folder))?;
    }
    if let Some(directory) = &plan.programs.lab_directory {
        for (name, text) in &plan.programs.scripts {
            let written = fs::create_dir_all(directory)
                .and_then(|()| platform::create_script(&directory.join(name), text));
            written.map_err(LabError::path("write to", directory))?;
        }
    }
    crate::chap::create(plan, &folder.chap_file())?;
    let image = plan.checkpoint().image();
    for member in &plan.members {
        // A spare server, which is not in the cluster at first, gets its database when it is added.
        let image = member.spare.as_ref().map_or(image.as_slice(), |_| &[]);
        server::install(&folder.node(&member.machine.name), image)?;
    }
    Ok(())
}
