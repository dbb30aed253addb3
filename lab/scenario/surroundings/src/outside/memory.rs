//! How much of its memory each node has given to resources.

use std::collections::BTreeMap;

use base::{NodeId, ResourceId};

use super::Outside;

/// Memory in bytes.
#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    needs: BTreeMap<ResourceId, u64>,
    /// Of the nodes that have a limit.
    limits: BTreeMap<NodeId, u64>,
    /// What runs on each node needs this together.
    used: BTreeMap<NodeId, u128>,
}

impl Memory {
    fn need(&self, resource: ResourceId) -> u128 {
        self.needs.get(&resource).copied().unwrap_or(0).into()
    }

    /// A resource has begun to run on a node, or has ended there.
    pub(super) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        let need = self.need(resource);
        let used = self.used.entry(node).or_default();
        *used = if runs { *used + need } else { *used - need };
    }
}

impl Outside {
    /// Sets what resources need and what nodes have, in bytes. Nothing may run yet.
    #[must_use]
    pub fn with_memory(
        mut self,
        needs: BTreeMap<ResourceId, u64>,
        limits: BTreeMap<NodeId, u64>,
    ) -> Self {
        (self.memory.needs, self.memory.limits) = (needs, limits);
        self
    }

    /// Returns whether a node lacks the memory for a resource. It keeps some for each guest that
    /// is on its way to it.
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
