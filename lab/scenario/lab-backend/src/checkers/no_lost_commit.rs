//! Only a forced failover of an availability group loses acknowledged writes (reference section
//! 16). The same holds for a disk with synchronous replication.

use base::DiskId;

use super::{Change, Checker, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct NoLostCommit;

impl Checker for NoLostCommit {
    fn name(&self) -> &'static str {
        "no-lost-commit"
    }

    fn clause(&self) -> &'static str {
        "reference section 16"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::Products = change else {
            return Ok(());
        };
        let products = scene.outside.products();
        let mut disks = scene.plan.products.replicated.keys();
        let has_lost = |id: &&DiskId| {
            products
                .replicated_disk(**id)
                .is_some_and(|it| it.has_lost_writes())
        };
        if let Some(disk) = disks.find(has_lost) {
            let name = scene.plan.names.of_disk(*disk);
            return Err(format!(
                "a copy of {name} has taken over without force, and lacks acknowledged writes"
            ));
        }
        let mut groups = products.availability_groups();
        let lost = groups.find_map(|(id, it)| Some((id, it.primary_that_lost_writes()?)));
        lost.map_or(Ok(()), |(resource, node)| {
            let name = scene.plan.names.of_resource(resource);
            let node = scene.node(node);
            Err(format!(
                "{node} is the primary of {name} without a forced failover, and lacks \
                 acknowledged writes"
            ))
        })
    }
}
