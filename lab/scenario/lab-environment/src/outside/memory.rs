//! Tracks how much of each node's memory its resources use.

use std::collections::BTreeMap;

use base::{NodeId, ResourceId};

use super::Outside;

/// The memory needs of resources, and the limits and usage of nodes, in bytes.
#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    needs: BTreeMap<ResourceId, u64>,
    /// The limits of the nodes that have one.
    limits: BTreeMap<NodeId, u64>,
    /// The total need of the resources running on each node.
    used: BTreeMap<NodeId, u128>,
}

impl Memory {
    fn need(&self, resource: ResourceId) -> u128 {
        self.needs.get(&resource).copied().unwrap_or(0).into()
    }

    /// Updates a node's usage when a resource starts or stops on it.
    pub(super) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        let need = self.need(resource);
        let used = self.used.entry(node).or_default();
        *used = if runs { *used + need } else { *used - need };
    }
}

impl Outside {
    /// Sets the memory needs of resources and the limits of nodes, in bytes. Call it before
    /// anything runs.
    #[must_use]
    pub fn with_memory(
        mut self,
        needs: BTreeMap<ResourceId, u64>,
        limits: BTreeMap<NodeId, u64>,
    ) -> Self {
        (self.memory.needs, self.memory.limits) = (needs, limits);
        self
    }

    /// Changes the memory needs of resources, also of those that run.
    pub fn set_memory_needs(&mut self, needs: &BTreeMap<ResourceId, u64>) {
        if self.memory.needs == *needs {
            return;
        }
        self.memory.needs.clone_from(needs);
        self.memory.used.clear();
        for resource in needs.keys() {
            for node in self.runs(*resource).iter() {
                self.memory.set_running(node, *resource, true);
            }
        }
    }

    /// Returns the bytes of memory that a resource needs, if the lab gives them.
    #[must_use]
    pub fn memory_of(&self, resource: ResourceId) -> Option<u64> {
        self.memory.needs.get(&resource).copied()
    }

    /// Returns whether a node lacks the memory for a resource. Virtual machines that are migrating
    /// to the node count as using memory there.
    #[must_use]
    pub fn is_crowded(&self, node: NodeId, resource: ResourceId) -> bool {
        let memory = &self.memory;
        let limit = memory.limits.get(&node);
        let Some(limit) = limit.filter(|_| memory.needs.contains_key(&resource)) else {
            return false;
        };
        let arriving = self.products.arriving(node).filter(|it| *it != resource);
        let added = arriving.chain([resource]);
        let added = added.filter(|it| !self.runs(*it).contains(node));
        let used = memory.used.get(&node).copied().unwrap_or(0);
        used + added.map(|it| memory.need(it)).sum::<u128>() > u128::from(*limit)
    }
}
