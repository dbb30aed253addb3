//! A client of the lab daemon that waits for a snapshot of the cluster's state, alone or with the
//! outcome of the client's operation. The snapshot is obtained by asking the cluster's members.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin_api::{Refusal, Response, Snapshot};
use base::Timestamp;
use lab_backend::Backend;
use lab_session::Session;
use lab_session::session::Inquiry;

use super::respond;
use crate::regroup::{REGROUP_MAX, is_regrouping};

/// How long to wait for the replies of all members. After that one reply suffices, because any of
/// the other members may have just died.
const OTHERS_MAX: Duration = Duration::from_millis(500);
/// The timeout for the first member's reply, after which the request is sent again.
const FIRST_MAX: Duration = Duration::from_secs(2);
/// The delay between two attempts.
const LOOK_EVERY: Duration = Duration::from_millis(25);
/// How long to keep trying while there is no member to ask, as while a cluster forms.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// A client's pending request for a snapshot of the cluster.
#[derive(Debug)]
pub(super) struct Watch {
    /// For a client that awaited an operation: whether it ended in time, and its failure, if any.
    outcome: Option<(bool, Option<Refusal>)>,
    answers: Sender<Response>,
    /// The unanswered requests for the members to describe the cluster, and when they were sent.
    asked: Option<(Inquiry, Timestamp)>,
    since: Timestamp,
    /// The earliest time of the next attempt.
    from: Timestamp,
    until: Timestamp,
}

impl Watch {
    /// Creates a request for the current snapshot.
    pub(super) fn now(at: Timestamp, answers: Sender<Response>) -> Self {
        Self {
            outcome: None,
            answers,
            asked: None,
            since: at,
            from: at,
            until: at + REGROUP_MAX,
        }
    }

    /// Creates the request of a client whose wait for an operation is over.
    pub(super) fn after(
        settled: bool,
        failure: Option<Refusal>,
        at: Timestamp,
        answers: Sender<Response>,
    ) -> Self {
        Self {
            outcome: Some((settled, failure)),
            ..Self::now(at, answers)
        }
    }

    /// Returns the time at which [`Self::serve`] must be called again even if nothing changes.
    pub(super) fn due(&self, now: Timestamp) -> Timestamp {
        let next = match &self.asked {
            Some((_, at)) if now < *at + OTHERS_MAX => *at + OTHERS_MAX,
            Some((_, at)) => *at + FIRST_MAX,
            None => self.from,
        };
        next.min(self.until)
    }

    /// Asks the members, collects their replies and responds to the client; returns whether the
    /// client has been answered.
    pub(super) fn serve(&mut self, session: &mut Session) -> bool {
        let now = session.world().now();
        if let Some((inquiry, at)) = self.asked.take() {
            let waits_for_all = now < at + OTHERS_MAX;
            match session.learned(&inquiry, waits_for_all) {
                Some(document) => {
                    session.forget(inquiry);
                    return self.respond(Ok(document));
                }
                None if session.is_refused(&inquiry) || now >= at + FIRST_MAX => {
                    session.forget(inquiry);
                    self.from = now + LOOK_EVERY;
                }
                None => self.asked = Some((inquiry, at)),
            }
        }
        if now >= self.until {
            if let Some((inquiry, _)) = self.asked.take() {
                session.forget(inquiry);
            }
            return self.respond(Err("no running node of the cluster answers".to_owned()));
        }
        if self.asked.is_none() && now >= self.from {
            match session.inquire() {
                Ok(inquiry) => self.asked = Some((inquiry, now)),
                // Retry during a regroup, but give up if the cluster has no quorum.
                Err(why) if self.is_silence(now, session.world()) => {
                    return self.respond(Err(why.to_string()));
                }
                Err(_) => self.from = now + LOOK_EVERY,
            }
        }
        false
    }

    /// Returns whether waiting for a member is futile: no cluster service runs, or [`SILENCE_MAX`]
    /// has passed and the cluster is not regrouping.
    fn is_silence(&self, now: Timestamp, world: &dyn Backend) -> bool {
        world.live().is_empty() || (now >= self.since + SILENCE_MAX && !is_regrouping(world))
    }

    /// Responds to the client. An operation's outcome is reported even without a snapshot.
    fn respond(&mut self, document: Result<Snapshot, String>) -> bool {
        let response = match (document, self.outcome.take()) {
            (Err(why), None) => Response::refused(why),
            (document, outcome) => {
                let (settled, failure) = outcome.unwrap_or((true, None));
                Response::Snapshot {
                    snapshot: document.ok().map(Box::new),
                    settled,
                    failure,
                }
            }
        };
        respond(&self.answers, response);
        true
    }
}
