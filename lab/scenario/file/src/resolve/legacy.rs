//! Translates the expectations of files before `lab: 5` into explicit modes, and warns of those
//! that check nothing.

use base::{GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState};

use super::flatten;
use crate::diagnostic::Diagnostic;
use crate::model::{
    Claim, ClusterState, CopyState, Expectation, GroupClaim, GuestState, Leftover, Mode, NodeClaim,
    PoolState, ReplicaRole, ReplicaState, ResourceClaim, Step, StepKind, Timing, VirtualDiskState,
    VolumeKeyword, WitnessState,
};
use crate::rule::Rule;
use crate::syntax::Decoder;

/// The claim that something works, which an undetected fault may falsify.
const HEALTHY: Mode = Mode::SettledIf(Leftover::HeldAtFirstOrUndetected);
/// The claim that something does not work, which a repair may falsify.
const FAILED: Mode = Mode::SettledIf(Leftover::HeldAtFirstAfterRepair);
/// A count, an owner or another value that the cluster's reaction may change.
const VALUE: Mode = Mode::SettledIf(Leftover::HeldAtFirst);

/// Returns the mode of a claim that has `within`.
pub(super) fn mode_of_within(claim: &Claim) -> Mode {
    let healthy_if = |is_healthy| match is_healthy {
        true => HEALTHY,
        false => FAILED,
    };
    match claim {
        Claim::Cluster { is, .. } => match is {
            ClusterState::Quorate => HEALTHY,
            ClusterState::NotQuorate => FAILED,
            ClusterState::MixedVersion | ClusterState::OneVersion => VALUE,
        },
        Claim::Group(claim) => of_group(claim),
        Claim::Resource { is, .. } => match is {
            Some(ResourceClaim::State(state)) if !state.is_pending() => {
                healthy_if(*state == ResourceState::Online)
            }
            _ => Mode::Immediate,
        },
        Claim::Volume { is, .. } => match is {
            VolumeKeyword::Direct => HEALTHY,
            VolumeKeyword::Paused => Mode::Immediate,
            _ => FAILED,
        },
        Claim::Replica { role, is, .. } => match (role, is) {
            (_, Some(ReplicaState::Synchronizing)) => Mode::Immediate,
            (Some(ReplicaRole::Resolving), _)
            | (_, Some(ReplicaState::NotSynchronizing | ReplicaState::Suspended)) => FAILED,
            _ => HEALTHY,
        },
        Claim::Guest { is, .. } => is.map_or(VALUE, |it| healthy_if(it == GuestState::Running)),
        Claim::Pool { is, .. } => healthy_if(*is == PoolState::Healthy),
        Claim::VirtualDisk { is, .. } => match is {
            VirtualDiskState::InService => Mode::Immediate,
            _ => healthy_if(*is == VirtualDiskState::Healthy),
        },
        Claim::ReplicatedDisk { is, .. } => match is {
            Some(CopyState::CatchingUp) => Mode::Immediate,
            _ => is.map_or(VALUE, |it| healthy_if(it == CopyState::InSync)),
        },
        Claim::Network { is, .. } => healthy_if(*is == NetworkState::Up),
        Claim::Nic { is, .. } => healthy_if(*is == InterfaceState::Up),
        Claim::Node { is, .. } => {
            match is {
                NodeClaim::State(NodeState::Joining)
                | NodeClaim::Standing(NodeStanding::Isolated) => Mode::Immediate,
                NodeClaim::State(NodeState::Down)
                | NodeClaim::Standing(NodeStanding::Quarantined) => FAILED,
                _ => HEALTHY,
            }
        }
        Claim::Witness(is) => healthy_if(*is == WitnessState::Online),
        Claim::LunHolder { holder: None, .. } | Claim::Neighbour { holder: None, .. } => FAILED,
        Claim::Dns { resolves, .. } if resolves.is_empty() => FAILED,
        Claim::Vote { .. }
        | Claim::Votes { .. }
        | Claim::LunHolder { .. }
        | Claim::Neighbour { .. }
        | Claim::Dns { .. } => VALUE,
        Claim::Workload { pause_max, .. } => pause_max.map_or(Mode::Immediate, |_| HEALTHY),
        Claim::Exec { exit, .. } => healthy_if(*exit == 0),
        Claim::Event { .. } | Claim::Log { .. } => Mode::Immediate,
    }
}

fn of_group(claim: &GroupClaim) -> Mode {
    match claim.is {
        Some(GroupState::Online) => HEALTHY,
        Some(GroupState::Pending) => Mode::Immediate,
        Some(GroupState::Offline | GroupState::Failed | GroupState::PartialOnline) => FAILED,
        None if claim.owners.is_some_and(|it| it.at_most == Some(0)) => FAILED,
        None => VALUE,
    }
}

/// Warns of the expectations without a time that are checked before a fault can show.
pub(super) fn warn_of_early_checks(steps: &[Step], decoder: &mut Decoder<'_>) {
    let will_disturb = steps.iter().any(|it| it.kind.disturbs());
    let (mut has_disturbed, mut follows_fault) = (false, false);
    for step in flatten(steps) {
        match &step.kind {
            StepKind::Expect(all) => {
                for it in all {
                    follows_fault &= it.timing.within.or(it.timing.held_for).is_none();
                    if it.timing != Timing::default() {
                        continue;
                    }
                    match it.claim {
                        Claim::Workload { .. } if will_disturb && !has_disturbed => warn(
                            it,
                            "this limit covers only the time before the first fault",
                            decoder,
                        ),
                        Claim::Workload { .. } | Claim::Exec { .. } => {}
                        _ if follows_fault
                            && [HEALTHY, VALUE].contains(&mode_of_within(&it.claim)) =>
                        {
                            warn(
                                it,
                                "this is checked before the cluster can notice the fault",
                                decoder,
                            )
                        }
                        _ => {}
                    }
                }
            }
            StepKind::Parallel(branches)
                if branches
                    .iter()
                    .any(|it| matches!(it.kind, StepKind::Random(_))) =>
            {
                let limits = super::client_limits::take(&mut branches.clone());
                for it in limits.iter().filter(|it| it.timing == Timing::default()) {
                    warn(
                        it,
                        "this limit is checked before `random` injects a fault",
                        decoder,
                    );
                }
                has_disturbed = true;
            }
            StepKind::Serial(_) | StepKind::Parallel(_) | StepKind::Repeat { .. } => {}
            kind => {
                has_disturbed |= kind.disturbs();
                follows_fault = matches!(kind, StepKind::Fault(it) if !it.kind.is_repair());
            }
        }
    }
}

fn warn(expectation: &Expectation, message: &str, decoder: &mut Decoder<'_>) {
    let span = decoder.source.line_from(expectation.position);
    let warning = Diagnostic::warning(Rule::VacuousExpectation, span, message);
    decoder
        .sink
        .report(warning.hint("write `lab: 6`, in which it waits for the effect"));
}
