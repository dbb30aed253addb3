//! Converts the members' descriptions of cluster objects into the entries of a snapshot.

use admin_api::snapshot::{
    ClusterInfo, FaultDomainInfo, GroupInfo, InterfaceInfo, NetworkInfo, NodeInfo, ResourceInfo,
    TypeInfo,
};
use admin_api::{GroupState, InterfaceState, NetworkState, Properties, ResourceState, Value};
use base::{GroupId, NodeId, NodeState};
use lab_backend::backend::Backend;
use lab_file::model::AccessPoint;
use lab_plan::{Names, Plan};
use top::api::fault_domains::{FaultDomain, FaultDomainKind};
use top::api::{AVAILABLE_STORAGE, Described, Object};
use top::rcm::ResourceParameters;
use top::rcm::model::CORE_GROUP;

use super::storage::unc;
use super::{guid, machine_state, typed};

/// The GroupType of Available Storage.
const AVAILABLE_TYPE: u64 = 2;

/// Returns the GUID of an object, derived from its kind and its number.
pub(super) fn id(plan: &Plan, kind: &str, number: &str) -> String {
    guid(&[&plan.lab, kind, number])
}

fn property<'d>(described: &'d Described, name: &str) -> Option<&'d middle::database::Value> {
    let mut all = described.common.iter().chain(&described.private);
    all.find(|(it, _)| it == name).map(|(_, value)| value)
}

fn text(described: &Described, name: &str) -> String {
    property(described, name).map_or_else(String::new, crate::description::value_text)
}

fn owner(names: &Names, described: &Described) -> Option<String> {
    described.entry.owner.map(|node| names.of_node(node))
}

pub(super) fn cluster(world: &dyn Backend, described: &Described) -> Option<ClusterInfo> {
    if described.entry.object != Object::Cluster {
        return None;
    }
    let plan = &world.plan;
    let domain = plan.directory.as_ref().map(|it| it.domain.clone());
    let access = match plan.access_point {
        AccessPoint::AdAndDns => admin_api::AccessPoint::ActiveDirectoryAndDns,
        AccessPoint::Dns => admin_api::AccessPoint::Dns,
        AccessPoint::None => admin_api::AccessPoint::None,
    };
    Some(ClusterInfo {
        name: described.entry.name.clone(),
        id: id(plan, "cluster", ""),
        domain,
        access_point: access,
        owner: owner(&plan.names, described),
        properties: typed(&described.common),
        private: typed(&described.private),
    })
}

pub(super) fn node(world: &dyn Backend, described: &Described) -> Option<NodeInfo> {
    let Object::Node { node } = described.entry.object else {
        return None;
    };
    // Other members cannot report a node as Joining, so use the state that the node itself reports.
    let is_member = |other| {
        world
            .snapshot(other)
            .is_some_and(lab_backend::checkers::is_active)
    };
    let joins = world
        .snapshot(node)
        .is_some_and(|it| it.state == NodeState::Joining && it.reachable.iter().any(is_member));
    let state = match described.entry.state.as_str() {
        "Down" if joins => "Joining",
        other => other,
    };
    Some(NodeInfo {
        name: described.entry.name.clone(),
        id: node.number().into(),
        instance: id(&world.plan, "node", &node.to_string()),
        state: admin_api::NodeState::from_label(state),
        machine: machine_state(world.run_state(node)),
        properties: typed(&described.common),
        private: typed(&described.private),
    })
}

pub(super) fn group(world: &dyn Backend, described: &Described) -> Option<GroupInfo> {
    let Object::Group { group } = described.entry.object else {
        return None;
    };
    let names = &world.plan.names;
    let preferred: Vec<String> = described
        .owners
        .iter()
        .map(|it| names.of_node(*it))
        .collect();
    let name = &described.entry.name;
    let mut properties = typed(&described.common);
    if name == AVAILABLE_STORAGE {
        properties.insert("GroupType".into(), Value::Number(AVAILABLE_TYPE));
    }
    Some(GroupInfo {
        name: name.to_owned(),
        id: group_id(&world.plan, group, name),
        owner: owner(names, described),
        state: GroupState::from_label(&described.entry.state),
        core: group == CORE_GROUP || name == AVAILABLE_STORAGE,
        made: true,
        preferred_owners: preferred,
        properties,
        private: typed(&described.private),
    })
}

/// Returns a group's GUID. The GUID of Available Storage is derived from its name, so that it is
/// the same before and after that group is created.
fn group_id(plan: &Plan, group: GroupId, name: &str) -> String {
    match name {
        AVAILABLE_STORAGE => id(plan, "group", AVAILABLE_STORAGE),
        _ => id(plan, "group", &group.to_string()),
    }
}

/// Returns a placeholder for the group Available Storage, which is created only with its first
/// disk. The placeholder is empty and has the properties of a new group.
pub(super) fn available_storage(world: &dyn Backend, objects: &[&Described]) -> GroupInfo {
    let core = objects.iter().find(|it| it.entry.object == Object::Cluster);
    let owner: Option<NodeId> = core.and_then(|it| it.entry.owner);
    let mut unset = Vec::new();
    let object = Object::Group {
        group: GroupId(u16::MAX),
    };
    unset.extend(object.values(&middle::database::Hive::default(), world.functional_level()));
    let mut properties = typed(&unset);
    properties.insert("Name".into(), Value::Text(AVAILABLE_STORAGE.into()));
    properties.insert("GroupType".into(), Value::Number(AVAILABLE_TYPE));
    GroupInfo {
        name: AVAILABLE_STORAGE.to_owned(),
        id: id(&world.plan, "group", AVAILABLE_STORAGE),
        owner: owner.map(|node| world.plan.names.of_node(node)),
        state: GroupState::Offline,
        core: true,
        made: false,
        preferred_owners: Vec::new(),
        properties,
        private: Properties::new(),
    }
}

pub(super) fn resource(world: &dyn Backend, described: &Described) -> Option<ResourceInfo> {
    let Object::Resource { resource } = described.entry.object else {
        return None;
    };
    let plan = &world.plan;
    let (group, name) = described.entry.name.split_once('/').unwrap_or_default();
    let mut private = typed(&described.private);
    let mut set = |name: &str, text: Option<String>| {
        private.insert(name.to_owned(), Value::Text(text.unwrap_or_default()));
    };
    let settings = plan.model.resources.get(&resource);
    let mut disk = None;
    let mut shared = false;
    match settings.map(|it| &it.parameters) {
        Some(ResourceParameters::PhysicalDisk {
            disk: id,
            shared: is_shared,
        }) => {
            (disk, shared) = (Some(plan.names.of_disk(*id)), *is_shared);
            set("DiskIdGuid", Some(disk_guid(plan, *id)));
        }
        Some(ResourceParameters::FileShareWitness) => {
            set("SharePath", share_path(plan));
        }
        Some(ResourceParameters::CloudWitness) => {
            let share = plan.witness_share();
            set("AccountName", share.map(|it| it.endpoint.clone()));
            set("ContainerName", share.map(|it| it.path.clone()));
        }
        _ => {}
    }
    let possible: Vec<String> = described
        .owners
        .iter()
        .map(|it| plan.names.of_node(*it))
        .collect();
    Some(ResourceInfo {
        name: name.to_owned(),
        id: id(plan, "resource", &resource.to_string()),
        group: group.to_owned(),
        owner: owner(&plan.names, described),
        state: ResourceState::from_label(&described.entry.state),
        resource_type: text(described, "Type"),
        core: group == plan.names.of_group(CORE_GROUP),
        depends: admin_api::snapshot::providers(&text(described, "DependencyExpression")),
        possible_owners: possible,
        disk,
        shared_volume: shared,
        replicas: super::products::replicas(world, resource),
        required_secondaries: super::products::required_secondaries(world, resource),
        guest: super::products::guest(world, resource),
        properties: typed(&described.common),
        private,
    })
}

pub(super) fn disk_guid(plan: &Plan, disk: base::DiskId) -> String {
    format!("{{{}}}", id(plan, "disk", &disk.to_string()))
}

/// Returns the UNC path of the witness share.
fn share_path(plan: &Plan) -> Option<String> {
    let share = plan.witness_share()?;
    let host = plan.machine_name(share.station);
    Some(unc(&share.endpoint, host, &share.path))
}

pub(super) fn network(world: &dyn Backend, described: &Described) -> Option<NetworkInfo> {
    let Object::Network { network } = described.entry.object else {
        return None;
    };
    let subnet = text(described, "Address");
    let (address, prefix) = subnet.split_once('/').unwrap_or((&subnet, ""));
    let prefix: Option<u32> = prefix.parse().ok();
    Some(NetworkInfo {
        name: described.entry.name.clone(),
        id: id(&world.plan, "network", &network.to_string()),
        state: NetworkState::from_label(&described.entry.state),
        address: address.to_owned(),
        prefix_length: prefix,
        properties: typed(&described.common),
        private: typed(&described.private),
    })
}

pub(super) fn interface(world: &dyn Backend, described: &Described) -> Option<InterfaceInfo> {
    let Object::Interface { node, network } = described.entry.object else {
        return None;
    };
    let number = format!("{node}/{network}");
    Some(InterfaceInfo {
        name: described.entry.name.replacen('/', " - ", 1),
        id: id(&world.plan, "interface", &number),
        adapter_id: id(&world.plan, "adapter", &number),
        node: text(described, "Node"),
        network: text(described, "Network"),
        address: text(described, "Address"),
        state: InterfaceState::from_label(&described.entry.state),
        properties: typed(&described.common),
    })
}

pub(super) fn kind(described: &Described) -> Option<TypeInfo> {
    let Object::Type { label } = &described.entry.object else {
        return None;
    };
    let mut properties = typed(&described.common);
    properties.remove("DisplayName");
    Some(TypeInfo {
        name: label.clone(),
        display_name: text(described, "DisplayName"),
        properties,
        private: typed(&described.private),
    })
}

pub(super) fn fault_domains(plan: &Plan, all: &[(u32, FaultDomain)]) -> Vec<FaultDomainInfo> {
    let mut all: Vec<_> = all.iter().collect();
    all.sort_by_key(|(_, it)| it.kind);
    let info = |(number, domain): &(u32, FaultDomain)| {
        let is_node = domain.kind == FaultDomainKind::Node;
        let kind = if is_node { "node" } else { "fault domain" };
        crate::fault_domains::info(id(plan, kind, &number.to_string()), domain)
    };
    all.into_iter().map(info).collect()
}
