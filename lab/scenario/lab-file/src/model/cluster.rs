//! The cluster: members, witness, quorum, groups.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::{Generation, QuorumModel};

use super::{CommonProperties, LunRef, RegisteredType, Resource};
use crate::position::Position;

/// The smallest disk witness (`conformance/reference.toml`, section 4.1, "Disk witness needs").
const WITNESS_DISK_BYTES_MIN: u64 = 512 << 20;

/// Returns the size of the smallest witness disk of a release, in bytes and in words. For the
/// quorum disk of 2003 that is the recommended size (KB 280345).
#[must_use]
pub fn witness_disk_min(release: Generation) -> (u64, &'static str) {
    match release.has(base::Feature::QuorumDevice) {
        true => (500_000_000, "500MB"),
        false => (WITNESS_DISK_BYTES_MIN, "512MiB"),
    }
}

/// The cluster of the lab.
#[derive(Debug, Clone, PartialEq)]
pub struct Cluster {
    /// Network name of the cluster, at most 15 characters.
    pub name: String,
    /// Its position in the file.
    pub position: Position,
    /// The services in which the cluster's name and its network names are registered.
    pub access_point: AccessPoint,
    /// The IP addresses of the cluster name. If there are several, the name needs only one of them
    /// to be online.
    pub addresses: Vec<Ipv4Addr>,
    /// The Windows Server release whose documented defaults and behaviours apply.
    pub generation: Generation,
    /// Names of the member nodes, in order of joining: node ids count up from one in this order.
    pub members: Vec<String>,
    /// The witness.
    pub witness: Witness,
    /// The quorum settings.
    pub quorum: Quorum,
    /// Its Windows properties that have no field here, such as heartbeats and quarantine.
    pub properties: CommonProperties,
    /// The regroup settings that Windows Server does not have.
    pub regroup: Regroup,
    /// The timers of disk arbitration.
    pub disk_arbitration: DiskArbitration,
    /// The delay before the cluster service restarts after an unplanned halt.
    pub service_restart: Option<Duration>,
    /// Whether a group stays offline rather than share a node with a group of its anti-affinity
    /// class.
    pub enforced_anti_affinity: bool,
    /// The resource types that the lab registers, in file order.
    pub resource_types: Vec<RegisteredType>,
    /// The groups, in file order.
    pub groups: Vec<Group>,
}

/// The services in which the cluster's name and its network names are registered
/// (`AdministrativeAccessPoint`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum AccessPoint {
    /// In the domain, if there is one, and in DNS.
    #[default]
    AdAndDns,
    /// In DNS only.
    Dns,
    /// Nowhere: the cluster has no name that clients could use.
    None,
}

/// The witness, which casts the extra vote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Witness {
    /// Nothing.
    None,
    /// A disk.
    Disk(LunRef),
    /// A file share. The field names the [`super::Endpoint`] that serves it.
    Share(String),
    /// A cloud blob. The field names the [`super::Endpoint`] that serves it.
    Cloud(String),
}

/// The quorum settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quorum {
    /// The model, given or derived from the witness.
    pub model: QuorumModel,
    /// The witness vote follows the number of node votes (`WitnessDynamicWeight`).
    pub dynamic_witness: Option<bool>,
    /// The node that loses its vote in an even split (`LowerQuorumPriorityNodeID`).
    pub lower_priority_node: Option<String>,
}

/// The regroup settings that Windows Server does not have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Regroup {
    /// The time from a service's decision to halt until it has exited.
    pub halt: Option<Duration>,
    /// Whether the regroup ends as soon as all nodes have answered, without waiting for the next
    /// tick.
    pub early: bool,
    /// Whether the surviving nodes delay the start of a group until its lost owner must have
    /// stopped it. This applies only if no disk reservation keeps the group from running twice.
    pub waits_for_lost_owner: bool,
}

/// The timers of disk arbitration.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DiskArbitration {
    /// The interval at which the owner checks its reservation (`DiskArbInterval`).
    pub every: Option<Duration>,
    /// The time that a challenger waits for the owner to defend its reservation.
    pub challenge: Option<Duration>,
}

/// A group (role): resources that fail over together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// Name of the group.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Comes online with the cluster (`PersistentState`).
    pub start: bool,
    /// The priority that orders groups when they are started and assigned to nodes.
    pub priority: Priority,
    /// Its possible and preferred owners.
    pub owners: Owners,
    /// Its anti-affinity classes (`AntiAffinityClassNames`). Groups that share one avoid each
    /// other's nodes.
    pub anti_affinity: Vec<String>,
    /// Groups that must be online first, each with the time to wait after it has come online.
    pub after: Vec<(String, Duration)>,
    /// Whether it starts when the cluster forms (`ColdStartSetting`).
    pub cold_start: ColdStart,
    /// An administrator cannot move it (`LockedFromMoving`).
    pub locked: bool,
    /// Its ports that are published on the host.
    pub ports: Vec<super::Port>,
    /// Its Windows properties that have no field here, such as the limit on its failovers.
    pub properties: CommonProperties,
    /// Its failback policy; the default is never.
    pub failback: Failback,
    /// Its resources, in file order.
    pub resources: Vec<Resource>,
}

impl Group {
    /// Returns the resource with this name.
    #[must_use]
    pub fn resource(&self, name: &str) -> Option<&Resource> {
        self.resources.iter().find(|resource| resource.name == name)
    }

    /// Returns a resource's disk: one that it depends on, directly or not, or else the group's only
    /// disk.
    #[must_use]
    pub fn disk_of(&self, name: &str) -> Option<&LunRef> {
        let mut needed = vec![name];
        let mut place = 0;
        while let Some(resource) = needed.get(place).and_then(|name| self.resource(name)) {
            place += 1;
            for provider in resource.depends.iter().flatten() {
                if !needed.contains(&provider.as_str()) {
                    needed.push(provider);
                }
            }
        }
        let disks = self.resources.iter();
        let disks = disks.filter_map(|it| Some((it.name.as_str(), it.kind.lun()?)));
        let disks: Vec<(&str, &LunRef)> = disks.collect();
        let own = disks.iter().find(|(disk, _)| needed.contains(disk));
        let only = disks.first().filter(|_| disks.len() == 1);
        own.or(only).map(|(_, lun)| *lun)
    }
}

/// Whether a group starts when the cluster forms (`ColdStartSetting`: 0, 1, 2; 2016 and later).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ColdStart {
    /// 0: always starts.
    #[default]
    Always,
    /// 1: does not start.
    DoNotStart,
    /// 2: may start.
    Allowed,
}

/// Group priority (`Priority`: 3000, 2000, 1000, 0; 2012 and later).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// 3000
    High,
    /// 2000, the default.
    Medium,
    /// 1000
    Low,
    /// 0: does not come online by itself.
    NoAutoStart,
}

/// The possible and preferred owners of a group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Owners {
    /// Preferred owners, best first; empty: none set.
    pub preferred: Vec<String>,
    /// Possible owners; `None`: every member.
    pub possible: Option<Vec<String>>,
    /// Its owner before the cluster started.
    pub last: Option<String>,
}

/// Whether a group goes back to its preferred owner (`AutoFailbackType` and its window).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failback {
    /// It stays where it is.
    Never,
    /// As soon as the preferred owner is up.
    Immediate,
    /// Between two full hours of the cluster's local time, which may wrap around midnight.
    Window {
        /// `FailbackWindowStart`, 0 to 23.
        from_hour: u8,
        /// `FailbackWindowEnd`, 0 to 23.
        to_hour: u8,
    },
}
