//! The requests of the page's cluster manager to a simulated lab.
//!
//! The lab is defined by its text, a seed and the history of the user's actions, so a shorter
//! history is an undo, and a trainer can replay it. Time passes only during actions.

use std::cell::RefCell;
use std::time::Duration;

use admin::Response;
use administration::Server;
use play::Backend;
use serde::{Deserialize, Serialize};

use crate::length::{self, LENGTH_MAX};

/// The most actions of a history, and requests of an action.
const COUNT_MAX: usize = 500;
/// The longest wait for the cluster to settle after an action.
const SETTLE_MAX: Duration = Duration::from_secs(120);

/// Questions about a lab after a history.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Request {
    /// The text of a lab file that includes no other file.
    pub lab: String,
    /// The seed, which also varies a ticket.
    pub seed: u32,
    /// The user's actions, oldest first.
    pub history: Vec<Action>,
    /// Requests to a copy of the lab.
    pub queries: Vec<admin::Request>,
}

/// One click: requests up to the first that fails, and then a wait. Hand-ins store these.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Action {
    /// Its text for people, such as a cmdlet.
    pub text: String,
    /// The requests.
    pub requests: Vec<admin::Request>,
    /// The seconds that pass afterwards.
    pub seconds: u16,
}

/// The answer to a [`Request`].
#[derive(Debug, Serialize)]
pub struct Answer {
    /// The last response of each action.
    pub outcomes: Vec<Response>,
    /// The response to each query.
    pub responses: Vec<Response>,
}

struct Replay {
    lab: (String, u32),
    history: Vec<Action>,
    outcomes: Vec<Response>,
    session: sim::Session,
    server: Server,
}

thread_local! {
/// The lab of the previous request, which the next one usually continues.
static LAST: RefCell<Option<Replay>> = const { RefCell::new(None) };
}

impl Request {
    /// Plays the history, and answers the queries.
    ///
    /// # Errors
    /// The lab is invalid, or the history too long. The text is ready to print.
    pub fn answer(&self) -> Result<Answer, String> {
        if self
            .history
            .iter()
            .map(|it| it.requests.len())
            .chain([self.history.len(), self.queries.len()])
            .any(|it| it > COUNT_MAX)
        {
            return Err(format!(
                "a lab takes at most {COUNT_MAX} actions; start it again"
            ));
        }
        let last = LAST.take().filter(|it| {
            it.lab.0 == self.lab && it.lab.1 == self.seed && self.history.starts_with(&it.history)
        });
        let mut replay = last.map_or_else(|| self.open(), Ok)?;
        for action in &self.history[replay.history.len()..] {
            replay.perform(action)?;
        }
        let (mut copy, mut server) = (
            replay.session.with_backend(replay.session.world().clone()),
            replay.server.fork(),
        );
        let answer = Answer {
            outcomes: replay.outcomes.clone(),
            responses: self
                .queries
                .iter()
                .map(|it| server.call(&mut copy, it.clone()))
                .collect(),
        };
        LAST.set(Some(replay));
        Ok(answer)
    }

    fn open(&self) -> Result<Replay, String> {
        let (mut checked, seed) = (
            file::check("the lab", self.lab.as_bytes()),
            self.seed.into(),
        );
        let lab = checked
            .lab
            .take()
            .ok_or_else(|| file::render::render(&checked, false))?
            .varied(seed)?;
        if lab.ticket.is_some() {
            length::check(&lab)?;
        }
        let mut session = sim::open(lab, sim::Options::new(seed)).map_err(|why| why.to_string())?;
        Ok(Replay {
            server: Server::of_simulated(&mut session, seed)?,
            session,
            lab: (self.lab.clone(), self.seed),
            history: Vec::new(),
            outcomes: Vec::new(),
        })
    }
}

impl Replay {
    fn perform(&mut self, action: &Action) -> Result<(), String> {
        let (session, mut outcome, wait) = (
            &mut self.session,
            Response::Done,
            Duration::from_secs(action.seconds.into()),
        );
        if session.world().now() + wait > base::Timestamp::ZERO + LENGTH_MAX {
            return Err(format!(
                "a lab on the page runs for at most {}; undo a wait, or start it again",
                file::span_text(LENGTH_MAX)
            ));
        }
        for request in &action.requests {
            outcome = self.server.call(session, request.clone());
            if let Response::Snapshot { snapshot, .. } = &mut outcome {
                *snapshot = None;
            }
            if matches!(
                outcome,
                Response::Refused { .. }
                    | Response::Snapshot {
                        failure: Some(_),
                        ..
                    }
            ) {
                break;
            }
        }
        let end = session.world().now() + wait;
        self.server.run_to(session, end);
        while let Some(next) = session.unsettled_until(play::Rest::Settled)
            && session.world().now() < end + SETTLE_MAX
        {
            self.server.run(session, next.min(end + SETTLE_MAX));
        }
        self.history.push(action.clone());
        self.outcomes.push(outcome);
        Ok(())
    }
}

/// Plays a history on the lab of a ticket, and then the ticket's test.
///
/// # Errors
/// As [`Request::answer`], or the lab has no ticket.
pub fn grade(lab: &str, seed: u32, history: Vec<Action>) -> Result<admin::TicketGrade, String> {
    let request = Request {
        lab: lab.to_owned(),
        seed,
        history,
        queries: vec![admin::Request::Ticket { grade: true }],
    };
    match request.answer()?.responses.pop() {
        Some(Response::Ticket {
            ticket: Some(admin::TicketInfo {
                grade: Some(grade), ..
            }),
        }) => Ok(grade),
        _ => Err("this lab has no ticket".to_owned()),
    }
}
