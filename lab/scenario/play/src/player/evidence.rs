//! Steps that the scenario does not wait for, but that pass only on later evidence: that a fault
//! has hit its targets, or that a client's outage has ended in time.

use std::time::Duration;

use base::Timestamp;
use file::model::{Claim, Expectation};

use super::Player;
use super::facts::check_pause;
use crate::machines::SHUTDOWN_TIMEOUT;
use crate::report::{Target, Verdict};
use crate::session::Injection;
use crate::workload::Record;

/// The longest wait for evidence after the scenario; a machine may take that long to shut down.
const CLOSING_MAX: Duration = SHUTDOWN_TIMEOUT.saturating_add(Duration::from_secs(10));
/// The interval at which clients are polled, because the backend does not report their replies as a
/// change of the lab.
pub(super) const CLIENT_POLL: Duration = Duration::from_millis(100);

/// The evidence that a row of the report still needs.
#[derive(Debug)]
pub(super) enum Awaited {
    Targets(Injection),
    /// An answer to the client with the index `client`, which must come after `since` and before
    /// that client's outage exceeds `at_most`.
    Answer {
        client: usize,
        since: Timestamp,
        at_most: Duration,
        /// The time of a fault that the cluster has not detected yet. An outage from that fault may
        /// still begin, until the cluster has settled or the next fault comes.
        undetected: Option<Timestamp>,
    },
}

impl Player<'_> {
    /// Passes the row of an injected fault provisionally, until its targets are confirmed as hit.
    pub(super) fn await_targets(&mut self, row: usize, injection: Injection) {
        self.decide(row, Verdict::Passed, None);
        if injection.is_decided() {
            return self.list_targets(row, Verdict::Inconclusive, &injection);
        }
        self.awaited.push((row, Awaited::Targets(injection)));
    }

    /// Writes the targets of a fault (the objects that it should hit) into the fault's row. The row
    /// gets `verdict` if a target was not hit.
    pub(super) fn list_targets(&mut self, row: usize, verdict: Verdict, injection: &Injection) {
        let targets = injection.targets();
        if let Some(misses) = Target::misses(&targets) {
            self.decide(row, verdict, Some(misses));
        }
        if let Some(row) = self.rows.get_mut(row) {
            row.targets = targets;
        }
    }

    /// Keeps checking a passed expectation that limits a client's outages. If the client has had no
    /// answer since the latest fault, or has none now, its current outage counts too, however late
    /// it ends. So does an outage that a fault will cause once the cluster detects it.
    pub(super) fn await_answer(&mut self, row: usize, expectation: &Expectation) {
        let Claim::Workload {
            name,
            pause_max: Some(at_most),
            ..
        } = &expectation.claim
        else {
            return;
        };
        let (fault_at, reaction) = (self.target.mark().at, self.target.reaction());
        let undetected = reaction
            .is_some_and(|it| it.is_undetected)
            .then_some(fault_at);
        let is_early = undetected.is_some() && expectation.timing.within.is_some();
        if !self.target.lab().needs_measurements && !is_early {
            return;
        }
        let waits = |it: &Record| {
            let is_open = !it.runs_commands() && !it.is_answered_after(fault_at);
            it.name() == name && (is_open || undetected.is_some())
        };
        let awaited = self
            .clients
            .iter()
            .position(waits)
            .map(|client| Awaited::Answer {
                client,
                since: self.now(),
                at_most: *at_most,
                undetected,
            });
        self.awaited.extend(awaited.map(|it| (row, it)));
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
        let interval = |(_, it): &(usize, Awaited)| match it {
            Awaited::Targets(_) => Some(lateness).filter(|it| !it.is_zero()),
            Awaited::Answer { .. } => Some(CLIENT_POLL),
        };
        let soonest = self.awaited.iter().filter_map(interval).min();
        soonest.map(|it| self.now() + it)
    }

    /// Returns whether a client's outage may still begin.
    pub(super) fn expects_outage(&self) -> bool {
        let mut all = self.awaited.iter();
        all.any(|(_, it)| {
            matches!(
                it,
                Awaited::Answer {
                    undetected: Some(_),
                    ..
                }
            )
        })
    }

    /// Returns whether the wait for evidence is over, for a scenario that ended at `ended`.
    pub(super) fn has_evidence(&mut self, ended: Timestamp) -> bool {
        self.collect_evidence();
        self.awaited.is_empty() || self.now() >= ended + CLOSING_MAX
    }

    /// Marks the rows that still lack their evidence as inconclusive, at the end of the run.
    pub(super) fn give_up_evidence(&mut self) {
        for (row, awaited) in std::mem::take(&mut self.awaited) {
            match awaited {
                Awaited::Targets(it) => self.list_targets(row, Verdict::Inconclusive, &it),
                Awaited::Answer { .. } => {
                    let why = "its outage had not ended when the run did".to_owned();
                    self.decide(row, Verdict::Inconclusive, Some(why));
                }
            }
        }
    }

    fn collect(&mut self, row: usize, awaited: &mut Awaited) -> bool {
        match awaited {
            Awaited::Targets(injection) => {
                if let Some(world) = self.target.world() {
                    injection.check(world);
                }
                let is_decided = injection.is_decided();
                if is_decided {
                    self.list_targets(row, Verdict::Inconclusive, injection);
                }
                is_decided
            }
            Awaited::Answer {
                client,
                since,
                at_most,
                undetected,
            } => {
                undetected
                    .take_if(|at| *at != self.target.mark().at || self.target.reaction().is_none());
                let client = &self.clients[*client];
                let Err(found) = check_pause(
                    client,
                    Timestamp::ZERO..Timestamp::NEVER,
                    Duration::ZERO,
                    Some(*at_most),
                ) else {
                    return undetected.is_none() && client.is_answered_after(*since);
                };
                self.decide(row, Verdict::Failed, Some(found));
                true
            }
        }
    }
}
