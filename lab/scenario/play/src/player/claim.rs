//! Evaluates the claims of a lab file (the conditions in its expectations) against the observed
//! state. An error describes what was found instead.

use std::collections::BTreeSet;

use base::{
    Generation, GroupId, GroupState, NodeId, NodeSet, NodeStanding, NodeState, ResourceId,
    ResourceState,
};
use file::model::{
    Bounds, Claim, ClusterState, GroupClaim, LunRef, NodeChange, ResourceClaim, Selector,
    WitnessState,
};
use surroundings::RunState;

use super::{failover, status};
use crate::observation::{GroupSeen, NodeSeen, ResourceSeen};
use crate::serving;
use crate::session::{Session, Unfit};
use crate::settling::is_regrouping;
use crate::words;

pub(super) type Found = Result<(), String>;

/// Checks a claim. For a claim about several groups, the check starts at the group `blocker` and
/// stores the first failing group there. That way repeated checks end at once while thousands of
/// groups come online one by one.
pub(super) fn evaluate(claim: &Claim, session: &mut Session, blocker: &mut GroupId) -> Found {
    let mut evaluate = Evaluator { session };
    match claim {
        Claim::Cluster { is, at } => evaluate.cluster(*is, at.as_ref()),
        Claim::Group(claim) => evaluate.groups(claim, blocker),
        Claim::Resource {
            group,
            resource,
            is,
            status_contains,
        } => evaluate.resource(group, resource, *is, status_contains.as_deref()),
        Claim::Volume {
            group,
            resource,
            nodes,
            is,
        } => evaluate.volume(group, resource, nodes.as_ref(), *is),
        Claim::Replica {
            group,
            resource,
            nodes,
            role,
            is,
        } => evaluate.replicas((group, resource), nodes, *role, *is),
        Claim::Guest {
            group,
            resource,
            is,
            boots,
        } => evaluate.guest((group, resource), *is, *boots),
        Claim::Pool { array, is } => evaluate.pool(array, *is),
        Claim::VirtualDisk { lun, is } => evaluate.virtual_disk(lun, *is),
        Claim::Network { networks, is } => evaluate.networks(networks, *is),
        Claim::Nic { nics, is } => evaluate.nics(nics, *is),
        Claim::Node {
            nodes,
            is,
            at: None,
        } => evaluate.nodes(nodes, *is),
        Claim::Node {
            nodes,
            is,
            at: Some(at),
        } => evaluate.nodes_seen(nodes, *is, at),
        Claim::Vote { nodes, has_vote } => evaluate.vote(nodes, *has_vote),
        Claim::Witness(is) => evaluate.witness(*is),
        Claim::Votes { total, have, need } => evaluate.votes(*total, *have, *need),
        Claim::LunHolder { lun, holder } => evaluate.holder(lun, holder.as_ref()),
        Claim::Dns { name, resolves } => {
            let wanted = resolves.iter().map(ToString::to_string).collect();
            evaluate.dns(name, &wanted)
        }
        Claim::Neighbour {
            address,
            at,
            holder,
        } => evaluate.neighbour(&address.to_string(), at, holder.as_ref()),
        Claim::Event { id, node } => evaluate.event(*id, node.as_ref()),
        // The scenario player evaluates workload claims itself, because it owns the clients.
        Claim::Workload { name, .. } => Err(format!("nobody has looked for {name}")),
        Claim::Log { text, node } => evaluate.log(text, node.as_ref()),
        // The scenario player runs the commands of `exec` claims itself, in the background.
        Claim::Exec { .. } => Err("its command was not run".to_owned()),
    }
}

/// Returns whether a claim that does not hold is unknown rather than false: it is about what the
/// members agree on, and they are in a regroup.
pub(super) fn is_unknown(claim: &Claim, session: &mut Session) -> bool {
    let mut evaluate = Evaluator { session };
    let needs_member = match claim {
        Claim::Cluster { at, .. } => {
            return evaluate.asked(at.as_ref()).is_ok_and(|asked| {
                let observer = evaluate.session.observer();
                let is_current = |it| observer.disputed(it) != Some(NodeState::Down);
                !evaluate.regrouping(asked).is_empty()
                    && !observer
                        .quorate()
                        .intersection(asked)
                        .iter()
                        .any(is_current)
            });
        }
        Claim::Vote { .. } | Claim::Votes { .. } | Claim::Network { .. } | Claim::Nic { .. } => {
            true
        }
        // The owner of a role that does not run is known only from the members' table.
        Claim::Group(it) => {
            (it.node.is_some() || it.site.is_some())
                && it.is != Some(GroupState::Online)
                && it.owners.is_none()
        }
        _ => false,
    };
    needs_member && evaluate.member().is_err() && is_regrouping(evaluate.session.world())
}

pub(super) struct Evaluator<'a> {
    pub(super) session: &'a mut Session,
}

impl Evaluator<'_> {
    fn cluster(&mut self, is: ClusterState, at: Option<&Selector>) -> Found {
        let asked = self.asked(at)?;
        let observer = self.session.observer();
        let quorate = observer.quorate().intersection(asked);
        let is_outdated = |it| observer.disputed(it) == Some(NodeState::Down);
        match is {
            ClusterState::Quorate if quorate.iter().all(is_outdated) => {
                Err("no running node belongs to a view with quorum".to_owned())
            }
            ClusterState::NotQuorate if !quorate.is_empty() => {
                Err(format!("quorate: {}", self.names(quorate)))
            }
            ClusterState::NotQuorate => match self.regrouping(asked) {
                nodes if nodes.is_empty() => Ok(()),
                nodes => Err(format!("still in a regroup: {}", self.names(nodes))),
            },
            ClusterState::MixedVersion | ClusterState::OneVersion => {
                self.versions(quorate, is == ClusterState::MixedVersion)
            }
            ClusterState::Quorate => Ok(()),
        }
    }

    /// Returns the members that are in a regroup, after which they regain quorum or halt.
    fn regrouping(&self, asked: NodeSet) -> NodeSet {
        let active = |node: &NodeId| {
            self.node(*node).is_some_and(|seen| {
                let member = matches!(seen.state, NodeState::Up | NodeState::Paused);
                seen.run_state == RunState::Running && member && !seen.quorate
            })
        };
        asked.iter().filter(active).collect()
    }

    /// Checks that the active members run several releases if `mixed` is set, or else exactly one.
    fn versions(&self, members: NodeSet, mixed: bool) -> Found {
        let seen = members.iter().filter_map(|node| self.node(node));
        let releases: BTreeSet<Generation> = seen.filter_map(|it| it.version).collect();
        if !releases.is_empty() && (releases.len() > 1) == mixed {
            return Ok(());
        }
        let releases: Vec<&str> = releases.into_iter().map(Generation::label).collect();
        Err(match releases.as_slice() {
            [] => "there is no active member".to_owned(),
            releases => format!("the members run {}", releases.join(" and ")),
        })
    }

    /// Observes a member; `None` for a spare server, which has not been added to the cluster.
    pub(super) fn node(&self, node: NodeId) -> Option<NodeSeen> {
        let is_member = self.session.world().plan.all().contains(node);
        is_member.then(|| self.session.observer().node(node))
    }

    fn groups(&mut self, claim: &GroupClaim, blocker: &mut GroupId) -> Found {
        let first = self.session.groups_from(&claim.groups, *blocker).next();
        first.map_or(Ok(()), |it| self.group(it, claim))?;
        let groups = self.session.groups(&claim.groups).map_err(text)?;
        let (before, after) = groups.split_at(groups.partition_point(|it| it < blocker));
        for group in after.iter().chain(before).skip(1) {
            self.group(*group, claim)
                .inspect_err(|_| *blocker = *group)?;
        }
        Ok(())
    }

    fn group(&mut self, group: GroupId, claim: &GroupClaim) -> Found {
        let name = self.session.world().plan.names.of_group(group);
        let seen = self.observe(group, claim);
        if let Some(is) = claim.is
            && seen.state != Some(is)
        {
            let found = match seen.state {
                Some(state) => format!("{state}{}", self.where_(seen.owners)),
                None => format!("owned by several nodes{}", self.where_(seen.owners)),
            };
            return Err(format!("{name} is {found}"));
        }
        if let (Some(GroupState::Online), Some(owner)) = (claim.is, seen.owner()) {
            serving::online_members(self.session.world(), owner, group)
                .map_err(|why| format!("{name} serves no client: {why}"))?;
        }
        let hung = self.hung_owners(group);
        if claim.is == Some(GroupState::Offline) && !hung.is_empty() {
            return Err(format!(
                "{name} still runs{}, whose cluster service hangs",
                self.where_(hung)
            ));
        }
        let owning = self.primaries(group).unwrap_or(seen.owners).union(hung);
        if let Some(owners) = claim.owners
            && !within(owners, owning.len())
        {
            let (count, on) = (owning.len(), self.where_(owning));
            return Err(format!("{name} has {count} owners{on}"));
        }
        if let Some(wanted) = claim.failovers {
            let count = failover::count(self.session.world().log.entries(), group);
            if !within(wanted, count) {
                return Err(format!("{name} has failed over {count} times"));
            }
        }
        let owner = seen.owner();
        let names_owner = claim.node.is_some() || claim.site.is_some();
        if let Some(owner) = owner.filter(|_| names_owner && claim.is.is_none())
            && seen.owners.is_empty()
            && self.has_lost_its_role(owner, group)
        {
            let owner = self.session.world().plan.names.of_node(owner);
            return Err(format!(
                "{name} runs nowhere: its last owner {owner} is down"
            ));
        }
        if let Some(change) = &claim.node {
            self.change(group, &name, owner, change)?;
        }
        if let Some(site) = &claim.site {
            let plan = &self.session.world().plan;
            let at = owner.and_then(|node| plan.member(node)?.machine.site.as_ref());
            if at != Some(site) {
                let at = at.map_or("no site".to_owned(), |at| format!("site {at}"));
                return Err(format!("{name} is at {at}, not at site {site}"));
            }
        }
        Ok(())
    }

    /// Observes a role. From `lab: 5` one whose guest migrates live counts as online on its host.
    fn observe(&self, group: GroupId, claim: &GroupClaim) -> GroupSeen {
        let mut seen = self.session.observer().group(group);
        if self.session.lab().checks_when_settled
            && claim.is == Some(GroupState::Online)
            && seen.state != claim.is
            && let Some(host) = serving::migrating(self.session.world(), group)
        {
            (seen.state, seen.owners) = (claim.is, NodeSet::one(host));
        }
        seen
    }

    /// Returns whether `owner`, the role's owner in the cluster's group table, is down and has lost
    /// the role. An isolated node keeps a role with a virtual machine, because the cluster waits
    /// for it.
    fn has_lost_its_role(&self, owner: NodeId, group: GroupId) -> bool {
        let seen = self.session.observer().node(owner);
        let mut resources = self.session.world().plan.model.of_group(group);
        let is_awaited = seen.standing == NodeStanding::Isolated
            && resources.any(|(_, it)| it.kind().is_machine());
        seen.state == NodeState::Down && !is_awaited
    }

    /// Returns the nodes that still run a resource of the group while their cluster service hangs.
    fn hung_owners(&self, group: GroupId) -> NodeSet {
        let world = self.session.world();
        let is_hung = |node: &NodeId| {
            world.run_state(*node) == RunState::Frozen && world.inspect((*node).into()).is_hung
        };
        let runs = |node: &NodeId| {
            let mut resources = world.plan.model.of_group(group);
            resources.any(|(id, _)| world.outside.runs(id).contains(*node))
        };
        world
            .plan
            .all()
            .iter()
            .filter(is_hung)
            .filter(runs)
            .collect()
    }

    fn change(
        &mut self,
        group: GroupId,
        name: &str,
        owner: Option<NodeId>,
        change: &NodeChange,
    ) -> Found {
        let mark = self.session.mark();
        let (before, cause) = match (change, mark.moved_from.get(&group)) {
            (NodeChange::Changed, Some(from)) => (Some(*from), "move"),
            _ => (mark.owners.get(&group).copied(), "fault"),
        };
        let Some(owner) = owner else {
            return Err(format!("{name} has no one owner"));
        };
        let fits = match change {
            NodeChange::Changed => before.is_some_and(|before| before != owner),
            NodeChange::Unchanged => before == Some(owner),
            NodeChange::Is(nodes) => self
                .session
                .expected_nodes(nodes)
                .map_err(text)?
                .contains(&owner),
        };
        if fits {
            return Ok(());
        }
        let names = &self.session.world().plan.names;
        let before = before.map(|it| format!(", before the {cause} by {}", names.of_node(it)));
        let (owner, before) = (names.of_node(owner), before.unwrap_or_default());
        Err(format!("{name} is owned by {owner}{before}"))
    }

    fn resource(
        &self,
        group: &str,
        resource: &str,
        is: Option<ResourceClaim>,
        status: Option<&str>,
    ) -> Found {
        let plan = &self.session.world().plan;
        let id = plan.names.resource(group, resource);
        let id = id.filter(|it| plan.model.resources.contains_key(it));
        let id = id.ok_or_else(|| format!("there is no resource {group}/{resource}"))?;
        let seen = self.session.observer().resource(id);
        let state = seen.state();
        let label = state.map_or("on several nodes", ResourceState::label);
        if is.is_some_and(|is| !state.is_some_and(|it| is.holds_in(it))) {
            return Err(format!("{group}/{resource} is {label}"));
        }
        self.check_service(id, &seen, is.and(state))?;
        let Some(wanted) = status else {
            return Ok(());
        };
        let world = self.session.world();
        let mut parts = status::messages(world.log.entries(), &world.plan, id);
        parts.insert(0, label.to_owned());
        let status = parts.join("; ");
        if contains(&status, wanted) {
            return Ok(());
        }
        Err(format!("the status of {group}/{resource} is `{status}`"))
    }

    /// Checks that a resource which is expected to be online serves clients on its node.
    fn check_service(
        &self,
        id: ResourceId,
        seen: &ResourceSeen,
        is: Option<ResourceState>,
    ) -> Found {
        let mut nodes = seen.on.keys().filter(|_| is == Some(ResourceState::Online));
        let served = nodes.try_for_each(|it| serving::resource(self.session.world(), *it, id));
        served.map_err(|why| why.to_string())
    }

    fn witness(&self, is: WitnessState) -> Found {
        let resource = self.session.world().plan.witness_resource;
        let resource = resource.ok_or_else(|| "the cluster has no witness".to_owned())?;
        let seen = self.session.observer().resource(resource);
        let state = seen.state();
        let wanted = match is {
            WitnessState::Online => ResourceState::Online,
            WitnessState::Offline => ResourceState::Offline,
            WitnessState::Failed => ResourceState::Failed,
        };
        if state == Some(wanted) {
            return self.check_service(resource, &seen, state);
        }
        let found = state.map_or("on several nodes", ResourceState::label);
        Err(format!("the witness is {found}"))
    }

    fn holder(&mut self, lun: &LunRef, holder: Option<&Selector>) -> Found {
        let disk = self.session.world().plan.names.disk(lun);
        let disk = disk.ok_or_else(|| format!("there is no logical unit {lun}"))?;
        let held = self.session.world().holder(disk);
        let fits = match (holder, held) {
            (None, held) => held.is_none(),
            (Some(_), None) => false,
            (Some(nodes), Some(held)) => self
                .session
                .expected_nodes(nodes)
                .map_err(text)?
                .contains(&held),
        };
        if fits {
            return Ok(());
        }
        let names = &self.session.world().plan.names;
        let held = held.map_or("nobody".to_owned(), |node| names.of_node(node));
        Err(format!("{lun} is held by {held}"))
    }

    fn event(&mut self, id: u32, node: Option<&Selector>) -> Found {
        let asked = self.asked(node)?;
        let log = &self.session.world().log;
        let mut notices = log.notices(self.session.mark().entry);
        let logged = notices.any(|(_, by, notice)| {
            asked.contains(by) && notice.event_id().map(u32::from) == Some(id)
        });
        if logged {
            return Ok(());
        }
        Err(format!("event {id} was not logged since the latest fault"))
    }

    fn log(&mut self, wanted: &str, node: Option<&Selector>) -> Found {
        let asked = self.asked(node)?;
        let since = self.session.mark().entry;
        let names = &self.session.world().plan.names;
        let mut notices = self.session.world().log.notices(since);
        let logged = notices.any(|(_, by, notice)| {
            asked.contains(by)
                && words::wordings(&words::notice_text(notice, names))
                    .any(|it| contains(&it, wanted))
        });
        if logged {
            return Ok(());
        }
        Err(format!(
            "no log line since the latest fault contains `{wanted}`"
        ))
    }

    pub(super) fn asked(&mut self, nodes: Option<&Selector>) -> Result<NodeSet, String> {
        match nodes {
            None => Ok(self.session.world().plan.all()),
            Some(nodes) => Ok(self
                .session
                .expected_nodes(nodes)
                .map_err(text)?
                .into_iter()
                .collect()),
        }
    }

    fn names(&self, nodes: NodeSet) -> String {
        let names = &self.session.world().plan.names;
        let nodes: Vec<String> = nodes.iter().map(|node| names.of_node(node)).collect();
        nodes.join(", ")
    }

    fn where_(&self, nodes: NodeSet) -> String {
        if nodes.is_empty() {
            return String::new();
        }
        format!(" on {}", self.names(nodes))
    }
}

pub(super) fn within(bounds: Bounds, count: u32) -> bool {
    let Bounds { at_least, at_most } = bounds;
    count >= at_least && at_most.is_none_or(|most| count <= most)
}

fn contains(text: &str, wanted: &str) -> bool {
    text.to_lowercase().contains(&wanted.to_lowercase())
}

pub(super) fn text(why: Unfit) -> String {
    why.to_string()
}
