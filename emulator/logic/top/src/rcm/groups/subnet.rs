//! Multi-subnet groups: of the IP addresses in a network name's OR dependency, only those on this
//! node's networks come online.
//!
//! Facts: reference section 9, event 1045 ("no matching interface for an IP resource (normal across
//! subnets)"). No source confirms that an address of another subnet stays Offline and does not
//! count for the state of its group.
//!
//! The object table is the cluster's replicated record of owners and states.

use std::collections::BTreeSet;

use base::{Feature, GroupId, GroupState, NetworkId, NodeId, ResourceId};
use middle::settings::{NetworkRole, Settings};

use crate::rcm::ResourceParameters;
use crate::rcm::model::Model;
use crate::rcm::resources::entry::network_of;
use crate::rcm::turn::Turn;
use crate::restype;

/// The interfaces of this node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Networks {
    /// The networks that this node is on; empty until the settings are known.
    attached: Vec<NetworkId>,
    down: BTreeSet<NetworkId>,
}

impl Networks {
    /// Records the state of an interface. Returns whether it has just gone down.
    pub(crate) fn goes_down(&mut self, network: NetworkId, up: bool) -> bool {
        if up {
            self.down.remove(&network);
        }
        !up && self.down.insert(network)
    }

    /// Returns whether the resource is an address on a network whose interface is down here.
    pub(crate) fn interface_is_down(&self, model: &Model, id: ResourceId) -> bool {
        let down = &self.down;
        !down.is_empty() && network_of(model, id).is_some_and(|network| down.contains(&network))
    }

    /// Reads from the settings which networks this node is on.
    pub(crate) fn learn_networks(&mut self, turn: &Turn<'_, '_>) {
        self.attached = networks_of(&turn.middle().settings, turn.me());
    }

    /// Returns whether the resource is an address in an OR list, on a network that this node is not
    /// on.
    pub(crate) fn is_elsewhere(&self, model: &Model, id: ResourceId) -> bool {
        is_elsewhere(model, id, |network| {
            self.attached.is_empty() || self.attached.contains(&network)
        })
    }
}

/// Returns whether the resource is an address on a network that clients may not use (2008 and
/// later; reference section 13).
pub(crate) fn is_not_for_clients(turn: &Turn<'_, '_>, id: ResourceId) -> bool {
    let settings = &turn.middle().settings;
    let network = network_of(turn.model, id).and_then(|it| settings.networks.get(&it));
    settings.generation.has(Feature::ClientNetworksOnly)
        && network.is_some_and(|it| it.role != NetworkRole::ClusterAndClient)
}

/// Returns the IP addresses that a network name depends on, if the name has an OR dependency and
/// publishes only its online addresses in DNS. Empty for other names.
pub(crate) fn alternatives(model: &Model, name: ResourceId) -> Vec<String> {
    let resources = &model.resources;
    let name = resources
        .get(&name)
        .filter(|it| !it.parameters.publishes_all());
    let name = name.filter(|it| it.dependencies.0.iter().any(|item| item.len() > 1));
    let providers = name.into_iter().flat_map(|it| it.dependencies.providers());
    providers
        .filter_map(|id| restype::address(&resources.get(&id)?.parameters))
        .collect()
}

/// Returns a group's state according to the object table, ignoring the addresses of subnets that
/// its owner is not on.
pub(crate) fn shown_state(turn: &Turn<'_, '_>, group: GroupId) -> GroupState {
    let facts = turn.middle();
    let owner = facts.objects.groups.get(&group).map(|row| row.owner);
    let networks = owner.map(|owner| networks_of(&facts.settings, owner));
    let networks = networks.unwrap_or_default();
    let is_on = |network| networks.is_empty() || networks.contains(&network);
    let of_group = turn.model.of_group(group).map(|(resource, _)| resource);
    let here = of_group.filter(|it| !is_elsewhere(turn.model, *it, is_on));
    GroupState::derive(here.map(|id| turn.reported_state(id)))
}

fn networks_of(settings: &Settings, node: NodeId) -> Vec<NetworkId> {
    let known = settings.nodes.get(&node).into_iter();
    known.flat_map(|it| it.interfaces.keys().copied()).collect()
}

/// Returns whether the resource is an address in an OR list, on a network for which `is_on` is
/// false.
#[must_use]
pub fn is_elsewhere(model: &Model, id: ResourceId, is_on: impl Fn(NetworkId) -> bool) -> bool {
    let Some(settings) = model.resources.get(&id) else {
        return false;
    };
    let ResourceParameters::IpAddress { network, .. } = &settings.parameters else {
        return false;
    };
    let is_alternative = || {
        let of_group = model.of_group(settings.group);
        let mut items = of_group.flat_map(|(_, it)| &it.dependencies.0);
        items.any(|item| item.len() > 1 && item.contains(&id))
    };
    !is_on(*network) && is_alternative()
}
