//! Sends the requests of a rollback, while a supervisor goes on watching the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use base::Timestamp;
use remote_sessions::Answer;

use super::{Guarded, MOVE_MAX};
use crate::cluster::{ANSWER_MAX, Looks, no_member};
use crate::environment::{Channel, Request};
use crate::error::Error;
use crate::look::Look;
use crate::operation::RemoteOperation;
use crate::pacemaker::forecast;
use crate::polls::{POLL_MAX, Polls};

/// The longest time for which a supervisor waits without looking at anything.
pub(crate) const TICK: Duration = Duration::from_millis(250);

/// Whoever watches a cluster during its rollback: a failover test, `gc` or a conformance run.
pub(crate) trait Supervisor {
    fn guarded(&mut self) -> &mut Guarded;
    /// Returns its polls, unless it polls only when the rollback asks for that.
    fn polls(&self) -> Option<&Polls>;
    /// Polls, drives its clients and applies its rules, for at most [`TICK`].
    fn tick(&mut self);
    /// Returns the cluster as it was before the test, if it knows that.
    fn found(&self) -> Option<&Look> {
        None
    }
    /// Returns the names of the nodes that were told to restart, and have yet to leave.
    fn restarting(&self) -> Vec<String> {
        Vec::new()
    }
    /// Returns whether a client of a role gets no answer.
    fn is_unanswered(&self, _role: &str) -> bool {
        false
    }
    /// Learns that a command is about to be sent.
    fn begin(&mut self, _operation: &RemoteOperation) {}
    /// Learns the result of that command.
    fn end(&mut self, _result: &Result<String, Error>) {}
}

impl Supervisor for Guarded {
    fn guarded(&mut self) -> &mut Guarded {
        self
    }

    fn polls(&self) -> Option<&Polls> {
        None
    }

    fn tick(&mut self) {
        let clock = &self.cluster.clock;
        clock.wait(clock.now() + TICK);
    }
}

impl dyn Supervisor + '_ {
    pub(crate) fn now(&mut self) -> Timestamp {
        self.guarded().cluster.clock.now()
    }

    pub(crate) fn pause(&mut self, time: Duration) {
        let end = self.now() + time;
        while self.now() < end {
            self.tick();
        }
    }

    /// Returns a report of each node that is newer than this call. Once a member has answered, no
    /// node is waited for whose polls have failed or are overdue.
    pub(crate) fn look(&mut self) -> Looks {
        let began = self.now();
        let aliases = self.guarded().cluster.aliases();
        let (looks, speaker) = loop {
            let now = self.now();
            let Some(polls) = self.polls() else {
                return self.guarded().cluster.look(&BTreeMap::new());
            };
            let is_new = |it: &String| polls.reports.get(it).is_some_and(|it| it.began >= began);
            let members = polls.members().map(|(alias, _)| alias);
            let speaker = polls.speaker.iter().chain(members).find(|it| is_new(it));
            let is_awaited =
                |it: &String| !is_new(it) && (speaker.is_none() || polls.answers(it, now));
            if !aliases.iter().any(is_awaited) || now > began + POLL_MAX {
                let look = |alias: &String| match polls.reports.get(alias) {
                    Some(it) if is_new(alias) || it.look.is_err() => it.look.clone(),
                    _ => Err(Error::TimedOut("it does not answer".to_owned())),
                };
                let looks = Looks::from_iter(aliases.iter().map(|it| (it.clone(), look(it))));
                break (looks, speaker.cloned());
            }
            self.tick();
        };
        let cluster = &mut self.guarded().cluster;
        for (alias, look) in &looks {
            if look.is_ok() {
                cluster.note_return(alias);
                cluster.known.insert(alias.clone());
            } else {
                cluster.away.insert(alias.clone());
            }
        }
        cluster.speaker = speaker;
        looks
    }

    /// Returns a new report that stands for the cluster; `None` if all nodes answer without quorum.
    pub(crate) fn look_at_cluster(&mut self) -> Result<Option<Look>, Error> {
        let mut looks = self.look();
        let speaker = self.guarded().cluster.speaker.as_ref();
        if let Some(look) = speaker.and_then(|it| looks.remove(it)) {
            return look.map(Some);
        }
        let mut errors = looks
            .into_iter()
            .filter_map(|(alias, it)| Some(it.err()?.within(&alias)));
        errors.next().map_or(Ok(None), Err)
    }

    /// Carries out an operation, and returns its output.
    pub(super) fn run(&mut self, operation: &RemoteOperation) -> Result<String, Error> {
        self.begin(operation);
        let result = self.answer_to(operation).and_then(Error::check);
        self.end(&result);
        result
    }

    fn answer_to(&mut self, operation: &RemoteOperation) -> Result<Answer, Error> {
        let begun = self.guarded().cluster.begin(operation, None)?;
        let is_move = matches!(operation, RemoteOperation::Role(..));
        let limit = self.now() + if is_move { MOVE_MAX } else { ANSWER_MAX };
        loop {
            let now = self.now();
            // A session may outlive its node by minutes, which a service has no time for.
            let is_lost = is_move && self.polls().is_some_and(|it| it.has_lost(&begun.alias));
            let limit = if is_lost { now } else { limit };
            if let Some(answer) = self.guarded().cluster.result(&begun, now, limit) {
                return answer;
            }
            self.tick();
        }
    }

    /// Returns the state that Pacemaker would reach by these operations, or by itself.
    pub(super) fn forecast(&mut self, operations: &[RemoteOperation]) -> Result<Look, Error> {
        let cluster = &self.guarded().cluster;
        let node = cluster.speaker.clone().ok_or_else(no_member)?;
        let limit = cluster.clock.now() + POLL_MAX;
        let steps = [operations.to_vec()];
        cluster.send(&node, Channel::Main, Request::Forecast(&steps))?;
        loop {
            let cluster = &self.guarded().cluster;
            if let Some(answer) = cluster.receive(&node, Channel::Main, cluster.clock.now(), limit)
            {
                return forecast::last_state(answer);
            }
            self.tick();
        }
    }
}
