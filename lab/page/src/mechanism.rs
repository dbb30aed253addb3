//! Records cluster activity that the timeline does not show: missed heartbeats, waits, and polls.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Notice, Timestamp};
use lab_backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_environment::{Fault, MachineFault, RunState};
use lab_plan::Plan;
use middle::settings::{Distance, Heartbeat, Settings};
use serde::Serialize;

use crate::recording::millis;

/// The maximum number of polls (health check calls) in a recording; later ones are left out.
const POLLS_MAX: usize = 50_000;

/// A silence: members whose heartbeats do not arrive, and that have not been declared down yet.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Silence {
    /// The nodes whose heartbeats are missed.
    of: Vec<String>,
    /// The nodes that miss them.
    at: Vec<String>,
    /// The start of the silence, in milliseconds. The last heartbeat came up to one `delay`
    /// earlier.
    since: f64,
    /// Milliseconds between two heartbeats.
    delay: f64,
    /// The number of heartbeats that may be missed.
    threshold: u32,
    /// The name of the cluster property that sets `threshold`.
    property: &'static str,
}

/// A tracker of the heartbeats that are being missed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Heartbeats {
    /// Nodes whose cluster service hangs: their network driver still answers heartbeats.
    hung: NodeSet,
    /// The start of each silence, by the receiving node and the silent node.
    since: BTreeMap<(NodeId, NodeId), Timestamp>,
}

impl Heartbeats {
    pub(crate) fn apply_entry(&mut self, entry: &Entry) {
        self.hung = match &entry.what {
            EntryKind::World(WorldEvent::Fault(
                _,
                Fault::Machine(node, MachineFault::ServiceHangs),
            )) => self.hung.union(NodeSet::one(*node)),
            EntryKind::World(WorldEvent::Thawed(node) | WorldEvent::ServiceStarted(node)) => {
                self.hung.iter().filter(|it| it != node).collect()
            }
            _ => self.hung,
        };
    }

    /// Returns all silences if they have changed since the last call.
    pub(crate) fn changes(&mut self, world: &dyn Backend) -> Option<Vec<Silence>> {
        let pairs = self.silent_pairs(world).into_iter();
        let since = |pair| (pair, *self.since.get(&pair).unwrap_or(&world.now()));
        let now: BTreeMap<_, _> = pairs.map(since).collect();
        (std::mem::replace(&mut self.since, now) != self.since).then(|| self.silences(world))
    }

    fn silent_pairs(&self, world: &dyn Backend) -> Vec<(NodeId, NodeId)> {
        let live = world.live();
        let networks = &world.networks;
        let is_hung = |node| self.hung.contains(node) && world.run_state(node) == RunState::Frozen;
        let hears = |me: NodeId, peer: NodeId| {
            (live.contains(peer) || is_hung(peer))
                && (networks.rules().is_empty() || networks.exchange(me.into(), peer.into()))
        };
        // Without a fault of the networks, all that live hear each other.
        let suspects = match networks.rules().is_empty() {
            true => world.plan.servers().difference(live),
            false => world.plan.servers(),
        };
        let expected = |me| {
            let snapshot = world.snapshot(me)?;
            let peers = snapshot.view?.1.intersection(snapshot.reachable);
            Some((me, peers.intersection(suspects)))
        };
        let pairs = live.iter().filter_map(expected);
        let pairs = pairs.flat_map(|(me, peers)| peers.iter().map(move |peer| (me, peer)));
        pairs
            .filter(|(me, peer)| me != peer && !hears(*me, *peer))
            .collect()
    }

    /// Returns one silence for each set of nodes that miss the same peers since the same time.
    fn silences(&self, world: &dyn Backend) -> Vec<Silence> {
        let first = self
            .since
            .keys()
            .next()
            .and_then(|(receiver, _)| world.snapshot(*receiver));
        let Some(settings) = first.map(|it| Settings::read(&it.hive)) else {
            return Vec::new();
        };
        let mut by_listener: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for ((me, peer), since) in &self.since {
            let (property, beat) = heartbeat(&settings, *me, *peer);
            let terms = (*since, property, beat.delay, beat.threshold);
            by_listener.entry((terms, *me)).or_default().push(*peer);
        }
        let mut by_peers: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for ((terms, me), peers) in by_listener {
            by_peers.entry((terms, peers)).or_default().push(me);
        }
        let names = |all: Vec<NodeId>| all.iter().map(|it| world.plan.names.of_node(*it)).collect();
        let silence = |(((since, property, delay, threshold), of), at)| Silence {
            of: names(of),
            at: names(at),
            since: millis(since),
            delay: span_millis(delay),
            threshold,
            property,
        };
        by_peers.into_iter().map(silence).collect()
    }
}

/// Returns the name of the threshold property and the heartbeat settings between two nodes.
fn heartbeat(settings: &Settings, one: NodeId, other: NodeId) -> (&'static str, Heartbeat) {
    let property = match settings.distance(one, other) {
        Distance::SameSubnet => "SameSubnetThreshold",
        Distance::CrossSubnet => "CrossSubnetThreshold",
        Distance::CrossSite => "CrossSiteThreshold",
    };
    (property, settings.heartbeat(one, other))
}

/// A wait that begins with an event.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Wait {
    /// `challenge` while a node challenges the reservation of a disk, or `lost-owner` while a group
    /// waits for its lost owner to stop. The latter is specific to this emulator; Windows has no
    /// such wait.
    kind: &'static str,
    /// The disk or the group.
    of: String,
    /// The duration in milliseconds.
    length: f64,
}

impl Wait {
    pub(crate) fn of(entry: &Entry, plan: &Plan) -> Option<Self> {
        let (kind, of, length) = match &entry.what {
            EntryKind::Notice(_, Notice::DiskChallenged { disk }) => {
                let length = plan.settings.disk_challenge_wait;
                ("challenge", plan.names.of_disk(*disk), length)
            }
            EntryKind::Notice(_, Notice::LostOwnerAwaited { group, span, .. }) => {
                ("lost-owner", plan.names.of_group(*group), *span)
            }
            _ => return None,
        };
        let length = span_millis(length);
        Some(Self { kind, of, length })
    }
}

/// The times at which a resource was polled, in whole milliseconds.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Polls {
    looks_alive: Vec<u64>,
    is_alive: Vec<u64>,
}

impl Polls {
    /// Returns the polls of a run, by `group/resource`.
    pub(crate) fn all(world: &dyn Backend) -> BTreeMap<String, Self> {
        let polls = world
            .log
            .notices(0)
            .filter_map(|(at, _, notice)| match notice {
                Notice::LooksAliveAsked { resource } => Some((at, *resource, false)),
                Notice::IsAliveAsked { resource, .. } => Some((at, *resource, true)),
                _ => None,
            });
        let mut all: BTreeMap<_, Self> = BTreeMap::new();
        for (at, resource, is_thorough) in polls.take(POLLS_MAX) {
            let own = all.entry(resource).or_default();
            let times = if is_thorough {
                &mut own.is_alive
            } else {
                &mut own.looks_alive
            };
            times.push(at.0 / 1_000_000);
        }
        let named = |(id, polls)| (world.plan.names.of_resource(id), polls);
        all.into_iter().map(named).collect()
    }
}

fn span_millis(span: Duration) -> f64 {
    span.as_secs_f64() * 1e3
}
