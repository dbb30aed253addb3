//! `looksalive supervise`: runs a command as a process of a machine, or holds a machine's mounts.

use clap::Args;
use rhs::launch;

use crate::terminal::exit::Exit;

/// Internal: runs a command on a machine of a lab
#[derive(Debug, Args)]
#[command(hide = true)]
pub(crate) struct Supervise {
    /// Hold the mounts of a machine instead
    #[arg(long)]
    hold: bool,
    /// Only test whether this file exists, as the health check of a container
    #[arg(long, value_name = "PATH")]
    exists: Option<std::path::PathBuf>,
}

impl Supervise {
    pub(crate) fn run(self) -> Exit {
        if let Some(path) = self.exists {
            return Exit::Of((!path.exists()).into());
        }
        if !self.hold {
            return Exit::Of(launch::supervise());
        }
        let held = launch::mounts::hold().inspect_err(|error| eprintln!("{error}"));
        held.map_or(Exit::NotBuilt, |()| Exit::Good)
    }
}
