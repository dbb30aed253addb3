//! The operations on a real cluster, with the permission and the rollback of each.
//!
//! The *subject file* is the user's description of a real cluster: its nodes, and the changes
//! allowed on it.
//!
//! The *recording resource* is a Generic Script of the suite that logs each call of its entry
//! points.
//!
//! There is no operation for evicting, destroying, forcing quorum or writing to storage. Only
//! [`RemoteOperation::Role`], which no conformance case uses, is for a group whose name does not
//! begin with `la-`.

use std::collections::BTreeMap;

use lab_file::May;
use serde::{Deserialize, Serialize};

use crate::roles::{FailedOn, ManualStep, Placement, Role, RoleCommand, RoleKind};
use crate::spare::SpareCommand;

const PREFIX: &str = "la-";

/// The name of an object that the suite creates: the group `la-app`, or the resource `la-app.prog`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Own(String);

impl Own {
    pub(crate) fn group(name: &str) -> Self {
        Self(name.to_owned())
    }

    /// Names a resource. The name includes its group, because it must be unique in the cluster.
    pub(crate) fn resource(group: &str, name: &str) -> Self {
        Self(format!("{group}.{name}"))
    }

    /// Returns the case's name for a group or resource of the cluster, if the suite created it.
    pub(crate) fn in_cases(name: &str) -> Option<&str> {
        name.strip_prefix(PREFIX)?.rsplit('.').next()
    }
}

impl std::fmt::Display for Own {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{PREFIX}{}", self.0)
    }
}

/// A node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its name in the subject file.
    pub alias: String,
    /// Its name in the cluster.
    pub name: String,
}

/// An object that has properties.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Object {
    Cluster,
    Node(Member),
    Type(String),
    Group(Own),
    Resource(Own),
}

/// A property by its documented name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Property {
    pub of: Object,
    pub name: String,
}

/// An action on a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeAction {
    Pause,
    Drain,
    /// Drains it, and returns when that has ended.
    DrainAndWait,
    Resume,
    /// Resumes it, and moves its roles back.
    FailBack,
    /// Resumes it if it is paused.
    Unpause,
    Stop,
    /// Stops the cluster services of all nodes together, by a command on this node.
    StopCluster,
    Start,
    /// Ends its quarantine.
    Readmit,
    Kill,
    Reboot,
    PowerOff,
    PowerOn,
}

/// A file whose presence makes the recording resource misbehave.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecorderFlag {
    /// LooksAlive fails.
    LooksAlive,
    /// IsAlive fails.
    IsAlive,
    /// LooksAlive and IsAlive fail until the next Online.
    Broken,
    /// Neither LooksAlive nor IsAlive returns.
    Hang,
}

impl std::fmt::Display for RecorderFlag {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self:?}")
    }
}

/// An operation on the files of the recording resource on one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecorderFiles {
    Install,
    /// Removes the script and all records, if they are there.
    Uninstall,
    /// Replaces the flags of a resource.
    Flags(Own, Vec<RecorderFlag>),
    /// Removes all flags, so that hung calls return.
    Release,
    /// Reads the node's clock and the calls of a resource, skipping this many calls at the start.
    Calls(Own, usize),
}

/// A probe of a node that shows whether a fault is in effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultProbe {
    /// Answers at once, if the node has power.
    Power,
    /// Answers with a text that changes when the node boots.
    Boot,
    /// Fails unless the cluster service has stopped.
    Stopped,
    /// Fails unless this rule blocks cluster traffic with these addresses.
    Cut(Own, Vec<String>),
}

/// One command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RemoteOperation {
    Read(Property),
    Set(Property, String),
    /// Sets a property if it has another value.
    Restore(Property, String),
    AddGroup(Own),
    RemoveGroup {
        group: Own,
        with_resources: bool,
    },
    /// Removes a group with all that is in it, if it is there.
    Discard(Own),
    AddProgram {
        group: Own,
        resource: Own,
    },
    /// Adds a resource that records its calls, with these values of its common properties.
    AddRecorder {
        group: Own,
        resource: Own,
        policy: Vec<(String, String)>,
    },
    Recorder(Member, RecorderFiles),
    Verify(Member, FaultProbe),
    RemoveResource(Own),
    /// Sets a resource's dependencies: it needs one provider of each list.
    Dependencies(Own, Vec<Vec<Own>>),
    Depend {
        resource: Own,
        provider: Own,
        adds: bool,
    },
    /// Sets the preferred owners of a group, or the possible owners of a resource.
    Owners(Object, Vec<Member>),
    /// Places a new group on its initial node.
    Place(Own, Member),
    Move {
        group: Own,
        to: Option<Member>,
        ignore_lock: bool,
    },
    SwitchGroup(Own, bool),
    SwitchResource(Own, bool),
    Fail(Own),
    Node(Member, NodeAction),
    Role(Role, RoleCommand),
    Spare(Option<Member>, SpareCommand),
    /// Removes the constraints by which Pacemaker has moved roles.
    Unpin,
    Manual(ManualStep),
    /// An entry of the ledger that cancels a manual undo, which must not run twice.
    Undone(ManualStep),
    /// An entry of the ledger that cancels an earlier one, whose change is over.
    Done(Box<Self>),
    /// An entry of the ledger that says how a step has left a role. If that has changed, somebody
    /// else has decided about the role, and the earlier entry that restores it does not apply.
    Left(Placement),
    /// An entry of the ledger that keeps a rollback from moving a role to a node.
    Failed(FailedOn),
    /// An entry of the ledger with the services that a test has found, and their online resources.
    Found(BTreeMap<String, Vec<String>>),
    /// Schedules the node to remove a firewall rule after the subject file's `partition-timeout`.
    /// This operation is sent before the rule is added.
    Expire {
        node: Member,
        rule: Own,
    },
    /// Adds a rule to the node's firewall that blocks cluster traffic with these addresses.
    Cut {
        node: Member,
        rule: Own,
        from: Vec<String>,
    },
    /// Removes a firewall rule that `Cut` has added, if the rule exists.
    #[serde(rename = "mend")]
    Reconnect {
        node: Member,
        rule: Own,
    },
}

impl RemoteOperation {
    pub(crate) fn needs(&self) -> May {
        match self {
            Self::Read(_) | Self::Verify(..) => May::Read,
            Self::Set(property, _) | Self::Restore(property, _) => match property.of {
                Object::Group(_) | Object::Resource(_) => May::OwnGroups,
                Object::Cluster | Object::Node(_) | Object::Type(_) => May::Settings,
            },
            Self::Node(_, NodeAction::Kill) => May::KillService,
            Self::Node(_, NodeAction::Reboot | NodeAction::PowerOff | NodeAction::PowerOn) => {
                May::Reboot
            }
            Self::Node(..) => May::StopService,
            Self::Expire { .. } | Self::Cut { .. } | Self::Reconnect { .. } => May::Partition,
            Self::Role(..) | Self::Unpin | Self::Manual(_) | Self::Failed(_) | Self::Found(_) => {
                May::DisturbRoles
            }
            _ => May::OwnGroups,
        }
    }

    /// Returns the property whose value must be saved before this operation.
    pub(crate) fn overwrites(&self) -> Option<&Property> {
        match self {
            Self::Set(property, _) if self.needs() == May::Settings => Some(property),
            _ => None,
        }
    }

    /// Returns whether the operation may cost nodes their membership.
    pub(crate) fn disturbs(&self) -> bool {
        use NodeAction::{Kill, PowerOff, Reboot, Stop, StopCluster};
        matches!(
            self,
            Self::Manual(_)
                | Self::Cut { .. }
                | Self::Node(_, Stop | StopCluster | Kill | Reboot | PowerOff)
        )
    }

    /// Returns the inverse operation, which is harmless if this one never happened.
    pub(crate) fn opposite(&self) -> Option<Self> {
        Some(match self.clone() {
            Self::AddGroup(group) => Self::Discard(group),
            Self::Spare(_, it) => Self::Spare(None, it.opposite()?),
            Self::Manual(it) => Self::Manual(ManualStep {
                text: it.undo?,
                undo: None,
                ..it
            }),
            Self::Node(node, NodeAction::Pause | NodeAction::Drain | NodeAction::DrainAndWait) => {
                Self::Node(node, NodeAction::Unpause)
            }
            Self::Node(node, NodeAction::Stop) => Self::Node(node, NodeAction::Start),
            Self::Node(node, NodeAction::PowerOff) => Self::Node(node, NodeAction::PowerOn),
            Self::Cut { node, rule, .. } => Self::Reconnect { node, rule },
            Self::Recorder(node, RecorderFiles::Flags(resource, _)) => {
                Self::Recorder(node, RecorderFiles::Flags(resource, Vec::new()))
            }
            _ => return None,
        })
    }

    /// Returns the rollback operations, given the overwritten value. Changes to a group need none,
    /// as the group is deleted. If the operation may cost nodes their membership, the rollback
    /// starts all cluster services, since any may have stopped.
    pub(crate) fn undone_by(&self, before: Option<String>, members: &[Member]) -> Vec<Self> {
        match self.clone() {
            Self::Expire { node, rule } => return vec![Self::Reconnect { node, rule }],
            Self::Recorder(node, RecorderFiles::Install) => {
                return vec![Self::Recorder(node, RecorderFiles::Uninstall)];
            }
            Self::Recorder(node, _) => return vec![Self::Recorder(node, RecorderFiles::Release)],
            _ => {}
        }
        let restore = self.overwrites().cloned().zip(before);
        let restore = restore.map(|(property, value)| Self::Restore(property, value));
        let disturbed = members.iter().filter(|_| self.disturbs());
        let revive = disturbed.map(|it| Self::Node(it.clone(), NodeAction::Start));
        revive.chain(restore).chain(self.opposite()).collect()
    }

    /// Returns the node that the operation must run on, or `None` if any member will do.
    pub(crate) fn place(&self) -> Option<&Member> {
        match self {
            Self::Node(
                _,
                NodeAction::Pause
                | NodeAction::Drain
                | NodeAction::DrainAndWait
                | NodeAction::FailBack
                | NodeAction::Resume
                | NodeAction::Unpause,
            ) => None,
            Self::Manual(it) => it.on.as_ref(),
            Self::Spare(node, _) => node.as_ref(),
            Self::Node(node, _)
            | Self::Recorder(node, _)
            | Self::Verify(node, _)
            | Self::Expire { node, .. }
            | Self::Cut { node, .. }
            | Self::Reconnect { node, .. } => Some(node),
            _ => None,
        }
    }

    /// Returns whether the guests that the operation moves keep running.
    pub(crate) fn migrates(&self) -> bool {
        matches!(
            self,
            Self::Node(_, NodeAction::DrainAndWait | NodeAction::FailBack)
                | Self::Role(
                    Role {
                        kind: RoleKind::Guest,
                        ..
                    },
                    RoleCommand::Move(_)
                )
        )
    }

    /// Returns the node whose SQL Server has to get the command: the new primary.
    pub(crate) fn sql_host(&self) -> Option<&Member> {
        match self {
            Self::Role(
                role,
                RoleCommand::Move(Some(owner)) | RoleCommand::Restore { owner, .. },
            ) if role.kind == RoleKind::Replicated => Some(owner),
            _ => None,
        }
    }

    /// Returns the group that a set-up operation applies to.
    fn group(&self) -> Option<&Own> {
        match self {
            Self::AddGroup(group)
            | Self::AddRecorder { group, .. }
            | Self::Owners(Object::Group(group), _)
            | Self::Set(
                Property {
                    of: Object::Group(group),
                    ..
                },
                _,
            )
            | Self::Place(group, _)
            | Self::SwitchGroup(group, _) => Some(group),
            _ => None,
        }
    }

    /// Returns whether the operation can run concurrently with `other`: the same kind, on another
    /// node or group. Services stop and start in the order that the case gives.
    fn goes_with(&self, other: &Self) -> bool {
        let is_alike = match (self, other) {
            (Self::Node(_, NodeAction::Stop | NodeAction::Start) | Self::Spare(..), _) => false,

            (Self::Node(_, turn), Self::Node(_, other)) => turn == other,
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        };
        let places = self.place().zip(other.place());
        let groups = self.group().zip(other.group());
        is_alike && (places.is_some_and(|(a, b)| a != b) || groups.is_some_and(|(a, b)| a != b))
    }

    /// Returns whether a power hook (the user's command on this machine) performs the operation.
    pub(crate) fn is_hook(&self) -> bool {
        matches!(
            self,
            Self::Node(_, NodeAction::PowerOff | NodeAction::PowerOn)
        )
    }
}

/// Splits operations into batches that run concurrently, each operation through a different node. A
/// batch has at most `width` operations that any member can run.
pub(crate) fn batches(operations: &[RemoteOperation], width: usize) -> Vec<Vec<RemoteOperation>> {
    let mut batches: Vec<Vec<RemoteOperation>> = Vec::new();
    for operation in operations {
        let fits = |batch: &&mut Vec<RemoteOperation>| {
            (operation.place().is_some() || batch.len() < width)
                && batch.iter().all(|other| operation.goes_with(other))
        };
        match batches.last_mut().filter(fits) {
            Some(batch) => batch.push(operation.clone()),
            None => batches.push(vec![operation.clone()]),
        }
    }
    batches
}
