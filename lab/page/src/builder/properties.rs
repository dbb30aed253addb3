//! The objects of a lab file with the properties that the builder sets, by their Windows names.

use lab_file::properties::{CLUSTER, GROUP, NETWORK, NODE};
use serde::Serialize;

use super::{Done, Draft, Kind, witness};

/// The maximum number of objects of one kind that the builder handles. Users edit any others as
/// text.
pub(super) const OBJECTS_MAX: usize = 200;

/// The type of a property's value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Takes {
    OneOf(&'static [&'static str]),
    Number,
    /// A number of milliseconds, or a duration with its unit.
    Duration,
    Nodes,
    Witness,
}

const RELEASES: Takes = Takes::OneOf(&[
    "2003", "2008", "2008r2", "2012", "2012r2", "2016", "2019", "2022", "2025",
]);
const BOOLEAN: Takes = Takes::OneOf(&["true", "false"]);
const NETWORK_ROLES: Takes = Takes::OneOf(&["cluster-and-client", "cluster", "none"]);
const PRIORITIES: Takes = Takes::OneOf(&["high", "medium", "low", "no-auto-start"]);

/// The properties that the builder sets: the kind of object, the name, and the type of the value.
#[rustfmt::skip]
const PROPERTIES: [(Kind, &str, Takes); 16] = [
    (Kind::Cluster, "Release", RELEASES),
    (Kind::Cluster, "Witness", Takes::Witness),
    (Kind::Cluster, "DynamicQuorum", BOOLEAN),
    (Kind::Cluster, "SameSubnetDelay", Takes::Duration),
    (Kind::Cluster, "SameSubnetThreshold", Takes::Number),
    (Kind::Cluster, "CrossSubnetDelay", Takes::Duration),
    (Kind::Cluster, "CrossSubnetThreshold", Takes::Number),
    (Kind::Cluster, "CrossSiteDelay", Takes::Duration),
    (Kind::Cluster, "CrossSiteThreshold", Takes::Number),
    (Kind::Site, "Preferred", BOOLEAN),
    (Kind::Node, "NodeWeight", Takes::OneOf(&["1", "0"])),
    (Kind::Network, "Role", NETWORK_ROLES),
    (Kind::Role, "Preferred owners", Takes::Nodes),
    (Kind::Role, "Priority", PRIORITIES),
    (Kind::Role, "FailoverThreshold", Takes::Number),
    (Kind::Role, "Failback", Takes::OneOf(&["never", "immediate"])),
];

/// An object that the builder lists.
#[derive(Debug, Serialize)]
pub(super) struct Object {
    kind: Kind,
    pub(super) name: String,
    site: Option<String>,
    properties: Vec<Property>,
}

#[derive(Debug, Serialize)]
struct Property {
    name: &'static str,
    /// The value; empty if the file leaves it at the default.
    value: String,
    /// The allowed values; empty for free input.
    choices: &'static [&'static str],
}

impl Takes {
    fn choices(self) -> &'static [&'static str] {
        match self {
            Self::OneOf(choices) => choices,
            Self::Witness => witness::KINDS,
            Self::Number | Self::Duration | Self::Nodes => &[],
        }
    }

    /// Converts a value that the user has entered to YAML. The error describes the expected input.
    fn yaml(self, value: &str) -> Result<String, String> {
        let is_number = value.chars().all(|it| it.is_ascii_digit());
        match self {
            Self::Number if is_number => Ok(value.to_owned()),
            Self::Number => Err("a whole number".to_owned()),
            Self::Duration if is_number => Ok(format!("{value}ms")),
            Self::Duration
                if value
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || it == '.') =>
            {
                Ok(value.to_owned())
            }
            Self::Duration => Err("milliseconds, or a duration such as 2s".to_owned()),
            Self::Nodes => {
                let names = value.split([',', ';', ' ']).filter(|it| !it.is_empty());
                Ok(super::list(&names.map(str::to_owned).collect::<Vec<_>>()))
            }
            _ if self.choices().contains(&value) => Ok(value.to_owned()),
            _ => Err(format!("one of {}", self.choices().join(", "))),
        }
    }
}

impl Draft {
    pub(super) fn objects(&self) -> Vec<Object> {
        let kinds = [
            Kind::Cluster,
            Kind::Site,
            Kind::Node,
            Kind::Network,
            Kind::Role,
        ];
        let of_kind = |kind: Kind| {
            let names = match kind {
                Kind::Cluster => vec![self.0.get(&["cluster", "name"]).unwrap_or_default()],
                Kind::Node => self.members(),
                _ => self.0.names(kind.section()),
            };
            names
                .into_iter()
                .take(OBJECTS_MAX)
                .map(move |it| self.object(kind, it))
        };
        kinds.into_iter().flat_map(of_kind).collect()
    }

    fn object(&self, kind: Kind, name: String) -> Object {
        let own = PROPERTIES.iter().filter(|(of, ..)| *of == kind);
        let properties = own.map(|(_, property, takes)| Property {
            name: property,
            value: match takes {
                Takes::Witness => self.witness().map_or("none", |(kind, _)| kind).to_owned(),
                _ => self
                    .0
                    .names(&kind.path(&name, &keys_of(kind, property)))
                    .join(", "),
            },
            choices: takes.choices(),
        });
        Object {
            kind,
            site: self.site_of(kind, &name),
            properties: properties.collect(),
            name,
        }
    }

    pub(super) fn set_property(&mut self, of: (Kind, &str), property: &str, value: &str) -> Done {
        let (kind, name) = of;
        self.require(kind, name)?;
        let known = PROPERTIES
            .iter()
            .find(|(of, name, _)| (*of, *name) == (kind, property));
        let (_, _, takes) = known.ok_or(format!("there is no property `{property}`"))?;
        let keys = keys_of(kind, property);
        let yaml = |value| {
            takes
                .yaml(value)
                .map_err(|it| format!("{property} takes {it}"))
        };
        match (takes, value) {
            (Takes::Witness, "") => self.set_witness("none"),
            (Takes::Witness, _) => self.set_witness(&yaml(value)?),
            (_, "") => {
                self.remove_pruning(&kind.path(name, &keys), keys.len() - 1);
                Ok(())
            }
            _ => {
                if (kind, value) == (Kind::Site, "true") {
                    self.prefer_no_site();
                }
                self.0.set(&kind.path(name, &keys), &yaml(value)?)
            }
        }
    }

    /// Clears `preferred` of all sites, because a cluster has at most one preferred site.
    fn prefer_no_site(&mut self) {
        self.0.remove(&["cluster", "preferred-site"]);
        for site in self.0.names(&["sites"]) {
            self.0.remove(&["sites", &site, "preferred"]);
        }
    }
}

/// Returns the keys under which a lab file stores a property of an object.
fn keys_of(kind: Kind, property: &str) -> Vec<&'static str> {
    let (table, name) = match (kind, property) {
        (Kind::Site, _) => return vec!["preferred"],
        (_, "Witness") => return vec!["witness"],
        (_, "Release") => (CLUSTER, "ClusterFunctionalLevel"),
        (_, "Preferred owners") => (GROUP, "PreferredOwners"),
        (_, "Failback") => (GROUP, "AutoFailbackType"),
        (Kind::Cluster, name) => (CLUSTER, name),
        (Kind::Node, name) => (NODE, name),
        (Kind::Network, name) => (NETWORK, name),
        (Kind::Role, name) => (GROUP, name),
    };
    let row = table.of(name).take(1);
    row.flat_map(|it| it.key.split('.')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_property_has_a_key() {
        for (kind, property, _) in PROPERTIES {
            assert!(!keys_of(kind, property).is_empty(), "{property}");
        }
    }
}
