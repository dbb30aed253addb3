//! Availability groups, SQL Server faults and pools of Storage Spaces Direct.

use std::fmt;
use std::time::Duration;

pub use admin_api::{GuestState, PoolState, ReplicaRole, ReplicaState, VirtualDiskState};

use super::Selector;

/// A replica of an availability group, on a node of type `N`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Replica<N = String> {
    /// Its node. In a lab file this may instead name the role of a failover cluster instance.
    pub node: N,
    /// Synchronous commit, as opposed to asynchronous.
    pub is_synchronous: bool,
    /// Automatic failover, as opposed to manual; only with synchronous commit.
    pub is_automatic: bool,
}

impl Replica {
    /// Parses the private property that lists all replicas of an availability group; see
    /// [`base::restype::Hosted::REPLICAS`].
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

/// A fault of SQL Server on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SqlFault {
    /// A database has lost the disk of its log, while the server goes on.
    DatabaseDiskLost,
    /// Its service is down.
    ServiceDown,
    /// It sends no health reports, and works otherwise.
    Unresponsive,
    /// The whole process is stalled, as during a dump: no health reports, commits or lease
    /// renewals.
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
    /// Returns the lowest FailureConditionLevel at which an error in this component fails the
    /// resource; `None` if no level does (`conformance/reference.toml`, section 16).
    #[must_use]
    pub fn level(self) -> Option<u32> {
        match self {
            Self::System => Some(3),
            Self::Resource => Some(4),
            Self::QueryProcessing => Some(5),
            Self::IoSubsystem | Self::Events => None,
        }
    }

    /// Returns its keyword in lab files.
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

/// A fault of the simulated SQL Server or Hyper-V that a resource controls.
#[derive(Debug, Clone, PartialEq)]
pub enum ProductFault {
    /// A fault of SQL Server on these nodes; absent: on the resource's owner.
    Sql(SqlFault, Option<Selector>),
    /// Live migrations of a virtual machine fail.
    MigrationFails,
}

/// The settings of an array that is a Storage Spaces Direct pool on the members' local drives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pool {
    /// Drives in each node.
    pub drives: u32,
    /// The duration of the repair of a virtual disk.
    pub repair_time: Duration,
    /// Whether the drives of a paused node are in maintenance mode.
    pub maintenance_on_pause: bool,
    /// The fault domains that copies of the pool's data are spread over; absent: racks in a campus
    /// cluster, else nodes.
    pub fault_domain: Option<PoolFaultDomain>,
    /// The number of copies of each logical unit, in file order; `None` where the file does not
    /// give it.
    pub copies: Vec<Option<u32>>,
}

/// The fault domains that a pool's copies are spread over (FaultDomainAwarenessDefault).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PoolFaultDomain {
    /// Nodes.
    Node,
    /// Racks.
    Rack,
}
