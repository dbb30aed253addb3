//! Runs a `do` step: sends the action to an available member and checks how it ends.

use std::time::Duration;

use admin_api::Operation;
use base::Timestamp;
use lab_file::model::{Action, Ending, ReplicaState};
use lab_report::report::{Ended, Step, Verdict};
use lab_session::ClusterUnderTest;
use lab_session::operation::{OPERATION_MAX, Outcome, Underway};
use lab_session::session::Unfit;
use lab_session::settling::Rest;
use top::api::AdminReply;

use super::decision::Decision;
use super::rows::Rows;
use super::testbed::Testbed;

/// The timeout for finding a member to ask and, if the step does not wait for the end of the
/// operation, for the reply.
const ANSWER_MAX: Duration = Duration::from_secs(90);

/// An action whose replies or outcome are awaited.
pub(super) struct Answers<'s> {
    action: &'s Action,
    // How the step expects the action to end.
    ending: Ending,
    row: usize,
    /// The operation; `None` while no member can be asked. After each loss of a node, the cluster
    /// accepts no calls for some seconds, until it has a new membership view.
    underway: Option<Underway>,
    since: Timestamp,
}

impl<'s> Answers<'s> {
    /// Creates the wait for `action`, which is the step in this row of the report.
    pub(super) fn to(action: &'s Action, ending: Ending, row: usize, now: Timestamp) -> Self {
        Self {
            action,
            ending,
            row,
            underway: None,
            since: now,
        }
    }

    /// Returns when the step has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Timestamp {
        let next = self.underway.as_ref().and_then(Underway::deadline);
        next.unwrap_or(Timestamp::NEVER)
            .min(self.since + self.timeout())
    }

    fn waits_for_end(&self) -> bool {
        matches!(self.ending, Ending::Succeeds | Ending::Fails(_))
    }

    fn timeout(&self) -> Duration {
        match self.underway {
            Some(_) if self.waits_for_end() => OPERATION_MAX,
            _ => ANSWER_MAX,
        }
    }

    /// Advances the step; returns whether it is over.
    pub(super) fn poll(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        unawaited: &mut Unawaited,
    ) -> bool {
        let decision = self.decision(testbed.target);
        // A user is told at once that there is no cluster, and only a regroup is waited out.
        let is_hopeless = rows.taken_over
            && self.underway.is_none()
            && testbed.target.unsettled_until(Rest::Settled).is_none();
        let is_late = is_hopeless || testbed.now() >= self.since + self.timeout();
        let late = || self.timed_out(testbed.target);
        let Some(decision) = decision.or_else(|| is_late.then(late)) else {
            return false;
        };
        let verdict = decision.verdict;
        rows.decide(testbed, self.row, decision);
        if verdict == Verdict::Failed
            && let Some(outcome) = self
                .underway
                .as_mut()
                .and_then(|it| testbed.target.outcome(it))
        {
            let ended = ended(outcome, testbed.now());
            rows.steps[self.row].ended = Some(ended);
        }
        if matches!(
            self.ending,
            Ending::Succeeds | Ending::Fails(_) | Ending::Refused(_)
        ) && *self.action != Action::Heal
        {
            rows.note_check(testbed, self.ending != Ending::Succeeds);
        }
        if (self.ending, verdict) == (Ending::Accepted, Verdict::Passed) {
            let row = self.row;
            unawaited.open.extend(
                self.underway
                    .take()
                    .map(|underway| Accepted { row, underway }),
            );
        }
        true
    }

    fn decision(&mut self, target: &mut dyn ClusterUnderTest) -> Option<Decision> {
        // The replies decide a step that expects acceptance or a refusal. One that expects success
        // also waits for the end of the operation, and one that expects a failure looks only there.
        if self.underway.is_none() {
            if self.synchronizing(target).is_some() {
                return None;
            }
            match target.session_mut()?.act(self.action) {
                Ok(underway) => self.underway = Some(underway),
                Err(Unfit::NobodyToAsk) => return None,
                Err(why) => return Some(Decision::inconclusive(why)),
            }
        }
        // "Try again" is no answer to a step that expects another error.
        let awaits_error = matches!(self.ending, Ending::Refused(Some(_)))
            && self
                .by_replies(target)
                .is_some_and(|it| it.verdict == Verdict::Failed);
        if (awaits_error || matches!(self.ending, Ending::Succeeds | Ending::Accepted))
            && self
                .underway
                .as_mut()
                .zip(target.world_mut())
                .is_some_and(|(it, world)| it.retries(world))
        {
            return None;
        }
        if !matches!(self.ending, Ending::Fails(_)) {
            let replied = self.by_replies(target)?;
            if replied.verdict != Verdict::Passed || !self.waits_for_end() {
                return Some(replied);
            }
        }
        let outcome = target.outcome(self.underway.as_mut()?)?;
        Some(match (self.ending, &outcome) {
            (Ending::Fails(_), Outcome::Succeeded) => Decision::failed("it has succeeded"),
            (Ending::Fails(wanted), Outcome::Refused(it) | Outcome::Failed(it))
                if wanted.is_none_or(|code| it.code == Some(code)) =>
            {
                self.doubt(target).unwrap_or(Decision::PASSED)
            }
            _ => Decision::failed_if(outcome.error()),
        })
    }

    /// Returns the target node of an availability group's planned failover, if the step expects
    /// success and the synchronous replica there is still catching up. SQL Server would refuse the
    /// failover until then.
    fn synchronizing(&self, target: &dyn ClusterUnderTest) -> Option<&'s str> {
        let Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss: false,
        } = self
            .action
            .operation()
            .filter(|_| self.ending == Ending::Succeeds)?
        else {
            return None;
        };
        let world = target.world()?;
        let group = world.plan.names.group(group)?;
        let node = world.plan.names.node(to)?;
        let catches_up = |id| {
            let replica = world.plan.products.sql.get(&id)?.replica(node)?;
            let state = world.outside.products().availability_group(id)?.state(node);
            Some(replica.is_synchronous && state == ReplicaState::Synchronizing)
        };
        let mut resources = world.plan.model.of_group(group);
        resources
            .any(|(id, _)| catches_up(id) == Some(true))
            .then_some(to)
    }

    /// Returns the verdict from the replies alone, as soon as one reply is wrong or all have come.
    fn by_replies(&self, target: &dyn ClusterUnderTest) -> Option<Decision> {
        let requests = self.underway.as_ref()?.requests();
        let replies = || {
            requests
                .iter()
                .filter_map(|it| target.session()?.answer(*it))
        };
        let wrong = match requests {
            [] => self.wrong(&self.underway.as_ref()?.own_reply()),
            _ => replies().find_map(|it| self.wrong(it)),
        };
        let is_complete = replies().count() == requests.len();
        let right = || self.doubt(target).unwrap_or(Decision::PASSED);
        wrong
            .map(Decision::failed)
            .or_else(|| is_complete.then(right))
    }

    /// Describes how a reply differs from the expected one; `None` if it matches.
    fn wrong(&self, reply: &AdminReply) -> Option<String> {
        match (reply, self.ending, self.action) {
            (AdminReply::Refused { code, .. }, Ending::Refused(wanted), _)
                if wanted.is_none_or(|it| it == *code) =>
            {
                None
            }
            (AdminReply::Refused { code, reason, .. }, ..) => {
                Some(format!("the cluster refused with error {code}: {reason}"))
            }
            (_, Ending::Refused(Some(code)), _) => {
                Some(format!("it was not refused with error {code}"))
            }
            (_, Ending::Refused(None), _) => Some("it was not refused".to_owned()),
            (AdminReply::Data { bytes }, _, Action::ExpectPage { value, .. }) => {
                let found = lab_session::session::page_text(bytes);
                (found != *value).then(|| format!("`{found}` was read, not `{value}`"))
            }
            _ => None,
        }
    }

    /// Returns an inconclusive verdict if the step expects any error, and the error leaves open
    /// whether the action was carried out.
    fn doubt(&self, target: &dyn ClusterUnderTest) -> Option<Decision> {
        let takes_any = matches!(self.ending, Ending::Refused(None) | Ending::Fails(None));
        let mut requests = self
            .underway
            .as_ref()
            .filter(|_| takes_any)?
            .requests()
            .iter();
        requests.find_map(|it| match target.session()?.answer(*it)? {
            AdminReply::Refused {
                reason,
                definite: false,
                ..
            } => Some(Decision::inconclusive(format!(
                "its outcome is unknown: {reason}"
            ))),
            _ => None,
        })
    }

    fn timed_out(&self, target: &dyn ClusterUnderTest) -> Decision {
        let seconds = self.timeout().as_secs();
        let why = match &self.underway {
            None if let Some(node) = self.synchronizing(target) => {
                format!("the replica on {node} is still SYNCHRONIZING after {seconds} s")
            }
            None => Unfit::NobodyToAsk.to_string(),
            Some(underway) if self.waits_for_end() => {
                let what = target.waits_for(underway);
                format!("it has not ended within {seconds} s: still waiting for {what}")
            }
            Some(_) => format!("no answer came within {seconds} s"),
        };
        Decision::inconclusive(why)
    }
}

fn ended(outcome: Outcome, at: Timestamp) -> Ended {
    Ended {
        at: at.into(),
        is_refusal: matches!(outcome, Outcome::Refused(_)),
        error: match outcome {
            Outcome::Succeeded => None,
            Outcome::Refused(it) | Outcome::Failed(it) => Some(it),
        },
    }
}

/// The operations whose steps have passed without waiting for their end.
#[derive(Clone, Debug, Default)]
pub(super) struct Unawaited {
    open: Vec<Accepted>,
}

#[derive(Clone, Debug)]
struct Accepted {
    row: usize,
    underway: Underway,
}

impl Unawaited {
    /// Notes the end of each operation in its row, with a warning if it has failed.
    pub(super) fn poll(&mut self, target: &mut dyn ClusterUnderTest, rows: &mut [Step]) {
        self.open.retain_mut(|Accepted { row, underway }| {
            let Some(outcome) = target.outcome(underway) else {
                return true;
            };
            rows[*row].warning = outcome.error();
            rows[*row].ended = Some(ended(outcome, target.now()));
            false
        });
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.open
            .iter()
            .filter_map(|it| it.underway.deadline())
            .min()
    }

    pub(super) fn last_row(&self) -> Option<usize> {
        Some(self.open.last()?.row)
    }
}
