//! Inputs, outputs and the published status of the witness manager.

use base::{DiskId, Notice, PaxosTag, WitnessLog};
use bottom::{clusdisk, share};

use crate::database::{Input as DatabaseInput, Update};
use crate::settings::votes::WitnessId;

/// How far this node has the witness.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// It does not have it.
    #[default]
    Free,
    /// It arbitrates for the reservation or the lock.
    Acquiring,
    /// It has the disk, and compares the copy of the database there with its own replica.
    Reconciling,
    /// It has the witness, and its replica is at least as new as the witness knows.
    Held,
    /// It has the disk, but the copy there cannot be read or written, so the disk has no vote.
    Unusable,
    /// It gives the disk back, and has it until the disk answers.
    Releasing,
}

/// What this node has the witness for. The latest claim replaces an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claim {
    /// The witness resource of the core group, which releases it when it goes offline.
    Resource,
    /// The vote for a view that is not open yet.
    OpeningView,
    /// The vote for the open view, or the update that moves a quorum disk.
    OpenView,
}

/// What the witness manager publishes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The witness that the other fields are about.
    pub id: WitnessId,
    /// How far this node has it.
    pub state: State,
    /// What for; none once it is given up.
    pub claim: Option<Claim>,
}

impl Status {
    /// Whether this node holds the witness with its vote.
    #[must_use]
    pub fn is_held(&self) -> bool {
        matches!(
            self.state,
            State::Reconciling | State::Held | State::Releasing
        )
    }

    /// Whether this node has the device for a view, and no resource has taken it over.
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

/// What happened to the witness at this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// It is held, or is confirmed to be. `Reconciled` follows.
    Acquired,
    /// The local replica has `tag`, and is at least as new as the witness knows.
    Reconciled { tag: PaxosTag },
    /// Another node has it, it knows a newer configuration, or it is `unreachable`.
    NotAcquired { unreachable: bool },
    /// The reservation of the disk is gone.
    ReservationLost,
    /// The lock on the share is gone, or the copy on the disk cannot be read or written.
    Failed,
    /// It was given back.
    Released,
}

/// What the witness manager hears.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the router: the settings may name another witness.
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
    /// From database: the copy on the disk is newer, and this node is not in it.
    Outdated,
    /// From database: the copy on the disk cannot be read or written.
    CopyFailed,
}

/// What the witness manager says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the facts, before the events that it makes true.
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
    /// To database: the copy on the disk, and what the share remembers.
    Database(DatabaseInput),
    /// To the event log.
    Notice(Notice),
}
