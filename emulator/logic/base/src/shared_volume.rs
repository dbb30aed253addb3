//! The states of a cluster shared volume on one node.

use std::fmt;

/// How a node reaches a cluster shared volume (reference section 9, events 5120 to 5150). The
/// *coordinator* is the node that owns the volume. Which state follows from which cause is
/// unsourced beyond what those events say.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum VolumeState {
    /// The volume is not online on any node.
    #[default]
    Offline,
    /// The node reads and writes the disk directly.
    Direct,
    /// An administrator redirected all I/O through the coordinator (event 5121).
    FileSystemRedirected,
    /// The node has no path to the disk, so its I/O goes through the coordinator (event 5121).
    BlockRedirected,
    /// The disk is a virtual disk of a pool, which only the coordinator attaches, so this node's
    /// I/O goes through the coordinator. That is healthy, and no event is logged.
    Unattached,
    /// I/O waits for a coordinator (event 5120). A planned move or offline is `expected`, and logs
    /// nothing: 5157, too, reports a failure.
    Paused { expected: bool },
    /// Maintenance mode: only the coordinator uses the volume.
    Maintenance,
    /// The volume was paused for too long (event 5142).
    Inaccessible,
    /// The disk failed on this node, which is the coordinator (event 5150).
    DiskFailed,
}

impl VolumeState {
    /// Returns the state's name.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Offline => "Offline",
            Self::Direct => "Direct",
            Self::FileSystemRedirected => "File System Redirected",
            Self::BlockRedirected | Self::Unattached => "Block Redirected",
            Self::Paused { .. } => "Paused",
            Self::Maintenance => "In Maintenance",
            Self::Inaccessible => "Inaccessible",
            Self::DiskFailed => "Disk Failed",
        }
    }

    /// Returns whether I/O proceeds in this state, at least on the coordinator.
    #[must_use]
    pub fn is_usable(self) -> bool {
        match self {
            Self::Direct
            | Self::FileSystemRedirected
            | Self::BlockRedirected
            | Self::Unattached
            | Self::Maintenance => true,
            Self::Offline | Self::Paused { .. } | Self::Inaccessible | Self::DiskFailed => false,
        }
    }

    /// Returns the Windows event id for entering this state, if any.
    #[must_use]
    pub fn event_id(self) -> Option<u16> {
        match self {
            Self::Paused { expected: false } => Some(5120),
            Self::FileSystemRedirected | Self::BlockRedirected => Some(5121),
            Self::Inaccessible => Some(5142),
            Self::DiskFailed => Some(5150),
            Self::Paused { expected: true }
            | Self::Offline
            | Self::Direct
            | Self::Unattached
            | Self::Maintenance => None,
        }
    }
}

impl fmt::Display for VolumeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}
