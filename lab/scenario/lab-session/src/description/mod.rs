//! Builds the [`Snapshot`] of a cluster: the description of all its objects for the administration
//! API.
//!
//! Properties come from the members: one member describes all objects, and each other member
//! describes the objects that it is responsible for. The plan and the backend supply the rest:
//! machines without power, disk sizes, the location of the witness share. Ids are GUIDs derived
//! from the lab's name and the object's number, so they survive a rename and a restart of the lab.

mod guid;
mod objects;
mod products;
mod storage;
mod value;

use std::collections::BTreeMap;

use admin_api::{MachineState, Properties, Snapshot, Value};
use base::{Feature, NodeId};
use lab_backend::backend::Backend;
use lab_environment::RunState;
use lab_file::model::Lab;
use middle::database::Value as Stored;
use top::api::fault_domains::FaultDomain;
use top::api::{AVAILABLE_STORAGE, Described, Object};

pub use guid::guid;
pub(crate) use storage::share_path;
pub use storage::volume_path;
pub use value::value_text;

/// The members' descriptions of the cluster's objects.
#[derive(Debug)]
pub struct Descriptions<'t> {
    /// The member that described all objects.
    pub by: NodeId,
    /// That member's description of all objects.
    pub all: &'t [Described],
    /// That member's fault domains, by number.
    pub fault_domains: &'t [(u32, FaultDomain)],
    /// The other members' descriptions of the objects that they are responsible for.
    pub others: Vec<&'t [Described]>,
}

impl<'t> Descriptions<'t> {
    /// Returns all objects, each as described by its responsible member if possible.
    fn objects(&self) -> Vec<&'t Described> {
        let mut better = BTreeMap::new();
        for object in self.others.iter().copied().flatten() {
            better.insert(key(&object.entry.object), object);
        }
        let best = |it: &'t Described| better.get(&key(&it.entry.object)).copied().unwrap_or(it);
        self.all.iter().map(best).collect()
    }
}

fn key(object: &Object) -> String {
    format!("{object:?}")
}

/// Builds the snapshot; `None` if the members did not describe the cluster object itself.
#[must_use]
pub fn snapshot(
    world: &dyn Backend,
    lab: &Lab,
    descriptions: &Descriptions<'_>,
) -> Option<Snapshot> {
    let all = descriptions.objects();
    let plan = &world.plan;
    let mut groups = each(&all, |it| objects::group(world, it));
    let has_storage = world.functional_level().has(Feature::AvailableStorage);
    if has_storage && !groups.iter().any(|it| it.name == AVAILABLE_STORAGE) {
        groups.push(objects::available_storage(world, &all));
    }
    let mut snapshot = Snapshot {
        version: admin_api::snapshot::VERSION,
        lab: plan.lab.clone(),
        backend: world.info.name.to_owned(),
        generation: world.functional_level().to_string(),
        up_ms: world.now().as_millis(),
        time_ms: world.wall_start().0 + world.now().as_millis(),
        reported_by: plan.names.of_node(descriptions.by),
        cluster: each(&all, |it| objects::cluster(world, it)).pop()?,
        nodes: each(&all, |it| objects::node(world, it)),
        groups,
        resources: each(&all, |it| objects::resource(world, it)),
        networks: each(&all, |it| objects::network(world, it)),
        interfaces: each(&all, |it| objects::interface(world, it)),
        types: each(&all, objects::kind),
        disks: storage::disks(world, &all),
        endpoints: storage::endpoints(lab, plan),
        fault_domains: objects::fault_domains(plan, descriptions.fault_domains),
        pools: products::pools(world),
        advice: Vec::new(),
    };
    snapshot.advice = admin_api::advice(&snapshot);
    Some(snapshot)
}

fn each<T>(all: &[&Described], info: impl Fn(&Described) -> Option<T>) -> Vec<T> {
    all.iter().filter_map(|it| info(it)).collect()
}

fn typed(values: &[(String, Stored)]) -> Properties {
    let value = |value: &Stored| match value.clone() {
        Stored::Dword(number) => Value::Number(number.into()),
        Stored::Qword(number) => Value::Number(number),
        Stored::Text(text) => Value::Text(text),
        Stored::Texts(texts) => Value::Texts(texts),
        Stored::Binary(bytes) => Value::Bytes {
            bytes: hex::encode(bytes),
        },
    };
    values
        .iter()
        .map(|(name, it)| (name.clone(), value(it)))
        .collect()
}

/// Converts a run state to the machine state of the administration API.
#[must_use]
pub fn machine_state(run_state: RunState) -> MachineState {
    match run_state {
        RunState::Off => MachineState::Off,
        RunState::Stopped => MachineState::Stopped,
        RunState::Running => MachineState::Running,
        RunState::Frozen => MachineState::Frozen,
    }
}
