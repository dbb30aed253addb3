//! The requests of the page's console to a simulated lab.
//!
//! The lab is defined by its text, a seed and the history of the user's actions, so a shorter
//! history is an undo, and a trainer can replay it. Time passes only during actions.

mod kept;

use std::time::Duration;

use admin_api::Response;
use admin_server::Server;
use lab_backend::Backend;
use serde::{Deserialize, Serialize};

use crate::length::{self, LENGTH_MAX};
use crate::live::{News, Reel};
use crate::recording::millis;
use crate::run_request::{RunRequest, checked_lab, moment};
use kept::Kept;

/// The most actions of a history, and requests of an action.
const COUNT_MAX: usize = 500;
/// The longest wait for the cluster to settle after an action.
const SETTLE_MAX: Duration = Duration::from_secs(120);

/// Questions about a lab after a history.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub struct Request {
    /// The text of a lab file that includes no other file.
    pub lab: String,
    /// The seed, which also varies a ticket.
    pub seed: u32,
    /// A run of the lab's scenario, with its own seed. The history begins at its time `until`.
    /// Without it, the history begins when the cluster has formed.
    #[serde(default)]
    pub start: Option<RunRequest>,
    /// The user's actions, oldest first.
    pub history: Vec<Action>,
    /// An action that is tried on a copy of the lab, before the queries.
    #[serde(default)]
    pub trial: Option<Action>,
    /// Requests to that copy.
    pub queries: Vec<admin_api::Request>,
    /// Asks for the frames after this time, in milliseconds.
    #[serde(default)]
    pub since: Option<f64>,
}

/// One click: requests up to the first that fails, and then a wait. Hand-ins store these.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Action {
    /// Its text for people, such as a cmdlet.
    pub text: String,
    /// The requests.
    pub requests: Vec<admin_api::Request>,
    /// The seconds that pass afterwards.
    pub seconds: u16,
}

/// The answer to a [`Request`].
#[derive(Debug, Serialize)]
pub struct Answer {
    /// The last response of each action.
    pub outcomes: Vec<Response>,
    /// The time at which each action began, in milliseconds.
    pub times: Vec<f64>,
    /// The last response of the trial.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<Response>,
    /// The response to each query.
    pub responses: Vec<Response>,
    /// The frames, if they were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recording: Option<News>,
}

/// A simulated lab with its server.
struct Administered {
    session: sim::Session,
    server: Server,
}

struct Replay {
    /// The request that it answers, without queries.
    request: Request,
    outcomes: Vec<Response>,
    times: Vec<f64>,
    lab: Administered,
    reel: Reel,
}

/// The labs of the previous requests, one of which the next request usually continues.
static KEPT: Kept = Kept::new();

impl Request {
    /// Plays the history, and answers the queries.
    ///
    /// # Errors
    /// The lab is invalid, or the history too long. The text is ready to print.
    pub fn answer(&self) -> Result<Answer, String> {
        let actions = self.history.iter().chain(&self.trial);
        if actions
            .map(|it| it.requests.len())
            .chain([self.history.len(), self.queries.len()])
            .any(|it| it > COUNT_MAX)
        {
            return Err(format!(
                "a lab takes at most {COUNT_MAX} actions; start it again"
            ));
        }
        KEPT.answer(self)
    }

    fn continues(&self, earlier: &Self) -> bool {
        (&self.lab, self.seed, &self.start) == (&earlier.lab, earlier.seed, &earlier.start)
            && self.history.starts_with(&earlier.history)
    }

    fn ask(&self, replay: &Replay) -> Result<Answer, String> {
        let Replay { lab, reel, .. } = replay;
        let mut answer = Answer {
            outcomes: replay.outcomes.clone(),
            times: replay.times.clone(),
            trial: None,
            responses: Vec::new(),
            recording: self.since.map(|it| reel.since(it, &lab.session)),
        };
        if self.trial.is_none() && self.queries.is_empty() {
            return Ok(answer);
        }
        let mut copy = lab.fork();
        let trial = self.trial.as_ref().map(|it| copy.perform(it, &mut |_| {}));
        answer.trial = trial.transpose()?;
        let respond = |it: &admin_api::Request| copy.server.call(&mut copy.session, it.clone());
        answer.responses = self.queries.iter().map(respond).collect();
        Ok(answer)
    }

    fn open(&self) -> Result<Replay, String> {
        let lab = checked_lab(&self.lab)?;
        let mut reel = Reel::of(&lab);
        let lab = match &self.start {
            Some(start) => Administered::during_run(lab, start, &mut reel)?,
            None => Administered::formed(lab, self.seed.into())?,
        };
        reel.look(lab.session.world());
        Ok(Replay {
            request: Self {
                lab: self.lab.clone(),
                seed: self.seed,
                start: self.start.clone(),
                ..Self::default()
            },
            outcomes: Vec::new(),
            times: Vec::new(),
            lab,
            reel,
        })
    }
}

impl Replay {
    /// Returns a copy that goes on as this one does; `None` while its server has work to do.
    fn copy(&self) -> Option<Self> {
        self.lab.server.is_idle().then(|| Self {
            request: self.request.clone(),
            outcomes: self.outcomes.clone(),
            times: self.times.clone(),
            lab: self.lab.fork(),
            reel: self.reel.clone(),
        })
    }

    fn perform(&mut self, action: &Action) -> Result<(), String> {
        let began = millis(self.lab.session.world().now());
        let record = &mut |it: &lab_session::Session| self.reel.look(it.world());
        self.outcomes.push(self.lab.perform(action, record)?);
        self.times.push(began);
        self.request.history.push(action.clone());
        Ok(())
    }
}

impl Administered {
    /// Lets the cluster form, and plays the set-up of its ticket.
    fn formed(lab: lab_file::model::Lab, seed: u64) -> Result<Self, String> {
        let lab = lab.varied(seed)?;
        if lab.ticket.is_some() {
            length::check(&lab)?;
        }
        let mut session = sim::open(lab, sim::Options::new(seed)).map_err(|why| why.to_string())?;
        let server = Server::of_simulated(&mut session, seed)?;
        Ok(Self { session, server })
    }

    /// Plays and records a run up to its time `until`.
    fn during_run(
        lab: lab_file::model::Lab,
        run: &RunRequest,
        reel: &mut Reel,
    ) -> Result<Self, String> {
        let (lab, seed, acts) = run.resolve(lab)?;
        let at = moment(run.until)?;
        let mut session = sim::open(lab, sim::Options::new(seed)).map_err(|why| why.to_string())?;
        lab_player::play_until(&mut session, seed, acts.list, at, &mut |world| {
            reel.look(world);
            world.now() <= base::Timestamp::ZERO + LENGTH_MAX
        });
        let server = Server::default();
        Ok(Self { session, server })
    }

    /// Returns a copy of the lab, without the requests that are under way.
    fn fork(&self) -> Self {
        Self {
            session: self.session.clone(),
            server: self.server.fork(),
        }
    }

    /// Carries an action out, and returns its last response. `watch` sees every change.
    fn perform(
        &mut self,
        action: &Action,
        watch: &mut dyn FnMut(&lab_session::Session),
    ) -> Result<Response, String> {
        let Self { session, server } = self;
        let wait = Duration::from_secs(action.seconds.into());
        if session.world().now() + wait > base::Timestamp::ZERO + LENGTH_MAX {
            return Err(format!(
                "a lab on the page runs for at most {}; undo a wait, or start it again",
                lab_file::span_text(LENGTH_MAX)
            ));
        }
        let mut outcome = Response::Done;
        for request in &action.requests {
            outcome = server.call_watched(session, request.clone(), watch);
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
        while session.world().now() < end {
            server.run(session, end);
            watch(session);
        }
        while let Some(next) = session.unsettled_until(lab_session::Rest::Settled)
            && session.world().now() < end + SETTLE_MAX
        {
            server.run(session, next.min(end + SETTLE_MAX));
            watch(session);
        }
        Ok(outcome)
    }
}

/// Plays a history on the lab of a ticket, and then the ticket's test.
///
/// # Errors
/// As [`Request::answer`], or the lab has no ticket, or that cannot be graded.
pub fn grade(lab: &str, seed: u32, history: Vec<Action>) -> Result<admin_api::TicketGrade, String> {
    let request = Request {
        lab: lab.to_owned(),
        seed,
        history,
        queries: vec![admin_api::Request::Ticket { grade: true }],
        ..Request::default()
    };
    match request.answer()?.responses.pop() {
        Some(Response::Ticket {
            ticket:
                Some(admin_api::TicketInfo {
                    grade: Some(grade), ..
                }),
        }) => Ok(grade),
        Some(Response::Refused { refusal }) => Err(refusal.reason),
        _ => Err("this lab has no ticket".to_owned()),
    }
}
