//! The commands that are sent to a disk, and the purpose of each.

use scsi::Command;

use super::head_start::Early;
use super::mount::RepairStep;
use super::reserve::Spc2;
use super::shared::Shared;

/// The protocol step that a command in flight belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Register,
    ReadHolder,
    Reserve,
    ContestKeys,
    ContestHolder,
    Preempt,
    Verify,
    ClaimKeys,
    ClaimScrub,
    Defend,
    DefendKeys,
    Scrub,
    Unreserve,
    Unregister,
    Capacity,
    Identify,
    CheckReady,
    CheckRoot,
    Read,
    Write,
    /// A step of a challenge that begins in advance.
    Early(Early),
    /// A step of a repair before a mount.
    Repair(RepairStep),
    /// A step for a cluster shared volume.
    Shared(Shared),
    /// A step of the SPC-2 reservation protocol.
    Spc2(Spc2),
}

impl Purpose {
    /// Returns whether the command belongs to the periodic check of a reservation that this node
    /// holds.
    pub(super) fn is_proof(self) -> bool {
        matches!(
            self,
            Self::Defend | Self::DefendKeys | Self::Scrub | Self::Spc2(Spc2::Renew)
        )
    }

    /// Returns whether the command verifies a reservation at the end of an arbitration. If the
    /// arbitration is a repeated one, this node keeps holding the disk during the command.
    pub(super) fn is_claim(self) -> bool {
        matches!(self, Self::Verify | Self::ClaimKeys | Self::ClaimScrub)
    }

    /// Returns whether the command accesses the disk's data, as opposed to its reservation.
    pub(super) fn is_work(self) -> bool {
        matches!(
            self,
            Self::Capacity
                | Self::Identify
                | Self::CheckReady
                | Self::CheckRoot
                | Self::Read
                | Self::Write
                | Self::Repair(_)
        )
    }
}

/// A SCSI command or a task management request.
#[derive(Clone, Debug)]
pub(super) enum DiskRequest {
    Command(Command),
    /// A logical unit reset.
    Reset,
}

impl DiskRequest {
    pub(super) fn is_write(&self) -> bool {
        matches!(self, Self::Command(Command::Write { .. }))
    }
}
