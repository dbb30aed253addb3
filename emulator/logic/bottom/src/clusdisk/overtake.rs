//! Keeps checking the reservation of a disk whose reads and writes are stuck.
//!
//! The driver otherwise has one command in flight. Its owner would then neither defend such a disk
//! nor notice that another node has taken it.

use std::time::Duration;

use base::Timestamp;
use scsi::Outcome;

use super::Request;
use super::disk::{Disk, Phase};

/// How long a check waits for a read or write. A command that is merely slow times out after 5 s.
const WAIT_MAX: Duration = Duration::from_secs(6);

impl Disk {
    /// Returns when the due check is sent without waiting for the read or write in flight.
    pub(super) fn overtake_at(&self) -> Option<Timestamp> {
        let is_work = self.flight.as_ref().is_some_and(|it| it.purpose.is_work());
        (is_work && self.phase == Phase::Held).then(|| self.defend_at + WAIT_MAX)
    }

    /// Returns whether the release of the disk waits for a read or write. The disk is not defended
    /// meanwhile, so that its next owner can take it.
    pub(super) fn has_stuck_release(&self) -> bool {
        let is_working = self.overtaken.is_some() || self.overtake_at().is_some();
        is_working && self.waiting.contains(&Request::Release)
    }

    /// Handles the result of the oldest command in flight.
    pub(super) fn oldest_done(&mut self, now: Timestamp, outcome: Outcome) {
        match self.overtaken.take() {
            Some(work) if self.flight.is_some() => self.deferred = Some((work, outcome)),
            Some(work) => {
                self.flight = Some(work);
                self.done(now, outcome);
            }
            None => self.done(now, outcome),
        }
    }
}
