//! Selectors, which pick nodes, networks, groups and other named objects.

use std::fmt;

use super::{Lab, NodeKind};

/// A selector of named objects. Some variants can be resolved only while the lab runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selector {
    /// One thing by its name.
    Name(String),
    /// All things whose name matches a pattern with `*` and `?`.
    Glob(String),
    /// Everything that one of the parts picks.
    List(Vec<Self>),
    /// Everything of the kind.
    All,
    /// This many, chosen at random from the seed when the step runs.
    Any(u32),
    /// The largest minority of the running members, chosen at random from the seed.
    Minority,
    /// The smallest majority of the running members, chosen at random from the seed.
    Majority,
    /// The node that coordinates the cluster at the moment: the owner of the core group.
    Coordinator,
    /// The node that owns the group at the moment.
    OwnerOf(String),
    /// The nodes or networks of a site.
    Site(String),
    /// The `site` of a fault: the nodes of these sites, and for a loss of power also what stands on
    /// their networks.
    WholeSites(Vec<String>),
    /// The nodes of a kind; `member` picks the members of the cluster.
    Kind(String),
    /// The members that another selector does not pick at the moment.
    Not(Box<Self>),
}

impl Selector {
    /// Returns the selector of exactly these names.
    pub fn of_names<T: ToString>(names: impl IntoIterator<Item = T>) -> Self {
        Self::List(
            names
                .into_iter()
                .map(|name| Self::Name(name.to_string()))
                .collect(),
        )
    }

    /// Returns the selected nodes in file order, or `None` if they depend on the run (`owner-of`,
    /// `any`, `minority`, `majority`, ...).
    #[must_use]
    pub fn fixed_nodes(&self, lab: &Lab) -> Option<Vec<String>> {
        let mut picked = Vec::new();
        for node in &lab.nodes {
            if self.picks(&node.name, node.site.as_deref(), lab.kind_of(node))? {
                picked.push(node.name.clone());
            }
        }
        Some(picked)
    }

    /// Returns the selected networks in file order; `None` as for [`Self::fixed_nodes`].
    #[must_use]
    pub fn fixed_networks(&self, lab: &Lab) -> Option<Vec<String>> {
        let mut picked = Vec::new();
        for network in &lab.networks {
            if self.picks(&network.name, network.site.as_deref(), None)? {
                picked.push(network.name.clone());
            }
        }
        Some(picked)
    }

    /// Returns the selected groups in file order; `None` as for [`Self::fixed_nodes`].
    #[must_use]
    pub fn fixed_groups(&self, lab: &Lab) -> Option<Vec<String>> {
        let mut picked = Vec::new();
        for group in &lab.cluster.groups {
            if self.picks(&group.name, None, None)? {
                picked.push(group.name.clone());
            }
        }
        Some(picked)
    }

    /// Returns whether an object with this name, site and kind is selected in every run; `false` if
    /// that depends on the run.
    #[must_use]
    pub fn surely_picks(&self, name: &str, site: Option<&str>, kind: Option<NodeKind>) -> bool {
        match self {
            Self::List(parts) => parts.iter().any(|part| part.surely_picks(name, site, kind)),
            _ => self.picks(name, site, kind) == Some(true),
        }
    }

    /// Returns whether the selector contains this literal name, alone or in a list. Patterns do not
    /// count.
    #[must_use]
    pub fn names(&self, name: &str) -> bool {
        match self {
            Self::List(parts) => parts.iter().any(|part| part.names(name)),
            Self::Name(own) => own == name,
            _ => false,
        }
    }

    /// Returns a lower bound on the members that the selector picks at run time. `any N` counts as
    /// N; `minority`, `majority`, an owner and the coordinator each count as one; names, patterns
    /// and other fixed selectors count as zero. A list counts as its largest part.
    #[must_use]
    pub fn drawn_count(&self) -> usize {
        match self {
            Self::List(parts) => parts.iter().map(Self::drawn_count).max().unwrap_or(0),
            Self::Any(count) => usize::try_from(*count).unwrap_or(usize::MAX),
            Self::Minority
            | Self::Majority
            | Self::Coordinator
            | Self::Not(_)
            | Self::OwnerOf(_) => 1,
            Self::Name(_)
            | Self::Glob(_)
            | Self::All
            | Self::Site(_)
            | Self::WholeSites(_)
            | Self::Kind(_) => 0,
        }
    }

    /// Returns whether an object with this name, site and kind is selected; `None` if that depends
    /// on the run.
    #[must_use]
    pub fn picks(&self, name: &str, site: Option<&str>, kind: Option<NodeKind>) -> Option<bool> {
        match self {
            Self::Name(wanted) => Some(wanted == name),
            Self::Glob(pattern) => Some(glob_matches(pattern, name)),
            Self::List(parts) => {
                let mut picked = false;
                for part in parts {
                    picked |= part.picks(name, site, kind)?;
                }
                Some(picked)
            }
            Self::All => Some(true),
            Self::Site(wanted) => Some(site == Some(wanted)),
            Self::WholeSites(all) => Some(all.iter().any(|it| site == Some(it))),
            Self::Kind(wanted) => Some(kind.is_some_and(|kind| kind.label() == wanted)),
            Self::Any(_)
            | Self::Minority
            | Self::Majority
            | Self::Coordinator
            | Self::Not(_)
            | Self::OwnerOf(_) => None,
        }
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(text) | Self::Glob(text) => formatter.write_str(text),
            Self::List(parts) => {
                let words: Vec<String> = parts.iter().map(ToString::to_string).collect();
                write!(formatter, "[{}]", words.join(", "))
            }
            Self::All => formatter.write_str("all"),
            Self::Any(count) => write!(formatter, "any {count}"),
            Self::Minority => formatter.write_str("minority"),
            Self::Majority => formatter.write_str("majority"),
            Self::Coordinator => formatter.write_str("coordinator"),
            Self::OwnerOf(group) => write!(formatter, "owner-of({group})"),
            Self::Not(inner) => write!(formatter, "{{ not: {inner} }}"),
            Self::Site(site) => write!(formatter, "site({site})"),
            Self::WholeSites(all) => write!(formatter, "site({})", all.join(", ")),
            Self::Kind(kind) => write!(formatter, "kind({kind})"),
        }
    }
}

/// A network adapter of the nodes that a selector picks: `owner-of(fs1)/lan`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NicSelector {
    /// The machines.
    pub node: Selector,
    /// The networks that the adapters are on.
    pub network: Selector,
}

/// Returns whether a name matches a pattern of literal characters, `*` (any run) and `?` (any one).
/// Takes time proportional to the product of the two lengths at worst.
#[must_use]
pub(crate) fn glob_matches(pattern: &str, name: &str) -> bool {
    let pattern: Vec<char> = pattern.chars().collect();
    // `reachable[i]`: the first `i` characters of the pattern match what was read of the name.
    let mut reachable = vec![false; pattern.len() + 1];
    reachable[0] = true;
    skip_stars(&pattern, &mut reachable);
    for character in name.chars() {
        let mut next = vec![false; pattern.len() + 1];
        for (index, &wanted) in pattern.iter().enumerate() {
            if reachable[index] && wanted == '*' {
                next[index] = true;
            } else if reachable[index] && (wanted == '?' || wanted == character) {
                next[index + 1] = true;
            }
        }
        skip_stars(&pattern, &mut next);
        reachable = next;
    }
    reachable[pattern.len()]
}

fn skip_stars(pattern: &[char], reachable: &mut [bool]) {
    for (index, &wanted) in pattern.iter().enumerate() {
        if wanted == '*' && reachable[index] {
            reachable[index + 1] = true;
        }
    }
}
