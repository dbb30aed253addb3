//! Checks the limits on a client's outages.
//!
//! A limit covers the outages of its step. Standing alone it covers those so far, and before any
//! fault or with `always` those up to the end of the run. An outage counts as a whole, so one that
//! has failed a limit is played to its end before the report gives its length and cause.

use std::ops::Range;
use std::time::Duration;

use base::{ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_backend::trouble::{Miss, Overrun};
use lab_file::model::{Claim, ClockStart, Expectation, Timing};
use lab_report::report::{LimitKind, MeasuredLimit, Verdict};
use lab_session::claims::Found;
use lab_session::settling::Rest;

use super::decision::Decision;
use super::early::{Early, is_client_limit};
use super::rows::Rows;
use super::testbed::{CLIENT_POLL, Testbed, check_pause};
use crate::workload::Record;

/// How long the simulator goes on after a limit has failed. It exceeds the longest default of
/// RetryPeriodOnFailure, an hour, plus that of HostRecordTTL.
const SIMULATED_MAX: Duration = Duration::from_secs(90 * 60);
/// The same for a lab on the wall clock, for which somebody waits.
const REAL_MAX: Duration = Duration::from_secs(5 * 60);
/// How long a client gets to find its server once nothing else is awaited, besides its interval.
const RECONNECT_TIME: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    SoFar,
    /// Up to the next fault or action, because the step's fault may outlast its expectations.
    Step,
    Run,
}

#[derive(Clone, Debug)]
pub(super) struct ClientLimit {
    pub(super) row: usize,
    // The client's index in `Testbed::clients`.
    client: usize,
    scope: Scope,
    timing: Timing,
    // The time that it covers, in which the longest outage has to last from `least` to `most`.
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
    fn poll(&mut self, testbed: &mut Testbed<'_>) -> Option<Found> {
        // An outage that is too long, or the end of the period, decides at once. Otherwise the
        // cluster has to settle first and, unless a lower limit is the only one and is met, the
        // client has to ask it again.
        let now = testbed.now();
        let client = &testbed.clients[self.client];
        self.next_check.filter(|it| *it <= now)?;
        let longest = client.longest_in(self.period.clone());
        let found = check_pause(client, self.period.clone(), self.least, self.most);
        if self.period.end <= now || self.most.is_some_and(|most| longest > Some(most)) {
            return Some(found);
        }
        let held_until = Some(self.not_before).filter(|it| *it > now);
        self.next_check = testbed.unsettled_until(Rest::Settled).or(held_until);
        if self.next_check.is_some() {
            self.settled_at = None;
            return None;
        }
        self.next_check = Some(now + CLIENT_POLL);
        let client = &testbed.clients[self.client];
        let settled_at = *self.settled_at.get_or_insert(now);
        let is_measured = client.answered_at() >= settled_at
            || (longest.is_none() && client.tried_at() >= settled_at);
        let is_decided = match found {
            Ok(()) => is_measured || self.most.is_none(),
            Err(_) => is_measured && now >= self.deadline,
        };
        is_decided.then_some(found)
    }

    fn covers(&self, outage: &Range<Timestamp>) -> bool {
        outage.start < self.period.end && outage.end > self.period.start
    }

    /// Returns a function that says when to look again while the outage that has failed this limit
    /// may still end, and `None` after that.
    pub(super) fn outage_wait(&self) -> impl FnMut(&mut Testbed<'_>) -> Option<Timestamp> {
        let mut busy_at = self.period.end;
        move |testbed| {
            // On a real cluster the rollback comes first.
            let is_simulated = testbed.target.world()?.info.is_simulated;
            let end = self.period.end
                + if is_simulated {
                    SIMULATED_MAX
                } else {
                    REAL_MAX
                };
            let now = testbed.now();
            let client = &testbed.clients[self.client];
            client
                .open_outage()
                .filter(|_| client.answered_at() < self.period.end)?;
            let may_recover = client.awaits_own_timer()
                || testbed.target.unsettled_until(Rest::Final).is_some()
                || (is_simulated && testbed.target.world().is_some_and(has_failed_resource));
            if may_recover {
                busy_at = now;
            }
            (now < end.min(busy_at + client.interval() + RECONNECT_TIME)).then_some(now + POLL)
        }
    }

    /// Returns the outage that has exceeded this limit, as a miss.
    pub(super) fn miss(&self, clients: &[Record]) -> Option<Miss> {
        let client = &clients[self.client];
        let longest = client.outages_in(self.period.clone()).max_by_key(length)?;
        let overrun = length(&longest).checked_sub(self.most?)?;
        Some(Miss::new(longest, Overrun::By(overrun)))
    }

    /// Describes the outage that has failed this limit, with its length so far.
    pub(super) fn failure(&self, clients: &[Record], hides_cause: bool) -> Option<String> {
        let client = &clients[self.client];
        let mut why = check_pause(client, self.period.clone(), Duration::ZERO, self.most).err()?;
        let longest = client
            .all_outages()
            .filter(|it| self.covers(it))
            .max_by_key(length);
        let cause = longest
            .filter(|_| !hides_cause)
            .and_then(|it| client.cause_of(it));
        why.extend(cause.map(|it| format!("; {it}")));
        Some(why)
    }
}

/// All limits of a run. Each is either open or decided.
#[derive(Default)]
pub(super) struct ClientLimits {
    open: Vec<ClientLimit>,
    decided: Vec<ClientLimit>,
}

impl ClientLimits {
    /// Begins to check an expectation if it is a limit, and returns whether it is.
    pub(super) fn begin(
        &mut self,
        testbed: &Testbed<'_>,
        rows: &Rows<'_>,
        row: usize,
        expectation: &Expectation,
        early: Option<&Early>,
    ) -> bool {
        let now = testbed.now();
        let timing = expectation.timing;
        let Claim::Workload {
            name,
            pause_min,
            pause_max,
        } = &expectation.claim
        else {
            return false;
        };
        let applies = is_client_limit(expectation);
        let Some(client) = testbed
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
            None if rows.disruptions.is_empty() => (Scope::Run, Timestamp::ZERO),
            None => (Scope::SoFar, Timestamp::ZERO),
        };
        self.open.push(ClientLimit {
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

    /// Checks the limits that are due; returns whether one in the rows `range` is still awaited.
    pub(super) fn awaits(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        range: &Range<usize>,
    ) -> bool {
        self.open.retain_mut(|limit| {
            let Some(found) = range
                .contains(&limit.row)
                .then(|| limit.poll(testbed))
                .flatten()
            else {
                return true;
            };
            let goes_on =
                found.is_ok() && limit.scope == Scope::Step && limit.period.end == Timestamp::NEVER;
            match found {
                Ok(()) if rows.has_passed(limit.row) => {}
                Ok(()) => {
                    rows.decide(testbed, limit.row, Decision::PASSED);
                    rows.note_check(testbed, true);
                }
                Err(why) => rows.decide(testbed, limit.row, Decision::failed(why)),
            }
            if !goes_on && rows.has_passed(limit.row) && limit.most.is_some() {
                rows.check_span_under_loss(testbed, limit.row, limit.timing);
            }
            limit.next_check = None;
            if !goes_on {
                limit.period.end = limit.period.end.min(testbed.now());
                self.decided.push(limit.clone());
            }
            goes_on
        });

        self.open
            .iter()
            .any(|it| it.next_check.is_some() && range.contains(&it.row))
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.open.iter().filter_map(|it| it.next_check).min()
    }

    /// Decides the limits of the steps that have ended, because a fault or action begins.
    pub(super) fn end_steps(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) {
        let now = testbed.now();
        let mut ended = Vec::new();
        for limit in &mut self.open {
            if limit.scope == Scope::Step && limit.next_check.is_none() {
                (limit.period.end, limit.next_check) = (now, Some(now));
                ended.push(limit.row);
            }
        }
        for row in ended {
            self.awaits(testbed, rows, &(row..row + 1));
        }
    }

    /// Makes all limits due, at the end of the run.
    pub(super) fn end_run(&mut self, now: Timestamp, has_failed: bool) {
        for limit in &mut self.open {
            (limit.scope, limit.next_check) = (Scope::SoFar, Some(now));
            // The verdict of a run that has failed needs no further measurement.
            if has_failed {
                limit.period.end = now;
            }
        }
    }

    /// Gives up the open limits, and returns their rows.
    pub(super) fn abandon(&mut self) -> impl Iterator<Item = usize> {
        self.open.drain(..).map(|it| it.row)
    }

    /// Returns the upper limits that have failed.
    pub(super) fn failed(&self, rows: &Rows<'_>) -> Vec<ClientLimit> {
        let mut limits = self.decided.clone();
        limits.retain(|it| it.most.is_some() && rows.steps[it.row].verdict == Verdict::Failed);
        limits
    }

    /// Returns the limits on the clients' outages, each with the longest that it covers.
    pub(super) fn measured(&self, testbed: &Testbed<'_>, rows: &Rows<'_>) -> Vec<MeasuredLimit> {
        let bounds = self.decided.iter().flat_map(|limit| {
            let least =
                (!limit.least.is_zero()).then_some((limit, LimitKind::LeastPause, limit.least));
            let most = limit.most.map(|most| (limit, LimitKind::Pause, most));
            least.into_iter().chain(most)
        });
        bounds
            .filter_map(|(limit, kind, bound)| {
                let client = &testbed.clients[limit.client];
                let longest = client.outages_in(limit.period.clone()).max_by_key(length);
                let assumed = longest.clone().zip(testbed.target.world());
                let measured = client.longest_in(limit.period.clone())?;
                let period = longest.unwrap_or(Timestamp::ZERO..Timestamp::ZERO);
                Some(MeasuredLimit {
                    place: Some(rows.steps[limit.row].place()),
                    column: rows.steps[limit.row].column,
                    assumed: assumed.and_then(|(outage, world)| client.assumed_of(outage, world)),
                    ..MeasuredLimit::new(kind, bound, Some(measured), period)
                })
            })
            .collect()
    }

    /// Warns of each client's longest outage that no limit has covered, if it exceeds one.
    pub(super) fn warn_of_uncovered_outages(&self, clients: &[Record], rows: &mut Rows<'_>) {
        for (place, client) in clients.iter().enumerate() {
            let own = || self.decided.iter().filter(|it| it.client == place);
            let uncovered = client
                .all_outages()
                .filter(|it| !own().any(|limit| limit.covers(it)));
            let Some(outage) = uncovered.max_by_key(length) else {
                continue;
            };
            let exceeded = own().filter(|it| it.most.is_some_and(|most| length(&outage) > most));
            let mut passed = exceeded.filter(|it| rows.steps[it.row].verdict == Verdict::Passed);
            if let Some(limit) = passed.next_back() {
                let warning = rows.steps[limit.row].warning.get_or_insert_default();
                let separator = if warning.is_empty() { "" } else { "; " };
                *warning += &format!(
                    "{separator}{} had a longer outage that no limit covers: {:.1} s from \
                     {:.1} s on; to cover the whole run, put a limit before the first fault or \
                     action",
                    client.name(),
                    length(&outage).as_secs_f64(),
                    outage.start.since(Timestamp::ZERO).as_secs_f64()
                );
            }
        }
    }
}

fn length(outage: &Range<Timestamp>) -> Duration {
    outage.end.since(outage.start)
}

/// Returns whether a resource is failed, so that RetryPeriodOnFailure may bring it back.
fn has_failed_resource(world: &dyn Backend) -> bool {
    let seen = Observer::of(world);
    let mut all = world.plan.model.resources.keys();
    all.any(|it| seen.resource(*it).state() == Some(ResourceState::Failed))
}
