//! Tracks the nodes that run on a copy of the cluster database which a fault has rolled back.
//!
//! Nodes that have quorum form the cluster from the newest of their copies (reference section 4.3).
//! If a fault has taken an update out of the only one that had it, no node can know of the update.

use base::NodeSet;

use super::{Change, is_active};

/// The nodes whose copies have lost updates.
#[derive(Clone, Debug, Default)]
pub(super) struct RolledBack {
    /// Those whose service has yet to read the copy.
    stored: NodeSet,
    /// Those that have started from the copy, and have not been active since.
    loaded: NodeSet,
}

impl RolledBack {
    /// Takes in a change. Returns the nodes that ran on such a copy until then.
    pub(super) fn see(&mut self, change: &Change<'_>) -> NodeSet {
        let before = self.loaded;
        match *change {
            Change::DatabaseRolledBack { node } => self.stored = self.stored.with(node),
            Change::Started { node, .. } if self.stored.contains(node) => {
                self.stored = self.stored.without(node);
                self.loaded = self.loaded.with(node);
            }
            Change::NodeSnapshot(snapshot) if is_active(snapshot) => {
                self.loaded = self.loaded.without(snapshot.node);
            }
            _ => {}
        }
        before
    }
}
