//! The start of a run: waits until the cluster has settled, and its clients have been served.

use std::time::Duration;

use base::Timestamp;
use lab_session::settling::Rest;

use super::Player;
use super::client_limit::CLIENT_POLL;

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
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        let now = player.now();
        if self.next_check.is_some_and(|it| it > now) {
            return false;
        }
        self.next_check = player
            .target
            .unsettled_until(Rest::Settled)
            .or_else(|| {
                player
                    .target
                    .world()?
                    .applications()?
                    .is_booting()
                    .then_some(now + CLIENT_POLL)
            })
            .or_else(|| {
                let until = *self.settled_at.get_or_insert(now) + FIRST_ANSWER_MAX;
                let unserved = player.clients.iter().filter(|it| it.awaits_first_answer());
                unserved
                    .filter(|it| now < until + it.interval())
                    .map(|_| now + CLIENT_POLL)
                    .next()
            });
        if self.next_check.is_none()
            && let Some(session) = player.target.session_mut()
        {
            session.mark_start();
            player.began = now;
        }
        self.next_check.is_none()
    }
}
