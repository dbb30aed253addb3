//! The end of a run: waits for the effects of the last steps, and decides the open expectations.

use base::Timestamp;
use lab_report::report::Verdict;
use lab_session::settling::Rest;

use std::time::Duration;

use super::Player;
use crate::workload::Record;

/// The interval at which the end condition is polled while nothing changes.
pub(super) const CLOSING_POLL: Duration = Duration::from_millis(250);

impl Player<'_> {
    /// Ends the scenario, and passes the `always` expectations that have held throughout. Waits for
    /// running commands and for the final reads of workloads.
    pub(super) fn close(&mut self) {
        self.end_part();
        self.await_reaction();
        self.await_clients();
        self.roll_back();
        let ended = self.now();
        let mut checks = std::mem::take(&mut self.always);
        self.each_client(Record::finish);
        self.clients
            .iter_mut()
            .for_each(|it| it.finish_outside(self.target));
        loop {
            // The `always` expectations are checked until the run is really over.
            let is_over = self.has_evidence(ended) && self.clients.iter().all(Record::is_done);
            checks.retain_mut(|check| {
                if is_over {
                    !check.close(self)
                } else {
                    !check.poll(self)
                }
            });
            if (is_over && checks.is_empty()) || !self.goes_on() {
                checks.retain_mut(|check| !check.close(self));
                self.each_client(Record::read_back);
                return self.give_up_evidence();
            }
            // Poll on a timer too, because a client may finish without any observable change in the
            // lab.
            self.run_to_change(self.now() + CLOSING_POLL);
            self.run_clients();
        }
    }

    /// Lets the cluster react to the last steps, for as long as a verdict depends on that.
    fn await_reaction(&mut self) {
        self.early.clear();
        if let Some(downtime) = &mut self.downtime
            && let Some(world) = self.target.world()
        {
            downtime.check(world);
        }
        if self.target.lab().awaits_timed_faults {
            self.watch_while(|player| {
                player
                    .is_open()
                    .then(|| player.facts().unsettled_until(Rest::Final))?
            });
        }
        self.watch_while(|player| player.needs_time().then(|| player.now() + CLOSING_POLL));
    }

    /// Gives the modelled clients a turn on the settled cluster, and decides their limits.
    fn await_clients(&mut self) {
        if self.is_open() && self.clients.iter().any(Record::is_modelled) {
            self.watch_while(|player| player.target.unsettled_until(Rest::Settled));
            let settled_at = self.now();
            self.watch_while(|player| {
                let waits = player
                    .clients
                    .iter()
                    .any(|it| it.is_modelled() && it.tried_at() < settled_at);
                waits.then(|| player.now() + CLOSING_POLL)
            });
        }
        self.measure_failed_limits();
        self.end_client_limits();
        self.watch_while(|player| {
            player.awaits_client_limits(&(0..usize::MAX));
            player.client_limit_deadline()
        });
        self.measure_failed_limits();
        self.warn_of_uncovered_outages();
    }

    /// Lets time pass with all background checks, while `next_check` returns when to ask it again.
    pub(super) fn watch_while(
        &mut self,
        mut next_check: impl FnMut(&mut Self) -> Option<Timestamp>,
    ) {
        while let Some(next) = next_check(self) {
            if !self.goes_on() {
                return self.abandon_checks();
            }
            let limit = self.watch_deadline().into_iter().fold(next, Ord::min);
            self.run_to_change(limit.max(self.now()));
            self.watch_all();
            self.collect_evidence();
        }
    }

    fn abandon_checks(&mut self) {
        let always = self.always.drain(..).map(|it| it.row);
        let limits = self.client_limits.drain(..).map(|it| it.row);
        for row in always.chain(limits).collect::<Vec<_>>() {
            let why = "the run ended before the cluster had settled".to_owned();
            self.decide(row, Verdict::Inconclusive, Some(why));
        }
    }

    /// Returns whether more time can still change the verdict of the scenario.
    fn is_open(&self) -> bool {
        self.first_failure.is_none() && !self.taken_over
    }

    fn needs_time(&mut self) -> bool {
        let now = self.now();
        let downtime = self.downtime.as_ref();
        let is_watched = !self.always.is_empty() || downtime.is_some();
        let is_open = is_watched && self.is_open();
        is_open
            && (downtime.is_some_and(|it| it.is_undecided(now)) || self.target.reaction().is_some())
    }
}
