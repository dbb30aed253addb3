//! Completes the results of clients' limits at the end of a run: the whole length and the cause of
//! an outage that has failed one, and the outages that none has covered.

use std::ops::Range;
use std::time::Duration;

use base::{ResourceState, Timestamp};
use lab_backend::observation::Observer;
use lab_report::report::{LimitKind, MeasuredLimit, Verdict};
use lab_session::settling::Rest;

use super::{ClientLimit, Player, check_pause};

/// How long the simulator goes on after a limit has failed. It exceeds the longest default of
/// RetryPeriodOnFailure, an hour, plus that of HostRecordTTL.
const SIMULATED_MAX: Duration = Duration::from_secs(90 * 60);
/// The same for a lab on the wall clock, for which somebody waits.
const REAL_MAX: Duration = Duration::from_secs(5 * 60);
/// How long a client gets to find its server once nothing else is awaited, besides its interval.
const RECONNECT_TIME: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_secs(1);

impl ClientLimit {
    fn covers(&self, outage: &Range<Timestamp>) -> bool {
        outage.start < self.period.end && outage.end > self.period.start
    }
}

fn length(outage: &Range<Timestamp>) -> Duration {
    outage.end.since(outage.start)
}

impl Player<'_> {
    /// Plays the outages that have failed a limit to their end, and reports length and cause.
    pub(in crate::player) fn measure_failed_limits(&mut self) {
        let mut limits = self.decided_limits.clone();
        limits.retain(|it| it.most.is_some() && self.rows[it.row].verdict == Verdict::Failed);
        for limit in limits {
            self.await_end_of_outage(&limit);
            let client = &self.clients[limit.client];
            if let Err(mut why) =
                check_pause(client, limit.period.clone(), Duration::ZERO, limit.most)
            {
                let longest = client
                    .all_outages()
                    .filter(|it| limit.covers(it))
                    .max_by_key(length);
                why.extend(
                    longest
                        .filter(|_| !self.hides_causes)
                        .and_then(|it| client.cause_of(it))
                        .map(|it| format!("; {it}")),
                );
                self.rows[limit.row].detail = Some(why);
            }
        }
    }

    /// Returns the limits on the clients' outages, each with the longest that it covers.
    pub(in crate::player) fn measured_pauses(&self) -> impl Iterator<Item = MeasuredLimit> {
        let bounds = self.decided_limits.iter().flat_map(|it| {
            let least = (!it.least.is_zero()).then_some((it, LimitKind::LeastPause, it.least));
            let most = it.most.map(|most| (it, LimitKind::Pause, most));
            least.into_iter().chain(most)
        });
        bounds.filter_map(|(limit, kind, bound)| {
            let client = &self.clients[limit.client];
            let longest = client.outages_in(limit.period.clone()).max_by_key(length);
            let assumed = longest.clone().zip(self.target.world());
            let measured = client.longest_in(limit.period.clone())?;
            let period = longest.unwrap_or(Timestamp::ZERO..Timestamp::ZERO);
            Some(MeasuredLimit {
                place: Some(self.rows[limit.row].place()),
                column: self.rows[limit.row].column,
                assumed: assumed.and_then(|(outage, world)| client.assumed_of(outage, world)),
                ..MeasuredLimit::new(kind, bound, Some(measured), period)
            })
        })
    }

    fn await_end_of_outage(&mut self, limit: &ClientLimit) {
        // On a real cluster the rollback comes first.
        let Some(world) = self.target.world().filter(|_| !self.taken_over) else {
            return;
        };
        let is_simulated = world.info.is_simulated;
        let end = limit.period.end
            + if is_simulated {
                SIMULATED_MAX
            } else {
                REAL_MAX
            };
        let mut busy_at = limit.period.end;
        self.watch_while(|player| {
            let (now, client) = (player.now(), &player.clients[limit.client]);
            client
                .open_outage()
                .filter(|_| client.answered_at() < limit.period.end)?;
            if client.awaits_own_timer()
                || player.target.unsettled_until(Rest::Final).is_some()
                || (is_simulated && player.has_failed_resource())
            {
                busy_at = now;
            }
            (now < end.min(busy_at + client.interval() + RECONNECT_TIME)).then_some(now + POLL)
        });
    }

    /// Returns whether a resource is failed, so that RetryPeriodOnFailure may bring it back.
    fn has_failed_resource(&self) -> bool {
        self.target.world().is_some_and(|world| {
            let (seen, mut all) = (Observer::of(world), world.plan.model.resources.keys());
            all.any(|it| seen.resource(*it).state() == Some(ResourceState::Failed))
        })
    }

    /// Warns of each client's longest outage that no limit has covered, if it exceeds one.
    pub(in crate::player) fn warn_of_uncovered_outages(&mut self) {
        for (place, client) in self.clients.iter().enumerate().filter(|_| !self.taken_over) {
            let own = || self.decided_limits.iter().filter(|it| it.client == place);
            let uncovered = client
                .all_outages()
                .filter(|it| !own().any(|limit| limit.covers(it)));
            let Some(outage) = uncovered.max_by_key(length) else {
                continue;
            };
            let exceeded = own().filter(|it| it.most.is_some_and(|most| length(&outage) > most));
            let mut passed = exceeded.filter(|it| self.rows[it.row].verdict == Verdict::Passed);
            if let Some(limit) = passed.next_back() {
                let warning = self.rows[limit.row].warning.get_or_insert_default();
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
