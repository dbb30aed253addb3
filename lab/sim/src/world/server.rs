//! One member's machine: power, clock, disk, resource hosts, and the incarnation that runs on it.

use base::{EntryScripts, Incarnation, NetworkId, Rng, Timestamp};
use surroundings::clock::Clock;

use crate::disk::NodeDisk;
use crate::hosts::Hosts;
use crate::service::Service;
use crate::world::Happening;

/// Datagrams that a frozen machine's adapters keep.
pub(super) const FRAMES_HELD_MAX: usize = 1_024;

/// One member's machine.
#[derive(Clone, Debug)]
pub(super) struct Server {
    pub(super) networks: Vec<NetworkId>,
    /// Adapters that the node believes to be without a link.
    pub(super) unlinked: Vec<NetworkId>,
    /// Networks on which the service knows that no outside host answers.
    pub(super) silent: Vec<NetworkId>,
    /// The faults of entry points that the service was told of.
    pub(super) faults: EntryScripts,
    /// The incarnation that runs; there is one when the machine says so.
    pub(super) service: Option<Box<dyn Service>>,
    pub(super) incarnation: Incarnation,
    pub(super) clock: Clock,
    pub(super) disk: NodeDisk,
    pub(super) hosts: Hosts,
    pub(super) entropy: Rng,
    /// When the one live wake-up comes; `NEVER` without.
    pub(super) wake_at: Timestamp,
    pub(super) wake_generation: u32,
    /// What has come in while the machine is frozen.
    pub(super) held: Vec<Happening>,
    pub(super) frames_held: usize,
}

impl Server {
    pub(super) fn draw_entropy(&mut self) -> [u8; 32] {
        let mut entropy = [0; 32];
        for chunk in entropy.chunks_exact_mut(8) {
            chunk.copy_from_slice(&self.entropy.bits().to_le_bytes());
        }
        entropy
    }
}
