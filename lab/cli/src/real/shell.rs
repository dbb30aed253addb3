//! The Linux namespaces in which a PowerShell session has the host name of its node, resolves the
//! names of labs, and cannot restart this computer.
//!
//! Our PowerShell module, not this code, fills the hosts file, because labs and roles come and go
//! while a script runs.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use anyhow::Context;
use rhs::launch::{names, power};

use crate::running::pwsh::{first_in, module};

/// The environment variable that gives the PowerShell module the folder passed to [`names::enter`];
/// unset without namespaces.
const FOLDER: &str = "LOOKSALIVE_NAMES";

/// Enters the namespaces; this is all that `--try-namespaces` does.
pub(crate) fn attempt(modules: &Path, node: Option<&str>) -> io::Result<()> {
    names::enter(&modules.join("names"), node)?;
    power::withdraw(&modules.join(module::PROGRAMS).join("shutdown"))
}

/// Moves this process, which is about to become `shell`, into namespaces. The inner error says why
/// this computer allows none.
pub(crate) fn protect(
    shell: &mut Command,
    modules: &Path,
    node: Option<&str>,
) -> anyhow::Result<Result<(), String>> {
    let folder = modules.join("names");
    fs::create_dir_all(&folder)?;
    // A failure may leave a process without its user id, so try in a child process first.
    let mut trial = Command::new(env::current_exe()?);
    trial.args(["pwsh", "--try-namespaces"]);
    let trial = trial.stdin(Stdio::null()).output()?;
    if !trial.status.success() {
        let why = String::from_utf8_lossy(&trial.stderr);
        return Ok(Err(format!(
            "the shell needs user namespaces ({})",
            why.trim_end()
        )));
    }
    attempt(modules, node).context("cannot give the shell its namespaces")?;
    // Without RESOLV_MULTI, glibc finds only the first address of a name.
    shell.env(FOLDER, folder).env("RESOLV_MULTI", "on");
    Ok(Ok(()))
}

/// Gives a shell the stand-ins for Windows' programs.
pub(crate) fn prepare(shell: &mut Command, modules: &Path) -> anyhow::Result<()> {
    let mut path = first_in("PATH", &modules.join(module::PROGRAMS))?;
    path.push(":");
    path.push(lab_live::cluster_exe::install(
        &env::current_exe()?,
        modules,
    )?);
    shell.env("PATH", path).env("LOOKSALIVE_MODULES", modules);
    Ok(())
}

/// Replaces this process with the shell, or returns why it cannot.
pub(crate) fn exec(shell: &mut Command) -> io::Error {
    shell.exec()
}
