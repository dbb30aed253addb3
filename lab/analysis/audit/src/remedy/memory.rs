//! The remedy for hosts that lack memory, and how much they lack.

use std::collections::BTreeMap;

use super::{Effect, Remedy, Search, remedy};
use crate::baseline::Baseline;

const GIB: u64 = 1 << 30;

/// The memory of a node, in bytes.
struct Host {
    free: u64,
    /// What each of its roles takes.
    sizes: Vec<u64>,
}

impl Search<'_> {
    pub(super) fn add_memory(&self) -> Option<Remedy> {
        let hosts = self.hosts(self.baseline);
        hosts.values().find(|it| it.free < u64::MAX)?;
        let nodes = hosts.keys().map(|node| std::slice::from_ref(*node));
        let sites = self.baseline.zones.members.values().map(Vec::as_slice);
        let lacking = |lost: &[String]| shortfall_gib(&hosts, lost);
        let of_node = nodes.map(lacking).max()?;
        let of_site = sites.map(lacking).max().unwrap_or(0);
        let grown = self.baseline.grown.as_deref().map(|it| self.hosts(it));
        let of_drain = grown.iter().flat_map(|hosts| {
            hosts
                .keys()
                .map(|node| shortfall_gib(hosts, std::slice::from_ref(*node)))
        });
        let change = match (of_node, of_site) {
            (0, _) if let Some(drain) = of_drain.max().filter(|it| *it > 0) => format!(
                "A live migration needs the memory that a guest uses now. For a drain, add \
                 {drain} GiB of memory to each node, or free as much on each."
            ),
            (0, 0) => "Add memory to the nodes, or add a node.".to_owned(),
            (0, site) => format!("For the loss of a site, add {site} GiB of memory to each node."),
            (node, _) => format!(
                "For the loss of a node, add {node} GiB of memory to each node, or free as much \
                 on each."
            ),
        };
        Some(Remedy {
            effect: Effect::AmpleMemory,
            ..remedy("the other nodes lack memory", [], []).saying(change)
        })
    }

    fn hosts(&self, baseline: &Baseline) -> BTreeMap<&String, Host> {
        let lab = &baseline.lab;
        let groups = BTreeMap::from_iter(lab.cluster.groups.iter().map(|it| (&it.name, it)));
        let host = |node: &String| {
            let own = self
                .baseline
                .roles
                .values()
                .filter(|it| it.owner.as_ref() == Some(node));
            let sizes = own.filter_map(|role| {
                let resources = groups.get(&role.name)?.resources.iter();
                Some(resources.filter_map(|it| it.memory_bytes).sum::<u64>())
            });
            let sizes = Vec::from_iter(sizes);
            let all = lab.node(node).and_then(|it| it.memory_bytes);
            let free = all.map_or(u64::MAX, |all| all.saturating_sub(sizes.iter().sum()));
            Host { free, sizes }
        };
        let members = self.snapshot.nodes.iter().filter(|it| it.state.is_member());
        members.map(|node| (&node.name, host(&node.name))).collect()
    }
}

/// Returns the most GiB that any remaining host lacks for the roles of the `lost` hosts, if each
/// role, the largest first, goes to the host with the most free memory.
fn shortfall_gib(hosts: &BTreeMap<&String, Host>, lost: &[String]) -> u64 {
    let (gone, left): (Vec<_>, Vec<_>) = hosts.iter().partition(|(node, _)| lost.contains(node));
    let mut sizes = Vec::from_iter(gone.iter().flat_map(|(_, host)| &host.sizes).copied());
    let mut free = Vec::from_iter(left.iter().map(|(_, host)| i128::from(host.free)));
    sizes.sort_unstable();
    for size in sizes.into_iter().rev() {
        free.iter_mut()
            .max()
            .into_iter()
            .for_each(|most| *most -= i128::from(size));
    }
    let lacking = free
        .into_iter()
        .min()
        .and_then(|least| u64::try_from(-least).ok());
    lacking.unwrap_or(0).div_ceil(GIB)
}
