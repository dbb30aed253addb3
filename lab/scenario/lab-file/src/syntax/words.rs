//! The keywords of enumerations, with the Windows Server property that each one stands for.

use admin_api::FaultDomainKind;
use base::QuorumModel;

use super::macros::keywords;
use super::number::VariableType;
use crate::model::{
    AccessPoint, BackendKind, BlockSize, Clock, Expose, Invariant, Keep, Level, LunFormat,
    NetbiosMode, NetworkRole, NodeKind, Priority, ReportFormat, ReservationSupport,
};

keywords! {
    /// The cluster's use of the network. Windows: Role.
    NetworkRole {
        "none" => Self::None, "Role 0: not used by the cluster (storage traffic, for example).";
        "cluster" => Self::Cluster, "Role 1: heartbeats and cluster messages only.";
        "cluster-and-client" => Self::ClusterAndClient,
            "Role 3: cluster messages and client access; addresses of roles live here.";
    }
    later {}
}

keywords! {
    /// The level of a fault domain. Windows: FaultDomainType.
    FaultDomainKind {
        "site" => Self::Site, "A site; nodes of different sites use the cross-site heartbeats.";
        "rack" => Self::Rack, "A rack, in a site.";
        "chassis" => Self::Chassis, "A chassis, in a rack or a site.";
    }
    later {}
}

/// A quorum model, by its name in Windows Server 2003 or in later releases.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ModelKeyword {
    NodeMajority,
    NodeAndDiskMajority,
    NodeAndFileShareMajority,
    DiskOnly,
    Local,
    SharedDisk,
    MajorityNodeSet,
}

impl ModelKeyword {
    /// Returns whether this is a quorum model of Windows Server 2003.
    pub(crate) fn is_2003(self) -> bool {
        matches!(self, Self::Local | Self::SharedDisk | Self::MajorityNodeSet)
    }

    /// Returns the vote-counting model that it stands for.
    pub(crate) fn model(self) -> QuorumModel {
        match self {
            Self::NodeMajority | Self::Local | Self::MajorityNodeSet => QuorumModel::NodeMajority,
            Self::NodeAndDiskMajority => QuorumModel::NodeAndDiskMajority,
            Self::NodeAndFileShareMajority => QuorumModel::NodeAndFileShareMajority,
            Self::DiskOnly | Self::SharedDisk => QuorumModel::DiskOnly,
        }
    }
}

keywords! {
    /// The quorum model.
    ModelKeyword {
        "node-majority" => Self::NodeMajority, "Node Majority: more than half of the nodes.";
        "node-and-disk-majority" => Self::NodeAndDiskMajority,
            "Node and Disk Majority: more than half of the nodes and the witness disk together.";
        "node-and-file-share-majority" => Self::NodeAndFileShareMajority,
            "Node and File Share Majority: the same with a file share.";
        "disk-only" => Self::DiskOnly,
            "No Majority, Disk Only: whoever owns the disk; one node suffices.";
        "local" => Self::Local, "Local quorum (2003): a cluster of one node.";
        "shared-disk" => Self::SharedDisk, "Quorum disk (2003): whoever owns the disk.";
        "majority-node-set" => Self::MajorityNodeSet,
            "Majority node set (2003): more than half of the nodes.";
    }
    later {}
}

keywords! {
    /// Priority of a group (2012 and later). Windows: Priority.
    Priority {
        "high" => Self::High, "Priority 3000.";
        "medium" => Self::Medium, "Priority 2000, the default.";
        "low" => Self::Low, "Priority 1000.";
        "no-auto-start" => Self::NoAutoStart, "Priority 0: does not come online by itself.";
    }
    later {}
}

/// The value of `on-failure`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnFailure {
    DoNothing,
    Restart,
    RestartThenFailover,
}

keywords! {
    /// The response to the failure of a resource. Windows: RestartAction.
    OnFailure {
        "do-nothing" => Self::DoNothing, "RestartAction 0: stays failed.";
        "restart" => Self::Restart, "RestartAction 1: restarts, never fails its role over.";
        "restart-then-failover" => Self::RestartThenFailover,
            "RestartAction 2, the default: restarts, then fails its role over.";
    }
    later {}
}

keywords! {
    /// The level of the intended reader.
    Level {
        "beginner" => Self::Beginner, "No clustering experience needed.";
        "intermediate" => Self::Intermediate, "Has run a cluster.";
        "advanced" => Self::Advanced, "Knows quorum arithmetic and larger clusters.";
    }
    later {}
}

keywords! {
    /// A way to run a lab.
    BackendKind {
        "sim" => Self::Sim, "One process, virtual time, deterministic.";
        "local" => Self::Local, "Real sockets and processes on this machine.";
        "docker" => Self::Docker, "Containers.";
    }
    later {}
}

keywords! {
    /// The kind of virtual NICs that backend `local` gives to machines.
    Expose {
        "tun" => Self::Tun, "A network namespace with TAP and TUN devices for each; needs root.";
    }
    later {}
}

keywords! {
    /// The clock that a lab runs on.
    Clock {
        "virtual" => Self::Virtual, "Jumps from event to event; `sim` only.";
        "wall" => Self::Wall, "The machine's own.";
    }
    later {}
}

keywords! {
    /// Logical and physical sector size of a disk.
    BlockSize {
        "512" => Self::B512, "512 bytes logical and physical.";
        "512e" => Self::B512e, "512 bytes logical, 4096 physical.";
        "4kn" => Self::B4kn, "4096 bytes logical and physical.";
    }
    later {}
}

keywords! {
    /// The kind of reservations that an array offers.
    ReservationSupport {
        "scsi3" => Self::Scsi3, "SCSI-3 persistent reservations.";
        "none" => Self::None, "None at all, to see the refusal.";
    }
    later {}
}

keywords! {
    /// A format of the report.
    ReportFormat {
        "junit" => Self::Junit, "JUnit XML; always written.";
        "tap" => Self::Tap, "Test Anything Protocol, version 13.";
        "libtest-json" => Self::LibtestJson, "The JSON lines of Rust's test programs.";
        "html" => Self::Html, "One page for people, which needs nothing else.";
        "bundle" => Self::Bundle, "All of it and the lab file in one archive, bundle.tar.";
    }
    later {}
}

keywords! {
    /// The condition for saving an artifact.
    Keep {
        "always" => Self::Always, "After every run, the default.";
        "on-failure" => Self::OnFailure, "After a run that did not pass.";
        "never" => Self::Never, "Never.";
    }
    later {}
}

keywords! {
    /// A rule that must hold all the time.
    Invariant {
        "single-owner" => Self::SingleOwner, "At most one node owns a role.";
        "one-reservation-holder" => Self::OneReservationHolder,
            "At most one node holds the reservation of a disk.";
        "no-split-brain" => Self::NoSplitBrain,
            "At most one part of a partitioned cluster is quorate.";
        "dependency-order" => Self::DependencyOrder,
            "No resource is online while what it depends on is not.";
        "db-converges" => Self::DbConverges, "The replicas of the cluster database end up equal.";
        "epoch-monotonic" => Self::EpochMonotonic, "Epochs never go back.";
        "address-unique" => Self::AddressUnique, "No address is online twice.";
        "name-owned-once" => Self::NameOwnedOnce, "No network name is online twice.";
        "votes-add-up" => Self::VotesAddUp, "The votes that a node counts add up.";
        "no-leaks" => Self::NoLeaks, "Nothing is left behind at the end, and no queue runs full.";
    }
    later {}
}

keywords! {
    /// The kind of a machine.
    NodeKind {
        "member" => Self::Member, "Runs the cluster service.";
        "controller" => Self::Controller, "The domain controller, for `directory: { ad: { } }`.";
        "client" => Self::Client, "A machine of people who use the cluster; workloads run there.";
    }
    later {}
}

keywords! {
    /// The services in which the cluster's name and its network names are registered. Windows:
    /// AdministrativeAccessPoint.
    AccessPoint {
        "ad-and-dns" => Self::AdAndDns,
            "In the domain and in DNS, the default with a domain.";
        "dns" => Self::Dns,
            "In DNS only, the default without a domain; with one: names without computer objects \
             (2012 R2 and later).";
        "none" => Self::None,
            "Nowhere: the cluster has no name and no address that clients could use (2012 R2 and \
             later).";
    }
    later {}
}

/// The base set of a lab's invariants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum InvariantSet {
    Standard,
    None,
}

keywords! {
    /// The base set of a lab's invariants.
    InvariantSet {
        "standard" => Self::Standard, "All rules, the default.";
        "none" => Self::None, "No rules.";
    }
    later {}
}

/// Whether a resource runs in the node's shared resource monitor process or in a separate one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MonitorKeyword {
    Shared,
    Separate,
}

keywords! {
    /// Whether a resource runs in the shared monitor process or its own. Windows: SeparateMonitor.
    MonitorKeyword {
        "shared" => Self::Shared, "The node's own, the default.";
        "separate" => Self::Separate, "One of its own.";
    }
    later {}
}

/// A service in which a network name is registered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PublishKeyword {
    Dns,
    Netbios,
    Kerberos,
}

keywords! {
    /// A service in which a network name is registered.
    PublishKeyword {
        "dns" => Self::Dns, "In DNS, as every name.";
        "netbios" => Self::Netbios, "With NetBIOS. Windows: EnableNetBIOS 1 of its addresses.";
        "kerberos" => Self::Kerberos, "With a computer object in the domain.";
    }
    later {}
}

keywords! {
    /// The file system of a disk. A FAT volume stands in for ntfs and csvfs.
    LunFormat {
        "ntfs" => Self::Ntfs, "A disk of one role, the default.";
        "csvfs" => Self::Csvfs, "A cluster shared volume; for resources of that type alone.";
        "ext4" => Self::Ext4, "For a physical-disk with `mount`, where it is the default.";
    }
    later { "refs" }
}

keywords! {
    /// The type of a variable.
    VariableType {
        "text" => Self::Text, "Any text, the default.";
        "int" => Self::Int, "A whole number.";
        "duration" => Self::Duration, "A duration such as 90s.";
        "size" => Self::Size, "A size such as 10GiB.";
    }
    later {}
}

/// The DNS server's policy for dynamic updates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UpdatesKeyword {
    Any,
    Secure,
    None,
}

keywords! {
    /// The DNS server's policy for dynamic updates.
    UpdatesKeyword {
        "any" => Self::Any, "Anybody, the default.";
        "secure" => Self::Secure, "Computers of the domain, who sign; a record stays its owner's.";
        "none" => Self::None, "Nobody: the zone takes no dynamic updates.";
    }
    later {}
}

/// A service of the lab's domain controller: DNS, Active Directory or the NetBIOS name server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DirectoryKeyword {
    Dns,
    Ad,
    Netbios,
}

keywords! {
    /// A service of the directory.
    DirectoryKeyword {
        "dns" => Self::Dns, "The name server.";
        "ad" => Self::Ad, "The domain with its accounts.";
        "netbios" => Self::Netbios, "The NetBIOS name server.";
    }
    later { "time" }
}

keywords! {
    /// The way in which NetBIOS names are registered, in generations that have them.
    NetbiosMode {
        "none" => Self::None, "Not at all.";
        "b-node" => Self::Broadcast, "By broadcast.";
        "p-node" => Self::PointToPoint, "At the name server of the domain, the default.";
        "h-node" => Self::Hybrid, "At the name server; by broadcast while it is silent.";
    }
    later {}
}
