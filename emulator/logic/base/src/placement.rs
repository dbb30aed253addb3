//! Why a group goes to one node and not to another, as data (reference section 3.1).

use crate::{NodeId, NodeSet};

/// What a node was chosen from, and what decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// Possible owners that are up and take groups, without the one that gives the group away.
    pub possible: NodeSet,
    /// Preferred owners, best first.
    pub preferred: Vec<NodeId>,
    /// Nodes that have a group which this one avoids.
    pub avoided: NodeSet,
    /// Nodes that were ruled out because they lack the memory for it.
    pub full: NodeSet,
    /// What decided among those that are left.
    pub rule: PlacementRule,
}

/// What decides between nodes that can take a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PlacementRule {
    /// There was no choice.
    OnlyOne,
    /// The list of preferred owners, from its top.
    FirstPreferred,
    /// The list of preferred owners, from the last owner on.
    NextPreferred,
    /// The order of node numbers, from the last owner on.
    NextByNumber,
    /// The order of node numbers, from the first on.
    FirstByNumber,
    /// DefaultOwner: where it was last.
    LastOwner,
    /// It starts on the node that leads the cluster.
    Leader,
    /// The core group is where the witness is.
    WitnessHolder,
    /// A better preferred owner has joined.
    Failback,
    /// Nothing: Windows Server picks one at random.
    Random,
    /// A node of the site that the group was at.
    SameSite,
    /// A node of the group's or the cluster's PreferredSite.
    PreferredSite,
    /// A virtual machine goes where most memory is free.
    FreeMemory,
    /// A shared volume goes to the node that coordinates the fewest.
    FewestVolumes,
    /// A virtual machine goes to the site of its volume's coordinator.
    StorageSite,
}

impl PlacementRule {
    /// The rule in words, for a line that names the node.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::OnlyOne => "no other node can take it",
            Self::FirstPreferred => "the first of its preferred owners",
            Self::NextPreferred => "the next of its preferred owners",
            Self::NextByNumber => "the next node by number",
            Self::FirstByNumber => "the first node by number",
            Self::LastOwner => "where it was last",
            Self::Leader => "the node that leads the cluster",
            Self::WitnessHolder => "the node that holds the witness",
            Self::Failback => "a better preferred owner that is back",
            Self::Random => "picked at random",
            Self::SameSite => "a node of the same site",
            Self::PreferredSite => "a node of the preferred site",
            Self::FreeMemory => "the node with the most free memory",
            Self::FewestVolumes => "the node with the fewest shared volumes",
            Self::StorageSite => "a node of the site of its storage",
        }
    }
}
