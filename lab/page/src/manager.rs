//! Questions to a simulated lab at the moment shown, as an administrator would ask them.

use admin_api::{Response, TicketGrade, TicketInfo};
use serde::{Deserialize, Serialize};

use crate::act::{Act, Outcome};
use crate::history::KEPT;
use crate::recording::Recording;
use crate::run_request::{COUNT_MAX, RunRequest, Watch};

/// Questions about a lab. They are put to a copy, so they change nothing.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Request {
    /// The text of a lab file that includes no other file.
    pub lab: String,
    /// The seed, unless there is a `start`.
    pub seed: u64,
    /// A run of the lab, up to its time `until`; without that time, until the cluster has settled
    /// after its actions. Without a run, the cluster has just formed.
    pub start: Option<RunRequest>,
    /// Further actions.
    pub history: Vec<Act>,
    /// An action that is tried on the copy first.
    pub trial: Option<Act>,
    /// The questions.
    pub queries: Vec<admin_api::Request>,
    /// Asks for the recording, without the frames before this time in milliseconds.
    pub since: Option<f64>,
}

/// The answer to a [`Request`].
#[derive(Debug, Serialize)]
pub struct Answer {
    /// The outcome of the trial.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<Outcome>,
    /// The response to each question.
    pub responses: Vec<Response>,
    /// The run without the trial, if it was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recording: Option<Recording>,
}

impl Request {
    /// Plays the lab while `is_awaited` returns true, and answers the questions.
    ///
    /// # Errors
    /// As [`RunRequest::play`].
    pub fn answer(self, is_awaited: &dyn Fn() -> bool) -> Result<Answer, String> {
        let (run, moment) = self.run();
        run.check_size()?;
        let tried = self.trial.as_ref().map_or(0, |it| it.requests.len());
        if self.queries.len().max(tried) > COUNT_MAX {
            return Err(format!("a request has at most {COUNT_MAX} questions"));
        }
        let watch = &mut Watch::new(is_awaited);
        let mut lab = KEPT.play(&run, moment, watch)?;
        let recording = self.since.map(|_| lab.clone().into_recording(&run));
        if let Some(trial) = &self.trial {
            lab.perform(trial, watch)?;
            lab.advance(None, watch)?;
        }
        let trial = self.trial.and_then(|_| lab.outcomes().pop());
        let mut server = lab.server();
        let respond = |it| server.call(&mut lab.session, it);
        Ok(Answer {
            trial,
            responses: self.queries.into_iter().map(respond).collect(),
            recording: recording.transpose()?,
        })
    }

    /// Returns the run with all actions, and the moment that is asked about.
    fn run(&self) -> (RunRequest, Option<f64>) {
        let mut run = self.start.clone().unwrap_or_else(|| RunRequest {
            seed: Some(self.seed.to_string()),
            ..RunRequest::default()
        });
        (run.lab, run.since) = (self.lab.clone(), self.since.unwrap_or_default());
        let until = self.start.as_ref().map(|it| it.until);
        let at = until.filter(|it| *it > 0.0 || run.acts.is_empty());
        if run.acts.is_empty() || (at.is_some() && !self.history.is_empty()) {
            run.acts.push(Act {
                at,
                ..Act::default()
            });
        }
        run.acts.extend_from_slice(&self.history);
        (run, at.filter(|_| self.history.is_empty()))
    }
}

/// Plays a student's actions on the lab of a ticket, and then grades it.
///
/// # Errors
/// As [`RunRequest::play`], or the lab has no ticket, or that cannot be graded.
pub fn grade(lab: &str, seed: u64, history: Vec<Act>) -> Result<TicketGrade, String> {
    let request = Request {
        lab: lab.to_owned(),
        seed,
        history,
        queries: vec![admin_api::Request::Ticket { grade: true }],
        ..Request::default()
    };
    match request.answer(&|| true)?.responses.pop() {
        Some(Response::Ticket {
            ticket: Some(TicketInfo {
                grade: Some(grade), ..
            }),
        }) => Ok(grade),
        Some(Response::Refused { refusal }) => Err(refusal.reason),
        _ => Err("this lab has no ticket".to_owned()),
    }
}
