//! Looks up the names of objects in the cluster database, for the texts of events.

use base::{DiskId, GroupId, NetworkId, NodeId, ResourceId};

use super::Naming;

/// A [`Naming`] that reads the cluster database.
pub(super) struct FromDatabase<'a>(pub(super) &'a middle::Facts);

impl Naming for FromDatabase<'_> {
    fn node(&self, id: NodeId) -> String {
        self.0.settings.node_name(id)
    }

    fn network(&self, id: NetworkId) -> String {
        let known = self.0.settings.networks.get(&id);
        known.map_or_else(|| id.to_string(), |known| known.name.clone())
    }

    fn disk(&self, id: DiskId) -> String {
        format!("disk {id}")
    }

    fn group(&self, id: GroupId) -> String {
        self.named(&format!("Groups\\{id}"), &id)
    }

    fn resource(&self, id: ResourceId) -> String {
        let key = format!("Resources\\{id}");
        let name = self.named(&key, &id);
        let group = self.0.hive.dword(&key, "Group");
        match group.and_then(|it| u16::try_from(it).ok()) {
            Some(group) => format!("{}/{name}", self.group(GroupId(group))),
            None => name,
        }
    }
}

impl FromDatabase<'_> {
    fn named(&self, key: &str, id: &dyn ToString) -> String {
        let name = self.0.hive.text(key, "Name");
        name.map_or_else(|| id.to_string(), str::to_owned)
    }
}
