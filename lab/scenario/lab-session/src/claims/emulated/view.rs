//! The true state of an emulated cluster as a [`ClusterView`], on which expectations are checked.

use base::{GroupId, NodeId, NodeSet, NodeState, ResourceId, ResourceState};
use lab_backend::backend::{Backend, TouchCursor};
use lab_backend::observation::{GroupSeen, authority};
use lab_backend::serving;
use lab_backend::words::status_messages;
use lab_environment::RunState;
use lab_file::model::{Claim, Selector};
use lab_plan::Plan;
use middle::quorum::Tally;
use middle::settings::Settings;
use middle::settings::votes::Configuration;

use super::{Inspector, member};
use crate::claims::{ClusterView, Emulated, Membership, Mismatch, NodeView, Observed, Truth};
use crate::session::{Mark, Unfit};

impl ClusterView for Emulated<'_> {
    fn plan(&self) -> &Plan {
        &self.0.world().plan
    }

    fn mark(&self) -> &Mark {
        self.0.mark()
    }

    fn select(&mut self, nodes: &Selector) -> Result<Vec<NodeId>, Unfit> {
        self.0.expected_nodes(nodes)
    }

    fn members(&self, nodes: NodeSet, membership: Membership) -> Observed<NodeSet> {
        let observer = self.0.observer();
        let of = |node| match observer.node(node) {
            it if it.quorate && observer.disputed(node) == Some(NodeState::Down) => {
                Membership::Outdated
            }
            it if it.quorate => Membership::Active,
            it if it.run_state == RunState::Running
                && matches!(it.state, NodeState::Up | NodeState::Paused) =>
            {
                Membership::Regrouping
            }
            _ => Membership::None,
        };
        let configured = nodes.intersection(self.plan().all());
        Ok(configured
            .iter()
            .filter(|it| of(*it) == membership)
            .collect())
    }

    fn node(&self, node: NodeId) -> Observed<NodeView> {
        let observer = self.0.observer();
        let seen = observer.node(node);
        // A peer without quorum does not make a node down.
        let is_counted = authority(self.0.world())
            .and_then(|it| it.view)
            .is_some_and(|(_, members)| members.contains(node));
        let disputed = observer
            .disputed(node)
            .filter(|it| *it != NodeState::Down || !is_counted);
        Ok(NodeView {
            state: disputed.unwrap_or(seen.state),
            standing: seen.standing,
            version: seen.version,
            absence: absence(self.0.world(), node),
        })
    }

    fn group(&self, group: GroupId) -> Observed<GroupSeen> {
        let mut seen = self.0.observer().group(group);
        if let Some(owner) = owner_during_handover(self.0.world(), group, seen.owners) {
            seen.owners = NodeSet::one(owner);
        }
        Ok(seen)
    }

    fn resource(&self, resource: ResourceId) -> Observed<Option<ResourceState>> {
        Ok(self.0.observer().resource(resource).state())
    }

    /// Returns the count of the newest active view or, without one, of the node with most votes.
    fn votes(&self) -> Observed<Tally> {
        let world = self.0.world();
        let tallies = world
            .live()
            .iter()
            .filter_map(|it| world.snapshot(it)?.tally);
        let votes = authority(world)
            .and_then(|it| it.tally)
            .or_else(|| tallies.max_by_key(|it| (it.have, it.total)));
        votes.ok_or_else(|| Mismatch::False("no running node counts votes".to_owned()))
    }

    fn has_vote(&self, node: NodeId) -> Observed<bool> {
        let settings = Settings::read(&member(self.0.world()).map_err(Mismatch::False)?.hive);
        if !settings.nodes.contains_key(&node) {
            return Err(Mismatch::False(format!(
                "there is no node {}",
                self.plan().names.of_node(node)
            )));
        }
        let tally = Configuration::of(&settings).tally(NodeSet::one(node), false);
        Ok(tally.have > 0)
    }

    fn has_event(&self, id: u32, nodes: NodeSet) -> Observed<bool> {
        let mut notices = self.0.world().log.notices(self.0.mark().entry);
        Ok(notices
            .any(|(_, by, it)| nodes.contains(by) && it.event_id().map(u32::from) == Some(id)))
    }

    fn failovers(&self, group: GroupId) -> Observed<u32> {
        Ok(self.0.world().log.failover_count(group))
    }

    fn status(&self, resource: ResourceId) -> Observed<Vec<String>> {
        Ok(status_messages(
            self.0.world().log.entries(),
            self.plan(),
            resource,
        ))
    }

    fn inspect(&mut self, claim: &Claim) -> Truth {
        Inspector { session: self.0 }.evaluate(claim)
    }

    fn touched_since(&self, cursor: &mut TouchCursor) -> Option<&[GroupId]> {
        self.0.world().touched_since(cursor)
    }

    fn group_outage(&self, group: GroupId, owner: NodeId) -> Option<String> {
        Some(
            serving::online_members(self.0.world(), owner, group)
                .err()?
                .to_string(),
        )
    }

    fn resource_outage(&self, resource: ResourceId) -> Option<String> {
        let mut nodes = self.0.observer().resource(resource).on.into_keys();
        let outage = nodes.find_map(|it| serving::resource(self.0.world(), it, resource).err());
        outage.map(|it| it.to_string())
    }

    fn migration_host(&self, group: GroupId) -> Option<NodeId> {
        serving::migrating(self.0.world(), group)
    }

    fn hung_owners(&self, group: GroupId) -> NodeSet {
        let world = self.0.world();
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

    fn primaries(&self, group: GroupId) -> Option<NodeSet> {
        let world = self.0.world();
        let mut resources = world.plan.model.of_group(group);
        let model =
            resources.find_map(|(id, _)| world.outside.products().availability_group(id))?;
        let awake =
            |it: &NodeId| matches!(world.run_state(*it), RunState::Running | RunState::Stopped);
        Some(model.primaries().iter().filter(awake).collect())
    }
}

/// Returns one of two apparent owners whose reports are from before and after a move.
///
/// Real processes report independently. Members of one view apply the same updates, so if each
/// names itself, one report is late. A real overlap still shows once that has arrived.
fn owner_during_handover(world: &dyn Backend, group: GroupId, owners: NodeSet) -> Option<NodeId> {
    if world.info.lateness.is_zero() || owners.len() != 2 {
        return None;
    }
    let mut reports = owners
        .iter()
        .filter_map(|it| world.snapshot(it))
        .filter(|it| {
            it.groups
                .get(&group)
                .is_some_and(|row| row.owner == it.node)
        });
    let one = reports.next()?;
    let other = reports.next()?;
    let is_starting = world
        .plan
        .model
        .of_group(group)
        .any(|(id, _)| one.running.get(&id) == Some(&ResourceState::OnlinePending));
    (one.view.is_some() && one.view == other.view).then_some(if is_starting {
        one.node
    } else {
        other.node
    })
}

fn absence(world: &dyn Backend, node: NodeId) -> Option<String> {
    let booted_at = world.machine(node).and_then(|it| it.booted_at);
    Some(match world.run_state(node) {
        RunState::Running => return None,
        RunState::Off => "off".to_owned(),
        RunState::Stopped if booted_at.is_some_and(|at| world.now() <= at) => format!(
            "still booting, which takes {} (times.boot)",
            lab_file::span_text(world.plan.times.boot)
        ),
        RunState::Stopped => "without its cluster service".to_owned(),
        RunState::Frozen => "frozen".to_owned(),
    })
}
