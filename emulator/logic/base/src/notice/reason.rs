//! Why things happened that nodes say: the reasons that notices carry as data.

use std::fmt;

/// Why the cluster service of a node ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HaltReason {
    /// The view has too few votes (event 1177, error 5925).
    QuorumLost,
    /// The surviving view excludes this node; it must rejoin.
    RemovedFromMembership,
    /// The local replica of the cluster database could not be written; ending avoids that it
    /// differs from the others (event 1073).
    DatabaseFailed,
    /// The cluster database could not be read at start: it is missing or corrupt (event 1057).
    DatabaseUnreadable,
    /// A global update failed here while it succeeded elsewhere.
    UpdateFailed,
    /// An administrator stopped the service.
    Stopped,
    /// Another side of the cluster was formed by ForceQuorum and is the one that counts (event
    /// 5396); this node must rejoin.
    ForcedElsewhere,
    /// An administrator evicted this node from the cluster; what it keeps of the cluster database
    /// is to be removed.
    Evicted,
    /// A resource host could not be ended in time. The whole machine has to stop, with bug check
    /// 0x9E.
    HostNotEnded,
}

impl HaltReason {
    /// Whether nobody asked for it, so that the service control manager starts it again.
    #[must_use]
    pub fn is_unplanned(self) -> bool {
        !matches!(self, Self::Stopped | Self::Evicted)
    }

    /// The number of the event by which Windows Server tells of it, if it has one.
    #[must_use]
    pub fn event_id(self) -> Option<u16> {
        match self {
            Self::DatabaseUnreadable => Some(1057),
            Self::DatabaseFailed => Some(1073),
            Self::QuorumLost => Some(1177),
            Self::ForcedElsewhere => Some(5396),
            Self::RemovedFromMembership
            | Self::UpdateFailed
            | Self::Stopped
            | Self::Evicted
            | Self::HostNotEnded => None,
        }
    }

    /// The reason in words.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::QuorumLost => "quorum lost",
            Self::RemovedFromMembership => "removed from active membership",
            Self::DatabaseFailed => "cluster database could not be written",
            Self::DatabaseUnreadable => "cluster database could not be read",
            Self::UpdateFailed => "global update failed on this node",
            Self::Stopped => "stopped by an administrator",
            Self::ForcedElsewhere => "another side has quorum by an administrator's word",
            Self::Evicted => "evicted from the cluster",
            Self::HostNotEnded => "a resource host could not be ended",
        }
    }
}

impl fmt::Display for HaltReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}

/// How an arbitration for the witness ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum WitnessVerdict {
    /// The witness votes for this view.
    Won,
    /// Another node defends it.
    Lost,
    /// It could not be reached.
    Unreachable,
}

/// What became of a virtual server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ServerChange {
    /// It is online now.
    Came,
    /// It is no longer online.
    Went,
    /// It is online elsewhere, or made of other parts.
    Changed,
}

impl ServerChange {
    /// The label for people and plug-ins.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Came => "came",
            Self::Went => "went",
            Self::Changed => "changed",
        }
    }
}

/// Why a connection of another node was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ConnectionRefusal {
    /// It speaks another version than a running cluster (event 1547), or than who would form one
    /// with it (event 1546).
    Version,
    FormingVersion,
    /// It belongs to another cluster.
    ClusterName,
    /// No node of that number has that name in this cluster (event 1571).
    NodeName,
    /// It could not prove that it belongs to the cluster (event 1570).
    Unproven,
}

impl ConnectionRefusal {
    /// The number of the event by which Windows Server tells of it, if it has one.
    #[must_use]
    pub fn event_id(self) -> Option<u16> {
        match self {
            Self::Version => Some(1547),
            Self::FormingVersion => Some(1546),
            Self::Unproven => Some(1570),
            Self::NodeName => Some(1571),
            Self::ClusterName => None,
        }
    }

    /// The reason in words.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Version | Self::FormingVersion => "another version",
            Self::ClusterName => "another cluster",
            Self::NodeName => "not a node of this cluster",
            Self::Unproven => "not proven to belong to this cluster",
        }
    }
}

/// What was found instead of a sound volume (reference section 9, events 1034, 1035, 1037 and
/// 1066).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VolumeFault {
    /// The disk has no partition table, so not the signature that is expected.
    Missing,
    /// The disk does not let itself be read.
    Unreadable,
    /// What is on it is no file system, or one that makes no sense.
    Corrupt,
    /// The file system is marked as corrupt, and is checked and repaired before it is mounted.
    Repaired,
}

impl VolumeFault {
    /// The number of the event by which Windows Server tells of it.
    #[must_use]
    pub fn event_id(self) -> u16 {
        match self {
            Self::Missing => 1034,
            Self::Unreadable => 1035,
            Self::Corrupt => 1037,
            Self::Repaired => 1066,
        }
    }
}
