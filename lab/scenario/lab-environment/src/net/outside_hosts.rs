//! Pings to routers and machines outside the cluster, by which a node determines whether its own
//! interface is broken (reference section 13).

use base::{NetworkId, NodeSet};

use super::{Networks, Station, Stations};

impl Networks {
    /// Marks all stations except `nodes` as outside hosts that can be pinged.
    #[must_use]
    pub fn around(mut self, nodes: NodeSet) -> Self {
        self.outside = Stations(!Stations::from(nodes).0);
        self
    }

    /// Returns whether a node's adapter has a link and there are outside hosts to ping, but none of
    /// those hosts answers.
    #[must_use]
    pub fn hears_no_outside_host(&self, station: Station, network: NetworkId) -> bool {
        let segment = self.segments.get(usize::from(network.0));
        let attached = segment.map_or(Stations(0), |it| it.attached);
        let machines = attached.iter().filter(|it| self.outside.contains(*it));
        let machines = machines.filter(|it| self.is_linked(*it, network));
        // A router is not a station (a machine that rules can name), so only a rule that covers all
        // stations blocks it.
        let has_router = self.routers.iter().any(|it| it.joins.contains(&network));
        let router = has_router.then_some(Stations(Stations::ALL.0 & !Stations::one(station).0));
        let mut hosts = machines.map(Stations::one).chain(router).peekable();
        let is_silent = |host| self.blocks(network, Stations::one(station), host);
        let pings = !self.outside.contains(station) && self.is_linked(station, network);
        pings && hosts.peek().is_some() && hosts.all(is_silent)
    }

    /// Returns whether a single rule drops all traffic between two sets of machines, in either
    /// direction.
    fn blocks(&self, on: NetworkId, one: Stations, other: Stations) -> bool {
        let covers = |all: Stations, some: Stations| all.union(some) == all;
        let cuts = self.rules.iter().filter_map(|(_, rule)| rule.cut());
        cuts.filter(|(.., network)| *network == on)
            .any(|(from, to, _)| {
                (covers(from, one) && covers(to, other)) || (covers(from, other) && covers(to, one))
            })
    }
}
