//! Everything that a node knows of the cluster's objects, in one answer.
//!
//! What several nodes know differently, the one that acts for an object knows best: a node of its
//! own drain, an owner of its groups. Whoever asks them all puts the answers together.

use base::{NodeId, ResourceId};
use middle::database::Value;

use crate::api::property::Property;
use crate::api::{Described, Entry, Object};
use crate::rcm::Rcm;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

/// The disk's own number, which Windows Server has among the private properties.
const SIGNATURES: [&str; 2] = ["DiskSignature", "Signature"];

impl Rcm {
    /// All objects, the cluster first; with `own`, those alone that this node acts for.
    pub(crate) fn describe(&self, turn: &Turn<'_, '_>, own: bool) -> Vec<Described> {
        let me = turn.me();
        let is_own = |entry: &Entry| match entry.object {
            Object::Node { node } => node == me,
            Object::Group { .. } | Object::Resource { .. } => entry.owner == Some(me),
            _ => false,
        };
        let mut entries = vec![self.cluster_entry(turn)];
        entries.extend(self.objects(turn));
        entries
            .into_iter()
            .filter(|entry| !own || is_own(entry))
            .map(|entry| self.described(turn, entry))
            .collect()
    }

    fn cluster_entry(&self, turn: &Turn<'_, '_>) -> Entry {
        let facts = turn.middle();
        let owner = facts.objects.core_owner();
        let name = facts.hive.text("", "ClusterName").unwrap_or_default();
        Entry {
            object: Object::Cluster,
            name: name.to_owned(),
            owner,
            state: String::new(),
        }
    }

    fn described(&self, turn: &Turn<'_, '_>, entry: Entry) -> Described {
        let object = &entry.object;
        let generation = turn.middle().settings.generation;
        let known = |property: &Property| {
            let value = self.property(turn, object, property.name).ok()?;
            Some((property.name.to_owned(), value))
        };
        let all = object.properties(generation).filter_map(known);
        let is_private = |(name, _): &(String, Value)| SIGNATURES.contains(&name.as_str());
        let (signature, common): (Vec<_>, Vec<_>) = all.partition(is_private);
        let mut private = self.private_values(turn, object);
        private.extend(signature);
        Described {
            owners: self.owners(turn, object),
            entry,
            common,
            private,
        }
    }

    fn owners(&self, turn: &Turn<'_, '_>, object: &Object) -> Vec<NodeId> {
        let all = || turn.middle().settings.nodes.keys().copied();
        match object {
            Object::Group { group } => {
                let group = self.model.groups.get(group);
                group.map_or(Vec::new(), |it| it.preferred_owners.clone())
            }
            Object::Resource { resource } => {
                let resource = self.model.resources.get(resource);
                let possible = resource.and_then(|it| it.possible_owners);
                possible.map_or_else(|| all().collect(), |it| it.iter().collect())
            }
            _ => Vec::new(),
        }
    }

    /// What of an address resource is worked out from the network that it is on.
    pub(crate) fn of_network(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
        name: &str,
    ) -> Option<Value> {
        let settings = self.model.resources.get(&resource)?;
        let (ResourceParameters::IpAddress { network, .. }
        | ResourceParameters::Ipv6Address { network, .. }) = &settings.parameters
        else {
            return None;
        };
        let network = turn.middle().settings.networks.get(network)?;
        Some(Value::Text(match name {
            "Network" => network.name.clone(),
            _ => mask(&network.subnet)?,
        }))
    }
}

/// The mask of a subnet in prefix notation.
fn mask(subnet: &str) -> Option<String> {
    let (_, length) = subnet.split_once('/')?;
    let length: u32 = length.parse().ok().filter(|length| *length <= 32)?;
    let bits = u32::MAX.checked_shl(32 - length).unwrap_or(0);
    Some(std::net::Ipv4Addr::from(bits).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mask_has_as_many_ones_as_the_prefix_is_long() {
        assert_eq!(mask("10.0.0.0/24").as_deref(), Some("255.255.255.0"));
        assert_eq!(mask("10.0.0.0/0").as_deref(), Some("0.0.0.0"));
        assert_eq!(mask("10.0.0.9/32").as_deref(), Some("255.255.255.255"));
        assert_eq!(mask("10.0.0.0/33"), None);
        assert_eq!(mask("lan"), None);
    }
}
