//! What administrators of the product do by names alone: groups and resources that are made empty
//! and filled afterwards, deleted, tied together and put elsewhere.
//!
//! Names are taken as they are; lab files allow fewer letters in theirs.

use std::collections::BTreeMap;

use base::ResourceId;
use middle::settings::NetworkRole;
use top::api::AdminCommand;
use top::rcm::model::{GroupSettings, ResourceSettings};
use top::rcm::{Dependencies, ResourceKind, ResourceParameters};

use super::{Session, Unfit};
use crate::stage::Stage;

impl<W: Stage> Session<W> {
    /// The request of that name, with its words by key; nothing where there is none of that name.
    ///
    /// # Errors
    /// It names something that is not there, or a word is missing.
    pub fn by_names(
        &self,
        action: &str,
        word: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<AdminCommand>, Unfit> {
        let needed = |key: &str| word(key).ok_or_else(|| Unfit::Unplanned(format!("which {key}?")));
        let group = |key: &str| self.group(&needed(key)?);
        let resource = || self.of_group(&needed("resource")?);
        let node = || {
            let name = needed("node")?;
            let known = self.world.plan().names.node(&name);
            known.ok_or_else(|| Unfit::Unknown(format!("node `{name}`")))
        };
        Ok(Some(match action {
            "create-group" => AdminCommand::CreateGroup {
                settings: Box::new(GroupSettings::new(
                    needed("group")?,
                    &self.world.plan().defaults,
                )),
                resources: BTreeMap::new(),
            },
            "create-resource" => {
                let (name, label) = (needed("name")?, needed("type")?);
                self.bare_resource(&needed("group")?, &name, &label, word("disk"))?
            }
            "delete-group" => AdminCommand::DeleteGroup {
                group: group("group")?,
                with_resources: word("with-resources").is_some_and(|it| it == "1"),
            },
            "delete-resource" => AdminCommand::DeleteResource {
                resource: resource()?,
            },
            "change-group" => AdminCommand::ChangeResourceGroup {
                resource: resource()?,
                group: group("to-group")?,
            },
            "own" => AdminCommand::AddPossibleOwner {
                resource: resource()?,
                node: node()?,
            },
            "disown" => AdminCommand::RemovePossibleOwner {
                resource: resource()?,
                node: node()?,
            },
            _ => return Ok(None),
        }))
    }

    /// A resource as `group/resource`.
    fn of_group(&self, name: &str) -> Result<ResourceId, Unfit> {
        let parts = name.split_once('/');
        let (group, resource) = parts.ok_or_else(|| {
            let why = format!("`{name}` is not GROUP/RESOURCE");
            Unfit::Unplanned(why)
        })?;
        self.resource(group, resource)
    }

    /// A resource of a type, by the product's name of it. An address is on the first network that
    /// clients use; a network name depends on the addresses of its group at once, because it cannot
    /// be without one; a disk has to be one that is free.
    fn bare_resource(
        &self,
        group: &str,
        name: &str,
        label: &str,
        disk: Option<String>,
    ) -> Result<AdminCommand, Unfit> {
        let plan = self.world.plan();
        let in_group = self.group(group)?;
        let kind = ResourceKind::from_label(label);
        let kind = kind.ok_or_else(|| Unfit::Unknown(format!("resource type `{label}`")))?;
        let mut settings = ResourceSettings::bare(name, in_group, kind, &plan.defaults);
        match &mut settings.parameters {
            ResourceParameters::PhysicalDisk { disk: of, .. } => {
                let why = "which disk? a disk is added from those that are free";
                let wanted = disk.ok_or_else(|| Unfit::Unplanned(why.to_owned()))?;
                let mut disks = plan.disks.iter();
                let known = disks.find(|it| plan.names.of_disk(it.id) == wanted);
                let known = known.ok_or_else(|| Unfit::Unknown(format!("disk `{wanted}`")))?;
                *of = known.id;
            }
            ResourceParameters::IpAddress { network, .. } => {
                let mut networks = plan.settings.networks.iter();
                let public = networks.find(|(_, it)| it.role == NetworkRole::ClusterAndClient);
                if let Some((id, _)) = public {
                    *network = *id;
                }
            }
            ResourceParameters::NetworkName { name: label, .. } => {
                name.clone_into(label);
                let of_group = plan.model.of_group(in_group);
                let addresses = of_group.filter(|(_, it)| {
                    matches!(
                        it.kind(),
                        ResourceKind::IpAddress | ResourceKind::Ipv6Address
                    )
                });
                let addresses: Vec<ResourceId> = addresses.map(|(id, _)| id).collect();
                let any = (!addresses.is_empty()).then_some(addresses);
                settings.dependencies = Dependencies(any.into_iter().collect());
            }
            ResourceParameters::DistributedNetworkName { name: label } => name.clone_into(label),
            ResourceParameters::VirtualMachine { machine } => {
                *machine = crate::description::guid(&[&plan.lab, "machine", name]);
            }
            _ => {}
        }
        let settings = Box::new(settings);
        Ok(AdminCommand::CreateResource { settings })
    }
}
