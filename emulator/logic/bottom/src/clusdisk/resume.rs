//! Resumes a command that the initiator has held while the disk was out of reach.
//!
//! A node cannot defend its reservation meanwhile, so another node may have taken the disk, and
//! even have released it again; the array would then accept any write. The initiator therefore
//! returns a held command unsent, and a write is repeated only after a check of the reservation.

use base::Timestamp;
use scsi::Outcome;
use scsi::pr::InAction;

use super::disk::{Disk, Flight, Phase, Purpose, read};

impl Disk {
    /// Handles [`Outcome::PathRestored`].
    pub(super) fn resume(&mut self, now: Timestamp, flight: Flight) {
        // The unit may have lost power meanwhile, which restarts its count of registrations.
        self.generation = None;
        if let Some((_, outcome)) = self
            .deferred
            .as_mut()
            .filter(|(_, outcome)| outcome.is_unit_attention())
        {
            *outcome = Outcome::PathRestored;
        }
        match self.phase {
            // The target had lost this node's reservation, so nothing has kept other nodes away.
            _ if self.retaking => self.lose(),
            // The holder may have been held too, so it gets a whole challenge to defend its disk.
            Phase::Arbitrating | Phase::Contesting => self.register(),
            Phase::Held if flight.purpose.is_claim() => {
                self.defend_at = now + self.timing.interval;
                self.send(Purpose::Verify, read(InAction::ReadReservation));
            }
            Phase::Held => {
                // The command waits in `deferred` for a check, unless it is part of that check.
                if !flight.purpose.is_proof() {
                    self.deferred = Some((flight, Outcome::PathRestored));
                }
                self.renewal.was_held = true;
                self.prove(now);
            }
            Phase::Attached { .. } if flight.request.is_write() && self.is_attached() => {
                self.deferred = Some((flight, Outcome::PathRestored));
                self.look_attached(now);
            }
            _ if flight.request.is_write() => self.ended(now, flight, Outcome::PathLost),
            _ => self.resend(flight),
        }
    }

    /// Repeats a held command if the check after the pause has succeeded, and else fails it.
    pub(super) fn resume_checked(&mut self, now: Timestamp, flight: Flight) {
        match self.phase == Phase::Held || self.is_attached() {
            true => self.resend(flight),
            false => self.ended(now, flight, Outcome::PathLost),
        }
    }
}
