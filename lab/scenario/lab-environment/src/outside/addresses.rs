//! The gratuitous ARP of an address that comes online: one broadcast both detects a duplicate and
//! updates the neighbours' ARP caches (reference section 2; Q168567).

use base::{NetworkId, NodeId, NodeSet, code};

use super::{ExposedObject, Outside};
use crate::net::{Networks, Station, Stations};

impl Outside {
    /// Returns the node that a machine's ARP cache has for an address, if any.
    #[must_use]
    pub fn neighbour(&self, station: Station, address: &str) -> Option<NodeId> {
        self.neighbours.get(&(station, address.to_owned())).copied()
    }

    /// Updates the ARP cache of every running machine on the segment that the node reaches.
    pub(super) fn announce(
        &mut self,
        node: NodeId,
        network: NetworkId,
        address: &str,
        networks: &Networks,
        awake: NodeSet,
    ) {
        let members: NodeSet = self.machines.values().filter_map(|(_, it)| *it).collect();
        let asleep = Stations::from(members.difference(awake));
        let hears =
            |it: &Station| !asleep.contains(*it) && networks.reaches(network, node.into(), *it);
        for station in networks
            .attached(network)
            .iter()
            .filter(hears)
            .chain([node.into()])
        {
            self.neighbours.insert((station, address.to_owned()), node);
        }
    }

    /// Detects a duplicate address: fails if the link is down, or a reachable machine has the
    /// address.
    pub(super) fn check_address(
        &self,
        node: NodeId,
        network: NetworkId,
        thing: &ExposedObject,
        networks: &Networks,
        awake: NodeSet,
    ) -> Result<(), u32> {
        if !networks.is_linked(node.into(), network) {
            return Err(code::NETWORK_NOT_AVAILABLE);
        }
        let others = self.served(thing).without(node).intersection(awake);
        let answers = |other: Station| networks.reaches(network, other, node.into());
        let owner = self.machines.get(thing);
        let owner = owner.filter(|(_, member)| member.is_none_or(|it| awake.contains(it)));
        let owner = owner.map(|(station, _)| *station);
        if others.iter().map(Station::from).chain(owner).any(answers) {
            return Err(code::ADDRESS_IN_USE);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use base::{ResourceId, Rng};
    use top::rcm::ResourceParameters;

    use super::*;
    use crate::net::Segment;

    /// This happens when a frozen former owner resumes, and keeps the address until it detects its
    /// removal.
    #[test]
    fn a_duplicate_keeps_an_address_from_coming_online_but_does_not_fail_one_that_is() {
        let network = NetworkId(0);
        let resource = ResourceId(0);
        let nodes = [1, 2].map(|it| NodeId::new(it).unwrap());
        let awake: NodeSet = nodes.into_iter().collect();
        let attached = awake.into();
        let delay = Duration::ZERO;
        let networks = Networks::new(vec![Segment { attached, delay }], Rng::new(1, 1));
        let address = "10.0.0.1".to_owned();
        let thing = ExposedObject::Address(network, address.clone());
        let parameters = ResourceParameters::IpAddress { network, address };
        let mut outside = Outside::default();
        outside.serve(nodes[0], resource, &parameters);
        let online = outside.check_address(nodes[1], network, &thing, &networks, awake);
        assert_eq!(online, Err(code::ADDRESS_IN_USE));
        outside.serve(nodes[1], resource, &parameters);
        assert!(outside.works(nodes[1], resource, &parameters, &networks));
    }
}
