//! The [`Status`] of a running lab, which `looksalive ps` and `looksalive inspect` show.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use admin_api::status::{
    self, AdapterStatus, DiskStatus, GroupStatus, Loss, MachineStatus, NodeStatus, ResourceStatus,
    Voters, Votes, WitnessStatus,
};
use admin_api::{GroupState, MachineState, NodeState, Status};
use base::{NodeId, NodeSet, NodeStanding, ResourceState};
use lab_backend::Backend;
use lab_backend::observation::{NodeSeen, Observation};
use lab_environment::net::{Rule, Station};
use lab_session::Session;
use lab_session::description::machine_state;
use middle::settings::{Settings, votes};
use top::rcm::ResourceParameters;
use top::rcm::model::ResourceSettings;
use top::restype::at_online;

use crate::regroup::is_regrouping;

/// Returns the current status of a lab, without its id, folder, processes and ports.
#[must_use]
pub fn of(session: &Session) -> Status {
    let seen = session.observe();
    let world = session.world();
    let plan = &world.plan;
    let quorate = seen.quorate();
    let witness = witness(world, &seen);
    Status {
        version: status::VERSION,
        lab: plan.lab.clone(),
        uid: String::new(),
        backend: world.info.name.to_owned(),
        generation: world.functional_level().to_string(),
        folder: String::new(),
        up_ms: world.now().as_millis(),
        quorate: !quorate.is_empty(),
        regrouping: is_regrouping(world),
        votes: votes(&seen, quorate),
        voters: voters(world, quorate),
        losses: losses(world, quorate, witness.as_ref()).unwrap_or_default(),
        witness,
        nodes: plan
            .members
            .iter()
            .filter(|it| it.spare.is_none())
            .map(|it| node(world, &seen, it))
            .collect(),
        groups: groups(world, &seen),
        disks: disks(world, &seen),
        faults: faults(world),
        machines: machines(world),
        ports: Vec::new(),
    }
}

fn machines(world: &dyn Backend) -> Vec<MachineStatus> {
    let status = |(station, machine): (usize, &lab_plan::Machine)| MachineStatus {
        name: machine.name.clone(),
        state: match world.plan.members.get(station) {
            Some(member) if member.spare.is_none() || !world.machines[station].powered => {
                machine_state(world.run_state(member.id))
            }
            _ if world.networks.has(Rule::Off(Station::at(station))) => MachineState::Off,
            _ if world.networks.has(Rule::Paused(Station::at(station))) => MachineState::Frozen,
            _ => MachineState::Running,
        },
        addresses: machine
            .adapters
            .iter()
            .map(|(_, address)| address.to_string())
            .collect(),
        health: None,
    };
    world.plan.machines().enumerate().map(status).collect()
}

fn votes(seen: &Observation, quorate: NodeSet) -> Option<Votes> {
    let tally = seen.nodes.get(&quorate.first()?)?.votes?;
    let have = tally.have;
    let needed = tally.needed;
    let total = tally.total;
    Some(Votes {
        have,
        needed,
        total,
    })
}

/// Returns the names of the nodes that have a vote now, and whether the witness has one.
fn voters(world: &dyn Backend, quorate: NodeSet) -> Option<Voters> {
    let snapshot = world.snapshot(quorate.first()?)?;
    let settings = Settings::read(&snapshot.hive);
    let names = &world.plan.names;
    let nodes = votes::voters(&settings).iter();
    Some(Voters {
        nodes: nodes.map(|node| names.of_node(node)).collect(),
        witness: votes::witness_votes(&settings),
    })
}

/// Counts the votes after the loss of each member, and of a working witness.
fn losses(
    world: &dyn Backend,
    quorate: NodeSet,
    witness: Option<&WitnessStatus>,
) -> Option<Vec<Loss>> {
    let snapshot = world.snapshot(quorate.first()?)?;
    let configuration = votes::Configuration::of(&Settings::read(&snapshot.hive));
    let has_witness = witness.is_some_and(|it| it.holder.is_some());
    let loss = |node: Option<NodeId>| {
        let rest = node.map_or(quorate, |it| quorate.without(it));
        let tally = configuration.tally(rest, has_witness && node.is_some() && !rest.is_empty());
        Loss {
            node: node.map(|it| world.plan.names.of_node(it)),
            have: tally.have,
            is_survived: tally.has_quorum(),
        }
    };
    let lost = quorate.iter().map(Some).chain(has_witness.then_some(None));
    Some(lost.map(loss).collect())
}

/// Returns the witness resource and the node that holds it; `None` if the cluster has none.
fn witness(world: &dyn Backend, seen: &Observation) -> Option<WitnessStatus> {
    let plan = &world.plan;
    let id = plan.witness_resource?;
    let settings = plan.model.resources.get(&id)?;
    let seen = seen.resources.get(&id)?;
    let online = |(node, state): (&NodeId, &ResourceState)| {
        (*state == ResourceState::Online).then(|| plan.names.of_node(*node))
    };
    Some(WitnessStatus {
        name: settings.name.clone(),
        state: seen.state().map(resource_state),
        holder: seen.on.iter().find_map(online),
    })
}

fn node(world: &dyn Backend, seen: &Observation, member: &lab_plan::Member) -> NodeStatus {
    let known = seen.nodes.get(&member.id);
    let networks = &world.plan.names;
    let adapters = member
        .machine
        .adapters
        .iter()
        .map(|(network, address)| AdapterStatus {
            network: networks.of_network(*network),
            address: address.to_string(),
            linked: world.networks.is_linked(member.id.into(), *network),
        });
    NodeStatus {
        name: member.machine.name.clone(),
        machine: machine_state(world.run_state(member.id)),
        state: known.map(state).map(NodeState::from_label),
        quorate: known.is_some_and(|it| it.quorate),
        process: None,
        container: None,
        tag: known.and_then(|it| it.tag).map(|it| it.to_string()),
        adapters: adapters.collect(),
        memory: member.machine.memory_bytes,
        updates: member.machine.updates.clone(),
    }
}

/// Returns the label of a node's state or, for an isolated or quarantined node that is not part of
/// the quorum, the label of that standing.
fn state(seen: &NodeSeen) -> &'static str {
    if seen.standing == NodeStanding::Normal || seen.quorate {
        seen.state.label()
    } else {
        seen.standing.label()
    }
}

fn resource_state(state: ResourceState) -> admin_api::ResourceState {
    admin_api::ResourceState::from_label(state.label())
}

fn groups(world: &dyn Backend, seen: &Observation) -> Vec<GroupStatus> {
    let plan = &world.plan;
    let names = &plan.names;
    let on = |nodes: NodeSet| -> Vec<String> {
        nodes
            .iter()
            .map(|node: NodeId| names.of_node(node))
            .collect()
    };
    let group = |(id, group): (&base::GroupId, &lab_backend::observation::GroupSeen)| {
        let of_group = plan.model.of_group(*id);
        let resources = of_group.filter_map(|(resource, settings)| {
            let seen = seen.resources.get(&resource)?;
            Some(ResourceStatus {
                name: settings.name.clone(),
                resource_type: settings.type_name().to_owned(),
                state: seen.state().map(resource_state),
                runs_on: on(seen.running_on),
            })
        });
        GroupStatus {
            name: names.of_group(*id),
            state: group.state.map(|it| GroupState::from_label(it.label())),
            owner: seen.owner(*id).map(|node| names.of_node(node)),
            resources: resources.collect(),
            is_served: lab_backend::serving::group(world, *id).is_ok(),
            addresses: addresses_of_role(plan, *id)
                .iter()
                .map(ToString::to_string)
                .collect(),
        }
    };
    seen.groups.iter().map(group).collect()
}

fn disks(world: &dyn Backend, seen: &Observation) -> Vec<DiskStatus> {
    let names = &world.plan.names;
    let disk = |disk: &lab_plan::Disk| {
        let holder = seen.holders.get(&disk.id).copied().flatten();
        DiskStatus {
            name: names.of_disk(disk.id),
            holder: holder.map(|node| names.of_node(node)),
            portal: None,
            target: None,
            lun: disk.lun,
            chap: false,
        }
    };
    world.plan.disks.iter().map(disk).collect()
}

pub(crate) fn faults(world: &dyn Backend) -> Vec<String> {
    let text = |(_, entry)| lab_backend::words::event(entry, &world.plan.names).text;
    world.log.active_faults().into_iter().map(text).collect()
}

/// Returns the IPv4 addresses of a role.
#[must_use]
pub fn addresses_of_role(plan: &lab_plan::Plan, role: base::GroupId) -> Vec<Ipv4Addr> {
    plan.model
        .of_group(role)
        .filter_map(|(_, it)| match &it.parameters {
            ResourceParameters::IpAddress { address, .. } => address.parse().ok(),
            _ => None,
        })
        .collect()
}

/// Returns the addresses of all machines and network names, by lower-case name.
pub(crate) fn hosts(world: &dyn Backend) -> BTreeMap<String, Vec<String>> {
    let resources = world.plan.model.resources.values();
    let names = resources.filter_map(|resource| match &resource.parameters {
        ResourceParameters::NetworkName { name, .. }
        | ResourceParameters::DistributedNetworkName { name } => {
            Some((name.to_lowercase(), resolve(world, name, resource)))
        }
        _ => None,
    });
    let machines = machines(world).into_iter();
    let machines = machines.map(|it| (it.name.to_lowercase(), it.addresses));
    let mut hosts: BTreeMap<_, _> = names.chain(machines).collect();
    hosts.retain(|_, addresses| !addresses.is_empty());
    hosts
}

/// Returns the addresses that a network name has registered. Without a directory no record outlasts
/// the name, so one that is offline has the addresses that it depends on.
fn resolve(world: &dyn Backend, name: &str, resource: &ResourceSettings) -> Vec<String> {
    let registered = world.outside.resolve(name);
    if !registered.is_empty() || world.plan.directory.is_some() {
        return registered;
    }
    let providers = resource.dependencies.providers();
    let providers = providers.filter_map(|id| world.plan.model.resources.get(&id));
    let providers = Vec::from_iter(providers.map(|it| &it.parameters));
    match at_online(&resource.parameters, &providers) {
        ResourceParameters::NetworkName { addresses, .. } => addresses,
        _ => Vec::new(),
    }
}
