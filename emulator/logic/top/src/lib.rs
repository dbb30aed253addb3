//! The top tier of a node: groups and resources, and their administration. Start reading at
//! [`rcm`], the resource control manager, which starts, monitors, restarts and moves them, and at
//! [`api`], the commands that administrators send to it. [`restype`], [`plugin`] and [`dll`] are
//! the interfaces to resource hosts, plug-ins and resource DLLs. [`checkpoint`] and [`eventlog`]
//! are the tier's other two managers.

pub mod api;
pub mod checkpoint;
pub mod dll;
pub mod eventlog;
pub mod plugin;
pub mod rcm;
pub mod restype;
#[cfg(test)]
mod testing;

use base::{NodeId, Now, ResourceId, ResourceState, Rng};

/// The context that a manager of this tier gets for one call.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time of the call.
    pub now: Now,
    /// This node.
    pub me: NodeId,
    /// The state that the managers of the bottom tier publish.
    pub bottom: &'a bottom::Facts,
    /// The state that the managers of the middle tier publish.
    pub middle: &'a middle::Facts,
    /// This node's random number generator.
    pub rng: &'a mut Rng,
}

/// The state that the managers of this tier publish, for snapshots and checkers.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Facts {
    /// State of every resource of the groups that this node owns.
    pub running: base::SharedMap<ResourceId, ResourceState>,
    /// The event log of this node, other members' events included; oldest first.
    pub events: eventlog::Events,
}
