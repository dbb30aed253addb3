//! Rewrites a lab file in equivalent spellings.

use base::restype::{ResourceKind, keyword};
use lab_file::edit::Document;
use lab_file::model::{EndpointHost, EndpointKind, Lab, Witness};
use lab_file::properties::{CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Row, Table, Unit};

/// Returns the name of each spelling and the lab's text in it; the first is the unchanged text.
pub(crate) fn all(lab: &Lab) -> Vec<(&'static str, String)> {
    let keys = document(&lab.text).text();
    let properties = with_properties(&keys);
    let indented = lab.text.lines().map(|it| format!("  {it}\n")).collect();
    let mut all = vec![
        ("as shipped", lab.text.clone()),
        ("earlier words", with_earlier_words(&keys)),
        ("indented", indented),
        (
            "keys over properties",
            laid_over(&document(&properties).text(), &properties),
        ),
        ("words of Windows", with_unc_path(&properties, lab)),
    ];
    all.dedup_by(|one, other| one.1 == other.1);
    all
}

/// Writes a lab with properties, the names of types and a UNC path.
pub(crate) fn as_windows(lab: &Lab) -> String {
    with_unc_path(&with_properties(&lab.text), lab)
}

fn document(text: &str) -> Document {
    Document::parse(text).unwrap()
}

fn with_earlier_words(text: &str) -> String {
    text.replace("\n  roles:", "\n  groups:")
        .replace("\n  release:", "\n  generation:")
        .replace("{ role: ", "{ group: ")
        .replace("do: freeze", "do: pause")
}

/// Returns the merged text of the file `upper`, which includes `lower`.
fn laid_over(upper: &str, lower: &str) -> String {
    let upper = format!("include: lower\n{upper}");
    let checked = lab_file::check_among("upper", &[("upper", &upper), ("lower", lower)]);
    let problems = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{problems}")).text
}

/// Writes properties in place of keys, and types by their names.
fn with_properties(text: &str) -> String {
    let mut lab = document(text);
    to_properties(&mut lab, &["cluster"], CLUSTER);
    for (section, table) in [("nodes", NODE), ("networks", NETWORK)] {
        for name in lab.names(&[section]) {
            to_properties(&mut lab, &[section, &name], table);
        }
    }
    for role in lab.names(&["cluster", "groups"]) {
        let role = ["cluster", "groups", &role];
        to_properties(&mut lab, &role, GROUP);
        let resources = [&role[..], &["resources"]].concat();
        for name in lab.names(&resources) {
            let resource = [&resources[..], &[&name]].concat();
            to_properties(&mut lab, &resource, RESOURCE);
            let path = [&resource[..], &["type"]].concat();
            let is_it = |it: &&ResourceKind| Some(keyword(it.label())) == lab.get(&path);
            if let Some(kind) = ResourceKind::ALL.iter().find(is_it) {
                lab.set(&path, kind.label()).unwrap();
            }
        }
    }
    lab.text()
}

fn to_properties(lab: &mut Document, object: &[&str], table: Table) {
    for Row {
        name, key, unit, ..
    } in table.rows()
    {
        let path = [object, &key.split('.').collect::<Vec<_>>()].concat();
        let Some(number) = lab.get(&path).and_then(|it| number(*unit, &it)) else {
            continue;
        };
        lab.remove(&path);
        lab.set(&[object, &[name]].concat(), &number.to_string())
            .unwrap();
    }
}

/// Finds the number that a property has for the value of its key.
fn number(unit: Unit, value: &str) -> Option<u64> {
    match unit {
        Unit::Count => value.parse().ok(),
        Unit::Labels(labels) => labels.iter().find(|it| it.1 == value).map(|it| it.0.into()),
        Unit::Time(millis) => {
            let units = [("ms", 1), ("s", 1_000), ("m", 60_000), ("h", 3_600_000)];
            let time = units.iter().find_map(|(unit, factor)| {
                Some(value.strip_suffix(unit)?.parse::<u64>().ok()? * factor)
            })?;
            time.is_multiple_of(millis).then(|| time / millis)
        }
        Unit::Names => None,
    }
}

/// Writes a share witness as its path, in place of its endpoint.
fn with_unc_path(text: &str, lab: &Lab) -> String {
    let mut document = Document::as_written(text).unwrap();
    if let Witness::Share(name) = &lab.cluster.witness
        && document.has(&["endpoints", name])
    {
        let endpoint = lab.endpoint(name).unwrap();
        let EndpointKind::SmbShare { path } = &endpoint.kind else {
            panic!("{name} is no share");
        };
        let server = match &endpoint.host {
            EndpointHost::Node(node) => node.clone(),
            EndpointHost::Internet => unreachable!("only a cloud witness is there"),
            EndpointHost::Address { address, .. } => address.to_string(),
        };
        document.remove(&["endpoints", name]);
        let path = format!(r"\\{server}\{path}");
        document.set(&["cluster", "witness"], &path).unwrap();
    }
    document.text()
}
