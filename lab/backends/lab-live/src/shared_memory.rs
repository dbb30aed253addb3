//! The `/dev/shm` of a machine on backend `local`: a folder of the lab, which a power loss empties.
//!
//! If machines shared this computer's `/dev/shm`, data that a server keeps there would survive
//! every failover.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crate::LabFolder;
use crate::binds::Bind;

const TARGET: &str = "/dev/shm";

fn folder(lab: &LabFolder, machine: &str) -> PathBuf {
    lab.path().join("shm").join(machine)
}

/// Creates a machine's folder and returns the bind mount that puts it at `/dev/shm`; `None` if that
/// mount would hide one of the `needed` paths.
pub(crate) fn create(lab: &LabFolder, machine: &str, needed: &[&Path]) -> io::Result<Option<Bind>> {
    if !Path::new(TARGET).is_dir() || needed.iter().any(|it| it.starts_with(TARGET)) {
        return Ok(None);
    }
    let source = folder(lab, machine);
    fs::create_dir_all(&source)?;
    fs::set_permissions(&source, Permissions::from_mode(0o1777))?;
    Ok(Some(Bind {
        source,
        target: TARGET.into(),
        read_only: false,
    }))
}

/// Empties the folder of a machine whose processes have ended, if it has one.
pub(crate) fn clear(lab: &LabFolder, machine: &str) {
    crate::folder::empty(&folder(lab, machine));
}
