//! Forced quorum (ForceQuorum, FixQuorum; reference section 4.3), and how it ends.

use base::{Feature, Outbox, QuorumModel};

use super::{Output, Quorum, State, Tally};
use crate::Context;
use crate::membership::View;

/// The count of a view with forced quorum, and whether it has quorum so. From 2008 on
/// forcing is enough, in 2003 for a quorum disk only: a majority node set needs the majority of
/// the nodes that it names.
pub(super) fn forced_count(cx: &Context<'_>, view: &View, certain: Tally) -> Option<(Tally, bool)> {
    let (settings, listed) = (&cx.facts.settings, view.forced()?);
    if !settings.generation.has(Feature::ForcedNodeList) || settings.model == QuorumModel::DiskOnly
    {
        return Some((certain, true));
    }
    let among = cx.facts.configuration().among(listed);
    let tally = among.tally(view.members, false);
    Some((tally, tally.has_quorum()))
}

impl Quorum {
    /// As decider: ends forced quorum once the view has enough votes.
    pub(super) fn unforce(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx).filter(|_| self.forced.is_some()) else {
            return;
        };
        let held = self.witness_known_held(cx);
        let tally = cx.facts.configuration().tally(view.members, held);
        let decides = view.source(None) == cx.facts.me && self.state == State::Held;
        if decides && tally.has_quorum() && cx.facts.ready {
            self.forced = None;
            let (to, message) = (view.members, self.decision(tally, true));
            out.push(Output::Send { to, message });
        }
    }
}
