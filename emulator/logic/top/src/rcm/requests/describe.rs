//! Describes all of the cluster's objects in one reply.
//!
//! Some values are accurate only on one node: a node's drain status on that node, a group's status
//! on its owner. A client that needs them all asks every member and merges the replies.

use base::{NodeId, ResourceId};
use middle::database::Value;

use crate::api::property::Property;
use crate::api::{Described, Entry, Object};
use crate::rcm::requests::private::private_values;
use crate::rcm::requests::properties::{objects, property_value};
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

/// The names of the private properties under which Windows Server lists a disk's signature.
const SIGNATURES: [&str; 2] = ["DiskSignature", "Signature"];

/// Describes all objects, the cluster first; with `own`, only this node and its groups and
/// resources.
pub(crate) fn describe(turn: &Turn<'_, '_>, supervisor: &Supervisor, own: bool) -> Vec<Described> {
    let me = turn.me();
    let is_own = |entry: &Entry| match entry.object {
        Object::Node { node } => node == me,
        Object::Group { .. } | Object::Resource { .. } => entry.owner == Some(me),
        _ => false,
    };
    let mut entries = vec![cluster_entry(turn)];
    entries.extend(objects(turn));
    entries
        .into_iter()
        .filter(|entry| !own || is_own(entry))
        .map(|entry| described(turn, supervisor, entry))
        .collect()
}

fn cluster_entry(turn: &Turn<'_, '_>) -> Entry {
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

fn described(turn: &Turn<'_, '_>, supervisor: &Supervisor, entry: Entry) -> Described {
    let object = &entry.object;
    let generation = turn.middle().settings.generation;
    let known = |property: &Property| {
        let value = property_value(turn, supervisor, object, property.name).ok()?;
        Some((property.name.to_owned(), value))
    };
    let all = object.properties(generation).filter_map(known);
    let is_private = |(name, _): &(String, Value)| SIGNATURES.contains(&name.as_str());
    let (signature, common): (Vec<_>, Vec<_>) = all.partition(is_private);
    let mut private = private_values(turn, &supervisor.resources, object);
    private.extend(signature);
    Described {
        owners: owners(turn, object),
        entry,
        common,
        private,
    }
}

fn owners(turn: &Turn<'_, '_>, object: &Object) -> Vec<NodeId> {
    let all = || turn.middle().settings.nodes.keys().copied();
    match object {
        Object::Group { group } => {
            let group = turn.model.groups.get(group);
            group.map_or(Vec::new(), |it| it.preferred_owners.clone())
        }
        Object::Resource { resource } => {
            let resource = turn.model.resources.get(resource);
            let possible = resource.and_then(|it| it.possible_owners);
            possible.map_or_else(|| all().collect(), |it| it.iter().collect())
        }
        _ => Vec::new(),
    }
}

/// Returns the Network or SubnetMask property of an address resource, derived from its network.
pub(crate) fn of_network(turn: &Turn<'_, '_>, resource: ResourceId, name: &str) -> Option<Value> {
    let settings = turn.model.resources.get(&resource)?;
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

/// Converts a CIDR subnet, such as `10.0.0.0/24`, to its dotted mask.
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
