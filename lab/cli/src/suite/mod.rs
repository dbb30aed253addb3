//! The commands of the feature `suite`, which work on any system: the conformance suite, real
//! clusters, `explain`, `merge`, and the JavaScript engine of `run --svg`.
//!
//! `missing::suite` replaces this module when the feature is off.

pub(crate) mod conformance;
mod discovery;
mod explain;
pub(crate) mod failover;
mod gc;
mod maintenance;
pub(crate) mod merge;
pub(crate) mod subject;
pub(crate) mod svg;

use clap::Subcommand;

use crate::terminal::exit::Exit;

/// Rolls back what this process has done to real clusters.
pub(crate) fn roll_back() {
    failover::interrupt();
    real_cluster::take_all_back();
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Conformance(conformance::Conformance),
    Merge(merge::Merge),
    Explain(explain::Explain),
    Inspect(maintenance::Inspect),
    Doctor(maintenance::Doctor),
    Gc(maintenance::Gc),
}

impl Command {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        crate::real::allow_many_files();
        match self {
            Self::Conformance(command) => command.run(),
            Self::Merge(command) => command.run(),
            Self::Explain(command) => command.run(),
            Self::Inspect(command) => command.run(),
            Self::Doctor(command) => command.run(),
            Self::Gc(command) => command.run(),
        }
    }

    /// Returns whether the command needs the program's Ctrl-C handler, which cleans up and exits.
    /// The other commands handle Ctrl-C themselves or have nothing to clean up.
    pub(crate) fn ends_on_interrupt(&self) -> bool {
        matches!(self, Self::Conformance(command) if command.ends_on_interrupt())
    }
}
