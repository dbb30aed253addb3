//! What a backend observes of its own parts: the evidence that a fault has hit its targets.
//!
//! A backend answers from the parts themselves, such as the kernel's process list, and not from its
//! record of the faults that it was asked to make.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{DiskId, ResourceId};
use surroundings::net::Station;
use surroundings::script::Behaviour;
use surroundings::{FaultId, storage};

/// A machine as its backend observes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MachineSeen {
    /// How often it had been switched on again when it last booted; `None` once it is off and
    /// nothing runs on it any more.
    pub boot: Option<u32>,
    /// Everything on it stands still.
    pub is_paused: bool,
    /// Its cluster service alone stands still.
    pub is_hung: bool,
    /// The processes of its cluster service that have not ended, each by a number of its own.
    pub services: BTreeSet<u64>,
    /// The same for its resource hosts.
    pub hosts: BTreeSet<u64>,
}

/// The parts of a backend, observed.
pub trait Inspect {
    /// How long a machine takes to boot.
    fn boot_time(&self) -> Duration;
    /// A machine of the lab file, whether or not it is a cluster node.
    fn inspect(&self, machine: Station) -> MachineSeen;
    /// What is wrong with the storage.
    fn storage_rules(&self) -> &[(FaultId, storage::Rule)];
    /// Bytes of a disk, read behind everybody's back.
    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>>;
    /// Whether a resource does this wherever it runs.
    fn is_scripted(&self, resource: ResourceId, behaviour: Behaviour) -> bool;
    /// Whether a resource host has opened a resource, online or not.
    fn is_open(&self, resource: ResourceId) -> bool;

    /// Whether machines send real packets. Otherwise only cluster nodes send any, to each other.
    fn has_virtual_nics(&self) -> bool {
        false
    }

    /// A process that was told of a fault and has not confirmed it yet, in words.
    fn unconfirmed(&self) -> Option<String> {
        None
    }
}
