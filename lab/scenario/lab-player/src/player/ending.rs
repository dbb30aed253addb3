//! The methods of [`Player`] that end a run: they wait for the effects of the last steps, and
//! decide the open expectations.

use std::time::Duration;

use lab_session::settling::Rest;

use super::Player;
use super::check::Check;
use super::early::EarlyWatches;
use crate::workload::Record;

/// The interval at which the end condition is polled while nothing changes.
pub(super) const CLOSING_POLL: Duration = Duration::from_millis(250);

impl Player<'_> {
    /// Ends the scenario, and passes the `always` expectations that have held throughout. Waits for
    /// running commands and for the final reads of workloads.
    pub(super) fn close(&mut self) {
        self.rows.end_part();
        self.await_reaction();
        self.await_clients();
        self.roll_back();
        let ended = self.now();

        self.testbed.each_client(Record::finish);
        self.testbed
            .clients
            .iter_mut()
            .for_each(|it| it.finish_outside(self.testbed.target));
        loop {
            self.collect_evidence();
            // The `always` expectations are checked until the run is really over.
            let is_over = !self.faults.awaits_evidence(self.now().since(ended))
                && self.testbed.clients.iter().all(Record::is_done);
            let decide = if is_over { Check::close } else { Check::poll };
            self.decide_always(decide);
            if (is_over && self.always.is_empty()) || !self.goes_on() {
                self.decide_always(Check::close);
                self.testbed.each_client(Record::read_back);
                return self
                    .faults
                    .give_up_evidence(&mut self.testbed, &mut self.rows);
            }
            // Poll on a timer too, because a client may finish without any observable change in the
            // lab.
            self.testbed.run_to_change(self.now() + CLOSING_POLL);
            self.testbed.run_clients();
        }
    }

    /// Lets the cluster react to the last steps, for as long as a verdict depends on that.
    fn await_reaction(&mut self) {
        self.early = EarlyWatches::default();
        if let Some(downtime) = &mut self.downtime
            && let Some(world) = self.testbed.target.world()
        {
            downtime.check(world);
        }
        if self.testbed.target.lab().awaits_timed_faults {
            self.watch_while(|player| {
                player
                    .is_open()
                    .then(|| player.testbed.unsettled_until(Rest::Final))?
            });
        }
        self.watch_while(|player| player.needs_time().then(|| player.now() + CLOSING_POLL));
    }

    /// Gives the modelled clients a turn on the settled cluster, and decides their limits.
    fn await_clients(&mut self) {
        if self.is_open() && self.testbed.clients.iter().any(Record::is_modelled) {
            self.watch_while(|player| player.testbed.target.unsettled_until(Rest::Settled));
            let settled_at = self.now();
            self.watch_while(|player| {
                let waits = player
                    .testbed
                    .clients
                    .iter()
                    .any(|it| it.is_modelled() && it.tried_at() < settled_at);
                waits.then(|| player.now() + CLOSING_POLL)
            });
        }
        self.measure_failed_limits();
        self.client_limits
            .end_run(self.now(), self.rows.first_failure.is_some());
        self.watch_while(|player| {
            player
                .client_limits
                .awaits(&mut player.testbed, &mut player.rows, &(0..usize::MAX));
            player.client_limits.deadline()
        });
        self.measure_failed_limits();
        if !self.rows.taken_over {
            self.client_limits
                .warn_of_uncovered_outages(&self.testbed.clients, &mut self.rows);
        }
    }

    /// Plays the outages that have failed a limit to their end, and reports length and cause.
    fn measure_failed_limits(&mut self) {
        for limit in self.client_limits.failed(&self.rows) {
            if !self.rows.taken_over {
                let mut wait = limit.outage_wait();
                self.watch_while(|player| wait(&mut player.testbed));
            }
            if let Some(why) = limit.failure(&self.testbed.clients, self.hides_causes) {
                self.rows.steps[limit.row].detail = Some(why);
            }
            if let Some(miss) = limit.miss(&self.testbed.clients) {
                self.rows.misses.insert(limit.row, miss);
            }
        }
    }

    /// Decides the `always` expectations of a real cluster, and has it undo the steps. The clients'
    /// final reads come afterwards, so that they show what the rollback has lost.
    fn roll_back(&mut self) {
        if self.testbed.target.workstation().is_none() {
            return;
        }

        loop {
            self.decide_always(Check::close);
            if self.always.is_empty() || !self.goes_on() {
                break;
            }
            self.testbed.run_to_change(self.now() + CLOSING_POLL);
            self.testbed.run_clients();
        }
        // What a run that was stopped has left open stays inconclusive.
        self.always.clear();
        let has_passed = !self.rows.steps.iter().any(|row| row.verdict.is_problem());
        self.testbed.roll_back(has_passed);
    }

    /// Returns whether more time can still change the verdict of the scenario.
    fn is_open(&self) -> bool {
        self.rows.first_failure.is_none() && !self.rows.taken_over
    }

    fn needs_time(&mut self) -> bool {
        let now = self.now();
        let downtime = self.downtime.as_ref();
        let is_watched = !self.always.is_empty() || downtime.is_some();
        let is_open = is_watched && self.is_open();
        is_open
            && (downtime.is_some_and(|it| it.is_undecided(now))
                || self.testbed.target.reaction().is_some())
    }
}
