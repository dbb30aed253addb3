//! The early warning of Server 2003: communication over one network is reported as lost some
//! heartbeats before the route goes down (reference section 13; events 1122 and 1123).

use base::{NodeId, NodeSet, Outbox};

use super::{Netft, Output};

impl Netft {
    /// Reports lost communication with those `peers` that have missed `limit` heartbeats on the
    /// network whose index in `links` is `slot`.
    pub(super) fn tell_silent(
        &mut self,
        slot: usize,
        peers: NodeSet,
        limit: u32,
        out: &mut Outbox<Output>,
    ) {
        let network = self.links[slot].network;
        let up = false;
        for peer in peers.iter() {
            let route = self.links[slot].route_mut(peer);
            let lost = route.up && route.missed >= limit;
            if lost && !std::mem::replace(&mut route.silent, true) {
                out.push(Output::Communication { network, peer, up });
                if self.answers_somewhere(peer, limit) {
                    out.push(Output::Contact { network, peer, up });
                }
            }
        }
    }

    /// Reports that communication with `peer` is back, if it was reported as lost.
    pub(super) fn tell_answered(&mut self, slot: usize, peer: NodeId, out: &mut Outbox<Output>) {
        let link = &mut self.links[slot];
        if std::mem::take(&mut link.route_mut(peer).silent) {
            let network = link.network;
            let up = true;
            out.push(Output::Communication { network, peer, up });
            out.push(Output::Contact { network, peer, up });
        }
    }

    fn answers_somewhere(&self, peer: NodeId, limit: u32) -> bool {
        let mut routes = self.links.iter().filter_map(|link| link.route(peer));
        routes.any(|route| route.up && route.missed < limit)
    }
}
