//! Chooses the steps for the case that a node or the witness does not come back. Those that can
//! lose something come last.

use admin::ReplicaState;
use audit::{Action, NewWitness, Replica, Target};
use base::restype::{ResourceKind, Runner};
use import::kind_of;

use super::Step;
use super::plan::{Plan, names, node_name};
use crate::finding::and;
use crate::present::resources_of;
use crate::{Down, DownKind};

impl<'a> Plan<'a> {
    pub(super) fn last_resorts(&self) -> Vec<Step> {
        let roles = self.of_kind(DownKind::Role);
        let mut steps = Vec::from_iter(self.replace_witness());
        steps.extend(roles.clone().filter_map(|it| self.add_owner(it)));
        steps.extend(self.force_quorum());
        steps.extend(roles.filter_map(|it| self.force_failover(it)));
        steps
    }

    /// Returns the members of the listing that the logs do not leave down.
    fn running(&self) -> Vec<&'a String> {
        let is_down = |node: &String| {
            let mut nodes = self
                .of_kind(DownKind::Node)
                .chain(self.of_kind(DownKind::QuarantinedNode));
            nodes.any(|it| it.name.as_ref() == Some(node))
        };
        self.listing
            .into_iter()
            .flat_map(admin::Snapshot::members)
            .map(|it| &it.name)
            .filter(|it| !is_down(it))
            .collect()
    }

    fn replace_witness(&self) -> Option<Step> {
        self.of_kind(DownKind::Witness).next()?;
        let spare = self.listing.and_then(|listing| {
            let core = &listing.witness()?.group;
            listing.resources.iter().find(|it| {
                kind_of(it) == ResourceKind::PhysicalDisk
                    && it.state == admin::ResourceState::Online
                    && it.group != *core
                    && listing.group(&it.group).is_some_and(|it| it.core)
            })
        });
        let old = self.listing.and_then(admin::Snapshot::witness).map(kind_of);
        let (what, witness) = match spare {
            Some(disk) => ("an unused disk", NewWitness::Disk(disk.name.clone())),
            None if old == Some(ResourceKind::CloudWitness) => {
                ("another storage account", NewWitness::Cloud)
            }
            None => ("a share", NewWitness::Share),
        };
        let text = format!(
            "If the witness is gone for good, replace it with {what}. The cluster must run."
        );
        let mut step = Step::new(
            text,
            vec![Action::SetWitness(witness)],
            vec![Target::Witness],
        );
        if self.of_kind(DownKind::Cluster).next().is_some() {
            let starts = self
                .start_nodes()
                .into_iter()
                .chain(self.clear_quarantines());
            step.prerequisites = starts.flat_map(|it| it.actions).collect();
        }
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
            Step::new(text, actions, vec![Target::Role(role.to_owned())])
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
        let text = format!(
            "Only if too few nodes can be started: force quorum on {}, and on no other node.",
            node.unwrap_or("the node that was a member last")
        );
        let others = and(survivors.skip(1)).map(|it| format!(" Then start {it} as usual."));
        let risk = format!(
            "Check first that no cluster runs on {lost}, and that none can start there: two \
             clusters can destroy data. Changes of the configuration that this node has missed are \
             lost. Start the missing nodes later with Start-ClusterNode -PreventQuorum."
        );
        let step = Step::new(
            text + &others.unwrap_or_default(),
            vec![action],
            vec![Target::Cluster],
        );
        Some(step.into_alternative(Some(risk)))
    }

    /// Returns the step that makes a replica the primary although it may be behind.
    fn force_failover(&self, down: &'a Down) -> Option<Step> {
        let (listing, role, running) = (self.listing?, down.name.as_deref()?, self.running());
        let primary = listing.group(role)?.owner.as_ref();
        let replicas = resources_of(listing, role).find_map(|it| it.replicas.as_ref())?;
        let candidates = replicas.iter().filter(|it| running.contains(&&it.node));
        let is_primary_lost = replicas.iter().any(|it| !running.contains(&&it.node));
        let best = candidates
            .filter(|it| is_primary_lost || Some(&it.node) != primary)
            .min_by_key(|it| (it.state != ReplicaState::Synchronized, !it.synchronous))?;
        let replica = Replica::on(listing, &best.node).find(|it| it.role == role)?;
        let (role, node) = (role.to_owned(), &best.node);
        let text =
            format!("Only if the primary of {role} cannot be started: force a failover to {node}.");
        let risk = format!(
            "Transactions that {node} has not received are lost. Check first that the old primary \
             is off, and read is_failover_ready in sys.dm_hadr_database_replica_cluster_states on \
             {node}: with 1 nothing is lost. The other replicas are suspended until you resume \
             them."
        );
        let actions = vec![
            Action::ForceFailover(replica),
            Action::StartRole(role.clone()),
        ];
        Some(Step::new(text, actions, vec![Target::Role(role)]).into_alternative(Some(risk)))
    }
}
