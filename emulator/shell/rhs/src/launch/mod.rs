//! Starts a command as a process of a machine: in the machine's network and mount namespaces, with
//! its environment and user, and subject to its power-off and pause.
//!
//! `looksalive supervise` executes a [`Launch`] and behaves like the command itself: it has the
//! command's standard streams and exit code, and forwards signals. Killing the supervisor kills
//! all descendants of the command. If the command exits by itself, they keep running on the
//! machine.

mod enter;
pub mod mount_table;
pub mod mounts;
pub mod names;
pub mod overlay;
pub mod power;
pub mod remote;
pub mod shutdown;
mod streams;
mod supervisor;
mod terminal;
mod user;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use serde::{Deserialize, Serialize};

use crate::family;

pub use user::User;

/// Environment variable with the path of the machine's [`Launch`] file.
pub const MACHINE: &str = "LOOKSALIVE_MACHINE";
/// Environment variable with the path of `looksalive`, for programs that query their machine.
const LOOKSALIVE: &str = "LOOKSALIVE";
/// Environment variable that hands a [`Launch`] to its supervisor. It is not an argument, so that
/// `pgrep -f` and `pkill -f` find only the command itself.
const LAUNCH: &str = "LOOKSALIVE_LAUNCH";
/// The exit code of a command that could not be started, as in shells.
const NOT_STARTED: u8 = 127;

/// A command and where it runs. For each machine, a lab stores a `Launch` without a command in a
/// file, as a template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Launch {
    /// The program and its arguments. A relative program path is resolved against `directory`, or
    /// else against the lab file's directory.
    #[serde(rename = "words")]
    pub argv: Vec<String>,
    /// The working directory, as the machine sees it.
    pub directory: PathBuf,
    /// Added to the environment of the command.
    pub environment: BTreeMap<String, String>,
    /// Marker variables, which are added to the environment of the command and of its supervisor;
    /// see [`family`].
    pub marks: BTreeMap<String, String>,
    /// The user to run as, as `USER[:GROUP]`; absent: the caller.
    pub user: Option<String>,
    /// Paths that `user` can reach even if a directory above them is closed to others.
    pub reachable: Vec<PathBuf>,
    /// The PID of the process that owns the command. When that process exits, the command and all
    /// its descendants are killed.
    pub owner: u32,
    /// The machine's network namespace; absent: that of the caller.
    pub network: Option<PathBuf>,
    /// The process that holds the machine's mounts and host name; absent: those of the caller.
    pub holder: Option<u32>,
    /// The machine's cgroup, which is created when it is first needed.
    pub cgroup: Option<PathBuf>,
    /// The socket of the container in which to start the command. If absent, the supervisor starts
    /// the command itself.
    pub container: Option<PathBuf>,
    /// Everything is prepared, but the command is not started.
    pub is_dry_run: bool,
    /// The programs of resources start in `directory` too, and not in that of their resource host.
    #[serde(default)]
    pub is_directory_of_programs: bool,
    /// The command gets a terminal of its own in its container.
    #[serde(default)]
    pub has_terminal: bool,
    /// The signal that the command gets in place of SIGTERM, as in a Dockerfile's STOPSIGNAL.
    #[serde(default)]
    pub stop_signal: Option<String>,
    /// The command's descendants are killed when it ends with at least this exit code, as in a
    /// container that is restarted. If absent, they may go on as daemons.
    #[serde(default)]
    pub kills_descendants_from: Option<u8>,
}

impl Launch {
    /// Reads a machine's launch file.
    ///
    /// # Errors
    /// When the file is missing or damaged.
    pub fn read(path: &Path) -> io::Result<Self> {
        Ok(serde_json::from_slice(&fs::read(path)?)?)
    }

    /// Writes a machine's launch file.
    ///
    /// # Errors
    /// When the file cannot be written, or a path is not UTF-8.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        fs::write(path, serde_json::to_vec(self)?)
    }

    /// Returns the command that executes this launch; `ours` is the program `looksalive`. If the
    /// launch fails, it prints the reason on standard error and exits with 127. Set variables in
    /// `environment`: those set on the returned `Command` do not reach a container.
    #[must_use]
    pub fn command(&self, ours: &Path) -> Command {
        let mut command = Command::new(ours);
        // Serialising fails only for a path that is not UTF-8; the supervisor then reports the
        // empty request as an error.
        let request = serde_json::to_string(self).unwrap_or_default();
        command.arg("supervise").env(LAUNCH, request);
        command.env(family::PROGRAM, family::command_mark());
        command.env(LOOKSALIVE, ours).envs(&self.marks);
        command
    }

    /// Checks in advance that the command can be started, because after a real start only the exit
    /// code shows a failure.
    ///
    /// # Errors
    /// The command's program, directory or user is missing, or the machine has no power.
    pub fn check(&self, ours: &Path) -> io::Result<()> {
        if self.holder.is_none() && self.user.is_none() && self.container.is_none() {
            return enter::find_program(self).map(drop);
        }
        let mut dry = self.clone();
        dry.is_dry_run = true;
        let output = dry.command(ours).stdin(Stdio::null()).output()?;
        if output.status.success() {
            return Ok(());
        }
        let why = String::from_utf8_lossy(&output.stderr);
        Err(io::Error::other(why.trim_end()))
    }
}

/// Carries out the [`Launch`] that this process was started with; returns the exit code. The
/// process must have one thread.
#[must_use]
pub fn supervise() -> u8 {
    let run = || {
        let launch: Launch = serde_json::from_str(&env::var(LAUNCH).unwrap_or_default())?;
        match &launch.container {
            Some(socket) => remote::request(socket, &launch),
            None => supervisor::run(&launch),
        }
    };
    run().unwrap_or_else(|error| {
        eprintln!("cannot start the command: {error}");
        NOT_STARTED
    })
}

/// Returns a function that prefixes an error with the action that failed.
fn context<E: Into<io::Error>>(what: impl std::fmt::Display) -> impl FnOnce(E) -> io::Error {
    move |error| {
        let error = error.into();
        io::Error::new(error.kind(), format!("{what}: {error}"))
    }
}

/// Returns an exit code as shells do: 128 plus the signal number if a signal ended the process.
#[must_use]
pub fn exit_code(status: std::process::ExitStatus) -> u8 {
    use std::os::unix::process::ExitStatusExt;
    let code = status.code().or(status.signal().map(|it| 128 + it));
    code.and_then(|it| it.try_into().ok()).unwrap_or(1)
}
