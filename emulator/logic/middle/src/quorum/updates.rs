//! The quorum manager's updates of the database: vote weights, a failed witness, and forced quorum.
//!
//! They are computed under the update lock. Weights computed before an eviction could give a vote
//! to the evicted node, after which the cluster could never form again.

use base::{NodeSet, Outbox, Rng};

use super::{Output, Quorum, adjust, weights};
use crate::Context;
use crate::database::{Change, HiveChange};
use crate::gum::Ticket;
use crate::membership::View;
use crate::object::StateChange;
use crate::settings::Witness;

impl Quorum {
    /// Requests the update lock if the votes in the database do not match the current members. Only
    /// the lowest-numbered member that is not leaving does this; members that have just joined come
    /// last.
    pub(super) fn tend(&self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let staying = Self::staying(cx);
        let active = Self::view(cx).map_or(NodeSet::EMPTY, View::active);
        let tends = active.intersection(staying).first().or(staying.first());
        let is_due = || !self.upkeep(cx, &mut cx.rng.clone()).is_empty();
        if tends == Some(cx.facts.me) && cx.facts.ready && is_due() {
            let ticket = Ticket::Votes;
            out.push(Output::Claim { ticket });
        }
    }

    pub(super) fn locked(&self, cx: &mut Context<'_>, ticket: Ticket, out: &mut Outbox<Output>) {
        let mut rng = cx.rng.clone();
        let changes = if ticket == Ticket::HandOver {
            self.hand_over(cx, &mut rng)
        } else {
            self.upkeep(cx, &mut rng)
        };
        *cx.rng = rng;
        out.push(Output::Propose { ticket, changes });
    }

    fn upkeep(&self, cx: &Context<'_>, rng: &mut Rng) -> Vec<Change> {
        let settings = &cx.facts.settings;
        let staying = Self::staying(cx);
        let mut changes = self.votes_for(cx, staying, rng);
        let joined = settings.newcomers.intersection(staying);
        changes.extend(joined.iter().map(weights::welcome));
        let failed = self.witness_is_out;
        let forced = self.forced.is_some();
        let flag = |key, name, is_set| Change::Hive(HiveChange::flag(key, name, is_set));
        if settings.witness_failed != failed {
            changes.push(flag("Quorum", Witness::FAILED, failed));
        }
        if settings.fix_quorum != forced {
            changes.push(flag("", "FixQuorum", forced));
        }
        changes
    }

    /// Returns the changes that hand over this node's vote and announce its stop. An unannounced
    /// stop logs event 1135, and counts as unplanned from 2016 on.
    fn hand_over(&self, cx: &Context<'_>, rng: &mut Rng) -> Vec<Change> {
        let node = cx.facts.me;
        let incarnation = cx.facts.incarnation;
        let mut changes = self.votes_for(cx, Self::staying(cx).without(node), rng);
        changes.push(Change::State(StateChange::NodeLeaving {
            node,
            incarnation,
        }));
        changes
    }

    /// Returns the weight changes for the `staying` members. There are none while quorum is forced
    /// or if no member stays.
    fn votes_for(&self, cx: &Context<'_>, staying: NodeSet, rng: &mut Rng) -> Vec<Change> {
        if self.forced.is_some() || staying.is_empty() {
            return Vec::new();
        }
        adjust(&cx.facts.settings, staying, !self.witness_is_out, rng)
    }
}
