//! Chooses the steps for the case that a node or the witness does not come back. Those that can
//! lose something come last.

use admin_api::snapshot::GroupInfo;
use admin_api::{GroupState, NodeState, ReplicaState};
use audit::{Action, DownObject, NewWitness, Replica};
use base::restype::{ResourceKind, Runner};
use import::kind_of;

use super::Step;
use super::plan::{Plan, names, node_name};
use crate::finding::and;
use crate::present::resources_of;
use crate::{Class, Down, DownKind, Evidence};

impl<'a> Plan<'a> {
    pub(super) fn last_resorts(&self) -> Vec<Step> {
        let roles = self.of_kind(DownKind::Role);
        let mut steps = Vec::from_iter(self.replace_witness());
        steps.extend(self.resume_drained());
        steps.extend(roles.clone().filter_map(|it| self.add_owner(it)));
        let quorum = self.force_quorum();
        let forced = quorum.as_ref().map(|it| it.actions.clone());
        steps.extend(quorum);
        // Forced quorum starts no availability group, so then all that ran need a forced failover.
        let groups = self.listing.into_iter().flat_map(|it| &it.groups);
        let groups = groups.filter(|group| {
            forced.is_some() && group.state != GroupState::Offline
                || roles
                    .clone()
                    .any(|it| it.name.as_ref() == Some(&group.name))
        });
        steps.extend(groups.filter_map(|it| self.force_failover(it, forced.as_deref())));
        steps
    }

    fn is_down(&self, node: &str) -> bool {
        let mut nodes = self
            .of_kind(DownKind::Node)
            .chain(self.of_kind(DownKind::QuarantinedNode));
        nodes.any(|it| it.name.as_deref() == Some(node))
    }

    /// Returns the command that resumes a node, if that is listed as paused or was drained, and
    /// adds the reason to the `text` of its step.
    fn resume(&self, node: &str, text: &mut String) -> Option<Action> {
        let mut nodes = self.listing.into_iter().flat_map(|it| &it.nodes);
        let is_listed = nodes.any(|it| it.name == node && it.state == NodeState::Paused);
        (is_listed || self.drained.contains(node)).then(|| {
            *text += &format!(" {node} may be paused, and then takes no role until it is resumed.");
            Action::ResumeNode(node.to_owned())
        })
    }

    /// Returns the step for the roles of a lost node that a drained node has not taken over. Of
    /// roles that a listing shows down, the listing also says whether a node is paused.
    fn resume_drained(&self) -> Option<Step> {
        let is_stranded = |it: &&Down| {
            let class = self.incident(it).map(|it| it.class);
            it.evidence != Evidence::Listing
                && matches!(class, Some(Class::NodeLost | Class::ServiceEnded))
        };
        let roles = self.of_kind(DownKind::Role).filter(is_stranded);
        let nodes = self.drained.iter().filter_map(|it| node_name(it));
        let nodes = nodes.filter(|it| !self.is_down(it));
        let text = format!(
            "{} was drained, and no row shows a role there since, so it may still be paused. If \
             its maintenance is over, resume it and start {} there, without waiting for the lost \
             node.",
            and(nodes.clone())?,
            names(roles.clone())?
        );
        let resumes = nodes.map(|it| Action::ResumeNode(it.to_owned()));
        let starts = roles
            .clone()
            .filter_map(|it| it.name.clone().map(Action::StartRole));
        let restores = roles.filter_map(Down::target).collect();
        Some(Step::new(text, resumes.chain(starts).collect(), restores).into_alternative(None))
    }

    /// Returns the members of the listing that the logs do not leave down.
    fn running(&self) -> Vec<&'a String> {
        self.listing
            .into_iter()
            .flat_map(admin_api::Snapshot::members)
            .map(|it| &it.name)
            .filter(|it| !self.is_down(it))
            .collect()
    }

    fn replace_witness(&self) -> Option<Step> {
        self.of_kind(DownKind::Witness).next()?;
        let spare = self.listing.and_then(|listing| {
            let core = &listing.witness()?.group;
            listing.resources.iter().find(|it| {
                kind_of(it) == ResourceKind::PhysicalDisk
                    && it.state == admin_api::ResourceState::Online
                    && it.group != *core
                    && listing.group(&it.group).is_some_and(|it| it.core)
            })
        });
        let old = self
            .listing
            .and_then(admin_api::Snapshot::witness)
            .map(kind_of);
        let (what, witness) = match spare {
            Some(disk) => ("an unused disk", NewWitness::Disk(disk.name.clone())),
            None if old == Some(ResourceKind::CloudWitness) => (
                "another storage account, or the same with its new key",
                NewWitness::Cloud,
            ),
            None => ("a share", NewWitness::Share),
        };
        let text = format!(
            "If the witness cannot be repaired, replace it with {what}. The cluster must run."
        );
        let mut step = Step::new(
            text,
            vec![Action::SetWitness(witness)],
            vec![DownObject::Witness],
        );
        let starts = self
            .start_nodes()
            .into_iter()
            .chain(self.clear_quarantines());
        step.prerequisites = starts.flat_map(|it| it.actions).collect();
        Some(step.into_alternative(None))
    }

    /// Returns the step that lets a role run on a node that is not among its possible owners.
    fn add_owner(&self, down: &'a Down) -> Option<Step> {
        let (listing, role) = (self.listing?, down.name.as_deref()?);
        let resources = resources_of(listing, role);
        let refusals = |node: &String| resources.clone().filter(|it| !it.allows(node)).count();
        let node = self.running().into_iter().min_by_key(|it| refusals(it))?;
        // SQL Server sets the owners of its resources itself.
        if refusals(node) == 0
            || resources
                .clone()
                .any(|it| matches!(kind_of(it).runner(), Runner::SqlServer { .. }))
        {
            return None;
        }
        let allow = resources.filter(|it| !it.allows(node)).map(|it| {
            let owners = it.possible_owners.iter().chain([node]);
            Action::SetOwners(it.name.clone(), owners.cloned().collect())
        });
        let actions = allow.chain([Action::StartRole(role.to_owned())]).collect();
        let text = format!("If no possible owner of {role} can be started, let it run on {node}.");
        let risk = format!(
            "Someone may have excluded {node} on purpose. Check that it has the disks, programs \
             and licences of {role}."
        );
        Some(
            Step::new(text, actions, vec![DownObject::Role(role.to_owned())])
                .into_alternative(Some(risk)),
        )
    }

    fn force_quorum(&self) -> Option<Step> {
        let cluster = self.of_kind(DownKind::Cluster).next()?;
        let survivors = cluster.survivors.iter().filter_map(|it| node_name(it));
        let node = survivors.clone().next();
        let action = node.map_or(
            Action::Other("Start-ClusterNode -ForceQuorum  # on one node only".to_owned()),
            |it| Action::ForceQuorum(it.to_owned()),
        );
        let lost =
            names(self.of_kind(DownKind::Node)).unwrap_or_else(|| "the missing nodes".to_owned());
        let mut text = format!(
            "Only if too few nodes can be started: force quorum on {}, and on no other node.",
            node.unwrap_or("the node that was a member last")
        );
        let others = survivors.skip(1);
        text.extend(and(others.clone()).map(|it| format!(" Then start {it} as usual.")));
        if self.listing.is_none() {
            text += " If you have availability groups, they then need a forced failover.";
        }
        let resume = node.and_then(|it| self.resume(it, &mut text));
        let starts = others.map(|it| Action::StartNode(it.to_owned()));
        let risk = format!(
            "Check first that no cluster runs on {lost}, and that none can start there: two \
             clusters can destroy data. Changes of the configuration that this node has missed are \
             lost. Start the missing nodes later with Start-ClusterNode -PreventQuorum."
        );
        let step = Step::new(
            text,
            [action].into_iter().chain(resume).chain(starts).collect(),
            vec![DownObject::Cluster],
        );
        Some(step.into_alternative(Some(risk)))
    }

    /// Returns the step that makes a replica the primary although it may be behind. It follows the
    /// commands that force `quorum`, if there are any.
    fn force_failover(&self, group: &GroupInfo, quorum: Option<&[Action]>) -> Option<Step> {
        let (listing, role, running) = (self.listing?, group.name.clone(), self.running());
        let replicas = resources_of(listing, &group.name).find_map(|it| it.replicas.as_ref())?;
        let candidates = replicas.iter().filter(|it| running.contains(&&it.node));
        let is_any_lost = replicas.iter().any(|it| !running.contains(&&it.node));
        let is_primary = |node: &String| Some(node) == group.owner.as_ref();
        let best = candidates
            .filter(|it| quorum.is_some() || is_any_lost || !is_primary(&it.node))
            .min_by_key(|it| {
                let is_ready = it.state == ReplicaState::Synchronized;
                (
                    quorum.is_some() && !is_primary(&it.node),
                    !is_ready,
                    !it.synchronous,
                )
            })?;
        let node = &best.node;
        let replica = Replica::on(listing, node).find(|it| it.role == role)?;
        let mut text = match quorum {
            Some(_) => format!(
                "Only after forcing quorum: {role} stays offline until you force a failover to \
                 {node}."
            ),
            None => format!(
                "Only if the primary of {role} cannot be started: force a failover to {node}."
            ),
        };
        let risk = format!(
            "Transactions that {node} has not received are lost. Check first that no other \
             replica is primary, and read is_failover_ready in \
             sys.dm_hadr_database_replica_cluster_states on {node}: with 1 nothing is lost. The \
             other replicas are suspended until you resume them."
        );
        let failover = [
            Action::ForceFailover(replica),
            Action::StartRole(role.clone()),
        ];
        let actions = self
            .resume(node, &mut text)
            .into_iter()
            .chain(failover)
            .collect();
        let mut step = Step::new(text, actions, vec![DownObject::Role(role)]);
        step.prerequisites = quorum.unwrap_or_default().to_vec();
        Some(step.into_alternative(Some(risk)))
    }
}
