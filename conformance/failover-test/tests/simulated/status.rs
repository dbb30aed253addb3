//! The reports of a simulated node, in the JSON of the agent for Windows.

use base::{GroupId, NodeId, NodeStanding, NodeState, ResourceId};
use lab_backend::observation::Observer;
use lab_backend::{Backend, CORE_GROUP, words};
use real_cluster::environment::Records;
use serde_json::{Value, json};

/// Returns a resource's name without its role.
pub(crate) fn resource_name(world: &dyn Backend, id: ResourceId) -> String {
    let path = world.plan.names.of_resource(id);
    path.rsplit('/').next().unwrap().to_owned()
}

/// Returns the name under which a group is listed. A shared volume has that of its disk.
pub(crate) fn role_name(world: &dyn Backend, id: GroupId) -> String {
    let mut resources = world.plan.model.of_group(id);
    let volume = resources.find(|it| it.1.parameters.shared_disk().is_some());
    volume.map_or_else(
        || world.plan.names.of_group(id),
        |it| resource_name(world, it.0),
    )
}

pub(crate) const CLUSTER_ID: &str = "5d1c0b1e-7a52-4c0e-9b1f-3e6a8d2c4f70";

pub(crate) fn setup(world: &dyn Backend, holder: &str) -> Value {
    let adapter = |id: NodeId| {
        let address = world.plan.member(id).unwrap().machine.adapters[0].1;
        json!({ "node": world.plan.names.of_node(id), "address": address.to_string() })
    };
    json!({
        "id": CLUSTER_ID,
        "holder": holder,
        "builds": [20_348],
        "networks": [Vec::from_iter(world.plan.all().iter().map(adapter))],
        "witness": "share",
        "dynamic": true,
        "records": [world.log.entries().len(), 0],
        "storage": [],
    })
}

/// Returns a node's status. With `after`, it has the node's later events.
pub(crate) fn status(
    world: &dyn Backend,
    node: NodeId,
    after: Option<Records>,
    with_storage: bool,
) -> Value {
    let observer = Observer::of(world);
    let names = &world.plan.names;
    let own = observer.node(node);
    let mut status = match own.quorate {
        true => objects(world, &observer, node),
        false => json!({ "why": "It is no member." }),
    };
    status["host"] = names.of_node(node).into();
    status["service"] = world.live().contains(node).into();
    status["events"] = after
        .map_or(Vec::new(), |[after, _]| events(world, node, after))
        .into();
    let planned = &world.plan.products;
    let products = world.outside.products();
    if with_storage && !(planned.pools.is_empty() && planned.replicated.is_empty()) {
        let disks = planned.pools.iter().flat_map(|it| it.disks.keys());
        let spaces = products.spaces();
        let degraded = disks.filter(|it| spaces.disk(**it) != admin_api::VirtualDiskState::Healthy);
        let behind = planned.replicated.keys().filter(|it| {
            let disk = products.replicated_disk(**it);
            disk.is_some_and(|it| it.state() != lab_file::model::CopyState::InSync)
        });
        status["degraded"] = degraded
            .chain(behind)
            .map(|it| names.of_disk(*it))
            .collect();
    }
    status
}

fn events(world: &dyn Backend, node: NodeId, after: u64) -> Vec<Value> {
    let entries = (1..)
        .zip(world.log.entries())
        .skip(after.try_into().unwrap());
    let event = |(record, entry): (u64, &lab_backend::log::Entry)| {
        let lab_backend::log::EntryKind::Notice(by, notice) = &entry.what else {
            return None;
        };
        let id = notice.event_id().filter(|_| *by == node)?;
        let text = words::notice_text(notice, &world.plan.names);
        Some(json!({ "log": 0, "record": record, "id": id, "text": text }))
    };
    entries.filter_map(event).collect()
}

fn held(name: String, by: String, state: impl ToString) -> Value {
    json!({ "name": name, "by": by, "state": state.to_string().replace(' ', "") })
}

fn objects(world: &dyn Backend, observer: &Observer<'_>, node: NodeId) -> Value {
    let plan = &world.plan;
    let names = &world.plan.names;
    let own = observer.node(node);
    let of_node = |id: NodeId| {
        let seen = observer.node(id);
        let state = match seen.state {
            _ if !own.view.contains(id) && seen.standing == NodeStanding::Quarantined => {
                "Quarantined"
            }
            _ if !own.view.contains(id) && seen.standing == NodeStanding::Isolated => "Isolated",
            _ if !own.view.contains(id) => "Down",
            NodeState::Paused => "Paused",
            _ => "Up",
        };
        json!({ "name": names.of_node(id), "id": id.index() + 1, "state": state })
    };
    let mut groups = Vec::new();
    let mut resources = Vec::new();
    let mut witness = Value::Null;
    for id in plan.model.groups.keys().copied() {
        let seen = observer.group(id);
        let owner = seen.owner().map(|it| names.of_node(it)).unwrap_or_default();
        // Until the loss of its owner is noticed, a role seems to run.
        let is_unnoticed = seen
            .table_owner
            .is_some_and(|it| own.view.contains(it) && !world.live().contains(it));
        let state = seen.state.map_or("Pending".to_owned(), |it| it.to_string());
        let state = if is_unnoticed {
            "Online".to_owned()
        } else {
            state
        };
        for (resource, _) in plan.model.of_group(id) {
            let state = observer
                .resource(resource)
                .state()
                .filter(|_| !is_unnoticed);
            let state = state.unwrap_or(base::ResourceState::Online).label();
            if plan.witness_resource == Some(resource) {
                witness = held(resource_name(world, resource), owner.clone(), state);
            }
            resources.push(held(
                resource_name(world, resource),
                role_name(world, id),
                state,
            ));
        }
        groups.push(held(role_name(world, id), owner, state));
    }
    let replicas = world.outside.products().availability_groups();
    let replicas = replicas
        .filter(|it| it.1.replicas().contains(node))
        .map(|(id, it)| {
            let role = plan.model.resources.get(&id).unwrap().group;
            held(
                names.of_group(role),
                it.role(node).to_string(),
                format!("{:?}", it.state(node)),
            )
        });
    json!({
        "cluster": "CLU1",
        "quorate": true,
        "core": names.of_group(CORE_GROUP),
        "nodes": Vec::from_iter(plan.all().iter().map(of_node)),
        "groups": groups,
        "resources": resources,
        "witness": witness,
        "replicas": Vec::from_iter(replicas),
    })
}
