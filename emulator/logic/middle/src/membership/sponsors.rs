//! Join before form: a Server 2003 node asks all others to sponsor it, that is, to admit it to
//! their cluster. It forms a cluster only after each has replied that it is in no cluster, or has
//! timed out (reference section 13).

use base::{Notice, Outbox};

use super::{Membership, Output, Timer};
use crate::Context;

impl Membership {
    /// Starts the wait for sponsors. A node that an administrator forces to form a cluster does not
    /// wait.
    pub(super) fn ask_sponsors(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let settings = &cx.facts.settings;
        let nodes = self.configured.without(cx.facts.me);
        let asks =
            !nodes.is_empty() && !settings.regroup.early && self.forced_quorum_nodes(cx).is_none();
        if let Some(wait) = settings.generation.defaults().sponsor_wait.filter(|_| asks) {
            self.sponsors_due = Some(cx.now.mono + wait);
            out.push(Output::Notice(Notice::SponsorsAsked { nodes }));
        }
    }

    /// Handles the timeout of the opening stage, which is extended while a sponsor may still
    /// answer.
    pub(super) fn opening_over(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        if let Some(due) = self.sponsors_due.filter(|_| !self.may_end_early(cx)) {
            if cx.now.mono < due {
                self.opening_ends = due.min(cx.now.mono + cx.facts.settings.regroup.opening);
                return self.timers.set(Timer::Opening, self.opening_ends);
            }
            self.sponsors_due = None;
            out.push(Output::Notice(Notice::SponsorsSilent));
        }
        self.close(cx, out);
    }
}
