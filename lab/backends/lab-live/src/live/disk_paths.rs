//! iSCSI across virtual NICs: the portal through which each node reaches a storage array, and the
//! end of its sessions when it loses the array.

use std::net::SocketAddr;

use base::{DiskId, NodeId};
use lab_environment::net::Station;
use runtime::control::DiskCondition;
use runtime::fabric::FromFabric;

use super::Live;
use crate::nic_start;

impl Live {
    /// Returns the initial portal of each array for a starting node, as `ARRAY=ADDRESS:PORT`.
    pub(super) fn first_portals(&self) -> Vec<String> {
        let portal = |(place, target): (usize, &super::TargetProcess)| {
            let on_adapters = nic_start::portal(&self.state.plan, place);
            let portal: SocketAddr = on_adapters
                .filter(|_| self.options.expose_tun)
                .unwrap_or(target.reach().from_nodes);
            format!("{}={portal}", target.name())
        };
        self.targets.iter().enumerate().map(portal).collect()
    }

    /// Returns the portal through which a node reaches a disk whose array has several portals: the
    /// first portal that the node has a path to. `None` if there is no such path, the array has one
    /// portal, or the lab has no virtual NICs.
    pub(super) fn portal_in_use(
        &self,
        node: NodeId,
        disk: &lab_plan::Disk,
    ) -> Option<DiskCondition> {
        let addresses = &self.state.plan.arrays.get(disk.array)?.addresses;
        if !self.options.expose_tun || addresses.len() < 2 {
            return None;
        }
        let portal = self
            .state
            .disk_paths
            .open_portal(node, disk.array, &self.state.networks)?;
        let address = addresses.get(portal)?;
        Some(DiskCondition::Through(address.octets()))
    }

    /// Ends a node's sessions with each array of which the node has just lost the last reachable
    /// disk. The node's own logout may not get through, and the lab has to match the simulator,
    /// where the session ends at once.
    pub(super) fn end_lost_sessions(
        &self,
        node: NodeId,
        before: &[(DiskId, DiskCondition)],
        now: &[(DiskId, DiskCondition)],
    ) {
        for place in 0..self.state.plan.arrays.len() {
            let is_lost = |conditions: &[_]| {
                let mut disks = self.state.plan.disks.iter().filter(|it| it.array == place);
                disks.all(|it| conditions.contains(&(it.id, DiskCondition::Unreachable)))
            };
            if is_lost(now) && !is_lost(before) {
                self.end_session(node, place);
            }
        }
    }

    /// Ends all sessions of a node that has lost its adapters.
    pub(super) fn end_sessions(&self, node: NodeId) {
        (0..self.state.plan.arrays.len()).for_each(|place| self.end_session(node, place));
    }

    fn end_session(&self, node: NodeId, place: usize) {
        if let Ok(station) = u8::try_from(self.state.plan.array_station(place)) {
            let message = FromFabric::Disconnect { node };
            self.fabric.tell(Station(station), &message);
        }
    }
}
