//! The inputs, outputs and wire messages of the quorum manager.
//!
//! In each view (membership of the cluster), one member (the decider) counts the votes, and one
//! (the arbiter) may try to acquire the witness. "From" and "To" name other managers of the same
//! node: gum is the global update manager and rcm the resource control manager. The facts are the
//! state that all managers may read.

use base::{NodeId, NodeSet, Notice, PaxosTag, QuorumState};

use crate::database::Change;
use crate::gum::Ticket;
use crate::quorum::Tally;
use crate::witness::{Event, Input as WitnessInput};

/// A message between the quorum managers of one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// From the decider to all members: `arbiter` must acquire the witness for this view. The
    /// arbiter is the current holder, or else the decider.
    Arbitrate { arbiter: NodeId, tally: Tally },
    /// The arbiter has the witness, and has reconciled its database replica with the copy there.
    /// The copy's settings may change the votes.
    WitnessWon { tag: PaxosTag },
    /// The arbiter could not get the witness.
    WitnessLost,
    /// The sender has acquired or lost the witness.
    WitnessHolder { held: bool },
    /// The decider has counted the votes, and `held` says whether the view has quorum. `fresh` is
    /// the member whose replica was reconciled with the witness copy, and its tag now. `forced` is
    /// set if quorum is forced: the nodes among which Server 2003 counts the majority.
    Decision {
        tally: Tally,
        held: bool,
        fresh: Option<(NodeId, PaxosTag)>,
        forced: Option<NodeSet>,
    },
}

/// An input of the quorum manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From membership: the view fact changed.
    ViewInstalled,
    /// From another member of the view.
    Message { from: NodeId, message: Message },
    /// From witness.
    Witness(Event),
    /// From rcm: the witness resource is online again, or has failed or is kept offline.
    WitnessServes { serves: bool },
    /// From gum: the view is open; weights may be adjusted by an update (dynamic quorum).
    Opened,
    /// From the node's message router: the cluster database changed, so the votes or the quorum
    /// model may differ.
    SettingsChanged,
    /// From database: an update was applied, and all facts show it.
    Applied,
    /// From rcm: this node stops gracefully and has stopped all resources. Answered by `Left`,
    /// after the handover of its vote under dynamic quorum.
    Leave,
    /// From gum: the claimed lock is held. Answered by `Propose`.
    Locked { ticket: Ticket },
    /// From gum: the update for [`Ticket::HandOver`] has ended.
    HandedOver,
}

/// An output of the quorum manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the facts.
    Publish { state: QuorumState },
    /// To membership: the view's decision waits for the witness.
    Arbitrating,
    /// To witness: acquire the witness, because exactly one vote is missing and this node is the
    /// arbiter; or release it, because the view has no quorum even with the witness.
    Witness(WitnessInput),
    /// To the event log.
    Notice(Notice),
    /// To messaging.
    Send { to: NodeSet, message: Message },
    /// To gum and membership: the view has quorum; by force if `forced` is set.
    QuorumHeld {
        witness: Option<(NodeId, PaxosTag)>,
        forced: Option<NodeSet>,
    },
    /// To the node: an active member is in a view without quorum.
    QuorumLost,
    /// To gum: an update is due. Answered by `Locked`.
    Claim { ticket: Ticket },
    /// To gum: the changes of the claimed update, which may be empty.
    Propose {
        ticket: Ticket,
        changes: Vec<Change>,
    },
    /// To the node: the handover is complete, so the service may end.
    Left,
}

wire::codec!(enum Message {
    0 = Arbitrate { arbiter, tally },
    1 = WitnessWon { tag },
    2 = WitnessLost,
    3 = Decision { tally, held, fresh, forced },
    4 = WitnessHolder { held },
});
