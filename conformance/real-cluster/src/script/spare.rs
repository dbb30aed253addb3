//! Builds and damages the role with which conformance cases test Windows' own resource types. Its
//! address, name and disk are *spares*, which the user names in the cluster's description.

use conformance::{Observation, Refusal};
use lab_file::model::{Lab, Resource, ResourceKind, Selector};

use super::{Operations, Script};
use crate::operation::{Own, RemoteOperation};
use crate::spare::{ROLE, SpareCommand};
use crate::unfit;

impl Script {
    /// Returns the address, the name and the disk.
    fn spares(&self) -> [Result<String, Refusal>; 3] {
        let spare = self.survey.file.spare.clone();
        [
            ("address", spare.address.map(|it| it.to_string())),
            ("name", spare.name),
            ("disk", spare.disk),
        ]
        .map(|(key, it)| {
            it.ok_or_else(|| unfit(format!("it needs `{key}` in `spare` of the subject file")))
        })
    }

    fn on_each_node(&self, command: &SpareCommand) -> Vec<RemoteOperation> {
        self.survey
            .members
            .iter()
            .map(|it| RemoteOperation::Spare(Some(it.clone()), command.clone()))
            .collect()
    }

    /// Returns the operations that create a resource of the role, with its dependencies.
    pub(super) fn add_spare(&self, resource: &Resource) -> Operations {
        let [address, name, disk] = self.spares();
        let mut operations = Vec::new();
        let command = match resource.kind {
            ResourceKind::IpAddress { .. } => SpareCommand::AddAddress(address?),
            ResourceKind::NetworkName { .. } => SpareCommand::AddName {
                name: name?,
                address: address?,
            },
            ResourceKind::PhysicalDisk { .. } => {
                let disk = disk?;
                operations = self.on_each_node(&SpareCommand::AssertDiskEmpty(disk.clone()));
                SpareCommand::TakeDisk(disk)
            }
            ResourceKind::FileShare { .. } => SpareCommand::AddServer(disk?),
            _ => return Err(unfit("it needs a resource for which nothing is spare")),
        };
        operations.push(RemoteOperation::Spare(None, command));
        Ok(operations)
    }

    /// Returns the operations that create the lab's share, once its role has been started.
    pub(super) fn add_share(&self, lab: &Lab) -> Operations {
        let [_, name, disk] = self.spares();
        Ok(match lab.group(ROLE).and_then(|it| it.resource("share")) {
            Some(_) => self.on_each_node(&SpareCommand::AddShare {
                name: name?,
                disk: disk?,
            }),
            None => Vec::new(),
        })
    }

    /// Damages a resource from outside, or asks the cluster to fail it where nothing is harmless.
    pub(super) fn damage_spare(&self, resource: &str, seen: &Observation) -> Operations {
        let [address, name, disk] = self.spares();
        let command = match resource {
            "ip" => SpareCommand::RemoveAddress(address?),
            "share" => SpareCommand::RemoveShare(name?),
            "disk" => SpareCommand::FailDisk(disk?),
            _ => return Ok(vec![RemoteOperation::Fail(Own::resource(ROLE, resource))]),
        };
        let owner = self
            .picked(&Selector::OwnerOf(ROLE.to_owned()), seen)?
            .pop();
        Ok(vec![RemoteOperation::Spare(owner, command)])
    }
}
