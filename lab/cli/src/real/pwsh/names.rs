//! The Linux namespaces in which a PowerShell session has the host name of its node and resolves
//! the names of labs.
//!
//! Our PowerShell module, not this code, fills the hosts file, because labs and roles come and go
//! while a script runs.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use anyhow::Context;
use rhs::launch::names;

use crate::output;

/// The environment variable that gives the PowerShell module the folder passed to [`names::enter`];
/// unset without namespaces.
const FOLDER: &str = "LOOKSALIVE_NAMES";

/// Enters the namespaces; this is all that `--try-namespaces` does.
pub(super) fn attempt(modules: &Path, node: Option<&str>) -> io::Result<()> {
    names::enter(&modules.join("names"), node)
}

/// Moves this process, which is about to become `shell`, into namespaces, or warns that it cannot.
pub(super) fn enter(shell: &mut Command, modules: &Path, node: Option<&str>) -> anyhow::Result<()> {
    let folder = modules.join("names");
    fs::create_dir_all(&folder)?;
    // A failure may leave a process without its user id, so try in a child process first.
    let mut trial = Command::new(env::current_exe()?);
    trial.args(["pwsh", "--try-namespaces"]);
    let trial = trial.stdin(Stdio::null()).output()?;
    if !trial.status.success() {
        output::error(&format!(
            "warning: {}. .NET and programs see the name of this computer and cannot resolve the \
             names of the lab; allow user namespaces, or accept that with --no-namespaces",
            String::from_utf8_lossy(&trial.stderr).trim_end()
        ));
        return Ok(());
    }
    attempt(modules, node).context("cannot give the shell the name of its node")?;
    // Without RESOLV_MULTI, glibc finds only the first address of a name.
    shell.env(FOLDER, folder).env("RESOLV_MULTI", "on");
    Ok(())
}
