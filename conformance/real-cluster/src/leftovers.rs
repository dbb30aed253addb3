//! The changes that a killed run has left on a real cluster, for `looksalive gc`.

mod watch;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lab_file::{May, RealCluster};

use crate::environment::Environment;
use crate::journal::Journal;
use crate::undo::{Guarded, Rollback, roll_back};
use watch::Watch;

/// How long services have to come back after a rollback.
const RETURN_MAX: Duration = Duration::from_secs(60);

/// The ledgers of a cluster, locked against other runs.
#[derive(Debug)]
pub struct Leftovers {
    guarded: Guarded,
}

impl Leftovers {
    /// Opens the ledgers of a cluster. It is contacted only if there may be one.
    ///
    /// # Errors
    /// Another run is using the cluster.
    pub fn open(file: &RealCluster, progress: fn(&str)) -> Result<Self, String> {
        Guarded::open(file, progress).map(|guarded| Self { guarded })
    }

    /// Opens the ledgers below `root` for a cluster in any environment.
    ///
    /// # Errors
    /// As for [`Self::open`].
    pub fn within(
        file: &RealCluster,
        environment: Arc<dyn Environment>,
        root: &Path,
    ) -> Result<Self, String> {
        Guarded::within(file, environment, root).map(|guarded| Self { guarded })
    }

    /// Returns the time since a ledger was last written; `None` if there is none.
    #[must_use]
    pub fn age(&self) -> Option<Duration> {
        self.guarded.journal.age()
    }

    /// Returns a sentence for each reason why changes may stand even after a complete rollback: a
    /// ledger has lost entries, or a further one may be of this cluster.
    #[must_use]
    pub fn doubts(&self) -> Vec<String> {
        let losses = self.guarded.journals().filter_map(Journal::loss);
        losses.chain(self.guarded.doubts.clone()).collect()
    }

    /// Returns what [`Self::take_back`] would do, and changes nothing.
    ///
    /// # Errors
    /// A ledger cannot be read.
    pub fn preview(&mut self) -> Result<Rollback, String> {
        let mut all = Rollback::default();
        for _ in 0..self.guarded.journals().count() {
            let mut preview = self.guarded.preview()?;
            if self.is_of_failover_test()? {
                preview.services = Some(Watch::new(&mut self.guarded)?.services(Duration::ZERO));
            }
            all.append(preview);
            self.guarded.turn_to_next_ledger();
        }
        Ok(all)
    }

    /// Rolls the changes back. The oldest ledger comes last, because it has the first states.
    ///
    /// # Errors
    /// A ledger cannot be read, or another operator is running a failover test.
    pub fn take_back(mut self) -> Result<Rollback, String> {
        let mut all = Rollback::default();
        for _ in 0..self.guarded.journals().count() {
            all.append(self.take_one_back()?);
            if all.incomplete.is_some() {
                break;
            }
            self.guarded.turn_to_next_ledger();
        }
        Ok(all)
    }

    fn take_one_back(&mut self) -> Result<Rollback, String> {
        if !self.is_of_failover_test()? {
            return Ok(roll_back(&mut self.guarded));
        }
        self.guarded.cluster.look_past_silent_nodes();
        self.guarded.cluster.lock()?;
        let mut watch = Watch::new(&mut self.guarded)?;
        let mut rollback = roll_back(&mut watch);
        // Nothing is going to start a role that somebody has stopped.
        let waits = rollback.left_alone.is_empty() && rollback.incomplete.is_none();
        rollback.services = Some(watch.services(if waits { RETURN_MAX } else { Duration::ZERO }));
        self.guarded.cluster.unlock();
        Ok(rollback)
    }

    fn is_of_failover_test(&self) -> Result<bool, String> {
        let owed = self.guarded.owed()?;
        Ok(owed.iter().any(|it| it.needs() == May::DisturbRoles))
    }
}
