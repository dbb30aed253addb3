//! Waits until the members have applied the global updates of an operation.
//!
//! The node that carries an operation out applies its updates first. Without this wait, the next
//! step could meet a member that still decides by the old state.

use base::{NodeId, NodeSet, ViewId};
use lab_backend::backend::Backend;
use lab_backend::checkers::is_active;
use middle::settings::{ReadWriteMode, Settings};
use node::NodeSnapshot;

/// The wait for members that are behind when an operation has done all else.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommitWait {
    view: ViewId,
    /// The number of the newest update that any member had applied.
    applied: u64,
    awaited: NodeSet,
}

impl CommitWait {
    /// Begins the wait for the members in the view of the node `asked`; `None` if none is behind.
    pub(super) fn new(world: &dyn Backend, asked: NodeId) -> Option<Self> {
        let own = world.snapshot(asked)?;
        let (view, members) = own.view?;
        let applied = in_view(world, view, members).map(|it| it.applied).max()?;
        let mut wait = Self {
            view,
            applied,
            awaited: members,
        };
        if wait.is_over(world) {
            return None;
        }
        // Where a majority commits, slow members may stay behind.
        if Settings::read(&own.hive).read_write_mode != ReadWriteMode::AllWrite {
            wait.awaited = NodeSet::one(asked);
        }
        Some(wait)
    }

    /// Returns whether each awaited member has caught up, is frozen, or has left the view.
    pub(super) fn is_over(&self, world: &dyn Backend) -> bool {
        let awake = self.awaited.intersection(world.awake());
        in_view(world, self.view, awake).all(|it| it.applied >= self.applied)
    }
}

/// Returns those of the nodes that are active members of a view.
fn in_view(
    world: &dyn Backend,
    view: ViewId,
    nodes: NodeSet,
) -> impl Iterator<Item = &NodeSnapshot> {
    let live = nodes.intersection(world.live()).iter();
    let snapshots = live.filter_map(|node| world.snapshot(node));
    snapshots.filter(move |it| is_active(it) && it.view.is_some_and(|(own, _)| own == view))
}
