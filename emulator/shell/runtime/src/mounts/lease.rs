//! The lease that permits a mounted file system to do I/O. The cluster disk driver renews it while
//! this node holds the disk, so that a node which was frozen cannot write after another has taken
//! the disk. Commands wait while the lease has run out, and fail once it is revoked.

use std::sync::Arc;
use std::time::Duration;

use base::DiskId;
use scsi::{Command, Outcome};
use shares::Execute;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::disks::Ways;

/// The delay before a command is retried after its path was lost.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The time until which commands may be sent; `None` once the lease is revoked, which is final.
#[derive(Clone, Debug)]
pub(super) struct Lease(Arc<watch::Sender<Option<Instant>>>);

impl Lease {
    /// Creates a lease that must be renewed before any command is sent.
    pub(super) fn expired() -> Self {
        Self(Arc::new(watch::Sender::new(Some(Instant::now()))))
    }

    pub(super) fn renew(&self, until: Instant) {
        self.0.send_modify(|lease| *lease = lease.map(|_| until));
    }

    pub(super) fn is_valid(&self) -> bool {
        self.0.borrow().is_some_and(|until| Instant::now() < until)
    }

    /// Revokes the lease, which fails all pending and future commands.
    pub(super) fn revoke(&self) {
        self.0.send_replace(None);
    }

    /// Returns a function that sends commands through the node's session while the lease is valid.
    pub(super) fn guard(&self, ways: Ways, disk: DiskId) -> Execute {
        let lease = self.clone();
        Arc::new(move |command| {
            let lease = lease.clone();
            let ways = ways.clone();
            Box::pin(async move {
                tokio::select! {
                    biased;
                    () = lease.wait_for(|it| it.is_none()) => Outcome::ReservationConflict,
                    outcome = lease.execute(&ways, disk, command) => outcome,
                }
            })
        })
    }

    /// Executes a command, retrying after a lost path: the cluster decides whether the disk is
    /// lost.
    async fn execute(&self, ways: &Ways, disk: DiskId, command: Command) -> Outcome {
        loop {
            self.wait_for(|it| it.is_some_and(|until| Instant::now() < until))
                .await;
            match ways.execute(disk, Some(command.clone())).await {
                // The lease has run out if another node had the time to take the disk.
                Outcome::PathRestored => {}
                Outcome::PathLost => sleep(RETRY_AFTER).await,
                Outcome::ReservationConflict => {
                    self.revoke();
                    return Outcome::ReservationConflict;
                }
                outcome => return outcome,
            }
        }
    }

    async fn wait_for(&self, condition: impl FnMut(&Option<Instant>) -> bool) {
        // The wait fails only if the channel has no sender, and `self` is a sender.
        let _met = self.0.subscribe().wait_for(condition).await.is_ok();
    }
}
