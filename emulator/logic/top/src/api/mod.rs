//! The commands of administrators, and the replies to them.
//!
//! Properties are identified by their Windows names; `property` looks them up.

mod description;
pub mod disks;
pub mod fault_domains;
mod hang;
pub mod private;
pub mod property;
pub mod replicas;
mod task;

use std::collections::BTreeMap;

use base::migration::Migration;
use base::{DiskId, GroupId, NetworkId, NodeId, NodeSet, ResourceId};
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
/// A value of the root key that is 1 while a virtual disk is degraded. The name is ours.
pub const SPACE_DEGRADED: &str = "LabSpaceDegraded";

/// A request of an administrator. Any member accepts it and forwards it to the responsible node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminCommand {
    /// Move a group to `to`, or to the best possible node (reference section 3.1).
    MoveGroup { group: GroupId, to: Option<NodeId> },
    /// As `MoveGroup`, but if the target cannot take the group yet, the move waits until it can
    /// (2012 and later; move flag 4, reference section 3.1).
    QueueMove { group: GroupId, to: Option<NodeId> },
    /// As `MoveGroup`, with move flags (2012 and later).
    MoveGroupBy {
        group: GroupId,
        to: Option<NodeId>,
        rules: MoveRules,
    },
    /// Bring a group online and keep it so.
    OnlineGroup { group: GroupId },
    /// Take a group offline and keep it so.
    OfflineGroup { group: GroupId },
    /// Bring a resource and its providers online.
    OnlineResource { resource: ResourceId },
    /// Take a resource and its dependents offline. The dependents come back online when the
    /// resource does.
    OfflineResource { resource: ResourceId },
    /// Treat a resource as inoperable (FailClusterResource).
    FailResource { resource: ResourceId },
    /// Pause a node, so that it takes no new groups; with `drain`, move its groups away.
    PauseNode { node: NodeId, drain: bool },
    /// Pause a node, and move its groups to the node `to` (2012 and later).
    DrainTo { node: NodeId, to: NodeId },
    /// Resume a paused node; with `failback`, move back the groups that were drained from it.
    ResumeNode {
        node: NodeId,
        failback: Option<DrainFailback>,
    },
    /// Set the maintenance mode of a disk (CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE), in which the
    /// results of its health checks are ignored. `at`, if given, must be the disk's owner, like the
    /// host node in Windows Server's call.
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
    /// Send a control code to a resource. Answered by `Data`.
    ControlResource {
        resource: ResourceId,
        code: u32,
        input: Vec<u8>,
    },
    /// Send a control code to the resource type named `label`. Answered by `Data`.
    ControlType {
        label: String,
        code: u32,
        input: Vec<u8>,
    },
    /// Send a control code to the cluster. Answered by `Data`.
    ControlCluster { code: u32, input: Vec<u8> },
    /// Read a property. Answered by `Value`.
    GetProperty { object: Object, name: String },
    /// List all objects. Answered by `Objects`.
    ListObjects,
    /// Read all properties of an object. Answered by `Properties`.
    ListProperties { object: Object },
    /// Describe all objects; with `own`, only this node and the groups and resources that it owns.
    /// Answered by `Description`.
    Describe { own: bool },
    /// Set a property. The reply is sent once the change is committed.
    SetProperty {
        object: Object,
        name: String,
        value: Value,
    },
    /// Set a private property, or delete it if `value` is `None`. With `create`, a property that
    /// the object does not have yet is created.
    SetPrivate {
        object: Object,
        name: String,
        value: Option<Value>,
        create: bool,
    },
    /// Remove a node from the configuration; if it is a member, its service ends
    /// (Remove-ClusterNode).
    EvictNode { node: NodeId },
    /// Add a node to the configuration (Add-ClusterNode).
    AddNode {
        node: NodeId,
        settings: NodeSettings,
    },
    /// Raise the functional level of the cluster to the release that all of its nodes run
    /// (Update-ClusterFunctionalLevel).
    UpdateFunctionalLevel,
    /// Change the witness or the quorum model (Set-ClusterQuorum). With `disk_only`, the disk has
    /// the only vote. `endpoint` identifies the file share or cloud account.
    SetQuorum {
        witness: Witness,
        endpoint: u8,
        disk_only: bool,
    },
    /// Put a disk that is not clustered yet into Available Storage, online (Add-ClusterDisk).
    AddDisk { disk: DiskId },
    /// As `ChangeResourceGroup` to Available Storage, creating that group first.
    MoveToAvailableStorage { resource: ResourceId },
    /// As `MoveGroup` for Available Storage, when that group does not exist yet: create the group
    /// on `to`.
    PlaceAvailableStorage { to: Option<NodeId> },
    /// Make a disk of Available Storage a Cluster Shared Volume in a group of its own, or return it
    /// (Add-ClusterSharedVolume, Remove-ClusterSharedVolume).
    SetSharedVolume { resource: ResourceId, shared: bool },
    /// Change the tree of fault domains (2016 and later).
    ChangeFaultDomains { change: FaultDomainChange },
    /// Create a group (Add-ClusterGroup) with the given resources; it starts offline. The keys of
    /// `resources` are temporary IDs that the settings and dependencies refer to; the cluster
    /// assigns the real ones.
    CreateGroup {
        settings: Box<GroupSettings>,
        resources: BTreeMap<ResourceId, ResourceSettings>,
    },
    /// Delete an offline group (Remove-ClusterGroup). It must be empty unless `with_resources` is
    /// set. Its disks return to Available Storage.
    DeleteGroup {
        group: GroupId,
        with_resources: bool,
    },
    /// Create a resource in the group that its settings name (Add-ClusterResource); it starts
    /// offline.
    CreateResource { settings: Box<ResourceSettings> },
    /// Delete a resource that is offline and that nothing depends on (Remove-ClusterResource).
    DeleteResource { resource: ResourceId },
    /// Move a resource with its whole dependency tree into another group of the same owner
    /// (Move-ClusterResource).
    ChangeResourceGroup {
        resource: ResourceId,
        group: GroupId,
    },
    /// Add a dependency (Add-ClusterResourceDependency).
    AddDependency {
        resource: ResourceId,
        provider: ResourceId,
    },
    /// Remove a dependency (Remove-ClusterResourceDependency).
    RemoveDependency {
        resource: ResourceId,
        provider: ResourceId,
    },
    /// Add a node to a resource's possible owners (Set-ClusterOwnerNode).
    AddPossibleOwner { resource: ResourceId, node: NodeId },
    /// Remove a node from a resource's possible owners (Set-ClusterOwnerNode).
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
    /// ready to leave its node, or the migration has failed.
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
    /// Resume a suspended replica. It discards the writes that the primary does not have.
    ResumeReplica { resource: ResourceId, node: NodeId },
    /// From SQL Server on the owner of an availability group: record the state of its replicas.
    ReportReplicas {
        resource: ResourceId,
        report: ReplicaReport,
    },
    /// From Storage Spaces Direct: whether any virtual disk is degraded.
    ReportSpaces { degraded: bool },
    /// From asynchronous replication: the nodes that are at the destination of a disk now.
    ReportDestination { disk: DiskId, nodes: NodeSet },
    /// Wait for the end of a task. Answered by `Done` if it has succeeded and by `Refused` with the
    /// cause if it has failed. The command is not forwarded: a member that is not responsible for
    /// the group or node refuses it with ERROR_HOST_NODE_NOT_GROUP_OWNER.
    AwaitTask { task: Task },
}

impl AdminCommand {
    /// Returns whether the command may change the cluster database or the state of an object. Such
    /// a command is validated under the global update lock, after all earlier updates.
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

    /// Returns whether the command adds a node, or creates, deletes, renames or rearranges groups
    /// or resources.
    #[must_use]
    pub fn changes_objects(&self) -> bool {
        if let Self::SetProperty { name, .. } = self {
            let names = ["Name", "DependencyExpression"];
            let is_it = |it: &&str| it.eq_ignore_ascii_case(name);
            return names.iter().any(is_it) || private::is_start_parameter(name);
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

    /// Returns whether the command only reads properties or objects.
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

/// The flags of a move (reference section 3.1). Their numbers are sourced; their effects are
/// inferred from their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct MoveRules {
    /// Flag 1: the group moves even if it is locked from moving.
    pub ignores_lock: bool,
    /// Flag 2: the group returns to its source if it does not come online on the target.
    pub returns: bool,
    /// Flag 32: the group ignores anti-affinity on the target, even if that is enforced.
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

/// A cluster object that has properties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Object {
    /// The cluster.
    Cluster,
    /// A group.
    Group { group: GroupId },
    /// A resource.
    Resource { resource: ResourceId },
    /// A resource type, by its name.
    Type { label: String },
    /// A node.
    Node { node: NodeId },
    /// A network.
    Network { network: NetworkId },
    /// The interface of a node on a network.
    Interface { node: NodeId, network: NetworkId },
}

/// An object with its name, owner and state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The object.
    pub object: Object,
    /// Its name.
    pub name: String,
    /// The node that owns it, if any.
    pub owner: Option<NodeId>,
    /// Its state as text.
    pub state: String,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminReply {
    /// The command has been carried out.
    Done,
    /// The operation has begun, and succeeds when all `tasks` do (ERROR_IO_PENDING in Windows).
    Accepted { tasks: Vec<Task> },
    /// The output of a control code, or the data read from a shared volume.
    Data { bytes: Vec<u8> },
    /// The value of a property.
    Value { value: Value },
    /// Properties by name.
    Properties { values: Vec<(String, Value)> },
    /// Objects, grouped by kind.
    Objects { entries: Vec<Entry> },
    /// Full descriptions of objects, grouped by kind, and the fault domains.
    Description {
        objects: Vec<Described>,
        fault_domains: Vec<(u32, FaultDomain)>,
    },
    /// The command was refused or failed. `code` is the Windows error number; `definite` is true if
    /// the command certainly had no effect.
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
    65 = ReportDestination { disk, nodes },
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
