//! A planned stop: the others know of it, and the vote of the node that goes is with them before it
//! does (reference section 4.2: a graceful stop of the voter hands the vote over).

use std::time::Duration;

use base::{NodeSet, Outbox};

use super::{Output, Quorum, Timer};
use crate::Context;
use crate::gum::Ticket;

/// How long a node that stops waits for that. Unsourced: a setting of this emulator.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

impl Quorum {
    /// This node stops and runs nothing any more.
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

    /// Members of the view that are neither about to leave it nor evicted. `NodeLeaving` of an
    /// earlier incarnation is ignored: the update that carries it may be completed only now.
    pub(super) fn staying(cx: &Context<'_>) -> NodeSet {
        let (reports, leaving) = (cx.facts.reports(), &cx.facts.objects.leaving);
        let stays = reports.filter(|(node, it)| leaving.get(node) != Some(&it.incarnation));
        let staying: NodeSet = stays.map(|(node, _)| node).collect();
        staying.intersection(cx.facts.settings.configured())
    }

    /// Nothing keeps a node that stops any more.
    pub(super) fn left(&mut self, out: &mut Outbox<Output>) {
        if std::mem::take(&mut self.leaving) {
            out.push(Output::Left);
        }
    }
}
