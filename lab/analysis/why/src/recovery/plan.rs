//! Chooses the steps that `looksalive why` proposes to start what is down: nodes, then the witness,
//! volumes, roles and replicas. The *copy* is the simulated cluster on which they are then tried,
//! and a step's `doubt` says why that trial would show nothing.

use std::collections::BTreeSet;

use admin_api::{NodeState, ReplicaRole, Snapshot, Value};
use audit::{Action, DownObject, powershell_string};

use super::Step;
use super::copies::LostSource;
use super::replicas::Replicas;
use crate::finding::and;
use crate::present::{Past, resources_of};
use crate::{Cause, Class, Down, DownKind, Evidence, Incident};

/// What is known of the cluster.
pub(super) struct Plan<'a> {
    pub(super) down: &'a [Down],
    pub(super) incidents: &'a [Incident],
    pub(super) listing: Option<&'a Snapshot>,
    /// Whether that is a listing, and not the design of a lab file.
    pub(super) is_listed: bool,
    pub(super) past: &'a Past<'a>,
    /// The availability groups that are down, or will be once the nodes are back.
    pub(super) groups: Vec<Replicas<'a>>,
    /// Whether the cluster has replicated disks, or may have.
    pub(super) has_copies: bool,
    pub(super) lost_sources: Vec<LostSource>,
    /// The nodes that the logs show drained, and without a role since.
    pub(super) drained: BTreeSet<&'a str>,
    /// Whether the logs have the resource of a failover cluster instance of SQL Server.
    pub(super) has_clustered_instance: bool,
}

/// Returns the name of a node, unless the rows have only its number or its address.
pub(super) fn node_name(node: &str) -> Option<&str> {
    let is_address = node.contains(':') || node.matches('.').count() == 3;
    Some(node).filter(|it| !it.starts_with("node ") && !is_address)
}

pub(super) fn names<'d>(all: impl IntoIterator<Item = &'d Down>) -> Option<String> {
    and(all.into_iter().filter_map(|it| it.name.as_deref()))
}

impl<'a> Plan<'a> {
    pub(super) fn steps(&self) -> Vec<Step> {
        let mut steps = Vec::from_iter(self.look());
        steps.extend(self.repairs());
        steps.extend(self.start_nodes());
        steps.extend(self.clear_quarantines());
        steps.extend(self.start_witness());
        steps.extend(self.start_volumes());
        steps.extend(
            [false, true]
                .into_iter()
                .filter_map(|it| self.start_roles(it)),
        );
        steps.extend(self.groups.iter().filter_map(|it| self.end_forced_wait(it)));
        steps.extend(
            self.of_kind(DownKind::SuspendedReplica)
                .filter_map(|it| self.resume_replica(it)),
        );
        steps.extend(self.last_resorts());
        steps
    }

    pub(super) fn of_kind(&self, kind: DownKind) -> impl Iterator<Item = &'a Down> + Clone {
        self.down.iter().filter(move |it| it.kind == kind)
    }

    pub(super) fn incident(&self, down: &Down) -> Option<&'a Incident> {
        self.incidents.get(down.incident? - 1)
    }

    /// Returns the step that shows whether the logs still describe the cluster.
    fn look(&self) -> Option<Step> {
        let is_logged =
            |it: &Down| it.evidence != Evidence::Listing && it.kind <= DownKind::Resource;
        self.down.iter().any(is_logged).then(|| {
            Step::outside(
                "Look at the present state, and skip the steps for what is back. Without quorum \
                 the commands fail.",
                [
                    "Get-ClusterNode; Get-ClusterResource | Where-Object State -ne Online"
                        .to_owned(),
                ],
            )
        })
    }

    pub(super) fn start_nodes(&self) -> Option<Step> {
        let nodes = self.of_kind(DownKind::Node);
        let cluster = self.of_kind(DownKind::Cluster).next();
        let survivors = cluster
            .iter()
            .flat_map(|it| &it.survivors)
            .map(|it| Some(it.as_str()));
        let all = nodes.clone().map(|it| it.name.as_deref()).chain(survivors);
        let all = Vec::from_iter(all.map(|it| it.and_then(node_name)));
        let risk = self.second_cluster();
        let (start, switch): (fn(String) -> Action, _) = match risk.is_some() && cluster.is_none() {
            true => (Action::JoinNode, " -PreventQuorum"),
            false => (Action::StartNode, ""),
        };
        let mut actions = Vec::from_iter(all.iter().flatten().map(|it| start((*it).to_owned())));
        let lacks_nodes = nodes.clone().next().is_none()
            && self.listing.is_none_or(|it| it.nodes.len() > all.len());
        if all.contains(&None) || cluster.is_some() && lacks_nodes {
            let line = format!("Start-ClusterNode{switch}  # on each node that is down");
            actions.push(Action::Other(line));
        }
        actions.first()?;
        let was_stopped = |it: &Down| {
            let incident = self.incident(it);
            incident.is_some_and(|it| it.cause == Cause::ClusterServiceStopped)
        };
        let lost = names(nodes.clone()).unwrap_or_else(|| "the nodes".to_owned());
        let mut text = match nodes.clone().next().is_some() && nodes.clone().all(was_stopped) {
            true => format!(
                "Start the cluster service on {lost}, unless maintenance is going on there."
            ),
            false => format!(
                "See that {lost} can run and reach the network, and start the cluster service."
            ),
        };
        text.extend(cluster.map(|_| {
            " It may have ended on the other nodes too. With enough votes the cluster forms, and \
             starts its roles by itself."
        }));
        text.extend(cluster.and_then(|_| self.newest_database()));
        let restores = nodes.chain(cluster).filter_map(Down::target).collect();
        Some(Step {
            risk,
            doubt: self
                .unseen_force()
                .filter(|_| cluster.is_some() && !self.groups.is_empty()),
            ..Step::new(text, actions, restores)
        })
    }

    /// Returns a sentence on where the newest cluster database is, if the logs show that.
    fn newest_database(&self) -> Option<String> {
        let newest = and(self.past.newest())?;
        let nodes = self
            .of_kind(DownKind::Node)
            .filter_map(|it| it.name.as_deref());
        Some(match and(nodes.filter(|it| !self.past.has_log(it))) {
            Some(unlogged) => format!(
                " The newest cluster database in these logs is on {newest}; that of {unlogged} may \
                 be newer."
            ),
            None => format!(" The newest cluster database is on {newest}."),
        })
    }

    /// Returns whether the listing shows that the cluster runs on forced quorum.
    pub(super) fn is_forced_now(&self) -> bool {
        let flag = self
            .listing
            .and_then(|it| it.cluster.properties.get("FixQuorum"));
        flag.and_then(Value::number) == Some(1)
    }

    /// Returns the warning for nodes that may not know that quorum was forced.
    pub(super) fn second_cluster(&self) -> Option<String> {
        let nodes = self
            .of_kind(DownKind::Node)
            .filter_map(|it| it.name.as_deref());
        let mut nodes = nodes.chain(self.running().into_iter().map(String::as_str));
        let forced = self.past.forced();
        let forced =
            forced.filter(|(start, _)| nodes.any(|it| self.past.version(it).forced < Some(*start)));
        let place = match forced {
            Some((start, node)) => format!(" on {node} at {}", start.at),
            None => self.is_forced_now().then(String::new)?,
        };
        Some(format!(
            "Quorum was forced{place}. Nodes that were not part of that may still run a second \
             cluster, or form one when they start: two clusters can destroy data. Keep clients \
             away from them, and connect the network before you turn a node on. When the two \
             meet, the forced one counts, and the roles of the other stop; run `why` \
             again then."
        ))
    }

    pub(super) fn clear_quarantines(&self) -> Option<Step> {
        let nodes = self.of_kind(DownKind::QuarantinedNode);
        let clear = |it: &Down| match it.name.as_deref().and_then(node_name) {
            Some(node) => Action::ClearQuarantine(node.to_owned()),
            None => Action::Other("Start-ClusterNode -ClearQuarantine  # on that node".to_owned()),
        };
        nodes.clone().next()?;
        let text = format!(
            "End the quarantine of {}, once you know why it kept leaving the cluster.",
            names(nodes.clone()).unwrap_or_else(|| "the node".to_owned())
        );
        Some(Step::new(
            text,
            nodes.clone().map(clear).collect(),
            nodes.filter_map(Down::target).collect(),
        ))
    }

    fn start_witness(&self) -> Option<Step> {
        let start = match &self.of_kind(DownKind::Witness).next()?.part {
            Some(name) => Action::StartResource(name.clone()),
            None => Action::Other(
                "(Get-ClusterQuorum).QuorumResource | Start-ClusterResource".to_owned(),
            ),
        };
        let text = "Make the witness's disk, share or cloud account reachable again, and start it.";
        Some(Step::new(text, vec![start], vec![DownObject::Witness]))
    }

    fn start_volumes(&self) -> Option<Step> {
        let volumes = self.of_kind(DownKind::Volume);
        let start = |it: &Down| match &it.part {
            Some(disk) => Action::StartResource(disk.clone()),
            None => Action::Other(
                "Get-ClusterSharedVolume  # then Start-ClusterResource with its name".to_owned(),
            ),
        };
        let text = format!("Start the disk of {}.", names(volumes.clone())?);
        let restores = Vec::from_iter(volumes.clone().filter_map(Down::target));
        let actions = self.moves_to_source(&restores).chain(volumes.map(start));
        Some(Step {
            doubt: self.unknown_copies(),
            ..Step::new(text, actions.collect(), restores.clone())
        })
    }

    /// Returns the moves of those `objects` whose source of replication was lost. One that has used
    /// up its failovers does not find back there by itself.
    fn moves_to_source(&self, objects: &[DownObject]) -> impl Iterator<Item = Action> {
        self.lost_sources.iter().flat_map(move |lost| {
            let users = lost.users.iter().filter(move |it| objects.contains(it));
            users.filter_map(|it| it.move_to(lost.turn.old_node.as_ref()?))
        })
    }

    /// Returns why the copy cannot show that disks start, if the listing has Storage Replica
    /// without the disks that it copies.
    fn unknown_copies(&self) -> Option<&'static str> {
        let mut resources = self.listing.into_iter().flat_map(|it| &it.resources);
        (!self.has_copies && resources.any(|it| it.resource_type == "Storage Replica"))
            .then_some("the listing does not show which disks Storage Replica copies")
    }

    /// Returns the step for the roles that have failed, or for those that `were_stopped` in order.
    fn start_roles(&self, were_stopped: bool) -> Option<Step> {
        let was_stopped = |it: &Down| {
            let class = self.incident(it).map(|it| it.class);
            it.evidence != Evidence::Listing && class == Some(Class::Offline)
        };
        let roles = self
            .of_kind(DownKind::Role)
            .chain(self.of_kind(DownKind::Resource));
        let roles = roles.filter(|it| was_stopped(it) == were_stopped && !self.awaits_failover(it));
        let restores = Vec::from_iter(roles.clone().filter_map(Down::target));
        let mut paused = Vec::from_iter(roles.clone().filter_map(|it| self.paused_owner(it)));
        paused.sort();
        paused.dedup();
        let mut text = match and(paused.iter().map(|it| it.as_str())) {
            Some(nodes) => format!(
                "Resume {nodes}, if its maintenance is over, and start {}.",
                names(roles)?
            ),
            None => format!("Start {}.", names(roles)?),
        };
        text.extend(
            were_stopped
                .then_some(" Skip this if it was stopped on purpose: no row shows a failure."),
        );
        if self.listing.is_none() && self.past.forced().is_some() {
            text += " Quorum was forced, so an availability group needs a forced failover instead, \
                     best to its former primary; with the cluster's listing, `why` names that.";
        }
        let resumes = paused.into_iter().map(|it| Action::ResumeNode(it.clone()));
        let moves = self.moves_to_source(&restores);
        let starts = restores.iter().filter_map(DownObject::start);
        let actions = resumes.chain(moves).chain(starts).collect();
        let is_group =
            |it: &Replicas<'_>| restores.contains(&DownObject::Role(it.resource.group.clone()));
        let is_copied = |it: &LostSource| it.users.iter().any(|it| restores.contains(it));
        let has_own_history =
            self.groups.iter().any(is_group) || self.lost_sources.iter().any(is_copied);
        let after_force = self.past.forced().map(
            |_| "the copy does not know what forced quorum has done to the copies of its data",
        );
        Some(Step {
            doubt: self
                .unseen_force()
                .filter(|_| self.groups.iter().any(is_group))
                .or(after_force.filter(|_| has_own_history))
                .or(self.unknown_copies()),
            ..Step::new(text, actions, restores)
        })
    }

    /// Returns why the copy cannot show that an availability group starts without a forced
    /// failover.
    fn unseen_force(&self) -> Option<&'static str> {
        let mut nodes = self.of_kind(DownKind::Node);
        let is_unlogged = nodes.any(|it| it.name.as_ref().is_none_or(|it| !self.past.has_log(it)));
        is_unlogged.then_some("quorum may have been forced on a node whose cluster log is missing")
    }

    /// Returns the step for a suspended replica, unless a forced failover of its group is still to
    /// come. That may go to this replica, and suspends all others.
    fn resume_replica(&self, down: &Down) -> Option<Step> {
        let role = down.replica.as_ref().map(|it| &it.role);
        let mut forced = self.groups.iter().filter(|it| it.is_forced_since);
        let doubt = "the copy does not reproduce a replica that is resolving";
        (!forced.any(|it| Some(&it.resource.group) == role)).then(|| Step {
            doubt: self.is_resolving(down).then_some(doubt),
            ..resume(down)
        })
    }

    /// Returns whether a replica is listed as resolving, although its node is a member.
    fn is_resolving(&self, down: &Down) -> bool {
        let Some((listing, replica)) = self.listing.zip(down.replica.as_ref()) else {
            return false;
        };
        let listed =
            resources_of(listing, &replica.role).flat_map(|it| it.replicas.iter().flatten());
        let mut own = listed.filter(|it| it.node == replica.node);
        !self.is_down(&replica.node) && own.any(|it| it.role == ReplicaRole::Resolving)
    }

    /// Returns a paused node that may own a role, if no node that is up may.
    fn paused_owner(&self, role: &'a Down) -> Option<&'a String> {
        let listing = self.listing?;
        let role = role.name.as_deref()?;
        let owner = |state| {
            let mut nodes = listing.nodes.iter().filter(|it| it.state == state);
            nodes.find(|node| resources_of(listing, role).all(|it| it.allows(&node.name)))
        };
        Some(
            &owner(NodeState::Paused)
                .filter(|_| owner(NodeState::Up).is_none())?
                .name,
        )
    }
}

/// Returns the step for a suspended replica or database.
fn resume(down: &Down) -> Step {
    let name = down.name.as_deref().unwrap_or_default();
    let node = down.part.as_deref().unwrap_or("SERVER");
    let text = format!(
        "Correct what keeps {name} on {node} from synchronizing, such as a full disk or an \
         endpoint that is not reached. Then resume it, if it is suspended."
    );
    let action = down.replica.clone().map(Action::ResumeReplica);
    let mut step = Step::new(text, Vec::from_iter(action), Vec::from_iter(down.target()));
    if down.is_database || down.replica.is_none() {
        let name = if down.is_database { name } else { "DATABASE" };
        let query = format!(
            "ALTER DATABASE [{}] SET HADR RESUME",
            name.replace(']', "]]")
        );
        let [node, query] = [node, &query].map(powershell_string);
        step.text += " The command is for the default instance.";
        step.commands = vec![format!(
            "Invoke-Sqlcmd -ServerInstance {node} -Query {query} -DisableVariables"
        )];
    }
    step.risk = Some(format!(
        "After a forced failover, this discards what only {node} has. If you need that, take a \
         snapshot of its databases first."
    ));
    step
}
