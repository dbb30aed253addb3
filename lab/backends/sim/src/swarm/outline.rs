//! Generates a random lab from a seed, for runs with random faults.

use base::{Feature, Generation, QuorumModel, Rng};
use lab_file::model::Lab;

use crate::shape::{Additions, Shape};

/// Random streams, one for each part of a lab.
mod stream {
    pub(super) const SHAPE: u64 = 0x400;
    pub(super) const VOLUME: u64 = 0x402;
    pub(super) const DOMAIN: u64 = 0x403;
    pub(super) const RELEASE: u64 = 0x404;
    pub(super) const SPARES: u64 = 0x420;
    pub(super) const PRODUCTS: u64 = 0x440;
}

const DOMAIN: &str = "directory: { ad: { domain: corp.example } }";
const WAIT: &str = "regroup: { wait-for-lost-owner: true }";

/// Generates the lab of a seed. With an odd seed, a failover waits until the role's lost owner has
/// certainly stopped.
pub(super) fn lab(seed: u64) -> Lab {
    let one_in = |count, stream| Rng::new(seed, stream).below(count) == 0;
    let mut shape = another_release(seed, draw_shape(&mut Rng::new(seed, stream::SHAPE)));
    let has_volumes = shape.generation.has(Feature::SharedVolumes);
    shape.shared_volumes = u8::from(has_volumes && one_in(4, stream::VOLUME));
    let mut more = match one_in(3, stream::SPARES) {
        true => spares(&shape),
        false => Additions::default(),
    };
    more.top
        .extend(one_in(6, stream::DOMAIN).then(|| DOMAIN.to_owned()));
    more.cluster
        .extend((seed % 2 == 1).then(|| WAIT.to_owned()));
    let mut rng = Rng::new(seed, stream::PRODUCTS);
    if rng.below(3) == 0 && has_volumes {
        more.roles.push(availability_group(&shape, &mut rng));
        if rng.chance(500_000) {
            add_machines(&shape, &mut more, &mut rng);
        }
    }
    shape.lab_with(&more)
}

/// Generates a small lab, for runs that inject a fault at each step of a protocol: two to four
/// nodes, and one role.
pub(super) fn small(seed: u64) -> Lab {
    let mut shape = another_release(seed, draw_shape(&mut Rng::new(seed, stream::SHAPE)));
    shape.nodes = shape.nodes.min(4);
    (shape.fenced_groups, shape.unfenced_groups) = (0, 1);
    let mut more = spares(&shape);
    more.cluster
        .extend((seed % 4 == 1).then(|| WAIT.to_owned()));
    shape.lab_with(&more)
}

/// Returns a lab of three nodes in which every kind of operation has something to act on.
pub(super) fn with_everything() -> Lab {
    let shape = Shape {
        networks: 2,
        generation: Generation::V2019,
        ..Shape::default()
    };
    let mut more = spares(&shape);
    let mut rng = Rng::new(1, stream::PRODUCTS);
    more.top.push(DOMAIN.to_owned());
    more.roles.push(availability_group(&shape, &mut rng));
    add_machines(&shape, &mut more, &mut rng);
    shape.lab_with(&more)
}

/// Returns a spare server, a free disk and another share.
pub(super) fn spares(shape: &Shape) -> Additions {
    Additions {
        nodes: vec![shape.server("spare", shape.nodes + 1)],
        endpoints: vec!["other: { kind: smb-share, network: net0, address: 10.0.0.251 }".into()],
        luns: vec!["free: 1GiB".into()],
        ..Additions::default()
    }
}

fn availability_group(shape: &Shape, rng: &mut Rng) -> String {
    let replica = |number: u8| {
        let is_synchronous = rng.chance(800_000);
        let is_automatic = is_synchronous && number <= 3 && rng.chance(800_000);
        let commit = if is_synchronous { "" } else { "a" };
        let failover = if is_automatic { "automatic" } else { "manual" };
        format!("n{number}: {{ commit: {commit}synchronous, failover: {failover} }}")
    };
    let replicas = Vec::from_iter((1..=shape.nodes.min(4)).map(replica)).join(", ");
    // Half of the lease has to be shorter than the cluster's time to detect a lost node.
    let lease = match shape.generation < Generation::V2016 {
        true => 8_000,
        false => 18_000,
    };
    format!(
        "sql: {{ resources: {{ ag: {{ type: sql-server-availability-group, \
         replicas: {{ {replicas} }}, LeaseTimeout: {lease} }} }} }}"
    )
}

/// Adds two virtual machines on a shared volume. The volume is in a Storage Spaces Direct pool if
/// the cluster can have such a pool. The lab's last network is the machines' Hyper-V protected
/// network.
fn add_machines(shape: &Shape, more: &mut Additions, rng: &mut Rng) {
    use QuorumModel::{DiskOnly, NodeAndDiskMajority};
    let has_disk_witness = matches!(shape.model, NodeAndDiskMajority | DiskOnly);
    let kind = match shape.generation >= Generation::V2016 && !has_disk_witness {
        true => format!("spaces-direct, repair-time: {}s", rng.between(1, 120)),
        false => "iscsi".to_owned(),
    };
    let volume = "csv: { type: cluster-shared-volume, lun: store/vms }";
    more.arrays
        .push(format!("store: {{ kind: {kind}, luns: {{ vms: 1GiB }} }}"));
    more.roles
        .push(format!("vms: {{ resources: {{ {volume} }} }}"));
    for name in ["vm1", "vm2"] {
        let network = shape.networks - 1;
        let time = rng.below(20_000).max(1);
        more.roles.push(format!(
            "{name}: {{ resources: {{ vm: {{ type: virtual-machine, volume: vms/csv, \
             network: net{network}, migration-time: {time}ms }} }} }}"
        ));
    }
}

/// Draws the shape of a lab. It favours small clusters, because most bugs need few nodes.
fn draw_shape(rng: &mut Rng) -> Shape {
    let nodes = match rng.below(100) {
        0..30 => 2,
        30..62 => 3,
        62..77 => 4,
        77..92 => 5,
        92..96 => 7,
        96..99 => 8,
        _ => 16,
    };
    let model = match rng.below(10) {
        0..3 => QuorumModel::NodeMajority,
        3..7 => QuorumModel::NodeAndDiskMajority,
        7..9 => QuorumModel::NodeAndFileShareMajority,
        _ => QuorumModel::DiskOnly,
    };
    let generation = match rng.below(4) {
        0 => Generation::V2008R2,
        1 => Generation::V2012R2,
        _ => Generation::V2022,
    };
    Shape {
        nodes,
        networks: if rng.chance(500_000) { 2 } else { 1 },
        model,
        fenced_groups: few(rng, 3),
        unfenced_groups: few(rng, 3),
        shared_volumes: 0,
        generation,
        service_restart: None,
    }
}

/// Switches a quarter of the seeds to a release that [`draw_shape`] does not draw.
fn another_release(seed: u64, shape: Shape) -> Shape {
    let mut rng = Rng::new(seed, stream::RELEASE);
    let generation = match rng.below(20) {
        0 => Generation::V2003,
        1 => Generation::V2008,
        2 => Generation::V2012,
        3 => Generation::V2016,
        4 => Generation::V2019,
        _ => return shape,
    };
    if !generation.has(Feature::QuorumDevice) {
        return Shape {
            generation,
            ..shape
        };
    }
    // A cluster of 2003 has eight nodes at most; its quorum is a disk or a majority of the nodes.
    let model = match shape.model {
        QuorumModel::NodeMajority | QuorumModel::NodeAndFileShareMajority => {
            QuorumModel::NodeMajority
        }
        QuorumModel::NodeAndDiskMajority | QuorumModel::DiskOnly => QuorumModel::DiskOnly,
    };
    Shape {
        generation,
        model,
        nodes: shape.nodes.min(8),
        ..shape
    }
}

fn few(rng: &mut Rng, below: u64) -> u8 {
    u8::try_from(rng.below(below)).unwrap_or(0)
}
