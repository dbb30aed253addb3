//! Decides whether a view has quorum. Both the quorum manager and the model checker call this code.

use base::{Feature, NodeId, QuorumModel};

use super::{Configuration, Tally};
use crate::membership::View;
use crate::settings::Settings;

/// The state of the witness, as the deciding member knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WitnessVote {
    /// A member has won the witness for this view.
    Won,
    /// The view may arbitrate for the witness.
    Untried,
    /// The witness resource has failed or is kept offline.
    OutOfService,
}

/// The result of counting a view's votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The tally decides whether the view has quorum.
    Counted(Tally),
    /// Votes are missing, and quorum was forced; `held` tells whether that is enough.
    Forced { tally: Tally, held: bool },
    /// Exactly one vote is missing. The member that holds the witness arbitrates for it, or else
    /// the member that counts the votes.
    Arbitrate {
        tally: Tally,
        holder: Option<NodeId>,
    },
}

/// Counts the votes of a view by the deciding member's settings and voting configuration.
///
/// From 2008 on, a forced start alone gives quorum. In 2003 that is true only with a quorum disk: a
/// majority node set needs a majority of the nodes that the forced start names.
#[must_use]
pub fn decide(
    view: &View,
    settings: &Settings,
    configuration: &Configuration,
    witness: WitnessVote,
) -> Decision {
    let tally = configuration.tally(view.members, witness == WitnessVote::Won);
    if tally.has_quorum() {
        return Decision::Counted(tally);
    }
    if let Some(listed) = view.forced() {
        let counts_list = settings.generation.has(Feature::ForcedNodeList)
            && settings.model != QuorumModel::DiskOnly;
        let among = counts_list.then(|| configuration.among(listed).tally(view.members, false));
        return Decision::Forced {
            tally: among.unwrap_or(tally),
            held: among.is_none_or(Tally::has_quorum),
        };
    }
    let is_forming = view.active().is_empty();
    if witness == WitnessVote::Untried && configuration.calls_for_witness(view.members, is_forming)
    {
        let holder = view.witness_holder();
        return Decision::Arbitrate { tally, holder };
    }
    Decision::Counted(tally)
}
