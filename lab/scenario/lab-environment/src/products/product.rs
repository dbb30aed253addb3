//! The interface between the model of a product and the rest of the lab.

use std::time::Duration;

use base::{NodeId, ResourceId};
use lab_plan::Plan;

use super::ProductFault;
use super::inputs::Update;

/// The model of one product. Listing it in `Products::all` and `Products::update` makes clients,
/// expectations and settling take it into account.
pub(super) trait Product {
    /// Advances the model to the current time and state of the lab.
    fn update(&mut self, update: &mut Update<'_>);

    /// Returns why the product keeps a resource from serving its clients, if it does.
    fn outage(&self, _of: &Service<'_>, _faults: &Faults) -> Option<String> {
        None
    }

    /// Returns whether the product is doing something that ends by itself, and that a cluster has
    /// to wait for before it counts as settled.
    fn is_busy(&self) -> bool {
        false
    }

    /// Returns how long the product may take to notice a lost node or network; `None` if it relies
    /// on the cluster for that.
    fn detection_time(&self, _plan: &Plan) -> Option<Duration> {
        None
    }
}

/// The faults of products that are in force.
pub(super) type Faults = [(crate::FaultId, ProductFault)];

/// A resource on a node, whose clients want an answer.
#[derive(Clone, Copy, Debug)]
pub struct Service<'a> {
    /// The lab's plan.
    pub plan: &'a Plan,
    /// The node that clients ask.
    pub node: NodeId,
    /// The resource that they use.
    pub resource: ResourceId,
}

impl Service<'_> {
    pub(super) fn name(&self) -> String {
        self.plan.names.of_resource(self.resource)
    }

    pub(super) fn host(&self) -> String {
        self.plan.names.of_node(self.node)
    }
}
