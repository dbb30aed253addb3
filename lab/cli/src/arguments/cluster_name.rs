//! The ways to name a real cluster on the command line: by its subject file (the file that lists
//! its nodes and the changes allowed on it), or by its name.

use std::path::{Path, PathBuf};

use clap::Args;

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
