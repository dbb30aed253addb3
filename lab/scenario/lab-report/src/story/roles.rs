//! Builds the sentences of a run's narrative that are about roles and their resources.

use std::collections::{BTreeMap, BTreeSet};

use base::{
    GroupId, GroupState, NodeId, NodeSet, Notice, Placement, ResourceId, StateChangeCause,
    Timestamp,
};
use lab_environment::{Fault, MachineFault};
use lab_plan::Plan;

use super::{Wording, because, placement, plainly, seconds};

/// A role's next owner, with the placement inputs and the members when it was chosen.
#[derive(Clone, Debug)]
struct Choice {
    node: NodeId,
    placement: Placement,
    members: NodeSet,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Roles {
    owners: BTreeMap<GroupId, NodeId>,
    chosen: BTreeMap<GroupId, Choice>,
    /// The roles that are not online for a reason other than a planned move.
    interrupted: BTreeSet<GroupId>,
    /// When the latest fault began; `None` if that fault was a planned stop, such as a reboot.
    broken_at: Option<Timestamp>,
}

impl Roles {
    pub(super) fn note_fault(&mut self, at: Timestamp, fault: &Fault) {
        use MachineFault::{Reboot, ShutDown, StopService};
        let is_planned = matches!(fault, Fault::Machine(_, Reboot | ShutDown | StopService));
        self.broken_at = (!is_planned).then_some(at);
    }

    pub(super) fn has_any_on(&self, node: NodeId, plan: &Plan) -> bool {
        let mut owned = self.owners.iter().filter(|(_, owner)| **owner == node);
        owned.any(|(group, _)| plan.model.groups.contains_key(group))
    }

    pub(super) fn sentence(
        &mut self,
        at: Timestamp,
        node: NodeId,
        notice: &Notice,
        members: NodeSet,
        plan: &Plan,
    ) -> Option<Wording> {
        let name = |group: &GroupId| plan.names.of_group(*group);
        match notice {
            Notice::OwnerChosen {
                group,
                node,
                placement,
            } => {
                self.chosen.insert(
                    *group,
                    Choice {
                        node: *node,
                        placement: placement.clone(),
                        members,
                    },
                );
                None
            }
            Notice::GroupMoved {
                group,
                from,
                to,
                cause,
            } => Some(self.moved(*group, (*from, *to), *cause, plan)),
            Notice::GroupState { group, state } => {
                let group_name = name(group);
                let node = plan.names.of_node(node);
                match state {
                    GroupState::Online => {
                        let was_interrupted = self.interrupted.remove(group);
                        let broken_at = self.broken_at.filter(|_| was_interrupted);
                        let since = broken_at.map(|it| at.since(it).as_secs_f64());
                        let why = since.map(|it| format!("{it:.1} s after the last fault."));
                        Some((format!("{group_name} is online on {node}."), why))
                    }
                    GroupState::Failed => {
                        self.interrupted.insert(*group);
                        plainly(format!("{group_name} has failed on {node}."))
                    }
                    _ => None,
                }
            }
            Notice::FailoversExhausted { group } => because(
                format!("{} has used up its failovers.", name(group)),
                "It stays where it is, so that it does not move back and forth for ever.",
            ),
            Notice::NoOwnerAvailable { group } => {
                let other = if self.owners.get(group) == Some(&node) {
                    "other "
                } else {
                    ""
                };
                plainly(format!(
                    "No {other}node that is up may own {}.",
                    name(group)
                ))
            }
            _ => of_resource(notice, plan),
        }
    }

    fn moved(
        &mut self,
        group: GroupId,
        (from, to): (Option<NodeId>, NodeId),
        cause: StateChangeCause,
        plan: &Plan,
    ) -> Wording {
        self.owners.insert(group, to);
        if from.is_none() || cause == StateChangeCause::Failover {
            self.interrupted.insert(group);
        }
        let name = plan.names.of_group(group);
        let to_name = plan.names.of_node(to);
        let say = match from {
            None => format!("{name} starts on {to_name}."),
            Some(from) => {
                let from = plan.names.of_node(from);
                let verb = match cause {
                    StateChangeCause::Failover => "fails over",
                    _ => "moves",
                };
                format!("{name} {verb} from {from} to {to_name}.")
            }
        };
        let chosen = self.chosen.remove(&group).filter(|it| it.node == to);
        let why = chosen
            .map(|it| placement::why_there(&it.placement, (from, to), it.members, &plan.names));
        (say, why)
    }
}

fn of_resource(notice: &Notice, plan: &Plan) -> Option<Wording> {
    let name = |resource: &ResourceId| plan.names.of_resource(*resource);
    match notice {
        Notice::LostOwnerAwaited { group, node, span } => {
            let group = plan.names.of_group(*group);
            let node = plan.names.of_node(*node);
            let why = format!(
                "{node} might still be running it. This wait is a safety measure of \
                     looksalive; it has no source in Windows."
            );
            because(
                format!("looksalive holds {group} back for {}.", seconds(*span)),
                &why,
            )
        }
        Notice::LooksAliveFailed { resource } => because(
            format!("LooksAlive of {} fails.", name(resource)),
            "LooksAlive is only a quick check. IsAlive, the thorough one, runs at once.",
        ),
        Notice::IsAliveFailed { resource } => because(
            format!("IsAlive of {} fails.", name(resource)),
            "The resource has failed and is terminated.",
        ),
        Notice::RestartScheduled { resource, .. } => because(
            format!("{} will be restarted on the same node.", name(resource)),
            "A restart is quicker than a failover, so it is tried first.",
        ),
        Notice::RestartsExhausted { resource } => because(
            format!("{} has used up its restarts.", name(resource)),
            "The whole role is to fail over, as soon as the cluster and its policy allow.",
        ),
        _ => None,
    }
}
