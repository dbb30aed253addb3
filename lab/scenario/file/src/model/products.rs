//! Availability groups, SQL Server's troubles and pools of Storage Spaces Direct.

use std::fmt;
use std::time::Duration;

pub use admin::{GuestState, PoolState, ReplicaRole, ReplicaState, VirtualDiskState};

use super::Selector;

/// A replica of an availability group, on a node of type `N`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Replica<N = String> {
    /// Its node; in a lab file also the role of its failover cluster instance.
    pub node: N,
    /// Synchronous commit, as opposed to asynchronous.
    pub is_synchronous: bool,
    /// Automatic failover, as opposed to manual; only with synchronous commit.
    pub is_automatic: bool,
}

impl Replica {
    /// Reads the private property that has all replicas; see [`base::restype::Hosted::REPLICAS`].
    pub fn all_of(property: &str) -> impl Iterator<Item = Self> {
        property.split(' ').filter_map(|text| {
            let mut parts = text.split(':');
            Some(Self {
                node: parts
                    .next()?
                    .replace("%20", " ")
                    .replace("%3A", ":")
                    .replace("%25", "%"),
                is_synchronous: parts.next()? == "synchronous",
                is_automatic: parts.next()? == "automatic",
            })
        })
    }
}

impl fmt::Display for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let commit = ["asynchronous", "synchronous"][usize::from(self.is_synchronous)];
        let failover = ["manual", "automatic"][usize::from(self.is_automatic)];
        let name = self
            .node
            .replace('%', "%25")
            .replace(' ', "%20")
            .replace(':', "%3A");
        write!(f, "{name}:{commit}:{failover}")
    }
}

/// What goes wrong with SQL Server on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SqlFault {
    /// Its service is down.
    ServiceDown,
    /// It sends no health reports, and works otherwise.
    Unresponsive,
    /// Nothing of it runs, as during a dump: no reports, no commits, no renewal of the lease.
    Stalled,
    /// Its health reports have an error in this component.
    Error(SqlComponent),
}

/// A component of SQL Server's health report (`sp_server_diagnostics`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SqlComponent {
    /// `system`
    System,
    /// `resource`
    Resource,
    /// `query processing`
    QueryProcessing,
    /// `io_subsystem`
    IoSubsystem,
    /// `events`
    Events,
}

impl SqlComponent {
    /// The lowest FailureConditionLevel at which its error fails the resource, if any does
    /// (reference section 16).
    #[must_use]
    pub fn level(self) -> Option<u32> {
        match self {
            Self::System => Some(3),
            Self::Resource => Some(4),
            Self::QueryProcessing => Some(5),
            Self::IoSubsystem | Self::Events => None,
        }
    }

    /// The keyword of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::System => "system",
            Self::Resource => "resource",
            Self::QueryProcessing => "query-processing",
            Self::IoSubsystem => "io-subsystem",
            Self::Events => "events",
        }
    }
}

/// What goes wrong with the product behind a resource.
#[derive(Debug, Clone, PartialEq)]
pub enum ProductFault {
    /// With SQL Server on these nodes; absent: where the resource runs.
    Sql(SqlFault, Option<Selector>),
    /// Live migrations of a virtual machine fail.
    MigrationFails,
}

/// What makes an array a pool of Storage Spaces Direct, on the drives of the cluster's members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pool {
    /// Drives in each node.
    pub drives: u32,
    /// How long the repair of a virtual disk takes.
    pub repair_time: Duration,
    /// What its copies are spread over; absent: racks in a campus cluster, else nodes.
    pub fault_domain: Option<PoolFaultDomain>,
    /// The copies of each logical unit, in file order, where the file gives them.
    pub copies: Vec<Option<u32>>,
}

/// What the copies of a pool are spread over (FaultDomainAwarenessDefault).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PoolFaultDomain {
    /// Nodes.
    Node,
    /// Racks.
    Rack,
}
