//! Administrative actions of a scenario, and their required outcomes.

use std::time::Duration;

pub use admin_api::{Kind as ObjectKind, Operation, StartOption, Value as PropertyValue};

use super::{Group, LunRef, ReplicationChange, Resource, Selector, Witness};
use crate::write::Yaml;

/// An administrative action: the `do` of a step.
#[derive(Debug, Clone, PartialEq)]
pub enum Action {
    /// An operation of the administration API.
    Operation(Operation),
    /// An operation on nodes or networks that are selected when the step runs.
    Selected {
        /// The operation, with the selector's text as a placeholder for the names; see
        /// [`Operation::applied_to`].
        operation: Operation,
        /// The nodes, or the networks whose property is set.
        selector: Selector,
    },
    /// An operation whose names are looked up when the step runs, not when the file is read.
    Request {
        /// The operation.
        operation: Operation,
        /// The node that receives the request; absent: the active member with the lowest node ID.
        via: Option<String>,
    },
    /// Creates a group, with its resources if it has any.
    CreateGroup {
        /// The new group.
        group: Box<Group>,
        /// Its `resources` in the words of the file.
        definition: Yaml,
    },
    /// Creates a resource.
    CreateResource {
        /// Its group.
        group: String,
        /// The new resource's settings.
        resource: Box<Resource>,
        /// The same in the words of the file.
        definition: Yaml,
    },
    /// Changes the replication of a disk.
    Replication {
        /// Its logical unit.
        lun: LunRef,
        /// The change.
        change: ReplicationChange,
    },
    /// Undoes every fault still in force.
    Heal,
    /// Runs a shell command, which must exit with 0.
    Exec {
        /// The machines that it runs on.
        nodes: Selector,
        /// The command.
        command: String,
        /// The wall-clock time after which the command is killed; absent: the default.
        timeout: Option<Duration>,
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
    /// Reads a page of a cluster shared volume on each node and checks its text.
    ExpectPage {
        /// The nodes.
        nodes: Selector,
        /// The disk, as `GROUP/RESOURCE`.
        resource: String,
        /// The page.
        page: u32,
        /// The expected text.
        value: String,
    },
}

impl Action {
    /// Returns an operation on whatever a selector picks when the step runs. `operation` is given
    /// the placeholder for the names.
    pub fn selected(selector: Selector, operation: impl FnOnce(String) -> Operation) -> Self {
        Self::Selected {
            operation: operation(selector.to_string()),
            selector,
        }
    }

    /// Returns whether the cluster carries it out, so that it can be refused, fail or take time.
    pub(crate) fn has_ending(&self) -> bool {
        !matches!(
            self,
            Self::Heal | Self::Exec { .. } | Self::Replication { .. }
        )
    }

    /// Returns the action's operation of the administration API, if it has one.
    #[must_use]
    pub fn operation(&self) -> Option<&Operation> {
        match self {
            Self::Operation(operation)
            | Self::Selected { operation, .. }
            | Self::Request { operation, .. } => Some(operation),
            _ => None,
        }
    }
}

/// The outcome that an action must have for its step to pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// The cluster accepts it, and the step does not wait. A later failure is a warning.
    Accepted,
    /// Any outcome will do, and the step does not wait for one (`try: true`).
    Any,
    /// It succeeds.
    Succeeds,
    /// It is refused or fails later; with this Windows error number, if one is given.
    Fails(Option<u32>),
    /// It is refused; with this Windows error number, if one is given.
    Refused(Option<u32>),
}

impl From<Witness> for admin_api::Witness {
    fn from(witness: Witness) -> Self {
        match witness {
            Witness::None => Self::None,
            Witness::Disk(lun) => Self::Disk {
                disk: lun.to_string(),
            },
            Witness::Share(endpoint) => Self::Share { endpoint },
            Witness::Cloud(endpoint) => Self::Cloud { endpoint },
        }
    }
}

impl From<admin_api::Witness> for Witness {
    fn from(witness: admin_api::Witness) -> Self {
        match witness {
            admin_api::Witness::None => Self::None,
            admin_api::Witness::Disk { disk } => Self::Disk(LunRef::of(&disk)),
            admin_api::Witness::Share { endpoint } => Self::Share(endpoint),
            admin_api::Witness::Cloud { endpoint } => Self::Cloud(endpoint),
        }
    }
}
