//! Recognises the groups that Windows keeps for itself, which a failover test does not move.

use std::collections::BTreeSet;

use admin_api::snapshot::ResourceInfo;
use admin_api::{GroupState, Snapshot, Value};
use base::restype::Runner;

use super::{Model, kind_of};

/// The resource types of the cluster's own services.
pub(super) const TYPES: [&str; 8] = [
    "ClusterAwareUpdatingResource",
    "Health Service",
    "SDDC Management",
    "Storage QoS Policy Manager",
    "Storage Replica",
    "Task Scheduler",
    "User Manager",
    "Virtual Machine Cluster WMI",
];

impl Model {
    /// Returns the names of the groups that serve Windows or Azure Local, and no client.
    pub(crate) fn system_groups(&self) -> BTreeSet<&str> {
        // Only the listed cluster still has the real types and all properties.
        let mut of_windows = BTreeSet::new();
        let mut of_user = BTreeSet::new();
        for it in &self.listed.resources {
            if TYPES.contains(&it.resource_type.as_str()) {
                of_windows.insert(&it.group);
            } else if it.shared_volume || !is_base(it) {
                of_user.insert(&it.group);
            }
        }
        let groups = self.listed.groups.iter().filter(|it| {
            it.properties.get("IsCoreGroup") == Some(&Value::Number(1))
                || is_of_azure_local(self.real_name(&it.name))
                || (of_windows.contains(&it.name) && !of_user.contains(&it.name))
        });
        groups.map(|it| it.name.as_str()).collect()
    }

    /// Removes the groups that Get-ClusterGroup hides, and returns their real names. Nothing can
    /// move or observe them on the real cluster.
    pub(crate) fn remove_hidden_groups(&mut self) -> Vec<String> {
        let names = self.snapshot.groups.iter().filter(|it| !it.core);
        let (removed, real): (Vec<String>, _) = names
            .map(|it| (it.name.clone(), self.real_name(&it.name).to_owned()))
            .filter(|(_, real)| self.hidden.contains(real))
            .unzip();
        let snapshot = &mut self.snapshot;
        snapshot.groups.retain(|it| !removed.contains(&it.name));
        snapshot.resources.retain(|it| !removed.contains(&it.group));
        real
    }
}

/// Returns the groups that have no row of their own. A shared volume has a row in another listing,
/// and a group with SQL Server or a virtual machine is missing only from a truncated one.
pub(super) fn hidden_groups(listed: &Snapshot) -> BTreeSet<String> {
    let unlisted = listed.groups.iter();
    let unlisted = unlisted.filter(|it| it.state == GroupState::Unknown);
    let mut names: BTreeSet<String> = unlisted.map(|it| it.name.clone()).collect();
    for it in &listed.resources {
        let runner = kind_of(it).runner();
        if it.shared_volume || matches!(runner, Runner::SqlServer { .. } | Runner::Machine { .. }) {
            names.remove(&it.group);
        }
    }
    names
}

/// Returns whether a resource is a disk, a name or an address, which any group may have.
fn is_base(resource: &ResourceInfo) -> bool {
    matches!(kind_of(resource).runner(), Runner::Disk | Runner::Network)
}

/// Returns whether a group is an agent of Azure Local. These are generic services, so only their
/// names tell; the cloud agent's is `ca-` with a GUID.
fn is_of_azure_local(name: &str) -> bool {
    let is_guid =
        |it: &str| it.len() == 36 && it.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
    name == "Cloud Management"
        || (name.starts_with("Azure Stack HCI ") && name.ends_with(" Cluster Group"))
        || name.strip_prefix("ca-").is_some_and(is_guid)
}
