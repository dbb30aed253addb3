//! Notifies the log and the plug-ins of every member when a virtual server comes, goes or changes.
//!
//! A virtual server is a network name with its group. Every member finds out for itself where a
//! virtual server runs and which resources it has, from the cluster database and the object table
//! (the cluster's replicated record of owners and states). Plug-ins are notified through their
//! resource hosts (docs/protocol/resource-plug-in.md).
//!
//! Clauses: PLUG-3, by which a third-party product's service on each physical node learns of such
//! changes. Here a plug-in plays that service.

use std::collections::BTreeSet;

use base::{GroupId, NodeId, Notice, ResourceId, ResourceState, ServerChange};
use middle::database::{Change, Update};
use middle::object::StateChange;

use crate::rcm::VirtualServer;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

/// An online virtual server, as it was last reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Server {
    name: String,
    node: NodeId,
    /// The parameters of its group's resources.
    parts: Vec<ResourceParameters>,
}

impl Supervisor {
    /// Reviews the virtual servers of the groups whose owner or resource states an update changes.
    pub(crate) fn servers_touched(&mut self, turn: &mut Turn<'_, '_>, update: &Update) {
        let group = |change: &Change| match change {
            Change::State(
                StateChange::GroupOwner { group, .. } | StateChange::Resource { group, .. },
            ) => Some(*group),
            _ => None,
        };
        let groups = update.changes.iter().filter_map(group);
        let groups = BTreeSet::from_iter(groups.filter(|it| self.named_groups.contains(it)));
        for group in groups {
            self.review_servers_of(turn, group);
        }
    }

    /// Updates which plug-ins are open on this node, and reports every virtual server that has
    /// changed.
    pub(crate) fn review_servers(&mut self, turn: &mut Turn<'_, '_>) {
        self.resources.review_plug_ins(turn);
        let names = turn.model.resources.values();
        let names = names.filter(|it| network_name(&it.parameters).is_some());
        self.named_groups = names.map(|it| it.group).collect();
        for group in self.named_groups.clone() {
            self.review_servers_of(turn, group);
        }
    }

    fn review_servers_of(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        let of_group = turn.model.of_group(group);
        let names: Vec<ResourceId> = of_group
            .filter(|(_, settings)| network_name(&settings.parameters).is_some())
            .map(|(id, _)| id)
            .collect();
        for id in names {
            let now = server(turn, group, id);
            let change = match (self.servers.get(&id), &now) {
                (None, Some(_)) => ServerChange::Came,
                (Some(_), None) => ServerChange::Went,
                (Some(before), Some(now)) if before != now => ServerChange::Changed,
                _ => continue,
            };
            let told = now.clone().or_else(|| self.servers.get(&id).cloned());
            match now {
                Some(server) => self.servers.insert(id, server),
                None => self.servers.remove(&id),
            };
            if let Some(Server { name, node, .. }) = told {
                let server = VirtualServer {
                    name: name.clone(),
                    node: turn.middle().settings.node_name(node),
                    change,
                };
                turn.notice(Notice::VirtualServer { name, node, change });
                self.resources.notify_plug_ins(turn, &server);
            }
        }
    }
}

fn server(turn: &Turn<'_, '_>, group: GroupId, id: ResourceId) -> Option<Server> {
    let objects = &turn.middle().objects;
    let node = objects.groups.get(&group)?.owner;
    let row = objects.resources.get(&id)?;
    let name = network_name(&turn.model.resources.get(&id)?.parameters)?.clone();
    let parts = turn.model.of_group(group);
    (row.state == ResourceState::Online).then(|| Server {
        name,
        node,
        parts: parts.map(|(_, part)| part.parameters.clone()).collect(),
    })
}

fn network_name(parameters: &ResourceParameters) -> Option<&String> {
    match parameters {
        ResourceParameters::NetworkName { name, .. }
        | ResourceParameters::DistributedNetworkName { name } => Some(name),
        _ => None,
    }
}
