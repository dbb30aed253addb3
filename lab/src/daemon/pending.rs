//! An operation that the cluster has not answered yet.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin::{Kind, ObjectEntry, Refusal, Response};
use base::{RequestId, Timestamp};
use play::session::{self, Unfit};
use play::{Session, Stage};
use top::api::{AdminReply, Entry, Object};

use super::goal::Goal;
use super::watch::Watch;

/// How long the cluster may take to answer.
const TIMEOUT: Duration = Duration::from_secs(90);

/// Why a request did not reach the cluster.
#[derive(Debug)]
pub(super) struct Failure {
    reason: String,
    /// It lacked a member or an owner that the next view may have.
    pub(super) is_transient: bool,
}

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        let is_transient = false;
        Self {
            reason,
            is_transient,
        }
    }
}

impl From<Unfit> for Failure {
    fn from(why: Unfit) -> Self {
        Self {
            reason: why.to_string(),
            is_transient: matches!(why, Unfit::NobodyToAsk | Unfit::PicksNothing(_)),
        }
    }
}

impl From<Failure> for Response {
    fn from(failure: Failure) -> Self {
        Self::refused(failure.reason)
    }
}

#[derive(Debug)]
pub(super) struct Pending {
    pub(super) requests: Vec<RequestId>,
    /// Services were asked to stop, and the response waits for their end.
    pub(super) awaits_stop: bool,
    /// The replies are dropped once they are read.
    pub(super) is_read: bool,
    /// After the reply, the client waits for this state, at most so long.
    pub(super) goal: Option<(Goal, Duration)>,
    pub(super) until: Timestamp,
    pub(super) client: Sender<Response>,
}

impl Pending {
    pub(super) fn new(requests: Vec<RequestId>, now: Timestamp, client: Sender<Response>) -> Self {
        Self {
            requests,
            awaits_stop: false,
            is_read: false,
            goal: None,
            until: now + TIMEOUT,
            client,
        }
    }

    pub(super) fn due(&self) -> Timestamp {
        self.until
    }

    /// The first refusal, or the first reply once all have come.
    pub(super) fn outcome<W: Stage>(
        &mut self,
        session: &mut Session<W>,
        stopping: bool,
    ) -> Option<Response> {
        let outcome = self.replied(session, stopping).or_else(|| {
            let seconds = TIMEOUT.as_secs();
            let why = || format!("no answer came within {seconds} s; it may still be done");
            (session.world().now() >= self.until).then(|| Response::refused(why()))
        })?;
        for request in self.requests.drain(..).filter(|_| self.is_read) {
            session.world_mut().forget(request);
        }
        Some(outcome)
    }

    fn replied<W: Stage>(&self, session: &Session<W>, stopping: bool) -> Option<Response> {
        let replies = || self.requests.iter().filter_map(|it| session.answer(*it));
        if let Some(refused) = replies().find(|it| matches!(it, AdminReply::Refused { .. })) {
            return Some(response(refused));
        }
        let is_over = replies().count() == self.requests.len() && !(self.awaits_stop && stopping);
        is_over.then(|| replies().next().map_or(Response::Done, response))
    }

    /// Responds, or goes on to wait for the goal.
    pub(super) fn end(self, response: Response, now: Timestamp) -> Option<Watch> {
        if let (Some((goal, timeout)), Response::Done) = (self.goal, &response) {
            return Some(Watch::until(goal, now, timeout, self.client));
        }
        super::respond(&self.client, response);
        None
    }
}

fn response(reply: &AdminReply) -> Response {
    match reply {
        AdminReply::Done | AdminReply::Description { .. } => Response::Done,
        AdminReply::Refused { code, reason, .. } => Response::Refused {
            refusal: Refusal {
                reason: reason.clone(),
                code: Some(*code),
            },
        },
        AdminReply::Data { bytes } => Response::Value {
            value: session::page_text(bytes),
        },
        AdminReply::Value { value } => Response::Value {
            value: session::text(value),
        },
        AdminReply::Properties { values } => Response::Properties {
            properties: values
                .iter()
                .map(|(name, it)| (name.clone(), session::text(it)))
                .collect(),
        },
        AdminReply::Objects { entries } => Response::Objects {
            objects: entries.iter().map(listed).collect(),
        },
    }
}

fn listed(entry: &Entry) -> ObjectEntry {
    ObjectEntry {
        kind: match entry.object {
            Object::Cluster => Kind::Cluster,
            Object::Group { .. } => Kind::Group,
            Object::Resource { .. } => Kind::Resource,
            Object::Type { .. } => Kind::Type,
            Object::Node { .. } => Kind::Node,
            Object::Network { .. } => Kind::Network,
            Object::Interface { .. } => Kind::Interface,
        },
        name: entry.name.clone(),
        state: entry.state.clone(),
        owner: entry.owner.map(|node| node.number().into()),
    }
}
