//! Sends the commands of *jobs*, each of which is one step of a failover test, one job after the
//! other, and verifies that faults are in effect. The undo of a command is written down first.
//!
//! Commands are not waited for, because the caller polls and drives clients meanwhile. Only the
//! short probes that verify a fault are.

use std::collections::VecDeque;
use std::time::Duration;

use base::Timestamp;
use remote_sessions::Answer;

use super::Job;
use crate::cluster::{Begun, Cluster};
use crate::environment::{Channel, Request};
use crate::error::Error;
use crate::operation::RemoteOperation;
use crate::survey::Survey;
use crate::undo::{Guarded, MOVE_MAX};
use crate::verify::Faults;

/// How long the operator or the user's command has until the fault must show.
pub(super) const MANUAL_MAX: Duration = Duration::from_secs(600);
/// The timeout of a probe that verifies a fault.
const PROBE_MAX: Duration = Duration::from_secs(60);
/// The pause before the user's `check` is run again.
const CHECK_AGAIN: Duration = Duration::from_secs(1);

/// A job that waits for its turn.
#[derive(Debug)]
pub(super) struct Order {
    pub(super) id: usize,
    pub(super) job: Job,
    /// The nodes whose sessions the user's own means may end.
    pub(super) endangered: Vec<String>,
}

#[derive(Debug)]
enum Stage {
    /// The next batch is due.
    Sending,
    /// A batch was sent, and these of its operations have no answer yet.
    Awaiting(Vec<RemoteOperation>, Vec<Begun>),
    /// The user's `check` is run from this time on; `None` while it runs.
    Checking(Option<Timestamp>),
}

#[derive(Debug)]
struct Running {
    order: Order,
    batches: VecDeque<Vec<RemoteOperation>>,
    stage: Stage,
    /// The time at which the stage is given up.
    limit: Timestamp,
    // An error that ends the job once no answer of its batch is missing.
    setback: Option<Error>,
    warnings: Vec<String>,
}

#[derive(Debug, Default)]
pub(super) struct Jobs {
    queue: VecDeque<Order>,
    running: Option<Running>,
    pub(super) faults: Faults,
    /// The warnings of the commands that have succeeded.
    pub(super) warnings: Vec<String>,
}

impl Jobs {
    pub(super) fn push(&mut self, order: Order) {
        self.queue.push_back(order);
    }

    pub(super) fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.running.is_none()
    }

    /// Returns whether a job waits only for the next call of [`Self::advance`].
    pub(super) fn is_due(&self) -> bool {
        self.running.is_none() && !self.queue.is_empty()
    }

    /// Returns whether an answer is awaited from a node.
    pub(super) fn uses(&self, alias: &str) -> bool {
        let stage = self.running.as_ref().map(|it| &it.stage);
        matches!(stage, Some(Stage::Awaiting(_, open)) if open.iter().any(|it| it.alias == alias))
    }

    /// Drops the jobs that have not begun, and the commands that the running one has not sent.
    pub(super) fn cancel(&mut self) {
        self.queue.clear();
        if let Some(it) = self.running.as_mut().filter(|it| !it.batches.is_empty()) {
            it.setback = Some(Error::Hindered("the test has ended".to_owned()));
        }
    }

    /// Stops waiting for the running job.
    pub(super) fn abandon(&mut self, cluster: &mut Cluster) {
        let now = cluster.clock.now();
        match self.running.take().map(|it| it.stage) {
            Some(Stage::Awaiting(_, open)) => {
                open.iter()
                    .for_each(|it| drop(cluster.result(it, now, now)));
            }
            Some(Stage::Checking(None)) => drop(cluster.receive("", Channel::Local, now, now)),
            _ => {}
        }
    }

    /// Sends what is due, and returns a job that has ended.
    pub(super) fn advance(
        &mut self,
        guarded: &mut Guarded,
        survey: &Survey,
    ) -> Option<(usize, Result<(), Error>)> {
        if self.running.is_none() {
            let order = self.queue.pop_front()?;
            self.running = Some(Running {
                batches: survey.batches(&order.job.operations).into(),
                order,
                stage: Stage::Sending,
                limit: Timestamp::NEVER,
                setback: None,
                warnings: Vec::new(),
            });
        }
        guarded.cluster.deadline = Some(guarded.cluster.clock.now() + PROBE_MAX);
        let result = self
            .running
            .as_mut()?
            .advance(guarded, &mut self.faults, survey);
        guarded.cluster.deadline = None;
        let result = match result {
            Ok(false) => return None,
            other => other.map(drop),
        };
        let ended = self.running.take()?;
        self.warnings.extend(ended.warnings);
        Some((ended.order.id, result))
    }
}

impl Running {
    /// Goes on as far as possible, and returns whether the job is done.
    fn advance(
        &mut self,
        guarded: &mut Guarded,
        faults: &mut Faults,
        survey: &Survey,
    ) -> Result<bool, Error> {
        if !self.collect(guarded, faults)? {
            return Ok(false);
        }
        if let Stage::Sending = self.stage {
            if let Some(batch) = self.batches.pop_front() {
                self.send(batch, guarded, faults, survey)?;
                return Ok(false);
            }
            self.verify(&mut guarded.cluster, faults)?;
        }
        self.check(&guarded.cluster)
    }

    fn send(
        &mut self,
        batch: Vec<RemoteOperation>,
        guarded: &mut Guarded,
        faults: &mut Faults,
        survey: &Survey,
    ) -> Result<(), Error> {
        let begun = if self.undoes_manually(&batch) {
            guarded.cluster.begin_each(&batch)
        } else {
            faults.before(&mut guarded.cluster, survey, &batch)?;
            let begun = guarded.enter(&batch, &survey.members, |it| it.begin_each(&batch))?;
            begun.map_err(|refusal| Error::Hindered(refusal.text))?
        };
        let unsent = |why| self.setback = Some(why);
        begun
            .iter()
            .filter_map(|it| it.as_ref().err().cloned())
            .for_each(unsent);
        self.limit = guarded.cluster.clock.now() + MOVE_MAX;
        self.stage = Stage::Awaiting(batch, begun.into_iter().flatten().collect());
        Ok(())
    }

    /// Takes the answers that have come, and returns whether none is missing.
    fn collect(&mut self, guarded: &mut Guarded, faults: &mut Faults) -> Result<bool, Error> {
        let Stage::Awaiting(batch, open) = &mut self.stage else {
            return self.setback.take().map_or(Ok(true), Err);
        };
        let now = guarded.cluster.clock.now();
        let mut answers = Vec::new();
        open.retain(|it| {
            let answer = guarded.cluster.result(it, now, self.limit);
            answer
                .map(|answer| answers.push((it.operation.clone(), answer)))
                .is_none()
        });
        let finished = open.is_empty().then(|| std::mem::take(batch));
        for (operation, answer) in answers {
            let setback = self.take(&operation, answer, guarded).err();
            self.setback = self.setback.take().or(setback);
        }
        let Some(batch) = finished else {
            return Ok(false);
        };
        self.setback.take().map_or(Ok(()), Err)?;
        self.stage = Stage::Sending;
        faults.after(&mut guarded.cluster, &batch)?;
        Ok(true)
    }

    fn take(
        &mut self,
        operation: &RemoteOperation,
        answer: Result<Answer, Error>,
        guarded: &mut Guarded,
    ) -> Result<(), Error> {
        match (operation, Error::check(answer?)) {
            (RemoteOperation::Manual(undo), Ok(_)) if self.order.job.is_repair => {
                guarded.owe(&[RemoteOperation::Undone(undo.clone())])
            }
            (_, Ok(text)) => {
                self.warnings
                    .extend(text.strip_prefix("warning: ").map(str::to_owned));
                Ok(())
            }
            // A node or a command of the user's that fails says nothing about the cluster.
            (_, Err(why)) if operation.place().is_some() => {
                let alias = operation.place().map_or("", |it| &it.alias);
                Err(Error::Hindered(why.into()).within(alias))
            }
            (RemoteOperation::Manual(_), Err(why)) => Err(Error::Hindered(why.into())),
            (_, Err(why)) => Err(why),
        }
    }

    fn undoes_manually(&self, batch: &[RemoteOperation]) -> bool {
        self.order.job.is_repair && matches!(batch.first(), Some(RemoteOperation::Manual(_)))
    }

    /// Checks the rules of a partition that has just begun.
    fn verify(&mut self, cluster: &mut Cluster, faults: &mut Faults) -> Result<(), Error> {
        cluster.away.extend(self.order.endangered.iter().cloned());
        let operations = self.order.job.operations.iter();
        let ends = Vec::from_iter(operations.filter_map(RemoteOperation::opposite));
        faults.before_healing(cluster, &ends, false)?;
        let now = cluster.clock.now();
        (self.stage, self.limit) = (Stage::Checking(Some(now)), now + MANUAL_MAX);
        Ok(())
    }

    /// Runs the user's `check` again and again, and returns whether it has succeeded.
    fn check(&mut self, cluster: &Cluster) -> Result<bool, Error> {
        let (Some(command), Stage::Checking(due)) = (&self.order.job.check, &mut self.stage) else {
            return Ok(true);
        };
        let now = cluster.clock.now();
        if due.take_if(|it| *it <= now).is_some() {
            cluster.send("", Channel::Local, Request::Line(command))?;
        }
        if due.is_some() {
            return Ok(false);
        }
        match cluster.receive("", Channel::Local, now, self.limit) {
            Some(Ok(answer)) if answer.ok => return Ok(true),
            Some(_) if now >= self.limit => {
                return Err(Error::Hindered(
                    "its `check` has not succeeded, so the fault was not in effect".to_owned(),
                ));
            }
            Some(_) => *due = Some(now + CHECK_AGAIN),
            None => {}
        }
        Ok(false)
    }
}
