//! The observations of a cluster that claims are evaluated on.

use base::{
    Generation, GroupId, NodeId, NodeSet, NodeStanding, NodeState, ResourceId, ResourceState,
};
use lab_backend::backend::TouchCursor;
use lab_backend::observation::GroupSeen;
use lab_file::model::{Claim, Selector};
use lab_plan::Plan;
use middle::quorum::Tally;

use super::{Mismatch, Truth};
use crate::session::{Mark, Unfit};

/// An observation, or the reason why there is none.
pub type Observed<T> = Result<T, Mismatch>;

/// The relation of a node to quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Membership {
    /// It is an active member of a cluster with quorum.
    Active,
    /// It counts itself as active, and its peers have removed it.
    Outdated,
    /// It is in a regroup, after which it regains quorum or halts.
    Regrouping,
    /// It is down or joining.
    None,
}

/// The observed state of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    /// Its state in the cluster.
    pub state: NodeState,
    /// Whether it is isolated or quarantined.
    pub standing: NodeStanding,
    /// The release of its running cluster service.
    pub version: Option<Generation>,
    /// Why its cluster service does not work, such as `off`, if that is known.
    pub absence: Option<String>,
}

/// The state of a cluster at one moment, read object by object.
///
/// The required methods are what an administrator's poll shows. An emulated cluster overrides the
/// others with its ground truth. Any observation may be [`Mismatch::Unknown`].
pub trait ClusterView {
    /// Returns the cluster's objects and their names.
    fn plan(&self) -> &Plan;
    /// Returns the state before the latest fault.
    fn mark(&self) -> &Mark;
    /// Returns the nodes that a selector picks; an error if it picks none.
    fn select(&mut self, nodes: &Selector) -> Result<Vec<NodeId>, Unfit>;
    /// Returns those of `nodes` that have this membership.
    fn members(&self, nodes: NodeSet, membership: Membership) -> Observed<NodeSet>;
    /// Observes a configured node.
    fn node(&self, node: NodeId) -> Observed<NodeView>;
    /// Observes a group.
    fn group(&self, group: GroupId) -> Observed<GroupSeen>;
    /// Returns the state of a resource; `None` if it is on several nodes.
    fn resource(&self, resource: ResourceId) -> Observed<Option<ResourceState>>;

    /// Returns the votes as the cluster counts them.
    fn votes(&self) -> Observed<Tally> {
        unknown("the votes")
    }
    /// Returns whether a node has a vote now.
    fn has_vote(&self, _node: NodeId) -> Observed<bool> {
        unknown("the votes")
    }
    /// Returns whether one of the nodes has logged an event since the latest fault.
    fn has_event(&self, _id: u32, _nodes: NodeSet) -> Observed<bool> {
        unknown("the events")
    }
    /// Returns how often a group has failed over in this run.
    fn failovers(&self, _group: GroupId) -> Observed<u32> {
        unknown("the failovers")
    }
    /// Returns the status messages of a resource.
    fn status(&self, _resource: ResourceId) -> Observed<Vec<String>> {
        unknown("the status of a resource")
    }
    /// Evaluates a claim about anything but quorum, nodes, votes, groups, resources and events.
    fn inspect(&mut self, _claim: &Claim) -> Truth {
        unknown("the subject of this expectation")
    }

    /// Returns the groups that may have changed since the last call with this cursor; `None` if
    /// any may have.
    fn touched_since(&self, _cursor: &mut TouchCursor) -> Option<&[GroupId]> {
        None
    }
    /// Returns why a group that is online on `owner` serves no client, if that is known.
    fn group_outage(&self, _group: GroupId, _owner: NodeId) -> Option<String> {
        None
    }
    /// Returns why an online resource serves no client, if that is known.
    fn resource_outage(&self, _resource: ResourceId) -> Option<String> {
        None
    }
    /// Returns the node on which a group counts as online during a live migration.
    fn migration_host(&self, _group: GroupId) -> Option<NodeId> {
        None
    }
    /// Returns the nodes that still run a resource of the group while their cluster service hangs.
    fn hung_owners(&self, _group: GroupId) -> NodeSet {
        NodeSet::EMPTY
    }
    /// Returns the nodes that act as the primary replica, if the group is an availability group.
    fn primaries(&self, _group: GroupId) -> Option<NodeSet> {
        None
    }
}

fn unknown<T>(what: &str) -> Observed<T> {
    Err(Mismatch::Unknown(format!(
        "{what} cannot be observed on this cluster"
    )))
}
