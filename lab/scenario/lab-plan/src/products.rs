//! The settings of the products that the lab models: SQL Server, Hyper-V, Storage Spaces Direct
//! and replicated disks.

use std::collections::BTreeMap;
use std::time::Duration;

use base::restype::{Hosted, Runner};
use base::{DiskId, Feature, GroupId, NodeId, NodeSet, ResourceId};
use lab_file::model::{self, Lab, PoolFaultDomain, Replication};
use top::rcm::model::{Model, ResourceSettings};

use crate::{Disk, Names};

/// Documented defaults (reference section 16).
const SESSION_TIMEOUT: Duration = Duration::from_secs(10);
const PAUSE_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// Defaults of this emulator; in practice they depend on the load.
const CATCH_UP: Duration = Duration::from_secs(5);
const LAG: Duration = Duration::from_secs(1);

/// A replica of an availability group.
pub type Replica = model::Replica<NodeId>;

/// The settings of the modelled products that run on the cluster.
#[derive(Clone, Debug, Default)]
pub struct Products {
    /// Availability groups and failover cluster instances.
    pub sql: BTreeMap<ResourceId, SqlServer>,
    /// Virtual machines.
    pub machines: BTreeMap<ResourceId, VirtualMachine>,
    /// The resource of each shared volume.
    pub volumes: BTreeMap<DiskId, ResourceId>,
    /// Pools of Storage Spaces Direct.
    pub pools: Vec<Pool>,
    /// Replicated disks, as they are at the start.
    pub replicated: BTreeMap<DiskId, Replication<NodeSet>>,
    /// The resource of each replicated disk that the cluster uses.
    pub replicated_resources: BTreeMap<DiskId, ResourceId>,
}

/// An availability group or a failover cluster instance.
#[derive(Clone, Debug)]
pub struct SqlServer {
    /// HealthCheckTimeout.
    pub health_check_timeout: Duration,
    /// FailureConditionLevel.
    pub failure_condition_level: u32,
    /// The replicas of an availability group, in the order in which they were added; empty for a
    /// failover cluster instance. A replica that is hosted by such an instance has one entry for
    /// each possible owner of the instance.
    pub replicas: Vec<Replica>,
    /// For each node with a replica in a failover cluster instance: the resource of that instance.
    pub instances: BTreeMap<NodeId, ResourceId>,
    /// The number of synchronized secondaries that the primary needs to serve.
    pub required_secondaries: usize,
    /// DB_FAILOVER.
    pub db_failover: bool,
    /// LeaseTimeout.
    pub lease_timeout: Duration,
    /// The time that a primary waits for a secondary.
    pub session_timeout: Duration,
    /// The time that a secondary that is behind takes to catch up.
    pub catch_up: Duration,
    /// The lag of an asynchronous secondary.
    pub lag: Duration,
}

/// A virtual machine.
#[derive(Clone, Copy, Debug)]
pub struct VirtualMachine {
    /// The shared volume with its files.
    pub volume: Option<DiskId>,
    /// The time for which it stays Paused-Critical.
    pub pause_timeout: Duration,
}

/// A pool of Storage Spaces Direct, on the drives of the nodes that the cluster starts with.
#[derive(Clone, Debug)]
pub struct Pool {
    /// The index of its array.
    pub array: usize,
    /// The nodes of each fault domain.
    pub domains: Vec<NodeSet>,
    /// Drives in each node.
    pub drives: u32,
    /// The duration of the repair of a virtual disk.
    pub repair_time: Duration,
    /// Whether the drives of a paused node are in maintenance mode.
    pub maintenance_on_pause: bool,
    /// Its virtual disks, with the number of their copies.
    pub disks: BTreeMap<DiskId, u32>,
}

impl Products {
    pub(crate) fn of(
        model: &Model,
        names: &Names,
        pools: Vec<Pool>,
        replicated: BTreeMap<DiskId, Replication<NodeSet>>,
    ) -> Self {
        let resources = model.resources.iter();
        let disks = resources.filter_map(|(id, it)| Some((it.parameters.disk()?, *id)));
        let resources = model.resources.iter();
        let volumes = resources.filter_map(|(id, it)| Some((it.parameters.shared_disk()?, *id)));
        let mut products = Self {
            volumes: volumes.collect(),
            pools,
            replicated_resources: disks
                .filter(|(disk, _)| replicated.contains_key(disk))
                .collect(),
            replicated,
            ..Self::default()
        };
        let resources = model.resources.iter();
        for (id, it, hosted) in
            resources.filter_map(|(id, it)| Some((id, it, it.parameters.hosted()?)))
        {
            match hosted.runner() {
                Runner::SqlServer { replicated } => {
                    let replicas = replicated.then(|| replicas(it, model, names));
                    products
                        .sql
                        .insert(*id, SqlServer::of(hosted, replicas.unwrap_or_default()));
                }
                Runner::Machine { .. } => drop(products.machines.insert(*id, machine(hosted))),
                _ => {}
            }
        }
        products
    }

    /// Returns whether the lab has no SQL Server, virtual machine, pool or replicated disk.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sql.is_empty()
            && self.machines.is_empty()
            && self.pools.is_empty()
            && self.replicated.is_empty()
    }

    /// Returns the nodes that reach each replicated disk at the start.
    #[must_use]
    pub fn first_sources(&self) -> BTreeMap<DiskId, NodeSet> {
        let all = self.replicated.iter();
        all.map(|(id, it)| (*id, it.source)).collect()
    }
}

impl SqlServer {
    fn of(
        hosted: &Hosted,
        Replicas {
            replicas,
            instances,
        }: Replicas,
    ) -> Self {
        let time = |name, default| hosted.duration(name).unwrap_or(default);
        let level = hosted.value(Hosted::FAILURE_CONDITION_LEVEL).parse();
        Self {
            health_check_timeout: time(Hosted::HEALTH_CHECK_TIMEOUT, Duration::ZERO),
            failure_condition_level: level.unwrap_or_default(),
            replicas,
            instances,
            required_secondaries: hosted
                .value(Hosted::REQUIRED_SECONDARIES)
                .parse()
                .unwrap_or_default(),
            db_failover: hosted.value(Hosted::DB_FAILOVER) == "1",
            lease_timeout: time(Hosted::LEASE_TIMEOUT, Duration::ZERO),
            session_timeout: time(Hosted::SESSION_TIMEOUT, SESSION_TIMEOUT),
            catch_up: time(Hosted::CATCH_UP, CATCH_UP),
            lag: time(Hosted::LAG, LAG),
        }
    }

    /// Returns the replica on a node.
    #[must_use]
    pub fn replica(&self, node: NodeId) -> Option<&Replica> {
        self.replicas.iter().find(|it| it.node == node)
    }

    /// Returns whether this server can run on a node. A failover cluster instance can run on any
    /// node, an availability group only on a node that has one of its replicas.
    #[must_use]
    pub fn runs_on(&self, node: NodeId) -> bool {
        self.replicas.is_empty() || self.replica(node).is_some()
    }

    /// Returns the nodes that have a replica.
    #[must_use]
    pub fn nodes(&self) -> NodeSet {
        self.replicas.iter().map(|it| it.node).collect()
    }

    /// Returns whether commits on one replica wait for another, which requires both to be
    /// synchronous.
    #[must_use]
    pub fn is_synchronous(&self, one: NodeId, other: NodeId) -> bool {
        let is_synchronous = |node| self.replica(node).is_some_and(|it| it.is_synchronous);
        is_synchronous(one) && is_synchronous(other)
    }

    /// Returns the nodes on which the replica that `node` has can run: all nodes of the failover
    /// cluster instance that hosts the replica, or else `node` alone.
    #[must_use]
    pub fn hosts(&self, node: NodeId) -> NodeSet {
        hosts(&self.instances, node)
    }

    /// Returns the owners of an availability group in the order in which they are tried: `primary`,
    /// the other nodes that can host its replica, and its automatic failover partners.
    #[must_use]
    pub fn owners(&self, primary: NodeId) -> Vec<NodeId> {
        owners(&self.replicas, &self.instances, primary)
    }
}

impl Pool {
    /// Returns whether a disk with this many copies is a nested mirror, with two in each node.
    #[must_use]
    pub fn is_nested(&self, copies: u32) -> bool {
        copies == 4 && self.nodes().len() == 2
    }

    /// Returns the nodes that have its drives.
    #[must_use]
    pub fn nodes(&self) -> NodeSet {
        self.domains
            .iter()
            .copied()
            .fold(NodeSet::EMPTY, NodeSet::union)
    }
}

/// The replicas of one availability group; see [`SqlServer::replicas`] and
/// [`SqlServer::instances`].
#[derive(Default)]
struct Replicas {
    replicas: Vec<Replica>,
    instances: BTreeMap<NodeId, ResourceId>,
}

fn hosts(instances: &BTreeMap<NodeId, ResourceId>, node: NodeId) -> NodeSet {
    let same = instances
        .iter()
        .filter(|(_, id)| instances.get(&node) == Some(id));
    same.map(|(host, _)| *host).chain([node]).collect()
}

fn owners(
    replicas: &[Replica],
    instances: &BTreeMap<NodeId, ResourceId>,
    primary: NodeId,
) -> Vec<NodeId> {
    let automatic = || {
        replicas
            .iter()
            .filter(|it| it.is_automatic)
            .map(|it| it.node)
    };
    let has_partners = automatic().any(|it| it == primary);
    let partners = automatic().filter(|it| has_partners && *it != primary);
    let others = hosts(instances, primary).without(primary);
    [primary]
        .into_iter()
        .chain(others.iter())
        .chain(partners)
        .collect()
}

fn machine(hosted: &Hosted) -> VirtualMachine {
    VirtualMachine {
        volume: hosted.volume(),
        pause_timeout: hosted
            .duration(Hosted::PAUSE_TIMEOUT)
            .unwrap_or(PAUSE_TIMEOUT),
    }
}

/// Returns the replicas that the lab file lists. A node can hold only one replica of an
/// availability group, so a replica in a failover cluster instance gets no entry for a node that
/// already has a replica.
fn listed(settings: &ResourceSettings, model: &Model, names: &Names) -> Replicas {
    let hosted = settings.parameters.hosted();
    let given = Vec::from_iter(model::Replica::all_of(
        hosted.map_or("", |it| it.value(Hosted::REPLICAS)),
    ));
    let own: NodeSet = given.iter().filter_map(|it| names.node(&it.node)).collect();
    let mut all = Replicas::default();
    for replica in given {
        let nodes = match (
            names.node(&replica.node),
            instance_of(&replica.node, model, names),
        ) {
            (Some(node), _) => vec![node],
            (None, Some((role, instance))) => {
                let mut nodes = candidates(role, model, names);
                nodes.retain(|node| !own.contains(*node) && !all.instances.contains_key(node));
                all.instances
                    .extend(nodes.iter().map(|node| (*node, instance)));
                nodes
            }
            (None, None) => Vec::new(),
        };
        all.replicas.extend(nodes.into_iter().map(|node| Replica {
            node,
            is_synchronous: replica.is_synchronous,
            is_automatic: replica.is_automatic,
        }));
    }
    all
}

/// Finds the role of this name and its failover cluster instance.
fn instance_of(role: &str, model: &Model, names: &Names) -> Option<(GroupId, ResourceId)> {
    let role = names.group(role)?;
    let mut resources = model.of_group(role);
    let found =
        resources.find(|(_, it)| it.kind().runner() == Runner::SqlServer { replicated: false });
    Some((role, found?.0))
}

/// Returns the possible owners of a role, its preferred owners first.
fn candidates(role: GroupId, model: &Model, names: &Names) -> Vec<NodeId> {
    let all = names.nodes.iter().filter_map(|it| names.node(it)).collect();
    let mut nodes: Vec<NodeId> = model.possible_owners(role, all).iter().collect();
    let preferred = model
        .groups
        .get(&role)
        .map_or(&[][..], |it| &it.preferred_owners);
    nodes.sort_by_key(|node| {
        preferred
            .iter()
            .position(|it| it == node)
            .unwrap_or(usize::MAX)
    });
    nodes
}

/// Returns the replicas that the lab file lists. If it lists none, every possible owner gets a
/// synchronous replica with automatic failover.
fn replicas(settings: &ResourceSettings, model: &Model, names: &Names) -> Replicas {
    let mut all = listed(settings, model, names);
    if all.replicas.is_empty() {
        let nodes = candidates(settings.group, model, names).into_iter();
        all.replicas.extend(nodes.map(|node| Replica {
            node,
            is_synchronous: true,
            is_automatic: true,
        }));
    }
    all
}

/// Sets the preferred and possible owners of each availability group that lists its replicas, as
/// SQL Server would set them. The initial primary is the first preferred owner that has a replica,
/// or else the node of the first replica.
pub(crate) fn set_owners(model: &mut Model, names: &Names) {
    for (id, settings) in &model.resources.clone() {
        let Replicas {
            replicas,
            instances,
        } = listed(settings, model, names);
        let Some(group) = model.groups.get_mut(&settings.group) else {
            continue;
        };
        let nodes = || replicas.iter().map(|it| it.node);
        let preferred = group.preferred_owners.iter().copied();
        if let Some(primary) = preferred
            .chain(nodes())
            .find(|node| nodes().any(|it| it == *node))
        {
            group.preferred_owners = owners(&replicas, &instances, primary);
            let mut settings = settings.clone();
            settings.possible_owners = Some(group.preferred_owners.iter().copied().collect());
            model.resources.insert(*id, settings);
        }
    }
}

/// Plans the pools of a lab.
pub(crate) fn pools(lab: &Lab, names: &Names, disks: &[Disk]) -> Vec<Pool> {
    let pool = |(array, shelf): (usize, &model::Array)| {
        let given = shelf.pool.as_ref()?;
        let domains = domains(lab, names, given.fault_domain);
        let usual = if domains.len() < 3 { 2 } else { 3 };
        let copies = |it: &Disk| given.copies.get(usize::from(it.lun)).copied().flatten();
        let own = disks.iter().filter(|it| it.array == array);
        Some(Pool {
            array,
            drives: given.drives,
            repair_time: given.repair_time,
            maintenance_on_pause: given.maintenance_on_pause,
            disks: own.map(|it| (it.id, copies(it).unwrap_or(usual))).collect(),
            domains,
        })
    };
    lab.storage.iter().enumerate().filter_map(pool).collect()
}

fn domains(lab: &Lab, names: &Names, given: Option<PoolFaultDomain>) -> Vec<NodeSet> {
    let members = lab.cluster.members.iter();
    let members = members.filter_map(|it| Some((names.node(it)?, lab.node(it)?)));
    let mut racks: BTreeMap<_, NodeSet> = BTreeMap::new();
    for (id, node) in members.clone() {
        racks
            .entry((&node.site, &node.rack))
            .or_default()
            .insert(id);
    }
    let is_campus = lab.cluster.generation.has(Feature::CampusCluster)
        && racks.len() == 2
        && racks.keys().all(|(_, rack)| rack.is_some());
    match given.map_or(is_campus, |it| it == PoolFaultDomain::Rack) {
        true => racks.into_values().collect(),
        false => members.map(|(id, _)| NodeSet::one(id)).collect(),
    }
}
