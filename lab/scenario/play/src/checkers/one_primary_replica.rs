//! An availability group has at most one primary replica.
//!
//! That holds as long as the lease of the old primary expires before the cluster brings the group
//! online elsewhere (reference section 16). The exemptions are those of [`Exclusive`].

use super::grace::Exclusive;
use super::{Change, Checker, Exempt, Scene};

/// Checks the invariant `one-primary-replica`.
#[derive(Clone, Debug, Default)]
pub(super) struct OnePrimaryReplica {
    exclusive: Exclusive,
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
        // An update follows at once, and is shown as well.
        let products = scene.outside.products();
        let groups = products
            .availability_groups()
            .filter(|_| !products.is_outdated());
        let split = groups
            .map(|(id, it)| (id, it.primaries()))
            .filter(|it| it.1.len() > 1);
        let overlaps = split.map(|(resource, nodes)| {
            let (name, on) = (scene.plan.names.of_resource(resource), scene.nodes(nodes));
            (
                nodes,
                format!("{name} has primary replicas on {on} at once"),
            )
        });
        self.exclusive.check(scene, change, overlaps)
    }

    fn exempt(&self) -> &[Exempt] {
        self.exclusive.exempt()
    }
}
