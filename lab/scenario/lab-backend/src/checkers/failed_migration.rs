//! A virtual machine stays on its node if that node has refused to live-migrate it (reference
//! section 16): the cluster reports the failure before it may move the machine for any other
//! reason.

use std::collections::BTreeMap;

use base::{NodeId, Notice, ProductEvent, ResourceId, ResourceState, StateChangeCause};

use super::{Change, Checker, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct FailedMigration {
    /// Live migrations that have started and have not been reported as failed, each with the number
    /// of migrations that had been refused before it started.
    open: BTreeMap<(NodeId, ResourceId), u32>,
}

impl Checker for FailedMigration {
    fn name(&self) -> &'static str {
        "failed-migration"
    }

    fn clause(&self) -> &'static str {
        "reference section 16"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        match *change {
            Change::Ended { node, .. } => self.open.retain(|(source, _), _| *source != node),
            Change::Notice { node, notice } => return self.check_notice(scene, node, notice),
            _ => {}
        }
        Ok(())
    }
}

impl FailedMigration {
    fn check_notice(
        &mut self,
        scene: &Scene<'_>,
        node: NodeId,
        notice: &Notice,
    ) -> Result<(), String> {
        let refusals = |of| {
            scene
                .outside
                .products()
                .guest(of)
                .map_or(0, |guest| guest.refusals(node))
        };
        match *notice {
            Notice::OfProduct { resource, event } => {
                self.open.remove(&(node, resource));
                if event == ProductEvent::LiveMigrationStarted {
                    self.open.insert((node, resource), refusals(resource));
                }
            }
            Notice::ResourceState {
                resource,
                to: ResourceState::OfflinePending,
                cause: StateChangeCause::Move,
                ..
            } => {
                let before = self.open.remove(&(node, resource));
                if before.is_some_and(|it| it < refusals(resource)) {
                    let name = scene.plan.names.of_resource(resource);
                    let node = scene.node(node);
                    return Err(format!(
                        "{name} leaves {node} although its migration has failed"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
