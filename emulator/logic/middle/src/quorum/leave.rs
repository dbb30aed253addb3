//! A graceful stop: the node announces it and hands its vote over before it ends (reference section
//! 4.2). The handover is an update that recomputes the dynamic weights for the members that stay.

use std::time::Duration;

use base::{NodeSet, Outbox};

use super::{Output, Quorum, Timer};
use crate::Context;
use crate::gum::Ticket;

/// How long a stopping node waits for the handover. Unsourced: a setting of this emulator.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

impl Quorum {
    /// Starts the handover once this node has stopped all its resources.
    pub(super) fn leave(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.leaving = true;
        let staying = Self::staying(cx).without(cx.facts.me);
        if staying.is_empty() || !cx.facts.ready {
            return self.left(out);
        }
        let until = cx.now.mono + LEAVE_TIMEOUT;
        self.timers.set(Timer::Leave, until);
        let ticket = Ticket::HandOver;
        out.push(Output::Claim { ticket });
    }

    /// Returns the members that are neither leaving nor evicted. A `NodeLeaving` record from before
    /// a member's restart is ignored: the update with that record may have completed only after the
    /// restart.
    pub(super) fn staying(cx: &Context<'_>) -> NodeSet {
        let reports = cx.facts.reports();
        let leaving = &cx.facts.objects.leaving;
        let stays = reports.filter(|(node, it)| leaving.get(node) != Some(&it.incarnation));
        let staying: NodeSet = stays.map(|(node, _)| node).collect();
        staying.intersection(cx.facts.settings.configured())
    }

    /// Lets a stopping node end.
    pub(super) fn left(&mut self, out: &mut Outbox<Output>) {
        if std::mem::take(&mut self.leaving) {
            out.push(Output::Left);
        }
    }
}
