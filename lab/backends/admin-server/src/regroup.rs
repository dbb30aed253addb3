//! Detects a regroup: the cluster is between two membership views, so no member is active, but
//! quorum is not lost either.
//!
//! A request that needs an active member waits for the regroup to end, and is refused at once only
//! if no member is left.

use std::time::Duration;

use base::{NodeState, Timestamp};
use lab_backend::Backend;
use lab_backend::checkers::is_active;

/// How long a request waits for a regroup. Members that cannot reach quorum halt sooner than this,
/// unless the cluster's time limit for quorum arbitration has been raised.
pub const REGROUP_MAX: Duration = Duration::from_secs(80);

/// Returns whether no running node is an active member, but at least one is more than a joining
/// node.
#[must_use]
pub fn is_regrouping(world: &dyn Backend) -> bool {
    let live = world.live();
    let shown = || live.iter().filter_map(|node| world.snapshot(node));
    !shown().any(is_active) && shown().any(|it| it.state != NodeState::Joining)
}

/// Returns whether a request that came at `since` should still wait for a regroup.
#[must_use]
pub fn should_wait_for_regroup(world: &dyn Backend, since: Timestamp) -> bool {
    is_regrouping(world) && world.now() < since + REGROUP_MAX
}
