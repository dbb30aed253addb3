//! The steps of a lab file that damage the copy, and those that stand for commands.

use lab_file::edit::quote;

use super::{Action, COMMAND_TAKES, DamagedCopy, DownObject, Replica};
use crate::remedy::path;
use crate::trial::{Step, list, witness_fault};

fn act(keys: &str) -> Step {
    Step::Do(format!("{{ do: {keys} }}"))
}

impl DamagedCopy<'_> {
    /// Returns the step that takes a witness, role or resource down.
    pub(super) fn stop(&self, target: &DownObject) -> Option<Step> {
        let (key, name) = match target {
            _ if self.is_up(&self.session, target) != Some(true) => return None,
            DownObject::Cluster | DownObject::Node(_) | DownObject::Replica(_) => return None,
            DownObject::Witness => return witness_fault(&self.snapshot),
            DownObject::Role(role) => ("role", quote(self.role(role)?)),
            DownObject::Resource(name) => ("resource", path(self.resource(name)?)),
        };
        Some(act(&format!("offline, {key}: {name}")))
    }

    /// Returns the step that pauses the node that a command resumes.
    pub(super) fn pause(&self, planned: &Action) -> Option<Step> {
        let Action::ResumeNode(node) = planned else {
            return None;
        };
        Some(act(&format!("pause, node: {}", quote(self.node(node)?))))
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
        let (name, primary) = (quote(&group.group), owner.or(working.clone().next())?);
        let mut steps = vec![
            act(&format!("offline, role: {name}")),
            Step::Run(COMMAND_TAKES),
            force_failover(&group.group, primary),
            act(&format!("online, role: {name}")),
            Step::Run(COMMAND_TAKES),
        ];
        steps.extend(
            working
                .filter(|it| *it != primary)
                .map(|it| resume(&group.group, it)),
        );
        Some(steps)
    }

    /// Returns the steps of a lab file for a command; `None` if the copy cannot play it.
    pub(super) fn steps(&self, action: &Action) -> Option<Vec<Step>> {
        let start = |node: &str, option: &str| {
            let node = quote(self.node(node)?);
            let power = Step::Fault(format!("{{ node: {node}, do: power-on }}"));
            Some(vec![power, act(&format!("start, node: {node}{option}"))])
        };
        Some(vec![match action {
            Action::StartNode(node) => return start(node, ""),
            Action::ClearQuarantine(node) => return start(node, ", clear-quarantine: true"),
            Action::ForceQuorum(node) => {
                let mut steps = start(node, ", force-quorum: true")?;
                // A machine that is still booting would start its service without the option.
                let boot = self.session.world().plan.times.boot;
                steps.insert(1, Step::Run(boot + COMMAND_TAKES));
                return Some(steps);
            }
            Action::ResumeNode(node) => act(&format!("resume, node: {}", quote(self.node(node)?))),
            Action::StartRole(role) => act(&format!("online, role: {}", quote(self.role(role)?))),
            Action::StartResource(name) => {
                let resource = self.resource(name)?;
                let repair = (self.snapshot.witness() == Some(resource)).then(|| act("heal"));
                let online = act(&format!("online, resource: {}", path(resource)));
                return Some(repair.into_iter().chain([online]).collect());
            }
            Action::SetOwners(name, nodes) => {
                let nodes = nodes
                    .iter()
                    .map(|it| self.node(it))
                    .collect::<Option<Vec<_>>>()?;
                // The copy gives all resources of a role the owners that they have in common.
                let group = &self.resource(name)?.group;
                let own = self
                    .snapshot
                    .resources
                    .iter()
                    .filter(|it| it.group == *group);
                let nodes = list(nodes.into_iter());
                let allow = |it| act(&format!("own, resource: {}, node: {nodes}", path(it)));
                return Some(own.map(allow).collect());
            }
            Action::ForceFailover(it) => force_failover(self.role(&it.role)?, self.node(&it.node)?),
            Action::ResumeReplica(it) => resume(self.role(&it.role)?, self.node(&it.node)?),
            Action::SetWitness(witness) => Step::Do(witness.step()),
            Action::Other(_) => return None,
        }])
    }
}

/// Returns the steps with which a node leaves in order, and the votes are counted anew.
pub(super) fn leave(node: &str) -> [Step; 2] {
    [
        act(&format!("stop, node: {}", quote(node))),
        Step::Run(COMMAND_TAKES),
    ]
}

pub(super) fn power_off<'n>(nodes: impl Iterator<Item = &'n String>) -> Option<Step> {
    let mut nodes = nodes.peekable();
    nodes.peek()?;
    Some(Step::Fault(format!(
        "{{ node: {}, do: power-off }}",
        list(nodes)
    )))
}

fn force_failover(role: &str, node: &str) -> Step {
    let (role, node) = (quote(role), quote(node));
    act(&format!(
        "failover, role: {role}, to: {node}, allow-data-loss: true"
    ))
}

fn resume(role: &str, node: &str) -> Step {
    let (role, node) = (quote(role), quote(node));
    act(&format!("resume-replica, role: {role}, node: {node}"))
}
