//! Chooses the names of objects in the lab. Real names are kept where lab files allow them.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::{FaultDomainKind, Value};
use lab_file::model::core::{AVAILABLE_STORAGE, CORE_GROUP};

use super::{Location, Model};
use crate::notes::NoteKind;

/// The maximum length of a generated name in characters, which leaves room for a number.
const NAME_MAX: usize = 56;
/// The maximum length of a NetBIOS name.
const CLIENT_NAME_MAX: usize = 15;
const RENAMED: &str = "names that lab files do not allow";

/// The names of one section of a lab file; no two differ only in case.
pub(super) struct Names {
    fit: fn(&str) -> String,
    taken: BTreeSet<String>,
    given: BTreeMap<String, String>,
}

impl Names {
    pub(super) fn new<'a>(
        fit: fn(&str) -> String,
        reserved: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let taken = reserved.into_iter().map(str::to_lowercase).collect();
        Self {
            fit,
            taken,
            given: BTreeMap::new(),
        }
    }

    /// Returns an unused name that is as close to `real` as possible.
    pub(super) fn give(&mut self, real: &str) -> String {
        let stem: String = (self.fit)(real);
        let numbered = |number: usize| {
            let room = (self.fit)(&"x".repeat(NAME_MAX)).len().min(NAME_MAX)
                - 1
                - number.to_string().len();
            format!("{}-{number}", stem.chars().take(room).collect::<String>())
        };
        let is_free =
            |it: &String| !lab_file::is_selector(it) && !self.taken.contains(&it.to_lowercase());
        // Begin numbering after the count of names already given, which keeps this fast with
        // thousands of equal names.
        let others = (self.taken.len().min(1) + self.given.len().max(1)..).map(numbered);
        let name = std::iter::once(stem.clone())
            .chain(others)
            .find(is_free)
            .unwrap_or_default();
        self.taken.insert(name.to_lowercase());
        self.given
            .entry(real.to_owned())
            .or_insert_with(|| name.clone());
        name
    }

    /// Updates a reference to an object that has been renamed.
    pub(super) fn follow(&self, reference: &mut String) {
        if let Some(name) = self.given.get(reference) {
            reference.clone_from(name);
        }
    }
}

/// Returns a valid name for a machine, site or disk: a letter, then letters, digits and
/// dashes.
pub(super) fn plain(real: &str) -> String {
    if lab_file::is_name(real) {
        return real.to_owned();
    }
    let words = real
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|it| !it.is_empty());
    let name = words.collect::<Vec<_>>().join("-");
    let start = if name.starts_with(char::is_alphabetic) {
        ""
    } else {
        "x"
    };
    start.chars().chain(name.chars()).take(NAME_MAX).collect()
}

fn network(real: &str) -> String {
    match lab_file::is_network_name(real) && !lab_file::is_selector(real) {
        true => real.to_owned(),
        false => plain(real),
    }
}

/// Returns a valid name for a group, a resource or a resource type.
pub(super) fn object(real: &str) -> String {
    if lab_file::is_object_name(real) && !lab_file::is_selector(real) {
        return real.to_owned();
    }
    let fit = |c: char| {
        if c == ' ' || lab_file::is_object_name(c.encode_utf8(&mut [0; 4])) {
            c
        } else {
            '_'
        }
    };
    let name: String = real.chars().map(fit).take(NAME_MAX).collect();
    format!("{}_", name.trim())
}

/// Returns a valid NetBIOS name.
pub(super) fn short(real: &str) -> String {
    let name: String = plain(real)
        .replace('_', "-")
        .chars()
        .take(CLIENT_NAME_MAX)
        .collect();
    name.trim_end_matches('-').to_owned()
}

/// Returns a valid name for a node, which may be listed with its domain.
fn host(real: &str) -> String {
    let label = real.split('.').next().unwrap_or(real);
    let name = Some(plain(label)).filter(|it| it.len() <= CLIENT_NAME_MAX);
    name.unwrap_or_else(|| short(label))
}

impl Model {
    pub(super) fn rename(&mut self) {
        let renamed = [
            self.rename_nodes(),
            self.rename_networks(),
            self.rename_sites(),
            self.rename_groups(),
        ];
        for (real, name) in renamed
            .into_iter()
            .flat_map(|it| it.given)
            .filter(|(real, name)| real != name)
        {
            self.notes.add_for_file(
                NoteKind::NotModelled,
                RENAMED,
                &format!("{real} (now {name})"),
            );
            self.real_names.insert(name, real);
        }
        self.positions_by_group()
            .values()
            .for_each(|it| self.rename_resources(it));
    }

    fn rename_nodes(&mut self) -> Names {
        let mut names = Names::new(host, ["changed", "unchanged", "none"]);
        let snapshot = &mut self.snapshot;
        snapshot
            .nodes
            .iter_mut()
            .for_each(|it| it.name = names.give(&it.name));
        let of_groups = snapshot
            .groups
            .iter_mut()
            .flat_map(|it| it.owner.iter_mut().chain(&mut it.preferred_owners));
        let of_resources = snapshot.resources.iter_mut().flat_map(|it| {
            it.replicas
                .iter_mut()
                .flatten()
                .map(|it| &mut it.node)
                .chain(&mut it.possible_owners)
        });
        let domains = snapshot
            .fault_domains
            .iter_mut()
            .filter(|it| it.kind == FaultDomainKind::Node);
        let others = snapshot
            .interfaces
            .iter_mut()
            .map(|it| &mut it.node)
            .chain(domains.map(|it| &mut it.name));
        let of_witness = match &mut self.witness {
            Location::Node(node) | Location::Role(node) => std::slice::from_mut(node),
            Location::Site(nodes) => nodes,
            _ => &mut [],
        };
        of_groups
            .chain(of_resources)
            .chain(others)
            .chain(of_witness)
            .for_each(|it| names.follow(it));
        names
    }

    fn rename_networks(&mut self) -> Names {
        let mut names = Names::new(network, []);
        let snapshot = &mut self.snapshot;
        snapshot
            .networks
            .iter_mut()
            .for_each(|it| it.name = names.give(&it.name));
        let of_addresses = snapshot
            .resources
            .iter_mut()
            .filter_map(|it| text(it.private.get_mut("Network")));
        snapshot
            .interfaces
            .iter_mut()
            .map(|it| &mut it.network)
            .chain(of_addresses)
            .for_each(|it| names.follow(it));
        names
    }

    fn rename_sites(&mut self) -> Names {
        let mut names = Names::new(plain, []);
        let snapshot = &mut self.snapshot;
        for domain in snapshot
            .fault_domains
            .iter()
            .filter(|it| it.kind != FaultDomainKind::Node)
        {
            if !names.given.contains_key(&domain.name) {
                names.give(&domain.name);
            }
        }
        let domains = snapshot.fault_domains.iter_mut().flat_map(|it| {
            (it.kind != FaultDomainKind::Node)
                .then_some(&mut it.name)
                .into_iter()
                .chain(&mut it.parent)
        });
        let properties = snapshot
            .groups
            .iter_mut()
            .map(|it| &mut it.properties)
            .chain([&mut snapshot.cluster.properties]);
        domains
            .chain(properties.filter_map(|it| text(it.get_mut("PreferredSite"))))
            .for_each(|it| names.follow(it));
        names
    }

    fn rename_groups(&mut self) -> Names {
        let mut names = Names::new(object, [CORE_GROUP, AVAILABLE_STORAGE]);
        let snapshot = &mut self.snapshot;
        snapshot
            .groups
            .iter_mut()
            .filter(|it| !it.core)
            .for_each(|it| it.name = names.give(&it.name));
        snapshot
            .resources
            .iter_mut()
            .filter(|it| !it.core)
            .for_each(|it| names.follow(&mut it.group));
        let replicas = snapshot
            .resources
            .iter_mut()
            .flat_map(|it| it.replicas.iter_mut().flatten());
        replicas
            .flat_map(|it| &mut it.instance)
            .for_each(|it| names.follow(it));
        names
    }

    fn rename_resources(&mut self, positions: &[usize]) {
        let mut names = Names::new(object, []);
        let all = &mut self.snapshot.resources;
        for at in positions {
            let name = names.give(&all[*at].name);
            if name != all[*at].name {
                let path = format!("{}/{name}", all[*at].group);
                let real = std::mem::replace(&mut all[*at].name, name.clone());
                self.notes.add_for_file(
                    NoteKind::NotModelled,
                    RENAMED,
                    &format!("{real} (now {name})"),
                );
                self.real_names.insert(path, real);
            }
        }
        for at in positions {
            all[*at]
                .depends
                .iter_mut()
                .flatten()
                .for_each(|it| names.follow(it));
        }
    }
}

fn text(value: Option<&mut Value>) -> Option<&mut String> {
    match value? {
        Value::Text(text) => Some(text),
        _ => None,
    }
}
