//! The commands for running labs of any backend. They work on any system, with the feature `suite`.

pub(crate) mod cluster;
pub(crate) mod down;
mod events;
mod expect;
pub(crate) mod fault;
pub(crate) mod last_report;
pub(crate) mod live;
pub(crate) mod machine_table;
pub(crate) mod owner;
mod page_rights;
pub(crate) mod preview;
pub(crate) mod pwsh;
pub(crate) mod requests;
pub(crate) mod show;
mod simulated;
pub(crate) mod source;
pub(crate) mod ticket;
pub(crate) mod up;

use clap::Subcommand;

use crate::terminal::exit::Exit;

pub(crate) use show::inspect;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Up(up::Up),
    Ps(show::Ps),
    Events(events::Events),
    Cluster(cluster::Cluster),
    Pwsh(pwsh::Pwsh),
    Fault(fault::Fault),
    Heal(fault::Heal),
    Expect(expect::Expect),
    Down(down::Down),
}

impl Command {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        crate::real::allow_many_files();
        match self {
            Self::Up(command) => command.run(),
            Self::Ps(command) => command.run(),
            Self::Events(command) => command.run(),
            Self::Cluster(command) => command.run(),
            Self::Pwsh(command) => command.run(),
            Self::Fault(command) => command.run(),
            Self::Heal(command) => command.run(),
            Self::Expect(command) => command.run(),
            Self::Down(command) => command.run(),
        }
    }
}
