//! Finds in a run's log the long waits of machines and their cluster services: for starts,
//! heartbeats, quorum and disks.

use std::time::Duration;

use base::{
    DiskFence, DiskId, HaltReason, NodeId, Notice, RegroupStage, ServiceEvent, Timestamp,
    VolumeState,
};
use lab_backend::log::{HoldEvent, WorldEvent};
use lab_backend::lookup::resources_by_disk;
use lab_environment::storage::ANSWER_DEADLINE;
use lab_environment::{Fault, MachineFault};
use lab_plan::Plan;
use middle::settings::Witness;
use top::api::AdminCommand;

use super::Ending::{Early, Expired};
use super::{Ending, Key, Reason, Slot, Timers, reasons};
use crate::story::nodes::Nodes;
use crate::story::subjects::Subject;

/// Returns the key of a wait that ends with the node's cluster service.
pub(super) fn of_service(node: NodeId, slot: Slot) -> Key {
    (Some(node), slot, Subject::Node(node))
}

/// Returns the key of a wait that outlasts the node's cluster service.
fn of_machine(node: NodeId, slot: Slot) -> Key {
    (None, slot, Subject::Node(node))
}

pub(super) fn note_world_event(
    timers: &mut Timers,
    event: &WorldEvent,
    evicted_at: Option<Timestamp>,
    nodes: &Nodes,
    plan: &Plan,
) {
    match *event {
        WorldEvent::PowerOff(node) | WorldEvent::BugCheck(node, _) => {
            timers.end(of_machine(node, Slot::Start), Early);
            timers.end_all(Early, |key| key.0 == Some(node));
            falls_silent(timers, node, nodes, plan);
        }
        WorldEvent::ServiceKilled(node) | WorldEvent::ServiceEnded(node, _) => {
            timers.end_all(Early, |key| key.0 == Some(node));
            if !matches!(event, WorldEvent::ServiceEnded(_, why) if !why.is_unplanned()) {
                timers.begin(of_machine(node, Slot::Start), reasons::SERVICE_RESTART);
            }
        }
        WorldEvent::PowerOn(node) if plan.settings.nodes.contains_key(&node) => {
            timers.begin(of_machine(node, Slot::Start), reasons::BOOT);
        }
        WorldEvent::ServiceStarted(node) => {
            timers.end_by(of_machine(node, Slot::Start), restart_delay(node, plan));
            timers.begin(of_service(node, Slot::Join), reasons::JOIN);
        }
        WorldEvent::StopAsked(node) => {
            timers.end(of_machine(node, Slot::Start), Early);
            if nodes.runs(node) && !timers.has(of_service(node, Slot::Stop)) {
                timers.begin(of_service(node, Slot::Stop), reasons::STOP);
            }
        }
        WorldEvent::Frozen(node) => {
            timers.end_all(Early, |key| {
                (key.0, key.1) == (Some(node), Slot::Heartbeats)
            });
            // The network driver of a hanging service still answers heartbeats.
            if !timers.has(of_service(node, Slot::Watchdog)) {
                falls_silent(timers, node, nodes, plan);
            }
        }
        WorldEvent::Thawed(node) => {
            timers.end(of_service(node, Slot::Watchdog), Early);
            let silence = (Slot::Heartbeats, Subject::Node(node));
            timers.end_all(Early, |key| (key.1, key.2) == silence);
        }
        WorldEvent::Fault(_, Fault::Machine(node, MachineFault::ServiceHangs))
            if nodes.runs(node) =>
        {
            timers.begin(of_service(node, Slot::Watchdog), reasons::HANG);
        }
        WorldEvent::IoHold(node, disk, event) if nodes.runs(node) => {
            of_hold(timers, node, disk, event)
        }
        WorldEvent::Asked(at, AdminCommand::AddNode { node, .. }) => {
            let due = evicted_at.map(|it| it + plan.model.cluster.add_evict_delay);
            if due > Some(timers.now) {
                let key = (Some(at), Slot::Admission, Subject::Node(node));
                timers.begin_until(key, reasons::ADDITION, due);
            }
        }
        _ => {}
    }
}

fn of_hold(timers: &mut Timers, node: NodeId, disk: DiskId, event: HoldEvent) {
    let key = (Some(node), Slot::IoHold, Subject::Disk(disk));
    match event {
        HoldEvent::Began(timer) => timers.begin(key, reasons::IO_HOLD.by(timer.name)),
        HoldEvent::Resumed | HoldEvent::Dropped => drop(timers.end(key, Early)),
        HoldEvent::Expired => {
            timers.end(key, Expired);
            // Only now can a check find the fault.
            timers.last_fault = Some(timers.now);
        }
    }
}

fn restart_delay(node: NodeId, plan: &Plan) -> Duration {
    let member = plan.members.get(node.index());
    member.map_or(Duration::ZERO, |it| it.service_restart)
}

/// Begins the waits of the members that expect heartbeats from `peer`, which has gone silent.
fn falls_silent(timers: &mut Timers, peer: NodeId, nodes: &Nodes, plan: &Plan) {
    for node in nodes.members().without(peer).iter() {
        let key = (Some(node), Slot::Heartbeats, Subject::Node(peer));
        if nodes.view_of(node).contains(peer) && !timers.has(key) {
            timers.begin(key, reasons::heartbeats(plan.settings.distance(node, peer)));
        }
    }
}

pub(super) fn note_notice(
    timers: &mut Timers,
    node: NodeId,
    notice: &Notice,
    nodes: &Nodes,
    plan: &Plan,
) {
    of_membership(timers, node, notice, nodes, plan);
    of_quorum(timers, node, notice, nodes, plan);
    of_disks(timers, node, notice, nodes, plan);
}

fn of_membership(timers: &mut Timers, node: NodeId, notice: &Notice, nodes: &Nodes, plan: &Plan) {
    let own = |slot| of_service(node, slot);
    match *notice {
        Notice::PeerLost { peer, last_heard } => {
            timers.cancel((Some(node), Slot::Heartbeats, Subject::Node(peer)));
            if nodes.has_missed(node, peer, last_heard) {
                let silence = timers.now.since(last_heard);
                let is_early = silence < plan.settings.heartbeat(node, peer).detection();
                let reason = reasons::heartbeats(plan.settings.distance(node, peer));
                timers.add(
                    Subject::Node(peer),
                    reason,
                    Ending::expired_if(!is_early),
                    silence,
                );
            }
        }
        Notice::Regroup { stage, .. } => {
            timers.end(own(Slot::Regroup), Expired);
            let reason = match stage {
                RegroupStage::Opening => reasons::REGROUP.by("ClusSvcRegroupOpeningTimeout"),
                RegroupStage::Closing | RegroupStage::Pruning => reasons::REGROUP,
            };
            timers.begin(own(Slot::Regroup), reason);
        }
        Notice::ViewInstalled { members, .. } => {
            timers.end(own(Slot::Regroup), Early);
            for peer in plan.all().difference(members).iter() {
                timers.end((Some(node), Slot::Heartbeats, Subject::Node(peer)), Early);
            }
        }
        Notice::SponsorsAsked { .. } => timers.begin(own(Slot::Sponsors), reasons::SPONSORS),
        Notice::SponsorsSilent => {
            let span = timers.end(own(Slot::Sponsors), Expired);
            timers.cover(own(Slot::Join), span.unwrap_or_default());
        }
        Notice::NodeQuarantined { node } if !timers.has(of_machine(node, Slot::Admission)) => {
            timers.begin(of_machine(node, Slot::Admission), reasons::QUARANTINE);
        }
        Notice::Joined { .. } => {
            timers.cancel(own(Slot::Sponsors));
            let key = of_machine(node, Slot::Admission);
            let duration = plan.settings.resiliency.quarantine_duration;
            let span = timers.end_by(key, duration.unwrap_or(Duration::MAX));
            timers.cover(own(Slot::Join), span.unwrap_or_default());
            timers.end(own(Slot::Join), Expired);
        }
        Notice::OfService {
            event: ServiceEvent::ServiceHung | ServiceEvent::HangRecovery,
        }
        | Notice::Halted {
            reason: HaltReason::HostNotEnded,
        } => {
            timers.end(own(Slot::Watchdog), Expired);
        }
        _ => {}
    }
}

fn of_quorum(timers: &mut Timers, node: NodeId, notice: &Notice, nodes: &Nodes, plan: &Plan) {
    let key = of_service(node, Slot::Quorum);
    match notice {
        Notice::ViewInstalled { .. } if nodes.members().contains(node) && !timers.has(key) => {
            timers.begin(key, reasons::QUORUM);
        }
        Notice::WitnessNeeded { .. } => {
            timers.end(key, Early);
            timers.begin(key, reasons::WITNESS);
        }
        Notice::WitnessArbitrated { .. } => {
            let longest = plan.defaults.quorum_arbitration_time_max;
            let is_over = timers.lasted(key).is_some_and(|it| it >= longest);
            let delay = witness_delay(plan).filter(|_| !is_over);
            if let Some((begun, delay)) = timers.begun.get_mut(&key).zip(delay) {
                begun.reason = delay;
            }
            let covered = timers.begun.get(&key).map(|it| it.covered);
            let span = timers.end(key, Ending::expired_if(is_over || delay.is_some()));
            let rest = span
                .zip(covered)
                .map(|(all, part)| all.saturating_sub(part));
            cover_view(timers, node, rest.unwrap_or_default(), nodes);
        }
        Notice::QuorumCounted { .. } | Notice::QuorumForced { .. } | Notice::Joined { .. } => {
            timers.end(key, Early);
        }
        _ => {}
    }
}

/// Returns the reason why a witness answers late, if there is one besides the wait for a disk's
/// holder to defend its reservation.
fn witness_delay(plan: &Plan) -> Option<Reason> {
    match plan.settings.witness {
        Witness::Share | Witness::Cloud => {
            Some(reasons::WITNESS.fixed("the default ArbitrationDelay, then the lock"))
        }
        Witness::Disk(_) | Witness::None => {
            let least = plan.defaults.quorum_arbitration_time_min;
            least.map(|_| reasons::WITNESS.fixed("QuorumArbitrationTimeMin, always 7 s here"))
        }
    }
}

/// Records that the members of a node's view have spent `span` waiting for that node's arbitration,
/// so that this time is not reported again as their own wait.
fn cover_view(timers: &mut Timers, node: NodeId, span: Duration, nodes: &Nodes) {
    for member in nodes.view_of(node).iter() {
        timers.cover(of_service(member, Slot::Quorum), span);
        timers.cover(of_service(member, Slot::Join), span);
    }
}

fn of_disks(timers: &mut Timers, node: NodeId, notice: &Notice, nodes: &Nodes, plan: &Plan) {
    let key = |slot, disk: DiskId| (Some(node), slot, Subject::Disk(disk));
    match *notice {
        Notice::DiskChallenged { disk } if !timers.has(key(Slot::Challenge, disk)) => {
            timers.begin(key(Slot::Challenge, disk), challenge(plan));
        }
        Notice::DiskHeld { disk } | Notice::DiskArbitrationLost { disk } => {
            let Some(span) = timers.end(key(Slot::Challenge, disk), Expired) else {
                return;
            };
            cover_view(timers, node, span, nodes);
            let resources = &mut timers.resources_by_disk;
            let resources = resources.get_or_insert_with(|| resources_by_disk(plan));
            for resource in resources.get(&disk).cloned().unwrap_or_default() {
                timers.cover(
                    (Some(node), Slot::Pending, Subject::Resource(resource)),
                    span,
                );
            }
        }
        Notice::DiskLost { disk } => {
            let longest = (plan.settings.disk_arbitration_interval + ANSWER_DEADLINE) * 2;
            let span = timers.last_fault.map(|it| timers.now.since(it));
            if let Some(span) = span.filter(|it| *it <= longest) {
                timers.add(Subject::Disk(disk), reasons::RESERVATION, Expired, span);
            }
        }
        Notice::DiskReleased { disk } => {
            timers.end(key(Slot::Challenge, disk), Early);
        }
        Notice::SharedVolume { disk, state } => {
            let key = key(Slot::Coordinator, disk);
            if !matches!(state, VolumeState::Paused { .. }) {
                timers.end(key, Expired);
            } else if !timers.has(key) {
                timers.begin(key, reasons::COORDINATOR);
            }
        }
        _ => {}
    }
}

fn challenge(plan: &Plan) -> Reason {
    let settings = &plan.settings;
    if plan.defaults.disk_fence == DiskFence::ReserveRelease {
        Reason {
            limit: reasons::SPONSORS.limit,
            ..reasons::CHALLENGE
        }
    } else if settings.disk_challenge_wait == settings.disk_arbitration_interval * 2 {
        reasons::CHALLENGE
    } else {
        reasons::CHALLENGE.by("disk-arbitration.challenge")
    }
}
