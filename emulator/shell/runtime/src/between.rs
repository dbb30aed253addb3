//! What stands between a node and its machine: nothing, unless a test plants a fault there.

use std::fmt::Debug;

use node::{Effect, NodeSnapshot};

/// Sees what a node wants and shows before its machine does.
pub trait Between: Debug + Send {
    /// What becomes of an effect; none when it is swallowed.
    fn effect(&mut self, effect: Effect) -> Option<Effect> {
        Some(effect)
    }

    /// What the node is said to be.
    fn snapshot(&mut self, snapshot: NodeSnapshot) -> NodeSnapshot {
        snapshot
    }
}

/// Nothing stands there.
#[derive(Debug)]
pub(crate) struct Nothing;

impl Between for Nothing {}
