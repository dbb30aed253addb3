//! The inputs and outputs of the checkpoint manager.
//!
//! "From" and "To" name other parts of the same node: rcm is the resource control manager, gum the
//! global update manager, and the shell performs the I/O.

use base::{HostId, Notice, PaxosTag, ResourceId};
use middle::database::Change;
use middle::gum;

use crate::rcm::{HostCommand, HostReport};
use crate::restype::CheckpointKey;

/// An input of the checkpoint manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From rcm: restore a resource's checkpoints on this node before it comes online in `host`.
    /// Answered by `Restored`.
    Restore {
        resource: ResourceId,
        host: HostId,
        keys: Vec<CheckpointKey>,
    },
    /// From a resource host: `Restored` or `Saved`; other reports are not for this manager.
    Host { host: HostId, report: HostReport },
    /// From gum: a proposal of ours ended.
    Done {
        ticket: gum::Ticket,
        result: Result<PaxosTag, gum::Failure>,
    },
    /// From gum: a new membership is open for updates, so uncommitted saves are proposed again.
    Opened,
}

/// An output of the checkpoint manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Host { host: HostId, command: HostCommand },
    /// To rcm: the resource may come online.
    Restored { resource: ResourceId },
    /// To gum.
    Propose {
        ticket: gum::Ticket,
        changes: Vec<Change>,
    },
    /// To the event log.
    Notice(Notice),
}
