//! Sends datagrams as bytes: they are routed like frames (the unencoded messages), but pass through
//! each node's encoding, signing and encryption.

use base::{NetworkId, NodeId, NodeSet};
use lab_environment::net::Load;
use node::{Event, Frame};

use super::server::FRAMES_HELD_MAX;
use super::{Happening, World};

impl World {
    /// Sends a frame when frames travel as bytes or are recorded.
    pub(super) fn send_watched(
        &mut self,
        network: NetworkId,
        from: NodeId,
        to: NodeSet,
        frame: &Frame,
    ) {
        if !self.by_bytes {
            self.record_frame(from, to, frame, None);
            return self.route_frame(network, from, to, frame);
        }
        for receiver in to.iter() {
            let service = self.servers[from.index()].service.as_mut();
            let Some(bytes) = service.and_then(|it| it.seal(receiver, frame)) else {
                continue;
            };
            self.record_frame(from, NodeSet::one(receiver), frame, Some(&bytes));
            self.send_bytes(network, from, receiver, bytes);
        }
    }

    fn record_frame(&mut self, from: NodeId, to: NodeSet, frame: &Frame, bytes: Option<&[u8]>) {
        if let Some(tap) = &mut self.state.tap {
            let name = self.state.plan.settings.node_name(from);
            for to in to.iter() {
                tap.see(self.now, (from, to), frame, bytes, &name);
            }
        }
    }

    fn send_bytes(&mut self, network: NetworkId, from: NodeId, to: NodeId, bytes: Vec<u8>) {
        let mut arrivals = std::mem::take(&mut self.arrivals);
        let ends = (from, NodeSet::one(to));
        let load = Load {
            at: self.now,
            bytes: bytes.len(),
        };
        self.state
            .networks
            .route(network, ends, load, &mut arrivals);
        let copies = std::iter::repeat_n(bytes, arrivals.len());
        for (arrival, mut bytes) in arrivals.drain(..).zip(copies) {
            arrival.way.wear(&mut bytes);
            let arrives = Happening::Bytes {
                network: arrival.network,
                to,
                bytes,
            };
            let at = self.now + arrival.way.after;
            self.queue.push_lane(usize::from(network.0), at, arrives);
        }
        self.arrivals = arrivals;
    }

    pub(super) fn deliver_bytes(&mut self, network: NetworkId, to: NodeId, bytes: Vec<u8>) {
        self.deliveries += 1;
        let Some(server) = self.servers.get_mut(to.index()) else {
            return;
        };
        let machine = &self.state.machines[to.index()];
        if machine.frozen && !machine.hung {
            if server.frames_held < FRAMES_HELD_MAX {
                server.frames_held += 1;
                server.held.push(Happening::Bytes { network, to, bytes });
            }
            return;
        }
        let Some(service) = &mut server.service else {
            return;
        };
        if machine.hung {
            if let Some(Event::Frame { from, frame, .. }) = service.unseal(network, &bytes) {
                self.hold_frame(network, from, to, &frame);
            }
            return;
        }
        if let Some(event) = service.unseal(network, &bytes) {
            let is_segment = matches!(
                &event,
                Event::Frame {
                    frame: Frame::Segment(_),
                    ..
                }
            );
            service.handle(server.clock.read(self.now), event);
            if is_segment {
                self.touched.insert(to);
            }
        }
        self.settle(to);
    }
}
