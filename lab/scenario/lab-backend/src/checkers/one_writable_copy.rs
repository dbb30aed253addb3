//! Of the two copies of a replicated disk, only the source is writable. The nodes' own reports are
//! the evidence: a disk that comes online has been reserved and mounted.

use base::ResourceState;
use node::NodeSnapshot;

use super::{Change, Checker, Scene};

/// Checks the invariant `one-writable-copy`.
#[derive(Clone, Debug, Default)]
pub(super) struct OneWritableCopy;

impl Checker for OneWritableCopy {
    fn name(&self) -> &'static str {
        "one-writable-copy"
    }

    fn clause(&self) -> &'static str {
        "docs/models.md"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::NodeSnapshot(new) = change else {
            return Ok(());
        };
        for (id, resource) in &scene.plan.products.replicated_resources {
            let is_online =
                |it: &NodeSnapshot| it.running.get(resource) == Some(&ResourceState::Online);
            if let Some(disk) = scene.outside.products().replicated_disk(*id)
                && is_online(new)
                && !scene.snapshot(new.node).is_some_and(is_online)
                && !disk.source().contains(new.node)
                && !disk.is_forced()
            {
                return Err(format!(
                    "{} has come online on {}, although the copy of {} is the writable one",
                    scene.plan.names.of_disk(*id),
                    scene.node(new.node),
                    scene.nodes(disk.source()),
                ));
            }
        }
        Ok(())
    }
}
