//! The lab's networks: segments, their faults, and the delivery of datagrams.
//!
//! Faults are a list of rules, each tagged with the id of its fault, so that healing removes
//! exactly that fault's rules. Reachability is recomputed when the rules change, never per
//! datagram.

mod across;
mod frames;
mod impairment;
mod lines;
mod outside_hosts;
mod partitions;
mod planned;
#[cfg(test)]
mod tests;

use std::time::Duration;

use base::{NetworkId, NodeId, NodeSet, Rng};

pub use impairment::{Burst, Delivery, Impairment};
pub use lines::Load;
pub use partitions::components;

use crate::FaultId;
use lines::{Line, Lines};

/// Anything on the networks: a member of the cluster, another machine, a storage array or the
/// server of an endpoint (such as a witness share). Members come first, in the order of their
/// numbers; see [`lab_plan::Plan::adapters`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Station(pub u8);

impl From<NodeId> for Station {
    fn from(node: NodeId) -> Self {
        Self(node.number() - 1)
    }
}

impl Station {
    /// Returns the station with this number. A plan has at most 128 stations with adapters.
    #[must_use]
    pub fn at(number: usize) -> Self {
        Self(u8::try_from(number).unwrap_or(u8::MAX))
    }
}

/// A set of machines; the low 64 bits are the members as in [`NodeSet`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Stations(pub u128);

impl Stations {
    /// Every machine.
    pub const ALL: Self = Self(u128::MAX);

    /// Returns the machines in ascending order.
    pub fn iter(self) -> impl Iterator<Item = Station> {
        let mut left = self.0;
        std::iter::from_fn(move || {
            let lowest = u8::try_from(left.trailing_zeros()).ok()?;
            left &= left.checked_sub(1)?;
            Some(Station(lowest))
        })
    }

    /// Creates a set with one station.
    #[must_use]
    pub fn one(station: Station) -> Self {
        Self(1 << station.0)
    }

    /// Returns whether a station is in the set.
    #[must_use]
    pub fn contains(self, station: Station) -> bool {
        self.0 & (1 << station.0) != 0
    }

    /// Returns the union of two sets.
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    fn members(self) -> NodeSet {
        NodeSet(u64::try_from(self.0 & u128::from(u64::MAX)).unwrap_or(0))
    }
}

impl From<NodeSet> for Stations {
    fn from(nodes: NodeSet) -> Self {
        Self(u128::from(nodes.0))
    }
}

impl FromIterator<Station> for Stations {
    fn from_iter<I: IntoIterator<Item = Station>>(stations: I) -> Self {
        stations
            .into_iter()
            .fold(Self::default(), |set, it| set.union(Self::one(it)))
    }
}

/// One fault condition of the networks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The segment is down; every adapter on it loses its link.
    NetworkDown(NetworkId),
    /// An adapter has no link.
    NicDown(Station, NetworkId),
    /// A machine outside the cluster has no power, so none of its adapters has a link.
    Off(Station),
    /// A machine outside the cluster is paused. To other machines this looks the same as `Off`.
    Paused(Station),
    /// All datagrams from the senders to the receivers are dropped; links stay up.
    Cut {
        /// Senders.
        from: Stations,
        /// Receivers.
        to: Stations,
        /// The network that is cut.
        network: NetworkId,
    },
    /// Datagrams from the senders to the receivers are impaired.
    Impair {
        /// Senders.
        from: Stations,
        /// Receivers.
        to: Stations,
        /// The network that is impaired.
        network: NetworkId,
        /// The delay, loss and other damage.
        impairment: Impairment,
    },
}

impl Rule {
    /// Returns the senders, receivers and network if the rule drops all traffic between them.
    #[must_use]
    pub fn cut(&self) -> Option<(Stations, Stations, NetworkId)> {
        match *self {
            Self::Cut { from, to, network } => Some((from, to, network)),
            Self::Impair {
                from,
                to,
                network,
                impairment,
            } if impairment.loses_all() => Some((from, to, network)),
            _ => None,
        }
    }
}

/// A network segment without faults.
#[derive(Clone, Debug)]
pub struct Segment {
    /// Machines with an adapter on it.
    pub attached: Stations,
    /// The latency of a datagram.
    pub delay: Duration,
}

/// A router between segments that have the same cluster network role.
#[derive(Clone, Debug)]
pub struct Router {
    /// The segments.
    pub joins: Vec<NetworkId>,
    /// The permanent impairment of datagrams that cross it.
    pub link: Impairment,
}

/// One or more receivers that a datagram reaches after the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// The network on which they receive it.
    pub network: NetworkId,
    /// The receivers.
    pub to: NodeSet,
    /// The delay and damage.
    pub way: Delivery,
}

/// All networks of a lab.
#[derive(Clone, Debug)]
pub struct Networks {
    segments: Vec<Segment>,
    routers: Vec<Router>,
    /// The machines that are not nodes of the cluster.
    outside: Stations,
    rules: Vec<(FaultId, Rule)>,
    /// The stations that each sender reaches, indexed by network and sender.
    reach: Vec<Vec<Stations>>,
    /// Whether some rule impairs the network.
    impaired: Vec<bool>,
    /// Adapters with a link, by network.
    linked: Vec<Stations>,
    // Whether each network is in a burst of losses.
    bursts: Vec<bool>,
    // The queues of the links that have a bandwidth limit.
    lines: Lines,
    rng: Rng,
}

impl Networks {
    /// Creates networks without faults or routers; a network's id is its index in `segments`.
    #[must_use]
    pub fn new(segments: Vec<Segment>, rng: Rng) -> Self {
        Self::routed(segments, Vec::new(), rng)
    }

    /// Creates networks without faults, with routers.
    #[must_use]
    pub fn routed(segments: Vec<Segment>, routers: Vec<Router>, rng: Rng) -> Self {
        let count = segments.len();
        let mut networks = Self {
            segments,
            routers,
            outside: Stations::default(),
            rules: Vec::new(),
            reach: Vec::new(),
            impaired: vec![false; count],
            linked: Vec::new(),
            bursts: vec![false; count],
            lines: Lines::default(),
            rng,
        };
        networks.recompute_reachability();
        networks
    }

    /// Returns the number of networks.
    #[must_use]
    pub fn count(&self) -> usize {
        self.segments.len()
    }

    /// Returns the networks that a machine has an adapter on.
    pub fn of(&self, station: Station) -> impl Iterator<Item = NetworkId> + '_ {
        (0_u8..)
            .map(NetworkId)
            .zip(&self.segments)
            .filter(move |(_, segment)| segment.attached.contains(station))
            .map(|(network, _)| network)
    }

    /// Adds a rule of a fault.
    pub fn add(&mut self, fault: FaultId, rule: Rule) {
        self.add_all(fault, [rule]);
    }

    /// Adds several rules of a fault at once.
    pub fn add_all(&mut self, fault: FaultId, rules: impl IntoIterator<Item = Rule>) {
        self.rules
            .extend(rules.into_iter().map(|rule| (fault, rule)));
        self.recompute_reachability();
    }

    /// Removes all rules of a fault.
    pub fn heal(&mut self, fault: FaultId) {
        self.retain(|owner, _| owner != fault);
    }

    /// Keeps only the rules for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(FaultId, &Rule) -> bool) {
        self.rules.retain(|(fault, rule)| keep(*fault, rule));
        self.recompute_reachability();
    }

    /// Returns the rules in force.
    #[must_use]
    pub fn rules(&self) -> &[(FaultId, Rule)] {
        &self.rules
    }

    /// Returns whether a rule is in force.
    #[must_use]
    pub fn has(&self, rule: Rule) -> bool {
        self.rules.iter().any(|(_, it)| *it == rule)
    }

    /// Returns whether a machine outside the cluster is neither off nor paused.
    #[must_use]
    pub fn is_running(&self, station: Station) -> bool {
        !self.has(Rule::Off(station)) && !self.has(Rule::Paused(station))
    }

    /// Returns the stations that rules cut off from a sender on a network.
    #[must_use]
    pub fn cut_from(&self, sender: Station, network: NetworkId) -> Stations {
        let cuts = self.rules.iter().filter_map(|(_, rule)| rule.cut());
        let cuts = cuts.filter(|(from, _, on)| *on == network && from.contains(sender));
        cuts.fold(Stations::default(), |all, (_, to, _)| all.union(to))
    }

    /// Returns whether an adapter has a link.
    #[must_use]
    pub fn is_linked(&self, station: Station, network: NetworkId) -> bool {
        self.linked
            .get(usize::from(network.0))
            .is_some_and(|linked| linked.contains(station))
    }

    /// Returns whether a datagram can get from one machine to another.
    #[must_use]
    pub fn reaches(&self, network: NetworkId, from: Station, to: Station) -> bool {
        self.reached(network, from).contains(to)
    }

    /// Returns all stations that a machine's datagrams on a network can reach.
    #[must_use]
    pub fn reached(&self, network: NetworkId, from: Station) -> Stations {
        let senders = self.reach.get(usize::from(network.0));
        let reach = senders.and_then(|it| it.get(usize::from(from.0)));
        reach.copied().unwrap_or_default()
    }

    /// Returns whether two machines can exchange datagrams: on a common segment, or through a
    /// router.
    #[must_use]
    pub fn exchange(&self, one: Station, other: Station) -> bool {
        let common =
            |network| self.reaches(network, one, other) && self.reaches(network, other, one);
        let sends = |from, to| {
            self.of(from)
                .any(|network| self.is_across(network, from, to))
        };
        self.of(one).any(common) || (sends(one, other) && sends(other, one))
    }

    /// Returns whether a machine can exchange datagrams with a server's address on one network.
    #[must_use]
    pub fn exchange_at(&self, client: Station, server: Station, network: NetworkId) -> bool {
        let sends = match self.attached(network).contains(client) {
            true => self.reaches(network, client, server),
            false => self.of(client).any(|it| self.reaches(it, client, server)),
        };
        sends && self.reaches(network, server, client)
    }

    /// Returns the members that can exchange datagrams with `node` in both directions.
    #[must_use]
    pub fn peers(&self, node: NodeId) -> NodeSet {
        let me = Station::from(node);
        let hears = |other: &NodeId| self.exchange(me, Station::from(*other));
        NodeSet(u64::MAX).iter().filter(hears).collect()
    }

    /// Returns the delay of a datagram that reaches all of `to` unimpaired on its own segment. This
    /// is the fast path; on `None`, call [`Self::route`].
    #[inline]
    #[must_use]
    pub fn clear_way(&self, network: NetworkId, from: NodeId, to: NodeSet) -> Option<Duration> {
        let number = usize::from(network.0);
        let reached = self.reach.get(number)?.get(from.index())?.members();
        let direct = reached.intersection(self.linked[number].members());
        let is_clear = !to.is_empty() && to.is_subset(direct) && !self.impaired[number];
        is_clear.then(|| self.segments[number].delay)
    }

    /// Appends the deliveries of a datagram to `arrivals`.
    pub fn route(
        &mut self,
        network: NetworkId,
        (from, to): (NodeId, NodeSet),
        load: Load,
        arrivals: &mut Vec<Arrival>,
    ) {
        let number = usize::from(network.0);
        let Some(senders) = self.reach.get(number) else {
            return;
        };
        let to = to.intersection(senders[from.index()].members());
        let direct = self.linked[number].members();
        for node in to.difference(direct).iter() {
            self.route_across(network, (from, node), load, arrivals);
        }
        let to = to.intersection(direct);
        if to.is_empty() {
            return;
        }
        if self.impaired[number] {
            for node in to.iter() {
                let ways = self.ways(network, (from.into(), node.into()), load);
                let to = NodeSet::one(node);
                arrivals.extend(ways.into_iter().map(|way| Arrival { network, to, way }));
            }
        } else {
            let way = Delivery::clean(self.segments[number].delay);
            arrivals.push(Arrival { network, to, way });
        }
    }

    /// Draws the deliveries of a datagram to a machine on the sender's segment: none, one or two.
    fn ways(&mut self, network: NetworkId, ends: (Station, Station), load: Load) -> Vec<Delivery> {
        let number = usize::from(network.0);
        let impairment = self.impairment(network, ends.0, ends.1);
        let line = Line::Of(ends.0, network);
        let Some(waits) = self.lines.carry(line, load, impairment.rate) else {
            return Vec::new();
        };
        let ways = impairment.draw(&mut self.bursts[number], &mut self.rng);
        let least = self.segments[number].delay + waits;
        ways.map(|way| way.longer(least)).collect()
    }

    /// Returns the combined impairment of all rules on datagrams between two machines.
    fn impairment(&self, on: NetworkId, sender: Station, receiver: Station) -> Impairment {
        self.rules
            .iter()
            .filter_map(|(_, rule)| match rule {
                Rule::Impair {
                    from,
                    to,
                    network,
                    impairment,
                } if *network == on && from.contains(sender) && to.contains(receiver) => {
                    Some(*impairment)
                }
                _ => None,
            })
            .fold(Impairment::default(), Impairment::and)
    }

    fn recompute_reachability(&mut self) {
        let numbers: Vec<NetworkId> = (0_u8..).map(NetworkId).take(self.count()).collect();
        self.linked = numbers.iter().map(|it| self.links_of(*it)).collect();
        self.reach = numbers.iter().map(|it| self.reach_of(*it)).collect();
        for network in numbers {
            self.impaired[usize::from(network.0)] = self.rules.iter().any(
                |(_, rule)| matches!(rule, Rule::Impair { network: on, .. } if *on == network),
            );
        }
    }

    fn links_of(&self, network: NetworkId) -> Stations {
        let mut linked = self.segments[usize::from(network.0)].attached;
        for (_, rule) in &self.rules {
            match rule {
                Rule::NetworkDown(down) if *down == network => linked = Stations::default(),
                Rule::NicDown(station, on) if *on == network => {
                    linked.0 &= !Stations::one(*station).0;
                }
                Rule::Off(station) | Rule::Paused(station) => {
                    linked.0 &= !Stations::one(*station).0;
                }
                _ => {}
            }
        }
        linked
    }

    fn reach_of(&self, network: NetworkId) -> Vec<Stations> {
        let linked = self.linked[usize::from(network.0)];
        let sender = |number: u8| {
            let me = Station(number);
            if !linked.contains(me) {
                return Stations::default();
            }
            let reach = Stations(linked.0 & !Stations::one(me).0 & !self.cut_from(me, network).0);
            reach.union(self.reach_across(network, me))
        };
        (0..128).map(sender).collect()
    }
}
