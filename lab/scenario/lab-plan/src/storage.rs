//! Resolves the arrays, disks and witness shares of a lab file into the form that backends build.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use base::restype::Hosted;
use base::{DiskId, NetworkId, NodeSet};
use lab_file::model::{self, BlockSize, EndpointHost, EndpointKind, Lab, ReservationSupport};
use middle::database::Hive;

use crate::products::Pool;
use crate::stations::{STATIONS, STATIONS_MAX};
use crate::{Names, PlanError, cluster};

/// A storage array.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Array {
    /// Its name.
    pub name: String,
    /// The network of each of its portals. If there are none, each node has one path to the array
    /// that crosses no network.
    pub portals: Vec<NetworkId>,
    /// The address of each portal, in the same order.
    pub addresses: Vec<Ipv4Addr>,
    /// Whether it offers persistent reservations.
    pub reservations: bool,
    /// Whether initiators must log in with the lab's CHAP secret.
    pub chap: bool,
    /// The faults on which it loses the unflushed writes in its cache; absent: the backend's
    /// default.
    pub cache_loss: Option<model::CacheLoss>,
    /// The external iSCSI target that replaces the lab's own. The path of its CHAP secret is
    /// absolute if the lab was read from a file.
    pub external: Option<model::External>,
    /// How long nodes hold the I/O of its disks; absent: I/O fails at once.
    pub io_hold: Option<model::IoHold>,
}

/// A logical unit that every member sees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disk {
    /// Its id.
    pub id: DiskId,
    /// The index of its array.
    pub array: usize,
    /// Its logical unit number there.
    pub lun: u16,
    /// Its size in blocks.
    pub blocks: u64,
    /// The size of a block, in bytes.
    pub block_bytes: u32,
    /// Logical blocks per physical block, as a power of two.
    pub physical_exponent: u8,
    /// The settings with which the node that owns the disk mounts it, on the backends that run
    /// programs.
    pub mount: Option<Mount>,
}

/// The file system of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// The mount point on the node that owns the disk.
    pub path: String,
    /// The user that initially owns the root directory: the first `user` among the resources in the
    /// disk's group.
    pub user: Option<String>,
    /// The volume's name if it is a cluster shared volume, which every member mounts at `path`.
    pub volume: Option<String>,
}

impl Disk {
    /// Returns whether it is large enough for a disk witness of a release.
    #[must_use]
    pub fn can_be_witness(&self, release: base::Generation) -> bool {
        self.blocks * u64::from(self.block_bytes) >= model::witness_disk_min(release).0
    }
}

/// A file share or cloud account that can be the witness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WitnessShare {
    /// Name of the endpoint.
    pub endpoint: String,
    /// Name of the share on its host.
    pub path: String,
    /// The station number of its server: the server's index among everything that has a network
    /// adapter; see [`crate::Plan::adapters`].
    pub station: usize,
    /// The networks of that server, unless it is a machine of the lab file. A server that is
    /// reached `via` a router is attached to the router, and so to every network that the router
    /// joins.
    pub own_networks: Vec<NetworkId>,
    /// The latency added to each response.
    pub latency: Duration,
}

pub(crate) fn arrays(lab: &Lab, names: &Names) -> Result<Vec<Array>, PlanError> {
    let portal = |portal: &model::Portal| {
        names
            .network(&portal.network)
            .ok_or_else(|| PlanError::unknown("network", &portal.network))
    };
    let array = |array: &model::Array| {
        Ok(Array {
            name: array.name.clone(),
            portals: array.portals.iter().map(portal).collect::<Result<_, _>>()?,
            addresses: array.portals.iter().map(|it| it.address).collect(),
            reservations: array.reservations == ReservationSupport::Scsi3,
            chap: array.chap,
            io_hold: array.io_hold,
            cache_loss: array.cache_loss,
            external: array.external.clone().map(|it| located(it, lab)),
        })
    };
    lab.storage.iter().map(array).collect()
}

/// Records in the cluster database which disks are virtual or replicated asynchronously.
pub(crate) fn write_kinds(
    pools: &[Pool],
    replicated: &BTreeMap<DiskId, model::Replication<NodeSet>>,
    hive: &mut Hive,
) {
    for disk in pools.iter().flat_map(|pool| pool.disks.keys()) {
        top::api::disks::set_virtual(hive, *disk);
    }
    for (disk, replication) in replicated {
        if !replication.is_synchronous {
            top::api::disks::set_destination(hive, *disk, replication.destination);
        }
    }
}

fn located(mut external: model::External, lab: &Lab) -> model::External {
    if let Some((_, model::Secret::File(path))) = &mut external.chap
        && let Some(directory) = &lab.file_directory
    {
        *path = directory.join(&path);
    }
    external
}

pub(crate) fn disks(lab: &Lab, names: &Names) -> Vec<Disk> {
    let mut disks = Vec::new();
    let mut mounts = mounts(lab);
    for (array, shelf) in lab.storage.iter().enumerate() {
        for (place, unit) in (0_u16..).zip(&shelf.luns) {
            let numbers = shelf.external.as_ref().map(|it| &it.numbers);
            let lun = numbers.and_then(|it| it.get(usize::from(place)).copied());
            let lun = lun.unwrap_or(place);
            let reference = model::LunRef {
                array: shelf.name.clone(),
                lun: unit.name.clone(),
            };
            let block_bytes = unit.block.logical_bytes();
            if let Some(id) = names.disk(&reference) {
                disks.push(Disk {
                    id,
                    array,
                    lun,
                    blocks: (unit.size_bytes / u64::from(block_bytes)).max(1),
                    block_bytes,
                    physical_exponent: if unit.block == BlockSize::B512e { 3 } else { 0 },
                    mount: mounts.remove(&reference),
                });
            }
        }
    }
    disks
}

/// Returns how each disk is mounted, according to the first group that mounts it.
fn mounts(lab: &Lab) -> BTreeMap<&model::LunRef, Mount> {
    use model::ResourceKind::{ClusterSharedVolume, PhysicalDisk};
    let mut mounts = BTreeMap::new();
    for group in &lab.cluster.groups {
        for disk in &group.resources {
            if let PhysicalDisk { lun } | ClusterSharedVolume { lun, .. } = &disk.kind
                && let Some(path) = &disk.mount
            {
                let is_volume = matches!(disk.kind, ClusterSharedVolume { .. });
                mounts.entry(lun).or_insert_with(|| Mount {
                    volume: is_volume.then(|| disk.name.clone()),
                    path: path.clone(),
                    user: group.resources.iter().find_map(user),
                });
            }
        }
    }
    mounts
}

fn user(resource: &model::Resource) -> Option<String> {
    let model::ResourceKind::Hosted(hosted) = &resource.kind else {
        return None;
    };
    Some(hosted.value(Hosted::USER).to_owned()).filter(|it| !it.is_empty())
}

/// The container in which a cloud witness has its blob (reference section 4.1).
const CLOUD_CONTAINER: &str = "msft-cloud-witness";

/// Plans the endpoints that can be a witness. The initial witness comes first, because a new
/// cluster's database refers to endpoint 0.
pub(crate) fn witness_shares(lab: &Lab, names: &Names) -> Result<Vec<WitnessShare>, PlanError> {
    let first = match &lab.cluster.witness {
        model::Witness::Share(name) | model::Witness::Cloud(name) => {
            let endpoint = lab.endpoint(name);
            Some(endpoint.ok_or_else(|| PlanError::unknown("endpoint", name))?)
        }
        model::Witness::None | model::Witness::Disk(_) => None,
    };
    // A share on a member cannot be the witness.
    let is_outside = |it: &model::Endpoint| match &it.host {
        EndpointHost::Node(node) => names.node(node).is_none(),
        EndpointHost::Address { .. } | EndpointHost::Internet => true,
    };
    let others = lab.endpoints.iter();
    let others = others.filter(|it| Some(*it) != first && is_outside(it));
    let all = first.into_iter().chain(others).take(u8::MAX.into());
    let mut free = lab.nodes.len() + lab.storage.len();
    all.map(|it| witness_share(lab, names, it, &mut free))
        .collect()
}

impl crate::Plan {
    /// Adds an endpoint of `lab` to the possible witnesses while the lab runs, and returns it.
    ///
    /// # Errors
    /// It refers to an unknown name, or a limit is exceeded.
    pub fn add_witness_share(
        &mut self,
        lab: &Lab,
        endpoint: &model::Endpoint,
    ) -> Result<WitnessShare, PlanError> {
        let used = self.witness_shares.iter().map(|it| it.station + 1);
        let mut free = used.fold(self.array_station(self.arrays.len()), usize::max);
        let mut share = witness_share(lab, &self.names, endpoint, &mut free)?;
        PlanError::check_count(STATIONS, free, STATIONS_MAX)?;
        PlanError::check_count("endpoints", self.witness_shares.len() + 1, u8::MAX.into())?;
        // In a lab without a network for clients, the server has no other way to the members.
        if endpoint.host == EndpointHost::Internet && share.own_networks.is_empty() {
            share.own_networks.extend(self.settings.networks.keys());
        }
        self.witness_shares.push(share.clone());
        Ok(share)
    }
}

/// Plans one endpoint. `free` is the next unused station number.
fn witness_share(
    lab: &Lab,
    names: &Names,
    endpoint: &model::Endpoint,
    free: &mut usize,
) -> Result<WitnessShare, PlanError> {
    let path = match &endpoint.kind {
        EndpointKind::SmbShare { path } => path,
        EndpointKind::CloudBlob => CLOUD_CONTAINER,
    };
    let mut latency = endpoint.latency;
    let mut own_station = || std::mem::replace(free, *free + 1);
    let (station, own_networks) = match &endpoint.host {
        EndpointHost::Address { via: Some(via), .. } => {
            let router = lab.routers.iter().find(|it| it.name == *via);
            let router = router.ok_or_else(|| PlanError::unknown("router", via))?;
            // Both the request and its response cross the router.
            latency += router.link.delay.saturating_mul(2);
            let joins = router.joins.iter().filter_map(|it| names.network(it));
            (own_station(), joins.collect())
        }
        EndpointHost::Address { network, .. } => names
            .network(network)
            .map(|it| (own_station(), vec![it]))
            .ok_or_else(|| PlanError::unknown("network", network))?,
        EndpointHost::Internet => {
            let public = lab
                .networks
                .iter()
                .filter(|it| it.role == model::NetworkRole::ClusterAndClient);
            (
                own_station(),
                public.filter_map(|it| names.network(&it.name)).collect(),
            )
        }
        EndpointHost::Node(node) => {
            let place = cluster::outsider(lab, names, node)?;
            (names.nodes.len() + place, Vec::new())
        }
    };
    Ok(WitnessShare {
        endpoint: endpoint.name.clone(),
        path: path.to_owned(),
        latency,
        station,
        own_networks,
    })
}
