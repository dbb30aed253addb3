//! Puts `cluster.exe`, the command-line tool of Windows clusters, on the PATH of commands that run
//! in a lab. That `cluster.exe` is a link to this program.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use rhs::launch::Launch;

use crate::LabFolder;

/// This program is cluster.exe when it is started under one of these names.
pub const NAMES: [&str; 2] = ["cluster.exe", "cluster"];

/// Links `program` under [`NAMES`] below a folder, and returns the directory for the PATH.
///
/// # Errors
/// The links cannot be made.
pub fn install(program: &Path, below: &Path) -> io::Result<PathBuf> {
    // Each copy of the program has links of its own.
    let id = lab_session::description::guid(&[&*program.to_string_lossy()]);
    let directory = below.join("commands").join(id);
    fs::create_dir_all(&directory)?;
    for name in NAMES {
        match std::os::unix::fs::symlink(program, directory.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            _ => {}
        }
    }
    Ok(directory)
}

/// Returns a directory for the PATH in which `reboot` and its like refuse to act: a machine of
/// backend `local` would get the programs of this computer.
fn refusals(below: &Path) -> io::Result<PathBuf> {
    let script = "#!/bin/sh\necho \"${0##*/} would act on the real computer; use the fault \
                  reboot or shut-down\" >&2\nexit 1\n";
    let directory = below.join("commands").join("power");
    fs::create_dir_all(&directory)?;
    for name in ["halt", "poweroff", "reboot", "shutdown"] {
        match platform::create_script(&directory.join(name), script) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            _ => {}
        }
    }
    Ok(directory)
}

/// Adds cluster.exe and `refusals` to the PATH of a command that runs on a machine of backend
/// `local`, and sets the environment variables that cluster.exe needs.
///
/// # Errors
/// As [`install`].
pub fn provide(launch: &mut Launch, program: &Path, lab: &LabFolder, node: &str) -> io::Result<()> {
    let path = launch.environment.entry("PATH".to_owned());
    let path = path.or_insert_with(|| env::var("PATH").unwrap_or_default());
    let first = refusals(lab.path())?;
    let last = install(program, lab.path())?;
    *path = format!("{}:{path}:{}", first.display(), last.display());
    for (name, value) in lab.environment(node) {
        launch.environment.entry(name).or_insert(value);
    }
    Ok(())
}
