//! Describes the cluster's properties for users, from the tables that declare them.

use base::property::{Form, NONE, Property, Unset};
use base::restype::ResourceKind;
use base::{Generation, GroupId, NetworkId, NodeId, ResourceId};
use lab_file::properties::{CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Table};
use top::api::Object;

/// A property of one kind of object.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct PropertyText {
    /// Its documented spelling.
    pub name: &'static str,
    /// The kind of object that has it, such as `a role`.
    pub of: String,
    /// Its values and default, for each span of releases in which they are the same.
    pub values: Vec<String>,
    /// Its key in lab files, with dots between the parts.
    pub key: Option<&'static str>,
    /// Whether the emulated cluster only stores the value, without acting on it.
    pub is_only_stored: bool,
}

/// Returns every common and private property, for each kind of object that has it.
#[must_use]
pub fn properties() -> Vec<PropertyText> {
    let node = NodeId::FIRST;
    let network = NetworkId(0);
    let label = String::new();
    let objects = [
        ("the cluster", Object::Cluster, CLUSTER),
        ("a node", Object::Node { node }, NODE),
        ("a network", Object::Network { network }, NETWORK),
        (
            "an interface",
            Object::Interface { node, network },
            Table::EMPTY,
        ),
        ("a role", Object::Group { group: GroupId(0) }, GROUP),
        (
            "a resource",
            Object::Resource {
                resource: ResourceId(0),
            },
            RESOURCE,
        ),
        ("a resource type", Object::Type { label }, Table::EMPTY),
    ];
    let mut all = Vec::new();
    for (of, object, keys) in objects {
        all.extend(
            texts(of, |it| object.properties(it).collect()).map(|it| PropertyText {
                key: keys.of(it.name).next().map(|it| it.key),
                is_only_stored: object.only_keeps(it.name),
                ..it
            }),
        );
    }
    for kind in ResourceKind::ALL {
        let it = kind.descriptor();
        for (declared, itself) in [(it.properties, ""), (it.type_properties, " itself")] {
            let declared = declared.iter().filter(|it| it.listed);
            let of_release = |release| declared.clone().filter(|it| it.is_in(release)).collect();
            all.extend(texts(
                &format!("the type {}{itself}", kind.label()),
                of_release,
            ));
        }
    }
    all
}

/// Returns the properties that one kind of object has in any release.
fn texts(
    of: &str,
    of_release: impl Fn(Generation) -> Vec<&'static Property>,
) -> impl Iterator<Item = PropertyText> {
    let mut found = std::collections::BTreeMap::<_, Vec<(Generation, String)>>::new();
    for release in Generation::ALL.iter().copied() {
        for property in of_release(release) {
            let values = found
                .entry((property.name, property.is_only_stored))
                .or_default();
            values.push((release, values_text(property, release)));
        }
    }
    found
        .into_iter()
        .map(move |((name, is_only_stored), releases)| {
            let span = |same: &[(Generation, String)]| match same {
                [(first, text), .., (last, _)] => Some(format!("{first} to {last}: {text}")),
                [(only, text)] => Some(format!("{only}: {text}")),
                [] => None,
            };
            PropertyText {
                name,
                of: of.to_owned(),
                values: releases
                    .chunk_by(|a, b| a.1 == b.1)
                    .filter_map(span)
                    .collect(),
                key: None,
                is_only_stored,
            }
        })
}

fn values_text(property: &Property, release: Generation) -> String {
    let number = |it: u32| match it {
        NONE => "0xFFFFFFFF".to_owned(),
        _ => it.to_string(),
    };
    let form = match property.form {
        _ if !property.writable => return "can only be read".to_owned(),
        Form::OneOf(all) => all
            .iter()
            .map(|it| number(*it))
            .collect::<Vec<_>>()
            .join(" or "),
        Form::Dword { min, max, also } if also == max => format!("{min} to {}", number(max)),
        Form::Dword { min, max, also } => format!("{min} to {} or {}", number(max), number(also)),
        Form::Text => "a text".to_owned(),
        Form::Texts => "a list of texts".to_owned(),
    };
    match property.unset {
        Unset::Dword(default) => format!("{form}, default {}", number(default)),
        Unset::Of(of) => format!("{form}, default {}", number(of(&release.defaults()))),
        Unset::Text(default) => format!("{form}, default `{default}`"),
        Unset::Empty => form,
    }
}
