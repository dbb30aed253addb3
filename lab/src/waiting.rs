//! Whoever waits for what the cluster answers to an order.

use std::sync::mpsc::Sender;
use std::time::Duration;

use base::{RequestId, Timestamp};
use play::session::Unfit;
use play::{Session, Stage};
use serde_json::{Value, json};
use top::api::{AdminReply, code};

use crate::query;
use crate::settled::Goal;

/// How long an administrator's request may take.
const ANSWER_MAX: Duration = Duration::from_secs(90);

/// What an order has asked of the cluster.
#[derive(Debug, Default)]
pub(crate) struct Asked {
    pub(crate) requests: Vec<RequestId>,
    /// Services were asked to stop, and their ends are waited for.
    pub(crate) stops: bool,
    /// Nothing was asked for but answers, which nobody needs a second time.
    pub(crate) reads: bool,
}

/// Why an order was not carried out.
#[derive(Debug)]
pub(crate) struct Refused {
    /// In words.
    pub(crate) error: String,
    /// The product's error number and the reason, where the cluster has refused.
    code: Option<(u32, String)>,
    /// Nothing was done, for want of a member or an owner that the next view may have.
    pub(crate) is_for_now: bool,
}

impl From<String> for Refused {
    fn from(error: String) -> Self {
        Self {
            error,
            code: None,
            is_for_now: false,
        }
    }
}

impl From<Unfit> for Refused {
    fn from(why: Unfit) -> Self {
        Self {
            is_for_now: matches!(why, Unfit::NobodyToAsk | Unfit::PicksNothing(_)),
            ..why.to_string().into()
        }
    }
}

/// An answer without more to it.
pub(crate) fn answer(outcome: Result<(), Refused>) -> Value {
    let Err(Refused { error, code, .. }) = outcome else {
        return json!({ "ok": true });
    };
    let mut answer = json!({ "ok": false, "error": error });
    if let Some((number, reason)) = code {
        answer["code"] = json!(number);
        answer["name"] = json!(code::name(number));
        answer["reason"] = json!(reason);
    }
    answer
}

/// Whoever waits.
#[derive(Debug)]
pub(crate) struct Waiting {
    asked: Asked,
    /// What was answered so far.
    shown: Vec<Value>,
    until: Timestamp,
    /// What is done once this is carried out; it is not told how that ends.
    pub(crate) next: Vec<Value>,
    /// The answer tells how things are once this is so, or after so long.
    pub(crate) settles: Option<(Goal, Duration)>,
    pub(crate) answers: Sender<Value>,
}

impl Waiting {
    pub(crate) fn new(asked: Asked, now: Timestamp, answers: Sender<Value>) -> Self {
        Self {
            asked,
            shown: Vec::new(),
            until: now + ANSWER_MAX,
            next: Vec::new(),
            settles: None,
            answers,
        }
    }

    pub(crate) fn due(&self) -> Timestamp {
        self.until
    }

    /// How it ended, once it has.
    pub(crate) fn outcome<W: Stage>(
        &mut self,
        session: &mut Session<W>,
        stopping: bool,
    ) -> Option<Result<(), Refused>> {
        let mut refused = None;
        let mut over = Vec::new();
        let shown = &mut self.shown;
        self.asked.requests.retain(|request| {
            match session.answer(*request) {
                None => return true,
                Some(AdminReply::Refused { code, reason, .. }) => {
                    refused = Some(Refused {
                        error: format!("the cluster refused with error {code}: {reason}"),
                        code: Some((*code, reason.clone())),
                        is_for_now: false,
                    });
                }
                Some(reply) => shown.extend(query::shown(reply)),
            }
            over.push(*request);
            false
        });
        if self.asked.reads {
            for request in over {
                session.world_mut().forget(request);
            }
        }
        if let Some(refused) = refused {
            return Some(Err(refused));
        }
        if self.asked.requests.is_empty() && !(self.asked.stops && stopping) {
            return Some(Ok(()));
        }
        let is_over = session.world().now() >= self.until;
        if is_over && self.asked.reads {
            for request in self.asked.requests.drain(..) {
                session.world_mut().forget(request);
            }
        }
        is_over.then(|| {
            let seconds = ANSWER_MAX.as_secs();
            let why = format!("no answer came within {seconds} s; it may still be done");
            Err(Refused::from(why))
        })
    }

    /// Tells how it ended.
    pub(crate) fn end(self, outcome: Result<(), Refused>) {
        let mut answer = answer(outcome);
        if let Some(shown) = self.shown.first() {
            answer["shown"] = shown.clone();
        }
        // Whoever asked may have gone away.
        let _gone = self.answers.send(answer);
    }
}
