//! The ways to name a real cluster on the command line: by its subject file (the file that lists
//! its nodes and the changes allowed on it), or by its name.

use std::path::{Path, PathBuf};

#[cfg(feature = "suite")]
use anyhow::{Context, anyhow};
use clap::Args;
#[cfg(feature = "suite")]
use lab_file::{May, RealCluster};
#[cfg(feature = "suite")]
use remote_sessions::Requirement;

#[cfg(feature = "suite")]
use crate::terminal::output;

/// A real cluster as the user has named it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ClusterName {
    /// The path of its subject file.
    File(PathBuf),
    /// The name of the cluster or of one node. That computer is asked for the list of nodes.
    Computer(String),
    /// The cluster that this machine is a node of.
    ThisNode,
}

impl ClusterName {
    /// Interprets the value of `--subject`. On Windows `local` is the cluster of this node.
    pub(crate) fn of_subject(subject: &Path) -> Self {
        match platform::IS_WINDOWS && subject.as_os_str() == "local" {
            true => Self::ThisNode,
            false => Self::File(subject.to_owned()),
        }
    }
}

#[cfg(feature = "suite")]
impl ClusterName {
    /// Returns the cluster of a command that names none: on Windows, that of this node.
    pub(crate) fn by_default() -> Option<Self> {
        platform::IS_WINDOWS.then_some(Self::ThisNode)
    }

    /// Returns the computer that is asked for the nodes; `None` if a file lists them.
    pub(crate) fn computer(&self) -> Option<&str> {
        match self {
            Self::ThisNode => Some(remote_sessions::THIS_NODE),
            Self::Computer(name) => Some(name),
            Self::File(_) => None,
        }
    }

    /// Returns the cluster; `None` if its subject file has mistakes, which are printed.
    pub(crate) fn find(&self) -> anyhow::Result<Option<RealCluster>> {
        let found = self.locate()?;
        found.map_err(|it| anyhow!(it.complaint().unwrap_or_default()))
    }

    /// Finds the cluster like [`Self::find`], but returns a failure to discover its nodes as a
    /// [`Requirement`] instead of an error.
    pub(crate) fn locate(&self) -> anyhow::Result<Result<Option<RealCluster>, Requirement>> {
        let computer = match self {
            Self::ThisNode => remote_sessions::THIS_NODE,
            Self::Computer(name) => name,
            Self::File(path) => {
                let because = || format!("cannot read {}", path.display());
                output::files::protect(path);
                let (checked, cluster) = lab_file::real_cluster(path).with_context(because)?;
                output::diagnostics(&checked);
                return Ok(Ok(cluster));
            }
        };
        // Allow only that the conformance suite creates groups of its own; a run asks the user
        // before doing so. Any other permission needs a subject file.
        let may = vec![May::OwnGroups];
        Ok(remote_sessions::discover(computer).map(|it| Some(RealCluster { may, ..it })))
    }
}

/// The flags that name a real cluster.
#[derive(Debug, Default, Args)]
#[group(id = "real_cluster", multiple = false)]
pub(crate) struct ClusterFlags {
    /// The real cluster of this subject file; on Windows, `local` is the cluster of this node
    #[arg(long, value_name = "FILE")]
    subject: Option<PathBuf>,
    /// The Windows cluster of this name, by PowerShell remoting with your own log-on
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
}

impl ClusterFlags {
    pub(crate) fn name(&self) -> Option<ClusterName> {
        let subject = self.subject.as_deref().map(ClusterName::of_subject);
        subject.or(self.cluster.clone().map(ClusterName::Computer))
    }
}
