//! Where nodes are, and where resources may run.

use super::{NodeInfo, ResourceInfo, Snapshot};
use crate::FaultDomainKind;

impl ResourceInfo {
    /// Returns whether a node is a possible owner. All nodes are if none is listed.
    #[must_use]
    pub fn allows(&self, node: &str) -> bool {
        self.possible_owners.is_empty() || self.possible_owners.iter().any(|it| it == node)
    }
}

impl Snapshot {
    /// Returns the nodes that are up or paused.
    pub fn members(&self) -> impl Iterator<Item = &NodeInfo> + Clone {
        self.nodes.iter().filter(|it| it.state.is_member())
    }

    /// Returns the name of the site, rack or chassis that contains a node.
    #[must_use]
    pub fn domain_of(&self, node: &str, kind: FaultDomainKind) -> Option<&String> {
        let named = |name: &str| self.fault_domains.iter().find(|it| it.name == name);
        let above = std::iter::successors(named(node), |it| named(it.parent.as_ref()?));
        // The hierarchy has at most four levels: node, chassis, rack and site.
        above.take(4).find(|it| it.kind == kind).map(|it| &it.name)
    }
}
