//! A resource on the node that runs it: its states, entry points, polls, restarts and hosts.

pub(super) mod entry;
pub(super) mod events;
pub(super) mod faults;
pub(super) mod hosts;
pub(super) mod names;
pub(super) mod pending;
pub(super) mod policy;
pub(super) mod poll;
pub(super) mod resource;
pub(super) mod scripts;
pub(super) mod shares;
pub(super) mod standby;
pub(super) mod state;

use std::collections::{BTreeMap, BTreeSet};

use base::{DiskId, ResourceId, ResourceState, SharedMap};

use super::Output;
use super::groups::subnet::Networks;
use super::turn::Turn;
use faults::Faults;
use hosts::Hosts;
use resource::Resource;

/// The resources of this node's groups, and the hosts that run them. The methods call entry points
/// and apply the restart policy. If a failure moves a group, they leave the move to
/// [`Groups`](super::groups::Groups).
#[derive(Clone, Debug, Default)]
pub(crate) struct Resources {
    pub records: BTreeMap<ResourceId, Resource>,
    /// The records whose place is a disk, by that disk.
    pub on_disks: BTreeSet<(DiskId, ResourceId)>,
    /// The states of the resources, as they are published.
    pub running: SharedMap<ResourceId, ResourceState>,
    /// Whether `running` has to be published at the end of the call.
    pub changed: bool,
    pub hosts: Hosts,
    pub faults: Faults,
    /// The number of entry points called so far.
    pub calls: u64,
    pub networks: Networks,
    /// The resources that a plug-in or a resource DLL runs, and that this node may own.
    pub plug_ins: BTreeSet<ResourceId>,
    /// Whether each health check is logged.
    pub trace_polls: bool,
}

impl Resources {
    /// Returns whether a resource is down, or is not on this node.
    pub(crate) fn is_down(&self, id: ResourceId) -> bool {
        self.records.get(&id).is_none_or(Resource::is_down)
    }

    pub(crate) fn state_of(&self, id: ResourceId) -> ResourceState {
        self.records
            .get(&id)
            .map_or(ResourceState::Offline, |resource| resource.state)
    }

    /// Publishes the states of the resources, if any has changed.
    pub(super) fn publish(&mut self, turn: &mut Turn<'_, '_>) {
        if std::mem::take(&mut self.changed) {
            let running = self.running.clone();
            turn.emit(Output::Publish { running });
        }
    }
}
