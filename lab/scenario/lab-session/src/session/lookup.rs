//! Resolves the names in a step to the ids of the lab's plan. The plan follows the cluster, so it
//! also has the objects that earlier steps have created. An unknown name is [`Unfit::Unknown`].

use std::fmt::Display;

use admin_api::{Kind, ObjectRef};
use base::{DiskId, GroupId, NodeId, ResourceId};
use lab_backend::backend::Backend;
use lab_environment::products::ReplicatedDisk;
use lab_file::model::LunRef;
use lab_plan::Plan;
use top::api::Object;
use top::rcm::ResourceParameters;

use crate::unfit::Unfit;

/// An object that has properties, identified by its names in the lab file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Of {
    /// The cluster.
    Cluster,
    /// A node.
    Node(String),
    /// A group.
    Group(String),
    /// A resource, by group and name.
    Resource(String, String),
    /// A resource type, by Windows Server's name for it.
    Type(String),
    /// A network.
    Network(String),
    /// The interface of a node on a network.
    Interface(String, String),
}

pub(super) fn node(plan: &Plan, name: &str) -> Result<NodeId, Unfit> {
    found(plan.names.node(name), "node", &name)
}

pub(super) fn group(plan: &Plan, name: &str) -> Result<GroupId, Unfit> {
    found(plan.names.group(name), "group", &name)
}

/// Resolves `ARRAY/LUN` to a disk.
pub(super) fn disk_named(plan: &Plan, name: &str) -> Result<DiskId, Unfit> {
    let mut disks = plan.disks.iter().map(|it| it.id);
    found(
        disks.find(|it| plan.names.of_disk(*it) == name),
        "disk",
        &name,
    )
}

/// Resolves `GROUP/RESOURCE`, or a name that only one group has, to a resource.
pub(super) fn resource_at(plan: &Plan, path: &str) -> Result<ResourceId, Unfit> {
    let (group, name) = split(plan, path)?;
    resource(plan, &group, &name)
}

/// Returns the group and name of a resource that is given as `GROUP/RESOURCE`, or by a name
/// that only one group has.
pub(super) fn split(plan: &Plan, path: &str) -> Result<(String, String), Unfit> {
    if let Some((group, name)) = path.split_once('/') {
        return Ok((group.to_owned(), name.to_owned()));
    }
    let mut groups = known(plan);
    groups.retain(|(_, resources)| resources.iter().any(|it| it == path));
    match groups.as_slice() {
        [(group, _)] => Ok((group.clone(), path.to_owned())),
        [] => Err(Unfit::Unknown(format!(
            "resource `{path}`; write GROUP/RESOURCE"
        ))),
        _ => Err(Unfit::Unplanned(format!(
            "several groups have a resource `{path}`; write GROUP/RESOURCE"
        ))),
    }
}

pub(super) fn target(plan: &Plan, ObjectRef { kind, name }: &ObjectRef) -> Result<Object, Unfit> {
    let missing = || Unfit::Unplanned(format!("which {}?", kind.label()));
    let named = || name.clone().ok_or_else(missing);
    let of = match kind {
        Kind::Cluster => Of::Cluster,
        Kind::Node => Of::Node(named()?),
        Kind::Group => Of::Group(named()?),
        Kind::Type => Of::Type(named()?),
        Kind::Network => Of::Network(named()?),
        Kind::Resource => split(plan, &named()?).map(|(group, it)| Of::Resource(group, it))?,
        Kind::Interface => interface(&named()?)?,
    };
    found(
        object(plan, &of).ok(),
        kind.label(),
        &name.as_deref().unwrap_or_default(),
    )
}

fn interface(name: &str) -> Result<Of, Unfit> {
    let parts = name.split_once('/');
    let parts = parts.ok_or_else(|| Unfit::Unplanned(format!("`{name}` is not NODE/NETWORK")));
    parts.map(|(node, network)| Of::Interface(node.to_owned(), network.to_owned()))
}

/// Resolves names to the object that requests refer to.
pub(super) fn object(plan: &Plan, of: &Of) -> Result<Object, Unfit> {
    let names = &plan.names;
    // The cluster may have renamed a network of the lab.
    let network_named = |name: &String| {
        let mut present = plan.settings.networks.iter();
        let present = present.find(|(_, network)| network.name == *name);
        present.map(|(id, _)| *id).or_else(|| names.network(name))
    };
    let found = match of {
        Of::Cluster => Some(Object::Cluster),
        Of::Node(node) => names.node(node).map(|node| Object::Node { node }),
        Of::Group(group) => names.group(group).map(|group| Object::Group { group }),
        Of::Resource(group, name) => {
            let resource = names.resource(group, name);
            resource.map(|resource| Object::Resource { resource })
        }
        Of::Type(label) => Some(Object::Type {
            label: label.clone(),
        }),
        Of::Network(network) => {
            let network = network_named(network);
            network.map(|network| Object::Network { network })
        }
        Of::Interface(node, network) => {
            let both = names.node(node).zip(network_named(network));
            both.map(|(node, network)| Object::Interface { node, network })
        }
    };
    found.ok_or_else(|| Unfit::Unknown("object of that name".to_owned()))
}

pub(crate) fn array(plan: &Plan, name: &str) -> Result<usize, Unfit> {
    let mut arrays = plan.arrays.iter();
    found(arrays.position(|it| it.name == name), "array", &name)
}

pub(crate) fn disk(plan: &Plan, lun: &LunRef) -> Result<DiskId, Unfit> {
    found(plan.names.disk(lun), "logical unit", lun)
}

pub(crate) fn resource(plan: &Plan, group: &str, resource: &str) -> Result<ResourceId, Unfit> {
    let found = plan.names.resource(group, resource);
    found.ok_or_else(|| Unfit::Unknown(format!("resource `{group}/{resource}`")))
}

/// Returns the availability group resource of a group.
pub(super) fn availability_group(plan: &Plan, name: &str) -> Result<ResourceId, Unfit> {
    let mut resources = plan.model.of_group(group(plan, name)?);
    let replicated = resources.find(|(_, it)| it.kind().is_replicated());
    found(
        replicated.map(|(id, _)| id),
        "availability group in group",
        &name,
    )
}

pub(super) fn network_name(plan: &Plan, name: &str) -> Result<ResourceId, Unfit> {
    let is_it = |parameters: &ResourceParameters| match parameters {
        ResourceParameters::NetworkName { name: own, .. } => own.eq_ignore_ascii_case(name),
        _ => false,
    };
    let mut resources = plan.model.resources.iter();
    let named = resources.find(|(_, settings)| is_it(&settings.parameters));
    found(named.map(|(id, _)| *id), "network name", &name)
}

/// Returns the names of the cluster's current groups, each with those of its resources.
pub(super) fn known(plan: &Plan) -> Vec<(String, Vec<String>)> {
    let model = &plan.model;
    let groups = model.groups.iter().map(|(id, group)| {
        let resources = model.of_group(*id).map(|(_, it)| it.name.clone());
        (group.name.clone(), resources.collect())
    });
    groups.collect()
}

/// Returns the model of a replicated disk, with the disk's id.
pub(crate) fn replicated_disk<'w>(
    world: &'w dyn Backend,
    lun: &LunRef,
) -> Result<(DiskId, &'w ReplicatedDisk), Unfit> {
    let id = disk(&world.plan, lun)?;
    let disk = world.outside.products().replicated_disk(id);
    Ok((id, found(disk, "replicated disk", lun)?))
}

fn found<T>(object: Option<T>, kind: &str, name: &dyn Display) -> Result<T, Unfit> {
    object.ok_or_else(|| Unfit::Unknown(format!("{kind} `{name}`")))
}
