//! An incident from real logs, reduced to a fault that a lab can inject.

use std::fmt;
use std::time::Duration;

use base::some_of;

use crate::DownObject;

/// A fault that may have caused an incident. Nodes have the names of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// These nodes lose power.
    PowerOff(Vec<String>),
    /// These nodes pause, as a frozen virtual machine does.
    Freeze(Vec<String>),
    /// These nodes cannot reach the others.
    Partition(Vec<String>),
    /// The first adapter of these nodes loses its link.
    AdapterDown(Vec<String>),
    /// The cluster service of these nodes is stopped.
    StopService(Vec<String>),
    /// The process of the cluster service ends on these nodes.
    KillService(Vec<String>),
    /// The witness cannot be reached.
    Witness,
    /// A fault of a resource: the named one, or else the first of a suitable type.
    Resource(Option<String>, ResourceFault),
    /// An administrator moves a role: the named one, or else the first.
    Move(Option<String>),
}

/// A fault of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceFault {
    /// It stops working until it is restarted.
    Fails,
    /// It stops working, and does not come online again.
    StaysBroken,
    /// Its health check does not return.
    Hangs,
    /// Its disk goes offline.
    DiskOffline,
    /// The reservation of its disk is taken by another node.
    ReservationTaken,
    /// The whole SQL Server process stalls.
    SqlStalls,
    /// SQL Server sends no health reports.
    SqlUnresponsive,
    /// SQL Server reports an error.
    SqlError,
    /// The SQL Server service is down.
    SqlDown,
}

/// An incident to play.
#[derive(Clone, Debug)]
pub struct Incident {
    /// The fault.
    pub fault: Fault,
    /// How long the fault lasts; `None` if it stays.
    pub lasts: Option<Duration>,
    /// The roles that were on the first of the fault's nodes.
    pub roles: Vec<String>,
    /// Whether the witness had failed before the fault.
    pub lacks_witness: bool,
    /// The nodes that were out of the cluster before the fault.
    pub lost_before: Vec<String>,
    /// The nodes that were drained before the fault.
    pub drained: Vec<String>,
    /// The objects that went down only after the fault. A later listing has them down too.
    pub lost_after: Vec<DownObject>,
}

impl Incident {
    /// Returns whether the logs show that the witness worked until the fault.
    pub(super) fn had_witness(&self) -> bool {
        self.fault == Fault::Witness || self.lost_after.contains(&DownObject::Witness)
    }
}

impl Fault {
    /// Returns whether it hits nodes, even if none is named.
    #[must_use]
    pub fn is_of_nodes(&self) -> bool {
        !matches!(self, Self::Witness | Self::Move(_) | Self::Resource(..))
    }

    /// Returns the affected nodes; none for a fault of a resource or the witness.
    #[must_use]
    pub fn nodes(&self) -> &[String] {
        match self {
            Self::PowerOff(nodes)
            | Self::Freeze(nodes)
            | Self::Partition(nodes)
            | Self::AdapterDown(nodes)
            | Self::StopService(nodes)
            | Self::KillService(nodes) => nodes,
            Self::Witness | Self::Resource(..) | Self::Move(_) => &[],
        }
    }
}

impl fmt::Display for Incident {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes = match self.fault.nodes() {
            [] => "a node".to_owned(),
            nodes => some_of(nodes),
        };
        match &self.fault {
            Fault::PowerOff(_) => write!(f, "power-off of {nodes}"),
            Fault::Freeze(_) => write!(f, "pause of {nodes}"),
            Fault::Partition(_) => write!(f, "network cut of {nodes}"),
            Fault::AdapterDown(_) => write!(f, "adapter failure on {nodes}"),
            Fault::StopService(_) => write!(f, "stop of the cluster service on {nodes}"),
            Fault::KillService(_) => write!(f, "crash of the cluster service on {nodes}"),
            Fault::Witness => write!(f, "loss of the witness"),
            Fault::Move(role) => write!(f, "move of {}", role.as_deref().unwrap_or("a role")),
            Fault::Resource(name, fault) => {
                let what = match fault {
                    ResourceFault::Fails => "resource failure",
                    ResourceFault::StaysBroken => "lasting resource failure",
                    ResourceFault::Hangs => "resource hang",
                    ResourceFault::DiskOffline => "loss of the disk",
                    ResourceFault::ReservationTaken => "loss of the reservation",
                    ResourceFault::SqlStalls => "stall of SQL Server",
                    ResourceFault::SqlUnresponsive => "silence of SQL Server",
                    ResourceFault::SqlError => "error in SQL Server",
                    ResourceFault::SqlDown => "end of SQL Server",
                };
                write!(f, "{what}")?;
                name.iter().try_for_each(|name| write!(f, " in {name}"))
            }
        }?;
        if let Some(lasts) = self.lasts {
            write!(f, " for {} s", lasts.as_secs())?;
        }
        let witness = self.lacks_witness.then(|| "the witness".to_owned());
        match Vec::from_iter(self.lost_before.iter().cloned().chain(witness)).as_slice() {
            [] => Ok(()),
            lost => write!(f, ", after the loss of {}", some_of(lost)),
        }
    }
}
