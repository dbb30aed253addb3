//! Sentences about votes, quorum and the witness.

use std::collections::BTreeMap;

use base::{NodeId, Notice, WitnessVerdict};
use plan::Plan;

use super::nodes::Nodes;
use super::{Wording, because, plainly};

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// How many votes there were in all when quorum was last held.
    total: Option<u32>,
    /// The total with which each node has found quorum in its view.
    counted: BTreeMap<NodeId, u32>,
}

impl Votes {
    /// Takes note of a count; whether every member of the view has it now. Until then the others
    /// have the one before, and a node that joins may count by its old database.
    fn is_agreed(&mut self, node: NodeId, total: u32, nodes: &Nodes) -> bool {
        self.counted.insert(node, total);
        let mut members = nodes.view_of(node).iter();
        members.all(|it| self.counted.get(&it) == Some(&total))
    }

    pub(super) fn sentence(
        &mut self,
        node: NodeId,
        notice: &Notice,
        nodes: &Nodes,
        plan: &Plan,
    ) -> Option<Wording> {
        let me = plan.names.of_node(node);
        match notice {
            Notice::ViewInstalled { .. } => {
                self.counted.remove(&node);
                None
            }
            Notice::QuorumCounted {
                have,
                needed,
                total,
                held: true,
            } => {
                if !self.is_agreed(node, *total, nodes) {
                    return None;
                }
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
