//! A node joins only if it reaches every member (reference section 9, event 1652).

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Incarnation, NodeId, NodeSet, Notice, Outbox, Timestamp};

use super::{Gossip, Message, Output};
use crate::Context;

/// How long a joiner may take to find its routes to all members, before its join counts as failed.
/// Unsourced: a setting of this emulator.
const CONNECT_TIME: Duration = Duration::from_secs(3);

/// The joins that wait for connections.
#[derive(Clone, Debug, Default)]
pub(super) struct Mesh {
    /// As a member: the joiners that do not reach every member.
    joiners: BTreeMap<NodeId, Joiner>,
    /// As a joiner: the members that this incarnation has logged as unreached.
    logged: NodeSet,
}

#[derive(Clone, Copy, Debug)]
struct Joiner {
    incarnation: Incarnation,
    since: Timestamp,
}

impl Mesh {
    /// Returns whether the joiner `from` reaches every member. If it has not for a while, it is
    /// told which ones it lacks. Every member does so, because the leader may be among those.
    pub(super) fn admits(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        gossip: &Gossip,
        out: &mut Outbox<Output>,
    ) -> bool {
        let others = cx.facts.members().without(from);
        let members = others.difference(gossip.reachable);
        let known = self.joiners.remove(&from);
        if members.is_empty() {
            return true;
        }
        let incarnation = gossip.incarnation;
        let known = known.filter(|it| it.incarnation == incarnation);
        let since = known.map_or(cx.now.mono, |it| it.since);
        self.joiners.insert(from, Joiner { incarnation, since });
        if cx.now.mono.since(since) >= CONNECT_TIME {
            out.push(Output::Send {
                to: NodeSet::one(from),
                message: Message::Unreached { members },
            });
        }
        false
    }

    /// Logs that this node cannot join without these members, once for each of them.
    pub(super) fn told_of_unreached(
        &mut self,
        cx: &Context<'_>,
        members: NodeSet,
        out: &mut Outbox<Output>,
    ) {
        let members = members.difference(cx.bottom.reachable);
        if !cx.facts.active && !members.is_subset(self.logged) {
            self.logged = self.logged.union(members);
            out.push(Output::Notice(Notice::MembersNotReached { members }));
        }
    }
}
