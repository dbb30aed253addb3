//! SPC-2 reservations, as Server 2003 uses them (reference section 5.1; DISK-2).
//!
//! The owner renews its RESERVE every DiskArbInterval. A challenger resets the unit, which clears
//! the reservation, and waits. A running owner renews during that wait, so the challenger's RESERVE
//! gets a conflict. A challenger that does get the reservation waits again before it uses the disk,
//! so that an owner whose renewal now fails has stopped first. The quorum disk is always challenged
//! in this way, other disks only if another node holds them.

use std::time::Duration;

use base::{Notice, Timestamp};
use scsi::{Command, Outcome};

use super::Request;
use super::disk::{Disk, DiskRequest, Phase, Purpose};

/// How long an owner may take to notice that a renewal was lost. A challenger adds this to its
/// second wait: an owner whose path broke right after a renewal tries again an interval later, and
/// has to have stopped before the challenger uses the disk.
const SILENCE: Duration = Duration::from_millis(1_500);

/// The protocol step that a command in flight belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spc2 {
    /// The first RESERVE of an arbitration.
    Claim,
    /// The reset of a challenge.
    Reset,
    /// The RESERVE after the wait.
    Contest,
    /// The RESERVE after the second wait, which confirms the challenge.
    Settle,
    /// The periodic RESERVE of the owner.
    Renew,
    /// The RESERVE of a repeated arbitration for a disk that this node holds.
    Confirm,
    /// RELEASE.
    Release,
}

/// The times of an owner's latest checks of its reservation.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Renewal {
    /// When the current check was sent.
    pub(super) sent: Timestamp,
    /// When the last successful check was sent.
    pub(super) proven: Timestamp,
    /// The unit has reported a reset or a power-on since that check.
    pub(super) disturbed: bool,
    /// The initiator has held the disk's I/O since that check.
    pub(super) was_held: bool,
}

impl Renewal {
    /// Returns the state of a reservation that was won at `now`.
    pub(super) fn first(now: Timestamp) -> Self {
        Self {
            sent: now,
            proven: now,
            disturbed: false,
            was_held: false,
        }
    }

    pub(super) fn answered(&mut self) {
        *self = Self::first(self.sent);
    }
}

impl Disk {
    /// Returns whether another node may have taken and released the disk since the last renewal. An
    /// owner that was frozen for that long finds the disk free, but with another node's writes on
    /// it.
    fn may_have_changed_hands(&self, now: Timestamp) -> bool {
        self.renewal.disturbed && now.since(self.renewal.proven) >= self.timing.challenge_wait
    }

    pub(super) fn begin_spc2(&mut self, request: &Request) {
        if *request == Request::Release {
            self.phase = Phase::Releasing;
            self.send(Purpose::Spc2(Spc2::Release), Command::Release6);
        } else if self.phase == Phase::Held {
            self.reserve(Spc2::Confirm);
        } else {
            self.phase = Phase::Arbitrating;
            match request {
                Request::Arbitrate { for_quorum: true } => {
                    self.submit(Purpose::Spc2(Spc2::Reset), DiskRequest::Reset);
                }
                _ => self.reserve(Spc2::Claim),
            }
        }
    }

    pub(super) fn expire_spc2(&mut self, now: Timestamp) {
        match self.phase {
            Phase::Challenging { until } if until <= now => {
                self.phase = Phase::Contesting;
                self.reserve(Spc2::Contest);
            }
            Phase::Settling { until } if until <= now => {
                self.phase = Phase::Contesting;
                self.reserve(Spc2::Settle);
            }
            _ => {}
        }
    }

    pub(super) fn reserve(&mut self, purpose: Spc2) {
        self.send(Purpose::Spc2(purpose), Command::Reserve6);
    }

    /// Handles the result of a command. `disturbed` means that the unit reported a reset or a
    /// power-on first, so an owner may be about to renew.
    pub(super) fn done_spc2(
        &mut self,
        now: Timestamp,
        purpose: Spc2,
        disturbed: bool,
        end: &Outcome,
    ) {
        let good = matches!(end, Outcome::Good(_));
        let conflict = matches!(end, Outcome::ReservationConflict);
        match purpose {
            Spc2::Release => self.released(),
            Spc2::Claim if conflict => {
                self.say(Notice::DiskChallenged { disk: self.id });
                self.submit(Purpose::Spc2(Spc2::Reset), DiskRequest::Reset);
            }
            Spc2::Reset if good => {
                let until = now + self.timing.challenge_wait;
                self.phase = Phase::Challenging { until };
            }
            Spc2::Renew if good && self.may_have_changed_hands(now) => self.lose(),
            Spc2::Renew if good => self.answered(now),
            // An SPC-2 reservation ends when the path is lost, so there is no time for a retry.
            Spc2::Renew if *end == Outcome::PathLost => self.lose(),
            Spc2::Renew => self.unanswered(now, end),
            _ if !good => self.arbitration_failed(end),
            Spc2::Claim | Spc2::Contest if disturbed || purpose == Spc2::Contest => {
                let wait = self.timing.settle_wait.max(self.timing.interval) + SILENCE;
                self.phase = Phase::Settling { until: now + wait };
            }
            _ => self.hold(now, 0),
        }
    }
}
