//! Gives each node one name, and each resource its role.
//!
//! Log rows refer to a node by its name, its number or an address. Wherever a table, a file header
//! or a row has two of these, they are linked. A node whose name is not known is called `node 2`,
//! or by its address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use crate::store::{Input, Store};
use crate::{Fact, Kind, Name, Provider};

/// The maximum gap between rows about the loss of one node, in milliseconds.
const SAME_LOSS: i64 = 1_000;
/// How many rows on each side are searched for a name that a row lacks.
const NEIGHBOURS_MAX: usize = 16;
/// The maximum number of entries of each map.
const ENTRIES_MAX: usize = 100_000;

/// The node aliases, and the roles and types of resources, that the rows have shown.
#[derive(Debug, Default)]
pub(crate) struct Names {
    /// From an address to a number or a name, and from a number to a name.
    aliases: BTreeMap<String, String>,
    /// Each node's name as it was first spelt, keyed by the name in lower case.
    nodes: BTreeMap<String, Name>,
    /// The role of each resource. `None` for a name that resources of several roles have, which is
    /// possible in a lab but not in Windows.
    roles: BTreeMap<Name, Option<Name>>,
    /// The name of each shared volume, by that of its disk resource.
    volumes: BTreeMap<Name, Name>,
    /// The resource of each group that is named by a GUID.
    hidden: BTreeMap<Name, Name>,
    pub(crate) types: BTreeMap<Name, Name>,
}

/// The forms of a reference to a node, from the least to the most readable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Address,
    Number,
    Name,
}

/// A reference to a node. The better of two is the greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Reference<'t> {
    rank: Rank,
    text: &'t str,
}

/// Returns the form of a reference to a node, and the reference without the port of an endpoint,
/// the domain of a name, or the number in `name(2)`.
fn classify(text: &str) -> Reference<'_> {
    let text = text.split(":~").next().unwrap_or(text);
    let text = text.strip_suffix(":3343").unwrap_or(text);
    let address = text.split('%').next().unwrap_or(text);
    // People who share logs may mask parts of an address, as in XX.X.1.13.
    let is_masked = text.matches('.').count() == 3 && text.split('.').all(|it| it.len() < 4);
    let (rank, text) = if is_masked || address.parse::<IpAddr>().is_ok() {
        (Rank::Address, address)
    } else if text.bytes().all(|byte| byte.is_ascii_digit()) {
        (Rank::Number, text)
    } else {
        let name = text.split(['.', '(']).next().unwrap_or(text);
        (Rank::Name, name.trim_end())
    };
    Reference { rank, text }
}

/// Returns the short name in a reference to a node; `None` for a number or an address.
pub(crate) fn node_name(text: &str) -> Option<&str> {
    let Reference { rank, text: name } = classify(references(text).first()?);
    (rank == Rank::Name).then_some(name)
}

/// Returns the references to nodes in a row's value. A membership view lists several numbers. Any
/// other value is one node, even with spaces, as in a renamed file or an anonymised log.
fn references(value: &str) -> Vec<&str> {
    let words = Vec::from_iter(value.split_whitespace());
    match words.iter().all(|word| classify(word).rank == Rank::Number) {
        true => words,
        false => vec![value],
    }
}

fn is_guid(name: &str) -> bool {
    name.len() == 36
        && name.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && name.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-')
}

fn insert<K: Ord, V>(map: &mut BTreeMap<K, V>, key: Option<K>, value: Option<V>) {
    if let (Some(key), Some(value), true) = (key, value, map.len() < ENTRIES_MAX) {
        map.entry(key).or_insert(value);
    }
}

impl Names {
    /// Records that two texts refer to the same node. The first mapping of an alias is kept.
    pub(crate) fn learn_node(&mut self, one: &str, other: &str) {
        let one = classify(one);
        let other = classify(other);
        let alias = one.min(other);
        let better = one.max(other);
        if alias.rank < better.rank && !better.text.is_empty() {
            self.node(better.text);
            let alias = alias.text.to_owned();
            let better = better.text.to_owned();
            insert(&mut self.aliases, Some(alias), Some(better));
        }
    }

    fn learn_role(&mut self, resource: Option<Name>, role: Option<Name>) {
        let hidden = role.clone().filter(|it| is_guid(it));
        insert(&mut self.hidden, hidden, resource.clone());
        insert(&mut self.roles, resource, role.map(Some));
    }

    /// Works like [`Self::learn_role`] for a source in which no resource changes its role, so that
    /// a second role means a second resource of that name.
    pub(crate) fn learn_fixed_role(&mut self, resource: Option<Name>, role: Option<Name>) {
        // The group of a shared volume has a GUID as a second name.
        let is_named = |role: &Option<Name>| role.as_ref().is_some_and(|it| !is_guid(it));
        let known = resource.as_ref().and_then(|it| self.roles.get_mut(it));
        if let Some(known) = known.filter(|it| is_named(it) && is_named(&role) && **it != role) {
            *known = None;
        }
        self.learn_role(resource, role);
    }

    pub(crate) fn learn_type(&mut self, resource: Option<Name>, kind: Option<Name>) {
        insert(&mut self.types, resource, kind);
    }

    /// Returns the name of each node whose number is known, by that number.
    pub(crate) fn numbered(&mut self) -> BTreeMap<u32, Name> {
        let numbers = Vec::from_iter(self.aliases.keys().filter_map(|it| it.parse::<u32>().ok()));
        let named = |it: u32| (it, self.node(&it.to_string()));
        numbers.into_iter().map(named).collect()
    }

    /// Returns the best name of the node that a row calls `text`.
    fn node(&mut self, text: &str) -> Name {
        let Reference { mut rank, mut text } = classify(text);
        while let Some(better) = self.aliases.get(text) {
            match classify(better) {
                better if better.rank > rank => Reference { rank, text } = better,
                _ => break,
            }
        }
        match rank {
            Rank::Address => text.into(),
            Rank::Number => format!("node {text}").into(),
            Rank::Name => {
                let known = self.nodes.entry(text.to_lowercase());
                Name::clone(known.or_insert_with(|| text.into()))
            }
        }
    }

    fn learn_from(&mut self, fact: &Fact, input: &Input) {
        let writer = writer(fact, input);
        match (fact.kind, &fact.object, writer) {
            (
                Kind::HeartbeatsMissed | Kind::RouteLost | Kind::RouteUp,
                Some(local),
                Some(writer),
            ) => {
                self.learn_node(local, writer);
            }
            (Kind::RoleMoved, Some(from), _) => {
                for node in fact.subject.iter().chain([from]) {
                    let number = node.split(['(', ')']).nth(1);
                    self.learn_node(node, number.unwrap_or(node));
                }
            }
            (Kind::VolumePaused | Kind::VolumeInaccessible, Some(disk), _) => {
                insert(&mut self.volumes, Some(disk.clone()), fact.subject.clone());
            }
            (Kind::ResourceFailed, ..) => {
                self.learn_type(fact.subject.clone(), fact.detail.clone())
            }
            _ => {}
        }
        if matches!(fact.kind, Kind::ResourceFailed | Kind::ResourceState) {
            self.learn_role(fact.subject.clone(), fact.role.clone());
        }
    }

    /// Returns a readable name for the group of a shared volume or pool, which Windows names by a
    /// GUID: that of the volume, or else of the resource.
    fn hidden_role(&self, role: &Name) -> Name {
        let resource = self.hidden.get(role).unwrap_or(role);
        self.volumes.get(resource).unwrap_or(resource).clone()
    }

    /// Links the addresses, the number and the name in one file's rows about one lost node.
    fn learn_from_loss(&mut self, rows: &[&Fact]) {
        let lost = rows.iter().filter_map(|fact| fact.subject.as_deref());
        let lost = BTreeSet::from_iter(lost.flat_map(references).map(classify));
        let count = |rank| lost.iter().filter(|it| it.rank == rank).count();
        let has_one_writer = rows.iter().all(|fact| {
            let first = &rows[0].node;
            let own = &fact.node;
            first == own
                || first
                    .iter()
                    .zip(own)
                    .all(|(a, b)| classify(a).rank != classify(b).rank)
        });
        if count(Rank::Number) <= 1 && count(Rank::Name) <= 1 && has_one_writer {
            for (one, other) in lost.iter().zip(std::iter::repeat(lost.last())) {
                self.learn_node(one.text, other.map_or(one.text, |best| best.text));
            }
        }
    }
}

fn writer<'a>(fact: &'a Fact, input: &'a Input) -> Option<&'a str> {
    let of_file = input.file.node.as_deref().or(input.number.as_deref());
    fact.node.as_deref().or(of_file.filter(|_| !input.is_mixed))
}

/// Gives a row of a resource DLL that lacks its resource's name that of the nearest row of the same
/// type, node and moment.
fn lend_resources(facts: &mut [Fact], names: &Names) {
    for index in 0..facts.len() {
        let own = &facts[index];
        let quote = own.quote.as_ref().filter(|_| own.subject.is_none());
        let Some(kind) = quote.and_then(|it| it.resource_type()) else {
            continue;
        };
        let near = (1..=NEIGHBOURS_MAX)
            .flat_map(|it| [index + it, index.wrapping_sub(it)])
            .filter_map(|it| facts.get(it));
        let lender = near
            .filter(|it| it.file == own.file && it.at.since(own.at).abs() <= 2.0)
            .find_map(|it| {
                let name = it.subject.as_ref()?;
                let is_verdict = it.event.is_none()
                    && matches!(it.kind, Kind::HealthCheckFailed | Kind::OnlineFailed);
                names
                    .types
                    .get(name)
                    .map_or(is_verdict, |it| **it == *kind)
                    .then_some(name)
            });
        facts[index].subject = lender.cloned();
    }
}

/// Replaces numbers and addresses in `facts`, which are in order of time, by the names of the
/// nodes. Also fills in each fact's role and the node that wrote it. Returns the names of all
/// nodes.
pub(crate) fn resolve(facts: &mut [Fact], store: &mut Store) -> Vec<Name> {
    lend_resources(facts, &store.names);
    let names = &mut store.names;
    let inputs = &mut store.inputs;
    for input in inputs.iter().filter(|input| !input.is_mixed) {
        if let (Some(number), Some(name)) = (&input.number, &input.file.node) {
            names.learn_node(number, name);
        }
    }
    for fact in facts.iter() {
        names.learn_from(fact, &inputs[fact.file]);
    }
    // A stopping service logs first its node's number, and then its name.
    let stops = Vec::from_iter(facts.iter().filter(|fact| fact.kind == Kind::StopRequested));
    for [first, second] in stops.array_windows() {
        let is_same = first.file == second.file && second.at.0 - first.at.0 <= SAME_LOSS;
        if let (None, Some(writer), Some(name)) = (&first.subject, &first.node, &second.subject)
            && is_same
        {
            names.learn_node(writer, name);
        }
    }
    let is_loss = |fact: &&Fact| {
        matches!(
            fact.kind,
            Kind::RouteLost | Kind::NodeLost | Kind::NodeRemoved
        ) && fact.resolution.is_some()
    };
    let mut losses = Vec::from_iter(facts.iter().filter(is_loss));
    losses.sort_by_key(|fact| fact.file);
    for rows in losses.chunk_by(|a, b| a.file == b.file && b.at.0 - a.at.0 <= SAME_LOSS) {
        names.learn_from_loss(rows);
    }
    let mut known: BTreeMap<String, Name> = BTreeMap::new();
    let mut resolved = |names: &mut Names, text: &str| match known.get(text) {
        Some(name) => Name::clone(name),
        None => {
            let all = Vec::from_iter(references(text).into_iter().map(|node| names.node(node)));
            let name = Name::from(all.join(", "));
            insert(&mut known, Some(text.to_owned()), Some(Name::clone(&name)));
            name
        }
    };
    for fact in facts {
        expand_service(fact);
        fact.node = writer(fact, &inputs[fact.file]).map(|node| resolved(names, node));
        if fact.kind.is_about_node() {
            for value in [&mut fact.subject, &mut fact.object] {
                *value = value.as_deref().map(|node| resolved(names, node));
            }
        } else if fact.role.is_none() {
            let role = fact.subject.as_ref().and_then(|it| names.roles.get(it));
            fact.role = role.cloned().flatten();
        }
        if let Some(role) = fact.role.as_mut().filter(|it| is_guid(it)) {
            *role = names.hidden_role(role);
        }
    }
    for file in inputs.iter_mut().map(|input| &mut input.file) {
        file.node = file
            .node
            .as_deref()
            .map(|node| names.node(node).to_string());
    }
    names.nodes.values().cloned().collect()
}

/// Replaces the short name of SQL Server's service, which some events have, by its display name.
fn expand_service(fact: &mut Fact) {
    let service = fact
        .subject
        .as_deref()
        .filter(|_| fact.provider() == Provider::ServiceControl);
    if let Some(instance) = service.and_then(|it| {
        it.strip_prefix("MSSQL$")
            .or((it == "MSSQLSERVER").then_some(it))
    }) {
        fact.subject = Some(format!("SQL Server ({instance})").into());
    }
}
