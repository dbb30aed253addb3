//! Incarnations of the peers: which one may have routes, which one answers, and which one has
//! ended.

use base::{Incarnation, NodeId, NodeSet, Outbox};

use super::{Netft, Output};
use crate::Context;

/// Incarnations of one peer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Incarnations {
    /// Which one was admitted.
    pub(super) admitted: Option<Incarnation>,
    /// Which one answers.
    pub(super) answers: Option<Incarnation>,
    /// Which one has ended gracefully; what is still under way of it counts for nothing.
    pub(super) left: Option<Incarnation>,
    /// How often this node has lost the peer; on the peer's report, only if it went on without it.
    pub(super) partings: u32,
    /// How often the peer had lost this node, when it was found.
    pub(super) peer_partings: u32,
}

impl Netft {
    /// An incarnation of a peer may have routes from here on. It is asked at once, on every
    /// network.
    pub(super) fn admit(
        &mut self,
        cx: &Context<'_>,
        peer: NodeId,
        incarnation: Incarnation,
        out: &mut Outbox<Output>,
    ) {
        if let Some(incarnations) = self.incarnations.get_mut(peer.index()) {
            incarnations.admitted = Some(incarnation);
        }
        let linked = self
            .links
            .iter()
            .filter(|it| it.up && it.peers.contains(peer));
        for link in linked {
            let heartbeat = self.request(cx);
            out.push(Output::Send {
                network: link.network,
                to: NodeSet::one(peer),
                heartbeat,
            });
        }
    }

    /// An incarnation of a peer has ended gracefully: no heartbeat of it is missed.
    pub(super) fn left(
        &mut self,
        peer: NodeId,
        incarnation: Incarnation,
        out: &mut Outbox<Output>,
    ) {
        let Some(incarnations) = self.incarnations.get_mut(peer.index()) else {
            return;
        };
        if incarnations.admitted != Some(incarnation) {
            return;
        }
        *incarnations = Incarnations {
            left: Some(incarnation),
            partings: incarnations.partings,
            ..Incarnations::default()
        };
        let last_seen = self.last_seen(peer);
        for link in &mut self.links {
            if link.peers.contains(peer) {
                link.route_mut(peer).up = false;
            }
        }
        if self.reachable.contains(peer) {
            self.reachable.remove(peer);
            out.push(Output::Publish {
                reachable: self.reachable,
            });
            out.push(Output::PeerLeft { peer, last_seen });
        }
    }

    /// Another incarnation of `peer` speaks: everything known of the one before is void.
    pub(super) fn forget_incarnation(
        &mut self,
        peer: NodeId,
        incarnation: Incarnation,
        out: &mut Outbox<Output>,
    ) {
        let answers = &mut self.incarnations[peer.index()].answers;
        if answers.is_some_and(|known| known > incarnation) {
            return;
        }
        *answers = None;
        self.lower_all(peer, out);
    }

    /// A peer's report of a loss may come after it has found this node again. If the next view
    /// leaves it out, replies have to tell it, or they would keep it running. Telling every such
    /// loss at once would make the two ends lose each other by turns for ever.
    pub(super) fn proposed(&mut self, members: NodeSet) {
        for peer in self.untold.difference(members).iter() {
            self.incarnations[peer.index()].partings += 1;
        }
        self.untold = self.untold.intersection(members);
    }

    pub(super) fn lower_all(&mut self, peer: NodeId, out: &mut Outbox<Output>) {
        for slot in 0..self.links.len() {
            if self.links[slot].route(peer).is_some_and(|route| route.up) {
                self.lower(slot, peer, out);
            }
        }
    }
}
