//! The recorded reason for a group's placement (reference section 3.1).

use crate::{NodeId, NodeSet};

/// The candidates of a placement decision, and the rule that chose among them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The possible owners that are up and not paused, except the current owner.
    pub possible: NodeSet,
    /// Preferred owners, best first.
    pub preferred: Vec<NodeId>,
    /// The nodes that host a group with which this group has anti-affinity.
    pub avoided: NodeSet,
    /// The nodes that were excluded for lack of memory.
    pub full: NodeSet,
    /// The rule that chose among the remaining nodes.
    pub rule: PlacementRule,
}

/// The rule that chooses among the nodes that can host a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PlacementRule {
    /// Only one node qualified.
    OnlyOne,
    /// The first available node in the list of preferred owners.
    FirstPreferred,
    /// The next preferred owner after the previous owner.
    NextPreferred,
    /// The next node by number after the previous owner.
    NextByNumber,
    /// The node with the lowest number.
    FirstByNumber,
    /// The group's DefaultOwner, which is its previous owner.
    LastOwner,
    /// The node that leads the cluster.
    Leader,
    /// The node that holds the witness, for the core group.
    WitnessHolder,
    /// A better preferred owner has joined.
    Failback,
    /// A random node, as in Windows Server.
    Random,
    /// A node in the group's previous site.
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
    /// Returns the rule as text, to follow the node's name in a log line.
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
