//! Finds the rule that keeps a node out of the cluster.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, StartMode};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_environment::RunState;
use middle::quorum::Configuration;
use middle::settings::{NetworkRole, Settings};

use super::{Down, History, Object, Rule};

/// Returns the nodes that are not members of a cluster with quorum.
pub(super) fn down(world: &dyn Backend, observer: &Observer<'_>, history: &History) -> Vec<Down> {
    let members = observer.quorate();
    let absent = world.plan.all().difference(members);
    if absent.is_empty() {
        return Vec::new();
    }
    let running = || world.live().iter().filter_map(|it| world.snapshot(it));
    let newest = running().max_by_key(|it| (members.contains(it.node), it.tag));
    let nodes = Nodes {
        world,
        observer,
        history,
        settings: running()
            .map(|it| (it.node, Settings::read(&it.hive)))
            .collect(),
        newest: newest.map(|it| it.node),
    };
    let is_able = |it: &NodeId| nodes.own_rule(*it).is_none();
    let able: NodeSet = running().map(|it| it.node).filter(is_able).collect();
    let common = members
        .is_empty()
        .then(|| nodes.why_unformed(able))
        .flatten();
    let down = |node| Down {
        object: Object::Node(node),
        retried_at: None,
        rule: match able.contains(node) {
            true => common,
            false => nodes.own_rule(node),
        },
    };
    absent.iter().map(down).collect()
}

struct Nodes<'a> {
    world: &'a dyn Backend,
    observer: &'a Observer<'a>,
    history: &'a History,
    /// The settings of each running node, by its own database.
    settings: BTreeMap<NodeId, Settings>,
    /// The running node whose database counts.
    newest: Option<NodeId>,
}

impl Nodes<'_> {
    /// Returns the rule that would keep a node out even of a cluster with quorum.
    fn own_rule(&self, node: NodeId) -> Option<Rule> {
        let machine = self.world.machine(node)?;
        let lacks = |at: NodeId| {
            let settings = self.settings.get(&at);
            settings.is_some_and(|it| !it.nodes.contains_key(&node))
        };
        if machine.evicted || lacks(node) || self.newest.is_some_and(lacks) {
            Some(Rule::Evicted)
        } else if machine.run_state() == RunState::Stopped && self.history.stopped.contains(node) {
            Some(Rule::Stopped)
        } else if !self.observer.quorate().is_empty() && self.observer.node(node).is_kept_out() {
            let ends = self.history.quarantines.iter().filter(|it| it.0.0 == node);
            let until = ends.map(|it| *it.1).max()?;
            (self.world.now() < until).then_some(Rule::Quarantine(until))
        } else if !machine.version.fits(self.world.functional_level()) {
            Some(Rule::OtherRelease)
        } else {
            let mut peers = self.observer.quorate().iter().chain(self.newest);
            let is_apart = peers.any(|it| it != node && self.has_route(node, it) == Some(false));
            is_apart.then_some(Rule::NoNetwork)
        }
    }

    /// Returns whether two running nodes, each by its own database, try a route to each other.
    fn has_route(&self, one: NodeId, other: NodeId) -> Option<bool> {
        let networks = |from, to| {
            let settings = self.settings.get(&from)?;
            let peer = &settings.nodes.get(&to)?.interfaces;
            let own = settings.nodes.get(&from)?.interfaces.keys();
            let used = own.filter(|it| {
                let role = settings.networks.get(it).map(|it| it.role);
                role != Some(NetworkRole::None) && settings.peers_over(from, **it).contains(to)
            });
            // `None` stands for any route through a router.
            Some(Vec::from_iter(
                used.map(|it| peer.contains_key(it).then_some(*it)),
            ))
        };
        let back = networks(other, one)?;
        Some(networks(one, other)?.iter().any(|it| back.contains(it)))
    }

    /// Returns the rule by which the nodes that are `able` to be members form no cluster.
    fn why_unformed(&self, able: NodeSet) -> Option<Rule> {
        let only_join = self
            .world
            .those(|it| it.started_with == StartMode::PreventQuorum);
        let mut partners = able
            .iter()
            .flat_map(|it| self.observer.node(it).view.iter());
        if !self.can_form(able) {
            Some(Rule::NoQuorum)
        } else if !self.can_form(able.difference(only_join)) {
            Some(Rule::PreventQuorum)
        } else {
            partners
                .any(|it| self.own_rule(it) == Some(Rule::Evicted))
                .then_some(Rule::MissedEviction)
        }
    }

    /// Returns whether nodes have enough votes by the newest of their databases. The witness may
    /// refuse them if another node has a newer one, and is not enough during a change of witness.
    fn can_form(&self, nodes: NodeSet) -> bool {
        let snapshots = nodes.iter().filter_map(|it| self.world.snapshot(it));
        snapshots.max_by_key(|it| it.tag).is_some_and(|newest| {
            let mut tags = self.history.tags.iter();
            let lacks_witness = tags.any(|(node, tag)| !nodes.contains(*node) && *tag > newest.tag)
                || (nodes != self.world.plan.all()
                    && self
                        .history
                        .short_with_witness
                        .values()
                        .any(|it| *it == nodes));
            let votes = self.settings.get(&newest.node).map(Configuration::of);
            votes.is_some_and(|it| it.has_quorum(nodes, !lacks_witness))
        })
    }
}
