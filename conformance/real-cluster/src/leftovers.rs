//! The changes that a killed run has left on a real cluster, for `looksalive gc`.

mod watch;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lab_file::{May, RealCluster};

use crate::environment::Environment;
use crate::factory;
use crate::undo::{Guarded, Rollback, roll_back};
use watch::Watch;

/// How long services have to come back after a rollback.
const RETURN_MAX: Duration = Duration::from_secs(60);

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
        let mut preview = self.0.preview()?;
        if self.is_of_failover_test()? {
            preview.services = Some(Watch::new(&mut self.0)?.services(Duration::ZERO));
        }
        Ok(preview)
    }

    /// Rolls the changes back.
    ///
    /// # Errors
    /// The ledger cannot be read, or another operator is running a failover test.
    pub fn take_back(mut self) -> Result<Rollback, String> {
        if !self.is_of_failover_test()? {
            return Ok(roll_back(&mut self.0));
        }
        self.0.cluster.look_past_silent_nodes();
        self.0.cluster.lock()?;
        let mut watch = Watch::new(&mut self.0)?;
        let mut rollback = roll_back(&mut watch);
        // Nothing is going to start a role that somebody has stopped.
        let waits = rollback.left_alone.is_empty() && rollback.incomplete.is_none();
        rollback.services = Some(watch.services(if waits { RETURN_MAX } else { Duration::ZERO }));
        self.0.cluster.unlock();
        Ok(rollback)
    }

    fn is_of_failover_test(&self) -> Result<bool, String> {
        let owed = self.0.owed()?;
        Ok(owed.iter().any(|it| it.needs() == May::DisturbRoles))
    }
}
