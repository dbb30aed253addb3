//! The disks in a snapshot, with their resources, their reservation holders, and each node's access
//! to shared volumes.

use std::collections::BTreeMap;

use admin_api::VolumeState;
use admin_api::snapshot::{DiskInfo, EndpointInfo, VolumeAccess, server_of};
use base::DiskId;
use lab_backend::backend::Backend;
use lab_environment::volumes::is_shared;
use lab_file::model::{Endpoint, EndpointHost, EndpointKind, Lab};
use lab_plan::Plan;
use middle::settings::Witness;
use top::api::{Described, Object};
use top::rcm::ResourceParameters;

use super::objects::disk_guid;

/// Returns the folder of a Cluster Shared Volume; `None` for any other disk.
///
/// As in Windows, volumes are numbered in the order in which they were added. A folder has the name
/// of its resource only if that is such a number, or if the lab file mounts the volume.
#[must_use]
pub fn volume_path(plan: &Plan, disk: DiskId) -> Option<String> {
    let volumes = plan
        .model
        .resources
        .values()
        .filter_map(|it| match it.parameters {
            ResourceParameters::PhysicalDisk {
                disk, shared: true, ..
            } => Some((it.group, disk, it.name.as_str())),
            _ => None,
        });
    let mut volumes = Vec::from_iter(volumes);
    volumes.sort_by_key(|(group, ..)| *group);
    let is_mounted = |disk| {
        plan.disks
            .iter()
            .any(|it| it.id == disk && it.mount.is_some())
    };
    let is_number = |name: &str| {
        name.strip_prefix("Volume")
            .is_some_and(|it| it.parse::<u16>().is_ok())
    };
    let (named, numbered): (Vec<_>, Vec<_>) = volumes
        .into_iter()
        .partition(|&(_, disk, name)| is_number(name) || is_mounted(disk));
    let free = (1..).map(|it| format!("Volume{it}"));
    let mut free = free.filter(|name| named.iter().all(|(.., taken)| taken != name));
    let name = match named.iter().find(|(_, of, _)| *of == disk) {
        Some(&(.., name)) => name.to_owned(),
        None => free.nth(numbered.iter().position(|(_, of, _)| *of == disk)?)?,
    };
    Some(format!("{}\\{name}", base::property::SHARED_VOLUMES_ROOT))
}

pub(super) fn disks(world: &dyn Backend, objects: &[&Described]) -> Vec<DiskInfo> {
    let plan = &world.plan;
    let disk = |disk: &lab_plan::Disk| {
        let name = plan.names.of_disk(disk.id);
        let user = user(world, objects, disk.id);
        let bytes = disk.blocks * u64::from(disk.block_bytes);
        DiskInfo {
            name,
            id: disk_guid(plan, disk.id),
            number: disk.id.0,
            array: plan.names.of_array(disk.array),
            lun: disk.lun,
            size: bytes,
            block_size: disk.block_bytes,
            resource: user.map(|it| it.entry.name.clone()),
            holder: world.holder(disk.id).map(|node| plan.names.of_node(node)),
            path: user.and_then(|_| volume_path(plan, disk.id)),
            volume: volumes(world, disk.id).filter(|_| is_shared(plan, disk.id)),
        }
    };
    plan.disks.iter().map(disk).collect()
}

/// Describes the file shares and cloud accounts that can be witnesses; shares have a UNC path.
pub(super) fn endpoints(lab: &Lab, plan: &Plan) -> Vec<EndpointInfo> {
    let has_endpoint = matches!(plan.settings.witness, Witness::Share | Witness::Cloud);
    let in_use = plan.witness_share().filter(|_| has_endpoint);
    let endpoint = |endpoint: &Endpoint| EndpointInfo {
        name: endpoint.name.clone(),
        path: share_path(endpoint),
        cloud: endpoint.kind == EndpointKind::CloudBlob,
        witness: in_use.is_some_and(|it| it.endpoint == endpoint.name),
    };
    lab.endpoints.iter().map(endpoint).collect()
}

/// Returns the UNC path of an endpoint that is a share.
pub(crate) fn share_path(endpoint: &Endpoint) -> Option<String> {
    let host = match &endpoint.host {
        EndpointHost::Node(node) => Some(node.as_str()),
        EndpointHost::Address { .. } | EndpointHost::Internet => None,
    };
    match &endpoint.kind {
        EndpointKind::SmbShare { path } => Some(unc(&endpoint.name, host, path)),
        EndpointKind::CloudBlob => None,
    }
}

/// Returns the UNC path of a share. An endpoint that an administrator has added is named by its
/// path. Any other gives its name to its server, unless that is a `machine` of the lab.
pub(super) fn unc(endpoint: &str, machine: Option<&str>, path: &str) -> String {
    let host = server_of(endpoint).or(machine).unwrap_or(endpoint);
    format!("\\\\{host}\\{}", path.trim_matches(['\\', '/']))
}

/// Returns the Physical Disk resource of a disk.
fn user<'d>(
    world: &dyn Backend,
    objects: &[&'d Described],
    wanted: DiskId,
) -> Option<&'d Described> {
    let resources = &world.plan.model.resources;
    let stands_for = |it: &&&'d Described| {
        let Object::Resource { resource } = it.entry.object else {
            return false;
        };
        let parameters = resources.get(&resource).map(|it| &it.parameters);
        matches!(parameters, Some(ResourceParameters::PhysicalDisk { disk, .. }) if *disk == wanted)
    };
    objects.iter().find(stands_for).copied()
}

/// Returns the state of a cluster shared volume on each running node; `None` for other disks.
fn volumes(world: &dyn Backend, disk: DiskId) -> Option<BTreeMap<String, VolumeAccess>> {
    let mut nodes = BTreeMap::new();
    for node in world.live().iter() {
        let known = world.snapshot(node).and_then(|it| it.volumes.get(&disk));
        if let Some(known) = known {
            let state = VolumeAccess {
                state: VolumeState::from_label(known.state.label()),
                coordinator: known.is_coordinator,
            };
            nodes.insert(world.plan.names.of_node(node), state);
        }
    }
    (!nodes.is_empty()).then_some(nodes)
}
