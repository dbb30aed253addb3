//! The changes that a killed run has left on a real cluster, for `looksalive gc`.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use file::{May, RealCluster};

use crate::environment::Environment;
use crate::factory;
use crate::undo::{Guarded, Rollback};

/// The ledger of a cluster, locked against other runs.
#[derive(Debug)]
pub struct Leftovers(Guarded);

impl Leftovers {
    /// Opens the ledger of a cluster, without contacting that.
    ///
    /// # Errors
    /// Another run is using the cluster.
    pub fn open(file: &RealCluster, progress: fn(&str)) -> Result<Self, String> {
        factory::guard(file, progress)
            .map(Self)
            .map_err(|why| why.to_string())
    }

    /// Opens the ledger in `folder` for a cluster in any environment.
    ///
    /// # Errors
    /// As for [`Self::open`].
    pub fn within(
        file: &RealCluster,
        environment: Arc<dyn Environment>,
        folder: &Path,
    ) -> Result<Self, String> {
        Guarded::within(file, environment, folder).map(Self)
    }

    /// Returns the time since the ledger was last written; `None` if there is none.
    #[must_use]
    pub fn age(&self) -> Option<Duration> {
        let written = self.0.journal.path.metadata().ok()?.modified().ok()?;
        Some(written.elapsed().unwrap_or_default())
    }

    /// Returns what [`Self::take_back`] would do, and changes nothing.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn preview(&mut self) -> Result<Rollback, String> {
        self.0.preview()
    }

    /// Rolls the changes back.
    ///
    /// # Errors
    /// Another operator is running a failover test, or the rollback is incomplete.
    pub fn take_back(mut self) -> Result<Rollback, String> {
        if self
            .0
            .owed()?
            .iter()
            .any(|it| it.needs() == May::DisturbRoles)
        {
            self.0.cluster.look_past_silent_nodes();
            self.0.cluster.lock()?;
        }
        let rollback = self.0.take_back();
        self.0.cluster.unlock();
        rollback
    }
}
