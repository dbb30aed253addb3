//! Begins the *job* (the commands) of each step of a failover test, waits until polls of the real
//! cluster show its effects, and decides whether the step has passed, failed or is inconclusive.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use lab_session::Rest;
use lab_session::claims::{Mismatch, Truth};

use super::effects::Effect;
use super::jobs::{MANUAL_MAX, Order};
use super::{Job, RealTarget};
use crate::error::Error;
use crate::operation::RemoteOperation;

/// How long a fault that polls do not show may take to reach a role: the default IsAlive interval,
/// and some.
pub(super) const LATENCY: Duration = Duration::from_secs(75);
/// How long a cluster may take to notice a fault.
const DETECTION_MAX: Duration = Duration::from_secs(180);

/// A job that has not been reported to the player.
#[derive(Debug)]
pub(super) struct Underway {
    pub(super) job: Job,
    began: Timestamp,
    heal_after: Option<Duration>,
    // When its commands ended, and how.
    ended: Option<(Timestamp, Result<(), Error>)>,
    // Whether it was sent a second time, after neither an answer nor an effect.
    is_repeated: bool,
}

/// An effect that the cluster is not at `rest` without, until a time; `None` stands for one that
/// polls cannot show.
#[derive(Debug)]
pub(super) struct Awaited {
    pub(super) effect: Option<Effect>,
    rest: Rest,
    since: Timestamp,
    pub(super) until: Timestamp,
}

impl Awaited {
    /// Returns whether it waits for a node to leave that will return by itself.
    pub(super) fn is_for_restart(&self) -> bool {
        matches!(self.effect, Some(Effect::Gone { returns: true, .. }))
    }
}

#[derive(Debug, Default)]
pub(super) struct Progress {
    pub(super) underway: BTreeMap<usize, Underway>,
    pub(super) awaited: Vec<Awaited>,
    /// The steps whose faults end by themselves, with that time.
    pub(super) timed: Vec<(usize, Timestamp)>,
    /// The roles that a step has taken offline, wholly or in part.
    pub(super) stopped: BTreeSet<GroupId>,
    /// The roles that have not worked on a node, each with that node.
    pub(super) failed_on: Vec<(GroupId, NodeId)>,
}

impl Progress {
    /// Returns whether a step or its effect keeps the cluster from reaching `rest`.
    pub(super) fn is_open(&self, rest: Rest, now: Timestamp) -> bool {
        !self.underway.is_empty()
            || self
                .awaited
                .iter()
                .any(|it| it.rest <= rest && now < it.until)
            || (rest == Rest::Final && !self.timed.is_empty())
    }

    /// Returns whether a step is under way that migrates guests live.
    pub(super) fn is_migrating(&self) -> bool {
        let mut operations = self.underway.values().flat_map(|it| &it.job.operations);
        operations.any(RemoteOperation::migrates)
    }
}

impl RealTarget<'_> {
    /// Begins the job of a step, which in the simulator changes the `predicted` roles.
    pub(super) fn begin(
        &mut self,
        id: usize,
        job: Result<Job, String>,
        predicted: &BTreeSet<GroupId>,
        heal_after: Option<Duration>,
    ) {
        let admitted = job.and_then(|it| self.admit(&it, predicted).map(|()| it));
        let ended = admitted
            .as_ref()
            .err()
            .map(|why| (self.now, Err(Error::Hindered(why.clone()))));
        let job = admitted.inspect(|it| self.send(id, it)).unwrap_or_default();
        if let [Effect::Switched(role, _, is_on)] = job.effects[..] {
            self.progress.stopped.remove(&role);
            self.progress.stopped.extend((!is_on).then_some(role));
        }
        if job.is_repair {
            self.progress
                .awaited
                .retain(|it| !it.effect.as_ref().is_some_and(Effect::lasts));
        }
        for effect in job.effects.iter().filter(|it| !it.is_outcome()) {
            let time = match effect {
                Effect::Back(_) | Effect::Gone { returns: true, .. } => {
                    self.binding.survey.file.boot_timeout
                }
                _ if job.is_manual() => MANUAL_MAX,
                _ => DETECTION_MAX,
            };
            self.wait_for(Some(effect.clone()), Rest::Settled, time);
        }
        let underway = Underway {
            job,
            began: self.now,
            heal_after,
            ended,
            is_repeated: false,
        };
        self.progress.underway.insert(id, underway);
    }

    /// Checks a job against the user's consent, and prepares the supervisor and the ledger for it.
    fn admit(&mut self, job: &Job, predicted: &BTreeSet<GroupId>) -> Result<(), String> {
        let binding = self.binding;
        let is_down = |role| binding.was_offline(role) && !job.gives_back() && !self.is_up(role);
        let mut others = job.roles.difference(&self.terms.allowed);
        if let Some(role) = others.find(|it| binding.is_service(**it) && !is_down(**it)) {
            return Err(format!(
                "it would interrupt {}, which the rehearsal had not predicted",
                binding.role_name(*role)
            ));
        }
        if !job.gives_back() {
            binding.check_rights(job, |node| self.polls.of(node))?;
        }
        Ok(self.plan_for(job, predicted)?)
    }

    fn send(&mut self, id: usize, job: &Job) {
        let is_fault = job.is_manual() && job.effects.iter().any(|it| it.reversed().is_some());
        let endangered = self
            .binding
            .aliases()
            .filter(|(node, _)| is_fault && job.nodes.contains(*node));
        self.jobs.push(Order {
            id,
            job: job.clone(),
            endangered: endangered.map(|(_, alias)| alias).collect(),
        });
    }

    fn wait_for(&mut self, effect: Option<Effect>, rest: Rest, time: Duration) {
        let since = self.now;
        let until = self.now + time;
        self.progress.awaited.push(Awaited {
            effect,
            rest,
            since,
            until,
        });
    }

    /// Expects the nodes back that steps have taken away.
    pub(super) fn await_return_of_nodes(&mut self) {
        for node in self.planned.gone.iter() {
            let effect = Effect::Back([node].into_iter().collect());
            self.wait_for(Some(effect), Rest::Recovered, Duration::ZERO);
        }
    }

    /// Tells the commands which nodes are members that no fault has been aimed at.
    pub(super) fn route_commands(&mut self) {
        let leaving = Vec::from_iter(self.planned.gone.iter().map(|it| self.binding.alias(it)));
        let members = self
            .polls
            .speaker
            .iter()
            .chain(self.polls.members().map(|(alias, _)| alias));
        let members = Vec::from_iter(members.filter(|it| !leaving.contains(&it.as_str())));
        let cluster = &mut self.guarded.cluster;
        members
            .iter()
            .filter(|it| !self.jobs.uses(it))
            .for_each(|it| cluster.note_return(it));
        cluster.speaker = members
            .first()
            .copied()
            .or(self.polls.speaker.as_ref())
            .cloned();
    }

    /// Sends the commands that are due, and notes the jobs that have ended.
    pub(super) fn advance_jobs(&mut self) {
        self.heal_timed_faults();
        if self.jobs.is_idle() {
            return;
        }
        self.route_commands();
        let ended = self.jobs.advance(&mut self.guarded, &self.binding.survey);
        self.now = self.guarded.cluster.clock.now();
        if let Some((id, result)) = ended
            && let Some(it) = self.progress.underway.get_mut(&id)
        {
            if result.is_ok() && (!it.job.is_manual() || it.job.check.is_some()) {
                self.outages.note_fault(&it.job, self.now);
                it.job
                    .effects
                    .iter()
                    .for_each(|it| self.planned.note_verified(it));
            }
            (it.ended, self.seen.changed_at) = (Some((self.now, result)), self.now);
        }
    }

    /// Begins the repairs of timed faults that are due, and collects their results.
    fn heal_timed_faults(&mut self) {
        let now = self.now;
        for (id, _) in Vec::from_iter(
            self.progress
                .timed
                .extract_if(.., |(_, until)| *until <= now),
        ) {
            let job = self.translator.heal(id);
            // The complement of a step's id is that of its repair.
            self.begin(!id, Ok(job), &BTreeSet::new(), None);
        }
        for id in Vec::from_iter(
            self.progress
                .underway
                .range(usize::MAX / 2..)
                .map(|(id, _)| *id),
        ) {
            if let Some(Err(why)) = self.take_result(id) {
                self.raise(
                    Mismatch::Unknown(format!("a fault did not end in time: {why}")),
                    false,
                );
            }
        }
    }

    /// Ends the waits for the effects that the polls show.
    pub(super) fn follow_effects(&mut self) {
        for it in std::mem::take(&mut self.progress.awaited) {
            let is_shown =
                |effect: &&Effect| self.seen.at > it.since && self.shows(effect, it.since).is_ok();
            let Some(effect) = it.effect.as_ref().filter(is_shown) else {
                self.progress.awaited.push(it);
                continue;
            };
            self.planned.note_shown(effect);
            if let Effect::Gone {
                nodes,
                returns: true,
            } = effect
            {
                let time = self.binding.survey.file.boot_timeout;
                self.wait_for(Some(Effect::Back(*nodes)), Rest::Recovered, time);
            }
        }
    }

    /// Returns the result of a job once it is known, and then forgets the job.
    pub(super) fn take_result(&mut self, id: usize) -> Option<Truth> {
        let it = self.progress.underway.get(&id)?;
        let result = self.cut_short(it).or_else(|| self.outcome(it))?;
        if result.is_err() && self.never_arrived(it) {
            let it = self.progress.underway.get_mut(&id)?;
            (it.ended, it.is_repeated) = (None, true);
            let job = it.job.clone();
            self.send(id, &job);
            return None;
        }
        let it = self.progress.underway.remove(&id)?;
        self.progress
            .timed
            .extend(it.heal_after.map(|after| (id, self.now + after)));
        if let (Err(Mismatch::False(_)), [Effect::Arrived(role, _)]) =
            (&result, it.job.effects.as_slice())
        {
            self.progress
                .failed_on
                .extend(it.job.nodes.iter().map(|node| (*role, node)));
        }
        if result.is_err() {
            // The rollback still has to wait for a node that may be about to restart.
            let may_restart = !matches!(
                it.ended,
                Some((
                    _,
                    Err(Error::Refused(_) | Error::Denied(_) | Error::Hindered(_))
                ))
            );
            self.progress
                .awaited
                .retain(|it| may_restart && it.is_for_restart());
        } else if it.job.check.is_some() {
            self.progress
                .awaited
                .retain(|awaited| awaited.since != it.began);
            self.wait_for(None, Rest::Settled, LATENCY);
        }
        Some(result)
    }

    /// Returns the result of a job that an urgent alarm does not wait for.
    fn cut_short(&self, it: &Underway) -> Option<Truth> {
        self.alarm.as_ref().filter(|it| it.is_urgent)?;
        let mut outcomes = it.job.effects.iter().filter(|it| it.is_outcome());
        let missed = outcomes.try_for_each(|effect| self.shows(effect, it.began));
        Some(match missed {
            Err(Mismatch::False(_)) if self.outages.is_exceeded() => missed,
            _ => Err(Mismatch::Unknown(
                "the test ended before this step did".to_owned(),
            )),
        })
    }

    /// Returns whether a request has had neither an answer nor any effect, so that sending it once
    /// more does no harm.
    fn never_arrived(&self, it: &Underway) -> bool {
        matches!(&it.ended, Some((_, Err(why))) if why.is_unanswered())
            && is_request(&it.job)
            && !it.is_repeated
            && self.alarm.is_none()
            && self
                .seen
                .states
                .last()
                .is_none_or(|last| last.at <= it.began)
    }

    fn outcome(&self, it: &Underway) -> Option<Truth> {
        // A request, such as a move, fails if the cluster refuses it or comes to rest without its
        // effect. A fault only has to take effect. A command that did not get through is
        // inconclusive, and `None` means that the result is not known yet.
        let (ended_at, answer) = it.ended.as_ref()?;
        let refusal = match answer {
            Ok(()) => None,
            Err(Error::Refused(why)) if !it.is_repeated => Some(why),
            // The polls show what has become of a request whose answer was lost. Its repetition
            // may be refused only because the first one has arrived after all.
            Err(why) if (why.is_unanswered() || it.is_repeated) && is_request(&it.job) => {
                let unknown =
                    |found| Mismatch::Unknown(format!("{found}, and no answer has come: {why}"));
                return Some(self.outcome_at_rest(it)?.map_err(unknown));
            }
            // A node that restarts may end the session before its answer is out.
            Err(why) if why.is_unanswered() && self.may_have_restarted(it) => None,
            Err(why) => return Some(Err(Mismatch::Unknown(why.to_string()))),
        };
        let found = match it.job.effects.iter().any(Effect::is_outcome) {
            true => self.outcome_at_rest(it)?,
            false if refusal.is_some() => Ok(()),
            false => return self.outcome_of_fault(it),
        };
        match (found, refusal) {
            (Err(_), _) if it.job.is_manual() && self.now < *ended_at + MANUAL_MAX => None,
            (Err(found), Some(why)) => Some(Err(Mismatch::False(format!("{found}: {why}")))),
            (Ok(()), Some(why)) => Some(Err(Mismatch::False(why.clone()))),
            (found, None) => Some(found),
        }
    }

    /// Returns whether a job restarts nodes that have left, or still may.
    fn may_have_restarted(&self, it: &Underway) -> bool {
        let mut own = self
            .progress
            .awaited
            .iter()
            .filter(|awaited| awaited.since == it.began);
        matches!(it.job.effects[..], [Effect::Gone { returns: true, .. }])
            && (self.now < it.began + DETECTION_MAX || !own.any(Awaited::is_for_restart))
    }

    fn outcome_at_rest(&self, it: &Underway) -> Option<Truth> {
        let mut outcomes = it.job.effects.iter().filter(|it| it.is_outcome());
        self.is_at_rest()
            .then(|| outcomes.try_for_each(|effect| self.shows(effect, it.began)))
    }

    fn outcome_of_fault(&self, it: &Underway) -> Option<Truth> {
        // Our own faults are verified where they are made, except that a node must have left before
        // it can be expected back.
        let is_needed = |effect: &&Effect| {
            (it.job.is_manual() && it.job.check.is_none())
                || matches!(effect, Effect::Gone { returns: true, .. })
        };
        let own = self
            .progress
            .awaited
            .iter()
            .filter(|awaited| awaited.since == it.began);
        for (effect, until) in
            own.filter_map(|it| Some((it.effect.as_ref().filter(is_needed)?, it.until)))
        {
            if self.now < until {
                return None;
            }
            if let Err(found) = self.shows(effect, it.began) {
                return Some(Err(Mismatch::Unknown(format!(
                    "it has had no effect: {found}"
                ))));
            }
        }
        Some(Ok(()))
    }
}

/// Returns whether a job only asks the cluster for changes that polls show.
fn is_request(job: &Job) -> bool {
    !job.is_manual() && !job.effects.is_empty() && job.effects.iter().all(Effect::is_outcome)
}
