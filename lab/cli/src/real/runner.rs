//! `looksalive runner`: runs shell commands on a machine, started by a lab.

use clap::Args;

use crate::exit::Exit;

/// Internal: runs the commands of `exec` steps and workloads on a machine
#[derive(Debug, Args)]
#[command(hide = true)]
pub(crate) struct Runner {}

impl Runner {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        lab::run_commands()?;
        Ok(Exit::Good)
    }
}
