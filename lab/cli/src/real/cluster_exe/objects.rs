//! The objects of a cluster snapshot as cluster.exe prints them. The status tables follow samples
//! from Windows. No sample of a property table was found, so its layout is our own.

use admin_api::{GroupState, Kind, Properties, Snapshot, Value};

pub(super) struct Object<'a> {
    pub(super) name: &'a str,
    /// Its name in the administration API.
    pub(super) path: String,
    pub(super) owner: &'a str,
    /// Its common and its private properties.
    pub(super) properties: [&'a Properties; 2],
    /// The preferred owners of a group, or the possible owners of a resource.
    owners: &'a [String],
    /// Whether it is a network name.
    pub(super) is_name: bool,
    /// Its row in the table of states.
    status: String,
}

pub(super) fn all(snapshot: &Snapshot, kind: Kind) -> Vec<Object<'_>> {
    fn object<'a>(
        name: &'a str,
        owner: &'a str,
        properties: [&'a Properties; 2],
        status: String,
    ) -> Object<'a> {
        Object {
            name,
            path: name.to_owned(),
            owner,
            properties,
            owners: &[],
            is_name: false,
            status,
        }
    }
    let nodes = snapshot.nodes.iter().map(|it| {
        let status = format!("{:14} {:7} {}", it.name, it.id, it.state);
        object(&it.name, "", [&it.properties, &it.private], status)
    });
    let groups = snapshot.groups.iter().map(|it| {
        let owner = it.owner.as_deref().unwrap_or_default();
        let state = match it.state {
            GroupState::PartialOnline => "Partially Online",
            other => other.label(),
        };
        let status = format!("{:20} {owner:15} {state}", it.name);
        Object {
            owners: &it.preferred_owners,
            ..object(&it.name, owner, [&it.properties, &it.private], status)
        }
    });
    let resources = snapshot.resources.iter().map(|it| {
        let owner = it.owner.as_deref().unwrap_or_default();
        let status = format!("{:20} {:20} {owner:15} {}", it.name, it.group, it.state);
        Object {
            path: format!("{}/{}", it.group, it.name),
            owners: &it.possible_owners,
            is_name: it.resource_type.ends_with("Network Name"),
            ..object(&it.name, owner, [&it.properties, &it.private], status)
        }
    });
    let cluster = &snapshot.cluster;
    match kind {
        Kind::Node => nodes.collect(),
        Kind::Group => groups.collect(),
        Kind::Resource => resources.collect(),
        _ => vec![object(
            &cluster.name,
            "",
            [&cluster.properties, &cluster.private],
            String::new(),
        )],
    }
}

fn head(columns: &[(&str, usize)]) -> String {
    let cells = columns
        .iter()
        .map(|&(name, width)| (format!("{name:width$}"), "-".repeat(width)));
    let (names, rules): (Vec<_>, Vec<_>) = cells.unzip();
    format!("{}\n{}\n", names.join(" ").trim_end(), rules.join(" "))
}

pub(super) fn status(kind: Kind, name: Option<&str>, objects: &[Object<'_>]) -> String {
    let columns = [("Resource", 20), ("Group", 20), ("Node", 15), ("Status", 6)];
    let (noun, head) = match kind {
        Kind::Node => (
            "node",
            head(&[("Node", 14), ("Node ID", 7), ("Status", 21)]),
        ),
        Kind::Group => ("resource group", head(&columns[1..])),
        _ => ("resource", head(&columns)),
    };
    let what = name.map_or(format!("all available {noun}s"), |it| {
        format!("{noun} '{it}'")
    });
    let rows: String = objects
        .iter()
        .map(|it| format!("{}\n", it.status))
        .collect();
    format!("Listing status for {what}:\n\n{head}{rows}")
}

/// Lists the owners of a group or resource. No sample of this table from Windows was found, so its
/// layout is our own.
pub(super) fn owners(kind: Kind, object: &Object<'_>) -> String {
    let (adjective, column) = match kind {
        Kind::Group => ("preferred", "Preferred Owner Nodes"),
        _ => ("possible", "Possible Owner Nodes"),
    };
    let rows: String = object
        .owners
        .iter()
        .map(|node| format!("{node}\n"))
        .collect();
    let head = head(&[(column, column.len())]);
    let noun = kind.label();
    format!(
        "Listing {adjective} owners for {noun} '{}':\n\n{head}{rows}",
        object.name
    )
}

pub(super) fn properties(objects: &[Object<'_>], is_private: bool) -> String {
    let mut text = head(&[("T", 2), ("Object", 20), ("Name", 30), ("Value", 23)]);
    for object in objects {
        for (name, value) in object.properties[usize::from(is_private)] {
            let (form, value) = match value {
                Value::Number(number) => ('D', format!("{number} ({number:#x})")),
                Value::Text(_) => ('S', value.to_string()),
                Value::Texts(_) => ('M', value.to_string()),
                Value::Bytes { .. } => ('B', value.to_string()),
            };
            text += &format!("{form:2} {:20} {name:30} {value}\n", object.name);
        }
    }
    text
}
