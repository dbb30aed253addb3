//! Prepares the folder of a lab that is about to start: its lock, its ledger (the list of things to
//! remove with the lab) and its first files.

use std::fs;
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::Path;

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
    let lock = lock(&at).map_err(LabError::path("lock", &at))?;
    let at = folder.ledger();
    let mut ledger = Ledger::create(&at, gate).map_err(LabError::path("write to", &at))?;
    let files = || write_files(plan, text, folder).map_err(std::io::Error::other);
    ledger
        .enter(&LedgerEntry::Folder, files)
        .map_err(LabError::system("cannot make the lab"))?;
    Ok((lock, ledger))
}

/// Creates the folder of a new lab, accessible only to this user.
pub(super) fn make_folder(folder: &LabFolder, gate: &Gate) -> Result<(), LabError> {
    let _open = gate.enter();
    let root = folder.path().parent().unwrap_or(Path::new("."));
    let mut builder = fs::DirBuilder::new();
    builder.mode(0o700);
    if !root.exists() {
        builder
            .recursive(true)
            .create(root)
            .map_err(LabError::path("make", root))?;
    }
    let owner = fs::metadata(root)
        .map_err(LabError::path("look at", root))?
        .uid();
    if owner != rustix::process::getuid().as_raw() {
        let error = std::io::Error::other("it belongs to another user; set LOOKSALIVE_STATE");
        return Err(LabError::path("use", root)(error));
    }
    let path = folder.path();
    builder
        .recursive(false)
        .create(path)
        .map_err(LabError::path("make", path))?;
    Ok(())
}

/// Locks a file for as long as this process lives, and writes the process id into it.
fn lock(path: &Path) -> std::io::Result<fs::File> {
    let mut file = fs::File::create(path)?;
    file.try_lock()?;
    write!(file, "{}", std::process::id())?;
    Ok(file)
}

fn write_files(plan: &Plan, text: &str, folder: &LabFolder) -> Result<(), LabError> {
    let file = folder.lab_file();
    fs::write(&file, text).map_err(LabError::path("write to", &file))?;
    let name = folder.path().join("name");
    fs::write(&name, &plan.lab).map_err(LabError::path("write to", &name))?;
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
