//! Describes the sites, networks, machines, disks and groups of a lab, for the page's map.

use std::collections::BTreeMap;

use base::{GroupId, NetworkId, NetworkState, QuorumModel};
use lab_backend::observation::authority;
use lab_backend::{Backend, CORE_GROUP};
use lab_file::model::{EndpointHost, Lab, NetworkRole, Witness};
use lab_plan::Plan;
use middle::settings;
use serde::Serialize;
use top::rcm::ResourceParameters;

/// The objects of a lab that the page draws.
#[derive(Debug, Serialize)]
pub struct Topology {
    cluster: String,
    sites: Vec<Site>,
    networks: Vec<Network>,
    routers: Vec<Router>,
    machines: Vec<Machine>,
    witness: Option<WitnessPlace>,
    /// Disks as `array/lun`, except the witness disk.
    disks: Vec<String>,
    arrays: Vec<Array>,
    groups: Vec<Group>,
    /// The capacity of every disk in bytes.
    capacities: BTreeMap<String, u64>,
}

#[derive(Debug, Serialize)]
struct Site {
    name: String,
    preferred: bool,
}

#[derive(Debug, Serialize)]
struct Network {
    name: String,
    subnet: String,
    /// Its role in the cluster: `clients`, `cluster`, or `none`.
    role: &'static str,
    site: Option<String>,
}

#[derive(Debug, Serialize)]
struct Router {
    name: String,
    joins: Vec<String>,
    /// The latency of the router, in milliseconds.
    delay: f64,
}

#[derive(Debug, Serialize)]
struct Machine {
    name: String,
    site: Option<String>,
    networks: Vec<String>,
    /// Whether it is a node of the cluster.
    member: bool,
    /// `member`, `client` or `controller`.
    kind: &'static str,
    /// NodeWeight, as the lab file has it.
    votes: u8,
    /// Its address on each of its networks.
    addresses: Vec<String>,
    /// Bytes of memory for its roles, if that is limited.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory: Option<u64>,
}

#[derive(Debug, Serialize)]
struct Array {
    name: String,
    /// The networks of its portals. If there are none, every node has a direct path to it.
    networks: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct WitnessPlace {
    /// `disk`, `share` or `cloud`.
    kind: &'static str,
    /// The disk or the endpoint.
    name: String,
    /// The machine that serves the share, if it is a machine of the lab.
    machine: Option<String>,
    /// The networks of the share's or cloud witness's server, if that is not a machine of the lab.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    networks: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
struct Group {
    /// Its number, which a new name leaves as it is.
    id: u16,
    name: String,
    core: bool,
    priority: u32,
    /// Bytes of memory that it needs on its node.
    memory: u64,
    resources: Vec<Resource>,
}

#[derive(Clone, Debug, Serialize)]
struct Resource {
    name: String,
    /// The resource type, as Windows Server calls it.
    r#type: String,
    /// The LUN of a disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    disk: Option<String>,
    /// The path of a Cluster Shared Volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    volume: Option<String>,
}

/// The cluster-wide configuration and state that a scenario can change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Configuration {
    members: Vec<String>,
    witness: Option<WitnessPlace>,
    /// Whether only the witness disk has a vote.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    disk_only: bool,
    /// The state of each network; empty while no node has quorum.
    networks: BTreeMap<String, &'static str>,
    /// For each array, the nodes that reach none of its disks while other nodes do.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) pathless: BTreeMap<String, Vec<String>>,
    /// The two copies of each replicated disk.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    copies: BTreeMap<String, [crate::replicated::CopyScene; 2]>,
}

impl Configuration {
    /// `settings` are those of the cluster database, once a cluster has formed.
    /// `before` is the configuration at the last look, if no path can have changed since.
    pub(crate) fn of(
        world: &dyn Backend,
        settings: Option<&settings::Settings>,
        before: Option<&Self>,
    ) -> Self {
        let plan = &world.plan;
        let authority = authority(world);
        let state = |(id, name): (NetworkId, &String)| {
            let state = authority?.networks.get(&id).copied();
            Some((name.clone(), state.unwrap_or(NetworkState::Up).label()))
        };
        let networks = (0..).map(NetworkId).zip(&plan.names.networks);
        let settings = settings.unwrap_or(&plan.settings);
        let is_cleared = |node| world.machine(node).is_some_and(|it| it.evicted);
        Self {
            members: settings
                .nodes
                .keys()
                .filter(|it| authority.is_some() || !is_cleared(**it))
                .map(|it| plan.names.of_node(*it))
                .collect(),
            witness: current_witness(plan),
            disk_only: settings.model == QuorumModel::DiskOnly,
            networks: networks.filter_map(state).collect(),
            pathless: before.map_or_else(|| pathless(world), |it| it.pathless.clone()),
            copies: crate::replicated::copies(world),
        }
    }
}

fn pathless(world: &dyn Backend) -> BTreeMap<String, Vec<String>> {
    let plan = &world.plan;
    // The locked copy of a replicated disk is no missing path.
    let has_path = |node, disk| {
        world
            .disk_paths
            .has_working_path(node, disk, &world.networks)
    };
    let of_array = |(place, array): (usize, &lab_plan::Array)| {
        let disks = || plan.disks.iter().filter(|it| it.array == place);
        let nodes = plan.settings.nodes.keys();
        let without = nodes.filter(|node| !disks().any(|it| has_path(**node, it.id)));
        let without: Vec<String> = without.map(|it| plan.names.of_node(*it)).collect();
        let is_some = (1..plan.settings.nodes.len()).contains(&without.len());
        is_some.then(|| (array.name.clone(), without))
    };
    plan.arrays
        .iter()
        .enumerate()
        .filter_map(of_array)
        .collect()
}

fn current_witness(plan: &Plan) -> Option<WitnessPlace> {
    let share = plan.witness_share();
    let (kind, name) = match plan.settings.witness {
        settings::Witness::None => return None,
        settings::Witness::Disk(disk) => ("disk", plan.names.of_disk(disk)),
        settings::Witness::Share => ("share", share?.endpoint.clone()),
        settings::Witness::Cloud => ("cloud", share?.endpoint.clone()),
    };
    let share = share.filter(|_| kind != "disk");
    let machine = share.and_then(|it| plan.machine_name(it.station));
    let networks = share.iter().flat_map(|it| &it.own_networks);
    Some(WitnessPlace {
        kind,
        name,
        machine: machine.map(str::to_owned),
        networks: networks.map(|it| plan.names.of_network(*it)).collect(),
    })
}

impl Topology {
    /// Returns the topology of a lab.
    pub(crate) fn of(lab: &Lab, world: &dyn Backend, former: &FormerRoles) -> Self {
        let witness = witness(lab);
        let voting = witness.as_ref().map(|it| it.name.clone());
        let disks = world.plan.names.disks.iter().map(ToString::to_string);
        Self {
            cluster: lab.cluster.name.clone(),
            sites: lab.sites.iter().map(site).collect(),
            networks: lab.networks.iter().map(network).collect(),
            routers: lab.routers.iter().map(router).collect(),
            machines: machines(lab),
            disks: disks.filter(|disk| Some(disk) != voting.as_ref()).collect(),
            witness,
            arrays: lab.storage.iter().map(array).collect(),
            groups: former.with_present(world),
            capacities: capacities(&world.plan),
        }
    }
}

fn capacities(plan: &Plan) -> BTreeMap<String, u64> {
    let bytes = |it: &lab_plan::Disk| it.blocks.saturating_mul(it.block_bytes.into());
    plan.disks
        .iter()
        .map(|it| (plan.names.of_disk(it.id), bytes(it)))
        .collect()
}

fn array(array: &lab_file::model::Array) -> Array {
    Array {
        name: array.name.clone(),
        networks: array.portals.iter().map(|it| it.network.clone()).collect(),
    }
}

fn site(site: &lab_file::model::Site) -> Site {
    Site {
        name: site.name.clone(),
        preferred: site.preferred,
    }
}

fn network(network: &lab_file::model::Network) -> Network {
    Network {
        name: network.name.clone(),
        subnet: format!("{}/{}", network.subnet.base, network.subnet.prefix_bits),
        role: match network.role {
            NetworkRole::None => "none",
            NetworkRole::Cluster => "cluster",
            NetworkRole::ClusterAndClient => "clients",
        },
        site: network.site.clone(),
    }
}

fn router(router: &lab_file::model::Router) -> Router {
    Router {
        name: router.name.clone(),
        joins: router.joins.clone(),
        delay: router.link.delay.as_secs_f64() * 1e3,
    }
}

/// Returns the members and spare servers in the order of their numbers, then all other machines.
fn machines(lab: &Lab) -> Vec<Machine> {
    let is_member = |node: &lab_file::model::Node| lab.cluster.members.contains(&node.name);
    let members = lab.cluster.members.iter().filter_map(|name| lab.node(name));
    let is_spare = |node: &lab_file::model::Node| lab.spares().any(|it| it.name == node.name);
    let others = lab
        .nodes
        .iter()
        .filter(|it| !is_member(it) && !is_spare(it));
    let others = lab.spares().chain(others);
    let machine = |node: &lab_file::model::Node| Machine {
        name: node.name.clone(),
        site: node.site.clone(),
        networks: node.adapters.iter().map(|it| it.network.clone()).collect(),
        member: is_member(node),
        kind: node.kind.label(),
        votes: node.votes,
        addresses: node
            .adapters
            .iter()
            .map(|it| it.address.to_string())
            .collect(),
        memory: node.memory_bytes,
    };
    members.chain(others).map(machine).collect()
}

fn witness(lab: &Lab) -> Option<WitnessPlace> {
    let (kind, name) = match &lab.cluster.witness {
        Witness::None => return None,
        Witness::Disk(lun) => ("disk", lun.to_string()),
        Witness::Share(endpoint) => ("share", endpoint.clone()),
        Witness::Cloud(endpoint) => ("cloud", endpoint.clone()),
    };
    let (machine, network) = match lab.endpoint(&name).map(|it| &it.host) {
        Some(EndpointHost::Node(node)) => (Some(node.clone()), None),
        Some(EndpointHost::Address { network, .. }) => (None, Some(network.clone())),
        None | Some(EndpointHost::Internet) => (None, None),
    };
    Some(WitnessPlace {
        kind,
        name,
        machine,
        networks: network.into_iter().collect(),
    })
}

/// Every role and resource that a run has had, by their names, for the moments before their end.
#[derive(Clone, Debug, Default)]
pub(crate) struct FormerRoles(BTreeMap<String, Group>);

impl FormerRoles {
    /// Notes the roles of a frame, each with the names of its resources.
    pub(crate) fn note<'a>(
        &mut self,
        world: &dyn Backend,
        roles: impl Iterator<Item = (&'a String, impl Iterator<Item = &'a String>)>,
    ) {
        for (name, mut resources) in roles {
            let known = self.0.get(name);
            if !known.is_some_and(|known| resources.all(|it| known.has(it)))
                && let Some(new) = world.plan.names.group(name).and_then(|it| group(world, it))
            {
                self.0.insert(name.clone(), new.with_former(known));
            }
        }
    }

    /// Returns the present roles in their order, and then the others.
    fn with_present(&self, world: &dyn Backend) -> Vec<Group> {
        let mut former = self.0.clone();
        let present = world.plan.model.groups.keys();
        let present = present.filter_map(|it| group(world, *it)).map(|it| {
            let before = former.remove(&it.name);
            it.with_former(before.as_ref())
        });
        let present = Vec::from_iter(present);
        present.into_iter().chain(former.into_values()).collect()
    }
}

impl Group {
    fn has(&self, resource: &str) -> bool {
        self.resources.iter().any(|it| it.name == resource)
    }

    fn with_former(mut self, former: Option<&Self>) -> Self {
        let gone = former.into_iter().flat_map(|it| &it.resources);
        let gone = Vec::from_iter(gone.filter(|it| !self.has(&it.name)).cloned());
        self.resources.extend(gone);
        self
    }
}

fn group(world: &dyn Backend, id: GroupId) -> Option<Group> {
    let plan = &world.plan;
    let model = &plan.model;
    let settings = plan.model.groups.get(&id)?;
    let resources = model.of_group(id).map(|(_, settings)| Resource {
        name: settings.name.clone(),
        r#type: settings.type_name().to_owned(),
        disk: match settings.parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => Some(plan.names.of_disk(disk)),
            _ => None,
        },
        volume: match settings.parameters {
            ResourceParameters::PhysicalDisk {
                disk, shared: true, ..
            } => lab_session::description::volume_path(plan, disk),
            _ => None,
        },
    });
    let memory = model
        .of_group(id)
        .filter_map(|(resource, _)| plan.memory.get(&resource));
    Some(Group {
        id: id.0,
        name: settings.name.clone(),
        core: id == CORE_GROUP,
        priority: settings.priority.number(),
        memory: memory.sum(),
        resources: resources.collect(),
    })
}
