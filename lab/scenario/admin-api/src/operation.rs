//! Administrative operations, which refer to cluster objects by name.

use crate::Value;

api! {
    /// An operation of an administrator.
    ///
    /// A `resource` is `GROUP/RESOURCE`, or the name alone if only one group has it. Each of
    /// `nodes` is a name or a selector of lab files. A `disk` is `ARRAY/LUN`.
    #[serde(tag = "action", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
    pub enum Operation {
        /// Lists all objects. Answered by `objects`.
        ListObjects,
        /// Reads all properties of an object. Answered by `properties`.
        GetProperties { target: ObjectRef },
        /// Reads one property. Answered by `value`.
        GetProperty { target: ObjectRef, name: String },
        /// Sets a property by its documented name.
        SetProperty { target: ObjectRef, name: String, value: Value },
        /// Sets a private property, or deletes it without a value (Set-ClusterParameter).
        SetPrivateProperty {
            target: ObjectRef,
            name: String,
            value: Option<Value>,
            /// Create the property if the object does not have it.
            #[serde(default)]
            create: bool,
        },
        /// Moves a group to a node, or to the best possible one (Move-ClusterGroup).
        MoveGroup {
            group: String,
            to: Option<String>,
            /// Queue the move if the node cannot take the group now; excludes the other flags.
            #[serde(default)]
            queue: bool,
            /// Move a group that is locked.
            #[serde(default)]
            ignore_lock: bool,
            /// Move the group back if it does not come online.
            #[serde(default)]
            return_on_error: bool,
            /// Ignore enforced anti-affinity.
            #[serde(default)]
            ignore_anti_affinity: bool,
        },
        /// Moves a group's virtual machine, to the best possible node without `to`
        /// (Move-ClusterVirtualMachineRole). Refused if the migration fails.
        MigrateVirtualMachine { group: String, to: Option<String>, migration: MigrationType },
        /// Makes the replica on a node the primary of a group's availability group
        /// (Switch-SqlAvailabilityGroup).
        FailOverAvailabilityGroup {
            group: String,
            to: String,
            /// Force it if a planned failover is not possible.
            #[serde(default)]
            allow_data_loss: bool,
        },
        /// Resumes a replica that a forced failover has suspended (Resume-SqlAvailabilityDatabase).
        ResumeReplica { group: String, node: String },
        /// Brings a group online (Start-ClusterGroup).
        OnlineGroup { group: String },
        /// Takes a group offline (Stop-ClusterGroup).
        OfflineGroup { group: String },
        /// Creates an empty group (Add-ClusterGroup).
        CreateGroup { group: String },
        /// Deletes a group that is offline (Remove-ClusterGroup).
        DeleteGroup {
            group: String,
            /// Also delete its resources, except disks, which return to Available Storage.
            #[serde(default)]
            with_resources: bool,
        },
        /// Brings a resource online (Start-ClusterResource).
        OnlineResource { resource: String },
        /// Takes a resource offline (Stop-ClusterResource).
        OfflineResource { resource: String },
        /// Treats a resource as failed (Test-ClusterResourceFailure).
        FailResource { resource: String },
        /// Repairs the computer object of a network name.
        RepairResource {
            resource: String,
            /// Only register the name in DNS again (Update-ClusterNetworkNameResource).
            #[serde(default)]
            dns_only: bool,
        },
        /// Turns maintenance mode of a disk on or off (Suspend-ClusterResource).
        SetMaintenance { resource: String, on: bool },
        /// Creates an offline resource with default properties (Add-ClusterResource).
        CreateResource {
            group: String,
            name: String,
            resource_type: String,
            /// The disk of a Physical Disk resource.
            disk: Option<String>,
        },
        /// Deletes a resource that is offline (Remove-ClusterResource).
        DeleteResource { resource: String },
        /// Moves a resource to another group (Move-ClusterResource).
        MoveResource { resource: String, group: String },
        /// Adds or removes a dependency on a resource of the same group.
        SetDependency {
            resource: String,
            provider: String,
            #[serde(default)]
            remove: bool,
        },
        /// Adds or removes possible owners of a resource (Set-ClusterOwnerNode).
        SetPossibleOwners {
            resource: String,
            nodes: Vec<String>,
            #[serde(default)]
            remove: bool,
        },
        /// Registers a resource type (Add-ClusterResourceType).
        CreateResourceType { name: String, dll: String, display_name: Option<String> },
        /// Unregisters a resource type that no resource has (Remove-ClusterResourceType).
        DeleteResourceType { name: String },
        /// Adds a disk to Available Storage and brings it online (Add-ClusterDisk).
        AddDisk { disk: String },
        /// Makes a disk of Available Storage a Cluster Shared Volume (Add-ClusterSharedVolume).
        AddSharedVolume { resource: String },
        /// Returns a Cluster Shared Volume to Available Storage (Remove-ClusterSharedVolume).
        RemoveSharedVolume { resource: String },
        /// Reads a page of a Cluster Shared Volume on a node. Answered by `value`.
        ReadVolume { resource: String, node: String, page: u32 },
        /// Writes a page of a Cluster Shared Volume on a node.
        WriteVolume { resource: String, node: String, page: u32, text: String },
        /// Pauses a node, which keeps its groups (Suspend-ClusterNode).
        PauseNode { node: String },
        /// Pauses a node and moves its groups away, all to one node if `to` is given.
        DrainNode { node: String, to: Option<String> },
        /// Resumes a node (Resume-ClusterNode).
        ResumeNode {
            node: String,
            /// Bring back the groups that were drained.
            #[serde(default)]
            failback: bool,
            /// With `failback`: only those whose failback policy allows it at this hour.
            #[serde(default)]
            by_policy: bool,
        },
        /// Starts the cluster service (Start-ClusterNode).
        StartNodes {
            nodes: Vec<String>,
            option: Option<StartOption>,
            /// Instead of `option`, a switch as after `net start clussvc`, such as `/fq`.
            service_switch: Option<String>,
        },
        /// Stops the cluster service gracefully (Stop-ClusterNode).
        StopNodes { nodes: Vec<String> },
        /// Evicts nodes (Remove-ClusterNode).
        EvictNodes { nodes: Vec<String> },
        /// Removes the cluster configuration from evicted nodes (Clear-ClusterNode).
        ClearNodes { nodes: Vec<String> },
        /// Adds nodes to the cluster (Add-ClusterNode).
        AddNodes { nodes: Vec<String> },
        /// Restarts nodes with another release of Windows Server, such as `2022`.
        UpgradeNodes { nodes: Vec<String>, release: String },
        /// Raises the functional level (Update-ClusterFunctionalLevel).
        UpdateFunctionalLevel,
        /// Changes the witness and the quorum model (Set-ClusterQuorum).
        SetQuorum {
            witness: Witness,
            /// Only the disk has a vote.
            #[serde(default)]
            disk_only: bool,
        },
        /// Creates a site, rack or chassis (New-ClusterFaultDomain).
        CreateFaultDomain { domain: FaultDomain },
        /// Changes the given fields of a fault domain or node (Set-ClusterFaultDomain).
        SetFaultDomain {
            name: String,
            new_name: Option<String>,
            /// The parent fault domain; empty for none.
            parent: Option<String>,
            description: Option<String>,
            location: Option<String>,
        },
        /// Deletes an empty site, rack or chassis (Remove-ClusterFaultDomain).
        DeleteFaultDomain { name: String },
        /// Replaces all fault domains (Set-ClusterFaultDomainXML).
        ReplaceFaultDomains { domains: Vec<FaultDomain> },
    }

    /// The kind of VM migration: running, saved and restored, or with a boot on the target.
    #[derive(Copy, Eq)]
    #[serde(rename_all = "kebab-case")]
    pub enum MigrationType { Live, Quick, Shutdown, TurnOff }

    /// The definition of a fault domain.
    pub struct FaultDomain {
        /// Its name.
        pub name: String,
        /// Its level.
        pub kind: FaultDomainKind,
        /// The parent fault domain.
        pub parent: Option<String>,
        /// Free text.
        pub description: Option<String>,
        /// Free text.
        pub location: Option<String>,
    }

    /// The levels of fault domains, the outermost first.
    #[derive(Copy, Eq)]
    #[serde(rename_all = "kebab-case")]
    pub enum FaultDomainKind { Site, Rack, Chassis, Node }

    /// An object that has properties.
    #[schemars(rename = "Target")]
    pub struct ObjectRef {
        /// The kind of object.
        pub kind: Kind,
        /// Its name: `GROUP/RESOURCE` of a resource, `NODE/NETWORK` of an interface. The cluster
        /// needs none.
        pub name: Option<String>,
    }

    /// The kinds of cluster objects.
    #[derive(Copy, Eq)]
    #[serde(rename_all = "kebab-case")]
    pub enum Kind { Cluster, Node, Network, Interface, Group, Resource, Type }

    /// The quorum witness. An `endpoint` is one that the lab file declares, by name or UNC path.
    /// A simulated lab also takes any other UNC path or storage account.
    #[serde(tag = "kind", rename_all = "kebab-case")]
    pub enum Witness {
        /// No witness.
        None,
        /// A disk witness.
        Disk { disk: String },
        /// A file share witness.
        Share { endpoint: String },
        /// A cloud witness.
        Cloud { endpoint: String },
    }

    /// An option for starting the cluster service.
    #[derive(Copy, Eq)]
    #[serde(rename_all = "kebab-case")]
    pub enum StartOption {
        /// Without an option.
        Plain,
        /// Forms a cluster without enough votes if there is none to join.
        ForceQuorum,
        /// Never forms a cluster, only joins one.
        PreventQuorum,
        /// Ends the quarantine of the node and joins.
        ClearQuarantine,
        /// Forms a cluster without its quorum disk (2003).
        FixQuorum,
        /// Does not write the quorum log (2003).
        NoQuorumLogging,
        /// Creates a new quorum log (2003).
        ResetQuorumLog,
        /// Does not replicate events to other nodes (2003).
        NoEventReplication,
    }
}

impl Kind {
    /// Returns the kind's spelling in JSON and on the command line.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Cluster => "cluster",
            Self::Node => "node",
            Self::Network => "network",
            Self::Interface => "interface",
            Self::Group => "group",
            Self::Resource => "resource",
            Self::Type => "type",
        }
    }
}

impl Operation {
    /// Returns the plain move of a group, to a node or else to the best one.
    #[must_use]
    pub fn move_group(group: String, to: Option<String>) -> Self {
        Self::MoveGroup {
            group,
            to,
            queue: false,
            ignore_lock: false,
            return_on_error: false,
            ignore_anti_affinity: false,
        }
    }

    /// Returns this operation with its nodes, or networks, replaced by `names`. An operation that
    /// takes a single name is repeated for each. A move goes to the first name.
    #[must_use]
    pub fn applied_to(&self, names: &[String]) -> Vec<Self> {
        let mut whole = self.clone();
        match &mut whole {
            Self::MoveGroup { to, .. } => *to = names.first().cloned(),
            Self::SetPossibleOwners { nodes, .. }
            | Self::StartNodes { nodes, .. }
            | Self::StopNodes { nodes }
            | Self::ClearNodes { nodes }
            | Self::EvictNodes { nodes }
            | Self::AddNodes { nodes }
            | Self::UpgradeNodes { nodes, .. } => *nodes = names.to_vec(),
            _ => return names.iter().map(|it| self.applied_to_one(it)).collect(),
        }
        vec![whole]
    }

    fn applied_to_one(&self, name: &str) -> Self {
        let mut one = self.clone();
        match &mut one {
            Self::PauseNode { node }
            | Self::DrainNode { node, .. }
            | Self::ResumeNode { node, .. }
            | Self::ReadVolume { node, .. }
            | Self::WriteVolume { node, .. } => name.clone_into(node),
            Self::SetProperty { target, .. } => target.name = Some(name.to_owned()),
            _ => {}
        }
        one
    }

    /// Returns whether the operation only reads the configuration, and so leaves no entry in the
    /// timeline.
    #[must_use]
    pub fn is_read(&self) -> bool {
        matches!(
            self,
            Self::ListObjects | Self::GetProperties { .. } | Self::GetProperty { .. }
        )
    }
}
