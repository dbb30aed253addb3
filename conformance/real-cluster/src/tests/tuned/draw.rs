//! A random legal value for each number that an administrator can set before a case begins.
//!
//! The votes of nodes and the roles of networks are left out: they are the cluster's shape.

use base::property::{Form, NONE, Property, Unset};
use base::{Generation, GroupId, NetworkId, ResourceId, Rng};
use top::api::Object;

/// Properties that are not drawn. Only a shared volume accepts the first. The second keeps the core
/// group and its witness from starting, which makes the cluster unhealthy.
const LEFT_OUT: [&str; 2] = ["RedirectedAccess", "ColdStartSetting"];
/// The types whose resources a case can meet on a real cluster.
const TYPES: [&str; 7] = [
    "Generic Application",
    "Generic Script",
    "IP Address",
    "Network Name",
    "Physical Disk",
    "File Share Witness",
    "Cloud Witness",
];
/// Of each pair, the first must not exceed the second.
const ORDERED: [(&str, &str); 3] = [
    ("SameSubnetDelay", "CrossSubnetDelay"),
    ("SameSubnetThreshold", "CrossSubnetThreshold"),
    ("RestartPeriod", "RetryPeriodOnFailure"),
];
/// A longer range is practically open, and is drawn from half to four times the default.
const RANGE_MAX: u32 = 4_000;

/// One value, with its object as `looksalive cluster set` names it.
#[derive(Debug, Clone)]
pub(crate) struct Setting {
    pub kind: &'static str,
    /// Empty for the cluster.
    pub object: String,
    pub name: &'static str,
    pub value: u32,
}

/// Returns the settings of a seed, in an order in which a cluster with defaults accepts them.
pub(crate) fn settings(seed: u64, release: Generation, networks: &[&str]) -> Vec<Setting> {
    let resources = [
        "Cluster Group/Cluster Name",
        "Cluster Group/Cluster IP Address",
    ];
    let objects: [(_, _, &[&str]); 5] = [
        ("cluster", Object::Cluster, &[""]),
        (
            "type",
            Object::Type {
                label: String::new(),
            },
            &TYPES,
        ),
        (
            "group",
            Object::Group { group: GroupId(0) },
            &["Cluster Group"],
        ),
        (
            "resource",
            Object::Resource {
                resource: ResourceId(0),
            },
            &resources,
        ),
        (
            "network",
            Object::Network {
                network: NetworkId(0),
            },
            networks,
        ),
    ];
    let mut rng = Rng::new(seed, 0);
    let mut all = Vec::new();
    for (kind, table, names) in objects {
        for object in names {
            let values = values(&table, release, &mut rng).into_iter();
            all.extend(values.map(|(name, value)| Setting {
                kind,
                object: (*object).to_owned(),
                name,
                value,
            }));
        }
    }
    all
}

fn values(of: &Object, release: Generation, rng: &mut Rng) -> Vec<(&'static str, u32)> {
    let mut first = Vec::new();
    let mut values = Vec::new();
    for property in of.properties(release).filter(|it| it.writable) {
        let name = property.name;
        let Form::Dword { mut min, max, .. } = property.form else {
            continue;
        };
        if let Some(&(_, lower)) = values.iter().find(|(it, _)| ORDERED.contains(&(*it, name))) {
            // Raise this upper property to its maximum first, so that the lower one can be set.
            first.push((name, max));
            min = lower;
        }
        if !LEFT_OUT.contains(&name) {
            values.push((name, value(property, (min, max), release, rng)));
        }
    }
    [first, values].concat()
}

fn value(of: &Property, (min, max): (u32, u32), release: Generation, rng: &mut Rng) -> u32 {
    let default = match of.unset {
        Unset::Dword(number) => number,
        Unset::Of(default) => default(&release.defaults()),
        Unset::Text(_) | Unset::Empty => 0,
    };
    let range = match default {
        _ if max <= RANGE_MAX => [min, max],
        0 | NONE => [min, RANGE_MAX],
        _ => [default / 2, default.saturating_mul(4)],
    };
    let [low, high] = range.map(|it| it.clamp(min, max).into());
    rng.between(low, high).try_into().unwrap_or(max)
}
