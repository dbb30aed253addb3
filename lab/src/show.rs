//! A lab as a document: what `ps` and `inspect` show.

use base::{NodeId, NodeSet, NodeStanding, ResourceState};
use middle::settings::{Settings, votes};
use play::observation::{NodeSeen, Observation};
use play::{Session, Stage};
use serde_json::{Value, json};
use surroundings::Life;

use crate::Live;
use crate::regroup::is_regrouping;

/// Version of the document.
const VERSION: u32 = 1;

/// Everything that can be seen of a lab now.
#[must_use]
pub(crate) fn lab(session: &Session<Live>) -> Value {
    let seen = session.observe();
    let live = session.world();
    let plan = live.plan();
    let quorate = seen.quorate();
    json!({
        "version": VERSION,
        "lab": plan.lab,
        "uid": live.folder().uid().as_str(),
        "backend": live.backend(),
        "generation": live.functional_level().label(),
        "folder": live.folder().path(),
        "up_ms": live.now().as_millis(),
        "quorate": !quorate.is_empty(),
        "regrouping": is_regrouping(live),
        "votes": votes(&seen, quorate),
        "voters": voters(live, quorate),
        "witness": witness(live, &seen),
        "nodes": plan.members.iter().map(|it| node(live, &seen, it)).collect::<Vec<_>>(),
        "groups": groups(live, &seen),
        "disks": disks(live, &seen),
        "faults": faults(live),
    })
}

fn votes(seen: &Observation, quorate: NodeSet) -> Value {
    let counted = quorate
        .first()
        .and_then(|node| seen.nodes.get(&node)?.votes);
    match counted {
        Some(votes) => {
            json!({ "have": votes.have, "needed": votes.needed, "total": votes.total })
        }
        None => Value::Null,
    }
}

/// The names of the nodes that have a vote now, and whether the witness has one.
fn voters(live: &Live, quorate: NodeSet) -> Value {
    let first = quorate.first();
    let Some(picture) = first.and_then(|node| live.picture(node)) else {
        return Value::Null;
    };
    let settings = Settings::read(&picture.hive);
    let names = &live.plan().names;
    let nodes = votes::voters(&settings).iter();
    json!({
        "nodes": nodes.map(|node| names.of_node(node)).collect::<Vec<_>>(),
        "witness": votes::witness_votes(&settings),
    })
}

/// The witness resource, and the node that holds it; nothing where the cluster has none.
fn witness(live: &Live, seen: &Observation) -> Value {
    let plan = live.plan();
    let known = plan.witness_resource;
    let known =
        known.and_then(|id| Some((plan.model.resources.get(&id)?, seen.resources.get(&id)?)));
    let Some((settings, seen)) = known else {
        return Value::Null;
    };
    let online = |(node, state): (&NodeId, &ResourceState)| {
        (*state == ResourceState::Online).then(|| plan.names.of_node(*node))
    };
    json!({
        "name": settings.name,
        "state": seen.state().map(ResourceState::label),
        "holder": seen.on.iter().find_map(online),
    })
}

fn node(live: &Live, seen: &Observation, member: &plan::Member) -> Value {
    let known = seen.nodes.get(&member.id);
    let life = match live.life(member.id) {
        Life::Off => "off",
        Life::Stopped => "stopped",
        Life::Running => "running",
        Life::Frozen => "frozen",
    };
    let networks = &live.plan().names;
    let adapters = member.machine.adapters.iter().map(|(network, address)| {
        json!({
            "network": networks.of_network(*network),
            "address": address.to_string(),
            "linked": live.networks().is_linked(member.id.into(), *network),
        })
    });
    json!({
        "name": member.machine.name,
        "machine": life,
        "state": known.map(state),
        "quorate": known.is_some_and(|it| it.quorate),
        "process": live.process_of(member.id),
        "container": live.container_of(member.id),
        "tag": known.and_then(|it| it.tag).map(|it| it.to_string()),
        "adapters": adapters.collect::<Vec<_>>(),
    })
}

/// The state of a node, or what the cluster thinks of one that is no member.
fn state(seen: &NodeSeen) -> &'static str {
    if seen.standing == NodeStanding::Normal || seen.quorate {
        seen.state.label()
    } else {
        seen.standing.label()
    }
}

fn groups(live: &Live, seen: &Observation) -> Vec<Value> {
    let plan = live.plan();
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
            Some(json!({
                "name": settings.name,
                "type": settings.parameters.kind().label(),
                "state": seen.state().map(ResourceState::label),
                "runs_on": on(seen.running_on),
            }))
        });
        json!({
            "name": names.of_group(*id),
            "state": group.state.map(|it| it.to_string()),
            "owner": seen.owner(*id).map(|node| names.of_node(node)),
            "resources": resources.collect::<Vec<_>>(),
        })
    };
    seen.groups.iter().map(group).collect()
}

fn disks(live: &Live, seen: &Observation) -> Vec<Value> {
    let names = &live.plan().names;
    let disk = |disk: &plan::Disk| {
        let holder = seen.holders.get(&disk.id).copied().flatten();
        json!({
            "name": names.of_disk(disk.id),
            "holder": holder.map(|node| names.of_node(node)),
            "portal": live.portal_of(disk).map(|it| it.to_string()),
            "target": live.target_name_of(disk),
            "lun": disk.lun,
            "chap": live.plan().arrays.get(disk.array).is_some_and(|it| it.chap),
        })
    };
    live.plan().disks.iter().map(disk).collect()
}

fn faults(live: &Live) -> Vec<String> {
    use play::log::{What, WorldEvent};
    let names = &live.plan().names;
    let mut standing: Vec<(surroundings::FaultId, String)> = Vec::new();
    for entry in live.log().entries() {
        match &entry.what {
            What::World(WorldEvent::Fault(id, _)) => {
                standing.push((*id, play::words::event(entry, names).text));
            }
            What::World(WorldEvent::Healed(id)) => standing.retain(|(it, _)| it != id),
            _ => {}
        }
    }
    standing.into_iter().map(|(_, text)| text).collect()
}
