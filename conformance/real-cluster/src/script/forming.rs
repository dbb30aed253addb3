//! The operations that set up a case's lab (the groups and settings that the case needs) on a real
//! cluster. The lab has already been fitted to that cluster's nodes, witness and networks.

use std::sync::Arc;
use std::time::Duration;

use conformance::{Factory, Observation, Refusal, Simulator};
use lab_file::model::{Lab, NetworkRole, Witness};

use super::{Operations, Script, settings};
use crate::operation::{Object, Own, RemoteOperation};
use crate::{broken, spare, unfit};

impl Script {
    /// Resets the script, and returns the operations that set up the lab with this text.
    pub(crate) fn adopt(&mut self, text: &str) -> Operations {
        let lab = lab_file::check("case.lab.yaml", text.as_bytes()).lab;
        let lab = lab.ok_or_else(|| broken("the lab of the case has mistakes"))?;
        *self = Self::new(Arc::clone(&self.survey));
        text.clone_into(&mut self.lab);
        self.networks = lab.networks.iter().map(|it| it.name.clone()).collect();
        is_plain(&lab)?;
        let mut operations = self.cluster_settings(&lab)?;
        let groups = lab.cluster.groups.iter().map(|group| self.group(group));
        operations.extend(interleaved(groups.collect::<Result<_, _>>()?));
        operations.extend(self.starts(&lab)?);
        operations.extend(self.add_share(&lab)?);
        self.allowed(operations)
    }

    /// Returns the operations for the lab's cluster settings. Dynamic quorum and heartbeats are
    /// never changed, because the lab has taken these settings from the real cluster.
    fn cluster_settings(&self, lab: &Lab) -> Operations {
        let cluster = &lab.cluster;
        let lower = cluster.quorum.lower_priority_node.as_deref();
        let lower = lower.map(|it| self.member(it)).transpose()?;
        let lower = lower.and_then(|it| self.survey.look.nodes.iter().find(|n| n.name == it.name));
        let values = [
            ("LowerQuorumPriorityNodeID", lower.map(|it| it.id)),
            (
                "ClusterEnforcedAntiAffinity",
                cluster.enforced_anti_affinity.then_some(1),
            ),
        ];
        let mut operations = settings(&Object::Cluster, values);
        let nodes = lab.nodes.iter().zip(self.survey.shape().votes);
        for (node, _) in nodes.filter(|(it, votes)| it.votes == 0 && *votes > 0) {
            let node = Object::Node(self.member(&node.name)?);
            operations.push(super::setting(&node, "NodeWeight", 0));
        }
        Ok(operations)
    }

    /// Returns the operations that start each group on the node that it gets in the simulator.
    fn starts(&self, lab: &Lab) -> Operations {
        let groups = &lab.cluster.groups;
        let mut formed = Simulator.make()?;
        formed.form(&self.lab)?;
        let mut online = |seen: &Observation| groups.iter().all(|it| seen.online(&it.name));
        formed.wait(Duration::from_secs(300), &mut online);
        let mut places = Vec::new();
        let mut starts = Vec::new();
        for group in groups {
            let owner = formed.observe().owner(&group.name).unwrap_or("n1");
            places.push(RemoteOperation::Place(
                Own::group(&group.name),
                self.member(owner)?,
            ));
            starts.push(RemoteOperation::SwitchGroup(Own::group(&group.name), true));
        }
        Ok([places, starts].concat())
    }
}

/// Orders the operations of several groups step by step, so that the same step of all groups can
/// run at once. Operations on a fixed node come first: they install the script that records a
/// resource's calls.
fn interleaved(groups: Vec<Vec<RemoteOperation>>) -> Vec<RemoteOperation> {
    let mut numbered = Vec::new();
    for operations in groups {
        let (on_nodes, steps): (Vec<_>, _) =
            operations.into_iter().partition(|it| it.place().is_some());
        numbered.extend(on_nodes.into_iter().map(|operation| (0, operation)));
        numbered.extend((1_usize..).zip(steps));
    }
    numbered.sort_by_key(|(step, _)| *step);
    numbered
        .into_iter()
        .map(|(_, operation)| operation)
        .collect()
}

/// Checks that the lab needs nothing that a real cluster cannot be given.
fn is_plain(lab: &Lab) -> Result<(), Refusal> {
    let quorum = &lab.cluster.quorum;
    let witness = usize::from(matches!(lab.cluster.witness, Witness::Disk(_)));
    let extras = [
        (
            lab.disks().count() > witness && lab.group(spare::ROLE).is_none(),
            "disks of its own",
        ),
        (lab.directory.is_some(), "a domain of its own"),
        (!lab.sites.is_empty(), "sites"),
        (
            lab.nodes.iter().any(|it| it.memory_bytes.is_some()),
            "nodes of a given memory",
        ),
        (
            lab.networks.iter().any(|it| it.role == NetworkRole::None),
            "an unused network",
        ),
        (
            lab.cluster.properties.number("DynamicQuorum").is_none()
                && quorum.dynamic_witness.is_some(),
            "a witness of fixed vote",
        ),
    ];
    match extras.into_iter().find(|(has, _)| *has) {
        Some((_, what)) => Err(unfit(format!("it needs {what}"))),
        None => Ok(()),
    }
}
