//! The operations on the user's own roles, for `looksalive run --cluster`. None of them deletes or
//! reconfigures anything.

use serde::{Deserialize, Serialize};

use crate::look::Held;
use crate::operation::Member;
use crate::states::State;

/// The way in which a role is moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleKind {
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
pub struct Role {
    pub name: String,
    pub kind: RoleKind,
}

/// A command for a role. Each returns when the cluster has carried it out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleCommand {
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
    /// Makes Pacemaker forget the role's failures, and start it on none of these nodes.
    Revive(Vec<String>),
}

/// The owner and state of a role at some time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// The role's name in the cluster.
    pub role: String,
    /// The name of its owner.
    pub owner: String,
    /// Its state.
    pub state: State,
}

impl Placement {
    pub(crate) fn of(role: &Held) -> Self {
        Self {
            role: role.name.clone(),
            owner: role.by.clone(),
            state: role.state.clone(),
        }
    }
}

/// A node on which a role has not worked, each by its name in the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedOn {
    /// The role.
    pub role: String,
    /// The node.
    pub node: String,
}

/// A command of the user's, or an instruction for the operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualStep {
    pub text: String,
    pub is_command: bool,
    /// The node that runs the command, instead of this machine.
    pub on: Option<Member>,
    pub undo: Option<String>,
}
