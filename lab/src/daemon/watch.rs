//! A client that waits for a snapshot, alone or with the outcome of its operation.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin::{Refusal, Response, Snapshot};
use base::Timestamp;
use play::session::Inquiry;
use play::{Backend, Session};

use super::respond;
use crate::regroup::{REGROUP_MAX, is_regrouping};

/// How long those that were asked beside the first are waited for: one may have died just now.
const OTHERS_MAX: Duration = Duration::from_millis(500);
/// How long the first has to answer until another is asked.
const FIRST_MAX: Duration = Duration::from_secs(2);
/// Between two tries.
const LOOK_EVERY: Duration = Duration::from_millis(25);
/// How long nobody may be there to ask, as while a cluster forms.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// Somebody who waits for a document.
#[derive(Debug)]
pub(super) struct Watch {
    /// Whether its operation has ended in time, and why it has failed.
    outcome: Option<(bool, Option<Refusal>)>,
    answers: Sender<Response>,
    /// What was asked, and when.
    asked: Option<(Inquiry, Timestamp)>,
    since: Timestamp,
    /// Nobody is asked before.
    from: Timestamp,
    until: Timestamp,
}

impl Watch {
    /// Somebody who wants the document now.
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

    /// Somebody whose wait for an operation is over.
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

    /// When it has to be looked after though nothing changes.
    pub(super) fn due(&self, now: Timestamp) -> Timestamp {
        let next = match &self.asked {
            Some((_, at)) if now < *at + OTHERS_MAX => *at + OTHERS_MAX,
            Some((_, at)) => *at + FIRST_MAX,
            None => self.from,
        };
        next.min(self.until)
    }

    /// Asks, takes answers in, and answers; whether it is over.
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
                // Between two views nobody can be asked; without quorum nobody will answer.
                Err(why) if self.is_silence(now, session.world()) => {
                    return self.respond(Err(why.to_string()));
                }
                Err(_) => self.from = now + LOOK_EVERY,
            }
        }
        false
    }

    /// Whether nobody can be asked for good: no service runs, or for too long none is a member.
    fn is_silence(&self, now: Timestamp, world: &dyn Backend) -> bool {
        world.live().is_empty() || (now >= self.since + SILENCE_MAX && !is_regrouping(world))
    }

    /// An outcome is reported even where no member is left to describe the cluster.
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
