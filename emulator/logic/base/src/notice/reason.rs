//! The reasons and results that notices carry.

use std::fmt;

/// Why the cluster service of a node ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HaltReason {
    /// The view has too few votes (event 1177, error 5925).
    QuorumLost,
    /// The surviving view excludes this node; it must rejoin.
    RemovedFromMembership,
    /// The local replica of the cluster database could not be written. The service ends so that the
    /// replica does not diverge (event 1073).
    DatabaseFailed,
    /// The cluster database could not be read at start: it is missing or corrupt (event 1057).
    DatabaseUnreadable,
    /// A global update failed here while it succeeded elsewhere.
    UpdateFailed,
    /// An administrator stopped the service.
    Stopped,
    /// Another partition was started with ForceQuorum and is authoritative (event 5396). This node
    /// must rejoin.
    ForcedElsewhere,
    /// An administrator evicted this node. Its replica of the cluster database must be deleted.
    Evicted,
    /// A resource host could not be ended in time. The whole machine has to stop, with bug check
    /// 0x9E.
    HostNotEnded,
    /// The node has no link on any network that the cluster uses, and has logged event 1554.
    ConnectivityLost,
}

impl HaltReason {
    /// Returns whether the halt is a failure, after which the service control manager restarts the
    /// service.
    #[must_use]
    pub fn is_unplanned(self) -> bool {
        !matches!(self, Self::Stopped | Self::Evicted)
    }

    /// Returns the Windows event id of this halt, if any.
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
            | Self::HostNotEnded
            | Self::ConnectivityLost => None,
        }
    }

    /// Returns the reason as text.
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
            Self::ConnectivityLost => "all network connectivity lost",
        }
    }
}

impl fmt::Display for HaltReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}

/// The result of an arbitration for the witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum WitnessVerdict {
    /// The witness votes for this view.
    Won,
    /// Another node holds the witness.
    Lost,
    /// The witness could not be reached.
    Unreachable,
}

/// A change of a virtual server: a network name with its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ServerChange {
    /// The server came online.
    Came,
    /// The server went offline.
    Went,
    /// The server moved to another node, or its resources changed.
    Changed,
}

impl ServerChange {
    /// Returns the label that logs and plug-ins get.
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
    /// The peer's version is incompatible with the running cluster (event 1547). `FormingVersion`
    /// is used instead while the cluster forms (event 1546).
    Version,
    FormingVersion,
    /// The peer belongs to another cluster.
    ClusterName,
    /// The peer's node number and name do not match a node of this cluster (event 1571).
    NodeName,
    /// The peer failed authentication (event 1570).
    Unproven,
}

impl ConnectionRefusal {
    /// Returns the Windows event id of this refusal, if any.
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

    /// Returns the reason as text.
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

/// A defect found when a volume is mounted or checked (reference section 9, events 1034, 1035, 1037
/// and 1066).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VolumeFault {
    /// The disk has no partition table, and so lacks the expected signature.
    Missing,
    /// The disk does not answer when it is to come online.
    Unreachable,
    /// Reading the disk failed when it was to come online.
    Unreadable,
    /// A health check could not list the root directory.
    Unlisted,
    /// The disk has no valid file system.
    Corrupt,
    /// The file system is marked as corrupt, and is checked and repaired before it is mounted.
    Repaired,
}

impl VolumeFault {
    /// Returns the Windows event id of this defect, if it has one.
    #[must_use]
    pub fn event_id(self) -> Option<u16> {
        match self {
            Self::Missing | Self::Unreachable => Some(1034),
            Self::Unreadable => Some(1035),
            Self::Corrupt => Some(1037),
            Self::Repaired => Some(1066),
            Self::Unlisted => None,
        }
    }
}
