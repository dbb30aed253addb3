//! The failures that can happen to a cluster, alone and in pairs.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use admin::{FaultDomainKind, InterfaceState, NetworkState, ResourceState, Snapshot};
use file::model::{Lab, NetworkRole};
use serde::Serialize;

use crate::baseline::Baseline;

/// What fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureKind {
    /// A node loses power.
    Node,
    /// The witness cannot be reached.
    Witness,
    /// All nodes of a site lose power.
    Site,
    /// A site is cut off from the others.
    Split,
    /// A network goes down.
    Network,
    /// One adapter of a node goes down.
    Adapter,
    /// An array loses power.
    Array,
    /// A node is drained.
    Drain,
    /// Two of the others.
    Pair,
}

impl FailureKind {
    /// All of them, with their words.
    pub const ALL: [(Self, &'static str); 9] = [
        (Self::Node, "node"),
        (Self::Witness, "witness"),
        (Self::Site, "site"),
        (Self::Split, "split"),
        (Self::Network, "network"),
        (Self::Adapter, "adapter"),
        (Self::Array, "array"),
        (Self::Drain, "drain"),
        (Self::Pair, "pair"),
    ];
}

impl fmt::Display for FailureKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            Self::ALL
                .iter()
                .find(|it| it.0 == *self)
                .map_or("", |it| it.1),
        )
    }
}

impl FromStr for FailureKind {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|it| it.1 == word);
        found
            .map(|it| it.0)
            .ok_or_else(|| format!("`{word}` is no kind of failure"))
    }
}

/// One thing that fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    pub(crate) kind: FailureKind,
    /// The nodes that it is about.
    pub(crate) nodes: Vec<String>,
    /// The network, site or array that it is about.
    pub(crate) object: String,
}

/// When the second part of a pair comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timing {
    /// At once, which for a drain is while it goes on.
    Together,
    /// When the cluster has got over the first.
    InSequence,
}

/// One part, or a pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) parts: Vec<Part>,
    pub(crate) timing: Timing,
}

impl Part {
    fn new(kind: FailureKind, nodes: &[String], object: &str) -> Self {
        let (nodes, object) = (nodes.to_vec(), object.to_owned());
        Self {
            kind,
            nodes,
            object,
        }
    }

    /// The one node that it is about, unless it is about a site or no node.
    pub(crate) fn node(&self) -> Option<&String> {
        self.nodes.first().filter(|_| {
            matches!(
                self.kind,
                FailureKind::Node | FailureKind::Adapter | FailureKind::Drain
            )
        })
    }

    fn words(&self, name: &dyn Fn(&str) -> String) -> String {
        let (node, object) = (
            self.node().map(|it| name(it)).unwrap_or_default(),
            name(&self.object),
        );
        match self.kind {
            FailureKind::Node => format!("node {node} fails"),
            FailureKind::Witness => "the witness fails".to_owned(),
            FailureKind::Split => format!("site {object} is cut off"),
            FailureKind::Adapter => format!("the adapter of {node} on {object} fails"),
            FailureKind::Drain => format!("node {node} is drained"),
            kind => format!("{kind} {object} fails"),
        }
    }

    /// Whether nothing is left to fail of another part once this has.
    fn covers(&self, other: &Self) -> bool {
        let is_lost = matches!(self.kind, FailureKind::Node | FailureKind::Site);
        let is_inside = other.kind != FailureKind::Drain
            && other.node().is_some_and(|it| self.nodes.contains(it));
        self == other || (is_lost && is_inside)
    }
}

impl Failure {
    pub(crate) fn kind(&self) -> FailureKind {
        match self.parts.as_slice() {
            [only] => only.kind,
            _ => FailureKind::Pair,
        }
    }

    pub(crate) fn has(&self, kinds: &[FailureKind]) -> bool {
        self.parts.iter().any(|it| kinds.contains(&it.kind))
    }

    /// For people; `name` gives what they call an object.
    pub(crate) fn words(&self, name: &dyn Fn(&str) -> String) -> String {
        let joint = match self.timing {
            Timing::InSequence => ", then ",
            Timing::Together if self.has(&[FailureKind::Drain]) => " while ",
            Timing::Together => " and ",
        };
        self.parts
            .iter()
            .map(|it| it.words(name))
            .collect::<Vec<_>>()
            .join(joint)
    }
}

/// Every failure of something that works now.
pub(crate) fn all(baseline: &Baseline, with_pairs: bool) -> Vec<Failure> {
    let parts = baseline
        .snapshot
        .as_ref()
        .map(|it| parts(it, &baseline.lab))
        .unwrap_or_default();
    let singles = parts.iter().map(|it| Failure {
        parts: vec![it.clone()],
        timing: Timing::Together,
    });
    singles
        .chain(pairs(if with_pairs { &parts } else { &[] }))
        .collect()
}

fn pairs(parts: &[Part]) -> Vec<Failure> {
    let mut pairs = Vec::new();
    for (one, first) in parts.iter().enumerate() {
        for (other, second) in parts
            .iter()
            .enumerate()
            .filter(|it| it.1.kind != FailureKind::Drain && !first.covers(it.1))
        {
            let is_new = first.kind == FailureKind::Drain || (one < other && !second.covers(first));
            let orders = is_new
                .then_some(Timing::Together)
                .into_iter()
                .chain([Timing::InSequence]);
            pairs.extend(orders.map(|timing| Failure {
                parts: vec![first.clone(), second.clone()],
                timing,
            }));
        }
    }
    pairs
}

fn parts(snapshot: &Snapshot, lab: &Lab) -> Vec<Part> {
    let members: Vec<String> = snapshot
        .nodes
        .iter()
        .filter(|it| it.state.is_member())
        .map(|it| it.name.clone())
        .collect();
    let each = |kind| members.chunks(1).map(move |it| Part::new(kind, it, ""));
    let mut parts: Vec<Part> = each(FailureKind::Node).collect();
    let witness = snapshot
        .witness()
        .filter(|it| it.state == ResourceState::Online);
    parts.extend(witness.map(|_| Part::new(FailureKind::Witness, &[], "")));
    parts.extend(of_sites(&sites(snapshot, lab, &members)));
    let networks = snapshot
        .networks
        .iter()
        .filter(|it| it.state != NetworkState::Down);
    parts.extend(
        networks
            .clone()
            .map(|it| Part::new(FailureKind::Network, &[], &it.name)),
    );
    let adapters = snapshot
        .interfaces
        .iter()
        .filter(|it| members.contains(&it.node) && it.state != InterfaceState::Failed);
    parts.extend(adapters.map(|it| {
        Part::new(
            FailureKind::Adapter,
            std::slice::from_ref(&it.node),
            &it.network,
        )
    }));
    let arrays = lab.storage.iter().filter(|it| it.pool.is_none());
    parts.extend(arrays.map(|it| Part::new(FailureKind::Array, &[], &it.name)));
    parts.extend(each(FailureKind::Drain).filter(|_| members.len() > 1));
    parts
}

fn of_sites(sites: &BTreeMap<String, Vec<String>>) -> Vec<Part> {
    // Of two sites, cutting off one is cutting off the other.
    let (losses, splits) = match sites.len() {
        0 | 1 => (0, 0),
        2 => (2, 1),
        more => (more, more),
    };
    let of = |kind, count| {
        sites
            .iter()
            .take(count)
            .map(move |(name, nodes)| Part::new(kind, nodes, name))
    };
    of(FailureKind::Site, losses)
        .chain(of(FailureKind::Split, splits))
        .collect()
}

/// The members at each site. Without sites, nodes that have no network of clients in common are
/// taken to be at different ones, which are named after those networks.
fn sites(snapshot: &Snapshot, lab: &Lab, members: &[String]) -> BTreeMap<String, Vec<String>> {
    let parent = |name: &str| {
        snapshot
            .fault_domains
            .iter()
            .find(|it| it.name == name)?
            .parent
            .clone()
    };
    let is_site = |name: &String| {
        snapshot
            .fault_domains
            .iter()
            .any(|it| it.name == *name && it.kind == FaultDomainKind::Site)
    };
    let declared = |node: &String| {
        std::iter::successors(parent(node), |it| parent(it))
            .take(3)
            .find(is_site)
    };
    let clients: Vec<&String> = lab
        .networks
        .iter()
        .filter(|it| it.role == NetworkRole::ClusterAndClient)
        .map(|it| &it.name)
        .collect();
    let is_on = |node: &String, network: &String| {
        snapshot
            .interfaces
            .iter()
            .any(|it| it.node == *node && it.network == *network)
    };
    let is_common = clients
        .iter()
        .any(|network| members.iter().all(|it| is_on(it, network)));
    let by_network = |node: &String| {
        clients
            .iter()
            .find(|it| !is_common && is_on(node, it))
            .map(|it| (*it).clone())
    };
    let mut sites = BTreeMap::<String, Vec<String>>::new();
    for node in members {
        let own = lab
            .nodes
            .iter()
            .find(|it| it.name == *node)
            .and_then(|it| it.site.clone());
        if let Some(site) = declared(node).or(own).or_else(|| by_network(node)) {
            sites.entry(site).or_default().push(node.clone());
        }
    }
    sites
}
