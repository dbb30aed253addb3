//! Plays a lab with the user's actions.
//!
//! A view of the console is defined by its lab, its seed and these actions, so a shorter list is an
//! undo, and a trainer can replay it. The scenario ends with the first action.

mod kept;

use std::ops::Range;

use admin_api::{Refusal, Response};
use admin_server::Server;
use base::Timestamp;
use lab_backend::Backend;
use lab_player::History;
use lab_session::settling::{Rest, loss};

use crate::act::{Act, Outcome, is_operation};
use crate::length::LENGTH_MAX;
use crate::recording::{Recorder, Recording, millis};
use crate::run_request::{RunRequest, Watch, moment};
use crate::{copy, task};
pub(crate) use kept::Kept;

/// The labs of the previous requests, one of which the next request usually continues.
pub(crate) static KEPT: Kept = Kept::new();

/// A simulated lab after some actions.
#[derive(Clone)]
pub(crate) struct Replay {
    origin: Origin,
    done: Vec<Done>,
    /// Until when the last of them waits; `None` once the cluster has settled after it.
    rests_at: Option<Timestamp>,
    /// Whether time has passed up to a given moment, so that the lab may be beyond its settling.
    is_advanced: bool,
    pub(crate) session: sim::Session,
    pub(crate) history: History,
    recorder: Recorder,
}

/// An action that has been carried out.
#[derive(Clone)]
struct Done {
    act: Act,
    /// Its start, in milliseconds.
    at: f64,
    /// Its rows in the report.
    rows: Range<usize>,
    /// Why its request outside the cluster was refused.
    refusal: Option<Refusal>,
}

/// All that decides the state before the first action.
#[derive(Clone, Debug, PartialEq)]
struct Origin {
    lab: String,
    seed: Option<String>,
    task: Option<(u32, String)>,
    /// The time of the first action.
    at: Option<f64>,
}

impl Origin {
    fn of(request: &RunRequest) -> Self {
        Self {
            lab: request.lab.clone(),
            seed: request.seed.clone(),
            task: request.task.clone(),
            at: request.acts.first().and_then(|it| it.at),
        }
    }
}

impl Replay {
    /// Plays a lab up to the time of its first action.
    fn open(request: &RunRequest, watch: &mut Watch<'_>) -> Result<Self, String> {
        let origin = Origin::of(request);
        let at = origin.at.map(moment).transpose()?;
        let (mut session, seed) = request.open(at.is_none())?;
        let is_ticket = at.is_none() && session.lab().ticket.is_some();
        let mut recorder = Recorder::new(is_ticket);
        let watcher = &mut |world: &dyn Backend| watch.look(&mut recorder, world);
        let history = match at {
            Some(at) => History::of_scenario(&mut session, seed, at, watcher),
            None => History::of_formed(&mut session, seed, watcher)?,
        };
        watch.look(&mut recorder, session.world());
        watch.check()?;
        Ok(Self {
            origin,
            done: Vec::new(),
            rests_at: None,
            is_advanced: false,
            session,
            history,
            recorder,
        })
    }

    /// Lets time pass up to a moment, or else until the cluster has settled.
    pub(crate) fn advance(&mut self, to: Option<f64>, watch: &mut Watch<'_>) -> Result<(), String> {
        let history = &mut self.history;
        let session = &mut *self.session;
        let watcher = &mut |world: &dyn Backend| watch.look(&mut self.recorder, world);
        match (to, self.rests_at) {
            (Some(to), _) => {
                history.run_to(session, moment(to)?, watcher);
                self.is_advanced = !self.done.is_empty();
            }
            (None, Some(rests_at)) => {
                history.run_to(session, rests_at, watcher);
                history.settle(session, watcher);
                self.rests_at = None;
            }
            (None, None) => {}
        }
        watch.check()
    }

    /// Carries an action out now.
    pub(crate) fn perform(&mut self, act: &Act, watch: &mut Watch<'_>) -> Result<(), String> {
        let began = self.session.world().now();
        let steps = act.steps(&self.session)?;
        if began + act.wait() > Timestamp::ZERO + LENGTH_MAX {
            return Err(format!(
                "a lab in the console runs for at most {}; undo a wait, or start it again",
                lab_file::span_text(LENGTH_MAX)
            ));
        }
        if self.history.ticket().is_some() && !steps.iter().all(is_operation) {
            return Err("a ticket takes only an administrator's operations".to_owned());
        }
        let watcher = &mut |world: &dyn Backend| watch.look(&mut self.recorder, world);
        let rows = self.history.perform(&mut self.session, &steps, watcher);
        let response = act.outside().cloned();
        let refusal = match response.map(|it| self.server().call(&mut self.session, it)) {
            Some(Response::Refused { refusal }) => Some(refusal),
            _ => None,
        };
        self.done.push(Done {
            act: act.clone(),
            at: millis(began),
            rows,
            refusal,
        });
        self.rests_at = Some(self.session.world().now() + act.wait());
        self.is_advanced = false;
        watch.check()
    }

    /// Returns what has come of each action so far.
    pub(crate) fn outcomes(&self) -> Vec<Outcome> {
        let rows = self.history.rows();
        let outcome = |it: &Done| {
            let own = Outcome::of(it.at, &rows[it.rows.clone()]);
            let error = it.refusal.clone().or(own.error);
            Outcome { error, ..own }
        };
        self.done.iter().map(outcome).collect()
    }

    /// Returns what answers an administrator's requests.
    pub(crate) fn server(&self) -> Server {
        Server::of_ticket(self.history.ticket().cloned())
    }

    /// Ends the run.
    pub(crate) fn into_recording(mut self, request: &RunRequest) -> Result<Recording, String> {
        let outcomes = self.outcomes();
        let session = &mut *self.session;
        let ticket = self.history.ticket().map(|it| it.describe(session, false));
        let mut clients = self.history.timelines(session);
        if ticket.is_some() {
            clients.iter_mut().for_each(|it| it.hide_causes());
        }
        let is_passing =
            session.unsettled_until(Rest::Recovered).is_some() || loss::is_heavy(session.world());
        let mut report = self.history.report(session);
        report.clients = clients;
        let copy = (!request.without_copy).then(|| copy::lab_file(session, &report, is_passing));
        let task = request.task.as_ref();
        Ok(Recording {
            outcomes,
            ticket: ticket.transpose()?,
            copy: copy.transpose()?,
            task: task.map(|_| task::Outcome::of(&report, &self.session)),
            ..self
                .recorder
                .recording(&self.session, report, request.since)
        })
    }
}
