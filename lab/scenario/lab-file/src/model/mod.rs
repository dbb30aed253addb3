//! The resolved lab: ranges expanded, variables filled in, inheritance merged, addresses assigned.
//!
//! Everything here has passed the static rules, so callers may rely on them: every name refers to
//! something that exists, every address lies in its subnet, dependencies have no cycle. A setting
//! that the file omits and whose default depends on the Windows release stays an `Option`.
//!
//! "From `lab: N`" marks a flag that is set for files of format version N or later.

mod action;
mod claim;
mod cluster;
pub mod core;
mod directory;
mod drill;
mod fault;
mod io_hold;
mod machines;
mod nics;
mod products;
mod programs;
mod properties;
mod random;
mod replication;
mod report;
mod resource;
mod scenario;
mod selector;
mod setting_notes;
mod software;
mod storage;
mod support;
mod ticket;
mod times;
mod workload;

pub use action::{Action, Ending, ObjectKind, Operation, PropertyValue, StartOption};
pub use admin_api::PendingUpdate;
pub use claim::{
    Bounds, Claim, ClockStart, ClusterState, EXEC_TIMEOUT, Expectation, GroupClaim, Mode,
    NodeChange, NodeClaim, ResourceClaim, Timing, VolumeKeyword, WitnessState,
};
pub use cluster::{
    AccessPoint, Cluster, ColdStart, DiskArbitration, Failback, Group, Owners, Priority, Quorum,
    Regroup, Witness, witness_disk_min,
};
pub use directory::{
    AccountFault, Directory, DirectoryFault, NetbiosMode, Prestaged, TimeSource, Updates,
};
pub use drill::{CrashStates, DrillCommand, DrillPart, DrillStep, Round};
pub use fault::{
    ArrayFault, CallEffect, CallFault, DatabaseDamage, Fault, FaultKind, Impairment, LunFault,
    NodeFault, Partition, PartitionShape, PathEnds, Probability, ResourceFault, Sides, UpDown,
    Ways,
};
pub use io_hold::{HoldTimer, IoHold};
pub use machines::{
    Adapter, Health, HealthProbe, Link, Network, NetworkRole, Node, NodeKind, Router, Site, Subnet,
};
pub use products::{
    GuestState, Pool, PoolFaultDomain, PoolState, ProductFault, Replica, ReplicaRole, ReplicaState,
    SqlComponent, SqlFault, VirtualDiskState,
};
pub use programs::WorkingDirectory;
pub use properties::{CommonProperties, CommonProperty};
pub use random::{RandomFault, RandomFaults};
pub use replication::{CopyState, Replication, ReplicationChange};
pub use report::{
    Backend, BackendKind, Backends, Clock, Expose, Invariant, Invariants, Keep, Report,
    ReportFormat, Seed, Skipped,
};
pub use resource::{Checkpoints, DependencyItem, RegisteredType, Resource, ResourceKind};
pub use scenario::{Answer, Means, Question, SimpleStep, Start, Step, StepKind};
pub(crate) use selector::glob_matches;
pub use selector::{NicSelector, Selector};
pub use setting_notes::{SettingNote, SettingNotes};
pub use software::{Bind, Boot, Build, Healthcheck, Port, RestartWhen, Software};
pub use storage::{
    Array, BlockSize, CacheLoss, Endpoint, EndpointHost, EndpointKind, External, Lun, LunFormat,
    LunRef, Overwrite, Portal, ReservationSupport, Secret,
};
pub use support::Unsupported;
pub use ticket::Ticket;
pub use times::AssumedTimes;
pub use workload::{Anomaly, Verify, WRITE_NUMBER, Workload, WorkloadCommands, WorkloadKind};

use std::path::PathBuf;

use crate::position::Position;

/// One lab: what exists, what goes wrong in it, what must then be true.
#[derive(Debug, Clone, PartialEq)]
pub struct Lab {
    /// The lab's source with all includes merged, so that it can be parsed again anywhere.
    pub text: String,
    /// The names of the included files. [`Position::file`] is an index into them, counted from one.
    pub included: Vec<String>,
    /// The directory of the lab file, as an absolute path; absent for text that is in no file.
    pub file_directory: Option<PathBuf>,
    /// The names and texts of the scripts beside a built-in lab, which has no directory.
    pub scripts: Vec<(&'static str, &'static str)>,
    /// Name of the lab.
    pub name: String,
    /// The lab's title, level and objectives.
    pub about: About,
    /// The backend, clock and seed that the lab requests.
    pub backend: Backend,
    /// Fault domains, in file order.
    pub sites: Vec<Site>,
    /// Network segments, in file order.
    pub networks: Vec<Network>,
    /// Routers, in file order.
    pub routers: Vec<Router>,
    /// Permanently impaired links, in file order.
    pub links: Vec<Link>,
    /// Machines, ranges expanded, in file order.
    pub nodes: Vec<Node>,
    /// Arrays and their logical units, in file order.
    pub storage: Vec<Array>,
    /// Shares and other services outside the cluster, in file order.
    pub endpoints: Vec<Endpoint>,
    /// The lab's Active Directory, DNS and NetBIOS services, if the file configures them.
    pub directory: Option<Directory>,
    /// The cluster.
    pub cluster: Cluster,
    /// The settings in which the lab differs from a real cluster.
    pub setting_notes: SettingNotes,
    /// Rules that must hold all the time.
    pub invariants: Invariants,
    /// Background clients, in file order.
    pub workloads: Vec<Workload>,
    /// The steps, in order; empty when the file has no scenario.
    pub scenario: Vec<Step>,
    /// Its exercise in repair.
    pub ticket: Option<Ticket>,
    /// The effect on the verdict of an expectation that the backend cannot check.
    pub skipped: Skipped,
    /// Whether no step begins after one has failed; false for rehearsals and tasks.
    pub stops_at_failure: bool,
    /// Whether a run goes on after its last step until timed faults have healed; false for tasks.
    pub awaits_timed_faults: bool,
    /// The state of the cluster at the first step.
    pub start: Start,
    /// The start times that the simulator assumes.
    pub times: AssumedTimes,
    /// The reports and artifacts to write after the run.
    pub report: Report,
}

/// The description of a lab for the list of labs and lessons.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct About {
    /// One line: what the lab shows.
    pub title: Option<String>,
    /// `beginner`, `intermediate` or `advanced`.
    pub level: Option<Level>,
    /// Its learning objectives.
    pub objectives: Vec<String>,
}

/// The level of the intended reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// No clustering experience needed.
    Beginner,
    /// Has run a cluster.
    Intermediate,
    /// Knows quorum arithmetic and multi-site clusters.
    Advanced,
}

impl Level {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Beginner => "beginner",
            Self::Intermediate => "intermediate",
            Self::Advanced => "advanced",
        }
    }
}

impl Lab {
    /// Returns a machine's kind, or `None` for a server of kind `member` that is not in the
    /// cluster.
    #[must_use]
    pub fn kind_of(&self, node: &Node) -> Option<NodeKind> {
        let is_member = self.cluster.members.contains(&node.name);
        (is_member || node.kind != NodeKind::Member).then_some(node.kind)
    }

    /// Returns the spare servers in file order: machines of kind `member` that are not in the
    /// cluster and have no other use in the lab. An administrator can add them to the cluster.
    pub fn spares(&self) -> impl Iterator<Item = &Node> {
        let room = base::limits::NODES_MAX.saturating_sub(self.cluster.members.len());
        let outside = self.nodes.iter().filter(|it| self.kind_of(it).is_none());
        outside.filter(|it| !self.is_in_use(&it.name)).take(room)
    }

    fn is_in_use(&self, machine: &String) -> bool {
        let host = EndpointHost::Node(machine.clone());
        let serves_directory = |it: &Directory| {
            let time = it.time.iter().map(|time| &time.machine);
            let mut servers = it.controllers.iter().chain(&it.wins).chain(time);
            servers.any(|server| server == machine)
        };
        self.endpoints.iter().any(|it| it.host == host)
            || self.workloads.iter().any(|it| it.from == *machine)
            || self
                .nodes
                .iter()
                .any(|it| it.name_servers.contains(machine))
            || self.directory.as_ref().is_some_and(serves_directory)
    }

    /// Returns the name of the included file that a position is in; `None` for the lab file itself.
    #[must_use]
    pub fn included_at(&self, position: Position) -> Option<&str> {
        let place = usize::from(position.file).checked_sub(1)?;
        self.included.get(place).map(String::as_str)
    }

    /// Returns whether any network, router, link or fault has a bandwidth limit.
    #[must_use]
    pub fn has_narrow_lines(&self) -> bool {
        let networks = self.networks.iter().filter_map(|it| it.impairment);
        let routers = self.routers.iter().map(|it| it.link);
        let links = self.links.iter().map(|it| it.impairment);
        let steps = crate::resolve::flatten(&self.scenario);
        let faults = steps.into_iter().filter_map(|step| match &step.kind {
            StepKind::Fault(fault) => fault.kind.impairment(),
            _ => None,
        });
        let mut all = networks.chain(routers).chain(links).chain(faults);
        all.any(|it| it.rate.is_some())
    }

    /// Strips the lab's domain from a name, which gives the form that cluster resources use.
    #[must_use]
    pub fn dns_label<'a>(&self, name: &'a str) -> &'a str {
        let directory = self.directory.as_ref();
        directory.map_or(name, |directory| directory.label(name))
    }

    /// Returns the node with this name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<&Node> {
        self.nodes.iter().find(|node| node.name == name)
    }

    /// Returns the network with this name.
    #[must_use]
    pub fn network(&self, name: &str) -> Option<&Network> {
        self.networks.iter().find(|network| network.name == name)
    }

    /// Returns the array with this name.
    #[must_use]
    pub fn array(&self, name: &str) -> Option<&Array> {
        self.storage.iter().find(|array| array.name == name)
    }

    /// Returns all logical units, array by array.
    pub fn disks(&self) -> impl Iterator<Item = LunRef> {
        self.storage.iter().flat_map(|array| {
            array.luns.iter().map(|lun| LunRef {
                array: array.name.clone(),
                lun: lun.name.clone(),
            })
        })
    }

    /// Returns the logical unit that a reference names.
    #[must_use]
    pub fn lun(&self, reference: &LunRef) -> Option<&Lun> {
        let array = self.array(&reference.array)?;
        array.luns.iter().find(|lun| lun.name == reference.lun)
    }

    /// Returns the group with this name.
    #[must_use]
    pub fn group(&self, name: &str) -> Option<&Group> {
        self.cluster.groups.iter().find(|group| group.name == name)
    }

    /// Returns the endpoint with this name.
    #[must_use]
    pub fn endpoint(&self, name: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|endpoint| endpoint.name == name)
    }
}
