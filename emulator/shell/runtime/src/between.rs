//! A hook between a node's logic and the driver that performs the node's I/O. Tests inject bugs
//! through it.

use std::fmt::Debug;

use node::{Effect, NodeSnapshot};

/// A hook that intercepts a node's effects and snapshots before the driver uses them.
pub trait Interceptor: Debug + Send {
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

impl Interceptor for Nothing {}
