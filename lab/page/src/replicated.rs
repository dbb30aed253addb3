//! The copies of replicated disks, as the picture draws them.

use std::collections::BTreeMap;

use base::{DiskId, NodeSet};
use lab_backend::Backend;
use lab_file::model::Replication;
use lab_plan::Plan;
use serde::Serialize;

/// One copy of a replicated disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct CopyScene {
    /// Its site, or else its nodes.
    place: String,
    /// `source`, or the state of the destination.
    state: String,
}

/// Returns the copies of each replicated disk. They keep their order when the direction turns.
pub(crate) fn copies(world: &dyn Backend) -> BTreeMap<String, [CopyScene; 2]> {
    let plan = &world.plan;
    let copies = |(id, first): (&DiskId, &Replication<NodeSet>)| {
        let disk = world.outside.products().replicated_disk(*id)?;
        let copy = |(nodes, other)| CopyScene {
            place: place(plan, nodes, other),
            state: match nodes == disk.source() {
                true => "source".to_owned(),
                false => disk.state().to_string(),
            },
        };
        let sides = [
            (first.source, first.destination),
            (first.destination, first.source),
        ];
        Some((plan.names.of_disk(*id), sides.map(copy)))
    };
    plan.products.replicated.iter().filter_map(copies).collect()
}

/// Names a copy by its site, if that tells it from the `other` one.
fn place(plan: &Plan, nodes: NodeSet, other: NodeSet) -> String {
    let site_of = |node| Some(plan.node_settings(node)?.site.clone()).filter(|it| !it.is_empty());
    let site = nodes.first().and_then(site_of).filter(|site| {
        let is_there = |node| site_of(node).as_ref() == Some(site);
        nodes.iter().all(is_there) && !other.iter().any(is_there)
    });
    site.unwrap_or_else(|| plan.names.of_nodes(nodes))
}
