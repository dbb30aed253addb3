//! The polls of a real cluster as the observations that claims are evaluated on.

use base::{
    GroupId, GroupState, NodeId, NodeSet, NodeStanding, NodeState, ResourceId, ResourceState,
};
use lab_backend::observation::GroupSeen;
use lab_file::ClusterKind;
use lab_file::model::{Claim, GuestState, ReplicaRole, ReplicaState, Selector};
use lab_plan::Plan;
use lab_session::claims::{ClusterView, Membership, Mismatch, NodeView, Observed, Truth};
use lab_session::session::{Mark, Unfit};
use middle::quorum::Tally;

use super::{Owners, RealTarget};
use crate::look::{Count, Held, Look};
use crate::roles::RoleKind;
use crate::states::{AdapterState, NodeStatus, ReplicaHealth, State};

fn unknown(what: &str) -> Mismatch {
    Mismatch::Unknown(format!("polls of this cluster do not show {what}"))
}

impl RealTarget<'_> {
    pub(super) fn owners(&self) -> Owners {
        self.polls
            .cluster()
            .map(|it| self.binding.owners(it))
            .unwrap_or_default()
    }

    pub(super) fn adapters(
        &self,
        nodes: NodeSet,
        networks: &Selector,
    ) -> impl Iterator<Item = &Held<AdapterState>> {
        let is_picked =
            move |it: &&Held<AdapterState>| {
                self.binding
                    .node(&it.by)
                    .is_some_and(|it| nodes.contains(it))
                    && self.binding.networks.iter().any(|(name, real)| {
                        *real == it.name && networks.surely_picks(name, None, None)
                    })
            };
        self.polls
            .cluster()
            .into_iter()
            .flat_map(|it| &it.adapters)
            .filter(is_picked)
    }

    /// Describes a role that runs on two sides which both have quorum.
    pub(super) fn split_brain(&self) -> Option<String> {
        self.other_sides().next()?;
        let mut roles = self
            .binding
            .roles
            .keys()
            .filter_map(|id| Some((*id, self.group(*id).ok()?.owners)));
        let (role, owners) = roles.find(|(_, owners)| owners.len() > 1)?;
        Some(format!(
            "{} ran on {} at once",
            self.binding.role_name(role),
            self.binding.plan.names.of_nodes(owners)
        ))
    }

    /// Returns the reports of members that have removed the speaker, and that it has removed.
    fn other_sides(&self) -> impl Iterator<Item = &Look> {
        let sees = |one: &Look, other: &Look| {
            one.view()
                .any(|it| it.name.eq_ignore_ascii_case(&other.host))
        };
        self.polls
            .members()
            .map(|(_, look)| look)
            .filter(move |it| {
                self.polls
                    .cluster()
                    .is_some_and(|own| !sees(own, it) && !sees(it, own))
            })
    }

    fn look(&self) -> Observed<&Look> {
        self.sight()?
            .ok_or_else(|| Mismatch::False("no node that answers has quorum".to_owned()))
    }

    /// A network whose adapters are all up is up; otherwise polls cannot tell.
    fn network_is_up(&self, networks: &Selector) -> Truth {
        let mut adapters = self.adapters(self.binding.plan.all(), networks).peekable();
        let is_up = adapters.peek().is_some() && adapters.all(|it| it.state == AdapterState::Up);
        is_up
            .then_some(())
            .ok_or_else(|| unknown("this network's state; expect that of a `nic`"))
    }

    fn replica(
        &self,
        group: &str,
        node: NodeId,
        role: Option<ReplicaRole>,
        is: Option<ReplicaState>,
    ) -> Truth {
        let names = &self.binding.plan.names;
        let group = names.group(group).map(|it| self.binding.role_name(it));
        let name = names.of_node(node);
        // The last report of a node outlives the node, until a poll has timed out.
        if self.planned.gone.contains(node) {
            return Err(Mismatch::False(format!("{name} is down")));
        }
        let look = self
            .polls
            .of(self.binding.alias(node))
            .filter(|_| self.answers(node));
        let look =
            look.ok_or_else(|| Mismatch::Unknown(format!("there is no contact with {name}")))?;
        let found = look
            .replicas
            .iter()
            .find(|it| Some(&it.name) == group.as_ref());
        let found = found.ok_or_else(|| match look.sql_failure(&name) {
            None => Mismatch::False(format!("SQL Server on {name} shows no such replica")),
            Some(why) => Mismatch::Unknown(why),
        })?;
        if is.is_some_and(|it| it != ReplicaState::Synchronized) {
            return Err(unknown("why a replica is not synchronized"));
        }
        match role.is_none_or(|it| it.to_string().eq_ignore_ascii_case(&found.by))
            && (is.is_none() || found.state == ReplicaHealth::Synchronized)
        {
            true => Ok(()),
            false => Err(Mismatch::False(format!(
                "the replica on {name} is {}, {}",
                found.by, found.state
            ))),
        }
    }
}

impl ClusterView for RealTarget<'_> {
    fn plan(&self) -> &Plan {
        &self.binding.plan
    }

    fn mark(&self) -> &Mark {
        &self.mark
    }

    fn select(&mut self, nodes: &Selector) -> Result<Vec<NodeId>, Unfit> {
        // Without contact no owner is known, which a selector must not take for there being none.
        let picked = self.binding.select(nodes, &self.owners());
        match (self.sight(), nodes.fixed_nodes(&self.binding.lab)) {
            (Err(_), None) => Err(Unfit::NobodyToAsk),
            _ => picked.map_err(Unfit::Unplanned),
        }
    }

    fn members(&self, nodes: NodeSet, membership: Membership) -> Observed<NodeSet> {
        let sides = self.sight()?.into_iter().chain(self.other_sides());
        let active: NodeSet = sides
            .flat_map(Look::view)
            .filter_map(|it| self.binding.node(&it.name))
            .collect();
        Ok(match membership {
            Membership::Active => nodes.intersection(active),
            Membership::None => nodes.difference(active),
            Membership::Outdated | Membership::Regrouping => NodeSet::EMPTY,
        })
    }

    fn node(&self, node: NodeId) -> Observed<NodeView> {
        let listed = self.sight()?.and_then(|it| {
            it.nodes
                .iter()
                .find(|it| self.binding.node(&it.name) == Some(node))
        });
        let (state, standing) = match listed.map_or(&NodeStatus::Down, |it| &it.state) {
            NodeStatus::Up => (NodeState::Up, None),
            NodeStatus::Paused => (NodeState::Paused, None),
            NodeStatus::Joining => (NodeState::Joining, None),
            NodeStatus::Isolated => (NodeState::Down, Some(NodeStanding::Isolated)),
            NodeStatus::Quarantined => (NodeState::Down, Some(NodeStanding::Quarantined)),
            _ => (NodeState::Down, None),
        };
        Ok(NodeView {
            state,
            standing: standing.unwrap_or_default(),
            version: Some(self.binding.survey.generation),
            absence: None,
        })
    }

    fn group(&self, group: GroupId) -> Observed<GroupSeen> {
        let look = self.look()?;
        let held = self
            .binding
            .group(look, group)
            .ok_or_else(|| unknown("this role"))?;
        if look.clones.contains(&held.name) {
            return Err(unknown(&format!(
                "one state of {}, which runs on several nodes",
                held.name
            )));
        }
        let running_on = |look| {
            self.binding.node(
                &self
                    .binding
                    .group(look, group)
                    .filter(|it| it.state != State::Offline)?
                    .by,
            )
        };
        let owners: NodeSet = self
            .other_sides()
            .chain([look])
            .filter_map(running_on)
            .collect();
        // A role whose owner has left is waiting for that node, or for its next owner.
        let is_orphan = held.state == State::Online
            && !look.view().any(|it| it.name.eq_ignore_ascii_case(&held.by));
        let is_orphan = is_orphan
            || (look.state_of(&held.by) == NodeStatus::Isolated
                && self.binding.was_serving(group)
                && held.state != State::Failed);
        let state = if is_orphan || held.state.is_pending() || held.state == State::Unmonitored {
            GroupState::Pending
        } else {
            held.state.of_group()
        };
        Ok(GroupSeen {
            state: (owners.len() < 2).then_some(state),
            owners,
            table_owner: self.binding.node(&held.by),
            resources: self.binding.plan.model.of_group(group).count(),
        })
    }

    fn resource(&self, resource: ResourceId) -> Observed<Option<ResourceState>> {
        let look = self.look()?;
        let plan = &self.binding.plan;
        let find = || {
            let group = plan.model.resources.get(&resource)?.group;
            let role = self.binding.roles.get(&group)?;
            let name = self.binding.resources.get(&resource)?;
            match role.kind {
                _ if plan.witness_resource == Some(resource) => look.witness.as_ref(),
                RoleKind::Volume => self.binding.group(look, group),
                _ => look
                    .resources
                    .iter()
                    .find(|it| it.name == *name && it.by == role.name),
            }
        };
        let held = find().ok_or_else(|| unknown("this resource"))?;
        Ok(Some(held.state.of_resource()))
    }

    fn votes(&self) -> Observed<Tally> {
        let Count {
            have,
            needed,
            total,
        } = self.look()?.votes;
        Ok(Tally {
            have,
            needed,
            total,
        })
    }

    fn has_event(&self, id: u32, nodes: NodeSet) -> Observed<bool> {
        if self.binding.survey.file.kind != ClusterKind::Windows {
            return Err(unknown("events"));
        }
        let is_logged = self.events.iter().any(|event| {
            event.at >= self.mark.at
                && nodes.contains(event.node)
                && u32::from(event.logged.id) == id
        });
        match nodes
            .difference(self.planned.gone)
            .iter()
            .find(|it| !self.answers(*it))
        {
            Some(node) if !is_logged => Err(Mismatch::Unknown(format!(
                "there is no contact with {}",
                self.binding.alias(node)
            ))),
            _ => Ok(is_logged),
        }
    }

    fn migration_host(&self, group: GroupId) -> Option<NodeId> {
        self.binding
            .roles
            .get(&group)
            .filter(|it| it.kind == RoleKind::Guest && self.progress.is_migrating())?;
        self.group(group)
            .ok()
            .filter(|it| it.state == Some(GroupState::Pending))?
            .table_owner
    }

    fn inspect(&mut self, claim: &Claim) -> Truth {
        self.sight()?;
        let select = |nodes| {
            self.binding
                .select(nodes, &self.owners())
                .map_err(Mismatch::False)
        };
        match claim {
            Claim::Replica {
                group,
                nodes,
                role,
                is,
                ..
            } => select(nodes)?
                .into_iter()
                .try_for_each(|it| self.replica(group, it, *role, *is)),
            Claim::Guest {
                group,
                resource,
                is: Some(GuestState::Running),
                boots: None,
            } => {
                let names = &self.binding.plan.names;
                let (role, id) = names
                    .group(group)
                    .zip(names.resource(group, resource))
                    .ok_or_else(|| unknown("this guest"))?;
                let runs = self.resource(id)? == Some(ResourceState::Online)
                    && self.group(role)?.state != Some(GroupState::Pending);
                if runs || self.migration_host(role).is_some() {
                    Ok(())
                } else {
                    Err(Mismatch::False(format!("{group}/{resource} is not online")))
                }
            }
            Claim::Nic { nics, is } => {
                let mut adapters = self
                    .adapters(select(&nics.node)?.into_iter().collect(), &nics.network)
                    .peekable();
                adapters.peek().ok_or_else(|| unknown("this adapter"))?;
                adapters
                    .find(|it| it.state != AdapterState::from(*is))
                    .map_or(Ok(()), |it| {
                        Err(Mismatch::False(format!(
                            "the adapter of {} on {} is {}",
                            it.by, it.name, it.state
                        )))
                    })
            }
            Claim::Network { networks, is } if *is == base::NetworkState::Up => {
                self.network_is_up(networks)
            }
            _ => Err(unknown("what this expectation is about")),
        }
    }
}
