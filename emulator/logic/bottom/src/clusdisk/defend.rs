//! Defends a reservation: the owner checks it periodically, and removes the keys of challengers.

use std::time::Duration;

use base::{DiskFence, Notice, Timestamp};
use scsi::pr::{InAction, Keys, Out, Reservation};
use scsi::{Command, Outcome};

use super::Report;
use super::disk::{Disk, KIND, Purpose, read};
use super::reserve::Spc2;

/// The delay before a failed check is retried. The check, its retry and giving up the disk together
/// take much less time than a challenger waits.
const REPEAT: Duration = Duration::from_secs(1);
/// A failed check is retried only if the last successful check is at most this long, plus two check
/// intervals, in the past. Slow replies must not delay giving up the disk: one command takes five
/// seconds to time out.
const UNPROVEN_MAX: Duration = Duration::from_millis(4_950);

impl Disk {
    /// Starts the periodic check of a reservation that this node holds.
    pub(super) fn prove(&mut self, now: Timestamp) {
        self.defend_at = now + self.timing.interval;
        self.proof_due = self.defend_at;
        self.renewal.sent = now;
        match self.timing.fence {
            DiskFence::ReserveRelease => self.reserve(Spc2::Renew),
            DiskFence::PersistentReservation => {
                self.send(Purpose::Defend, read(InAction::ReadReservation));
            }
        }
    }

    pub(super) fn defended(&mut self, now: Timestamp, purpose: Purpose, end: &Outcome) {
        let Some(data) = end.good() else {
            self.unanswered(now, end);
            return;
        };
        match purpose {
            Purpose::Defend => match Reservation::parse(data) {
                Ok(found) => self.looked(now, &found),
                Err(_) => self.unanswered(now, end),
            },
            Purpose::DefendKeys => self.scrub(now, data),
            _ => self.answered(now),
        }
    }

    fn looked(&mut self, now: Timestamp, found: &Reservation) {
        match found.holder() {
            Some(holder) if holder == self.key => {
                if self.generation == Some(found.generation) {
                    self.answered(now);
                } else if self.proof_due <= now {
                    // Another node has registered. This reply is so late that a challenger may take
                    // the disk before we can remove its key.
                    self.lose();
                } else {
                    self.generation = Some(found.generation);
                    self.send(Purpose::DefendKeys, read(InAction::ReadKeys));
                }
            }
            Some(_) => self.lose(),
            None if found.held.is_some() => self.lose(),
            // The disk is not reserved, and replies so slowly that another node may reserve it long
            // before we can.
            None if self.proof_due <= now => self.lose(),
            // Another node may have had the disk during the pause.
            None if self.renewal.was_held => self.lose(),
            // The target has lost the reservation. The first node to reserve gets the disk, so try
            // at once.
            None => {
                self.retaking = true;
                self.register();
            }
        }
    }

    /// Answers a challenge by removing the first foreign registration.
    fn scrub(&mut self, now: Timestamp, data: &[u8]) {
        let keys = Keys::parse(data).map_or(Vec::new(), |keys| keys.keys);
        if !keys.contains(&self.key) {
            // Our key was removed after we read the reservation, so that result is out of date.
            return self.lose();
        }
        match keys.into_iter().find(|key| self.is_foreign(*key)) {
            // The challenger's wait may be over by now, so it may already have the disk.
            Some(_) if self.proof_due <= now => self.lose(),
            Some(key) => {
                // The preemption changes the disk's PRGENERATION counter, so the next check reads
                // the keys again. That repeats until no foreign key is left.
                self.defend_at = now;
                let preempt = Out::preempt(self.key, Some(key), KIND);
                self.send(Purpose::Scrub, Command::PersistentReserveOut(preempt));
            }
            None => self.answered(now),
        }
    }

    pub(super) fn answered(&mut self, now: Timestamp) {
        self.healthy = true;
        self.doubted = None;
        self.renewal.answered();
        self.defend_at = self.defend_at.min(now + self.timing.interval);
    }

    /// Handles a failed check: retries it once, or gives up the disk.
    pub(super) fn unanswered(&mut self, now: Timestamp, end: &Outcome) {
        self.generation = None;
        let since = *self.doubted.get_or_insert(now);
        let is_recent = now.since(self.renewal.proven) <= self.unproven_max();
        let may_repeat = now.since(since) < REPEAT && is_recent;
        if matches!(end, Outcome::ReservationConflict) || !may_repeat {
            self.lose();
        } else {
            self.healthy = false;
            self.defend_at = since + REPEAT;
        }
    }

    /// Returns how old the last successful check may be for a retry. The witness disk gets less
    /// time than other disks: the array refuses the writes of a preempted owner, but nothing keeps
    /// that owner from counting the witness's vote.
    fn unproven_max(&self) -> Duration {
        match self.is_witness {
            true => self.timing.challenge_wait,
            false => self.timing.interval * 2 + UNPROVEN_MAX,
        }
    }

    pub(super) fn lose(&mut self) {
        self.drop_hold();
        self.say(Notice::DiskLost { disk: self.id });
        self.report(Report::Lost);
    }
}
