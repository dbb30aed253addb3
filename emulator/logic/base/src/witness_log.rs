//! What a file share witness remembers of the cluster database.

use crate::{NodeId, PaxosTag};

/// Names one global update: its place in the order, the node that sends it and the view in which
/// it was first sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UpdateKey {
    /// Place in the one order of all updates since the database was made.
    pub number: u64,
    /// Number of the synchronisation in whose view it was last sent.
    pub epoch: u64,
    /// The lock owner that sent it.
    pub sender: NodeId,
}

/// The content of `witness.log` (reference section 4.1). What Windows Server writes there is not
/// documented.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct WitnessLog {
    /// The tag of a replica that has the last update, whether that is committed yet or agreed to.
    pub tag: PaxosTag,
    /// That update, where the file was written before its commit. The tag alone does not tell it
    /// from another one that was sent in its place to a view without this one's members.
    pub update: Option<UpdateKey>,
}

impl WitnessLog {
    /// Whether this is to be written over what the file says. It is not when the update in the file
    /// was committed since: others may have agreed to it and not know that, and know it by its key.
    #[must_use]
    pub fn is_news_to(&self, file: &Self) -> bool {
        let other = self.update.is_some() && self.update != file.update;
        self.tag > file.tag || (self.tag == file.tag && other)
    }
}
