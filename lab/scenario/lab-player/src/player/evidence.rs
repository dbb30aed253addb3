//! Faults that the scenario does not wait for, but that pass only on later evidence that they have
//! hit their targets.

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::FaultTarget;
use lab_backend::machines::SHUTDOWN_TIMEOUT;
use lab_report::report::Verdict;
use lab_session::session::Injection;

use super::Player;

/// The longest wait for evidence after the scenario; a machine may take that long to shut down.
const CLOSING_MAX: Duration = SHUTDOWN_TIMEOUT.saturating_add(Duration::from_secs(10));

impl Player<'_> {
    /// Passes the row of an injected fault provisionally, until its targets are confirmed as hit.
    pub(super) fn await_targets(&mut self, row: usize, injection: Injection) {
        self.decide(row, Verdict::Passed, None);
        if injection.is_decided() {
            return self.list_targets(row, Verdict::Inconclusive, &injection);
        }
        self.awaited.push((row, injection));
    }

    /// Writes the targets of a fault (the objects that it should hit) into the fault's row. The row
    /// gets `verdict` if a target was not hit.
    pub(super) fn list_targets(&mut self, row: usize, verdict: Verdict, injection: &Injection) {
        let targets = injection.targets();
        if let Some(misses) = FaultTarget::misses(&targets) {
            self.decide(row, verdict, Some(misses));
        }
        if let Some(row) = self.rows.get_mut(row) {
            row.targets = targets;
        }
    }

    /// Decides the rows whose evidence has come.
    pub(super) fn collect_evidence(&mut self) {
        let mut awaited = std::mem::take(&mut self.awaited);
        awaited.retain_mut(|(row, it)| !self.collect(*row, it));
        self.awaited = awaited;
    }

    /// Returns when evidence has to be polled even if nothing changes.
    pub(super) fn evidence_deadline(&self) -> Option<Timestamp> {
        let lateness = self.target.lateness();
        (!self.awaited.is_empty() && !lateness.is_zero()).then(|| self.now() + lateness)
    }

    /// Returns whether the wait for evidence is over, for a scenario that ended at `ended`.
    pub(super) fn has_evidence(&mut self, ended: Timestamp) -> bool {
        self.collect_evidence();
        self.awaited.is_empty() || self.now() >= ended + CLOSING_MAX
    }

    /// Marks the rows that still lack their evidence as inconclusive, at the end of the run.
    pub(super) fn give_up_evidence(&mut self) {
        for (row, injection) in std::mem::take(&mut self.awaited) {
            self.list_targets(row, Verdict::Inconclusive, &injection);
        }
    }

    fn collect(&mut self, row: usize, injection: &mut Injection) -> bool {
        if let Some(world) = self.target.world() {
            injection.check(world);
        }
        let is_decided = injection.is_decided();
        if is_decided {
            self.list_targets(row, Verdict::Inconclusive, injection);
        }
        is_decided
    }
}
