//! The steps of a lab file that damage the copy, and those that stand for commands.

use admin_api::{Operation, StartOption};
use lab_file::model::{self, NodeFault, Selector};

use super::{Action, COMMAND_TAKES, DamagedCopy, DownObject, Replica};
use crate::step::{self, Step, operate, path, witness_fault};

impl DamagedCopy<'_> {
    /// Returns the step that takes a witness, role or resource down.
    pub(super) fn stop(&self, target: &DownObject) -> Option<Step> {
        match target {
            _ if self.is_up(&self.session, target) != Some(true) => None,
            DownObject::Cluster | DownObject::Node(_) | DownObject::Replica(_) => None,
            DownObject::Witness => witness_fault(&self.snapshot),
            DownObject::Role(role) => Some(step::offline_role(self.role(role)?)),
            DownObject::Resource(name) => Some(operate(Operation::OfflineResource {
                resource: path(self.resource(name)?),
            })),
        }
    }

    /// Returns the step that pauses the node that a command resumes.
    pub(super) fn pause(&self, planned: &Action) -> Option<Step> {
        let Action::ResumeNode(node) = planned else {
            return None;
        };
        Some(operate(Operation::PauseNode {
            node: self.node(node)?.clone(),
        }))
    }

    /// Returns the steps that suspend the replicas of a role that are `down`. A lab suspends
    /// replicas only in a forced failover, so the primary fails over to itself, and the other
    /// secondaries are resumed.
    pub(super) fn suspend(&self, role: &str, down: &[&Replica]) -> Option<Vec<Step>> {
        let group = self.availability_group(role)?;
        let is_working = |node: &&String| {
            let is_it = |it: &&Replica| it.role == role && self.subject.stands_for(node, &it.node);
            !down.iter().any(is_it)
        };
        let working = group
            .replicas
            .iter()
            .flatten()
            .map(|it| &it.node)
            .filter(is_working);
        // A lab file or an older listing may have the primary on a node that is suspended now.
        let owner = group.owner.as_ref().filter(is_working);
        let primary = owner.or(working.clone().next())?;
        Some(make_primary(&group.group, primary, working))
    }

    /// Returns the steps of a lab file for a command; `None` if the copy cannot play it.
    pub(super) fn steps(&self, action: &Action) -> Option<Vec<Step>> {
        let start = |node: &str, option| {
            let node = step::name(self.node(node)?);
            let power = step::on_nodes(node.clone(), NodeFault::PowerOn);
            Some(vec![power, step::start(node, option)])
        };
        Some(vec![match action {
            Action::StartNode(node) => return start(node, StartOption::Plain),
            Action::JoinNode(node) => return start(node, StartOption::PreventQuorum),
            Action::StopNode(node) => step::stop(self.node(node)?),
            Action::ClearQuarantine(node) => return start(node, StartOption::ClearQuarantine),
            Action::ForceQuorum(node) => {
                let mut steps = start(node, StartOption::ForceQuorum)?;
                // A machine that is still booting would start its service without the option.
                let boot = self.session.world().plan.times.boot;
                steps.insert(1, Step::Run(boot + COMMAND_TAKES));
                return Some(steps);
            }
            Action::ResumeNode(node) => step::resume(step::name(self.node(node)?)),
            Action::MoveRole(role, node) => {
                step::move_role(self.role(role)?, Some(self.node(node)?))
            }
            Action::MoveVolume(volume, node) => {
                step::move_role(&self.resource(volume)?.group, Some(self.node(node)?))
            }
            Action::StartRole(role) => step::online_role(self.role(role)?),
            Action::StartResource(name) => {
                let resource = self.resource(name)?;
                let is_witness = self.snapshot.witness() == Some(resource);
                let repair = is_witness.then(|| model::Action::Heal.into());
                return Some(repair.into_iter().chain([step::online(resource)]).collect());
            }
            Action::SetOwners { role, nodes, .. } => {
                let nodes = nodes
                    .iter()
                    .map(|it| self.node(it))
                    .collect::<Option<Vec<_>>>()?;
                // The copy gives all resources of a role the owners that they have in common.
                let group = self.role(role)?;
                let own = self
                    .snapshot
                    .resources
                    .iter()
                    .filter(|it| it.group == *group);
                let allow = |resource| step::allow(resource, Selector::of_names(&nodes));
                return Some(own.map(allow).collect());
            }
            Action::ForceFailover(it) => {
                step::fail_over(self.role(&it.role)?, self.node(&it.node)?, true)
            }
            Action::ResumeReplica(it) => resume(self.role(&it.role)?, self.node(&it.node)?),
            Action::TurnReplication(turn) => return self.turn(turn),
            Action::SetWitness(witness) => witness.step(),
            Action::Other(_) => return None,
        }])
    }
}

/// Returns the steps that force a failover to `primary`, and resume the replicas that are to be
/// `working`. The others stay suspended.
pub(super) fn make_primary<'n>(
    role: &str,
    primary: &str,
    working: impl Iterator<Item = &'n String>,
) -> Vec<Step> {
    let mut steps = vec![
        step::offline_role(role),
        Step::Run(COMMAND_TAKES),
        step::fail_over(role, primary, true),
        step::online_role(role),
        Step::Run(COMMAND_TAKES),
    ];
    steps.extend(
        working
            .filter(|it| *it != primary)
            .map(|it| resume(role, it)),
    );
    steps
}

/// Returns the steps with which a node leaves in order, and the votes are counted anew.
pub(super) fn leave(node: &str) -> [Step; 2] {
    [step::stop(node), Step::Run(COMMAND_TAKES)]
}

pub(super) fn power_off<'n>(nodes: impl Iterator<Item = &'n String>) -> Option<Step> {
    let mut nodes = nodes.peekable();
    nodes.peek()?;
    Some(step::on_nodes(
        Selector::of_names(nodes),
        NodeFault::PowerOff,
    ))
}

fn resume(role: &str, node: &str) -> Step {
    operate(Operation::ResumeReplica {
        group: role.to_owned(),
        node: node.to_owned(),
    })
}
