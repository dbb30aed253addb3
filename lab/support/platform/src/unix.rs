//! Linux, including WSL, and other Unix systems.

pub mod local;
pub mod process;

use std::ffi::OsString;
use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::variable;

/// Whether this is the program for Windows, which can run on a node of a cluster.
pub const IS_WINDOWS: bool = false;

/// Returns the arguments of this process, starting with its name.
#[must_use]
pub fn arguments() -> Vec<OsString> {
    std::env::args_os().collect()
}

/// Returns whether the program was started from a file manager, with a console of its own.
#[must_use]
pub fn is_double_click() -> bool {
    false
}

/// Makes the terminal interpret colour codes, and returns whether it does.
#[must_use]
pub fn enable_colours() -> bool {
    true
}

/// Returns the command that opens an address in the user's browser; `None` without a screen.
#[must_use]
pub fn browser(address: &str) -> Option<Command> {
    let mut command = Command::new(match std::env::consts::OS {
        "macos" => "open",
        _ => variable("DISPLAY")
            .or(variable("WAYLAND_DISPLAY"))
            .map(|_| "xdg-open")?,
    });
    command.arg(address);
    Some(command)
}

/// Returns the command that runs a line in the system's shell.
#[must_use]
pub fn shell(line: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", line]);
    command
}

/// Returns the command that runs its next argument in Windows PowerShell. WSL has it on the PATH.
#[must_use]
pub fn windows_powershell() -> Command {
    crate::powershell_at("powershell.exe".into())
}

/// Keeps Ctrl-C from reaching a child process.
pub fn ignore_interrupt(command: &mut Command) -> &mut Command {
    command.process_group(0)
}

/// Creates a folder and its parents, for this user alone.
///
/// # Errors
/// The folder cannot be created.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Ends this process at once, without any clean-up.
pub fn kill_this_process() -> ! {
    // Have a shell send SIGKILL, because the standard library can only abort, which dumps core.
    let _aborts_otherwise = shell("kill -KILL $PPID").status();
    std::process::abort()
}

pub(crate) fn user_state() -> Option<PathBuf> {
    variable("XDG_STATE_HOME").or_else(|| Some(variable("HOME")?.join(".local/state")))
}

/// Returns the command that kills a child with its descendants, if [`ignore_interrupt`] was used to
/// start it.
#[must_use]
pub fn kill_tree(process: u32) -> Command {
    shell(&format!("kill -KILL -{process}"))
}

/// Creates a script that may be executed.
///
/// # Errors
/// The file exists, or cannot be written.
pub fn create_script(path: &Path, text: &str) -> io::Result<()> {
    io::Write::write_all(
        &mut std::fs::File::options()
            .write(true)
            .create_new(true)
            .mode(0o755)
            .open(path)?,
        text.as_bytes(),
    )
}
