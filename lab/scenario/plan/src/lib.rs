//! From a lab file to what a cluster is made of: numbers for everything that has a name, settings
//! in Windows Server's terms, and the cluster database that every node starts with.
//!
//! Serves every backend. What the lab file leaves out is filled in from the generation's table of
//! documented defaults. Not done here: running anything, and anything that only one backend needs.

mod cluster;
pub mod command_line;
mod error;
mod fault_domains;
mod files;
mod groups;
mod names;
pub mod products;
mod programs;
mod stations;
mod storage;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use base::{Defaults, Generation, NetworkId, NodeId, NodeSet, PaxosTag, ResourceId};
use file::model::{AccessPoint, Directory, Lab, NodeKind};
use middle::database::{Checkpoint, Hive, Value};
use middle::settings::{NodeSettings, Settings};
use top::api::AdminCommand;
use top::api::private;
use top::rcm::model::{GroupSettings, Model, ResourceSettings};
use top::restype::{ResourceParameters, Runner};

pub use error::PlanError;
pub use files::WrittenShare;
pub use names::Names;
pub use products::Products;
pub use programs::Programs;
pub use storage::{Array, Disk, Mount, WitnessShare};

/// The tag that setup gives a database: above that of a blank disk, so that it counts.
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
    /// What it is to the cluster.
    pub kind: Option<NodeKind>,
    /// Its fault domain, if the lab has sites.
    pub site: Option<String>,
    /// Its adapters: network and address, in file order.
    pub adapters: Vec<(NetworkId, Ipv4Addr)>,
    /// Bytes of memory that its resources may use together; absent: no limit.
    pub memory_bytes: Option<u64>,
    /// The updates that Windows Update offers it.
    pub updates: Vec<file::model::PendingUpdate>,
    /// Processors that its container may use; absent: all.
    pub processors: Option<u32>,
    /// The domain controllers that it asks, by place among the machines that are no members; empty:
    /// all of them.
    pub name_servers: Vec<usize>,
    /// Services that it knows: command lines by name.
    pub services: BTreeMap<String, String>,
    /// What its programs run in.
    pub software: file::model::Software,
}

impl Machine {
    /// Whether a resource stands for a service that this machine has to have, and does not.
    #[must_use]
    pub fn lacks_service(&self, parameters: &ResourceParameters) -> bool {
        let generic = matches!(parameters.runner(), Runner::Service { .. });
        let known = |name| self.services.contains_key(name);
        generic && !parameters.service().is_some_and(known)
    }
}

/// A member of the cluster, or a spare server that can become one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its number.
    pub id: NodeId,
    /// The machine that it is.
    pub machine: Machine,
    /// Of a spare server that was not added yet, what it is added with.
    pub spare: Option<NodeSettings>,
    /// The release that it runs at first.
    pub version: Generation,
    /// Members whose cluster service runs before this machine starts with the lab.
    pub needs: NodeSet,
    /// So long after the start of the lab those that need it start without it.
    pub health_timeout: Option<Duration>,
    /// Its clock runs faster by so many parts in a million; slower, if below zero.
    pub clock_ppm: i32,
    /// After a halt that nobody asked for, the cluster service starts again this much later.
    pub service_restart: Duration,
}

/// Everything that a backend needs to build the cluster of a lab.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Name of the lab.
    pub lab: String,
    /// The release of Windows Server.
    pub generation: Generation,
    /// Documented timing, with what the lab file overrides.
    pub defaults: Defaults,
    /// Cluster-wide settings.
    pub settings: Settings,
    /// The longest that any two members take to notice each other's loss.
    pub detection_max: Duration,
    /// Groups and resources.
    pub model: Model,
    /// Members and spare servers in the order of their numbers.
    pub members: Vec<Member>,
    /// Machines that are not members.
    pub others: Vec<Machine>,
    /// What joins networks, in file order.
    pub routers: Vec<Router>,
    /// Something lets only so much through in a second, so the length of datagrams counts.
    pub has_narrow_lines: bool,
    /// Arrays, in file order.
    pub arrays: Vec<Array>,
    /// Disks; a disk's number is its place.
    pub disks: Vec<Disk>,
    /// What can be a file share or cloud witness, by the number of its endpoint.
    pub witness_shares: Vec<WitnessShare>,
    /// The resource that stands for the witness, if there is one.
    pub witness_resource: Option<ResourceId>,
    /// Bytes of memory that resources need on their node.
    pub memory: BTreeMap<ResourceId, u64>,
    /// SQL Server, virtual machines and pools, as the cluster has them now.
    pub products: Arc<Products>,
    /// The cluster database as setup leaves it on every member.
    pub hive: Hive,
    /// What network names register with, if the file says so.
    pub directory: Option<Directory>,
    /// Whether network names have computer objects, where there is a domain.
    pub has_computer_objects: bool,
    /// The Online of SQL Server waits for a server that is stalled, instead of failing at once.
    pub waits_for_sql_server: bool,
    /// A second primary replica whose lease has not expired is a finding, not a violation.
    pub tolerates_leases: bool,
    /// What the cluster is reached under.
    pub access_point: AccessPoint,
    /// The machines that are domain controllers, by place among those that are no members.
    pub controllers: Vec<usize>,
    /// Those of them that are NetBIOS name servers as well.
    pub wins: Vec<usize>,
    /// Shares that background clients write to.
    pub written_shares: Vec<WrittenShare>,
    /// What the lab has that only the simulator can run, in words.
    pub only_simulated: Option<&'static str>,
    /// What members set their clocks by, by place among the machines that are no members, and how
    /// often.
    pub clock_source: Option<(usize, Duration)>,
    /// Where programs start and are found.
    pub programs: Programs,
    /// What in the lab file needs virtual NICs, if anything does.
    pub needs_nics: Option<&'static str>,
    /// Names by number and numbers by name.
    pub names: Names,
    /// The tag of the cluster database that groups and resources were last taken over from; nothing
    /// while nobody has changed any.
    followed: Option<PaxosTag>,
    /// The database that `model` was read from, once it was taken over from one.
    model_source: Option<Hive>,
}

/// What joins networks.
#[derive(Clone, Debug, PartialEq)]
pub struct Router {
    /// The networks.
    pub joins: Vec<NetworkId>,
    /// What happens to packets that cross it.
    pub link: file::model::Impairment,
}

impl Plan {
    /// Plans the cluster of a lab.
    ///
    /// # Errors
    /// What the lab file may say and this version cannot build.
    pub fn new(lab: &Lab) -> Result<Self, PlanError> {
        let names = Names::new(lab)?;
        let settings = cluster::settings(lab, &names)?;
        let defaults = cluster::defaults(lab, &settings);
        let grouped = groups::plan(lab, &names, &settings, &defaults)?;
        let mut hive = Hive::default();
        settings.write(&mut hive);
        if lab.cluster.has_documented_defaults {
            top::api::property::keep_documented_defaults(&mut hive, lab.cluster.generation);
        }
        grouped.model.write(&mut hive);
        fault_domains::write(lab, &mut hive);
        for (id, value) in &grouped.netbios {
            let key = format!("{}\\{}", ResourceSettings::key(*id), private::SUBKEY);
            hive.set(&key, groups::ENABLE_NETBIOS, Value::Dword(*value));
        }
        let members = cluster::members(lab, &names, &defaults)?;
        write_memory(&members, &grouped.memory, &mut hive);
        // What nodes will read must be what was meant.
        Model::read(&hive)?;
        let disks = storage::disks(lab, &names);
        let pools = products::pools(lab, &names, &disks);
        let directory = |list: fn(&Directory) -> &Vec<String>| -> &[String] {
            lab.directory.as_ref().map_or(&[], |it| list(it))
        };
        let plan = Self {
            lab: lab.name.clone(),
            directory: lab.directory.clone(),
            waits_for_sql_server: lab.cluster.waits_for_sql_server,
            tolerates_leases: lab.cluster.tolerates_leases,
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
            products: Arc::new(Products::of(&grouped.model, &names, pools)),
            witness_shares: storage::witness_shares(lab, &names)?,
            witness_resource: grouped.witness,
            memory: grouped.memory,
            names: grouped.names,
            model: grouped.model,
            defaults,
            detection_max: settings.detection_max(),
            settings,
            hive,
            followed: None,
            model_source: None,
        };
        plan.check_stations().map(|()| plan)
    }

    /// A group that a step of the lab makes, with resources by numbers that only their dependencies
    /// go by.
    ///
    /// # Errors
    /// It names something that is not there, or there are too many.
    pub fn later_group(
        &self,
        lab: &Lab,
        group: &file::model::Group,
    ) -> Result<(GroupSettings, BTreeMap<ResourceId, ResourceSettings>), PlanError> {
        groups::later_group(self, lab, group)
    }

    /// A resource that a step of the lab makes in a group.
    ///
    /// # Errors
    /// It names something that is not there.
    pub fn later_resource(
        &self,
        lab: &Lab,
        group: &str,
        resource: &file::model::Resource,
    ) -> Result<ResourceSettings, PlanError> {
        groups::later_resource(self, lab, group, resource)
    }

    /// From now on [`Self::follow`] has something to do, if this command changes objects or their
    /// properties, of which PersistentState is one.
    pub fn expect_changes(&mut self, command: &AdminCommand) {
        let sets_property = matches!(
            command,
            AdminCommand::SetProperty { .. }
                | AdminCommand::OnlineGroup { .. }
                | AdminCommand::OfflineGroup { .. }
                | AdminCommand::OnlineResource { .. }
                | AdminCommand::OfflineResource { .. }
        );
        if command.changes_objects() || sets_property {
            self.followed.get_or_insert_default();
        }
    }

    /// Takes over what administrators have made of groups and resources, from the cluster database
    /// of an active member.
    pub fn follow(&mut self, hive: &Hive, tag: PaxosTag) {
        if self.followed.is_none_or(|followed| tag <= followed) {
            return;
        }
        self.followed = Some(tag);
        let read = match &self.model_source {
            Some(source) => self.model.reread(source, hive),
            None => Model::read(hive),
        };
        // Members go on with what they had, too, where the database makes no sense.
        if let Ok(model) = read {
            self.model_source = Some(hive.clone());
            self.names.follow(&model);
            let pools = self.products.pools.clone();
            self.products = Arc::new(Products::of(&model, &self.names, pools));
            self.model = model;
            self.follow_settings(&Settings::read(hive));
        }
    }

    /// Groups and resources as a node with this database has them. It may be behind the others, or
    /// on another side of a forced quorum.
    #[must_use]
    pub fn model_of(&self, hive: &Hive, tag: PaxosTag) -> Cow<'_, Model> {
        let source = self.model_source.as_ref();
        let other = source.filter(|_| self.followed != Some(tag));
        let own = other.and_then(|source| self.model.reread(source, hive).ok());
        own.map_or(Cow::Borrowed(&self.model), Cow::Owned)
    }

    /// The witness and the roles of networks may be others, a spare server a member, and detection
    /// slower.
    fn follow_settings(&mut self, now: &Settings) {
        let settings = &mut self.settings;
        (settings.witness, settings.witness_endpoint) = (now.witness, now.witness_endpoint);
        self.witness_resource = top::rcm::witness_in(&self.model, now.witness);
        for (id, network) in &mut settings.networks {
            network.role = now.networks.get(id).map_or(network.role, |it| it.role);
        }
        for member in &mut self.members {
            let added = member.spare.take_if(|_| now.nodes.contains_key(&member.id));
            settings.nodes.extend(added.map(|it| (member.id, it)));
        }
        self.detection_max = self
            .detection_max
            .max(settings.detection_max())
            .max(now.detection_max());
    }

    /// The share or cloud account that is the witness, or else the first that could be.
    #[must_use]
    pub fn witness_share(&self) -> Option<&WitnessShare> {
        let endpoint = usize::from(self.settings.witness_endpoint);
        self.witness_shares.get(endpoint)
    }

    /// What a member or spare server is added to the cluster with.
    #[must_use]
    pub fn node_settings(&self, node: NodeId) -> Option<&NodeSettings> {
        let spare = || self.member(node)?.spare.as_ref();
        self.settings.nodes.get(&node).or_else(spare)
    }

    /// All members, evicted ones included; spare servers once they were added.
    #[must_use]
    pub fn all(&self) -> NodeSet {
        let members = self.members.iter().filter(|it| it.spare.is_none());
        members.map(|member| member.id).collect()
    }

    /// All members and spare servers.
    #[must_use]
    pub fn servers(&self) -> NodeSet {
        self.members.iter().map(|member| member.id).collect()
    }

    /// The cluster database as setup writes it on every member's disk.
    #[must_use]
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint::new(&self.hive, SETUP_TAG)
    }

    /// The same as [`Self::checkpoint`] with other settings.
    #[must_use]
    pub fn checkpoint_with(&self, change: impl FnOnce(&mut Settings)) -> Checkpoint {
        let (mut settings, mut hive) = (Settings::read(&self.hive), self.hive.clone());
        change(&mut settings);
        settings.write(&mut hive);
        Checkpoint::new(&hive, SETUP_TAG)
    }

    /// A member by its number.
    #[must_use]
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.members.get(node.index())
    }
}

/// Nodes place virtual machines by it.
fn write_memory(members: &[Member], resources: &BTreeMap<ResourceId, u64>, hive: &mut Hive) {
    let of_node = |it: &Member| Some((NodeSettings::key(it.id), it.machine.memory_bytes?));
    let of_resources = resources
        .iter()
        .map(|(id, it)| (ResourceSettings::key(*id), *it));
    for (key, bytes) in members.iter().filter_map(of_node).chain(of_resources) {
        hive.set(&key, top::rcm::MEMORY_VALUE, Value::Qword(bytes));
    }
}
