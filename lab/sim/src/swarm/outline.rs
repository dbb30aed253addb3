//! The outline of the lab that a seed generates.

use base::{Feature, Generation, QuorumModel, Rng};

use crate::shape::Shape;

/// Random stream of whether another release is attacked than seeds had at first.
const RELEASE_STREAM: u64 = 0x404;

/// Most bugs need few nodes.
pub(super) fn draw_shape(rng: &mut Rng) -> Shape {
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
        fenced_groups: small(rng, 3),
        unfenced_groups: small(rng, 3),
        shared_volumes: 0,
        generation,
        service_restart: None,
    }
}

/// A quarter of the seeds attacks a release that is not among those of [`draw_shape`].
pub(super) fn another_release(seed: u64, shape: Shape) -> Shape {
    let mut rng = Rng::new(seed, RELEASE_STREAM);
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

fn small(rng: &mut Rng, below: u64) -> u8 {
    u8::try_from(rng.below(below)).unwrap_or(0)
}
