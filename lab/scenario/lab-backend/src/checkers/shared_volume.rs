//! A cluster shared volume has at most one coordinator node, and only that node writes its file
//! system (BOT-4): the writer holds the disk's reservation, and no two members of one membership
//! view report being the coordinator.

use base::{DiskId, NodeId};

use super::{Change, Checker, Scene, is_active};

#[derive(Clone, Debug, Default)]
pub(super) struct SharedVolume;

impl Checker for SharedVolume {
    fn name(&self) -> &'static str {
        "shared-volume"
    }

    fn clause(&self) -> &'static str {
        "BOT-4"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let disk_name = |disk: &DiskId| scene.plan.names.of_disk(*disk);
        if let Change::FileSystemWritten { disk, node, holder } = change
            && *holder != Some(*node)
        {
            return Err(format!(
                "node {node} wrote to the file system of {}, which {} holds",
                disk_name(disk),
                holder.map_or("nobody".to_owned(), |holder| format!("node {holder}"))
            ));
        }
        let Change::NodeSnapshot(new) = change else {
            return Ok(());
        };
        let coordinates = |snapshot: &node::NodeSnapshot, disk: &DiskId| {
            let fact = snapshot.volumes.get(disk);
            fact.is_some_and(|fact| fact.is_coordinator)
        };
        let view = new.view.filter(|_| is_active(new));
        for disk in new.volumes.keys().filter(|disk| coordinates(new, disk)) {
            let same = |it: &&node::NodeSnapshot| {
                it.node != new.node && is_active(it) && it.view == view && it.applied == new.applied
            };
            let mut others = scene.shown(change).filter(same);
            if let Some(other) = others.find(|it| coordinates(it, disk)) {
                let one: NodeId = new.node;
                let other: NodeId = other.node;
                return Err(format!(
                    "nodes {one} and {other} both coordinate {}",
                    disk_name(disk)
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use base::VolumeState;
    use bottom::csvfs::VolumeFact;

    use super::super::testing::{Harness, active, node};
    use super::*;

    fn coordinates(by: u8) -> node::NodeSnapshot {
        let mut snapshot = active(by, 1, &[1, 2]);
        let fact = VolumeFact {
            state: VolumeState::Direct,
            is_coordinator: true,
        };
        snapshot.volumes.insert(DiskId(0), fact);
        snapshot
    }

    #[test]
    fn two_coordinators_of_one_view_are_found() {
        let mut harness = Harness::new(SharedVolume);
        harness.shows(coordinates(1));
        assert_eq!(harness.verdict(), Ok(()));
        harness.shows(coordinates(2));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_file_system_written_by_another_node_than_the_holder_is_found() {
        let mut harness = Harness::new(SharedVolume);
        let written = |by| Change::FileSystemWritten {
            disk: DiskId(0),
            node: node(by),
            holder: Some(node(1)),
        };
        harness.sees(&written(1));
        assert_eq!(harness.verdict(), Ok(()));
        harness.sees(&written(2));
        assert!(harness.verdict().is_err());
    }
}
