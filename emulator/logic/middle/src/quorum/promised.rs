//! Votes that an update changes while nobody can tell whether it was committed.
//!
//! A member that has agreed to other weights may be the last to hear that they count: members that
//! it no longer reaches may count by them already. A view that has a majority by only one of the
//! two could then stand beside another one, so it needs both (reference section 4.2).

use base::{NodeSet, QuorumModel};

use super::{Tally, count};
use crate::database::Change;
use crate::settings::votes::witness_votes;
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
    let is_kept = has_same_witness(&cx.facts.settings, &next);
    let theirs = count(&next, members, witness_held && is_kept);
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

/// The settings after the update that this member has agreed to, if a view has to count by them.
fn promised(facts: &Facts) -> Option<Settings> {
    let update = facts.prepared.as_ref()?;
    let mut hive = (*facts.hive).clone();
    for change in update.changes.iter() {
        if let Change::Hive(change) = change {
            hive.apply(change);
        }
    }
    let next = Settings::read(&hive);
    must_count(&facts.settings, &next).then_some(next)
}

/// Whether nodes outside a view that has quorum by `now` could have it by `next`.
fn must_count(now: &Settings, next: &Settings) -> bool {
    match [now, next].map(|it| it.model == QuorumModel::DiskOnly) {
        // Every update is written to the quorum disk, so its owner alone goes on.
        [false, true] => false,
        [true, true] => has_same_witness(now, next),
        // One node may own the disk, while the others are a majority without any witness.
        [true, false] => true,
        // A new witness that has no vote yet cannot make a majority of the other half.
        [false, false] => {
            has_same_witness(now, next) || next.witness == Witness::None || witness_votes(next)
        }
    }
}

fn has_same_witness(one: &Settings, other: &Settings) -> bool {
    (one.witness, one.witness_endpoint) == (other.witness, other.witness_endpoint)
}

fn lacking(tally: Tally) -> u32 {
    tally.needed.saturating_sub(tally.have)
}
