//! Everything that can be done to a real cluster, the leave that it needs, and what takes it back.
//!
//! There is no word here for evicting, destroying, forcing quorum or touching storage, and none for
//! a group or resource whose name does not begin with `la-`.

use file::May;
use serde::{Deserialize, Serialize};

const PREFIX: &str = "la-";

/// The name of something of our own making: `la-app` a group, `la-app.prog` a resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Own(String);

impl Own {
    pub(crate) fn group(name: &str) -> Self {
        Self(name.to_owned())
    }

    /// Real clusters want names of resources to be unique beyond their group.
    pub(crate) fn resource(group: &str, name: &str) -> Self {
        Self(format!("{group}.{name}"))
    }

    /// What cases call the group or resource that the cluster calls so, if it is ours.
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
pub(crate) struct Member {
    /// What the file calls it.
    pub(crate) alias: String,
    /// What the cluster calls it.
    pub(crate) name: String,
}

/// What has properties.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Object {
    Cluster,
    Node(Member),
    Type(String),
    Group(Own),
    Resource(Own),
}

/// A property by its documented name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Property {
    pub(crate) of: Object,
    pub(crate) name: String,
}

/// What is done to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Turn {
    Pause,
    Drain,
    Resume,
    /// Resumes it if it is paused.
    Unpause,
    Stop,
    /// Stops the services of all nodes together, through this one.
    StopCluster,
    Start,
    /// Ends its quarantine.
    Readmit,
    Kill,
    Reboot,
    PowerOff,
    PowerOn,
}

/// One command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Deed {
    Read(Property),
    Set(Property, String),
    /// Sets it if it has another value.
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
    RemoveResource(Own),
    /// A resource needs one provider of each list.
    Dependencies(Own, Vec<Vec<Own>>),
    Depend {
        resource: Own,
        provider: Own,
        adds: bool,
    },
    /// Preferred owners of a group, possible ones of a resource.
    Owners(Object, Vec<Member>),
    /// Has a new group begin at a node.
    Place(Own, Member),
    Move {
        group: Own,
        to: Option<Member>,
        ignore_lock: bool,
    },
    SwitchGroup(Own, bool),
    SwitchResource(Own, bool),
    Fail(Own),
    Node(Member, Turn),
    /// A rule of the node's firewall keeps it from these addresses.
    Cut {
        node: Member,
        rule: Own,
        from: Vec<String>,
    },
    /// Removes such a rule if it is there.
    Mend {
        node: Member,
        rule: Own,
    },
}

impl Deed {
    pub(crate) fn needs(&self) -> May {
        match self {
            Self::Read(_) => May::Read,
            Self::Set(property, _) | Self::Restore(property, _) => match property.of {
                Object::Group(_) | Object::Resource(_) => May::OwnGroups,
                Object::Cluster | Object::Node(_) | Object::Type(_) => May::Settings,
            },
            Self::Node(_, Turn::Kill) => May::KillService,
            Self::Node(_, Turn::Reboot | Turn::PowerOff | Turn::PowerOn) => May::Reboot,
            Self::Node(..) => May::StopService,
            Self::Cut { .. } | Self::Mend { .. } => May::Partition,
            _ => May::OwnGroups,
        }
    }

    /// The property whose value has to be noted before this is done.
    pub(crate) fn overwrites(&self) -> Option<&Property> {
        match self {
            Self::Set(property, _) if self.needs() == May::Settings => Some(property),
            _ => None,
        }
    }

    /// Whether nodes may lose their membership by it.
    pub(crate) fn disturbs(&self) -> bool {
        use Turn::{Kill, PowerOff, Reboot, Stop, StopCluster};
        matches!(
            self,
            Self::Cut { .. } | Self::Node(_, Stop | StopCluster | Kill | Reboot | PowerOff)
        )
    }

    /// What ends it, and does nothing if it never happened.
    pub(crate) fn opposite(&self) -> Option<Self> {
        Some(match self.clone() {
            Self::AddGroup(group) => Self::Discard(group),
            Self::Node(node, Turn::Pause | Turn::Drain) => Self::Node(node, Turn::Unpause),
            Self::Node(node, Turn::Stop) => Self::Node(node, Turn::Start),
            Self::Node(node, Turn::PowerOff) => Self::Node(node, Turn::PowerOn),
            Self::Cut { node, rule, .. } => Self::Mend { node, rule },
            _ => return None,
        })
    }

    /// All that takes it back, given the value that it overwrites. What is done to a group goes
    /// with the group. The service of any node may end when another is lost.
    pub(crate) fn undone_by(&self, before: Option<String>, members: &[Member]) -> Vec<Self> {
        let restore = self.overwrites().cloned().zip(before);
        let restore = restore.map(|(property, value)| Self::Restore(property, value));
        let disturbed = members.iter().filter(|_| self.disturbs());
        let revive = disturbed.map(|it| Self::Node(it.clone(), Turn::Start));
        revive.chain(restore).chain(self.opposite()).collect()
    }

    /// The node that it has to be done on; absent where any member will do.
    pub(crate) fn place(&self) -> Option<&Member> {
        match self {
            Self::Node(_, Turn::Pause | Turn::Drain | Turn::Resume | Turn::Unpause) => None,
            Self::Node(node, _) | Self::Cut { node, .. } | Self::Mend { node, .. } => Some(node),
            _ => None,
        }
    }

    /// Whether a hook of this machine does it.
    pub(crate) fn is_hook(&self) -> bool {
        matches!(self, Self::Node(_, Turn::PowerOff | Turn::PowerOn))
    }
}
