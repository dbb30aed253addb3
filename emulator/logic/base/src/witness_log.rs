//! The state of the cluster database that a file share witness stores.

use crate::{NodeId, PaxosTag};

/// The id of a global update: its sequence number, the membership view that sent it, and its
/// sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UpdateKey {
    /// The position in the total order of all updates since the database was created.
    pub number: u64,
    /// Identifies the view in which the update was last sent. Each view gets a higher number when
    /// it synchronises its members' databases.
    pub epoch: u64,
    /// The node that sent the update, which owned the global update lock then.
    pub sender: NodeId,
}

/// The content of `witness.log` (reference section 4.1). What Windows Server writes there is not
/// documented.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct WitnessLog {
    /// The Paxos tag of a database replica that has the last update, which may be committed or only
    /// prepared.
    pub tag: PaxosTag,
    /// The key of that update, if the file was written before the commit. The tag alone cannot
    /// distinguish it from a competing update that a disjoint view prepared.
    pub update: Option<UpdateKey>,
}

impl WitnessLog {
    /// Returns whether this log must replace the content of `file`.
    ///
    /// That the file's update has since been committed is no reason to replace the file: other
    /// nodes may have prepared that update without seeing the commit, and they recognise the update
    /// by the key in the file.
    #[must_use]
    pub fn is_news_to(&self, file: &Self) -> bool {
        let other = self.update.is_some() && self.update != file.update;
        self.tag > file.tag || (self.tag == file.tag && other)
    }
}
