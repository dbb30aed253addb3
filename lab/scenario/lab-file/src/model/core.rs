//! The groups and resources that every cluster has without declaring them: the core group and
//! Available Storage, under their Windows names.

use super::{
    Checkpoints, ColdStart, CommonProperties, Failback, Group, Lab, LunRef, Owners, Priority,
    Resource, ResourceKind, Witness,
};
use crate::position::Position;

/// The core group.
pub const CORE_GROUP: &str = "Cluster Group";
/// The group that holds unused disks.
pub const AVAILABLE_STORAGE: &str = "Available Storage";
/// The resource with the name of the cluster.
pub const CLUSTER_NAME: &str = "Cluster Name";

/// Returns the resource name of the cluster address with this index.
#[must_use]
pub fn cluster_address(place: usize) -> String {
    match place {
        0 => "Cluster IP Address".to_owned(),
        _ => format!("Cluster IP Address {}", place + 1),
    }
}

/// Returns the default resource name of a disk, from its index among all disks of the lab.
#[must_use]
pub fn cluster_disk(place: usize) -> String {
    format!("Cluster Disk {}", place + 1)
}

impl Lab {
    /// Returns the name of the witness resource, if there is a witness.
    #[must_use]
    pub fn witness_resource(&self) -> Option<String> {
        match &self.cluster.witness {
            Witness::None => None,
            Witness::Disk(disk) => self.disks().position(|it| it == *disk).map(cluster_disk),
            Witness::Share(_) => Some("File Share Witness".to_owned()),
            Witness::Cloud(_) => Some("Cloud Witness".to_owned()),
        }
    }

    /// Builds the Available Storage group from the disks that no group or witness uses. The disks
    /// in `added` are left out, because a step of the scenario adds them later.
    pub(crate) fn available_storage(&self, added: &[String]) -> Group {
        let groups = self.cluster.groups.iter();
        let used: Vec<&LunRef> = groups
            .flat_map(|group| &group.resources)
            .filter_map(|resource| resource.kind.lun())
            .collect();
        let is_free = |lun: &LunRef| {
            let is_witness = self.cluster.witness == Witness::Disk(lun.clone());
            !used.contains(&lun) && !is_witness && !added.contains(&lun.to_string())
        };
        let disks = self.disks().enumerate().filter(|(_, lun)| is_free(lun));
        let disks = disks.map(|(place, lun)| Resource {
            name: cluster_disk(place),
            position: Position::default(),
            kind: ResourceKind::PhysicalDisk { lun },
            depends: Vec::new(),
            properties: Vec::new(),
            mount: None,
            memory_bytes: None,
            common_properties: CommonProperties::default(),
            checkpoints: Checkpoints::default(),
        });
        Group {
            name: AVAILABLE_STORAGE.to_owned(),
            position: Position::default(),
            start: true,
            priority: Priority::Medium,
            owners: Owners::default(),
            anti_affinity: Vec::new(),
            after: Vec::new(),
            cold_start: ColdStart::default(),
            locked: false,
            ports: Vec::new(),
            properties: CommonProperties::default(),
            failback: Failback::Never,
            resources: disks.collect(),
        }
    }

    /// Returns the names of the core group's resources.
    #[must_use]
    pub fn core_resources(&self) -> Vec<String> {
        let addresses = self.cluster.addresses.len();
        let mut names: Vec<String> = (0..addresses).map(cluster_address).collect();
        if addresses > 0 {
            names.push(CLUSTER_NAME.to_owned());
        }
        names.extend(self.witness_resource());
        names
    }
}
