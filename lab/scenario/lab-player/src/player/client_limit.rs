//! Checks the limits on a client's outages.
//!
//! A limit covers the outages of its step. Standing alone it covers those so far, and before any
//! fault or with `always` those up to the end of the run. An outage counts as a whole.

mod aftermath;

use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_file::model::{Claim, ClockStart, Expectation, Mode, Timing};
use lab_report::report::Verdict;
use lab_session::claims::Found;
use lab_session::settling::Rest;

use super::Player;
use super::early::Early;
use super::facts::{Facts, check_pause};

/// The interval at which clients are polled, because the backend does not report their replies as a
/// change of the lab.
pub(super) const CLIENT_POLL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    SoFar,
    /// Up to the next fault or action, because the step's fault may outlast its expectations.
    Step,
    Run,
}

/// A limit on a client's outages.
#[derive(Clone, Debug)]
pub(super) struct ClientLimit {
    pub(super) row: usize,
    client: usize,
    scope: Scope,
    timing: Timing,
    period: Range<Timestamp>,
    least: Duration,
    most: Option<Duration>,
    /// The end of `for`.
    not_before: Timestamp,
    /// The end of `within`, by which an outage of `least` has to begin.
    deadline: Timestamp,
    settled_at: Option<Timestamp>,
    /// When it is checked next; `None` while it waits for the end of the run.
    next_check: Option<Timestamp>,
}

impl ClientLimit {
    fn poll(&mut self, facts: &mut Facts<'_>) -> Option<Found> {
        let (now, client) = (facts.target.now(), &facts.clients[self.client]);
        self.next_check.filter(|it| *it <= now)?;
        let longest = client.longest_in(self.period.clone());
        let found = check_pause(client, self.period.clone(), self.least, self.most);
        if self.period.end <= now || self.most.is_some_and(|most| longest > Some(most)) {
            return Some(found);
        }
        let held_until = Some(self.not_before).filter(|it| *it > now);
        self.next_check = facts.unsettled_until(Rest::Settled).or(held_until);
        if self.next_check.is_some() {
            self.settled_at = None;
            return None;
        }
        self.next_check = Some(now + CLIENT_POLL);
        let settled_at = *self.settled_at.get_or_insert(now);
        let is_measured = client.answered_at() >= settled_at
            || (longest.is_none() && client.tried_at() >= settled_at);
        let is_decided = match found {
            Ok(()) => is_measured || self.most.is_none(),
            Err(_) => is_measured && now >= self.deadline,
        };
        is_decided.then_some(found)
    }
}

/// Returns whether an expectation is checked as such a limit.
pub(super) fn is_client_limit(expectation: &Expectation) -> bool {
    matches!(expectation.claim, Claim::Workload { .. }) && expectation.timing.mode != Mode::Once
}

impl Player<'_> {
    /// Begins to check an expectation if it is such a limit, and returns whether it is.
    pub(super) fn begin_client_limit(
        &mut self,
        row: usize,
        expectation: &Expectation,
        early: Option<&Early>,
    ) -> bool {
        let (now, timing) = (self.now(), expectation.timing);
        let Claim::Workload {
            name,
            pause_min,
            pause_max,
        } = &expectation.claim
        else {
            return false;
        };
        let applies = is_client_limit(expectation);
        let Some(client) = self
            .clients
            .iter()
            .position(|it| applies && it.name() == name)
        else {
            return false;
        };
        let is_in_step = expectation.clock == ClockStart::Step;
        let step_began = early.filter(|_| is_in_step).map(|it| it.began);
        let began = early.and_then(|it| it.is_next_since).unwrap_or(now);
        let (scope, from) = match step_began {
            _ if timing.always => (Scope::Run, step_began.unwrap_or(began)),
            Some(began) => (Scope::Step, began),
            None if self.disruptions.is_empty() => (Scope::Run, Timestamp::ZERO),
            None => (Scope::SoFar, Timestamp::ZERO),
        };
        self.client_limits.push(ClientLimit {
            row,
            client,
            scope,
            timing,
            period: from..Timestamp::NEVER,
            least: *pause_min,
            most: *pause_max,
            not_before: began + timing.held_for.unwrap_or_default(),
            deadline: early.map_or(now, |it| it.began) + timing.within.unwrap_or_default(),
            settled_at: None,
            next_check: (scope != Scope::Run).then_some(now),
        });
        true
    }

    /// Checks the limits that are due; returns whether one of those in `rows` is still waited for.
    pub(super) fn awaits_client_limits(&mut self, rows: &Range<usize>) -> bool {
        let mut limits = std::mem::take(&mut self.client_limits);
        limits.retain_mut(|limit| {
            let Some(found) = rows
                .contains(&limit.row)
                .then(|| limit.poll(&mut self.facts()))
                .flatten()
            else {
                return true;
            };
            let goes_on =
                found.is_ok() && limit.scope == Scope::Step && limit.period.end == Timestamp::NEVER;
            match found {
                Ok(()) if self.has_passed(limit.row) => {}
                Ok(()) => {
                    self.decide(limit.row, Verdict::Passed, None);
                    self.note_check(true);
                }
                Err(why) => self.decide(limit.row, Verdict::Failed, Some(why)),
            }
            if !goes_on && self.has_passed(limit.row) && limit.most.is_some() {
                self.check_span_under_loss(limit.row, limit.timing);
            }
            limit.next_check = None;
            if !goes_on {
                limit.period.end = limit.period.end.min(self.now());
                self.decided_limits.push(limit.clone());
            }
            goes_on
        });
        self.client_limits = limits;
        self.client_limits
            .iter()
            .any(|it| it.next_check.is_some() && rows.contains(&it.row))
    }

    pub(super) fn client_limit_deadline(&self) -> Option<Timestamp> {
        self.client_limits
            .iter()
            .filter_map(|it| it.next_check)
            .min()
    }

    /// Decides the limits of the steps that have ended, because a fault or action begins.
    pub(super) fn end_client_limits_of_steps(&mut self) {
        let (now, mut rows) = (self.now(), Vec::new());
        for limit in &mut self.client_limits {
            if limit.scope == Scope::Step && limit.next_check.is_none() {
                (limit.period.end, limit.next_check) = (now, Some(now));
                rows.push(limit.row);
            }
        }
        for row in rows {
            self.awaits_client_limits(&(row..row + 1));
        }
    }

    /// Makes all limits due, at the end of the run.
    pub(super) fn end_client_limits(&mut self) {
        let (now, has_failed) = (self.now(), self.first_failure.is_some());
        for limit in &mut self.client_limits {
            (limit.scope, limit.next_check) = (Scope::SoFar, Some(now));
            // The verdict of a run that has failed needs no further measurement.
            if has_failed {
                limit.period.end = now;
            }
        }
    }
}
