//! Finds the step of the scenario that caused a failover of a workload's server (the clustered
//! application that a background client uses).

use base::{GroupId, NodeId, Timestamp};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_environment::net::{Rule, Stations};
use lab_environment::{Fault, storage};
use lab_plan::Plan;
use top::api::AdminCommand;

use super::Disruption;
use super::failovers::Failover;

/// The likelihood that a step is the cause, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    /// The step hit something that all nodes share. Or it hit the role's owner, but the owner
    /// survived it or had stopped before.
    Possible,
    /// The step hit a resource or a disk, or is an administrator's action.
    Role,
    /// The step took the role's owner away, or is the action that moved the role.
    Direct,
}

/// Returns the step that most likely caused a failover: of the steps since the server's previous
/// start, the latest one with the highest [`Relevance`]. A fault of a node other than the owner is
/// never the cause. `steps` are in chronological order.
pub(super) fn of<'a>(
    failover: &Failover,
    (log, plan): (&[Entry], &Plan),
    steps: &'a [Disruption],
) -> Option<&'a Disruption> {
    let entries = log.get(failover.entries.clone())?;
    let since = entries.first()?.at;
    let until = |at: Timestamp| &steps[..steps.partition_point(|it| it.at <= at)];
    let actions = until(failover.at).iter().rev();
    let mut actions = actions.take_while(|it| it.at >= since);
    let action = actions
        .find(|it| !it.is_fault)
        .map(|it| match failover.is_move {
            true => (Relevance::Direct, it),
            false => (Relevance::Role, it),
        });
    let faults = entries.iter().enumerate().filter_map(|(place, entry)| {
        let EntryKind::World(WorldEvent::Fault(id, fault)) = &entry.what else {
            return None;
        };
        let (earlier, later) = entries.split_at(place);
        let is_healed = |it: &Entry| it.what == EntryKind::World(WorldEvent::Healed(*id));
        let is_lost = || !later.iter().any(is_healed) || has_stopped(later, failover.from);
        let relevance = match relevance(fault, (failover.role, failover.from), plan)? {
            Relevance::Direct if has_stopped(earlier, failover.from) || !is_lost() => {
                Relevance::Possible
            }
            other => other,
        };
        Some((relevance, until(entry.at).iter().rfind(|it| it.is_fault)?))
    });
    let best = faults.chain(action).max_by_key(|(it, step)| (*it, step.at));
    best.map(|(_, step)| step)
}

/// Returns whether an entry of the log is likely to take a role from its owner.
pub(super) fn threatens(entry: &Entry, (role, owner): (GroupId, NodeId), plan: &Plan) -> bool {
    match &entry.what {
        EntryKind::World(WorldEvent::Fault(_, fault)) => {
            relevance(fault, (role, owner), plan) > Some(Relevance::Possible)
        }
        EntryKind::World(WorldEvent::Asked(_, AdminCommand::MoveGroup { group, .. })) => {
            *group == role
        }
        EntryKind::World(
            WorldEvent::Asked(_, AdminCommand::PauseNode { node, .. })
            | WorldEvent::StopAsked(node),
        ) => *node == owner,
        _ => false,
    }
}

fn relevance(fault: &Fault, (role, owner): (GroupId, NodeId), plan: &Plan) -> Option<Relevance> {
    let alone = Stations::one(owner.into());
    match *fault {
        Fault::Machine(node, _) => (node == owner).then_some(Relevance::Direct),
        Fault::Network(Rule::NicDown(station, _)) => {
            (station == owner.into()).then_some(Relevance::Direct)
        }
        Fault::Network(Rule::Cut { from, to, .. }) if from == alone || to == alone => {
            Some(Relevance::Direct)
        }
        Fault::Resource(resource, ..) | Fault::BreakOnce(resource) | Fault::HangOnce(resource) => {
            let group = plan.model.resources.get(&resource)?.group;
            (group == role).then_some(Relevance::Role)
        }
        Fault::Storage(storage::Rule::Slow(..) | storage::Rule::Tearing(_)) => {
            Some(Relevance::Possible)
        }
        Fault::Storage(_)
        | Fault::Preempt(..)
        | Fault::ClearReservations(_)
        | Fault::ArrayPower(_) => Some(Relevance::Role),
        _ => Some(Relevance::Possible),
    }
}

/// Returns whether the cluster service of a node ends in these entries.
fn has_stopped(entries: &[Entry], owner: NodeId) -> bool {
    entries.iter().any(|entry| {
        matches!(
                    entry.what,
                    EntryKind::World(
                        WorldEvent::PowerOff(node)
        | WorldEvent::BugCheck(node, _)
                            | WorldEvent::ServiceKilled(node)
                            | WorldEvent::ServiceEnded(node, _)
                    ) if node == owner
                )
    })
}
