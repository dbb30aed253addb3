//! What administrators ask for, and the answers they get.
//!
//! Properties go by the names that administrators know; `property` has their table.

mod description;
pub mod fault_domains;
mod hang;
pub mod private;
pub mod property;
pub mod replicas;
mod task;

use std::collections::BTreeMap;

use base::migration::Migration;
use base::{DiskId, GroupId, NetworkId, NodeId, ResourceId};
use bottom::csvfs::PageIo;
use middle::database::Value;
use middle::settings::{NodeSettings, Witness};

pub use base::code;
pub use description::Described;
pub use hang::{HangPolicy, HangRecovery};
pub use task::{Task, Work};

use fault_domains::{FaultDomain, FaultDomainChange};
use replicas::ReplicaReport;

use crate::rcm::model::{GroupSettings, ResourceSettings};

/// The group of the disks that no role uses (2008 and later).
pub const AVAILABLE_STORAGE: &str = "Available Storage";
/// The value of the cluster's own key that is 1 while a virtual disk lacks copies. Our name.
pub const SPACE_DEGRADED: &str = "LabSpaceDegraded";

/// One request of an administrator. Any member takes it; it reaches the owner by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminCommand {
    /// Move a group to `to`, or to the best possible node (reference section 3.1).
    MoveGroup { group: GroupId, to: Option<NodeId> },
    /// As `MoveGroup`, but a target that cannot take the group now gets it once it can (2012 and
    /// later; move flag 4, reference section 3.1).
    QueueMove { group: GroupId, to: Option<NodeId> },
    /// As `MoveGroup`, by rules of its own (2012 and later).
    MoveGroupBy {
        group: GroupId,
        to: Option<NodeId>,
        rules: MoveRules,
    },
    /// Bring a group online and keep it so.
    OnlineGroup { group: GroupId },
    /// Take a group offline and keep it so.
    OfflineGroup { group: GroupId },
    /// Bring a resource online, and what it depends on.
    OnlineResource { resource: ResourceId },
    /// Take a resource offline, and what depends on it. Its dependents come back with it.
    OfflineResource { resource: ResourceId },
    /// Treat a resource as inoperable (FailClusterResource).
    FailResource { resource: ResourceId },
    /// Let a node take no new groups; with `drain`, move its groups away.
    PauseNode { node: NodeId, drain: bool },
    /// Let a node take no new groups, and move its groups to another one (2012 and later).
    DrainTo { node: NodeId, to: NodeId },
    /// End a pause, and move the groups back that were drained from the node if that is asked for.
    ResumeNode {
        node: NodeId,
        failback: Option<DrainFailback>,
    },
    /// CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE of a disk: what its health checks answer is ignored.
    /// `at` names the node that has to own it, as Windows Server's call can.
    SetMaintenanceMode {
        resource: ResourceId,
        on: bool,
        at: Option<NodeId>,
    },
    /// A program on node `at` reads or writes a page of the shared file of a cluster shared volume.
    /// Answered by `Data` or `Done`.
    VolumeIo {
        resource: ResourceId,
        at: NodeId,
        io: PageIo,
    },
    /// A control code of a resource. Answered by `Data`.
    ControlResource {
        resource: ResourceId,
        code: u32,
        input: Vec<u8>,
    },
    /// A control code of a resource type, by its product string. Answered by `Data`.
    ControlType {
        label: String,
        code: u32,
        input: Vec<u8>,
    },
    /// A control code of the cluster. Answered by `Data`.
    ControlCluster { code: u32, input: Vec<u8> },
    /// A property. Answered by `Value`.
    GetProperty { object: Object, name: String },
    /// All objects that the node knows. Answered by `Objects`.
    ListObjects,
    /// All properties of an object. Answered by `Properties`.
    ListProperties { object: Object },
    /// Everything that the node knows of all objects; with `own`, of those alone that it acts for:
    /// itself, and the groups that it owns. Answered by `Description`.
    Describe { own: bool },
    /// Set a property; all members have it when the answer comes.
    SetProperty {
        object: Object,
        name: String,
        value: Value,
    },
    /// Set a private property, or, without a value, forget what was set. With `create`, one that
    /// the object does not have yet is made.
    SetPrivate {
        object: Object,
        name: String,
        value: Option<Value>,
        create: bool,
    },
    /// Take a node out of the configuration; if it is a member, its service ends
    /// (Remove-ClusterNode).
    EvictNode { node: NodeId },
    /// Take a node into the configuration (Add-ClusterNode).
    AddNode {
        node: NodeId,
        settings: NodeSettings,
    },
    /// Raise the functional level of the cluster to the release that all of its nodes run
    /// (Update-ClusterFunctionalLevel).
    UpdateFunctionalLevel,
    /// Change the quorum model: another witness, or whether the disk counts alone
    /// (Set-ClusterQuorum). `endpoint` tells file shares and cloud accounts apart.
    SetQuorum {
        witness: Witness,
        endpoint: u8,
        disk_only: bool,
    },
    /// Put a disk that is not clustered yet into Available Storage, online (Add-ClusterDisk).
    AddDisk { disk: DiskId },
    /// As `ChangeResourceGroup`, to an Available Storage that does not exist yet.
    MoveToAvailableStorage { resource: ResourceId },
    /// As `MoveGroup`, for an Available Storage that does not exist yet.
    PlaceAvailableStorage { to: Option<NodeId> },
    /// Make a disk of Available Storage a Cluster Shared Volume in a group of its own, or return it
    /// (Add-ClusterSharedVolume, Remove-ClusterSharedVolume).
    SetSharedVolume { resource: ResourceId, shared: bool },
    /// Change the tree of fault domains (2016 and later).
    ChangeFaultDomains { change: FaultDomainChange },
    /// Make a group (Add-ClusterGroup), with resources if any are given; it stays offline until
    /// somebody brings it online. The resources have numbers that settings and dependencies refer
    /// to; the cluster gives its own.
    CreateGroup {
        settings: Box<GroupSettings>,
        resources: BTreeMap<ResourceId, ResourceSettings>,
    },
    /// Delete a group that is offline (Remove-ClusterGroup), with its resources if that is asked
    /// for; else it has to be empty. Its disks return to Available Storage.
    DeleteGroup {
        group: GroupId,
        with_resources: bool,
    },
    /// Make a resource in the group that its settings name (Add-ClusterResource); it stays offline
    /// until somebody brings it online.
    CreateResource { settings: Box<ResourceSettings> },
    /// Delete a resource that is offline and that nothing depends on (Remove-ClusterResource).
    DeleteResource { resource: ResourceId },
    /// Put a resource, and all that depends on it or that it depends on, into another group of the
    /// same owner (Move-ClusterResource).
    ChangeResourceGroup {
        resource: ResourceId,
        group: GroupId,
    },
    /// Have a resource depend on another one as well (Add-ClusterResourceDependency).
    AddDependency {
        resource: ResourceId,
        provider: ResourceId,
    },
    /// Have a resource no longer depend on another one (Remove-ClusterResourceDependency).
    RemoveDependency {
        resource: ResourceId,
        provider: ResourceId,
    },
    /// Let a node own a resource that it may not own (Set-ClusterOwnerNode).
    AddPossibleOwner { resource: ResourceId, node: NodeId },
    /// Have a node no longer own a resource (Set-ClusterOwnerNode).
    RemovePossibleOwner { resource: ResourceId, node: NodeId },
    /// Register a resource type (Add-ClusterResourceType); `dll` is its DllName.
    CreateResourceType {
        name: String,
        display_name: String,
        dll: String,
    },
    /// Unregister a resource type that no resource has (Remove-ClusterResourceType).
    DeleteResourceType { name: String },
    /// Move a group's virtual machine (Move-ClusterVirtualMachineRole). Answered when the guest is
    /// ready to leave its node, or has failed to.
    MigrateMachine {
        group: GroupId,
        to: Option<NodeId>,
        migration: Migration,
    },
    /// Make a replica of an availability group the primary (Switch-SqlAvailabilityGroup).
    FailOverReplica {
        resource: ResourceId,
        to: NodeId,
        allow_data_loss: bool,
    },
    /// Let a suspended replica follow the primary, which drops the writes that only it has.
    ResumeReplica { resource: ResourceId, node: NodeId },
    /// From SQL Server on the owner of an availability group: record the state of its replicas.
    ReportReplicas {
        resource: ResourceId,
        report: ReplicaReport,
    },
    /// From Storage Spaces Direct: whether any virtual disk lacks copies.
    ReportSpaces { degraded: bool },
    /// Wait for the end of a task. Answered by `Done` if it has succeeded and by `Refused` with the
    /// cause if it has failed. It is not passed on: a member that is not responsible for the group
    /// or node, or no longer, refuses with ERROR_HOST_NODE_NOT_GROUP_OWNER.
    AwaitTask { task: Task },
}

impl AdminCommand {
    /// Whether it may change the cluster database or the state of an object. Such a command is
    /// validated by a node that has the cluster's lock, after every update before it.
    #[must_use]
    pub fn writes(&self) -> bool {
        let is_for_others = matches!(
            self,
            Self::VolumeIo { .. }
                | Self::ControlResource { .. }
                | Self::ControlType { .. }
                | Self::ControlCluster { .. }
                | Self::AwaitTask { .. }
        );
        !self.is_read() && !is_for_others
    }

    /// Whether it adds a node, or creates, deletes, renames or rearranges groups or resources.
    #[must_use]
    pub fn changes_objects(&self) -> bool {
        if let Self::SetProperty { name, .. } = self {
            let names = ["Name", "DependencyExpression"];
            let is_it = |it: &&str| it.eq_ignore_ascii_case(name);
            return names.iter().any(is_it) || private::is_started_with(name);
        }
        matches!(
            self,
            Self::CreateGroup { .. }
                | Self::AddNode { .. }
                | Self::SetQuorum { .. }
                | Self::AddDisk { .. }
                | Self::MoveToAvailableStorage { .. }
                | Self::PlaceAvailableStorage { .. }
                | Self::SetSharedVolume { .. }
                | Self::DeleteGroup { .. }
                | Self::CreateResource { .. }
                | Self::DeleteResource { .. }
                | Self::ChangeResourceGroup { .. }
                | Self::AddDependency { .. }
                | Self::RemoveDependency { .. }
                | Self::AddPossibleOwner { .. }
                | Self::RemovePossibleOwner { .. }
                | Self::CreateResourceType { .. }
                | Self::DeleteResourceType { .. }
                | Self::SetPrivate { .. }
        )
    }

    /// Whether it only asks for properties or objects.
    #[must_use]
    pub fn is_read(&self) -> bool {
        matches!(
            self,
            Self::GetProperty { .. }
                | Self::ListProperties { .. }
                | Self::ListObjects
                | Self::Describe { .. }
        )
    }
}

/// Rules of one move, by the flags that ask for them (reference section 3.1). The numbers of the
/// flags are sourced, what they do is read from their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct MoveRules {
    /// 1: a group that is locked from moving goes all the same.
    pub ignores_lock: bool,
    /// 2: a group that does not come online at its target goes back.
    pub returns: bool,
    /// 32: it comes online beside groups that it avoids, even where that is enforced.
    pub ignores_affinity: bool,
}

/// Which drained groups return to a node that resumes (Resume-ClusterNode -Failback).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrainFailback {
    /// All of them.
    Immediate,
    /// Those whose failback policy allows it at this hour.
    Policy,
}

/// What has properties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Object {
    /// The cluster.
    Cluster,
    /// A group.
    Group { group: GroupId },
    /// A resource.
    Resource { resource: ResourceId },
    /// A resource type, by its product string.
    Type { label: String },
    /// A node.
    Node { node: NodeId },
    /// A network.
    Network { network: NetworkId },
    /// The interface of a node on a network.
    Interface { node: NodeId, network: NetworkId },
}

/// An object as the object manager knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The object.
    pub object: Object,
    /// Its name.
    pub name: String,
    /// The node that acts for it, where one does.
    pub owner: Option<NodeId>,
    /// Its state in words.
    pub state: String,
}

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminReply {
    /// Carried out.
    Done,
    /// Begun: the operation has succeeded when all of these have (ERROR_IO_PENDING in Windows).
    Accepted { tasks: Vec<Task> },
    /// What a control code answered.
    Data { bytes: Vec<u8> },
    /// The value of a property.
    Value { value: Value },
    /// Properties by name.
    Properties { values: Vec<(String, Value)> },
    /// Objects, kind by kind.
    Objects { entries: Vec<Entry> },
    /// Objects with all that is known of them, kind by kind, and the fault domains.
    Description {
        objects: Vec<Described>,
        fault_domains: Vec<(u32, FaultDomain)>,
    },
    /// Not carried out. `code` is the Windows error number; `definite` tells whether it certainly
    /// had no effect.
    Refused {
        code: u32,
        reason: String,
        definite: bool,
    },
}

wire::codec!(enum AdminCommand {
    0 = MoveGroup { group, to },
    1 = OnlineGroup { group },
    2 = OfflineGroup { group },
    3 = OnlineResource { resource },
    4 = OfflineResource { resource },
    5 = FailResource { resource },
    6 = PauseNode { node, drain },
    7 = ResumeNode { node, failback },
    8 = SetMaintenanceMode { resource, on, at },
    9 = ControlResource { resource, code, input },
    10 = ControlType { label, code, input },
    11 = GetProperty { object, name },
    12 = ListProperties { object },
    13 = SetProperty { object, name, value },
    14 = Describe { own },
    15 = SetPrivate { object, name, value, create },
    16 = DrainTo { node, to },
    20 = EvictNode { node },
    21 = AddNode { node, settings },
    22 = SetQuorum { witness, endpoint, disk_only },
    23 = UpdateFunctionalLevel,
    24 = AddDisk { disk },
    25 = MoveToAvailableStorage { resource },
    26 = PlaceAvailableStorage { to },
    27 = SetSharedVolume { resource, shared },
    28 = ChangeFaultDomains { change },
    30 = VolumeIo { resource, at, io },
    31 = QueueMove { group, to },
    32 = ListObjects,
    33 = ControlCluster { code, input },
    34 = MoveGroupBy { group, to, rules },
    40 = CreateGroup { settings, resources },
    41 = DeleteGroup { group, with_resources },
    42 = CreateResource { settings },
    43 = DeleteResource { resource },
    44 = ChangeResourceGroup { resource, group },
    45 = AddDependency { resource, provider },
    46 = RemoveDependency { resource, provider },
    47 = AddPossibleOwner { resource, node },
    48 = RemovePossibleOwner { resource, node },
    49 = CreateResourceType { name, display_name, dll },
    50 = DeleteResourceType { name },
    60 = MigrateMachine { group, to, migration },
    61 = FailOverReplica { resource, to, allow_data_loss },
    62 = ResumeReplica { resource, node },
    63 = ReportReplicas { resource, report },
    64 = ReportSpaces { degraded },
    70 = AwaitTask { task },
});
wire::codec!(enum DrainFailback { 0 = Immediate, 1 = Policy });
wire::codec!(struct MoveRules { ignores_lock, returns, ignores_affinity });
wire::codec!(enum Object {
    0 = Cluster,
    1 = Group { group },
    2 = Resource { resource },
    3 = Type { label },
    4 = Node { node },
    5 = Network { network },
    6 = Interface { node, network },
});
wire::codec!(struct Entry { object, name, owner, state });
wire::codec!(enum AdminReply {
    0 = Done,
    1 = Refused { code, reason, definite },
    2 = Data { bytes },
    3 = Value { value },
    4 = Properties { values },
    5 = Objects { entries },
    6 = Description { objects, fault_domains },
    7 = Accepted { tasks },
});
