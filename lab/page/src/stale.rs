//! Finds the groups whose *scene*, the state that the page draws, has to be computed again.
//!
//! Most changes of a lab concern one group, and looking at all of several hundred costs many times
//! as much as simulating the change. So this compares the inputs of a group's scene.
//! An input that it gains has to be added here.

use std::collections::{BTreeMap, BTreeSet};

use base::{GroupId, NodeId, NodeSet, NodeStanding, ResourceId, ResourceState, SharedMap};
use lab_backend::Backend;
use lab_backend::observation::{NodeSeen, authority, has_failed, really_on};
use lab_environment::RunState;
use lab_environment::products::Guest;
use lab_file::model::GuestState;
use middle::object::GroupRow;
use top::rcm::model::{GroupSettings, ResourceSettings};

/// The inputs that all groups share.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Common {
    nodes: Vec<(RunState, NodeStanding)>,
    awake: NodeSet,
    /// The nodes that have a snapshot.
    reporting: NodeSet,
    /// The members of the authoritative view.
    members: Option<NodeSet>,
    witness: Option<ResourceId>,
}

/// The inputs of all groups, as of the last call of [`Self::stale_groups`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Inputs {
    common: Option<Common>,
    groups: SharedMap<GroupId, GroupSettings>,
    resources: SharedMap<ResourceId, ResourceSettings>,
    /// The group table of the authoritative view.
    table: SharedMap<GroupId, GroupRow>,
    /// The states of resources that each node reports.
    reported: Vec<SharedMap<ResourceId, ResourceState>>,
    /// Of each resource: the nodes that really run it, those of them on which it has failed, and
    /// the state of its guest.
    outside: BTreeMap<ResourceId, (NodeSet, NodeSet, Option<GuestState>)>,
}

impl Inputs {
    /// Returns the groups of which an input has changed since the last call. Outside the nodes'
    /// tables, only the `touched` ones can have changed.
    pub(crate) fn stale_groups(
        &mut self,
        world: &dyn Backend,
        nodes: &BTreeMap<NodeId, NodeSeen>,
        touched: &BTreeSet<GroupId>,
    ) -> BTreeSet<GroupId> {
        let model = &world.plan.model;
        let mut stale = self.changed_in_tables(world);
        stale.extend(self.changed_outside(world, touched));
        let common = Some(Common::of(world, nodes));
        let is_reconfigured = self.groups.diff(&model.groups).next().is_some()
            || self.resources.diff(&model.resources).next().is_some();
        (self.groups, self.resources) = (model.groups.clone(), model.resources.clone());
        if std::mem::replace(&mut self.common, common) != self.common || is_reconfigured {
            return model.groups.keys().copied().collect();
        }
        stale
    }

    fn changed_in_tables(&mut self, world: &dyn Backend) -> BTreeSet<GroupId> {
        let table = authority(world).map(|it| it.groups.clone());
        let before = std::mem::replace(&mut self.table, table.unwrap_or_default());
        let mut changed: BTreeSet<GroupId> =
            before.diff(&self.table).map(|(group, ..)| *group).collect();
        self.reported
            .resize_with(world.snapshots.len(), SharedMap::default);
        for (before, snapshot) in self.reported.iter_mut().zip(&world.snapshots) {
            let Some(snapshot) = snapshot else { continue };
            let resources = before.diff(&snapshot.running);
            let resources = resources.filter_map(|(id, ..)| world.plan.model.resources.get(id));
            changed.extend(resources.map(|it| it.group));
            before.clone_from(&snapshot.running);
        }
        changed
    }

    fn changed_outside(&mut self, world: &dyn Backend, groups: &BTreeSet<GroupId>) -> Vec<GroupId> {
        let model = &world.plan.model;
        let products = world.outside.products();
        let mut changed = Vec::new();
        for (id, settings) in groups.iter().flat_map(|it| model.of_group(*it)) {
            let nodes = really_on(world, id);
            let failed = nodes.iter().filter(|node| has_failed(world, *node, id));
            let state = (
                nodes,
                failed.collect(),
                products.guest(id).map(Guest::state),
            );
            // The scene of an availability group also has the state of each replica.
            if self.outside.insert(id, state) != Some(state)
                || products.availability_group(id).is_some()
            {
                changed.push(settings.group);
            }
        }
        changed
    }
}

impl Common {
    fn of(world: &dyn Backend, nodes: &BTreeMap<NodeId, NodeSeen>) -> Self {
        let nodes = nodes.values().map(|it| (it.run_state, it.standing));
        Self {
            nodes: nodes.collect(),
            awake: world.awake(),
            reporting: world.snapshots.iter().flatten().map(|it| it.node).collect(),
            members: authority(world).and_then(|it| Some(it.view?.1)),
            witness: world.plan.witness_resource,
        }
    }
}

#[cfg(test)]
mod tests {
    use base::Timestamp;
    use lab_file::model::Lab;

    use super::*;
    use crate::recording::Recorder;
    use crate::run_request::checked_lab;
    use crate::shipped::{FILES, labs};

    const ADMINISTERED: &str = "lab: 6
name: administered
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: C
  address: 10.0.0.100
  roles: { 'VM[1-4]': { resources: { vm: { type: Virtual Machine } } } }
scenario:
  - do: offline
    role: VM1
  - do: online
    role: VM1
  - fault: { resource: VM2/vm, do: fail }
  - run: 40s
  - fault: { node: n2, do: freeze, for: 40s }
  - run: 60s
  - fault: { node: n3, do: kill-service }
  - run: 100s
  - fault: { node: n1, do: power-off }
  - run: 5m
";

    fn assert_same_frames(lab: Lab) {
        let name = lab.name.clone();
        let mut session = sim::open(lab, sim::Options::new(1)).unwrap();
        let mut sparing = Recorder::default();
        let mut thorough = Recorder::default();
        let _report = lab_player::play_watched(&mut session, 1, &mut |_| {}, &mut |world| {
            thorough.scenery.inputs = Inputs::default();
            thorough.scenery.cursor = Default::default();
            thorough.look(world);
            sparing.look(world);
            world.now() < Timestamp::ZERO + std::time::Duration::from_secs(3_600)
        });
        assert_eq!(sparing.frames.len(), thorough.frames.len(), "{name}");
        for (one, other) in sparing.frames.iter().zip(&thorough.frames) {
            assert_eq!(serde_json::json!(one), serde_json::json!(other), "{name}");
        }
    }

    #[test]
    fn the_frames_are_those_of_a_recorder_that_looks_at_every_group() {
        test_depth::sample(8, labs(&FILES)).for_each(assert_same_frames);
        assert_same_frames(checked_lab(ADMINISTERED).unwrap());
    }
}
