//! Enumerates the failures that can happen to a cluster, alone and in pairs.

use std::fmt;
use std::str::FromStr;

use admin_api::{InterfaceState, NetworkState, ResourceState, Snapshot};
use serde::Serialize;

use crate::baseline::Baseline;
use crate::subject::Subject;
use crate::zones::Zones;

/// The kind of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureKind {
    /// A node loses power.
    Node,
    /// The witness cannot be reached.
    Witness,
    /// All nodes of a site or rack lose power.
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
    /// The main resource of a role stops working on its node.
    Resource,
    /// All nodes lose power, and start again.
    ColdStart,
    /// A combination of two failures of other kinds.
    Pair,
}

impl FailureKind {
    /// All kinds, each with its name in options and JSON.
    pub const ALL: [(Self, &'static str); 11] = [
        (Self::Node, "node"),
        (Self::Witness, "witness"),
        (Self::Site, "site"),
        (Self::Split, "split"),
        (Self::Network, "network"),
        (Self::Adapter, "adapter"),
        (Self::Array, "array"),
        (Self::Drain, "drain"),
        (Self::Resource, "resource"),
        (Self::ColdStart, "cold-start"),
        (Self::Pair, "pair"),
    ];

    /// Returns a noun phrase for this kind, such as "the loss of a node".
    pub(crate) fn phrase(self) -> &'static str {
        match self {
            Self::Node => "the loss of a node",
            Self::Witness => "the loss of the witness",
            Self::Site => "the loss of a site",
            Self::Split => "a split between sites",
            Self::Network => "the loss of a network",
            Self::Adapter => "the loss of an adapter",
            Self::Array => "the loss of an array",
            Self::Drain => "a drain",
            Self::Resource => "the failure of a resource",
            Self::ColdStart => "a cold start",
            Self::Pair => "a pair of failures",
        }
    }
}

impl fmt::Display for FailureKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            Self::ALL
                .iter()
                .find(|(kind, _)| *kind == *self)
                .map_or("", |(_, word)| *word),
        )
    }
}

impl FromStr for FailureKind {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|(_, own)| *own == word);
        found
            .map(|(kind, _)| *kind)
            .ok_or_else(|| format!("`{word}` is not a kind of failure"))
    }
}

/// The failure of one component.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    pub(crate) kind: FailureKind,
    /// The affected nodes.
    pub(crate) nodes: Vec<String>,
    /// The name of the affected network, site, array or role.
    pub(crate) object: String,
    is_rack: bool,
}

/// The timing of the second failure of a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timing {
    /// At the same time as the first; for a drain, while it is in progress.
    Together,
    /// After the cluster has recovered from the first.
    InSequence,
}

/// A single failure, or a pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) parts: Vec<Part>,
    pub(crate) timing: Timing,
}

impl Part {
    fn new(kind: FailureKind, nodes: &[String], object: &str) -> Self {
        let nodes = nodes.to_vec();
        let object = object.to_owned();
        Self {
            kind,
            nodes,
            object,
            is_rack: false,
        }
    }

    /// Returns the affected node, if this is a failure of one node, of its adapter, or a drain.
    pub(crate) fn node(&self) -> Option<&String> {
        self.nodes.first().filter(|_| {
            matches!(
                self.kind,
                FailureKind::Node | FailureKind::Adapter | FailureKind::Drain
            )
        })
    }

    fn words(&self, subject: Option<&Subject>) -> String {
        let name = |it: &str| subject.map_or(it, |subject| subject.name(it)).to_owned();
        let listed = subject.and_then(Subject::listed);
        let node = self.node().map(|it| name(it)).unwrap_or_default();
        let object = name(&self.object);
        let zone = if self.is_rack { "rack" } else { "site" };
        match self.kind {
            FailureKind::Site => format!("{zone} {object} fails"),
            FailureKind::Resource => format!("the main resource of {object} fails"),
            FailureKind::ColdStart => "all nodes lose power and start again".to_owned(),
            FailureKind::Node => format!("node {node} fails"),
            FailureKind::Witness => "the witness fails".to_owned(),
            FailureKind::Split => format!("{zone} {object} is cut off"),
            FailureKind::Adapter => format!("the adapter of {node} on {object} fails"),
            FailureKind::Drain => format!("node {node} is drained"),
            // A real cluster's listing does not name its array, so do not show the name that the
            // audit has made up.
            FailureKind::Array if listed.is_some_and(|it| it.lab.is_empty()) => {
                "the array fails".to_owned()
            }
            kind => format!("{kind} {object} fails"),
        }
    }

    /// Returns whether this failure includes `other`, as the loss of a node includes the loss of
    /// its adapter.
    fn covers(&self, other: &Self) -> bool {
        let is_lost = matches!(self.kind, FailureKind::Node | FailureKind::Site);
        let is_inside = other.kind != FailureKind::Drain
            && other.node().is_some_and(|it| self.nodes.contains(it));
        self == other || (is_lost && is_inside)
    }
}

impl Failure {
    /// Returns the same failure of a changed cluster, whose sites may have more members.
    pub(crate) fn within(&self, zones: &Zones) -> Self {
        let mut failure = self.clone();
        let is_of_zone = |it: &&mut Part| matches!(it.kind, FailureKind::Site | FailureKind::Split);
        for part in failure.parts.iter_mut().filter(is_of_zone) {
            if let Some(nodes) = zones.members.get(&part.object) {
                part.nodes.clone_from(nodes);
            }
        }
        failure
    }

    pub(crate) fn kind(&self) -> FailureKind {
        match self.parts.as_slice() {
            [only] => only.kind,
            _ => FailureKind::Pair,
        }
    }

    /// Returns the node if the failure is a drain and nothing else.
    pub(crate) fn drained(&self) -> Option<&String> {
        let only = self.parts.first();
        only.filter(|_| self.kind() == FailureKind::Drain)?.node()
    }

    pub(crate) fn has(&self, kinds: &[FailureKind]) -> bool {
        self.parts.iter().any(|it| kinds.contains(&it.kind))
    }

    /// Describes the failure with the real names from `subject`, the cluster under audit, or
    /// without a subject with the names in the lab.
    pub(crate) fn words(&self, subject: Option<&Subject>) -> String {
        let joint = match self.timing {
            Timing::InSequence => ", then ",
            Timing::Together if self.has(&[FailureKind::Drain]) => " while ",
            Timing::Together => " and ",
        };
        self.parts
            .iter()
            .map(|it| it.words(subject))
            .collect::<Vec<_>>()
            .join(joint)
    }
}

/// Returns the failures of all components that currently work.
pub(crate) fn all(baseline: &Baseline, with_pairs: bool) -> Vec<Failure> {
    let Some(snapshot) = &baseline.snapshot else {
        return Vec::new();
    };
    let members = snapshot.nodes.iter().filter(|it| it.state.is_member());
    let members: Vec<String> = members.map(|it| it.name.clone()).collect();
    let parts = parts(baseline, snapshot, &members);
    // Resource failures and the cold start are not combined into pairs, which would show nothing
    // new.
    let resources = baseline
        .roles
        .values()
        .filter(|it| it.main.is_some() && members.len() > 1);
    let resources =
        resources.map(|it| Part::new(FailureKind::Resource, it.owner.as_slice(), &it.name));
    let cold_start = Part::new(FailureKind::ColdStart, &members, "");
    let singles = parts
        .iter()
        .cloned()
        .chain(resources)
        .chain([cold_start])
        .map(|it| Failure {
            parts: vec![it],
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
            .filter(|(_, second)| second.kind != FailureKind::Drain && !first.covers(second))
        {
            // Failures at the same time are listed in one order only, and a drain is never second.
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

fn parts(baseline: &Baseline, snapshot: &Snapshot, members: &[String]) -> Vec<Part> {
    let each = |kind| members.chunks(1).map(move |it| Part::new(kind, it, ""));
    let mut parts: Vec<Part> = each(FailureKind::Node).collect();
    let witness = snapshot
        .witness()
        .filter(|it| it.state == ResourceState::Online);
    parts.extend(witness.map(|_| Part::new(FailureKind::Witness, &[], "")));
    parts.extend(of_zones(&baseline.zones));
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
    parts.extend(
        baseline
            .arrays()
            .map(|it| Part::new(FailureKind::Array, &[], it)),
    );
    parts.extend(each(FailureKind::Drain).filter(|_| members.len() > 1));
    parts
}

fn of_zones(zones: &Zones) -> Vec<Part> {
    let of = |kind| {
        zones.members.iter().map(move |(name, nodes)| Part {
            is_rack: zones.are_racks,
            ..Part::new(kind, nodes, name)
        })
    };
    // With two sites, cutting off either one is the same split, so it is listed once.
    let splits = if zones.members.len() == 2 {
        1
    } else {
        usize::MAX
    };
    let last = zones.last_site.iter();
    let last = last.map(|(name, nodes)| Part::new(FailureKind::Site, nodes, name));
    of(FailureKind::Site)
        .chain(last)
        .chain(of(FailureKind::Split).take(splits))
        .collect()
}
