//! Finds the nodes of a real cluster that the command line names: in its subject file, or by asking
//! one of its computers.

use anyhow::{Context, anyhow};
use lab_file::{May, RealCluster};
use remote_sessions::Requirement;

use crate::arguments::cluster_name::ClusterName;
use crate::terminal::output;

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
