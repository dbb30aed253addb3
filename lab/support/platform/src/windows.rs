//! Windows 10, Windows Server 2016 and later.

pub mod local;
pub mod process;

use std::ffi::OsString;
use std::io;
use std::os::windows::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use windows_sys::Win32::System::Console::GetConsoleProcessList;
use windows_sys::Win32::System::Threading::CREATE_NEW_PROCESS_GROUP;

use crate::variable;

/// Whether this is the program for Windows, which can run on a node of a cluster.
pub const IS_WINDOWS: bool = true;

/// Returns the arguments of this process, starting with its name. Wildcards that match files are
/// expanded, unless they are quoted.
#[must_use]
pub fn arguments() -> Vec<OsString> {
    wild::args_os().collect()
}

/// Returns whether the program was started from Explorer: no shell shares its console then.
#[must_use]
#[expect(
    unsafe_code,
    reason = "the standard library does not wrap this function"
)]
pub fn is_double_click() -> bool {
    let mut processes = [0; 2];
    // SAFETY: the function writes at most two ids, for which the array has room.
    unsafe { GetConsoleProcessList(processes.as_mut_ptr(), 2) == 1 }
}

/// Makes the console interpret colour codes, and returns whether it does.
#[must_use]
pub fn enable_colours() -> bool {
    anstyle_query::windows::enable_ansi_colors() == Some(true)
}

/// Returns the command that opens an address in the user's browser.
#[must_use]
pub fn browser(address: &str) -> Option<Command> {
    // Unlike `cmd /C start`, this works in a UNC folder and gives `&` no meaning.
    let mut command = Command::new(system_program("rundll32.exe"));
    command.args(["url.dll,FileProtocolHandler", address]);
    Some(command)
}

/// Returns the command that runs a line in Windows PowerShell.
#[must_use]
pub fn shell(line: &str) -> Command {
    let mut command = windows_powershell();
    command.arg(line);
    command
}

/// Returns the command that runs its next argument in Windows PowerShell.
#[must_use]
pub fn windows_powershell() -> Command {
    crate::powershell_at(system_program(r"WindowsPowerShell\v1.0\powershell.exe"))
}

/// Keeps Ctrl-C from reaching a child process.
pub fn ignore_interrupt(command: &mut Command) -> &mut Command {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP)
}

/// Creates a folder and its parents. No permissions are set: below `%LOCALAPPDATA%` a folder
/// inherits access for this user alone.
///
/// # Errors
/// The folder cannot be created.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    std::fs::create_dir_all(path)
}

/// Ends this process at once, without any clean-up.
pub fn kill_this_process() -> ! {
    // The exit code that a Unix shell shows for SIGKILL.
    std::process::exit(137)
}

pub(crate) fn user_state() -> Option<PathBuf> {
    variable("LOCALAPPDATA")
}

/// Returns the full path of a system program. A search by name would begin in the folder of this
/// program, which is often Downloads.
fn system_program(name: &str) -> PathBuf {
    let root = variable("SystemRoot").unwrap_or_else(|| r"C:\Windows".into());
    root.join("System32").join(name)
}

/// Returns the command that kills a child with its descendants.
#[must_use]
pub fn kill_tree(process: u32) -> Command {
    let mut command = Command::new(system_program("taskkill.exe"));
    command.args(["/F", "/T", "/PID", &process.to_string()]);
    command
}

/// Creates a script that may be executed.
///
/// # Errors
/// The file exists, or cannot be written.
pub fn create_script(path: &Path, text: &str) -> io::Result<()> {
    io::Write::write_all(&mut std::fs::File::create_new(path)?, text.as_bytes())
}
