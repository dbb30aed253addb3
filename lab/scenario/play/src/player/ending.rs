//! The end of a run: waits for the effects of the last steps, and decides the open expectations.

use std::time::Duration;

use super::Player;
use crate::report::Verdict;
use crate::workload::Record;

/// The interval at which the end condition is polled while nothing changes.
const CLOSING_POLL: Duration = Duration::from_millis(250);

impl Player<'_> {
    /// Ends the scenario, and passes the `always` expectations that have held throughout. Waits for
    /// running commands and for the final reads of workloads.
    pub(super) fn close(&mut self) {
        self.await_reaction();
        let ended = self.now();
        let mut checks = std::mem::take(&mut self.always);
        for record in &mut self.clients {
            record.finish(self.session.world_mut());
        }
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
                for record in &mut self.clients {
                    record.read_back(self.session.world_mut());
                }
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
        self.step_limits.clear();
        self.look_ahead();
        if let Some(downtime) = &mut self.downtime {
            downtime.check(self.session.world());
        }
        while self.needs_time() {
            if !self.goes_on() {
                let always = std::mem::take(&mut self.always)
                    .into_iter()
                    .map(|it| it.row);
                let unconfirmed = std::mem::take(&mut self.unconfirmed).into_iter();
                for row in always.chain(unconfirmed.map(|it| it.row)) {
                    let why = "the run ended before the cluster had settled".to_owned();
                    self.decide(row, Verdict::Inconclusive, Some(why));
                }
                return;
            }
            let deadline = self.watch_deadline().into_iter();
            let limit = deadline.fold(self.now() + CLOSING_POLL, Ord::min);
            self.run_to_change(limit.max(self.now()));
            self.watch_all();
            self.collect_evidence();
        }
    }

    fn needs_time(&mut self) -> bool {
        let now = self.now();
        if !self.unconfirmed.is_empty() || now < self.shown_until || self.expects_outage() {
            return true;
        }
        let downtime = self.downtime.as_ref();
        let is_watched = !self.always.is_empty() || downtime.is_some();
        let is_open = is_watched && self.first_failure.is_none() && !self.taken_over;
        is_open
            && (downtime.is_some_and(|it| it.is_undecided(now))
                || self.session.reaction().is_some())
    }
}
