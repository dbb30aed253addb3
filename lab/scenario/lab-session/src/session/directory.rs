//! Converts the lab file's faults of Active Directory and DNS to those of the backend, resolving
//! names to ids.

use base::ResourceId;
use lab_environment::names::DirectoryFault;
use lab_file::model;
use top::rcm::ResourceParameters;

use super::{Session, Unfit};

impl Session {
    pub(super) fn directory(&self, fault: &model::DirectoryFault) -> Result<DirectoryFault, Unfit> {
        Ok(match fault {
            model::DirectoryFault::Dns(fault) => DirectoryFault::Dns(*fault),
            model::DirectoryFault::DnsSlow(by) => DirectoryFault::DnsSlow(*by),
            model::DirectoryFault::ControllerDown => DirectoryFault::ControllerDown,
            model::DirectoryFault::Skew(by) => DirectoryFault::Skew(*by),
            model::DirectoryFault::Quota(count) => DirectoryFault::Quota(*count),
            model::DirectoryFault::Account { name, fault } => {
                DirectoryFault::Account(self.network_name(name)?, *fault)
            }
            model::DirectoryFault::NetbiosDown => DirectoryFault::WinsDown,
            model::DirectoryFault::NetbiosTaken { name } => {
                DirectoryFault::NameTaken(self.network_name(name)?)
            }
        })
    }

    /// Returns the Network Name resource that has this name.
    fn network_name(&self, name: &str) -> Result<ResourceId, Unfit> {
        let is_it = |parameters: &ResourceParameters| match parameters {
            ResourceParameters::NetworkName { name: own, .. } => own.eq_ignore_ascii_case(name),
            _ => false,
        };
        let mut resources = self.world.plan.model.resources.iter();
        let found = resources.find(|(_, settings)| is_it(&settings.parameters));
        let unknown = || Unfit::Unknown(format!("network name `{name}`"));
        found.map(|(id, _)| *id).ok_or_else(unknown)
    }
}
