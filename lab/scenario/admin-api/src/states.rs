//! The states of cluster objects, spelled as Windows Server shows them.

use std::fmt;

macro_rules! states {
    ($($(#[$doc:meta])+ $name:ident { $($variant:ident = $label:literal),+ $(,)? })+) => {$(
        api! {
            $(#[$doc])+
            #[derive(Copy, Eq)]
            pub enum $name {
                $(#[serde(rename = $label)] $variant,)+
                /// A state that this version does not know.
                #[serde(other)]
                Unknown,
            }
        }

        impl $name {
            /// Returns the state's spelling in JSON and in tables.
            #[must_use]
            pub fn label(self) -> &'static str {
                match self {
                    $(Self::$variant => $label,)+
                    Self::Unknown => "Unknown",
                }
            }

            /// Parses a label; returns `Unknown` for any other text.
            #[must_use]
            pub fn from_label(label: &str) -> Self {
                match label {
                    $($label => Self::$variant,)+
                    _ => Self::Unknown,
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.label())
            }
        }
    )+};
}

states! {
    /// State of a node in the cluster.
    NodeState {
        Up = "Up", Down = "Down", Paused = "Paused", Joining = "Joining",
        Isolated = "Isolated", Quarantined = "Quarantined",
    }
    /// State of a node's machine; `stopped` has power, but no cluster service.
    MachineState { Off = "off", Stopped = "stopped", Running = "running", Frozen = "frozen" }
    /// State of a group.
    GroupState {
        Online = "Online", Offline = "Offline", Failed = "Failed",
        PartialOnline = "Partial Online", Pending = "Pending",
    }
    /// State of a resource.
    ResourceState {
        Online = "Online", Offline = "Offline", Failed = "Failed",
        OnlinePending = "Online Pending", OfflinePending = "Offline Pending",
    }
    /// State of a cluster network.
    NetworkState {
        Up = "Up", Down = "Down", Partitioned = "Partitioned", Unavailable = "Unavailable",
    }
    /// State of a node's interface on a network.
    InterfaceState {
        Up = "Up", Failed = "Failed", Unreachable = "Unreachable", Unavailable = "Unavailable",
    }
    /// Access mode of a node to a Cluster Shared Volume.
    VolumeState {
        Offline = "Offline", Direct = "Direct", FileSystemRedirected = "File System Redirected",
        BlockRedirected = "Block Redirected", Paused = "Paused", Maintenance = "In Maintenance",
        Inaccessible = "Inaccessible", DiskFailed = "Disk Failed",
    }
    /// Role of a replica of an availability group; unknown while its SQL Server does not run.
    ReplicaRole { Primary = "Primary", Secondary = "Secondary", Resolving = "Resolving" }
    /// Synchronization state of a replica.
    ReplicaState {
        Synchronized = "Synchronized", Synchronizing = "Synchronizing",
        NotSynchronizing = "Not Synchronizing", Suspended = "Suspended",
    }
    /// State of a virtual machine in Hyper-V.
    GuestState {
        Running = "Running", PausedCritical = "Paused-Critical", Saved = "Saved", Off = "Off",
    }
    /// State of a pool of Storage Spaces Direct.
    PoolState { Healthy = "Healthy", Degraded = "Degraded", ReadOnly = "Read-only" }
    /// State of a virtual disk of Storage Spaces Direct.
    VirtualDiskState {
        Healthy = "Healthy", Degraded = "Degraded", InService = "In Service", Detached = "Detached",
    }
    /// The services in which the cluster's name is registered (AdministrativeAccessPoint).
    AccessPoint { ActiveDirectoryAndDns = "ActiveDirectoryAndDns", Dns = "Dns", None = "None" }
    /// Level of an event in the event log.
    EventLevel {
        Critical = "Critical", Error = "Error", Warning = "Warning", Information = "Information",
    }
}

impl NodeState {
    /// Returns whether the node is an active member.
    #[must_use]
    pub fn is_member(self) -> bool {
        matches!(self, Self::Up | Self::Paused)
    }
}

#[cfg(test)]
mod tests {
    macro_rules! assert_known {
        ($ours:ident, $theirs:ident: $($variant:ident $({ $($field:tt)* })?),+) => {
            // Without a catch-all: a new state of the emulator does not compile until it is listed.
            let _ = |it: base::$theirs| match it { $(base::$theirs::$variant { .. } => ()),+ };
            for state in [$(base::$theirs::$variant $({ $($field)* })?),+] {
                assert_eq!(super::$ours::from_label(state.label()).label(), state.label());
            }
        };
    }

    #[test]
    fn every_state_of_the_emulator_is_one_of_the_api() {
        assert_known!(NodeState, NodeState: Up, Down, Paused, Joining);
        assert_known!(GroupState, GroupState: Online, Offline, Failed, PartialOnline, Pending);
        assert_known!(ResourceState, ResourceState:
            Online, Offline, Failed, OnlinePending, OfflinePending);
        assert_known!(NetworkState, NetworkState: Up, Down, Partitioned, Unavailable);
        assert_known!(InterfaceState, InterfaceState: Up, Failed, Unreachable, Unavailable);
        assert_known!(VolumeState, VolumeState: Offline, Direct, FileSystemRedirected,
            BlockRedirected, Paused { expected: true }, Maintenance, Inaccessible, DiskFailed,
            Unattached);
    }
}
