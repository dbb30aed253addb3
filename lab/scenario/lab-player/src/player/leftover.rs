//! Decides whether a [recovery](lab_file::model::Mode::Recovery) waits for the cluster to settle.

use lab_file::model::{Claim, GroupClaim, NodeChange};
use lab_session::ClusterUnderTest;
use lab_session::session::groups_of;

/// Returns whether a claim that has just been found to hold may do so only because the cluster has
/// not finished reacting. `is_first_check` means that the claim was never found to be false.
pub(super) fn may_be_leftover(
    claim: &Claim,
    is_first_check: bool,
    target: &mut dyn ClusterUnderTest,
) -> bool {
    let Some(reaction) = target.reaction() else {
        return false;
    };
    let held_at_first =
        is_first_check && (reaction.follows_repair || !has_new_owner(claim, target));
    held_at_first || reaction.is_undetected
}

/// Returns whether a claim names an owner, and all of its roles have changed owner since the latest
/// fault.
fn has_new_owner(claim: &Claim, target: &mut dyn ClusterUnderTest) -> bool {
    let Claim::Group(GroupClaim {
        groups,
        node: Some(NodeChange::Changed | NodeChange::Is(_)),
        ..
    }) = claim
    else {
        return false;
    };
    let groups = groups_of(target.plan(), groups).unwrap_or_default();
    let mark = target.mark();
    groups.iter().all(|group| {
        let before = mark.moved_from.get(group).or(mark.owners.get(group));
        before.is_some_and(|it| {
            target
                .group(*group)
                .is_ok_and(|seen| seen.owner() != Some(*it))
        })
    })
}
