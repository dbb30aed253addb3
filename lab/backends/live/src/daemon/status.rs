//! The [`Status`] of a running lab, which `looksalive ps` and `looksalive inspect` show.

use admin::status::{
    self, AdapterStatus, DiskStatus, GroupStatus, MachineStatus, NodeStatus, ResourceStatus,
    Voters, Votes, WitnessStatus,
};
use admin::{GroupState, MachineState, NodeState, Status};
use base::{NodeId, NodeSet, NodeStanding, ResourceState};
use middle::settings::{Settings, votes};
use play::description::machine_state;
use play::observation::{NodeSeen, Observation};
use play::{Backend, Session};
use surroundings::net::{Rule, Station};

use crate::Live;
use crate::regroup::is_regrouping;

/// Returns the current status of a lab.
#[must_use]
pub(super) fn of(session: &Session<Live>) -> Status {
    let seen = session.observe();
    let live = session.world();
    let plan = &live.plan;
    let quorate = seen.quorate();
    Status {
        version: status::VERSION,
        lab: plan.lab.clone(),
        uid: live.folder().uid().to_string(),
        backend: live.info.name.to_owned(),
        generation: live.functional_level().to_string(),
        folder: live.folder().path().display().to_string(),
        up_ms: live.now().as_millis(),
        quorate: !quorate.is_empty(),
        regrouping: is_regrouping(live),
        votes: votes(&seen, quorate),
        voters: voters(live, quorate),
        witness: witness(live, &seen),
        nodes: plan
            .members
            .iter()
            .filter(|it| it.spare.is_none())
            .map(|it| node(live, &seen, it))
            .collect(),
        groups: groups(live, &seen),
        disks: disks(live, &seen),
        faults: faults(live),
        machines: machines(live),
        ports: live.port_status(),
    }
}

fn machines(live: &Live) -> Vec<MachineStatus> {
    let status = |(station, machine): (usize, &plan::Machine)| MachineStatus {
        name: machine.name.clone(),
        state: match live.plan.members.get(station) {
            Some(member) if member.spare.is_none() || !live.machines[station].powered => {
                machine_state(live.run_state(member.id))
            }
            _ if live.networks.has(Rule::Off(Station::at(station))) => MachineState::Off,
            _ if live.networks.has(Rule::Paused(Station::at(station))) => MachineState::Frozen,
            _ => MachineState::Running,
        },
        addresses: machine.adapters.iter().map(|it| it.1.to_string()).collect(),
        health: live
            .boot_stages()
            .find(|it| it.0 == station)
            .and_then(|it| it.2.label())
            .map(str::to_owned),
    };
    live.plan.machines().enumerate().map(status).collect()
}

fn votes(seen: &Observation, quorate: NodeSet) -> Option<Votes> {
    let tally = seen.nodes.get(&quorate.first()?)?.votes?;
    let (have, needed, total) = (tally.have, tally.needed, tally.total);
    Some(Votes {
        have,
        needed,
        total,
    })
}

/// Returns the names of the nodes that have a vote now, and whether the witness has one.
fn voters(live: &Live, quorate: NodeSet) -> Option<Voters> {
    let snapshot = live.snapshot(quorate.first()?)?;
    let settings = Settings::read(&snapshot.hive);
    let names = &live.plan.names;
    let nodes = votes::voters(&settings).iter();
    Some(Voters {
        nodes: nodes.map(|node| names.of_node(node)).collect(),
        witness: votes::witness_votes(&settings),
    })
}

/// Returns the witness resource and the node that holds it; `None` if the cluster has none.
fn witness(live: &Live, seen: &Observation) -> Option<WitnessStatus> {
    let plan = &live.plan;
    let id = plan.witness_resource?;
    let (settings, seen) = (plan.model.resources.get(&id)?, seen.resources.get(&id)?);
    let online = |(node, state): (&NodeId, &ResourceState)| {
        (*state == ResourceState::Online).then(|| plan.names.of_node(*node))
    };
    Some(WitnessStatus {
        name: settings.name.clone(),
        state: seen.state().map(resource_state),
        holder: seen.on.iter().find_map(online),
    })
}

fn node(live: &Live, seen: &Observation, member: &plan::Member) -> NodeStatus {
    let known = seen.nodes.get(&member.id);
    let networks = &live.plan.names;
    let adapters = member
        .machine
        .adapters
        .iter()
        .map(|(network, address)| AdapterStatus {
            network: networks.of_network(*network),
            address: address.to_string(),
            linked: live.networks.is_linked(member.id.into(), *network),
        });
    NodeStatus {
        name: member.machine.name.clone(),
        machine: machine_state(live.run_state(member.id)),
        state: known.map(state).map(NodeState::from_label),
        quorate: known.is_some_and(|it| it.quorate),
        process: live.process_of(member.id),
        container: live.container_of(member.id).map(str::to_owned),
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

fn resource_state(state: ResourceState) -> admin::ResourceState {
    admin::ResourceState::from_label(state.label())
}

fn groups(live: &Live, seen: &Observation) -> Vec<GroupStatus> {
    let plan = &live.plan;
    let names = &plan.names;
    let on = |nodes: NodeSet| -> Vec<String> {
        nodes
            .iter()
            .map(|node: NodeId| names.of_node(node))
            .collect()
    };
    let group = |(id, group): (&base::GroupId, &play::observation::GroupSeen)| {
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
            addresses: live
                .addresses_of_role(*id)
                .iter()
                .map(ToString::to_string)
                .collect(),
        }
    };
    seen.groups.iter().map(group).collect()
}

fn disks(live: &Live, seen: &Observation) -> Vec<DiskStatus> {
    let names = &live.plan.names;
    let disk = |disk: &plan::Disk| {
        let holder = seen.holders.get(&disk.id).copied().flatten();
        DiskStatus {
            name: names.of_disk(disk.id),
            holder: holder.map(|node| names.of_node(node)),
            portal: live.portal_of(disk).map(|it| it.to_string()),
            target: live.target_name_of(disk),
            lun: disk.lun,
            chap: live.plan.arrays.get(disk.array).is_some_and(|it| it.chap),
        }
    };
    live.plan.disks.iter().map(disk).collect()
}

fn faults(live: &Live) -> Vec<String> {
    let text = |(_, entry)| play::words::event(entry, &live.plan.names).text;
    live.log.active_faults().into_iter().map(text).collect()
}
