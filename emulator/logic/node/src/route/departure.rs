//! Announces this node's departure, so that the other members need not wait for missed heartbeats.

use std::sync::Arc;

use base::{HaltReason, NodeSet, Notice, ServiceEvent};
use middle::membership;

use crate::{Frame, Node};

impl Node {
    /// Halts because the new membership excludes this node, for example because this node reaches
    /// only some members (event 1006).
    pub(super) fn excluded(&mut self) {
        let others = self.others_in_view();
        let reached = others.intersection(self.bottom.reachable);
        if !reached.is_empty() && reached != others {
            let event = ServiceEvent::ConnectivityIncomplete;
            self.notice(Notice::OfService { event });
        }
        self.leave(HaltReason::RemovedFromMembership);
    }

    /// Tells the other members that this node has stopped its resources, then halts.
    ///
    /// An evicted node has no routes, so the message uses the network on which each member was last
    /// heard.
    pub(super) fn leave(&mut self, reason: HaltReason) {
        let others = self.others_in_view();
        for to in others.iter() {
            let message = Arc::new(membership::Message::Ended);
            self.send_unrouted(to, Frame::Membership(message));
        }
        self.halt(reason);
    }

    /// Tells the other members that this node stopped gracefully, then halts.
    pub(super) fn depart(&mut self) {
        let others = self.others_in_view();
        let incarnation = self.middle.incarnation;
        let message = Arc::new(membership::Message::Left { incarnation });
        self.send_everywhere(others, &Frame::Membership(message));
        self.halt(HaltReason::Stopped);
    }

    fn others_in_view(&self) -> NodeSet {
        let members = self.middle.view.as_ref().map(|view| view.members);
        members.unwrap_or_default().without(self.middle.me)
    }
}
