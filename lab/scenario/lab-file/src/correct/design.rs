//! Rewrites common mistakes in the lab, its cluster, roles and resources, to offer fixes of errors.

use std::collections::BTreeSet;

use crate::edit::text::flow;
use crate::write::word;
use crate::yaml::{Key, Node, Value};

pub(super) fn lab(root: &mut Node) {
    root.rename("description", "about");
    let declared = |names: Vec<String>| {
        let entries = Vec::from_iter(names.iter().map(|it| format!("{it}: {{}}")));
        format!("sites: {{ {} }}", entries.join(", "))
    };
    match root.child("sites") {
        Some(list) if list.items().first().is_some_and(|it| it.text().is_some()) => {
            root.replace("sites", &declared(list.items().iter().map(flow).collect()));
        }
        None if root.child("include").is_none() => {
            let machines = root.entries_of("nodes");
            let named = BTreeSet::from_iter(
                machines
                    .iter()
                    .filter_map(|(_, machine)| machine.yaml_of("site")),
            );
            if !named.is_empty() {
                root.insert_before("nodes", &declared(named.into_iter().collect()));
            }
        }
        _ => {}
    }
}

/// Connects the networks of a lab whose members cannot reach each other, if each machine has only
/// one. Otherwise some of them may be meant to be apart.
pub(super) fn add_router(root: &mut Node) {
    let has_one = |it: &Node| it.child("networks").is_some_and(|it| it.items().len() == 1);
    let names = Vec::from_iter(
        root.entries_of("networks")
            .iter()
            .map(|(name, _)| word(name)),
    );
    if root.entries_of("routers").is_empty()
        && root
            .entries_of("nodes")
            .iter()
            .all(|(_, machine)| has_one(machine))
    {
        let router = format!("routers: {{ wan: {{ joins: [{}] }} }}", names.join(", "));
        root.insert_before("cluster", &router);
    }
}

pub(super) fn router(router: &mut Node) {
    for key in ["latency", "delay"] {
        let delay = router.yaml_of(key);
        delay.map(|it| router.replace(key, &format!("link: {{ delay: {it} }}")));
    }
}

pub(super) fn cluster(cluster: &mut Node) {
    // The name of a simulated account does not matter.
    if ["cloud", "cloudwitness", "azure"].contains(&&*cluster.word_of("witness")) {
        cluster.replace("witness", "witness: { cloud: account }");
    }
    if let Some(list) = cluster.child("address").filter(|it| it.items().len() > 1) {
        cluster.replace(
            "address",
            &format!("addresses: {{ any-of: {} }}", flow(list)),
        );
    }
}

pub(super) fn role(role: &mut Node) {
    // A role starts on its first preferred owner.
    for key in ["owner", "node", "preferred"] {
        let list = role.child(key).map(|it| match it.value {
            Value::List(_) => flow(it),
            _ => format!("[{}]", flow(it)),
        });
        if let Some(list) = list.filter(|_| !has_preference(role)) {
            role.replace(key, &format!("PreferredOwners: {list}"));
        }
    }
    if role.word_of("failback") == "true" {
        role.replace("failback", "failback: immediate");
    }
}

fn has_preference(role: &Node) -> bool {
    let mut keys = role
        .entries()
        .iter()
        .map(|(key, _)| super::letters(&key.text));
    keys.any(|it| it == "owners" || it.starts_with("preferredowner"))
}

pub(super) fn resource(resource: &mut Node, name: &Key) {
    resource.rename("max-restarts", "RestartThreshold");
    let kind = resource.word_of("type");
    if kind == "genericservice" {
        resource.rename("name", "service");
    } else if kind == "fileshare" {
        resource.rename("name", "share");
    }
    // The simulator does not look for the service or the folder.
    let needed = match &*kind {
        "genericservice" => Some(("service", "ServiceName")),
        "fileshare" => Some(("path", "Path")),
        "dhcpservice" | "winsservice" => Some(("path", "DatabasePath")),
        "printspooler" => Some(("path", "DefaultSpoolDirectory")),
        _ => None,
    };
    let has = |key| resource.child(key).is_some();
    if let Some((key, _)) =
        needed.filter(|(key, property)| !has(*key) && !has(*property) && !has("properties"))
    {
        resource.insert_before("type", &format!("{key}: {}", word(name)));
    }
    let replicas = resource.child_mut("replicas").into_iter();
    for (_, replica) in replicas.flat_map(Node::entries_mut) {
        if replica.word_of("mode").contains("sync") {
            replica.rename("mode", "commit");
        }
    }
}
