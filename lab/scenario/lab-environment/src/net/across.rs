//! Routing: machines without a common segment reach each other through a router that joins their
//! segments.

use base::{NetworkId, NodeId, NodeSet};

use super::lines::Line;
use super::{Arrival, Delivery, Impairment, Load, Networks, Router, Rule, Station, Stations};

impl Networks {
    /// Returns the stations (machines, arrays and servers) whose traffic with `station` crosses
    /// `network` when there are no faults.
    #[must_use]
    pub fn wired(&self, station: Station, network: NetworkId) -> Stations {
        let far = self.beyond(network).into_iter().map(|it| self.attached(it));
        let near = self.attached(network);
        let far = far.fold(Stations(0), Stations::union);
        let all = match (near.contains(station), far.contains(station)) {
            (true, _) => near.union(far),
            (false, true) => near,
            (false, false) => Stations(0),
        };
        Stations(all.0 & !Stations::one(station).0)
    }

    /// Returns whether any fault, link or router loses or damages packets at random.
    #[must_use]
    pub fn may_lose_packets(&self) -> bool {
        let impaired = self.rules().iter().filter_map(|(_, rule)| match rule {
            Rule::Impair { impairment, .. } => Some(*impairment),
            _ => None,
        });
        let mut all = impaired.chain(self.routers.iter().map(|it| it.link));
        all.any(|it| it.loss > 0 || it.corrupt > 0 || it.burst.is_some())
    }

    /// Returns the impairments that a request and its reply meet together. The server's address is
    /// on `network`, or else on the first of its networks that the client reaches.
    #[must_use]
    pub fn round_trip(
        &self,
        client: Station,
        server: Station,
        network: Option<NetworkId>,
    ) -> Impairment {
        let reached = || {
            self.of(server)
                .find(|it| self.exchange_at(client, server, *it))
        };
        let Some(far) = network.or_else(reached) else {
            return Impairment::default();
        };
        let on = |it| {
            self.impairment(it, client, server)
                .and(self.impairment(it, server, client))
        };
        if self.attached(far).contains(client) {
            return on(far);
        }
        let near = self.of(client).find(|it| self.reaches(*it, client, server));
        near.map_or(on(far), |near| {
            let router = self.router_link(near, far);
            on(near).and(on(far)).and(router).and(router)
        })
    }

    /// Returns whether `from` reaches `to` from the segment `network` through a router.
    pub(super) fn is_across(&self, network: NetworkId, from: Station, to: Station) -> bool {
        let there = self.segments[usize::from(network.0)].attached.contains(to);
        !there && self.reaches(network, from, to)
    }

    /// Returns the segments that routers join to `network`, in ascending order.
    fn beyond(&self, network: NetworkId) -> Vec<NetworkId> {
        let joins = |router: &&Router| router.joins.contains(&network);
        let joined = self.routers.iter().filter(joins).flat_map(|it| &it.joins);
        let mut beyond: Vec<NetworkId> = joined.filter(|it| **it != network).copied().collect();
        beyond.sort_unstable();
        beyond.dedup();
        beyond
    }

    /// Returns the impairment of the router between two segments.
    fn router_link(&self, one: NetworkId, other: NetworkId) -> Impairment {
        let joins = |it: &&Router| it.joins.contains(&one) && it.joins.contains(&other);
        self.routers
            .iter()
            .find(joins)
            .map(|router| router.link)
            .unwrap_or_default()
    }

    /// Returns the stations that a machine reaches from a segment through routers, excluding those
    /// on the segment itself.
    pub(super) fn reach_across(&self, network: NetworkId, me: Station) -> Stations {
        let mut reach = Stations::default();
        for far in self.beyond(network) {
            if self.router_link(network, far).loses_all() {
                continue;
            }
            let cut = self.cut_from(me, network).union(self.cut_from(me, far));
            reach.0 |= self.linked[usize::from(far.0)].0 & !cut.0;
        }
        Stations(reach.0 & !self.segments[usize::from(network.0)].attached.0)
    }

    /// Sends a datagram to one machine through a router.
    pub(super) fn route_across(
        &mut self,
        network: NetworkId,
        (from, to): (NodeId, NodeId),
        load: Load,
        arrivals: &mut Vec<Arrival>,
    ) {
        let ends = self.beyond(network).into_iter();
        let mut ends = ends.filter(|far| self.is_linked(to.into(), *far));
        let Some(far) = ends.next() else { return };
        for way in self.ways_across((network, far), (from.into(), to.into()), load) {
            arrivals.push(Arrival {
                network: far,
                to: NodeSet::one(to),
                way,
            });
        }
    }

    /// Returns the deliveries of a packet to a machine beyond a router: two if it is duplicated,
    /// none if it is lost or there is no path.
    pub fn switch_across(
        &mut self,
        (near, far): (NetworkId, NetworkId),
        (from, to): (Station, Station),
        load: Load,
    ) -> Vec<Delivery> {
        if self.is_across(near, from, to) && self.is_linked(to, far) {
            self.ways_across((near, far), (from, to), load)
        } else {
            Vec::new()
        }
    }

    fn ways_across(
        &mut self,
        (network, far): (NetworkId, NetworkId),
        (from, to): (Station, Station),
        load: Load,
    ) -> Vec<Delivery> {
        let near = self.impairment(network, from, to);
        let all = near
            .and(self.impairment(far, from, to))
            .and(self.router_link(network, far));
        let line = Line::Between(network, far);
        let Some(waits) = self.lines.carry(line, load, all.rate) else {
            return Vec::new();
        };
        let ways = all.draw(&mut self.bursts[usize::from(far.0)], &mut self.rng);
        let delay = |network: NetworkId| self.segments[usize::from(network.0)].delay;
        let least = delay(network) + delay(far) + waits;
        ways.map(|way| way.longer(least)).collect()
    }
}
