//! A cluster with its copy in the simulator, for those who play several things on one cluster.

use std::cell::OnceCell;

use admin_api::Snapshot;

use crate::Error;
use crate::baseline::Baseline;
use crate::subject::Subject;

/// A cluster whose copy is formed once, when it is first needed.
#[derive(Debug)]
pub struct SimulatedCluster {
    subject: Subject,
    baseline: OnceCell<Result<Baseline, Error>>,
}

impl From<Subject> for SimulatedCluster {
    fn from(subject: Subject) -> Self {
        Self {
            subject,
            baseline: OnceCell::new(),
        }
    }
}

impl SimulatedCluster {
    /// Returns the cluster that is copied.
    #[must_use]
    pub fn subject(&self) -> &Subject {
        &self.subject
    }

    /// Returns the cluster as it forms in the simulator, under the lab's names; `None` if it gets
    /// no quorum.
    #[must_use]
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.baseline().ok()?.snapshot.as_ref()
    }

    pub(crate) fn baseline(&self) -> Result<&Baseline, Error> {
        let formed = self
            .baseline
            .get_or_init(|| Baseline::form(&self.subject, &[]));
        formed.as_ref().map_err(Error::clone)
    }
}
