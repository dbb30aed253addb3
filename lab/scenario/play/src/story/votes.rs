//! Sentences about votes, quorum and the witness.

use base::{NodeId, Notice, WitnessVerdict};
use plan::Plan;

use super::nodes::Nodes;
use super::{Wording, because, plainly};

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// How many votes there were in all when quorum was last held.
    total: Option<u32>,
}

impl Votes {
    pub(super) fn sentence(
        &mut self,
        node: NodeId,
        notice: &Notice,
        nodes: &Nodes,
        plan: &Plan,
    ) -> Option<Wording> {
        let me = plan.names.of_node(node);
        match notice {
            Notice::QuorumCounted {
                have,
                needed,
                total,
                held: true,
            } => {
                let before = self.total.replace(*total).filter(|it| it != total);
                let change = before.map(|it| {
                    format!("Dynamic quorum changes the total of votes from {it} to {total}. ")
                });
                let change = change.unwrap_or_default();
                because(
                    format!("Quorum: {have} of {total} votes."),
                    &format!("{change}{needed} would do: more than half."),
                )
            }
            Notice::QuorumCounted {
                have,
                needed,
                total,
                held: false,
            } => {
                let others = match nodes.run_without(node) {
                    true => "Another partition may have them.".to_owned(),
                    false => format!("Nobody else has them, but {me} cannot know that."),
                };
                because(
                    format!("{me} has no quorum: {have} of {total} votes."),
                    &format!("{needed} are needed. {others}"),
                )
            }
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
}
