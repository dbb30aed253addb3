//! A resource comes online after its providers (the resources that it depends on) and goes offline
//! before them (RCM-10, RCM-11). A provider that fails is down at once, and its dependents follow
//! in dependency order. Each node is checked against the dependencies in its own database.

use std::collections::BTreeSet;

use base::{GroupId, QuorumState, ResourceId, ResourceState, SharedMap};
use lab_plan::Plan;
use node::NodeSnapshot;

use super::{Change, Checker, Scene};

type States = SharedMap<ResourceId, ResourceState>;

/// Checks the invariant `dependency-order`.
#[derive(Clone, Debug, Default)]
pub(super) struct DependencyOrder;

impl Checker for DependencyOrder {
    fn name(&self) -> &'static str {
        "dependency-order"
    }

    fn clause(&self) -> &'static str {
        "RCM-10, RCM-11"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::NodeSnapshot(new) = change else {
            return Ok(());
        };
        let nothing = States::default();
        let old = scene.snapshots.get(new.node.index());
        let old = old.and_then(Option::as_ref).map(|old| &old.running);
        check(scene.plan, old.unwrap_or(&nothing), new)
    }
}

fn check(plan: &Plan, old: &States, new: &NodeSnapshot) -> Result<(), String> {
    use ResourceState::{Failed, Offline, OfflinePending, Online, OnlinePending};
    if *old == new.running {
        return Ok(());
    }
    let model = plan.model_of(&new.hive, new.tag);
    let was = |id: ResourceId| old.get(&id).copied().unwrap_or_default();
    let is = |id: ResourceId| new.running.get(&id).copied().unwrap_or_default();
    // False for a provider that was online and is now going offline or is offline. A provider that
    // had failed may go offline at any time.
    let stays = |id: ResourceId| was(id) != Online || !matches!(is(id), OfflinePending | Offline);
    let is_cut_off = new.quorum != QuorumState::Held
        || new
            .view
            .is_some_and(|(_, members)| !members.is_subset(new.reachable));
    // Dependencies never cross groups, so only groups with a change need checking.
    let group = |(id, ..): (&ResourceId, _, _)| Some(model.resources.get(id)?.group);
    let groups: BTreeSet<GroupId> = old.diff(&new.running).filter_map(group).collect();
    for (resource, settings) in groups.into_iter().flat_map(|it| model.of_group(it)) {
        let now = is(resource);
        let needs = &settings.dependencies;
        let fine = match (was(resource), now) {
            (Offline | Failed, OnlinePending | Online) => needs.satisfied(|id| is(id) == Online),
            (OnlinePending, Online) => needs.satisfied(|id| matches!(is(id), Online | Failed)),
            // An isolated host stops all but its guests.
            (Online, Online) if settings.kind().is_machine() && is_cut_off => true,
            (_, Online | OnlinePending) => needs.satisfied(stays),
            _ => true,
        };
        if !fine {
            return Err(format!(
                "on {} {} is {now} without what it depends on",
                plan.names.of_node(new.node),
                plan.names.of_resource(resource)
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, resource};
    use super::*;
    use ResourceState::{Failed, Offline, OfflinePending, Online, OnlinePending};

    type Pair = (ResourceState, ResourceState);

    /// Returns whether the checker accepts this change of an address's and a name's states.
    fn goes(from: Pair, to: Pair) -> bool {
        let mut harness = Harness::new(DependencyOrder);
        let snapshot = |(address, name): Pair| {
            let mut snapshot = active(1, 1, &[1]);
            snapshot.running.insert(resource("ip"), address);
            snapshot.running.insert(resource("name"), name);
            snapshot
        };
        harness.has(snapshot(from));
        harness.shows(snapshot(to));
        harness.verdict().is_ok()
    }

    #[test]
    fn a_name_that_comes_online_before_its_address_is_found() {
        assert!(goes((Online, Offline), (Online, OnlinePending)));
        assert!(!goes((Offline, Offline), (OnlinePending, OnlinePending)));
        assert!(!goes((Offline, Offline), (Offline, OnlinePending)));
    }

    #[test]
    fn an_address_that_goes_offline_before_its_name_is_found() {
        assert!(goes((Online, Online), (Online, OfflinePending)));
        assert!(!goes((Online, Online), (OfflinePending, Online)));
        assert!(goes((Online, Online), (Failed, Online)));
        assert!(goes((Failed, Online), (Offline, Online)));
    }
}
