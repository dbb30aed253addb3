//! Ends forced quorum (ForceQuorum, FixQuorum; reference section 4.3): the state in which a cluster
//! runs without enough votes, because an administrator has started it that way.

use base::Outbox;

use super::{Output, Quorum, State};
use crate::Context;

impl Quorum {
    /// Ends forced quorum once the view has enough votes. Only the member that decides on quorum
    /// for the view does this.
    pub(super) fn unforce(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx).filter(|_| self.forced.is_some()) else {
            return;
        };
        let held = self.witness_known_held(cx);
        let tally = cx.facts.configuration().tally(view.members, held);
        let decides = view.source(None) == cx.facts.me && self.state == State::Held;
        if decides && tally.has_quorum() && cx.facts.ready {
            self.forced = None;
            let to = view.members;
            let message = self.decision(tally, true);
            out.push(Output::Send { to, message });
        }
    }
}
