//! Commands that create groups and resources, either from a definition in lab file syntax, or
//! empty, to be configured afterwards.
//!
//! The names of empty groups and resources are not validated here, because the rules of lab files
//! allow fewer characters than a cluster does.

use std::collections::BTreeMap;

use admin_api::{ObjectRef, Value};
use base::ResourceId;
use lab_backend::backend::Backend;
use lab_file::model::{Group, Lab, Resource};
use lab_plan::Plan;
use middle::settings::NetworkRole;
use top::api::{AdminCommand, Object};
use top::rcm::model::{GroupSettings, ResourceSettings};
use top::rcm::{Dependencies, ResourceKind, ResourceParameters};
use top::restype::Runner;

use super::lookup;
use crate::unfit::Unfit;

pub(super) fn defined_group(plan: &Plan, lab: &Lab, group: &Group) -> Result<AdminCommand, Unfit> {
    let planned = plan.later_group(lab, group);
    let (settings, resources) = planned.map_err(|why| Unfit::Unplanned(why.to_string()))?;
    let settings = Box::new(settings);
    Ok(AdminCommand::CreateGroup {
        settings,
        resources,
    })
}

pub(super) fn defined_resource(
    plan: &Plan,
    lab: &Lab,
    group: &str,
    it: &Resource,
) -> Result<AdminCommand, Unfit> {
    let planned = plan.later_resource(lab, group, it);
    let settings = Box::new(planned.map_err(|why| Unfit::Unplanned(why.to_string()))?);
    Ok(AdminCommand::CreateResource { settings })
}

/// Installs a service on the machines of a simulated lab, if a private property names the first
/// service of a new Generic Service. As in a lab file, a service that some machine declares is
/// only there.
pub(super) fn install_service(
    world: &mut dyn Backend,
    target: &ObjectRef,
    property: &str,
    value: &Value,
) {
    let Ok(Object::Resource { resource }) = lookup::target(&world.plan, target) else {
        return;
    };
    let plan = &world.plan;
    let service = value.to_string();
    let is_first = plan.model.resources.get(&resource).is_some_and(|it| {
        matches!(it.parameters.runner(), Runner::Service { name, .. }
                if name.eq_ignore_ascii_case(property))
            && it.parameters.service().is_none_or(str::is_empty)
    });
    let is_declared = plan.machines().any(|it| it.services.contains_key(&service));
    if world.info.is_simulated && is_first && !is_declared && !service.is_empty() {
        for member in &mut world.state_mut().plan.members {
            std::sync::Arc::make_mut(&mut member.machine.modelled_services).insert(service.clone());
        }
    }
}

pub(super) fn empty_group(plan: &Plan, name: &str) -> AdminCommand {
    AdminCommand::CreateGroup {
        settings: Box::new(GroupSettings::new(name, &plan.defaults)),
        resources: BTreeMap::new(),
    }
}

/// Returns the command that creates an unconfigured resource of the built-in or registered type
/// `label`. An IP address gets the first client network. A network name is made to depend on
/// the addresses of its group, because it requires an address. A disk resource needs `disk`,
/// which has to be free.
pub(super) fn bare_resource(
    plan: &Plan,
    group: &str,
    name: &str,
    label: &str,
    disk: Option<&str>,
) -> Result<AdminCommand, Unfit> {
    let in_group = lookup::group(plan, group)?;
    let known = plan.model.type_named(label);
    let known = known.ok_or_else(|| Unfit::Unknown(format!("resource type `{label}`")))?;
    let mut settings = ResourceSettings::bare(name, in_group, known, &plan.defaults);
    match &mut settings.parameters {
        ResourceParameters::PhysicalDisk { disk: of, .. } => {
            let why = "which disk? a disk is added from those that are free";
            *of = lookup::disk_named(plan, disk.ok_or_else(|| Unfit::Unplanned(why.to_owned()))?)?;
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
        ResourceParameters::Hosted(hosted) => {
            if let Runner::Machine { id } = hosted.runner() {
                let guid = crate::description::guid(&[&plan.lab, "machine", name]);
                *hosted = hosted.clone().with(id, &guid);
            }
        }
        _ => {}
    }
    let settings = Box::new(settings);
    Ok(AdminCommand::CreateResource { settings })
}
