//! Compares what a run says about the services and their clients with the ground truth.

use std::time::Duration;

use base::Timestamp;
use lab_player::RoleOutage;
use lab_report::report::WorkloadSeen;
use real_cluster::Services;

use crate::search::DETECTION;
use crate::seconds;
use crate::surprise::Surprise;
use crate::trial::Outcome;

/// The error that the start and the end of a recorded outage may have.
const TOLERANCE: Duration = seconds(2);

impl Outcome {
    fn clients(&self) -> &[WorkloadSeen] {
        match &self.record {
            Some(Ok(record)) => &record.workloads,
            _ => &[],
        }
    }

    pub(crate) fn has_client(&self, role: &str) -> bool {
        self.clients()
            .iter()
            .any(|it| it.name == role && it.answered)
    }

    /// Each outage of a client lies in one of the record, and each of those is that long.
    pub(crate) fn records_all_outages(&self) -> bool {
        let end = self.truth.polled_until;
        self.clients()
            .iter()
            .filter(|it| it.answered)
            .all(|client| {
                let recorded = Vec::from_iter(client.outages.iter().map(|it| {
                    let from = self.began_at + it.at.duration();
                    (from, end.min(from + it.took.duration()))
                }));
                let own = self
                    .truth
                    .silences
                    .iter()
                    .filter(|it| it.role == client.name);
                let real = Vec::from_iter(
                    own.map(|it| (it.period.from, it.period.to.unwrap_or(end).min(end))),
                );
                let is_near =
                    |one: Timestamp, other| one.since(other).max(other.since(one)) <= TOLERANCE;
                // Before its first answer a client has no outage.
                let mut long = real
                    .iter()
                    .filter(|it| it.0 > self.began_at + TOLERANCE && it.1.since(it.0) > TOLERANCE);
                long.all(|(from, to)| {
                    recorded.iter().any(|it| {
                        it.0 <= *from + TOLERANCE
                            && *to <= it.1 + TOLERANCE
                            && real.iter().any(|real| is_near(real.0, it.0))
                            && real.iter().any(|real| is_near(real.1, it.1))
                    })
                })
            })
    }

    /// The last line names what is down, and is UNKNOWN only while contact is lost.
    pub(crate) fn ends_with_the_truth(&self) -> bool {
        let end = self.truth.polled_until;
        // A cluster takes its time to notice the loss of a node, and then no poll shows that.
        let has_lost_node = self
            .surprises()
            .any(|it| matches!(it, Surprise::NodeFails(_)));
        let is_slow = self
            .surprises()
            .any(|it| matches!(it, Surprise::SlowContact(_)));
        let age = if has_lost_node {
            DETECTION
        } else {
            TOLERANCE * if is_slow { 5 } else { 1 }
        };
        let silences = self
            .truth
            .silences
            .iter()
            .filter(|it| self.has_client(&it.role));
        let all = Vec::from_iter(self.truth.outages.iter().chain(silences));
        let to = |it: &RoleOutage| it.period.to.unwrap_or(Timestamp::NEVER);
        // Without a client the line claims only what the cluster says, as of a guest that boots.
        let is_claimed = |role: &String| {
            self.has_client(role) || !self.truth.last_states[role].starts_with("Online")
        };
        let is_down = |it: &&&RoleOutage| it.period.from + age < end && to(it) > end;
        let mut down = all.iter().filter(is_down).filter(|it| is_claimed(&it.role));
        match self.services() {
            // A run that was refused, or a `gc` without a ledger.
            None => !matches!(self.record, Some(Ok(_))),
            Some(Services::Answer { .. }) => down.next().is_none(),
            Some(Services::Down { names, .. }) => {
                let was_down = |name: &String| {
                    all.iter().any(|it| {
                        it.role == *name && it.period.from <= end + age && to(it) + age >= end
                    })
                };
                names.iter().all(was_down) && down.all(|it| names.contains(&it.role))
            }
            Some(Services::Unknown { .. }) => {
                self.truth.surprises.iter().any(|(at, it)| match it {
                    Surprise::LostContact { time, .. } | Surprise::SlowContact(time) => {
                        *at + *time + DETECTION > end
                    }
                    _ => matches!(it, Surprise::NodeFails(_)),
                })
            }
        }
    }
}
