//! Tells where an affinity rule that labs lack can change the outcome of a failure.
//!
//! Such a rule keeps a role offline only if no place is left for it. As long as one is, the rule
//! just chooses among nodes, and the outcome of the lab stands.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{FaultDomainKind, NodeState};

use super::Model;
use crate::snapshot::affinity::{AffinityRule, Demand};

/// The running roles of a cluster when some nodes take none.
struct Placement<'a> {
    model: &'a Model,
    lost: &'a [String],
    /// The roles by their real names.
    roles: BTreeMap<&'a str, Running<'a>>,
    resources: BTreeMap<&'a str, Vec<&'a ResourceInfo>>,
    /// The kind of fault domain that rules keep roles apart in.
    domain: FaultDomainKind,
}

struct Running<'a> {
    group: &'a GroupInfo,
    owner: &'a String,
}

/// A running role that another must keep apart from.
struct Rival<'a> {
    /// How far apart.
    demand: Demand,
    owner: &'a String,
}

impl Model {
    /// Returns the names of the rules that the lab lacks, and that may keep a role offline when
    /// the `lost` nodes take no roles.
    #[must_use]
    pub fn tight_rules(&self, lost: &[String]) -> Vec<&str> {
        let lacking = Vec::from_iter(self.rules.iter().filter(|it| it.is_lacking));
        if lacking.is_empty() {
            return Vec::new();
        }
        let domains = self.snapshot.fault_domains.iter();
        let sites = domains.filter(|it| it.kind == FaultDomainKind::Site);
        let owned = self.running().filter_map(|group| {
            Some(Running {
                group,
                owner: group.owner.as_ref()?,
            })
        });
        let placement = Placement {
            model: self,
            lost,
            roles: owned
                .map(|it| (self.real_name(&it.group.name), it))
                .collect(),
            resources: self.resources_by_group(),
            domain: match sites.count() {
                0 | 1 => FaultDomainKind::Rack,
                _ => FaultDomainKind::Site,
            },
        };
        let is_tight = |it: &&AffinityRule| !it.groups.iter().all(|it| placement.has_place(it));
        let tight = lacking.into_iter().filter(is_tight);
        tight.map(|it| it.name.as_str()).collect()
    }
}

impl Placement<'_> {
    /// Returns whether a role stays where it is, or finds a node that its rules allow, wherever
    /// the other roles of the lost nodes go.
    fn has_place(&self, role: &str) -> bool {
        let Some(Running { group, .. }) = self
            .roles
            .get(role)
            .filter(|it| self.lost.contains(it.owner))
        else {
            return true;
        };
        let rivals = self.rivals(role);
        let own = self.resources.get(group.name.as_str());
        let own = own.map_or(&[][..], Vec::as_slice);
        let is_allowed = |node: &&String| {
            let mut staying = rivals.iter().filter(|it| !self.lost.contains(it.owner));
            !self.lost.contains(node)
                && own.iter().all(|it| it.allows(node))
                && self.model.has_addresses(own, node)
                && staying.all(|it| self.place(it.demand, it.owner) != self.place(it.demand, node))
        };
        let up = self.model.members().filter(|it| it.state == NodeState::Up);
        let nodes = Vec::from_iter(up.map(|it| &it.name).filter(is_allowed));
        let moving = Vec::from_iter(rivals.iter().filter(|it| self.lost.contains(it.owner)));
        let outnumbers = |rival: &&Rival<'_>| {
            let places = nodes.iter().map(|it| self.place(rival.demand, it));
            BTreeSet::from_iter(places).len() > moving.len()
        };
        rivals.is_empty()
            || (!nodes.is_empty()
                && moving.iter().all(outnumbers)
                && self.has_memory(group, &nodes))
    }

    fn rivals(&self, role: &str) -> Vec<Rival<'_>> {
        let mut rivals = Vec::new();
        for rule in &self.model.rules {
            if let Some(demand @ (Demand::DifferentNode | Demand::DifferentSite)) = rule.demand
                && rule.groups.iter().any(|it| it == role)
            {
                let others = rule.groups.iter().filter(|it| *it != role);
                let others = others.filter_map(|it| self.roles.get(it.as_str()));
                rivals.extend(others.map(|it| Rival {
                    demand,
                    owner: it.owner,
                }));
            }
        }
        rivals
    }

    /// Returns the node or fault domain that a rule sees a node as. Nodes outside any domain count
    /// as one.
    fn place<'n>(&'n self, demand: Demand, node: &'n String) -> Option<&'n String> {
        match demand {
            Demand::DifferentSite => self.model.snapshot.domain_of(node, self.domain),
            _ => Some(node),
        }
    }

    /// Returns whether these nodes have room for a role even if all guests of the lost nodes come.
    fn has_memory(&self, group: &GroupInfo, nodes: &[&String]) -> bool {
        let sizes = &self.model.memory;
        let size = |group: &GroupInfo| -> u64 {
            let own = self
                .resources
                .get(group.name.as_str())
                .into_iter()
                .flatten();
            own.filter_map(|it| sizes.get(&format!("{}/{}", it.group, it.name)))
                .sum()
        };
        let used = |node: &String| -> u64 {
            let own = self.roles.values().filter(|it| it.owner == node);
            own.map(|it| size(it.group)).sum()
        };
        let free = |node: &&String| {
            sizes
                .get(*node)
                .map_or(0, |it| it.saturating_sub(used(node)))
        };
        let needed = size(group);
        needed == 0
            || (nodes.iter().map(free).any(|it| it >= needed)
                && nodes.iter().map(free).sum::<u64>() >= self.lost.iter().map(used).sum())
    }
}
