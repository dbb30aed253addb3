//! The cluster as its members report it, in the form that `looksalive cluster snapshot` prints.

mod names;
mod placement;

use std::collections::BTreeMap;

use crate::{
    AccessPoint, Advice, FaultDomainKind, GroupState, GuestState, InterfaceState, MachineState,
    NetworkState, NodeState, PoolState, Properties, ReplicaRole, ReplicaState, ResourceState,
    VirtualDiskState, VolumeState,
};
use names::host_name;
pub use names::{machine_name, providers, server_of};

/// Version of the snapshot format. Later versions only add keys.
pub const VERSION: u32 = 1;

api! {
    /// Every object of a cluster with its state and properties, at one moment.
    pub struct Snapshot {
        /// Version of this document.
        pub version: u32,
        /// Name of the lab.
        pub lab: String,
        /// `sim`, `local` or `docker`.
        pub backend: String,
        /// The release that the cluster behaves like, such as `2012r2`.
        pub generation: String,
        /// Milliseconds since the lab started.
        pub up_ms: u64,
        /// Milliseconds since 1970.
        pub time_ms: u64,
        /// The member that was asked.
        #[serde(rename = "told-by")]
        pub reported_by: String,
        /// The cluster itself.
        pub cluster: ClusterInfo,
        /// Its nodes.
        pub nodes: Vec<NodeInfo>,
        /// Its groups.
        pub groups: Vec<GroupInfo>,
        /// Its resources.
        pub resources: Vec<ResourceInfo>,
        /// Its networks.
        pub networks: Vec<NetworkInfo>,
        /// The interfaces of its nodes.
        pub interfaces: Vec<InterfaceInfo>,
        /// Its resource types.
        pub types: Vec<TypeInfo>,
        /// Every disk that the nodes see, clustered or not.
        pub disks: Vec<DiskInfo>,
        /// Shares and cloud accounts that can be a witness.
        pub endpoints: Vec<EndpointInfo>,
        /// Its sites, racks, chassis and nodes, in that order; none before 2016.
        #[serde(default, rename = "fault-domains")]
        pub fault_domains: Vec<FaultDomainInfo>,
        /// Its pools of Storage Spaces Direct.
        #[serde(default)]
        pub pools: Vec<PoolInfo>,
        /// The findings of the checks against published advice.
        #[serde(default)]
        pub advice: Vec<Advice>,
    }

    /// A pool of Storage Spaces Direct.
    #[serde(rename_all = "kebab-case")]
    pub struct PoolInfo {
        /// Its name, which is the name of its array in the lab file.
        pub name: String,
        /// Its state.
        pub state: PoolState,
        /// Its virtual disks.
        pub virtual_disks: Vec<VirtualDiskInfo>,
        /// Its drives.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub drives: Vec<DriveInfo>,
    }

    /// A drive of a pool.
    pub struct DriveInfo {
        /// Its number in the pool.
        pub number: u32,
        /// The node that it is in.
        pub node: String,
        /// Whether that node is a member of the cluster.
        pub connected: bool,
        /// Whether it has failed.
        pub failed: bool,
        /// Whether it is in storage maintenance mode.
        pub maintenance: bool,
    }

    /// A virtual disk of a pool.
    pub struct VirtualDiskInfo {
        /// `ARRAY/LUN`, as among the disks.
        pub disk: String,
        /// The number of copies of its data.
        pub copies: u32,
        /// Its state.
        pub state: VirtualDiskState,
    }

    /// A replica of an availability group.
    pub struct ReplicaInfo {
        /// Its node; in a failover cluster instance the node that runs the instance.
        pub node: String,
        /// The role of the failover cluster instance that it is in.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub instance: Option<String>,
        /// Whether it commits synchronously.
        pub synchronous: bool,
        /// Whether it fails over automatically.
        pub automatic: bool,
        /// Its role.
        pub role: ReplicaRole,
        /// Its synchronization state.
        pub state: ReplicaState,
    }

    /// The guest of a virtual machine.
    pub struct GuestInfo {
        /// Its state.
        pub state: GuestState,
        /// The number of times that it has booted.
        pub boots: u32,
        /// `ARRAY/LUN` of the shared volume with its files.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub volume: Option<String>,
        /// Its memory in bytes, if the lab file or the private property LabMemoryBytes gives it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub memory: Option<u64>,
    }

    /// A site, rack, chassis or node in the tree of fault domains.
    pub struct FaultDomainInfo {
        /// A GUID that survives a rename; of a node, its `instance`.
        pub id: String,
        /// Its name.
        pub name: String,
        /// Its level.
        pub kind: FaultDomainKind,
        /// The parent fault domain.
        pub parent: Option<String>,
        /// Free text.
        pub description: String,
        /// Free text.
        pub location: String,
    }

    /// The cluster.
    #[serde(rename_all = "kebab-case")]
    pub struct ClusterInfo {
        /// Its name.
        pub name: String,
        /// A GUID that survives a rename, and a new start of the lab.
        pub id: String,
        /// Its DNS domain.
        pub domain: Option<String>,
        /// The kind of its administrative access point, which determines where its name is
        /// registered.
        pub access_point: AccessPoint,
        /// The owner of the core group.
        pub owner: Option<String>,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// A node.
    pub struct NodeInfo {
        /// Its name.
        pub name: String,
        /// Its number, from 1.
        pub id: u32,
        /// Its GUID.
        pub instance: String,
        /// Its state in the cluster.
        pub state: NodeState,
        /// The state of its machine.
        pub machine: MachineState,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// A group (role).
    #[serde(rename_all = "kebab-case")]
    pub struct GroupInfo {
        /// Its name.
        pub name: String,
        /// A GUID that survives a rename, and a new start of the lab.
        pub id: String,
        /// The node that owns it.
        pub owner: Option<String>,
        /// Its state.
        pub state: GroupState,
        /// Whether the cluster itself needs it.
        pub core: bool,
        /// False for Available Storage until it first holds a disk.
        pub made: bool,
        /// In order of preference.
        pub preferred_owners: Vec<String>,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// A resource.
    #[serde(rename_all = "kebab-case")]
    pub struct ResourceInfo {
        /// Its name within its group.
        pub name: String,
        /// A GUID that survives a rename, and a new start of the lab.
        pub id: String,
        /// Its group.
        pub group: String,
        /// The node that owns its group.
        pub owner: Option<String>,
        /// Its state.
        pub state: ResourceState,
        /// The name of its type.
        #[serde(rename = "type")]
        pub resource_type: String,
        /// Whether it is in the core group.
        pub core: bool,
        /// Its dependencies: at least one resource of each list has to be online.
        pub depends: Vec<Vec<String>>,
        /// The nodes that may own it.
        pub possible_owners: Vec<String>,
        /// `ARRAY/LUN` of a Physical Disk.
        pub disk: Option<String>,
        /// Whether it is a Cluster Shared Volume.
        pub shared_volume: bool,
        /// The replicas of an availability group.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub replicas: Option<Vec<ReplicaInfo>>,
        /// The number of synchronized secondaries that the primary of an availability group needs
        /// to serve.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub required_secondaries: Option<u32>,
        /// The guest of a virtual machine.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub guest: Option<GuestInfo>,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// A cluster network.
    #[serde(rename_all = "kebab-case")]
    pub struct NetworkInfo {
        /// Its name.
        pub name: String,
        /// A GUID that survives a rename, and a new start of the lab.
        pub id: String,
        /// Its state.
        pub state: NetworkState,
        /// The address of its subnet.
        pub address: String,
        /// The length of the prefix, in bits.
        pub prefix_length: Option<u32>,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// The interface of a node on a network.
    #[serde(rename_all = "kebab-case")]
    pub struct InterfaceInfo {
        /// `NODE - NETWORK`.
        pub name: String,
        /// A GUID that survives a rename, and a new start of the lab.
        pub id: String,
        /// The GUID of its adapter.
        pub adapter_id: String,
        /// Its node.
        pub node: String,
        /// Its network.
        pub network: String,
        /// Its address.
        pub address: String,
        /// Its state.
        pub state: InterfaceState,
        /// Common properties.
        pub properties: Properties,
    }

    /// A resource type.
    #[serde(rename_all = "kebab-case")]
    pub struct TypeInfo {
        /// Its name.
        pub name: String,
        /// Its name for people.
        pub display_name: String,
        /// Common properties.
        pub properties: Properties,
        /// Private properties.
        pub private: Properties,
    }

    /// A disk of an array.
    #[serde(rename_all = "kebab-case")]
    pub struct DiskInfo {
        /// `ARRAY/LUN`.
        pub name: String,
        /// Its GUID, in braces.
        pub id: String,
        /// Its number in the lab, from 0.
        pub number: u16,
        /// Its array.
        pub array: String,
        /// Its logical unit number.
        pub lun: u16,
        /// Its size in bytes.
        pub size: u64,
        /// Bytes in a logical block.
        pub block_size: u32,
        /// `GROUP/RESOURCE` if it is clustered.
        pub resource: Option<String>,
        /// The node that holds its reservation.
        pub holder: Option<String>,
        /// The folder of a Cluster Shared Volume.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub path: Option<String>,
        /// For a Cluster Shared Volume, the access mode of each running node.
        pub volume: Option<BTreeMap<String, VolumeAccess>>,
    }

    /// The access of one node to a Cluster Shared Volume.
    pub struct VolumeAccess {
        /// The state on that node.
        pub state: VolumeState,
        /// Whether the node is the coordinator.
        pub coordinator: bool,
    }

    /// A file share or cloud account that can be a witness.
    pub struct EndpointInfo {
        /// Its name in the lab file, or the path or account that an administrator has given.
        pub name: String,
        /// The UNC path of a share.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub path: Option<String>,
        /// Whether it is a cloud account.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub cloud: bool,
        /// Whether it is the witness now.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub witness: bool,
    }
}

impl Snapshot {
    /// Returns the snapshot of a real cluster of which no object is known yet.
    #[must_use]
    pub fn empty(cluster: ClusterInfo) -> Self {
        Self {
            version: VERSION,
            up_ms: 0,
            time_ms: 0,
            cluster,
            lab: String::new(),
            backend: String::new(),
            generation: String::new(),
            reported_by: String::new(),
            nodes: Vec::new(),
            groups: Vec::new(),
            resources: Vec::new(),
            networks: Vec::new(),
            interfaces: Vec::new(),
            types: Vec::new(),
            disks: Vec::new(),
            endpoints: Vec::new(),
            fault_domains: Vec::new(),
            pools: Vec::new(),
            advice: Vec::new(),
        }
    }

    /// Returns the node of this name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<&NodeInfo> {
        self.nodes.iter().find(|it| it.name == name)
    }

    /// Returns the group of this name.
    #[must_use]
    pub fn group(&self, name: &str) -> Option<&GroupInfo> {
        self.groups.iter().find(|it| it.name == name)
    }

    /// Returns the witness: the resource that the property QuorumResource names, or else a share or
    /// cloud witness in the core group, or else that group's disk.
    #[must_use]
    pub fn witness(&self) -> Option<&ResourceInfo> {
        let mut core = self.resources.iter().filter(|it| it.core);
        if let Some(name) = self.cluster.properties.get("QuorumResource") {
            return core.find(|it| it.name == name.to_string());
        }
        // Storage Spaces Direct keeps its performance history disk in the core group.
        let is_disk =
            |it: &&ResourceInfo| it.disk.is_some() && !it.name.contains("PerformanceHistory");
        core.clone()
            .find(|it| it.resource_type.ends_with(" Witness"))
            .or_else(|| core.find(is_disk))
    }

    /// Returns whether the quorum model is disk-only, in either spelling of QuorumType.
    #[must_use]
    pub fn is_disk_only(&self) -> bool {
        let model = self
            .cluster
            .properties
            .get("QuorumType")
            .map(ToString::to_string);
        model.is_some_and(|it| it == "DiskOnly" || it.starts_with("No Majority"))
    }

    /// Returns the node or role that serves the witness share, if the server belongs to this
    /// cluster.
    #[must_use]
    pub fn witness_server(&self) -> Option<&str> {
        let path = self.witness()?.private.get("SharePath")?.to_string();
        Some(self.own_server(server_of(&path)?)?.0)
    }

    /// Returns the node or role of this cluster that has the name or address `server`, and the node
    /// that hosts it.
    #[must_use]
    pub fn own_server(&self, server: &str) -> Option<(&str, Option<&str>)> {
        let is_address = server.parse::<std::net::Ipv4Addr>().is_ok();
        let is_it = |name: &str| match is_address {
            true => name == server,
            false => host_name(name).eq_ignore_ascii_case(host_name(server)),
        };
        let adapters = self.interfaces.iter().filter(|it| is_it(&it.address));
        let nodes = self.nodes.iter().map(|it| &it.name).filter(|it| is_it(it));
        if let Some(node) = nodes.chain(adapters.map(|it| &it.node)).next() {
            return Some((node, Some(node)));
        }
        // Network names and most virtual machines are named after their computer name.
        let answers = |it: &&ResourceInfo| {
            let listed = ["Name", "DnsName", "Address"].map(|name| it.private.get(name));
            // The setup of SQL Server calls the resource `SQL Network Name (NAME)`.
            let inner = it
                .name
                .strip_suffix(')')
                .and_then(|name| name.rsplit('(').next());
            listed
                .iter()
                .flatten()
                .any(|value| is_it(&value.to_string()))
                || (it.resource_type.ends_with("Network Name")
                    && (is_it(&it.name) || inner.is_some_and(is_it)))
                || (it.resource_type == "Virtual Machine"
                    && (is_it(&it.group) || is_it(machine_name(&it.name))))
        };
        let group = self.group(&self.resources.iter().find(answers)?.group)?;
        Some((&group.name, group.owner.as_deref()))
    }
}

#[cfg(test)]
mod tests;
