//! The start of a run: waits until the cluster has settled, and its clients have been served.

use std::time::Duration;

use base::Timestamp;
use lab_session::settling::Rest;

use super::testbed::{CLIENT_POLL, Testbed};

/// How long a settled cluster gets to serve its clients. A client that is never served makes the
/// run inconclusive.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(120);

/// The wait before the first step.
#[derive(Debug, Default)]
pub(super) struct Starting {
    pub(super) next_check: Option<Timestamp>,
    settled_at: Option<Timestamp>,
}

impl Starting {
    /// Returns whether the first step can begin.
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>) -> bool {
        let now = testbed.now();
        if self.next_check.is_some_and(|it| it > now) {
            return false;
        }
        self.next_check = testbed
            .target
            .unsettled_until(Rest::Settled)
            .or_else(|| {
                testbed
                    .target
                    .world()?
                    .applications()?
                    .is_booting()
                    .then_some(now + CLIENT_POLL)
            })
            .or_else(|| {
                let until = *self.settled_at.get_or_insert(now) + FIRST_ANSWER_MAX;
                let unserved = testbed.clients.iter().filter(|it| it.awaits_first_answer());
                unserved
                    .filter(|it| now < until + it.interval())
                    .map(|_| now + CLIENT_POLL)
                    .next()
            });

        self.next_check.is_none()
    }
}
