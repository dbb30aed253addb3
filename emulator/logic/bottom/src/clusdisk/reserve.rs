//! SPC-2 reservations, the 2003 way (reference section 5.1; DISK-2).
//!
//! The owner renews its RESERVE every DiskArbInterval. A challenger resets the unit, which takes
//! the reservation away, and waits: an owner that lives has renewed by then, and the challenger's
//! RESERVE meets a conflict. A reservation won after a reset has to last a while before it counts,
//! so that an owner whose renewal now fails has stopped first. The quorum disk is always challenged
//! so, other disks only where somebody holds them.

use std::time::Duration;

use base::{Notice, Timestamp};
use scsi::{Command, Outcome};

use super::Request;
use super::disk::{Disk, DiskRequest, Phase, Purpose};

/// How long an owner may take to learn that its renewal was lost on the way. One whose path broke
/// right after a renewal asks again an interval later, and has to have stopped by the time that a
/// challenger uses the disk.
const SILENCE: Duration = Duration::from_millis(1_500);

/// Why a command of this protocol is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spc2 {
    /// The first RESERVE of an arbitration.
    Claim,
    /// The reset of a challenge.
    Reset,
    /// The RESERVE after the wait.
    Contest,
    /// The RESERVE that ends the settling.
    Settle,
    /// The periodic RESERVE of the owner.
    Renew,
    /// Asked to arbitrate for a disk that is held.
    Confirm,
    /// RELEASE.
    Release,
}

/// What an owner knows of its last renewals.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Renewal {
    /// When the current one was sent.
    pub(super) sent: Timestamp,
    /// When the last one was sent that was answered.
    pub(super) proven: Timestamp,
    /// The unit has told since of a reset or of new power.
    pub(super) disturbed: bool,
}

impl Renewal {
    /// The disk is ours since now.
    pub(super) fn first(now: Timestamp) -> Self {
        Self {
            sent: now,
            proven: now,
            disturbed: false,
        }
    }

    pub(super) fn answered(&mut self) {
        (self.proven, self.disturbed) = (self.sent, false);
    }
}

impl Disk {
    /// Whether a challenger may have had the disk since the last renewal, and left: one that was
    /// frozen for so long finds it free, and somebody else's work on it.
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

    /// A command ended. `disturbed`: the unit told of a reset or of new power on the way, so an
    /// owner may be about to renew.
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
            // The reservation went with the path, so there is no time for one more look.
            Spc2::Renew if *end == Outcome::PathLost => self.lose(),
            Spc2::Renew => self.unanswered(now, end),
            _ if !good => self.lose_arbitration(!conflict),
            Spc2::Claim | Spc2::Contest if disturbed || purpose == Spc2::Contest => {
                let wait = self.timing.settle_wait.max(self.timing.interval) + SILENCE;
                self.phase = Phase::Settling { until: now + wait };
            }
            _ => self.hold(now, 0),
        }
    }
}
