//! Fault domains: the tree of sites, racks, chassis and nodes (2016 and later).
//!
//! Source: the cmdlet reference on New-, Set- and Remove-ClusterFaultDomain. The layout below the
//! key `FaultDomains` and the limits are ours. The lower tiers only read each node's site, from the
//! node's value `FaultDomain`. If that value was set directly, it overrides the tree.

use std::collections::BTreeMap;

use base::NodeId;
use middle::database::{Hive, HiveChange, Value};
use middle::settings::{NodeSettings, Settings};

use super::code;

const KEY: &str = "FaultDomains";
const LAST_NUMBER: &str = "LastNumber";
const SITE: &str = "FaultDomain";
const PREFERRED_SITE: &str = "PreferredSite";
/// Nodes are numbered by their node ID; other fault domains get numbers above this one.
const FIRST_NUMBER: u32 = 1_000;
/// The maximum number of fault domains. Each is stored as five values, and the whole tree must fit
/// into one global update.
const DOMAINS_MAX: usize = 512;
/// Longest name, description or location, in bytes.
const TEXT_MAX: usize = 255;

/// The levels of the tree, the outermost first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultDomainKind {
    /// A site.
    Site,
    /// A rack.
    Rack,
    /// A chassis.
    Chassis,
    /// A node of the cluster.
    Node,
}

/// One fault domain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultDomain {
    /// Its name, unique without regard to case.
    pub name: String,
    /// Its level.
    pub kind: FaultDomainKind,
    /// The name of its parent; empty at the top level.
    pub parent: String,
    /// Free text.
    pub description: String,
    /// Free text.
    pub location: String,
}

/// A change of the tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultDomainChange {
    /// Adds a site, rack or chassis.
    Create(FaultDomain),
    /// Sets the fields that are `Some`.
    Set {
        name: String,
        new_name: Option<String>,
        parent: Option<String>,
        description: Option<String>,
        location: Option<String>,
    },
    /// Removes an empty site, rack or chassis.
    Delete(String),
    /// Replaces the tree; nodes that are not listed go to the top.
    Replace(Vec<FaultDomain>),
}

/// Why a change is refused: the Win32 error number and the reason.
pub type Invalid = (u32, String);

/// All fault domains of a cluster.
#[derive(Clone, Debug)]
pub struct FaultDomains {
    /// The fault domains by number. A number survives a rename and is never reused.
    pub domains: BTreeMap<u32, FaultDomain>,
    last_number: u32,
    preferred_site: String,
}

impl FaultDomainKind {
    const ALL: [Self; 4] = [Self::Site, Self::Rack, Self::Chassis, Self::Node];

    /// Returns the level's name in messages and in the cluster database.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Site => "site",
            Self::Rack => "rack",
            Self::Chassis => "chassis",
            Self::Node => "node",
        }
    }
}

impl FaultDomain {
    /// Creates a fault domain without description and location.
    #[must_use]
    pub fn new(kind: FaultDomainKind, name: &str, parent: &str) -> Self {
        Self {
            name: name.to_owned(),
            kind,
            parent: parent.to_owned(),
            description: String::new(),
            location: String::new(),
        }
    }

    fn read(hive: &Hive, number: u32) -> Option<Self> {
        let key = key(number);
        let text = |name| hive.text(&key, name).unwrap_or_default();
        let mut kinds = FaultDomainKind::ALL.into_iter();
        let kind = kinds.find(|it| it.label() == text("Type"))?;
        Some(Self {
            description: text("Description").to_owned(),
            location: text("Location").to_owned(),
            ..Self::new(kind, text("Name"), text("Parent"))
        })
    }

    fn values(&self) -> [(&'static str, &str); 5] {
        [
            ("Name", &self.name),
            ("Type", self.kind.label()),
            ("Parent", &self.parent),
            ("Description", &self.description),
            ("Location", &self.location),
        ]
    }
}

impl FaultDomains {
    /// Reads the stored tree, and adds the cluster's current nodes.
    #[must_use]
    pub fn read(hive: &Hive) -> Self {
        let numbers = hive.subkeys(KEY).filter_map(|it| it.parse().ok());
        let others = numbers.filter(|it| *it > FIRST_NUMBER);
        let mut tree = Self {
            domains: others
                .filter_map(|it| Some((it, FaultDomain::read(hive, it)?)))
                .collect(),
            last_number: hive.dword(KEY, LAST_NUMBER).unwrap_or(FIRST_NUMBER),
            preferred_site: hive.text("", PREFERRED_SITE).unwrap_or_default().into(),
        };
        for (node, settings) in Settings::read(hive).nodes {
            tree.read_node(hive, node, &settings);
        }
        tree
    }

    fn read_node(&mut self, hive: &Hive, node: NodeId, settings: &NodeSettings) {
        let number = node.number().into();
        let site = &settings.site;
        let at_top = || FaultDomain::new(FaultDomainKind::Node, &settings.name, "");
        let mut domain = FaultDomain::read(hive, number).unwrap_or_else(at_top);
        if self.site_of(&domain) != site {
            domain.parent.clone_from(site);
            if !site.is_empty() && self.find(site).is_none() {
                self.insert(FaultDomain::new(FaultDomainKind::Site, site, ""));
            }
        }
        self.domains.insert(number, domain);
    }

    /// Stores the tree, and with it the site of each node and the name of the preferred site.
    pub fn write(&self, hive: &mut Hive) {
        hive.apply(&HiveChange::DeleteKey { key: KEY.into() });
        hive.set(KEY, LAST_NUMBER, Value::Dword(self.last_number));
        for (number, domain) in &self.domains {
            for (name, text) in domain.values() {
                hive.set(&key(*number), name, Value::Text(text.to_owned()));
            }
            if let Some(node) = u8::try_from(*number).ok().and_then(NodeId::new) {
                let site = Value::Text(self.site_of(domain).to_owned());
                hive.set(&NodeSettings::key(node), SITE, site);
            }
        }
        if !self.preferred_site.is_empty() {
            hive.set("", PREFERRED_SITE, Value::Text(self.preferred_site.clone()));
        }
    }

    /// Removes an evicted node from the stored tree.
    pub(crate) fn forget_node(hive: &mut Hive, node: NodeId) {
        let key = key(node.number().into());
        hive.apply(&HiveChange::DeleteKey { key });
    }

    /// Returns the tree after a change.
    ///
    /// # Errors
    /// The change names a fault domain that does not exist, or the result is not a valid tree.
    pub fn changed(&self, change: &FaultDomainChange) -> Result<Self, Invalid> {
        let mut tree = self.clone();
        match change.clone() {
            FaultDomainChange::Create(domain) => tree.create(domain)?,
            FaultDomainChange::Delete(name) => tree.delete(&name)?,
            FaultDomainChange::Replace(domains) => tree.replace(domains)?,
            FaultDomainChange::Set {
                name,
                new_name,
                parent,
                description,
                location,
            } => {
                let domain = tree.named(&name)?;
                let set = |field: &mut String, new: Option<String>| {
                    new.into_iter().for_each(|new| *field = new);
                };
                set(&mut domain.parent, parent);
                set(&mut domain.description, description);
                set(&mut domain.location, location);
                new_name.map_or(Ok(()), |new| tree.rename(&name, &new))?;
            }
        }
        tree.domains.values().try_for_each(|it| tree.validate(it))?;
        tree.spell_parents();
        Ok(tree)
    }

    /// Returns the fault domain of this name, with its number.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<(u32, &FaultDomain)> {
        let mut all = self.domains.iter().map(|(number, it)| (*number, it));
        all.find(|(_, it)| same(&it.name, name))
    }

    fn named(&mut self, name: &str) -> Result<&mut FaultDomain, Invalid> {
        let found = self.domains.values_mut().find(|it| same(&it.name, name));
        found.ok_or_else(|| unknown(name))
    }

    fn site_of<'a>(&'a self, domain: &'a FaultDomain) -> &'a str {
        let parent = |it: &&FaultDomain| self.find(&it.parent).map(|(_, it)| it);
        let path = std::iter::successors(Some(domain), parent);
        let mut path = path.take(FaultDomainKind::ALL.len());
        let site = path.find(|it| it.kind == FaultDomainKind::Site);
        site.map_or("", |it| &it.name)
    }

    fn insert(&mut self, domain: FaultDomain) {
        self.last_number = self.last_number.saturating_add(1);
        self.domains.insert(self.last_number, domain);
    }

    fn create(&mut self, domain: FaultDomain) -> Result<(), Invalid> {
        if domain.kind == FaultDomainKind::Node {
            return invalid(format!("`{}` is not a node of the cluster", domain.name));
        }
        if self.domains.len() >= DOMAINS_MAX {
            return invalid(format!("a cluster has at most {DOMAINS_MAX} fault domains"));
        }
        self.insert(domain);
        Ok(())
    }

    fn rename(&mut self, old: &str, new: &str) -> Result<(), Invalid> {
        if self.find(new).is_some() && !same(old, new) {
            return Err(taken(new));
        }
        let domain = self.named(old)?;
        if domain.kind == FaultDomainKind::Node {
            return invalid(format!("`{old}` is a node, which cannot be renamed"));
        }
        new.clone_into(&mut domain.name);
        let parents = self.domains.values_mut().map(|it| &mut it.parent);
        let references = parents.chain([&mut self.preferred_site]);
        references
            .filter(|it| same(it, old))
            .for_each(|it| new.clone_into(it));
        Ok(())
    }

    fn delete(&mut self, name: &str) -> Result<(), Invalid> {
        if self.named(name)?.kind == FaultDomainKind::Node {
            return invalid(format!("`{name}` is a node; evict it instead"));
        }
        if let Some(child) = self.domains.values().find(|it| same(&it.parent, name)) {
            let child = &child.name;
            return invalid(format!("`{name}` contains `{child}`; move that out first"));
        }
        self.domains.retain(|_, it| !same(&it.name, name));
        Ok(())
    }

    /// Replaces the tree. A fault domain that keeps its name and kind keeps its number.
    fn replace(&mut self, domains: Vec<FaultDomain>) -> Result<(), Invalid> {
        let before = self.clone();
        self.domains.clear();
        for mut domain in domains {
            let known = before.find(&domain.name);
            match known.filter(|(_, it)| it.kind == domain.kind) {
                Some((number, _)) if self.domains.contains_key(&number) => {
                    return Err(taken(&domain.name));
                }
                Some((number, known)) => {
                    domain.name.clone_from(&known.name);
                    self.domains.insert(number, domain);
                }
                None => self.create(domain)?,
            }
        }
        for (number, node) in before.domains.range(..FIRST_NUMBER) {
            let at_top = || FaultDomain::new(node.kind, &node.name, "");
            self.domains.entry(*number).or_insert_with(at_top);
        }
        Ok(())
    }

    /// Rewrites each parent reference, which may be in any case, to the parent's own spelling.
    fn spell_parents(&mut self) {
        let names: Vec<String> = self.domains.values().map(|it| it.name.clone()).collect();
        for domain in self.domains.values_mut() {
            if let Some(name) = names.iter().find(|it| same(it, &domain.parent)) {
                domain.parent.clone_from(name);
            }
        }
    }

    fn validate(&self, domain: &FaultDomain) -> Result<(), Invalid> {
        let name = &domain.name;
        let parent = &domain.parent;
        if name.trim().is_empty()
            || domain
                .values()
                .iter()
                .any(|(_, text)| text.len() > TEXT_MAX)
        {
            let reason =
                format!("a fault domain has a name, and texts of at most {TEXT_MAX} bytes");
            return invalid(reason);
        }
        let alike = self.domains.values().filter(|it| same(&it.name, name));
        if alike.count() > 1 {
            return Err(taken(name));
        }
        match self.find(parent) {
            None if !parent.is_empty() => Err(unknown(parent)),
            Some((_, outer)) if outer.kind >= domain.kind => invalid(format!(
                "{} `{name}` cannot be in {} `{parent}`: the order is site, rack, chassis, node",
                domain.kind.label(),
                outer.kind.label()
            )),
            _ => Ok(()),
        }
    }
}

fn key(number: u32) -> String {
    format!("{KEY}\\{number}")
}

fn same(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other)
}

fn invalid(reason: String) -> Result<(), Invalid> {
    Err((code::INVALID_PARAMETER, reason))
}

fn unknown(name: &str) -> Invalid {
    let reason = format!("there is no fault domain `{name}`");
    (code::NOT_FOUND, reason)
}

fn taken(name: &str) -> Invalid {
    let reason = format!("there is a fault domain `{name}` already");
    (code::OBJECT_ALREADY_EXISTS, reason)
}

wire::codec!(enum FaultDomainKind { 0 = Site, 1 = Rack, 2 = Chassis, 3 = Node });
wire::codec!(struct FaultDomain { name, kind, parent, description, location });
wire::codec!(enum FaultDomainChange {
    0 = Create(domain),
    1 = Set { name, new_name, parent, description, location },
    2 = Delete(name),
    3 = Replace(domains),
});
