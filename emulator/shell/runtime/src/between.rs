//! A hook between a node and its driver, through which tests inject bugs.

use std::fmt::Debug;

use node::{Effect, NodeSnapshot};

/// A hook that intercepts a node's effects and snapshots before the driver uses them.
pub trait Between: Debug + Send {
    /// Returns the effect to perform instead, or `None` to drop it.
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        Some(effect)
    }

    /// Returns the snapshot to report instead.
    fn snapshot(&mut self, snapshot: NodeSnapshot) -> NodeSnapshot {
        snapshot
    }
}

/// The default hook, which changes nothing.
#[derive(Debug)]
pub(crate) struct Nothing;

impl Between for Nothing {}
