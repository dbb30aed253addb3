//! Tracks the incarnations of each peer. An incarnation is one run of a node's cluster service.

use base::{Incarnation, NodeId, NodeSet, Outbox};

use super::{Netft, Output};
use crate::Context;

/// This node's knowledge of one peer's incarnations.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Incarnations {
    /// The incarnation with a secured connection, which may have routes.
    pub(super) admitted: Option<Incarnation>,
    /// The incarnation whose replies arrive.
    pub(super) answers: Option<Incarnation>,
    /// The incarnation that has shut down gracefully; its late datagrams are ignored.
    pub(super) left: Option<Incarnation>,
    /// How often this node has lost its last route to the peer. A loss that the peer reported
    /// counts only if this node then formed a view (a new membership) without the peer.
    pub(super) partings: u32,
    /// How often the peer had lost its last route to this node, by its own count, when it last
    /// became reachable.
    pub(super) peer_partings: u32,
}

impl Netft {
    /// Allows routes to an incarnation of a peer, and sends it a heartbeat on every network at
    /// once.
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

    /// Takes down the routes of a peer that has shut down gracefully, without reporting a failure.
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

    /// Takes down the routes to `peer` because a newer incarnation of it has sent a heartbeat.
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

    /// Adds one to `partings` for each peer that reported the loss of this node and that the
    /// proposed view leaves out.
    ///
    /// A peer's report of a loss may arrive after the peer has found this node again. If the next
    /// view leaves the peer out, this node's heartbeat replies must say so through `partings`, or
    /// the peer would keep running. Counting every reported loss at once would make the two nodes
    /// lose each other in turns for ever. The view of a node without a link never opens, so it
    /// does not count.
    pub(super) fn proposed(&mut self, members: NodeSet) {
        if !self.links.is_empty() && !self.has_link() {
            return;
        }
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
