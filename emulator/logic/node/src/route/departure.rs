//! How this node goes: unannounced it is missed first, so it says why and that it does.

use std::sync::Arc;

use base::{HaltReason, NodeSet, Notice, ServiceEvent};
use middle::membership;

use crate::{Frame, Node};

impl Node {
    /// The view goes on without this node, for example because it reaches only some of the others
    /// (event 1006).
    pub(super) fn excluded(&mut self) {
        let others = self.others_in_view();
        let reached = others.intersection(self.bottom.reachable);
        if !reached.is_empty() && reached != others {
            let event = ServiceEvent::ConnectivityIncomplete;
            self.notice(Notice::OfService { event });
        }
        self.leave(HaltReason::RemovedFromMembership);
    }

    /// The cluster goes on without this node, and need not wait for what it runs once it knows.
    /// Who is no longer configured has no routes: what is said goes where the others were heard.
    pub(super) fn leave(&mut self, reason: HaltReason) {
        let others = self.others_in_view();
        for to in others.iter() {
            let message = Arc::new(membership::Message::Ended);
            self.send_unrouted(to, Frame::Membership(message));
        }
        self.halt(reason);
    }

    /// This node was stopped gracefully: nobody has to miss it first.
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
