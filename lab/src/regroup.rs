//! A cluster between two views: nobody is active, and yet it has not lost its quorum.
//!
//! Whatever needs an active member waits for the end of that, and is refused at once only where no
//! member is left.

use std::time::Duration;

use base::{NodeState, Timestamp};
use play::Backend;
use play::checkers::is_active;

/// How long a command waits for a regroup. Members that get no quorum end before that, unless
/// somebody has given them more time to arbitrate.
pub(crate) const REGROUP_MAX: Duration = Duration::from_secs(80);

/// Whether there are members, and none of them is active.
pub(crate) fn is_regrouping(world: &dyn Backend) -> bool {
    let live = world.live();
    let shown = || live.iter().filter_map(|node| world.snapshot(node));
    !shown().any(is_active) && shown().any(|it| it.state != NodeState::Joining)
}

/// Whether what was asked for at some time still waits for a regroup.
pub(crate) fn holds_up(world: &dyn Backend, since: Timestamp) -> bool {
    is_regrouping(world) && world.now() < since + REGROUP_MAX
}
