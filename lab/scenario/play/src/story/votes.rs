//! Sentences about votes, quorum and the witness.

use base::{NodeId, Notice, WitnessVerdict};
use plan::Plan;

use super::{Wording, because, plainly};

pub(super) fn sentence(node: NodeId, notice: &Notice, plan: &Plan) -> Option<Wording> {
    let me = plan.names.of_node(node);
    match notice {
        Notice::QuorumCounted {
            have,
            needed,
            total,
            held: true,
        } => because(
            format!("Quorum: {have} of {total} votes."),
            &format!("{needed} would do: more than half."),
        ),
        Notice::QuorumCounted {
            have,
            needed,
            total,
            held: false,
        } => because(
            format!("{me} has no quorum: {have} of {total} votes."),
            &format!("{needed} are needed. The other partition may have them."),
        ),
        Notice::QuorumForced { have, total, .. } => because(
            format!("{me} runs with forced quorum, with {have} of {total} votes."),
            "ForceQuorum: from now on its database is the one that counts.",
        ),
        Notice::WitnessNeeded { have, needed } => because(
            format!("{me} has {have} of {needed} needed votes."),
            "Exactly one is missing, so it tries for the vote of the witness.",
        ),
        Notice::WitnessArbitrated { verdict } => plainly(match verdict {
            WitnessVerdict::Won => format!("The witness votes for {me}."),
            WitnessVerdict::Lost => format!("The witness does not vote for {me}."),
            WitnessVerdict::Unreachable => format!("{me} cannot reach the witness."),
        }),
        Notice::WitnessFailed => because(
            format!("{me} finds that the witness has failed."),
            "It cannot count on that vote until the witness is back.",
        ),
        _ => None,
    }
}
