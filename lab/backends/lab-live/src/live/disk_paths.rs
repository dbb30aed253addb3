//! Tells a node's cluster service the conditions of its paths to the disks, as the lab's model of
//! storage has them, and ends the node's iSCSI sessions when it loses an array.
//!
//! The lab ends a session because the node's own logout may not get through, and the lab has to
//! match the simulator, where the session ends at once.

use base::{DiskId, NodeId};
use lab_backend::LabState;
use lab_environment::net::Station;
use lab_environment::storage::Rule;
use lab_plan::{Disk, Plan};
use runtime::control::{DiskCondition, Request};
use runtime::fabric::FromFabric;

use super::fabric::Fabric;
use super::server::Server;

/// Brings a running cluster service up to date. Its session with an array ends when it loses the
/// last reachable disk of that array.
pub(super) fn update(server: &mut Server, state: &LabState, fabric: &Fabric) {
    let node = server.id;
    let of_disk = |disk: &Disk| {
        let all = [
            fault(state, node, disk.id),
            portal_in_use(state, node, disk),
            state
                .io_holds
                .has(node, disk.id)
                .then_some(DiskCondition::Held),
            state
                .is_stuck(node, disk.id)
                .then_some(DiskCondition::Stuck),
        ];
        all.map(|it| Some((disk.id, it?)))
    };
    let conditions = Vec::from_iter(state.plan.disks.iter().flat_map(of_disk).flatten());
    if !state.machines[node.index()].runs || server.conditions == conditions {
        return;
    }
    for array in 0..state.plan.arrays.len() {
        let is_lost = |conditions: &[_]| {
            let mut disks = state.plan.disks.iter().filter(|it| it.array == array);
            disks.all(|it| conditions.contains(&(it.id, DiskCondition::Unreachable)))
        };
        if is_lost(&conditions) && !is_lost(&server.conditions) {
            end_session(node, array, &state.plan, fabric);
        }
    }
    server.conditions.clone_from(&conditions);
    server.tell(Request::Disks(conditions));
}

/// Ends all sessions of a node that has lost its adapters.
pub(super) fn end_sessions(node: NodeId, plan: &Plan, fabric: &Fabric) {
    (0..plan.arrays.len()).for_each(|array| end_session(node, array, plan, fabric));
}

fn end_session(node: NodeId, array: usize, plan: &Plan, fabric: &Fabric) {
    if let Ok(station) = u8::try_from(plan.array_station(array)) {
        fabric.tell(Station(station), &FromFabric::Disconnect { node });
    }
}

/// Returns the fault of a disk as a node sees it, if any.
fn fault(state: &LabState, node: NodeId, disk: DiskId) -> Option<DiskCondition> {
    let paths = &state.disk_paths;
    // A new owner arbitrates before the lab hears of it, so a copy that may take over is open.
    let replicated = state.outside.products().replicated_disk(disk);
    let is_standby = replicated.is_some_and(|it| it.standby().contains(node));
    let is_locked_out = paths.is_locked(node, disk) && !is_standby;
    if !paths.has_path(node, disk, &state.networks) || is_locked_out {
        Some(DiskCondition::Unreachable)
    } else if paths.has(Rule::Silent(disk)) {
        Some(DiskCondition::Silent)
    } else if paths.has(Rule::Broken(disk)) {
        Some(DiskCondition::Broken)
    } else {
        None
    }
}

/// Returns the portal through which a node reaches a disk whose array has several portals: the
/// first portal that the node has a path to. `None` if there is no such path, the array has one
/// portal, or the lab has no virtual NICs.
fn portal_in_use(state: &LabState, node: NodeId, disk: &Disk) -> Option<DiskCondition> {
    let addresses = &state.plan.arrays.get(disk.array)?.addresses;
    if !state.info.has_virtual_nics || addresses.len() < 2 {
        return None;
    }
    let portal = state
        .disk_paths
        .open_portal(node, disk.array, &state.networks)?;
    Some(DiskCondition::Through(addresses.get(portal)?.octets()))
}
