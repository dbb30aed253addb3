//! Builds the sentences of a run's narrative that are about votes, quorum and the witness.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, Notice, WitnessVerdict};
use lab_plan::Plan;

use super::nodes::Nodes;
use super::{Wording, because, plainly};

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// The total number of votes when quorum was last held.
    total: Option<u32>,
    /// For each node, the members of the view in which it has found quorum, and the total of votes
    /// that it counted.
    counted: BTreeMap<NodeId, (NodeSet, u32)>,
}

impl Votes {
    /// Records a node's total of votes; returns whether every member of its membership view has the
    /// same total. Until they all have, some members still have the previous count, and a joining
    /// node may count by its old database.
    fn is_agreed(&mut self, node: NodeId, total: u32, nodes: &Nodes) -> bool {
        let view = nodes.view_of(node);
        self.counted.insert(node, (view, total));
        view.iter()
            .all(|it| self.counted.get(&it) == Some(&(view, total)))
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
                // A node that is stopping gives up its vote last, so ignore its count and wait for
                // that of the remaining members.
                if !self.is_agreed(node, *total, nodes) || nodes.is_stopping(node) {
                    return None;
                }
                let before = self.total.replace(*total).filter(|it| it != total);
                let change = before.map(|it| {
                    format!("Dynamic quorum changes the total of votes from {it} to {total}. ")
                });
                let change = change.unwrap_or_default();
                because(
                    format!("Quorum: {have} of {total} votes."),
                    &format!("{change}Quorum takes more than half: {needed}."),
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
