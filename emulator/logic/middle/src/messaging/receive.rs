//! Handles received segments, which are the datagrams of reliable messaging.
//!
//! Each belongs to a view (one membership of the cluster), or to the repair that gives all
//! continuing members the same multicasts before a view ends.

use std::sync::Arc;

use base::{NodeId, Outbox};

use super::messages::{Output, Packet, RepairReport, Segment};
use super::{ACKNOWLEDGE_DELAY, Messaging, Timer, transmit};
use crate::Context;
use crate::membership::View;

impl<P> Messaging<P> {
    /// Processes a segment if it belongs to the current view or its repair.
    pub(super) fn receive(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        segment: Segment<P>,
        out: &mut Outbox<Output<P>>,
    ) {
        let view = match &segment {
            Segment::Repair { next, report } => {
                let report = RepairReport::clone(report);
                return self.reported(cx, from, *next, report, out);
            }
            Segment::Data { view, .. }
            | Segment::Acknowledge { view, .. }
            | Segment::Request { view, .. } => *view,
            Segment::Forward(forward) => forward.view,
        };
        let current = cx.facts.view.as_deref().filter(|current| {
            current.id == view && current.members.contains(from) && from != cx.facts.me
        });
        let Some(current) = current else { return };
        if let Segment::Forward(forward) = segment {
            self.forwarded(cx, &forward, out);
        } else if self.repair.is_none() {
            self.converse(cx, current, from, segment, out);
            self.arm();
        }
    }

    /// Processes a segment of the current view before its repair begins.
    fn converse(
        &mut self,
        cx: &Context<'_>,
        view: &View,
        from: NodeId,
        segment: Segment<P>,
        out: &mut Outbox<Output<P>>,
    ) {
        match segment {
            Segment::Request { round, payload, .. } => {
                if self.rounds.hear(from, round) {
                    out.push(Output::Deliver { from, payload });
                }
            }
            Segment::Acknowledge { acknowledged, .. } => {
                self.acknowledged(cx, view, from, acknowledged, out);
            }
            Segment::Data {
                sequence,
                acknowledged,
                packet,
                ..
            } => {
                self.acknowledged(cx, view, from, acknowledged, out);
                let conversation = self.conversation(view.id, from);
                for packet in conversation.receive(sequence, packet) {
                    self.unpack(cx, from, packet, out);
                }
                self.owe(cx, view, from, out);
            }
            Segment::Repair { .. } | Segment::Forward(_) => {}
        }
    }

    fn acknowledged(
        &mut self,
        cx: &Context<'_>,
        view: &View,
        from: NodeId,
        acknowledged: u64,
        out: &mut Outbox<Output<P>>,
    ) {
        let conversation = self.conversation(view.id, from);
        let progress = conversation.acknowledged(cx.now.mono, acknowledged);
        transmit(from, progress.released, out);
        if let Some(sequence) = progress.multicast {
            self.gem.acknowledged(from, sequence);
            self.release_multicasts(cx, view, out);
        }
    }

    fn unpack(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        packet: Packet<P>,
        out: &mut Outbox<Output<P>>,
    ) {
        match packet {
            Packet::Message(payload) => out.push(Output::Deliver { from, payload }),
            Packet::Reply(reply) => {
                if self.rounds.replied(from, reply.request) {
                    let payload = Arc::clone(&reply.payload);
                    out.push(Output::Deliver { from, payload });
                }
            }
            Packet::Multicast(multicast) => {
                if self.causal.has_room(from) && self.gem.receive(from, &multicast) {
                    self.causal.offer(from, multicast);
                    self.deliver_multicasts(cx, out);
                }
            }
        }
    }

    /// Sends an urgent acknowledgement now, or arms the timer for a delayed one.
    fn owe(&mut self, cx: &Context<'_>, view: &View, from: NodeId, out: &mut Outbox<Output<P>>) {
        let conversation = self.conversation(view.id, from);
        if conversation.owes_much() {
            let segment = conversation.acknowledge();
            transmit(from, [segment], out);
        } else if conversation.owes() && !self.timers.is_set(Timer::Acknowledge) {
            let at = cx.now.mono + ACKNOWLEDGE_DELAY;
            self.timers.set(Timer::Acknowledge, at);
        }
    }
}
