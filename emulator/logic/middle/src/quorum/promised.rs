//! Votes that an update changes while nobody can tell whether it was committed.
//!
//! A member that has agreed to other weights may be the last to hear that they count: members that
//! it no longer reaches may count by them already. A view that has a majority by only one of the
//! two could then stand beside another one, so it needs both (reference section 4.2).

use base::{NodeSet, QuorumModel};

use super::{Tally, count};
use crate::database::Change;
use crate::settings::{Settings, Witness};
use crate::{Context, Facts};

/// The votes of these members, by the settings under which they lack more: those that hold, or
/// those of an update that this member has agreed to.
pub(super) fn strict_count(
    cx: &Context<'_>,
    members: NodeSet,
    witness_held: bool,
) -> (Tally, Option<Settings>) {
    let tally = count(&cx.facts.settings, members, witness_held);
    let Some(next) = promised(cx.facts) else {
        return (tally, None);
    };
    let theirs = count(&next, members, witness_held);
    if lacking(theirs) > lacking(tally) {
        (theirs, Some(next))
    } else {
        (tally, None)
    }
}

/// Whether these nodes could go on as the cluster, by all that this member knows: with the witness,
/// or by an administrator's word. If not, nobody who has the settings of this member needs to wait
/// for what they decide.
#[must_use]
pub fn may_hold(facts: &Facts, nodes: NodeSet) -> bool {
    let may = |it: &Settings| it.fix_quorum || count(it, nodes, true).has_quorum();
    may(&facts.settings) && promised(facts).is_none_or(|next| may(&next))
}

/// The settings after the update that this member has agreed to. Another model or witness is left
/// out, because who owns the new one decides there; to have none any more is not.
fn promised(facts: &Facts) -> Option<Settings> {
    let update = facts.prepared.as_ref()?;
    let mut hive = (*facts.hive).clone();
    for change in update.changes.iter() {
        if let Change::Hive(change) = change {
            hive.apply(change);
        }
    }
    let (next, now) = (Settings::read(&hive), &facts.settings);
    let disk_only = [next.model, now.model].contains(&QuorumModel::DiskOnly);
    let owned = next.witness != Witness::None;
    let other = (next.witness, next.witness_endpoint) != (now.witness, now.witness_endpoint);
    let decides = owned && other || disk_only && next.model != now.model;
    (!decides).then_some(next)
}

fn lacking(tally: Tally) -> u32 {
    tally.needed.saturating_sub(tally.have)
}
