//! What the quorum manager hears, says and tells the other members.

use base::{NodeId, NodeSet, Notice, PaxosTag, QuorumState};

use crate::database::Change;
use crate::gum::Ticket;
use crate::quorum::Tally;
use crate::witness::{Event, Input as WitnessInput};

/// What travels between quorum managers, within one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// From the decider to everybody: the member that holds the witness, or else the decider, is
    /// to get it for this view.
    Arbitrate { arbiter: NodeId, tally: Tally },
    /// The arbiter of the view has the witness; its replica is reconciled with the witness copy,
    /// whose settings may change the votes.
    WitnessWon { tag: PaxosTag },
    /// The arbiter could not get the witness.
    WitnessLost,
    /// The sender holds the witness since now, or no longer.
    WitnessHolder { held: bool },
    /// The decider has counted. `fresh` is the member whose replica was reconciled with the
    /// witness copy, and its tag now. `forced` is set if quorum is forced: the
    /// nodes that 2003 counts the majority among.
    Decision {
        tally: Tally,
        held: bool,
        fresh: Option<(NodeId, PaxosTag)>,
        forced: Option<NodeSet>,
    },
}

/// What the quorum manager hears.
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
    /// From the router: the hive changed, so votes and model may have.
    SettingsChanged,
    /// From database: an update was applied, and all facts show it.
    Applied,
    /// From rcm: this node stops gracefully and runs nothing any more. Answered by `Left`, once its
    /// vote is with the others where votes are dynamic.
    Leave,
    /// From gum: the lock that was claimed is here. Answered by `Propose`.
    Locked { ticket: Ticket },
    /// From gum: the update for [`Ticket::HandOver`] is over.
    HandedOver,
}

/// What the quorum manager says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the facts.
    Publish { state: QuorumState },
    /// To membership: the view's decision waits for the witness.
    Arbitrating,
    /// To witness: exactly one vote is missing and this node is the arbiter, or the view has no
    /// quorum even with the witness.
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
    /// To gum: what it changes, which may have come to nothing.
    Propose {
        ticket: Ticket,
        changes: Vec<Change>,
    },
    /// To the node: the cluster needs nothing more of this node; it may end.
    Left,
}

wire::codec!(enum Message {
    0 = Arbitrate { arbiter, tally },
    1 = WitnessWon { tag },
    2 = WitnessLost,
    3 = Decision { tally, held, fresh, forced },
    4 = WitnessHolder { held },
});
