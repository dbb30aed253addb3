//! The resolved lab: ranges expanded, variables filled in, inheritance merged, addresses assigned.
//!
//! Everything here has passed the static rules, so a reader may rely on it: every name refers to
//! something that exists, every address lies in its subnet, dependencies have no cycle.
//! What the file leaves out and the generation's table of defaults answers stays an `Option`.

mod action;
mod claim;
mod cluster;
pub mod core;
mod directory;
mod drill;
mod fault;
mod machines;
mod nics;
mod products;
mod programs;
mod random;
mod report;
mod resource;
mod scenario;
mod selector;
mod setting_notes;
mod software;
mod storage;
mod support;
mod workload;

pub use action::{Action, Ending, ObjectKind, Operation, PropertyValue, StartOption};
pub use admin::PendingUpdate;
pub use claim::{
    Bounds, Claim, ClusterState, EXEC_TIMEOUT, Expectation, GroupClaim, NodeChange, NodeClaim,
    ResourceClaim, Timing, VolumeKeyword, WitnessState,
};
pub use cluster::{
    AccessPoint, Cluster, ColdStart, DiskArbitration, Failback, FailoverPolicy, Group, Heartbeat,
    HeartbeatPath, Owners, Priority, Protection, Quorum, Regroup, Resiliency,
    WITNESS_DISK_BYTES_MIN, Witness,
};
pub use directory::{
    AccountFault, Directory, DirectoryFault, NetbiosMode, Prestaged, TimeSource, Updates,
};
pub use drill::{CrashStates, DrillStep, Round};
pub use fault::{
    ArrayFault, CallEffect, CallFault, DatabaseDamage, Fault, FaultKind, Impairment, LunFault,
    NodeFault, Partition, PartitionShape, PathEnds, Probability, ResourceFault, Sides, UpDown,
    Ways,
};
pub use machines::{
    Adapter, Health, HealthProbe, Link, Network, NetworkRole, Node, NodeKind, Router, Site, Subnet,
};
pub use products::{
    GuestState, Pool, PoolFaultDomain, PoolState, ProductFault, Replica, ReplicaRole, ReplicaState,
    SqlComponent, SqlFault, VirtualDiskState,
};
pub use programs::WorkingDirectory;
pub use random::{RandomFault, RandomFaults};
pub use report::{
    Backend, BackendKind, Backends, Clock, Expose, Invariant, Invariants, Keep, Report,
    ReportFormat, Seed, Skipped,
};
pub use resource::{
    Checkpoints, DependencyItem, OnFailure, PollPolicy, RegisteredType, Resource, ResourceKind,
    ResourcePolicy, RestartPolicy,
};
pub use scenario::{Answer, Question, Step, StepKind};
pub use selector::{NicSelector, Selector};
pub use setting_notes::{SettingNote, SettingNotes};
pub use software::{Bind, Port, Software};
pub use storage::{
    Array, BlockSize, CacheLoss, Endpoint, EndpointHost, EndpointKind, External, Lun, LunFormat,
    LunRef, Overwrite, Portal, ReservationSupport, Secret,
};
pub use support::Unsupported;
pub use workload::{Anomaly, Verify, WRITE_NUMBER, Workload, WorkloadCommands, WorkloadKind};

use std::path::PathBuf;

use crate::position::Position;

/// One lab: what exists, what goes wrong in it, what must then be true.
#[derive(Debug, Clone, PartialEq)]
pub struct Lab {
    /// All that the lab was read from in one text, which can be read again anywhere.
    pub text: String,
    /// Names of the files that the lab file includes, as [`Position::file`] counts them from one.
    pub included: Vec<String>,
    /// The directory of the lab file, as an absolute path; absent for text that is in no file.
    pub file_directory: Option<PathBuf>,
    /// Name of the lab.
    pub name: String,
    /// What the lab is for, in one line.
    pub about: About,
    /// Where and how the lab wants to run.
    pub backend: Backend,
    /// Fault domains, in file order.
    pub sites: Vec<Site>,
    /// Network segments, in file order.
    pub networks: Vec<Network>,
    /// What joins network segments, in file order.
    pub routers: Vec<Router>,
    /// Ways that are never good ones, in file order.
    pub links: Vec<Link>,
    /// Machines, ranges expanded, in file order.
    pub nodes: Vec<Node>,
    /// Arrays and their logical units, in file order.
    pub storage: Vec<Array>,
    /// Shares and other services outside the cluster, in file order.
    pub endpoints: Vec<Endpoint>,
    /// What network names register with, if the file says so.
    pub directory: Option<Directory>,
    /// The cluster.
    pub cluster: Cluster,
    /// The settings with which it differs from a real cluster.
    pub setting_notes: SettingNotes,
    /// Rules that must hold all the time.
    pub invariants: Invariants,
    /// Clients that look at something all the time, in file order.
    pub workloads: Vec<Workload>,
    /// From `lab: 3`: limits and `verify` rules pass only on a complete measurement. An outage that
    /// is open when its limit is checked counts to its end.
    pub needs_measurements: bool,
    /// What happens, in order; empty when the file has no scenario.
    pub scenario: Vec<Step>,
    /// What a skipped expectation does to the verdict.
    pub skipped: Skipped,
    /// From `lab: 3`: steps wait for the end of actions and for graceful faults to take effect.
    pub waits_for_steps: bool,
    /// From `lab: 3`: no step begins after one has failed.
    pub stops_at_failure: bool,
    /// From `lab: 4`: `within` counts from the start of its step, not from the end of its action.
    pub within_includes_action: bool,
    /// From `lab: 4`: a step waits until the cluster has settled, if its `within` depends on that.
    pub waits_to_settle: bool,
    /// From `lab: 4`: the file system hides no missing sync, and a workload without a mounted disk
    /// needs a failure too.
    pub checks_durability: bool,
    /// What to write at the end.
    pub report: Report,
}

/// The training index entry of a lab.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct About {
    /// One line: what the lab shows.
    pub title: Option<String>,
    /// `beginner`, `intermediate` or `advanced`.
    pub level: Option<Level>,
    /// What a person learns from it.
    pub objectives: Vec<String>,
}

/// How much a reader should know already.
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
    /// The keyword of lab files.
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
    /// What a machine is to the cluster: one that could be a member and is none is nothing.
    #[must_use]
    pub fn kind_of(&self, node: &Node) -> Option<NodeKind> {
        let is_member = self.cluster.members.contains(&node.name);
        (is_member || node.kind != NodeKind::Member).then_some(node.kind)
    }

    /// Spare servers, in file order: machines that could be members, are none at first, and serve
    /// the lab in no other way. An administrator can add them to the cluster.
    pub fn spares(&self) -> impl Iterator<Item = &Node> {
        let room = base::limits::NODES_MAX.saturating_sub(self.cluster.members.len());
        let outside = self.nodes.iter().filter(|it| self.kind_of(it).is_none());
        outside.filter(|it| !self.is_in_use(&it.name)).take(room)
    }

    fn is_in_use(&self, machine: &String) -> bool {
        let host = EndpointHost::Node(machine.clone());
        let serves_directory = |it: &Directory| {
            let time = it.time.iter().map(|it| &it.machine);
            let mut servers = it.controllers.iter().chain(&it.wins).chain(time);
            servers.any(|it| it == machine)
        };
        self.endpoints.iter().any(|it| it.host == host)
            || self.workloads.iter().any(|it| it.from == *machine)
            || self
                .nodes
                .iter()
                .any(|it| it.name_servers.contains(machine))
            || self.directory.as_ref().is_some_and(serves_directory)
    }

    /// The included file that a place lies in; nothing for the lab file itself.
    #[must_use]
    pub fn included_at(&self, position: Position) -> Option<&str> {
        let place = usize::from(position.file).checked_sub(1)?;
        self.included.get(place).map(String::as_str)
    }

    /// Whether something in the lab lets only so much through in a second.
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

    /// A name as the resources of the cluster say it: without the domain of the lab.
    #[must_use]
    pub fn dns_label<'a>(&self, name: &'a str) -> &'a str {
        let directory = self.directory.as_ref();
        directory.map_or(name, |directory| directory.label(name))
    }

    /// The node of this name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<&Node> {
        self.nodes.iter().find(|node| node.name == name)
    }

    /// The network of this name.
    #[must_use]
    pub fn network(&self, name: &str) -> Option<&Network> {
        self.networks.iter().find(|network| network.name == name)
    }

    /// The array of this name.
    #[must_use]
    pub fn array(&self, name: &str) -> Option<&Array> {
        self.storage.iter().find(|array| array.name == name)
    }

    /// All logical units, array by array.
    pub fn disks(&self) -> impl Iterator<Item = LunRef> {
        self.storage.iter().flat_map(|array| {
            array.luns.iter().map(|lun| LunRef {
                array: array.name.clone(),
                lun: lun.name.clone(),
            })
        })
    }

    /// The logical unit that a reference names.
    #[must_use]
    pub fn lun(&self, reference: &LunRef) -> Option<&Lun> {
        let array = self.array(&reference.array)?;
        array.luns.iter().find(|lun| lun.name == reference.lun)
    }

    /// The group of this name.
    #[must_use]
    pub fn group(&self, name: &str) -> Option<&Group> {
        self.cluster.groups.iter().find(|group| group.name == name)
    }

    /// The endpoint of this name.
    #[must_use]
    pub fn endpoint(&self, name: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|endpoint| endpoint.name == name)
    }
}
