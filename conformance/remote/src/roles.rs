//! The operations on the user's own roles, for `looksalive run --cluster`. None of them deletes or
//! reconfigures anything.

use serde::{Deserialize, Serialize};

use crate::operation::Member;

/// The way in which a role is moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RoleKind {
    Plain,
    /// By live migration.
    Guest,
    /// By a planned failover in SQL Server.
    Replicated,
    /// As the coordinator of a shared volume.
    Volume,
}

/// A role by its name in the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Role {
    pub(crate) name: String,
    pub(crate) kind: RoleKind,
}

/// A command for a role. Each returns when the cluster has carried it out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RoleCommand {
    Move(Option<Member>),
    /// Starts or stops one resource, or the whole role.
    Switch(Option<String>, bool),
    Fail(String),
    /// Gives the role this owner, and these resources their states, where they differ.
    Restore {
        owner: Member,
        online: Vec<String>,
        offline: Vec<String>,
    },
}

/// A command of the user's, or an instruction for the operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manual {
    pub(crate) text: String,
    pub(crate) is_command: bool,
    /// The node that runs the command, instead of this machine.
    pub(crate) on: Option<Member>,
    pub(crate) undo: Option<String>,
}
