//! An availability group has at most one primary replica.
//!
//! That holds as long as the lease of the old primary expires before the cluster brings the group
//! online elsewhere (reference section 16). The exemptions and findings are those of
//! [`Exclusive`].

use base::{NodeSet, ResourceId};

use super::exclusive::{Exclusive, Shared};
use super::{Change, Checker, Exemptions, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct OnePrimaryReplica {
    /// Of each group, its primaries and those of them that have only a lease.
    exclusive: Exclusive<ResourceId, (NodeSet, NodeSet)>,
}

impl Checker for OnePrimaryReplica {
    fn name(&self) -> &'static str {
        "one-primary-replica"
    }

    fn clause(&self) -> &'static str {
        "reference section 16"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        if scene.plan.products.sql.is_empty() {
            return Ok(());
        }
        // Skip the check while the lab's model of SQL Server is outdated. The model is updated at
        // once, and that update is checked too.
        let products = scene.outside.products();
        let groups = products
            .availability_groups()
            .filter(|(_, it)| !products.is_outdated() && it.primaries().len() > 1);
        let overlaps = groups.map(|(id, it)| (id, (it.primaries(), it.primaries_by_lease())));
        let describe = |resource: &ResourceId, &(nodes, by_lease): &(NodeSet, NodeSet)| {
            let name = scene.plan.names.of_resource(*resource);
            let on = scene.nodes(nodes);
            let what = format!("{name} has primary replicas on {on} at once");
            Some(Shared {
                by_lease,
                ..Shared::new(nodes, what, Some(*resource))
            })
        };
        self.exclusive
            .check(scene, change, &overlaps.collect(), describe)
    }

    fn exempt(&self) -> Option<&Exemptions> {
        Some(self.exclusive.exempt())
    }
}
