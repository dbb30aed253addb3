//! Begins the challenge for a disk before the disk is wanted.
//!
//! A node that challenges the witness disk registers with the other disks of the lost nodes too.
//! If it then gets one of them, the holder has had its time to defend it, and is not waited for
//! again. One log of Server 2022 has the data disks online a second after the witness.

use base::{DiskFence, Timestamp};
use scsi::pr::{InAction, Keys, Out, Reservation};
use scsi::{Command, Outcome, ReservationKey};

use super::disk::{Disk, Phase, Purpose, read};

/// A challenge that has begun in advance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HeadStart {
    holder: ReservationKey,
    /// The end of the holder's time to remove our registration; `None` once that has passed.
    pub(super) until: Option<Timestamp>,
}

/// The protocol step that a command in flight belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Early {
    Register,
    ReadHolder,
    /// The disk is wanted now: checking whether the registration still exists.
    ReadKeys,
}

impl Disk {
    pub(super) fn challenge_early(&mut self) {
        if self.phase == Phase::Idle && self.timing.fence == DiskFence::PersistentReservation {
            self.head_start = None;
            let register = Out::register_and_ignore(Some(self.key)).persistent();
            let command = Command::PersistentReserveOut(register);
            self.send(Purpose::Early(Early::Register), command);
        }
    }

    /// Begins an arbitration, without the wait if a head start has covered all of that.
    pub(super) fn arbitrate(&mut self) {
        let over = self.head_start.take().filter(|it| it.until.is_none());
        let Some(HeadStart { holder, .. }) = over.filter(|_| self.phase == Phase::Idle) else {
            return self.register();
        };
        (self.phase, self.challenged) = (Phase::Contesting, Some(holder));
        self.send(Purpose::Early(Early::ReadKeys), read(InAction::ReadKeys));
    }

    pub(super) fn early_done(&mut self, now: Timestamp, step: Early, end: &Outcome) {
        let is_registered = |data| Keys::parse(data).is_ok_and(|it| it.keys.contains(&self.key));
        match (step, end.good()) {
            (Early::Register, Some(_)) => {
                let command = read(InAction::ReadReservation);
                self.send(Purpose::Early(Early::ReadHolder), command);
            }
            (Early::ReadHolder, Some(data)) => {
                let holder = Reservation::parse(data).ok().and_then(|it| it.holder());
                let until = Some(now + self.timing.challenge_wait);
                self.head_start = holder.map(|holder| HeadStart { holder, until });
            }
            (Early::ReadKeys, Some(data)) if is_registered(data) => {
                self.send(Purpose::ContestHolder, read(InAction::ReadReservation));
            }
            // The holder has defended the disk, but may have stopped since.
            (Early::ReadKeys, _) => self.register(),
            (Early::Register | Early::ReadHolder, None) => {}
        }
    }
}
