//! Inputs, outputs and the published status of the witness manager.
//!
//! "From" and "To" name other parts of the same node: rcm is the resource control manager and
//! clusdisk the cluster disk driver. The facts are the state that all managers may read.

use base::{DiskId, Notice, PaxosTag, WitnessLog};
use bottom::{clusdisk, share};

use crate::database::{Input as DatabaseInput, Update};
use crate::settings::votes::WitnessId;

/// The state of this node's access to the witness.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// The node does not hold the witness.
    #[default]
    Free,
    /// The node arbitrates for the reservation or the lock.
    Acquiring,
    /// The node holds the disk, and compares the copy of the database there with its own replica.
    Reconciling,
    /// The node holds the witness, and its replica is at least as new as the witness's.
    Held,
    /// The node holds the disk, but the copy there cannot be read or written, so the disk has no
    /// vote.
    Unusable,
    /// The node is releasing the disk, and holds it until the disk confirms.
    Releasing,
}

/// The purpose for which this node holds the witness. A new claim replaces the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claim {
    /// The witness resource of the core group, which releases it when it goes offline.
    Resource,
    /// The vote for a new membership (view) that is not open for updates yet.
    OpeningView,
    /// The vote for the view that is open for updates, or the reservation of a quorum disk during
    /// the update that moves the disk.
    OpenView,
}

/// The published state of the witness manager.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The witness that the other fields are about.
    pub id: WitnessId,
    /// The state of this node's access.
    pub state: State,
    /// The purpose, or `None` after a release.
    pub claim: Option<Claim>,
}

impl Status {
    /// Returns whether this node holds the witness with its vote.
    #[must_use]
    pub fn is_held(&self) -> bool {
        matches!(
            self.state,
            State::Reconciling | State::Held | State::Releasing
        )
    }

    /// Returns whether this node holds the device for a view, and no resource has taken it over.
    #[must_use]
    pub fn is_kept_for_view(&self) -> bool {
        let has_device = matches!(
            self.state,
            State::Reconciling | State::Held | State::Unusable
        );
        has_device && self.is_claimed_by_view()
    }

    pub(super) fn is_claimed_by_view(&self) -> bool {
        matches!(self.claim, Some(Claim::OpeningView | Claim::OpenView))
    }
}

/// A change of this node's access to the witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The witness was acquired, or is confirmed as held. `Reconciled` follows.
    Acquired,
    /// The local replica has `tag`, and is at least as new as the witness's.
    Reconciled { tag: PaxosTag },
    /// Another node holds the witness, or the witness records a newer configuration, or it is
    /// `unreachable`.
    NotAcquired { unreachable: bool },
    /// The reservation of the disk is gone.
    ReservationLost,
    /// The lock on the share is gone, or the copy on the disk cannot be read or written.
    Failed,
    /// The release of the disk has begun. This node no longer defends its reservation.
    Releasing,
    /// The witness was released.
    Released,
}

/// An input of the witness manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node's message router: the settings may name another witness.
    SettingsChanged,
    /// From quorum and rcm: get the witness, or confirm that it is still held.
    Acquire { claim: Claim },
    /// From rcm: the resource of a quorum disk is offline, and the disk stays reserved for the
    /// update that moves it.
    Keep,
    /// From quorum and rcm: give the witness back.
    Release,
    /// From rcm: the service stops, and runs nothing any more.
    Stop,
    /// From database: an update was applied, which may give the core group another owner.
    Applied { update: Update },
    /// From clusdisk, about any disk.
    Disk(clusdisk::DiskReport),
    /// From the client of the share.
    Share(share::Output),
    /// From database: read or write the copy on a disk.
    Transfer {
        disk: DiskId,
        request: clusdisk::Request,
    },
    /// From database: write this to the share.
    Remember { log: WitnessLog },
    /// From database: the copy on the disk and the local replica are reconciled.
    Reconciled { tag: PaxosTag },
    /// From database: the copy on the disk is newer, and this node is evicted in that copy.
    Outdated,
    /// From database: the copy on the disk cannot be read or written.
    CopyFailed,
}

/// An output of the witness manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the facts, before the events that depend on it.
    Publish(Status),
    /// To quorum and rcm.
    Event(Event),
    /// To clusdisk.
    Disk {
        disk: DiskId,
        request: clusdisk::Request,
    },
    /// To the client of the share.
    Share(share::Input),
    /// To database: events about the database copy on the witness disk, or the witness share's
    /// content.
    Database(DatabaseInput),
    /// To the event log.
    Notice(Notice),
}
