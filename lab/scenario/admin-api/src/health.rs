//! Lists what is broken in a cluster now. An object that an administrator has stopped or paused is
//! not broken, except for a node that is down and a witness that is offline.

use serde::Serialize;

use crate::snapshot::ResourceInfo;
use crate::{
    GroupState, InterfaceState, NetworkState, NodeState, ReplicaState, ResourceState, Snapshot,
    Value, VirtualDiskState,
};

/// The private property of a listed shared volume that names the nodes without a path to its disk.
pub const UNREACHABLE_FROM: &str = "NoDiskConnectivity";

/// The kind of object that is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DefectKind {
    /// A node is down, joining, isolated or quarantined.
    Node,
    /// The witness is not online.
    Witness,
    /// A network is down or partitioned.
    Network,
    /// An adapter has failed or cannot be reached.
    Adapter,
    /// A role has failed.
    Role,
    /// A resource has failed.
    Resource,
    /// A node does not reach the disk of a shared volume.
    VolumePath,
    /// A replica does not synchronize.
    Replica,
    /// A virtual disk of Storage Spaces Direct lacks a copy, or is detached.
    VirtualDisk,
}

/// Something that is broken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Defect {
    /// The kind of its object.
    pub kind: DefectKind,
    /// The object and its state, as a clause.
    pub text: String,
}

/// Returns the defects that a snapshot shows, in the order of their kinds.
#[must_use]
pub fn defects(snapshot: &Snapshot) -> Vec<Defect> {
    let mut all = Vec::new();
    let mut add = |kind, text| all.push(Defect { kind, text });
    for it in &snapshot.nodes {
        use NodeState::{Down, Isolated, Joining, Quarantined};
        if matches!(it.state, Down | Joining | Isolated | Quarantined) {
            add(
                DefectKind::Node,
                format!("node {} is {}", it.name, it.state),
            );
        }
    }
    for it in &snapshot.networks {
        if matches!(it.state, NetworkState::Down | NetworkState::Partitioned) {
            add(
                DefectKind::Network,
                format!("network {} is {}", it.name, it.state),
            );
        }
    }
    for it in &snapshot.interfaces {
        if matches!(
            it.state,
            InterfaceState::Failed | InterfaceState::Unreachable
        ) {
            let text = format!(
                "the adapter of {} on {} is {}",
                it.node, it.network, it.state
            );
            add(DefectKind::Adapter, text);
        }
    }
    for it in &snapshot.groups {
        if !it.core && it.state == GroupState::Failed {
            add(
                DefectKind::Role,
                format!("role {} is Failed{}", it.name, on(it.owner.as_ref())),
            );
        }
    }
    let witness = snapshot.witness();
    for it in &snapshot.resources {
        of_resource(it, witness == Some(it), &mut add);
    }
    for it in snapshot.pools.iter().flat_map(|it| &it.virtual_disks) {
        use VirtualDiskState::{Degraded, Detached, InService};
        if matches!(it.state, Degraded | InService | Detached) {
            let text = format!("the virtual disk {} is {}", it.disk, it.state);
            add(DefectKind::VirtualDisk, text);
        }
    }
    all.sort_by_key(|it| it.kind);
    all
}

fn on(owner: Option<&String>) -> String {
    owner
        .filter(|it| !it.is_empty())
        .map(|it| format!(" on {it}"))
        .unwrap_or_default()
}

fn of_resource(
    resource: &ResourceInfo,
    is_witness: bool,
    add: &mut impl FnMut(DefectKind, String),
) {
    let ResourceInfo { name, group, .. } = resource;
    match resource.state {
        state @ (ResourceState::Offline | ResourceState::Failed | ResourceState::OnlinePending)
            if is_witness =>
        {
            add(
                DefectKind::Witness,
                format!("the witness is {state}{}", on(resource.owner.as_ref())),
            )
        }
        ResourceState::Failed => add(DefectKind::Resource, format!("{name} of {group} is Failed")),
        _ => {}
    }
    if let Some(Value::Texts(nodes)) = resource.private.get(UNREACHABLE_FROM) {
        for node in nodes {
            add(
                DefectKind::VolumePath,
                format!("{node} has no path to {name}"),
            );
        }
    }
    for it in resource.replicas.iter().flatten() {
        if matches!(
            it.state,
            ReplicaState::NotSynchronizing | ReplicaState::Suspended
        ) {
            let text = format!("the replica of {group} on {} does not synchronize", it.node);
            add(DefectKind::Replica, text);
        }
    }
}
