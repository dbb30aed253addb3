//! Finds the rule that keeps a node out of the cluster.

use std::collections::BTreeMap;

use base::{NetworkId, NodeId, NodeSet, StartMode, Timestamp};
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
    let running = || world.live().iter().filter_map(|node| world.snapshot(node));
    // A member's database is the cluster's, even if a node outside has a higher tag.
    let newest = running().max_by_key(|snapshot| (members.contains(snapshot.node), snapshot.tag));
    let nodes = Nodes {
        world,
        observer,
        history,
        settings: running()
            .map(|snapshot| (snapshot.node, Settings::read(&snapshot.hive)))
            .collect(),
        newest: newest.map(|snapshot| snapshot.node),
    };
    let able: NodeSet = running()
        .map(|snapshot| snapshot.node)
        .filter(|node| nodes.own_rule(*node).is_none())
        .collect();
    // While there is a cluster, nothing excuses an able node from joining it.
    let common_rule = match members.is_empty() {
        true => nodes.why_unformed(able),
        false => None,
    };
    absent
        .iter()
        .map(|node| Down {
            object: Object::Node(node),
            retried_at: None,
            rule: match able.contains(node) {
                true => common_rule,
                false => nodes.own_rule(node),
            },
        })
        .collect()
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
        let members = self.observer.quorate();
        // A node that was down during its eviction still finds itself in its own database.
        let is_unlisted =
            self.lacks(node, node) || self.newest.is_some_and(|newest| self.lacks(newest, node));
        if machine.evicted || is_unlisted {
            Some(Rule::Evicted)
        } else if machine.run_state() == RunState::Stopped && self.history.stopped.contains(node) {
            Some(Rule::Stopped)
        } else if !members.is_empty() && self.observer.node(node).is_kept_out() {
            let end = self.quarantine_end(node)?;
            (self.world.now() < end).then_some(Rule::Quarantine(end))
        } else if !machine.version.fits(self.world.functional_level()) {
            Some(Rule::OtherRelease)
        } else {
            let mut peers = members.iter().chain(self.newest);
            let is_apart =
                peers.any(|peer| peer != node && self.has_route(node, peer) == Some(false));
            is_apart.then_some(Rule::NoNetwork)
        }
    }

    /// Returns whether `holder` runs with a database that does not list `node`.
    fn lacks(&self, holder: NodeId, node: NodeId) -> bool {
        let settings = self.settings.get(&holder);
        settings.is_some_and(|settings| !settings.nodes.contains_key(&node))
    }

    fn quarantine_end(&self, node: NodeId) -> Option<Timestamp> {
        // Each member has its own timer, and any of them may keep the node out.
        self.history
            .quarantines
            .iter()
            .filter(|((quarantined, _member), _end)| *quarantined == node)
            .map(|(_, end)| *end)
            .max()
    }

    /// Returns whether two running nodes, each by its own database, try a route to each other.
    fn has_route(&self, one: NodeId, other: NodeId) -> Option<bool> {
        let forth = self.routes(one, other)?;
        let back = self.routes(other, one)?;
        Some(forth.iter().any(|route| back.contains(route)))
    }

    /// Returns the networks over which `from` tries to reach `to`. `None` among them stands for any
    /// route through a router.
    fn routes(&self, from: NodeId, to: NodeId) -> Option<Vec<Option<NetworkId>>> {
        let settings = self.settings.get(&from)?;
        let own = &settings.nodes.get(&from)?.interfaces;
        let theirs = &settings.nodes.get(&to)?.interfaces;
        let used = own.keys().filter(|id| {
            let role = settings.networks.get(id).map(|network| network.role);
            role != Some(NetworkRole::None) && settings.peers_over(from, **id).contains(to)
        });
        Some(
            used.map(|id| theirs.contains_key(id).then_some(*id))
                .collect(),
        )
    }

    /// Returns the rule by which the nodes that are `able` to be members form no cluster.
    fn why_unformed(&self, able: NodeSet) -> Option<Rule> {
        let only_join = self
            .world
            .those(|machine| machine.started_with == StartMode::PreventQuorum);
        if !self.can_form(able) {
            Some(Rule::NoQuorum)
        } else if !self.can_form(able.difference(only_join)) {
            Some(Rule::PreventQuorum)
        } else {
            able.iter()
                .flat_map(|node| self.observer.node(node).view.iter())
                .any(|partner| self.own_rule(partner) == Some(Rule::Evicted))
                .then_some(Rule::MissedEviction)
        }
    }

    /// Returns whether nodes have enough votes by the newest of their databases.
    fn can_form(&self, nodes: NodeSet) -> bool {
        let snapshots = || nodes.iter().filter_map(|node| self.world.snapshot(node));
        let Some(newest) = snapshots().max_by_key(|snapshot| snapshot.tag) else {
            return false;
        };
        // A node that was added, but has never been a member, only joins.
        let is_newcomer = |node| {
            self.settings
                .get(&node)
                .is_some_and(|it| it.newcomers.contains(node))
        };
        if nodes.iter().all(is_newcomer) {
            return false;
        }
        // The witness may refuse them if another node has a newer database.
        let is_outdated = self
            .history
            .tags
            .iter()
            .any(|(node, tag)| !nodes.contains(*node) && *tag > newest.tag);
        let mut refused = self.history.refused.values();
        let is_refused = nodes != self.world.plan.all() && refused.any(|view| *view == nodes);
        // An update that one of them has prepared may be committed elsewhere, so its voters count.
        let votes = self.settings.get(&newest.node).map(Configuration::of);
        let mut current = snapshots().filter(|it| it.tag == newest.tag);
        votes.is_some_and(|votes| {
            current.all(|it| {
                let votes = votes.with_prepared(it.prepared_hive.as_deref());
                votes.has_quorum(nodes, !is_outdated && !is_refused)
            })
        })
    }
}
