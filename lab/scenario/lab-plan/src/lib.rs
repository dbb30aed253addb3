//! Turns a resolved lab into a cluster configuration: ids for everything that has a name, settings
//! in Windows Server's terms, and the cluster database that every node starts with. Start at
//! [`Plan::new`].
//!
//! All backends (the simulator, and those with real processes) use the plan. Settings that the lab
//! file omits come from the documented defaults of the Windows Server release. This crate runs
//! nothing, and holds nothing that only one backend needs.

mod cluster;
pub mod command_line;
mod error;
mod fault_domains;
mod files;
mod follow;
mod groups;
mod names;
mod probes;
pub mod products;
mod programs;
mod properties;
mod replication;
mod stations;
mod storage;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use base::{Defaults, Generation, NetworkId, NodeId, NodeSet, PaxosTag, ResourceId};
use lab_file::model::{AccessPoint, AssumedTimes, Directory, Lab, NodeKind};
use middle::database::{Checkpoint, Hive, Value};
use middle::settings::{NodeSettings, Settings};
use top::rcm::model::{GroupSettings, Model, ResourceSettings};
use top::restype::{ResourceParameters, Runner};

use properties::Untyped;

pub use error::PlanError;
pub use files::WrittenShare;
pub use follow::Followed;
pub use names::Names;
pub use probes::Probes;
pub use products::Products;
pub use programs::Programs;
pub use storage::{Array, Disk, Mount, WitnessShare};

/// The Paxos tag (version) of a newly set up cluster database. It is higher than the tag of a blank
/// disk, so this database is preferred to a blank witness disk.
const SETUP_TAG: PaxosTag = PaxosTag {
    next_epoch: 1,
    last_epoch: 1,
    sequence: 1,
};

/// A machine of the lab.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    /// Its name.
    pub name: String,
    /// Its kind: member, domain controller or client. `None` for any other server outside the
    /// cluster.
    pub kind: Option<NodeKind>,
    /// Its fault domain, if the lab has sites.
    pub site: Option<String>,
    /// Its adapters: network and address, in file order.
    pub adapters: Vec<(NetworkId, Ipv4Addr)>,
    /// Bytes of memory that its resources may use together; absent: no limit.
    pub memory_bytes: Option<u64>,
    /// The updates that Windows Update offers it.
    pub updates: Vec<lab_file::model::PendingUpdate>,
    /// Processors that its container may use; absent: all.
    pub processors: Option<u32>,
    /// The domain controllers that it uses for DNS, as indices into [`Plan::others`]; empty: all.
    pub name_servers: Vec<usize>,
    /// Its installed services: command lines by name.
    pub services: BTreeMap<String, String>,
    /// The services that only the simulator has, without a command line.
    pub modelled_services: Arc<BTreeSet<String>>,
    /// The environment that its programs run in.
    pub software: lab_file::model::Software,
    /// The machines that have to be healthy before it starts.
    pub needs: Vec<String>,
}

impl Machine {
    /// Returns whether a resource is a generic service that is not installed on this machine.
    #[must_use]
    pub fn lacks_service(&self, parameters: &ResourceParameters) -> bool {
        let generic = matches!(parameters.runner(), Runner::Service { .. });
        let known =
            |name: &str| self.services.contains_key(name) || self.modelled_services.contains(name);
        generic && !parameters.service().is_some_and(known)
    }
}

/// A member of the cluster, or a spare server that can become one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its node id.
    pub id: NodeId,
    /// Its machine.
    pub machine: Machine,
    /// For a spare server that has not been added yet: the settings that it will be added with.
    pub spare: Option<NodeSettings>,
    /// The release that it runs at first.
    pub version: Generation,
    /// The members whose cluster service must run before this machine starts, when the lab begins.
    pub needs: NodeSet,
    /// The time from the lab's start after which machines that wait for this member start anyway.
    pub health_timeout: Option<Duration>,
    /// Its clock's rate error in parts per million; negative is slower.
    pub clock_ppm: i32,
    /// The delay before its cluster service restarts after an unplanned halt.
    pub service_restart: Duration,
}

/// Everything that a backend needs to build the cluster of a lab.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Name of the lab.
    pub lab: String,
    /// The release of Windows Server.
    pub generation: Generation,
    /// The documented defaults, with the lab file's overrides.
    pub defaults: Defaults,
    /// Cluster-wide settings.
    pub settings: Settings,
    /// The longest that any two members take to notice each other's loss.
    pub detection_max: Duration,
    /// Groups and resources.
    pub model: Model,
    /// Members and spare servers, in the order of their node ids.
    pub members: Vec<Member>,
    /// Machines that are not members.
    pub others: Vec<Machine>,
    /// Routers, in file order.
    pub routers: Vec<Router>,
    /// Whether any link has a bandwidth limit, so that the length of datagrams matters.
    pub has_narrow_lines: bool,
    /// Arrays, in file order.
    pub arrays: Vec<Array>,
    /// Disks, indexed by disk id.
    pub disks: Vec<Disk>,
    /// The possible file share and cloud witnesses, indexed by endpoint number.
    pub witness_shares: Vec<WitnessShare>,
    /// The resource that stands for the witness, if there is one.
    pub witness_resource: Option<ResourceId>,
    /// Bytes of memory that resources need on their node.
    pub memory: BTreeMap<ResourceId, u64>,
    /// The load balancers, and the ports that they probe.
    pub probes: Arc<Probes>,
    /// The current settings of SQL Server, virtual machines and pools.
    pub products: Arc<Products>,
    /// The cluster database as setup leaves it on every member.
    pub hive: Hive,
    /// The lab's Active Directory, DNS and NetBIOS services, if the file configures them.
    pub directory: Option<Directory>,
    /// Whether network names have computer objects, where there is a domain.
    pub has_computer_objects: bool,
    /// The times that machines, services, databases and guests take to start.
    pub times: AssumedTimes,
    /// The machines of the modelled clients whose requests meet loss and delay.
    pub clients: Vec<String>,
    /// The services in which the cluster's name is registered.
    pub access_point: AccessPoint,
    /// The domain controllers, as indices into `others`.
    pub controllers: Vec<usize>,
    /// The domain controllers that are NetBIOS name servers as well.
    pub wins: Vec<usize>,
    /// Shares that background clients write to.
    pub written_shares: Vec<WrittenShare>,
    /// A description of a feature of the lab that only the simulator can run, if there is one.
    pub only_simulated: Option<&'static str>,
    /// The members' time source, as an index into `others`, and the synchronization interval.
    pub clock_source: Option<(usize, Duration)>,
    /// The settings for starting programs.
    pub programs: Programs,
    /// A description of the feature that needs virtual NICs, if there is one.
    pub needs_nics: Option<&'static str>,
    /// The mapping between ids and names.
    pub names: Names,
    /// The newest tag that [`Self::follow`] has seen, even of an inconsistent database; `None`
    /// until an administrator changes groups or resources.
    followed: Option<PaxosTag>,
    /// The database that `model` was last updated from, if any.
    model_source: Option<Hive>,
}

/// A router between networks.
#[derive(Clone, Debug, PartialEq)]
pub struct Router {
    /// The networks.
    pub joins: Vec<NetworkId>,
    /// The impairment of packets that cross it.
    pub link: lab_file::model::Impairment,
}

impl Plan {
    /// Plans the cluster of a lab.
    ///
    /// # Errors
    /// The lab exceeds a limit, refers to an unknown name, or has inconsistent groups.
    pub fn new(lab: &Lab) -> Result<Self, PlanError> {
        let names = Names::new(lab)?;
        let mut settings = cluster::settings(lab, &names)?;
        let untyped = properties::apply_to_cluster(&mut settings, &lab.cluster.properties);
        let defaults = cluster::defaults(lab, &settings);
        let grouped = groups::plan(lab, &names, &settings, &defaults)?;
        let mut hive = Hive::default();
        settings.write(&mut hive);
        grouped.model.write(&mut hive);
        fault_domains::write(lab, &mut hive);
        for Untyped { key, name, number } in untyped.iter().chain(&grouped.untyped) {
            hive.set(key, name, Value::Dword(*number));
        }
        let members = cluster::members(lab, &names, &defaults)?;
        write_memory(&members, &grouped.memory, &mut hive);
        // Check that nodes will be able to read the model back from the cluster database.
        Model::read(&hive)?;
        let disks = storage::disks(lab, &names);
        let pools = products::pools(lab, &names, &disks);
        let replicated = replication::disks(lab, &names);
        storage::write_kinds(&pools, &replicated, &mut hive);
        let directory = |list: fn(&Directory) -> &Vec<String>| -> &[String] {
            lab.directory.as_ref().map_or(&[], |it| list(it))
        };
        let mut plan = Self {
            lab: lab.name.clone(),
            directory: lab.directory.clone(),
            times: lab.times,
            clients: (lab.workloads.iter())
                .filter(|it| it.target.is_some())
                .map(|it| it.from.clone())
                .collect(),
            has_computer_objects: lab.cluster.access_point != AccessPoint::Dns,
            access_point: lab.cluster.access_point,
            controllers: cluster::controllers(lab, &names, directory(|it| &it.controllers))?,
            written_shares: files::written(lab, &grouped.names),
            only_simulated: lab.only_simulated().map(|it| it.what),
            clock_source: cluster::clock_source(lab, &names)?,
            wins: cluster::controllers(lab, &names, directory(|it| &it.wins))?,
            generation: lab.cluster.generation,
            members,
            others: cluster::others(lab, &names)?,
            routers: cluster::routers(lab, &names)?,
            programs: Programs::of(lab),
            needs_nics: lab.needs_nics(),
            has_narrow_lines: lab.has_narrow_lines(),
            arrays: storage::arrays(lab, &names)?,
            disks,
            products: Arc::new(Products::of(&grouped.model, &names, pools, replicated)),
            witness_shares: storage::witness_shares(lab, &names)?,
            witness_resource: grouped.witness,
            memory: grouped.memory,
            probes: Arc::new(Probes::of(lab, &grouped.model, &hive)),
            names: grouped.names,
            model: grouped.model,
            defaults,
            detection_max: settings.detection_max(),
            settings,
            hive,
            followed: None,
            model_source: None,
        };
        let servers = plan.witness_shares.iter();
        plan.names.endpoints = servers
            .map(|it| (it.station, it.endpoint.clone()))
            .collect();
        plan.check_stations().map(|()| plan)
    }

    /// Plans a group that a step creates. The ids of its resources are provisional, and only serve
    /// to express their dependencies.
    ///
    /// # Errors
    /// It refers to an unknown name, or a limit is exceeded.
    pub fn later_group(
        &self,
        lab: &Lab,
        group: &lab_file::model::Group,
    ) -> Result<(GroupSettings, BTreeMap<ResourceId, ResourceSettings>), PlanError> {
        groups::later_group(self, lab, group)
    }

    /// Plans a resource that a step creates in a group.
    ///
    /// # Errors
    /// It refers to an unknown name.
    pub fn later_resource(
        &self,
        lab: &Lab,
        group: &str,
        resource: &lab_file::model::Resource,
    ) -> Result<ResourceSettings, PlanError> {
        groups::later_resource(self, lab, group, resource)
    }

    /// Returns the share or cloud account that the settings select as the witness endpoint. By
    /// default that is the first of [`Self::witness_shares`], even if the cluster has another kind
    /// of witness.
    #[must_use]
    pub fn witness_share(&self) -> Option<&WitnessShare> {
        let endpoint = usize::from(self.settings.witness_endpoint);
        self.witness_shares.get(endpoint)
    }

    /// Returns the node settings of a member, or those that a spare server will be added with.
    #[must_use]
    pub fn node_settings(&self, node: NodeId) -> Option<&NodeSettings> {
        let spare = || self.member(node)?.spare.as_ref();
        self.settings.nodes.get(&node).or_else(spare)
    }

    /// Returns all members, including evicted ones and spare servers that were added.
    #[must_use]
    pub fn all(&self) -> NodeSet {
        let members = self.members.iter().filter(|it| it.spare.is_none());
        members.map(|member| member.id).collect()
    }

    /// Returns all members and spare servers.
    #[must_use]
    pub fn servers(&self) -> NodeSet {
        self.members.iter().map(|member| member.id).collect()
    }

    /// Returns the cluster database as setup writes it on every member's disk.
    #[must_use]
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint::new(&self.hive, SETUP_TAG)
    }

    /// Returns [`Self::checkpoint`] with modified settings.
    #[must_use]
    pub fn checkpoint_with(&self, change: impl FnOnce(&mut Settings)) -> Checkpoint {
        let mut settings = Settings::read(&self.hive);
        let mut hive = self.hive.clone();
        change(&mut settings);
        settings.write(&mut hive);
        Checkpoint::new(&hive, SETUP_TAG)
    }

    /// Returns the member with this id.
    #[must_use]
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.members.get(node.index())
    }
}

/// Writes the memory of nodes and resources to the cluster database, where nodes read it to place
/// virtual machines.
fn write_memory(members: &[Member], resources: &BTreeMap<ResourceId, u64>, hive: &mut Hive) {
    let of_node = |it: &Member| Some((NodeSettings::key(it.id), it.machine.memory_bytes?));
    let of_resources = resources
        .iter()
        .map(|(id, it)| (ResourceSettings::key(*id), *it));
    for (key, bytes) in members.iter().filter_map(of_node).chain(of_resources) {
        hive.set(&key, top::rcm::MEMORY_VALUE, Value::Qword(bytes));
    }
}
