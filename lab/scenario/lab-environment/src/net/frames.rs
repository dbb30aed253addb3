//! Switches Ethernet frames between machines with virtual NICs, whether or not they are cluster
//! members.

use base::NetworkId;

use super::{Delivery, Load, Networks, Station, Stations};

impl Networks {
    /// Returns the machines with an adapter on a network, whether or not it has a link.
    #[must_use]
    pub fn attached(&self, network: NetworkId) -> Stations {
        let segment = self.segments.get(usize::from(network.0));
        segment.map_or(Stations::default(), |it| it.attached)
    }

    /// Returns the deliveries of a frame to machines on the sender's segment. A machine appears
    /// twice if the frame is duplicated.
    pub fn switch(
        &mut self,
        network: NetworkId,
        from: Station,
        to: Stations,
        load: Load,
    ) -> Vec<(Station, Delivery)> {
        let number = usize::from(network.0);
        let Some(linked) = self.linked.get(number).copied() else {
            return Vec::new();
        };
        let reached = |to: &Station| linked.contains(*to) && self.reaches(network, from, *to);
        let reached: Vec<Station> = to.iter().filter(reached).collect();
        let delay = self.segments[number].delay;
        if !self.impaired[number] {
            let clean = Delivery::clean(delay);
            return reached.into_iter().map(|to| (to, clean)).collect();
        }
        let mut arrivals = Vec::new();
        for to in reached {
            let ways = self.ways(network, (from, to), load);
            arrivals.extend(ways.into_iter().map(|way| (to, way)));
        }
        arrivals
    }
}
