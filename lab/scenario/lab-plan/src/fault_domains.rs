//! Converts the sites and racks of a lab file to the cluster's initial fault domains.

use std::collections::BTreeSet;

use base::Feature;
use lab_file::model::{Lab, Node, Site};
use middle::database::Hive;
use middle::settings::Settings;
use top::api::fault_domains::{FaultDomain, FaultDomainChange, FaultDomainKind, FaultDomains};

/// Writes the fault domain tree into the cluster database. Entries that a cluster refuses, such as
/// a site named like a node, are omitted. Nothing is written if the tree would change the cluster's
/// settings, so each node keeps its site.
pub(crate) fn write(lab: &Lab, hive: &mut Hive) {
    if lab.sites.is_empty() || !lab.cluster.generation.has(Feature::Sites) {
        return;
    }
    let changes = lab.sites.iter().flat_map(|site| changes(lab, site));
    let apply = |tree: FaultDomains, change| tree.changed(&change).unwrap_or(tree);
    let mut written = hive.clone();
    changes
        .fold(FaultDomains::read(hive), apply)
        .write(&mut written);
    if Settings::read(&written) == Settings::read(hive) {
        *hive = written;
    }
}

fn changes(lab: &Lab, site: &Site) -> Vec<FaultDomainChange> {
    let create =
        |kind, name: &str, parent| FaultDomainChange::Create(FaultDomain::new(kind, name, parent));
    let mut changes = vec![create(FaultDomainKind::Site, &site.name, "")];
    for rack in racks(lab, site) {
        let name = rack_name(lab, site, rack);
        changes.push(create(FaultDomainKind::Rack, &name, &site.name));
        let nodes = lab.nodes.iter();
        let nodes = nodes.filter(|it| is_at(it, site) && it.rack.as_ref() == Some(rack));
        changes.extend(nodes.map(|node| FaultDomainChange::Set {
            name: node.name.clone(),
            new_name: None,
            parent: Some(name.clone()),
            description: None,
            location: None,
        }));
    }
    changes
}

fn is_at(node: &Node, site: &Site) -> bool {
    node.site.as_ref() == Some(&site.name)
}

fn racks<'a>(lab: &'a Lab, site: &'a Site) -> BTreeSet<&'a String> {
    let nodes = lab.nodes.iter().filter(|it| is_at(it, site));
    let used = nodes.filter_map(|it| it.rack.as_ref());
    site.racks.iter().chain(used).collect()
}

/// Returns a rack's fault domain name: `SITE-RACK` if several sites have a rack of that name.
fn rack_name(lab: &Lab, site: &Site, rack: &String) -> String {
    let having = lab.sites.iter().filter(|it| racks(lab, it).contains(rack));
    match having.count() {
        1 => rack.clone(),
        _ => format!("{}-{rack}", site.name),
    }
}
