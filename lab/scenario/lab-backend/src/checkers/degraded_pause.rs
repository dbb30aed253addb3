//! No node is paused while the cluster database marks a virtual disk as degraded (reference section
//! 16), even if the pause request races with the report of the degradation.

use base::NodeState;
use node::NodeSnapshot;
use top::api::SPACE_DEGRADED;

use super::{Change, Checker, Scene};

/// Checks the invariant `degraded-pause`.
#[derive(Clone, Debug, Default)]
pub(super) struct DegradedPause;

impl Checker for DegradedPause {
    fn name(&self) -> &'static str {
        "degraded-pause"
    }

    fn clause(&self) -> &'static str {
        "reference section 16"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::NodeSnapshot(new) = change else {
            return Ok(());
        };
        let is_degraded = |it: &NodeSnapshot| it.hive.dword("", SPACE_DEGRADED) == Some(1);
        let pauses =
            |old: &&NodeSnapshot| (old.state, new.state) == (NodeState::Up, NodeState::Paused);
        match scene.snapshot(new.node).filter(pauses) {
            Some(old) if is_degraded(old) && is_degraded(new) => Err(format!(
                "{} is paused while a virtual disk is degraded",
                scene.node(new.node)
            )),
            _ => Ok(()),
        }
    }
}
