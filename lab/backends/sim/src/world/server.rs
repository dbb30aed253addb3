//! One member's machine: power, clock, disk, resource hosts, and the cluster service that runs on
//! it.

use base::{EntryScripts, Incarnation, NetworkId, Rng, Timestamp};
use lab_environment::clock::Clock;

use crate::disk::NodeDisk;
use crate::hosts::Hosts;
use crate::service::Service;
use crate::world::Happening;

/// The most datagrams that are queued for a frozen machine.
pub(super) const FRAMES_HELD_MAX: usize = 1_024;

/// One member's machine.
#[derive(Clone, Debug)]
pub(super) struct Server {
    pub(super) networks: Vec<NetworkId>,
    /// The adapters that were reported to the node as having no link.
    pub(super) unlinked: Vec<NetworkId>,
    /// The networks on which, as last reported to the node, no host outside the cluster answers.
    pub(super) silent: Vec<NetworkId>,
    /// The faults of entry points that were sent to the service.
    pub(super) faults: EntryScripts,
    /// The running service; `Some` exactly when `MachineState::runs` is set.
    pub(super) service: Option<Box<dyn Service>>,
    pub(super) incarnation: Incarnation,
    pub(super) clock: Clock,
    pub(super) disk: NodeDisk,
    pub(super) hosts: Hosts,
    pub(super) entropy: Rng,
    /// When the service is woken next; `NEVER` if no wake-up is scheduled. Other queued wake-ups
    /// are obsolete.
    pub(super) wake_at: Timestamp,
    pub(super) wake_generation: u32,
    /// The events that have arrived while the machine is frozen.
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
