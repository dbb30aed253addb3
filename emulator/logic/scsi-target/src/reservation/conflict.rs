//! Which commands a reservation stops (SPC-4, SBC-4; SPC-2 annex B).

use scsi::NexusId;

use super::Reservations;

/// A command's class for reservation conflicts. Each command of the target is in exactly one class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Guard {
    /// Passes everything: INQUIRY, REPORT LUNS, READ CAPACITY and the like.
    Free,
    /// Passes persistent reservations, but not another nexus's RESERVE: TEST UNIT READY, and the
    /// commands that the standard leaves to the target, which reports ALLOW COMMANDS = 4 for them.
    Query,
    /// Reads the medium.
    Read,
    /// Writes the medium, or changes how the unit works.
    Write,
    /// RESERVE and RELEASE of SPC-2, and PERSISTENT RESERVE: their own rules decide.
    Reservation,
}

impl Reservations {
    /// Returns whether the persistent reservation conflicts with a command of `nexus`.
    pub(crate) fn stops(&self, nexus: NexusId, guard: Guard) -> bool {
        let Some(held) = self.held else { return false };
        let stops_outsiders = match guard {
            Guard::Free | Guard::Query | Guard::Reservation => false,
            Guard::Read => !held.kind.admits_readers(),
            Guard::Write => true,
        };
        stops_outsiders && !self.admits(nexus)
    }

    /// Returns whether `nexus` has full access: it is the holder, or a registrant under a type that
    /// admits registrants.
    pub(crate) fn admits(&self, nexus: NexusId) -> bool {
        let registrants = self.held.is_some_and(|held| held.kind.admits_registrants());
        self.is_holder(nexus) || (registrants && self.is_registered(nexus))
    }
}
