//! Chooses the source of a view (a new membership): the member whose replica of the cluster
//! database the others copy.
//!
//! Both the global update manager and the model checker call this code.

use base::{NodeId, NodeSet};

use crate::membership::{Standing, View};
use crate::settings::votes::Configuration;

/// What a member knows about itself, in addition to the replica states that all members reported in
/// the regroup.
#[derive(Clone, Copy, Debug)]
pub struct Own {
    /// The member.
    pub node: NodeId,
    /// The voters according to its replica.
    pub configuration: Configuration,
    /// The members of the view that its replica was last synchronised to.
    pub last_members: NodeSet,
    /// The new view has quorum by ForceQuorum.
    pub is_forced: bool,
}

/// Returns the source of a view with quorum. `fresh` is the member that has reconciled its replica
/// with the witness since its report.
///
/// # Errors
/// Returns the active members that must halt first, because the cluster has or may have continued
/// without them.
pub fn choose_source(
    view: &View,
    fresh: Option<(NodeId, Standing)>,
    own: &Own,
) -> Result<NodeId, NodeSet> {
    let mut outdated = view.outdated(fresh);
    if !own.is_forced && may_have_missed_updates(view, own) {
        outdated.insert(own.node);
    }
    match outdated.is_empty() {
        true => Ok(view.source(fresh)),
        false => Err(outdated),
    }
}

/// Returns whether this node is active and its last view may have committed an update that no
/// active member of the new view has.
///
/// The members that prepared such an update have restarted since, and lost the update if it changed
/// only the in-memory tables. So no replica proves that this node's tables are complete.
fn may_have_missed_updates(view: &View, own: &Own) -> bool {
    let active = view.active();
    active.contains(own.node)
        && own
            .configuration
            .may_commit_without(own.last_members, active)
}
