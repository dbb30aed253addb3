//! What an administrator does.

use std::time::Duration;

pub use admin::StartOption;
use base::Generation;

use super::{Group, Resource, Selector, Witness};

/// How a group is moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct MoveHow {
    /// The move is queued when the target cannot take it now.
    pub queue: bool,
    /// A group that is locked from moving goes all the same.
    pub ignore_lock: bool,
    /// The group goes back if it does not come online at its target.
    pub return_on_error: bool,
    /// It comes online beside groups that it avoids.
    pub ignore_anti_affinity: bool,
}

impl MoveHow {
    /// The keys of a step that stand for it.
    #[must_use]
    pub fn keys(self) -> Vec<&'static str> {
        let keys = [
            ("queue", self.queue),
            ("ignore-lock", self.ignore_lock),
            ("return-on-error", self.return_on_error),
            ("ignore-anti-affinity", self.ignore_anti_affinity),
        ];
        let given = keys.into_iter().filter(|(_, given)| *given);
        given.map(|(key, _)| key).collect()
    }
}

/// What has a property.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PropertyOwner {
    /// The cluster.
    Cluster,
    /// A group.
    Group(String),
    /// A resource, by group and name.
    Resource(String, String),
    /// Nodes.
    Nodes(Selector),
    /// Networks.
    Networks(Selector),
    /// A resource type, by its name in Windows Server.
    Type(String),
}

/// What an administrator does.
#[derive(Debug, Clone, PartialEq)]
pub enum Action {
    /// An operation that needs no selector.
    Operation(admin::Operation),
    /// An action that the cluster has to refuse.
    Refused {
        /// The action.
        action: Box<Self>,
        /// The Windows error number of the refusal.
        code: u32,
    },
    /// Moves a group; no target: the best possible node.
    MoveGroup {
        /// The group.
        group: String,
        /// The target.
        to: Option<Selector>,
        /// How.
        how: MoveHow,
    },
    /// Brings a group online.
    OnlineGroup(String),
    /// Takes a group offline.
    OfflineGroup(String),
    /// Brings a resource online.
    OnlineResource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
    },
    /// Takes a resource offline.
    OfflineResource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
    },
    /// Declares a resource failed (`FailClusterResource`); the normal policy runs.
    FailResource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
    },
    /// Brings the computer object of a network name back in order (Repair Active Directory Object).
    RepairResource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
    },
    /// Nodes take no groups from now on; what they own stays.
    Pause(Selector),
    /// As pause, and their groups move away.
    Drain(Selector),
    /// Ends pause and drain.
    Resume(Selector),
    /// As resume, and the groups that were drained move back.
    FailBack {
        /// The nodes.
        nodes: Selector,
        /// Only those whose failback policy allows it at this hour.
        by_policy: bool,
    },
    /// Starts the cluster service of nodes.
    Start {
        /// The nodes; in 2003 with `force-quorum` also the ones that the majority is counted among.
        nodes: Selector,
        /// How.
        option: StartOption,
    },
    /// Stops the cluster service of nodes.
    Stop(Selector),
    /// Takes nodes out of the cluster's configuration.
    Evict(Selector),
    /// Adds evicted nodes or spare servers to the cluster.
    Add(Selector),
    /// Nodes restart with another release of the product.
    Upgrade {
        /// The nodes.
        nodes: Selector,
        /// The release.
        to: Generation,
    },
    /// Raises the functional level of the cluster to the release of its nodes.
    UpdateFunctionalLevel,
    /// Makes a group, with its resources if it has any.
    CreateGroup(Box<Group>),
    /// Makes a resource.
    CreateResource {
        /// Its group.
        group: String,
        /// What it is.
        resource: Box<Resource>,
    },
    /// Deletes a group.
    DeleteGroup {
        /// The group.
        group: String,
        /// Its resources go with it.
        with_resources: bool,
    },
    /// Deletes a resource.
    DeleteResource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
    },
    /// Puts a resource into another group.
    ChangeGroup {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
        /// The other group.
        to: String,
    },
    /// Has a resource depend on another one, or no longer.
    Depend {
        /// The group of both.
        group: String,
        /// The resource.
        resource: String,
        /// The other one.
        provider: String,
        /// It depends on it from now on, instead of no longer.
        adds: bool,
    },
    /// Lets nodes own a resource, or no longer.
    Own {
        /// The group of the resource.
        group: String,
        /// The resource.
        resource: String,
        /// The nodes.
        nodes: Selector,
        /// They may own it from now on, instead of no longer.
        adds: bool,
    },
    /// Changes the quorum model.
    Quorum {
        /// The new witness.
        witness: Witness,
        /// The disk counts alone.
        disk_only: bool,
    },
    /// Undoes every fault still in force.
    Heal,
    /// Runs a shell command, which must exit with 0.
    Exec {
        /// The machines that it runs on.
        nodes: Selector,
        /// The command.
        command: String,
        /// It is killed after this much real time; absent: the default.
        timeout: Option<Duration>,
    },
    /// Sets a property by its documented name.
    SetProperty {
        /// What has it.
        of: PropertyOwner,
        /// Its name.
        property: String,
        /// Its value as the file has it.
        value: String,
    },
    /// Turns maintenance mode of a disk on or off.
    Maintenance {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
        /// On or off.
        on: bool,
    },
    /// Writes a value into the registry of nodes, as a resource's program would.
    WriteRegistry {
        /// The nodes.
        nodes: Selector,
        /// The key.
        key: String,
        /// The value.
        value: String,
    },
    /// A program on nodes writes a text to a page of a cluster shared volume.
    WriteVolume {
        /// The nodes.
        nodes: Selector,
        /// The group of its disk.
        group: String,
        /// The disk.
        resource: String,
        /// The page.
        page: u32,
        /// The text.
        value: String,
    },
    /// A program on nodes reads a page of a cluster shared volume and has to find a text.
    ReadVolume {
        /// The nodes.
        nodes: Selector,
        /// The group of its disk.
        group: String,
        /// The disk.
        resource: String,
        /// The page.
        page: u32,
        /// The text.
        value: String,
    },
}
