//! Writes the keys of a claim.

use super::step::{key, keyword, nic, path, selector, time};
use super::{Yaml, list, raw, text};
use crate::model::{Bounds, Claim, ClusterState, LunRef, NodeChange, Selector};

pub(super) fn keys(claim: &Claim, role_key: &str) -> Yaml {
    let maybe = |nodes: &Option<Selector>| nodes.as_ref().map(selector);
    let or_none = |nodes: &Option<Selector>| maybe(nodes).unwrap_or_else(|| raw("none"));
    let disk = |lun: &LunRef| text(&lun.to_string());
    match claim {
        Claim::Cluster { is, at } => match is {
            ClusterState::OneVersion => {
                key("cluster", keyword(is.opposite())).with("is", raw(false))
            }
            _ => key("cluster", keyword(*is)),
        }
        .with("where", maybe(at)),
        Claim::Group(group) => key(role_key, selector(&group.groups))
            .with("is", group.is.and_then(keyword))
            .with("node", group.node.as_ref().map(owner))
            .with("site", group.site.as_deref().map(text))
            .with("owners", group.owners.map(bounds))
            .with("failovers", group.failovers.map(bounds)),
        Claim::Resource {
            group,
            resource,
            is,
            status_contains,
        } => key("resource", path(group, resource))
            .with("is", is.and_then(keyword))
            .with("status-contains", status_contains.as_deref().map(text)),
        Claim::Volume {
            group,
            resource,
            nodes,
            is,
        } => key("volume", path(group, resource))
            .with("node", maybe(nodes))
            .with("is", keyword(*is)),
        Claim::Replica {
            group,
            resource,
            nodes,
            role,
            is,
        } => key("replica", path(group, resource))
            .with("node", selector(nodes))
            .with("role", role.and_then(keyword))
            .with("is", is.and_then(keyword)),
        Claim::Guest {
            group,
            resource,
            is,
            boots,
        } => key("vm", path(group, resource))
            .with("is", is.and_then(keyword))
            .with("boots", boots.map(bounds)),
        Claim::Pool { array, is } => key("pool", text(array)).with("is", keyword(*is)),
        Claim::VirtualDisk { lun, is } => key("virtual-disk", disk(lun)).with("is", keyword(*is)),
        Claim::ReplicatedDisk { lun, source, is } => key("replicated-disk", disk(lun))
            .with("source", maybe(source))
            .with("is", is.and_then(keyword)),
        Claim::Network { networks, is } => {
            key("network", selector(networks)).with("is", keyword(*is))
        }
        Claim::Nic { nics, is } => key("nic", nic(nics)).with("is", keyword(*is)),
        Claim::Node { nodes, is, at } => key("node", selector(nodes))
            .with("is", keyword(*is))
            .with("where", maybe(at)),
        Claim::Vote { nodes, has_vote } => {
            key("node", selector(nodes)).with("vote", raw(u8::from(*has_vote)))
        }
        Claim::Witness(is) => key("witness", keyword(*is)),
        Claim::Votes { total, have, need } => key("votes.total", total.map(raw))
            .with("votes.have", have.map(raw))
            .with("votes.need", need.map(raw)),
        Claim::LunHolder { lun, holder } => key("lun", disk(lun)).with("holder", or_none(holder)),
        Claim::Dns { name, resolves } => key("dns", text(name))
            .with("resolves", raw("none"))
            .with("resolves", list(resolves.iter().map(ToString::to_string))),
        Claim::Neighbour {
            address,
            at,
            holder,
        } => key("neighbour", text(&address.to_string()))
            .with("where", selector(at))
            .with("holder", or_none(holder)),
        Claim::Workload {
            name,
            pause_min,
            pause_max,
        } => {
            let has_min = !pause_min.is_zero() || pause_max.is_none();
            key("workload", text(name))
                .with("pause.at-least", has_min.then(|| time(*pause_min)))
                .with("pause.at-most", pause_max.map(time))
        }
        Claim::Event { id, node } => key("event", raw(id)).with("node", maybe(node)),
        Claim::Log { text: words, node } => key("log", text(words)).with("node", maybe(node)),
        Claim::Exec {
            command,
            nodes,
            exit,
            timeout,
        } => key("exec", text(command))
            .with("node", selector(nodes))
            .with("exit", (*exit != 0).then(|| raw(exit)))
            .with("timeout", timeout.map(time)),
    }
}

fn owner(change: &NodeChange) -> Yaml {
    match change {
        NodeChange::Changed => raw("changed"),
        NodeChange::Unchanged => raw("unchanged"),
        NodeChange::Is(nodes) => selector(nodes),
    }
}

fn bounds(Bounds { at_least, at_most }: Bounds) -> Yaml {
    key("at-least", raw(at_least)).with("at-most", at_most.map(raw))
}
