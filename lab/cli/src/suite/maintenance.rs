//! `looksalive inspect`, `doctor` and `gc`: for a real cluster if one is named, and otherwise for
//! the labs of this machine. Windows runs no such labs, so there the default is the cluster that
//! this machine is a node of.

use std::path::PathBuf;

use clap::Args;

use super::{gc, subject};
use crate::analysis::contact::Contact;
use crate::arguments::backend::Backend;
use crate::arguments::cluster_name::{ClusterFlags, ClusterName};
use crate::real;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;

/// Show the nodes, roles, disks and faults of a running lab, or which cases apply to a real cluster
#[derive(Debug, Args)]
pub(crate) struct Inspect {
    /// The lab; optional if only one lab is running
    #[arg(conflicts_with = "real_cluster")]
    lab: Option<String>,
    #[command(flatten)]
    cluster: ClusterFlags,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// Check what a backend or a real cluster needs, and say how to fix what is missing
#[derive(Debug, Args)]
pub(crate) struct Doctor {
    /// Only this backend, and fail when it lacks something
    #[arg(long, value_enum, conflicts_with = "real_cluster")]
    backend: Option<Backend>,
    #[command(flatten)]
    cluster: ClusterFlags,
    /// Write a zip with the listing, the requests and the replies into this folder, for a bug
    /// report
    #[arg(long, value_name = "DIR")]
    #[arg(conflicts_with = "backend")]
    report: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// Remove what killed labs have left behind, or roll back a killed run on a real cluster
#[derive(Debug, Args)]
pub(crate) struct Gc {
    #[command(flatten)]
    cluster: ClusterFlags,
    /// Change nothing; show what would be rolled back on the real cluster
    #[arg(long, requires = "real_cluster")]
    dry_run: bool,
    /// Do not ask before a real cluster is rolled back
    #[arg(long, short)]
    yes: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl Inspect {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let default = ClusterName::by_default().filter(|_| self.lab.is_none());
        match self.cluster.name().or(default) {
            Some(name) => subject::with(&name, |it| subject::show(it, None, self.format)),
            None => crate::running::inspect(self.lab.as_deref(), self.format),
        }
    }
}

impl Doctor {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let default = ClusterName::by_default().filter(|_| self.backend.is_none());
        let Some(name) = self.cluster.name().or(default) else {
            if self.report.is_some() {
                crate::terminal::output::error(
                    "--report is for a real cluster: name it with --subject or --cluster",
                );
                return Ok(Exit::Usage);
            }
            return real::doctor(self.backend, self.format);
        };
        Contact::during("doctor", self.report.as_deref(), |it| {
            subject::doctor(&name, self.format, it)
        })
    }
}

impl Gc {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.cluster.name().or(ClusterName::by_default()) {
            Some(name) => {
                subject::with(&name, |it| gc::run(it, self.format, self.dry_run, self.yes))
            }
            None => real::gc(self.format, gc::name_ledgers()?),
        }
    }
}
