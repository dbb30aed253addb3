//! Classifies claims (the conditions in a scenario's expectations) by whether they prove anything
//! while the cluster is still reacting to a fault.

use base::{GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState};
use file::model::{
    Claim, ClusterState, GroupClaim, GuestState, NodeChange, NodeClaim, PoolState, ReplicaRole,
    ReplicaState, ResourceClaim, VirtualDiskState, VolumeKeyword, WitnessState,
};

use crate::session::Session;
use crate::settling::Reaction;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// The claim that something works. A fault that is not detected yet may falsify it.
    Healthy,
    /// The claim that something does not work. A fault makes it true, and a repair may falsify it.
    Failed,
    /// A count, an owner or another value that the cluster's reaction may change.
    Value,
    /// An event, or a state that is part of the cluster's reaction. Such a claim counts as soon as
    /// it holds.
    Momentary,
}

/// Returns whether a claim that has just been found to hold may do so only because the cluster has
/// not finished reacting. `is_first_check` means that the claim was never found to be false.
pub(super) fn awaits_settling(claim: &Claim, is_first_check: bool, session: &mut Session) -> bool {
    let is_from_before = is_first_check && !has_new_owner(claim, session);
    let is_open = |reaction: Reaction, kind| match kind {
        Kind::Healthy => is_from_before || reaction.is_undetected,
        Kind::Failed => is_first_check && reaction.follows_repair,
        Kind::Value => is_from_before,
        Kind::Momentary => false,
    };
    let kind = kind(claim);
    kind != Kind::Momentary && session.reaction().is_some_and(|it| is_open(it, kind))
}

/// Returns whether a claim is about state that the members agree on, which is unknown during a
/// regroup. That includes the owner of a role that is not running.
pub(super) fn needs_view(claim: &Claim) -> bool {
    matches!(
        claim,
        Claim::Cluster { .. }
            | Claim::Node { .. }
            | Claim::Vote { .. }
            | Claim::Votes { .. }
            | Claim::Network { .. }
            | Claim::Nic { .. }
    ) || matches!(claim, Claim::Group(it) if it.is != Some(GroupState::Online))
}

/// Returns whether a claim names an owner, and all of its roles have changed owner since the latest
/// fault.
fn has_new_owner(claim: &Claim, session: &mut Session) -> bool {
    let Claim::Group(GroupClaim {
        groups,
        node: Some(NodeChange::Changed | NodeChange::Is(_)),
        ..
    }) = claim
    else {
        return false;
    };
    let groups = session.groups(groups).unwrap_or_default();
    let (mark, observer) = (session.mark(), session.observer());
    groups.iter().all(|group| {
        let before = mark.moved_from.get(group).or(mark.owners.get(group));
        before.is_some_and(|it| observer.group(*group).owner() != Some(*it))
    })
}

/// Classifies a claim. The match has no wildcard, so that every new claim must be added here.
fn kind(claim: &Claim) -> Kind {
    let healthy_if = |is_healthy| match is_healthy {
        true => Kind::Healthy,
        false => Kind::Failed,
    };
    match claim {
        Claim::Cluster { is, .. } => match is {
            ClusterState::Quorate => Kind::Healthy,
            ClusterState::NotQuorate => Kind::Failed,
            ClusterState::MixedVersion | ClusterState::OneVersion => Kind::Value,
        },
        Claim::Group(claim) => group_kind(claim),
        Claim::Resource { is, .. } => match is {
            Some(ResourceClaim::State(state)) if !state.is_pending() => {
                healthy_if(*state == ResourceState::Online)
            }
            _ => Kind::Momentary,
        },
        Claim::Volume { is, .. } => match is {
            VolumeKeyword::Direct => Kind::Healthy,
            VolumeKeyword::Paused => Kind::Momentary,
            _ => Kind::Failed,
        },
        Claim::Replica { role, is, .. } => match (role, is) {
            (_, Some(ReplicaState::Synchronizing)) => Kind::Momentary,
            (Some(ReplicaRole::Resolving), _)
            | (_, Some(ReplicaState::NotSynchronizing | ReplicaState::Suspended)) => Kind::Failed,
            _ => Kind::Healthy,
        },
        Claim::Guest { is, .. } => {
            is.map_or(Kind::Value, |it| healthy_if(it == GuestState::Running))
        }
        Claim::Pool { is, .. } => healthy_if(*is == PoolState::Healthy),
        Claim::VirtualDisk { is, .. } => match is {
            VirtualDiskState::InService => Kind::Momentary,
            _ => healthy_if(*is == VirtualDiskState::Healthy),
        },
        Claim::Network { is, .. } => healthy_if(*is == NetworkState::Up),
        Claim::Nic { is, .. } => healthy_if(*is == InterfaceState::Up),
        Claim::Node { is, .. } => {
            match is {
                NodeClaim::State(NodeState::Joining)
                | NodeClaim::Standing(NodeStanding::Isolated) => Kind::Momentary,
                NodeClaim::State(NodeState::Down)
                | NodeClaim::Standing(NodeStanding::Quarantined) => Kind::Failed,
                _ => Kind::Healthy,
            }
        }
        Claim::Witness(is) => healthy_if(*is == WitnessState::Online),
        Claim::LunHolder { holder: None, .. } | Claim::Neighbour { holder: None, .. } => {
            Kind::Failed
        }
        Claim::Dns { resolves, .. } if resolves.is_empty() => Kind::Failed,
        Claim::Vote { .. }
        | Claim::Votes { .. }
        | Claim::LunHolder { .. }
        | Claim::Neighbour { .. }
        | Claim::Dns { .. } => Kind::Value,
        Claim::Workload { pause_max, .. } => pause_max.map_or(Kind::Momentary, |_| Kind::Healthy),
        Claim::Exec { exit, .. } => healthy_if(*exit == 0),
        Claim::Event { .. } | Claim::Log { .. } => Kind::Momentary,
    }
}

fn group_kind(claim: &GroupClaim) -> Kind {
    match claim.is {
        Some(GroupState::Online) => Kind::Healthy,
        Some(GroupState::Pending) => Kind::Momentary,
        Some(GroupState::Offline | GroupState::Failed | GroupState::PartialOnline) => Kind::Failed,
        None if claim.owners.is_some_and(|it| it.at_most == Some(0)) => Kind::Failed,
        None => Kind::Value,
    }
}
