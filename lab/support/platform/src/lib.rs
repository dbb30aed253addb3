//! Operating system functions for the portable crates: arguments, the console, folders and other
//! processes. Start reading at `unix.rs`.
//!
//! `unix.rs` and `windows.rs` have the same items. No other portable crate has code for one system;
//! tidy enforces that.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

#[cfg(unix)]
use unix as system;
#[cfg(windows)]
use windows as system;

pub use system::{
    IS_WINDOWS, arguments, browser, create_private_folder, create_script, enable_colours,
    ignore_interrupt, is_double_click, kill_this_process, kill_tree, local, process, shell,
    windows_powershell,
};

/// A process that runs on this computer.
#[derive(Clone, Debug)]
pub struct Process {
    /// Its id.
    pub id: u32,
    /// The id of its parent; 0 if that is outside this container.
    pub parent: u32,
    /// The id of the leader of its session.
    pub session: u32,
    /// Whether it still runs the program of the process that has forked it.
    pub is_fork: bool,
    /// Its command line, starting with its program.
    pub arguments: Vec<String>,
}

/// Returns the folder for state that must survive a restart of this machine.
///
/// That is `LOOKSALIVE_STATE`, or `looksalive` in the user's folder for such files. Returns `None`
/// if the environment names neither.
#[must_use]
pub fn state_folder() -> Option<PathBuf> {
    variable("LOOKSALIVE_STATE").or_else(|| Some(system::user_state()?.join("looksalive")))
}

/// Returns the check of the clients of a TCP service at `address`. On loopback it admits this user
/// and root. Only Linux is asked who owns a socket, so other systems admit every client.
///
/// # Errors
/// The kernel does not tell the users of sockets.
pub fn gate(address: SocketAddr) -> io::Result<impl Fn(SocketAddr) -> bool> {
    #[cfg(target_os = "linux")]
    {
        use loopback::{Gate, Protocol, Users};
        let gate = Gate::new(Users::from_environment(), Protocol::Tcp, address)?;
        Ok(move |client| gate.admits(client))
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _unguarded = address;
        Ok(|_| true)
    }
}

/// Returns the path in an environment variable, unless that is empty.
fn variable(name: &str) -> Option<PathBuf> {
    let value = std::env::var_os(name).filter(|it| !it.is_empty());
    value.map(PathBuf::from)
}

/// Returns the command that starts Windows PowerShell without profiles and prompts.
fn powershell_at(program: PathBuf) -> std::process::Command {
    let mut command = std::process::Command::new(program);
    // PowerShell 7 puts its own modules first, and Windows PowerShell cannot load those.
    command.env_remove("PSModulePath");
    command.args(["-NoProfile", "-NonInteractive", "-InputFormat", "None"]);
    command.arg("-Command");
    command
}
