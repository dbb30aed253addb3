//! Arbitration for a disk by persistent reservation: register, challenge the holder, reserve.
//!
//! For example, n1 holds the disk, and n2 has lost contact with n1. n2 registers its key, finds
//! n1's reservation, and waits. If n1 is running, its next periodic check removes n2's key; n2 then
//! finds its key missing and loses. If n1 has lost power, the key is still there after the wait, so
//! n2 preempts n1's reservation and removes all other keys before it reports the disk as held.

use base::{Notice, Timestamp, VolumeFault};
use scsi::pr::{InAction, Keys, Out, Reservation};
use scsi::{Command, Outcome};

use super::disk::{Disk, KIND, Phase, Purpose, read};
use super::reserve::Renewal;
use super::{Report, is_own};

impl Disk {
    /// Begins an arbitration.
    pub(super) fn register(&mut self) {
        self.phase = Phase::Arbitrating;
        let register = Out::register_and_ignore(Some(self.key)).persistent();
        self.send(Purpose::Register, Command::PersistentReserveOut(register));
    }

    pub(super) fn arbitrated(&mut self, now: Timestamp, purpose: Purpose, end: &Outcome) {
        let Some(data) = end.good() else {
            if purpose == Purpose::Register && end.is_invalid_operation() {
                self.say(Notice::DiskWithoutReservations { disk: self.id });
            }
            return self.arbitration_failed(end);
        };
        match purpose {
            Purpose::Register => self.send(Purpose::ReadHolder, read(InAction::ReadReservation)),
            Purpose::ReadHolder | Purpose::ContestHolder => match Reservation::parse(data) {
                Ok(found) => self.found(now, purpose, &found),
                Err(_) => self.lose_arbitration(true),
            },
            Purpose::Reserve | Purpose::Preempt => {
                self.send(Purpose::Verify, read(InAction::ReadReservation));
            }
            Purpose::ContestKeys => match Keys::parse(data) {
                Ok(keys) if keys.keys.contains(&self.key) => {
                    self.send(Purpose::ContestHolder, read(InAction::ReadReservation));
                }
                // The holder has removed our registration, so it is running and defends the disk.
                Ok(_) => self.lose_arbitration(false),
                Err(_) => self.lose_arbitration(true),
            },
            Purpose::ClaimKeys => match Keys::parse(data) {
                Ok(keys) => self.claim(now, &keys),
                Err(_) => self.lose_arbitration(true),
            },
            Purpose::ClaimScrub => self.send(Purpose::ClaimKeys, read(InAction::ReadKeys)),
            _ => match Reservation::parse(data) {
                Ok(found) if found.holder() == Some(self.key) => {
                    self.send(Purpose::ClaimKeys, read(InAction::ReadKeys));
                }
                _ => self.lose_arbitration(false),
            },
        }
    }

    /// Removes all foreign registrations after this node has got the reservation, and then reports
    /// the disk as held. Otherwise a challenger that is already waiting could preempt before our
    /// first check.
    fn claim(&mut self, now: Timestamp, keys: &Keys) {
        if !keys.keys.contains(&self.key) {
            // The reservation was cleared after we read it, so we no longer hold it.
            return self.lose_arbitration(false);
        }
        match keys.keys.iter().find(|key| self.is_foreign(**key)) {
            Some(foreign) => {
                let preempt = Out::preempt(self.key, Some(*foreign), KIND);
                self.send(Purpose::ClaimScrub, Command::PersistentReserveOut(preempt));
            }
            None => self.hold(now, keys.generation),
        }
    }

    /// Takes the next step of an arbitration, given the current holder of the reservation.
    fn found(&mut self, now: Timestamp, purpose: Purpose, found: &Reservation) {
        match found.holder() {
            Some(holder) if holder == self.key => {
                self.send(Purpose::ClaimKeys, read(InAction::ReadKeys));
            }
            // The reservation is of a type that all registrants hold, which no cluster node takes.
            None if found.held.is_some() => self.lose_arbitration(false),
            None => {
                let reserve = Out::reserve(self.key, KIND);
                self.send(Purpose::Reserve, Command::PersistentReserveOut(reserve));
            }
            // Preempt only the holder that we challenged, or a key from an earlier run of this
            // node's service. Another challenger may have won meanwhile, and is challenged anew
            // below.
            Some(holder)
                if (purpose == Purpose::ContestHolder && self.challenged == Some(holder))
                    || is_own(holder, self.key) =>
            {
                let preempt = Out::preempt(self.key, Some(holder), KIND);
                self.send(Purpose::Preempt, Command::PersistentReserveOut(preempt));
            }
            // Another node has reserved the disk before we could reserve it again.
            Some(_) if self.retaking => self.lose(),
            Some(holder) => {
                self.challenged = Some(holder);
                self.phase = Phase::Challenging {
                    until: now + self.timing.challenge_wait,
                };
                self.say(Notice::DiskChallenged { disk: self.id });
            }
        }
    }

    pub(super) fn hold(&mut self, now: Timestamp, generation: u32) {
        if self.phase != Phase::Held {
            self.say(Notice::DiskHeld { disk: self.id });
        }
        self.phase = Phase::Held;
        self.retaking = false;
        self.generation = Some(generation);
        self.defend_at = now + self.timing.interval;
        self.healthy = true;
        self.doubted = None;
        self.renewal = Renewal::first(now);
        self.report(Report::Held);
    }

    /// Ends an arbitration whose command has failed.
    pub(super) fn arbitration_failed(&mut self, end: &Outcome) {
        let unreachable = !matches!(end, Outcome::ReservationConflict);
        // A disk that knows no reservations has been found.
        if unreachable && !end.is_invalid_operation() && self.is_coming_online && !self.retaking {
            self.say_of_volume(VolumeFault::Unreachable);
        }
        self.lose_arbitration(unreachable);
    }

    pub(super) fn lose_arbitration(&mut self, unreachable: bool) {
        let held = self.phase == Phase::Held || self.retaking;
        self.drop_hold();
        self.say(Notice::DiskArbitrationLost { disk: self.id });
        if held {
            self.report(Report::Lost);
        }
        self.report(Report::ArbitrationLost { unreachable });
    }
}
