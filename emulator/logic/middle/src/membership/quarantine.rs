//! Nodes in quarantine may not join (reference section 6.3; events 1675 and 1676).

use base::{NodeId, NodeSet, NodeStanding, Notice, Outbox};

use super::{Gossip, Membership, Message, Output};
use crate::{Context, quarantine};

impl Membership {
    /// Returns whether quarantine keeps the node `from` out. If so, and this node is the leader of
    /// the view (the current membership), it tells `from`.
    ///
    /// If `from` was started with ClearQuarantine, the leader ends the quarantine instead, and the
    /// next attempt of `from` succeeds.
    pub(super) fn quarantines(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        gossip: &Gossip,
        out: &mut Outbox<Output>,
    ) -> bool {
        if gossip.active || !self.active {
            return false;
        }
        if cx.facts.objects.standing(from) != NodeStanding::Quarantined {
            // The update that quarantines it is under way, and must not meet it as a member.
            return self.is_settled(cx) && quarantine::is_due(cx.facts, from, cx.now.mono);
        }
        if !self.leads(cx) {
            return true;
        }
        if gossip.clears_quarantine {
            out.push(Output::ClearQuarantine { node: from });
            return true;
        }
        let known = self.turned_away.insert(from, gossip.incarnation);
        if known != Some(gossip.incarnation) {
            out.push(Output::Notice(Notice::JoinerQuarantined { node: from }));
        }
        out.push(Output::Send {
            to: NodeSet::one(from),
            message: Message::Quarantined,
        });
        true
    }

    /// Returns `members` without the nodes that restarted since the current view or are due for
    /// quarantine, if the others have quorum.
    ///
    /// Only a node outside a view can be quarantined. So a node that returns during the regroup
    /// that removes it must wait for the next regroup to join.
    pub(super) fn without_restarted(&self, cx: &Context<'_>, members: NodeSet) -> NodeSet {
        let settings = &cx.facts.settings;
        let has_restarted = |node: &NodeId| {
            let gossip = self.gossip.get(node);
            gossip.filter(|it| !it.active).is_some_and(|it| {
                self.is_new_incarnation(cx, *node, it)
                    || quarantine::is_due(cx.facts, *node, cx.now.mono)
            })
        };
        let others = members.difference(members.iter().filter(has_restarted).collect());
        let quarantines = self.active && settings.resiliency.quarantine_threshold > 0;
        match quarantines && cx.facts.configuration().has_quorum(others, false) {
            true => others,
            false => members,
        }
    }

    /// Handles the leader's refusal of this node's join because of quarantine.
    pub(super) fn told_of_quarantine(&mut self, out: &mut Outbox<Output>) {
        if !self.active && !std::mem::replace(&mut self.quarantined, true) {
            out.push(Output::Notice(Notice::Quarantined));
        }
    }
}
