//! The cluster network driver: heartbeats and routes over every cluster network.
//!
//! It finds out which peers can be reached over which networks, and reports when the first route to
//! a peer comes up or the last one goes down (HM-6, TM-2, TM-5, TM-7; reference section 6.1). A
//! heartbeat is a request with its reply. After `threshold` missed replies one route is down, and a
//! peer is lost with its last route.
//!
//! A reply counts for the time at which its request was sent, since a late reply proves only that
//! the peer was running then. So whatever the network's delay, a node loses a peer at most one
//! detection time after the peer last heard from it. Every wait for a lost node to stop relies on
//! that.
//!
//! Both ends agree on whether a route is up. A route with packet loss may fail for one end alone,
//! so the end that declares it down says so in its replies. How Windows Server does this is not
//! documented.
//!
//! An incarnation is one run of a peer's service. It has routes only after the host manager has
//! secured a connection to it (admitted it). Any other incarnation is reported to that manager.
//!
//! The driver publishes `reachable`. Membership, not the driver, decides which nodes are members.

mod incarnations;
mod ladder;
mod messages;
mod routes;
mod routine;
#[cfg(test)]
mod tests;
pub mod tunnel;

use base::limits::NODES_MAX;
use base::{Incarnation, Manager, NetworkId, NodeId, NodeSet, Outbox, Timestamp};
use std::time::Duration;

use incarnations::Incarnations;
pub use messages::{Heartbeat, Input, Network, Output, Peer};
use routes::{Link, Route};
pub use routine::Routine;

use crate::Context;

/// The peers that have the same heartbeat settings, and the time of their next heartbeat.
#[derive(Clone, Debug)]
struct Rhythm {
    delay: Duration,
    threshold: u32,
    interface_threshold: Option<u32>,
    warning_threshold: u32,
    peers: NodeSet,
    next: Timestamp,
}

/// The driver's state.
#[derive(Clone, Debug, Default)]
pub struct Netft {
    incarnation: Incarnation,
    rhythms: Vec<Rhythm>,
    // One for each network, with the routes over it. A `slot` is an index into this list.
    links: Vec<Link>,
    /// The incarnations of each peer, by node index.
    incarnations: Vec<Incarnations>,
    reachable: NodeSet,
    /// The peers that this node took as lost only because they reported a loss, or because its
    /// last link went. That loss is not yet counted in `partings`, the number of losses that
    /// heartbeat replies tell the peer.
    untold: NodeSet,
}

impl Netft {
    fn is_configured(&self, node: NodeId) -> bool {
        self.rhythms.iter().any(|it| it.peers.contains(node))
    }

    /// Returns the network with the lowest metric whose route to `peer` is up.
    #[must_use]
    pub fn best_route(&self, peer: NodeId) -> Option<NetworkId> {
        self.links
            .iter()
            .filter(|link| link.up && link.route(peer).is_some_and(|route| route.up))
            .min_by_key(|link| (link.metric, link.network))
            .map(|link| link.network)
    }

    /// Returns every network with the peers whose route over it is up.
    pub fn routes(&self) -> impl Iterator<Item = (NetworkId, NodeSet)> + '_ {
        self.links.iter().filter(|link| link.up).map(|link| {
            let up = |peer: &NodeId| link.route(*peer).is_some_and(|route| route.up);
            (link.network, link.peers.iter().filter(up).collect())
        })
    }

    /// Returns when the last reply of `peer` arrived on any network.
    #[must_use]
    pub fn last_heard(&self, peer: NodeId) -> Timestamp {
        let heard = self.links.iter().filter_map(|link| link.route(peer));
        heard
            .map(|route| route.last_heard)
            .max()
            .unwrap_or_default()
    }

    /// Returns when the last request or reply of `peer` arrived on any network.
    fn last_seen(&self, peer: NodeId) -> Timestamp {
        let seen = self.links.iter().filter_map(|link| link.route(peer));
        seen.map(|route| route.last_seen).max().unwrap_or_default()
    }

    fn configure(
        &mut self,
        cx: &Context<'_>,
        peers: &[Peer],
        networks: &[Network],
        out: &mut Outbox<Output>,
    ) {
        self.incarnations.resize(NODES_MAX, Incarnations::default());
        self.rhythms.clear();
        for peer in peers.iter().filter(|peer| peer.node != cx.me) {
            let same = |r: &&mut Rhythm| (r.delay, r.threshold) == (peer.delay, peer.threshold);
            match self.rhythms.iter_mut().find(same) {
                Some(rhythm) => rhythm.peers.insert(peer.node),
                None => self.rhythms.push(Rhythm {
                    delay: peer.delay,
                    threshold: peer.threshold,
                    interface_threshold: peer.interface_threshold,
                    warning_threshold: peer.warning_threshold,
                    peers: NodeSet::one(peer.node),
                    next: cx.now.mono,
                }),
            }
        }
        self.forget_gone(networks, out);
        let known = std::mem::take(&mut self.links);
        for network in networks {
            let old = known.iter().find(|link| link.network == network.network);
            self.links.push(Link::new(network, cx.me, old));
        }
        if !self.reachable.contains(cx.me) {
            self.reachable.insert(cx.me);
            out.push(Output::Publish {
                reachable: self.reachable,
            });
        }
    }

    /// Takes down and forgets the routes to peers that were removed from a network.
    fn forget_gone(&mut self, networks: &[Network], out: &mut Outbox<Output>) {
        for slot in 0..self.links.len() {
            let network = self.links[slot].network;
            let kept = networks.iter().find(|it| it.network == network);
            let kept = kept.map_or(NodeSet::EMPTY, |it| it.nodes);
            for peer in self.links[slot].peers.difference(kept).iter() {
                if self.links[slot].route(peer).is_some_and(|route| route.up) {
                    self.lower(slot, peer, out);
                }
                *self.links[slot].route_mut(peer) = Route::default();
            }
        }
    }

    /// Reports a heartbeat request from a node that is not configured, such as an evicted one. The
    /// host manager then tells that node that it is not part of this cluster.
    fn heard_unknown(
        &self,
        network: NetworkId,
        peer: NodeId,
        heartbeat: Heartbeat,
        out: &mut Outbox<Output>,
    ) {
        if !self.is_configured(peer) && !heartbeat.reply {
            let incarnation = heartbeat.incarnation;
            out.push(Output::Stranger {
                network,
                peer,
                incarnation,
            });
        }
    }

    fn heard(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
        out: &mut Outbox<Output>,
    ) {
        let Some(slot) = self
            .links
            .iter()
            .position(|link| link.network == network && link.up)
        else {
            return;
        };
        if self.links[slot].route(from).is_none() {
            return self.heard_unknown(network, from, heartbeat, out);
        }
        if self.incarnations[from.index()].left == Some(heartbeat.incarnation) {
            return;
        }
        let route = self.links[slot].route_mut(from);
        route.last_seen = cx.now.mono;
        let losses = route.losses;
        let incarnations = self.incarnations[from.index()];
        let parted =
            self.reachable.contains(from) && heartbeat.partings > incarnations.peer_partings;
        let told = heartbeat.reply && route.up && heartbeat.losses > route.peer_losses;
        if !heartbeat.reply {
            let heartbeat = heartbeat.reply_of(self.incarnation, losses, incarnations.partings);
            out.push(Output::Send {
                network,
                to: NodeSet::one(from),
                heartbeat,
            });
        }
        self.tell_seen(cx, from, heartbeat.incarnation, out);
        if incarnations
            .answers
            .is_some_and(|incarnation| incarnation != heartbeat.incarnation)
        {
            self.forget_incarnation(from, heartbeat.incarnation, out);
        } else if parted {
            self.untold.insert(from);
            return self.lower_all(from, out);
        } else if told {
            // The peer has declared this route down, and may have acted on that since.
            return self.give_up(slot, from, out);
        }
        let incarnation = heartbeat.incarnation;
        if incarnations.admitted != Some(incarnation) {
            let peer = from;
            out.push(Output::Stranger {
                network,
                peer,
                incarnation,
            });
        } else if heartbeat.reply {
            self.replied(cx, slot, from, heartbeat, out);
        }
    }

    fn replied(
        &mut self,
        cx: &Context<'_>,
        slot: usize,
        from: NodeId,
        heartbeat: Heartbeat,
        out: &mut Outbox<Output>,
    ) {
        let Some(missed) = self.missed_since(cx, from, heartbeat.asked) else {
            return;
        };
        self.incarnations[from.index()].answers = Some(heartbeat.incarnation);
        if !self.reachable.contains(from) {
            self.incarnations[from.index()].peer_partings = heartbeat.partings;
        }
        let route = self.links[slot].route_mut(from);
        route.missed = route.missed.min(missed);
        route.last_heard = cx.now.mono;
        if !route.up {
            route.missed = missed;
            route.peer_losses = heartbeat.losses;
            self.raise(slot, from, out);
        }
        if missed == 0 {
            self.tell_answered(slot, from, out);
        }
    }

    /// Returns how many heartbeats were sent to `peer` since the request at `asked`; `None` if a
    /// reply to that request is too late to keep a route up.
    fn missed_since(&self, cx: &Context<'_>, peer: NodeId, asked: Timestamp) -> Option<u32> {
        let mut rhythms = self.rhythms.iter();
        let rhythm = rhythms.find(|rhythm| rhythm.peers.contains(peer))?;
        if asked > cx.now.mono {
            return None;
        }
        let delay = rhythm.delay.as_nanos().max(1);
        let beats = u32::try_from(cx.now.mono.since(asked).as_nanos() / delay);
        beats.ok().filter(|beats| *beats < rhythm.threshold)
    }

    /// Reports a heartbeat from an admitted peer that counts as lost. That peer may consider this
    /// node reachable for as long as it gets replies.
    fn tell_seen(
        &self,
        cx: &Context<'_>,
        peer: NodeId,
        incarnation: Incarnation,
        out: &mut Outbox<Output>,
    ) {
        if self.incarnations[peer.index()].admitted == Some(incarnation)
            && !self.reachable.contains(peer)
        {
            let at = cx.now.mono;
            out.push(Output::PeerSeen { peer, at });
        }
    }

    fn request(&self, cx: &Context<'_>) -> Heartbeat {
        Heartbeat {
            incarnation: self.incarnation,
            asked: cx.now.mono,
            reply: false,
            losses: 0,
            partings: 0,
        }
    }

    fn raise(&mut self, slot: usize, peer: NodeId, out: &mut Outbox<Output>) {
        let link = &mut self.links[slot];
        link.route_mut(peer).up = true;
        out.push(Output::RouteUp {
            network: link.network,
            peer,
        });
        if !self.reachable.contains(peer) {
            self.reachable.insert(peer);
            self.untold.remove(peer);
            out.push(Output::Publish {
                reachable: self.reachable,
            });
            out.push(Output::PeerFound { peer });
        }
    }

    /// Takes a route down. If it was the last one, every later reply tells the peer of the loss.
    fn give_up(&mut self, slot: usize, peer: NodeId, out: &mut Outbox<Output>) {
        self.lower(slot, peer, out);
        self.incarnations[peer.index()].partings += u32::from(!self.reachable.contains(peer));
    }

    fn lower(&mut self, slot: usize, peer: NodeId, out: &mut Outbox<Output>) {
        let link = &mut self.links[slot];
        let route = link.route_mut(peer);
        route.up = false;
        let last_heard = route.last_heard;
        let missed = route.missed;
        out.push(Output::RouteDown {
            network: link.network,
            peer,
            last_heard,
            missed,
        });
        if self.best_route(peer).is_none() && self.reachable.contains(peer) {
            self.reachable.remove(peer);
            out.push(Output::Publish {
                reachable: self.reachable,
            });
            out.push(Output::PeerLost {
                peer,
                last_heard: self.last_heard(peer),
                last_seen: self.last_seen(peer),
            });
        }
    }

    fn interface(&mut self, network: NetworkId, up: bool, out: &mut Outbox<Output>) {
        let Some(slot) = self.links.iter().position(|link| link.network == network) else {
            return;
        };
        self.links[slot].up = up;
        for peer in self.links[slot].peers.iter() {
            if up || !self.links[slot].route(peer).is_some_and(|route| route.up) {
                continue;
            }
            if self.has_link() {
                self.links[slot].route_mut(peer).losses += 1;
                self.give_up(slot, peer, out);
            } else {
                // Without any link this node decides nothing, so the peer need not lose it too.
                self.untold.insert(peer);
                self.lower(slot, peer, out);
            }
        }
    }

    fn has_link(&self) -> bool {
        self.links.iter().any(|link| link.up)
    }

    /// Counts the previous heartbeat as missed where it has no reply, and sends the next one.
    fn beat(&mut self, cx: &Context<'_>, index: usize, out: &mut Outbox<Output>) {
        let Rhythm {
            peers,
            threshold,
            interface_threshold,
            warning_threshold,
            ..
        } = self.rhythms[index];
        for slot in 0..self.links.len() {
            let asked = self.links[slot].peers.intersection(peers);
            if let Some(limit) = interface_threshold {
                self.tell_silent(slot, asked, limit, out);
            }
            if !self.links[slot].up || asked.is_empty() {
                continue;
            }
            let network = self.links[slot].network;
            for peer in asked.iter() {
                let route = self.links[slot].route_mut(peer);
                if route.up && route.missed == warning_threshold {
                    out.push(Output::Missed {
                        network,
                        peer,
                        missed: route.missed,
                    });
                }
                if route.miss(threshold) {
                    route.losses += 1;
                    self.give_up(slot, peer, out);
                }
            }
            let heartbeat = self.request(cx);
            out.push(Output::Send {
                network,
                to: asked,
                heartbeat,
            });
        }
    }
}

impl Manager for Netft {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Configure {
                incarnation,
                peers,
                networks,
            } => {
                self.incarnation = incarnation;
                self.configure(cx, &peers, &networks, out);
            }
            Input::Heartbeat {
                network,
                from,
                heartbeat,
            } => {
                self.heard(cx, network, from, heartbeat, out);
            }
            // Less than a heartbeat period is the usual lateness of a busy machine.
            Input::Overdue { by } if self.rhythms.iter().any(|rhythm| by >= rhythm.delay) => {
                out.push(Output::Resumed { after: by });
            }
            Input::Overdue { .. } => {}
            Input::Admit { peer, incarnation } => self.admit(cx, peer, incarnation, out),
            Input::Left { peer, incarnation } => self.left(peer, incarnation, out),
            Input::Proposed { members } => self.proposed(members),
            Input::Interface { network, up } => self.interface(network, up, out),
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.rhythms.iter().map(|rhythm| rhythm.next).min()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        for index in 0..self.rhythms.len() {
            if self.rhythms[index].next <= cx.now.mono {
                // A node that was paused sends one heartbeat, not one for each interval that it
                // missed.
                self.rhythms[index].next = cx.now.mono + self.rhythms[index].delay;
                self.beat(cx, index, out);
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        for peer in self.reachable.without(cx.me).iter() {
            assert!(
                self.best_route(peer).is_some(),
                "{peer:?} counts as reachable, no route is up"
            );
        }
    }
}

impl Route {
    /// Counts one heartbeat without a reply. Returns true if the route has to go down.
    fn miss(&mut self, threshold: u32) -> bool {
        // `missed` counts the requests sent since the last reply, without the one that is about to
        // be sent.
        if self.missed >= threshold {
            return self.up;
        }
        self.missed += 1;
        false
    }
}
