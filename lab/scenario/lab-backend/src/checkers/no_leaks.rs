//! Nothing is left behind when the lab ends: no resource still runs that its node has taken offline
//! or deleted, and the backend has removed all that it created.

use base::{NodeId, ResourceId, ResourceState};

use super::{Change, Checker, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct NoLeaks;

impl Checker for NoLeaks {
    fn name(&self) -> &'static str {
        "no-leaks"
    }

    fn clause(&self) -> &'static str {
        "invariants of the lab file"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::LabEnded { leftovers } = change else {
            return Ok(());
        };
        let running = scene.outside.running();
        let runs = running.flat_map(|(resource, on)| on.iter().map(move |node| (node, resource)));
        let abandoned = runs.filter_map(|(node, resource)| abandoned(scene, node, resource));
        let all: Vec<String> = abandoned.chain(leftovers.iter().cloned()).collect();
        match all.is_empty() {
            true => Ok(()),
            false => Err(format!("left behind: {}", all.join("; "))),
        }
    }
}

/// Describes a resource that runs although the cluster service of its node counts it as offline.
fn abandoned(scene: &Scene<'_>, node: NodeId, resource: ResourceId) -> Option<String> {
    let state = scene.snapshot(node)?.running.get(&resource).copied();
    let parameters = scene.plan.model.resources.get(&resource);
    // A virtual machine outlives the service by design, and a restarted service finds it running.
    let is_machine = parameters.is_some_and(|it| it.kind().is_machine());
    (state.unwrap_or_default() == ResourceState::Offline && !is_machine).then(|| {
        let name = scene.plan.names.of_resource(resource);
        let node = scene.node(node);
        format!("{name} is offline on {node} and still runs there")
    })
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active};
    use super::*;

    #[test]
    fn a_resource_that_runs_although_it_is_offline_is_found() {
        for (state, is_fine) in [
            (ResourceState::Online, true),
            (ResourceState::Offline, false),
        ] {
            let mut harness = Harness::new(NoLeaks);
            let mut snapshot = active(1, 1, &[1]);
            snapshot.running.insert(ResourceId(0), state);
            harness.shows(snapshot);
            harness.runs(1, 0, true);
            harness.sees(&Change::LabEnded { leftovers: &[] });
            assert_eq!(harness.verdict().is_ok(), is_fine);
        }
    }

    #[test]
    fn what_the_backend_could_not_remove_is_named() {
        let mut harness = Harness::new(NoLeaks);
        let leftovers = &["process 7".to_owned()];
        harness.sees(&Change::LabEnded { leftovers });
        assert_eq!(harness.verdict().unwrap_err(), "left behind: process 7");
    }
}
