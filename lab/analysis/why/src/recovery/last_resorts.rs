//! Chooses the steps for the case that a node or the witness does not come back, in the order of
//! what they can lose.

use admin_api::NodeState;
use audit::{Action, DownObject, NewWitness};
use base::restype::{ResourceKind, Runner};
use import::kind_of;

use super::Step;
use super::copies::LostSource;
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
        let groups = self
            .groups
            .iter()
            .filter(|it| self.has_down(&it.resource.group));
        let mut lossy =
            Vec::from_iter(groups.flat_map(|it| self.force_failovers(it, quorum.as_ref())));
        lossy.extend(
            self.lost_sources
                .iter()
                .map(|it| self.turn(it, quorum.as_ref())),
        );
        lossy.sort_by_key(|(loss, _)| *loss);
        steps.extend(quorum);
        steps.extend(lossy.into_iter().map(|(_, step)| step));
        steps
    }

    pub(super) fn is_down(&self, node: &str) -> bool {
        let mut nodes = self
            .of_kind(DownKind::Node)
            .chain(self.of_kind(DownKind::QuarantinedNode));
        nodes.any(|it| {
            it.name
                .as_ref()
                .is_some_and(|it| it.eq_ignore_ascii_case(node))
        })
    }

    /// Returns the command that resumes a node, if that is listed as paused or was drained, and
    /// adds the reason to the `text` of its step.
    pub(super) fn resume(&self, node: &str, text: &mut String) -> Option<Action> {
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

    /// Returns the nodes that wait for quorum, or else the members of the listing that the logs do
    /// not leave down.
    pub(super) fn running(&self) -> Vec<&'a String> {
        if let Some(cluster) = self.of_kind(DownKind::Cluster).next() {
            return cluster.survivors.iter().collect();
        }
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
        let listing = self.listing?;
        let role = down.name.as_deref()?;
        let resources = resources_of(listing, role);
        let refusals = |node: &String| resources.clone().filter(|it| !it.allows(node)).count();
        let node = self.running().into_iter().min_by_key(|it| refusals(it))?;
        let is_replicated =
            |it: &LostSource| down.target().is_some_and(|own| it.users.contains(&own));
        // SQL Server sets the owners of its resources itself, and a copy is at its own site only.
        if refusals(node) == 0
            || self.lost_sources.iter().any(is_replicated)
            || resources
                .clone()
                .any(|it| matches!(kind_of(it).runner(), Runner::SqlServer { .. }))
        {
            return None;
        }
        let allow = resources.filter(|it| !it.allows(node)).map(|it| {
            let owners = it.possible_owners.iter().chain([node]);
            Action::SetOwners {
                role: role.to_owned(),
                resource: it.name.clone(),
                nodes: owners.cloned().collect(),
            }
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
        // A service that waits for votes has to be stopped first.
        let force = match node {
            Some(node) => vec![
                Action::StopNode(node.to_owned()),
                Action::ForceQuorum(node.to_owned()),
            ],
            None => vec![Action::Other(
                "Stop-ClusterNode; Start-ClusterNode -ForceQuorum  # on one node only".to_owned(),
            )],
        };
        let lost =
            names(self.of_kind(DownKind::Node)).unwrap_or_else(|| "the missing nodes".to_owned());
        let mut text = format!(
            "Only if too few nodes can be started: force quorum on {}, and on no other node.",
            node.unwrap_or("the node that was a member last")
        );
        let others = survivors.skip(1);
        text.extend(and(others.clone()).map(|it| format!(" Then start {it} so that it joins.")));
        text += " Go on if the stop fails because the service does not answer.";
        if self.listing.is_none() {
            text += " If you have availability groups, they then need a forced failover, best to \
                     their former primary.";
        }
        let resume = node.and_then(|it| self.resume(it, &mut text));
        let starts = others.map(|it| Action::JoinNode(it.to_owned()));
        let newest = self.past.newest();
        let is_newest = |node: &str| newest.iter().any(|it| it.eq_ignore_ascii_case(node));
        let newer = and(newest.iter().copied()).filter(|_| !node.is_some_and(is_newest));
        let newer = newer.map(|it| {
            format!(" The database on {it} is newer: force quorum there instead if you can.")
        });
        let risk = format!(
            "Check first that no cluster runs on {lost}, and that none can start there: two \
             clusters can destroy data. Changes of the configuration that this node has missed are \
             lost.{} Start the missing nodes later with Start-ClusterNode -PreventQuorum.",
            newer.unwrap_or_default()
        );
        let actions = force.into_iter().chain(resume).chain(starts).collect();
        let mut step = Step::new(text, actions, vec![DownObject::Cluster]);
        step.doubt = self
            .has_copies
            .then_some("the copy does not know the state of replicated disks");
        Some(step.into_alternative(Some(risk)))
    }

    /// Lets a step on `node` follow the one that forces `quorum`, if there is one.
    pub(super) fn follow_forced_quorum(&self, step: &mut Step, node: &str, quorum: Option<&Step>) {
        let Some(quorum) = quorum else { return };
        step.prerequisites.clone_from(&quorum.actions);
        if self
            .running()
            .first()
            .is_some_and(|it| !self.past.sees(it, node))
        {
            step.doubt =
                Some("the nodes that run do not reach each other, unlike those of the copy");
        }
    }
}
