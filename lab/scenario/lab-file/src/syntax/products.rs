//! Replicas of availability groups, and the words for SQL Server, Hyper-V and Storage Spaces
//! Direct.

use admin_api::MigrationType;

use super::At;
use super::macros::{keywords, record};
use crate::model::{
    GuestState, PoolFaultDomain, PoolState, ReplicaRole, ReplicaState, SqlComponent,
    VirtualDiskState,
};

record! {
    /// A replica of an availability group.
    ReplicaSpec {
        /// Whether the primary waits for it; default synchronous. SQL Server: AVAILABILITY_MODE.
        optional commit: At<CommitMode>,
        /// Whether it takes over by itself; default automatic, and manual if it is asynchronous or
        /// in a failover cluster instance. SQL Server: FAILOVER_MODE.
        optional failover: At<FailoverMode>,
    }
    later {}
}

/// Whether a primary waits for a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommitMode {
    Synchronous,
    Asynchronous,
}

/// Whether a replica takes over by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailoverMode {
    Automatic,
    Manual,
}

keywords! {
    /// Whether a primary waits for a replica.
    CommitMode {
        "synchronous" => Self::Synchronous, "A synchronous primary waits for it.";
        "asynchronous" => Self::Asynchronous, "Nobody waits for it; only a forced failover.";
    }
    later {}
}

keywords! {
    /// Whether a replica takes over by itself.
    FailoverMode {
        "automatic" => Self::Automatic, "It takes over from an automatic primary if synchronized.";
        "manual" => Self::Manual, "Only an administrator fails over to it or from it.";
    }
    later {}
}

keywords! {
    /// The role of a replica.
    ReplicaRole {
        "primary" => Self::Primary, "It accepts writes.";
        "secondary" => Self::Secondary, "Another replica is the primary.";
        "resolving" => Self::Resolving, "There is no primary, or its node has no quorum.";
    }
    later {}
}

keywords! {
    /// The synchronization state of a replica.
    ReplicaState {
        "synchronized" => Self::Synchronized, "It has every commit, and may take over.";
        "synchronizing" => Self::Synchronizing, "It catches up, or is asynchronous.";
        "not-synchronizing" => Self::NotSynchronizing, "It has no session with a primary.";
        "suspended" => Self::Suspended, "It waits to be resumed after a forced failover.";
    }
    later {}
}

keywords! {
    /// A component of SQL Server's health report.
    SqlComponent {
        "system" => Self::System, "Counts from FailureConditionLevel 3.";
        "resource" => Self::Resource, "Counts from FailureConditionLevel 4.";
        "query-processing" => Self::QueryProcessing, "Counts at FailureConditionLevel 5.";
        "io-subsystem" => Self::IoSubsystem, "Never counts.";
        "events" => Self::Events, "Never counts.";
    }
    later {}
}

keywords! {
    /// The state of a virtual machine.
    GuestState {
        "running" => Self::Running, "It runs, or is in the middle of a live migration.";
        "paused-critical" => Self::PausedCritical, "It is frozen because its volume is gone.";
        "saved" => Self::Saved, "Its memory is on its disk.";
        "off" => Self::Off, "It boots at its next start.";
    }
    later {}
}

keywords! {
    /// The kind of migration of a virtual machine. Windows: -MigrationType.
    MigrationType {
        "live" => Self::Live, "It keeps running (2008 R2 and later).";
        "quick" => Self::Quick, "It is saved and restored.";
        "shutdown" => Self::Shutdown, "It is shut down, and boots on the target.";
        "turn-off" => Self::TurnOff, "It is turned off, and boots on the target.";
    }
    later {}
}

keywords! {
    /// The fault domains that a pool's copies are spread over.
    PoolFaultDomain {
        "node" => Self::Node, "Nodes.";
        "rack" => Self::Rack, "Racks; every member needs a `rack`.";
    }
    later {}
}

keywords! {
    /// The state of a pool.
    PoolState {
        "healthy" => Self::Healthy, "It has all its drives.";
        "degraded" => Self::Degraded, "Drives are missing, and it has quorum.";
        "read-only" => Self::ReadOnly, "It has lost its quorum, or the cluster has.";
    }
    later {}
}

keywords! {
    /// The state of a virtual disk.
    VirtualDiskState {
        "healthy" => Self::Healthy, "All copies are current.";
        "degraded" => Self::Degraded, "Copies are missing.";
        "in-service" => Self::InService, "Stale copies are being repaired.";
        "detached" => Self::Detached, "It cannot be used.";
    }
    later {}
}
