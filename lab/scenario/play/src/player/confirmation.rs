//! Confirms expectations that have passed before the cluster had settled, that is, finished
//! reacting to earlier faults and actions.
//!
//! Before schema version `lab: 4` a step does not wait for settling, so its expectation is still
//! watched while later steps run. A later fault or action could falsify the expectation, so before
//! such a step the simulator plays the rest of the cluster's reaction on a copy of the lab. On
//! other backends, an expectation that stops holding after such a step is inconclusive.

use base::Timestamp;

use super::watch::Watch;
use super::{Nobody, Player, Watcher};
use crate::Emulated;
use crate::claims::Mismatch;
use crate::report::{Step, Verdict};

/// An expectation whose row in the report has passed provisionally.
#[derive(Debug)]
pub(super) struct Unconfirmed {
    pub(super) row: usize,
    watch: Watch,
    /// A later step has begun while the cluster had not yet detected a fault that preceded the
    /// expectation.
    is_overtaken: bool,
}

impl Player<'_> {
    /// Keeps watching the expectation of a row until the cluster has settled.
    pub(super) fn confirm_later(&mut self, row: usize, watch: Watch) {
        self.unconfirmed.push(Unconfirmed {
            row,
            watch,
            is_overtaken: false,
        });
    }

    /// Checks the unconfirmed expectations, and corrects the rows of those that have stopped
    /// holding.
    pub(super) fn watch_unconfirmed(&mut self) {
        for (lost, found) in self.poll_unconfirmed() {
            match lost.is_overtaken {
                false => self.decide(lost.row, found.verdict(), Some(found.to_string())),
                true => {
                    let why = format!(
                        "{found}; a later step began before the cluster had reacted, and may be \
                         the cause: write `lab: 4`, or put a `run` before the expectation"
                    );
                    self.decide(lost.row, Verdict::Inconclusive, Some(why));
                }
            }
        }
    }

    pub(super) fn unconfirmed_deadline(&self) -> Option<Timestamp> {
        let watches = self.unconfirmed.iter();
        watches.filter_map(|it| it.watch.deadline()).min()
    }

    /// Decides the unconfirmed expectations, as far as possible, before a fault or an action.
    pub(super) fn confirm_before_step(&mut self) {
        self.watch_unconfirmed();
        if self.unconfirmed.is_empty() || self.look_ahead() {
            return;
        }
        let is_undetected = self.target.reaction().is_some_and(|it| it.is_undetected);
        // Once every fault is detected, a claim that still holds is confirmed.
        self.unconfirmed.retain_mut(|it| {
            let was_overtaken = std::mem::replace(&mut it.is_overtaken, true);
            is_undetected || was_overtaken || !it.watch.holds()
        });
    }

    /// Decides the unconfirmed expectations on a copy of the lab that runs on without further
    /// steps. Returns false if there are any and the backend cannot make a copy.
    pub(super) fn look_ahead(&mut self) -> bool {
        if self.unconfirmed.is_empty() {
            return true;
        }
        let Some(session) = self.target.session_mut() else {
            return false;
        };
        let (unconfirmed, clients) = (&mut self.unconfirmed, &self.clients);
        let lost = session.with_copy(|copy| {
            let (mut progress, mut pupil) = (|_: &Step| {}, Nobody);
            let watcher: &mut Watcher<'_> = &mut |_| true;
            let mut copy = Emulated(copy);
            let mut player = Player::new(&mut copy, (&mut progress, watcher, &mut pupil));
            player.unconfirmed = std::mem::take(unconfirmed);
            if player.unconfirmed.iter().any(|it| it.watch.needs_clients()) {
                player.clients.clone_from(clients);
            }
            player.play_to_confirmation()
        });
        let Some(lost) = lost else {
            return false;
        };
        for (row, found, at) in lost {
            self.decide(row, found.verdict(), Some(found.to_string()));
            if let Some(row) = self.rows.get_mut(row) {
                row.until = at.into();
            }
            self.shown_until = self.shown_until.max(at);
        }
        true
    }

    /// Runs until all unconfirmed expectations are decided; returns the failed ones with row and
    /// time.
    fn play_to_confirmation(&mut self) -> Vec<(usize, Mismatch, Timestamp)> {
        let mut all = Vec::new();
        loop {
            self.run_clients();
            let lost = self.poll_unconfirmed().into_iter();
            all.extend(lost.map(|(it, found)| (it.row, found, self.now())));
            let Some(deadline) = self.unconfirmed_deadline() else {
                return all;
            };
            self.run_to_change(deadline.max(self.now()));
        }
    }

    /// Removes the decided expectations; returns the failed ones with what was found instead.
    fn poll_unconfirmed(&mut self) -> Vec<(Unconfirmed, Mismatch)> {
        let mut lost = Vec::new();
        for mut unconfirmed in std::mem::take(&mut self.unconfirmed) {
            match unconfirmed.watch.poll(&mut self.facts()) {
                None => self.unconfirmed.push(unconfirmed),
                Some(Ok(())) => {}
                Some(Err(found)) => lost.push((unconfirmed, found)),
            }
        }
        lost
    }
}
