//! The tree of fault domains, and what the site of a node does.

use admin_api::snapshot::FaultDomainInfo;
use base::code;

use super::{Cluster, LAB, failure, lab_with};

fn domain(cluster: &mut Cluster, name: &str) -> FaultDomainInfo {
    let mut all = cluster.snapshot().fault_domains.into_iter();
    all.find(|it| it.name == name).unwrap()
}

/// Each fault domain as `PARENT>NAME`.
fn tree(cluster: &mut Cluster) -> String {
    let all = cluster.snapshot().fault_domains.into_iter();
    let all = all.map(|it| format!("{}>{}", it.parent.unwrap_or_default(), it.name));
    all.collect::<Vec<_>>().join(" ")
}

fn with_rack() -> Cluster {
    let mut cluster = Cluster::of(LAB);
    cluster.step("create-fault-domain, fault-domain: east, type: site");
    cluster.step("create-fault-domain, fault-domain: r1, type: rack, parent: EAST");
    cluster.step("set-fault-domain, fault-domain: n2, parent: r1");
    cluster
}

#[test]
fn a_fault_domain_keeps_its_id_and_its_contents_when_it_is_renamed() {
    let mut cluster = with_rack();
    assert_eq!(tree(&mut cluster), ">east east>r1 >n1 r1>n2 >n3");
    let id = domain(&mut cluster, "east").id;
    cluster.step("set, property: PreferredSite, value: east");
    cluster.step("set-fault-domain, fault-domain: east, rename: oslo");
    assert_eq!(domain(&mut cluster, "oslo").id, id);
    assert_eq!(
        cluster.database().text("Nodes\\2", "FaultDomain"),
        Some("oslo")
    );
    assert_eq!(cluster.database().text("", "PreferredSite"), Some("oslo"));
    cluster.step("set-fault-domain, fault-domain: r1, parent: ''");
    cluster.step("delete-fault-domain, fault-domain: oslo");
    cluster.step("create-fault-domain, fault-domain: oslo, type: site");
    assert_ne!(domain(&mut cluster, "oslo").id, id);
    cluster.step("evict, node: n2");
    assert_eq!(tree(&mut cluster), ">oslo >r1 >n1 >n3");
}

#[test]
fn what_is_not_a_tree_of_sites_racks_and_nodes_is_refused() {
    let mut cluster = with_rack();
    for (step, code) in [
        (
            "set-fault-domain, fault-domain: east, parent: r1",
            code::INVALID_PARAMETER,
        ),
        (
            "set-fault-domain, fault-domain: r1, parent: r1",
            code::INVALID_PARAMETER,
        ),
        (
            "set-fault-domain, fault-domain: n1, rename: x",
            code::INVALID_PARAMETER,
        ),
        (
            "set-fault-domain, fault-domain: n1, parent: west",
            code::NOT_FOUND,
        ),
        (
            "set-fault-domain, fault-domain: r1, rename: N3",
            code::OBJECT_ALREADY_EXISTS,
        ),
        (
            "create-fault-domain, fault-domain: r1, type: site",
            code::OBJECT_ALREADY_EXISTS,
        ),
        (
            "delete-fault-domain, fault-domain: r1",
            code::INVALID_PARAMETER,
        ),
        (
            "delete-fault-domain, fault-domain: n1",
            code::INVALID_PARAMETER,
        ),
        ("delete-fault-domain, fault-domain: west", code::NOT_FOUND),
    ] {
        cluster.refuses(step, code);
    }
    let mut old = Cluster::of(&lab_with("generation: 2012r2"));
    old.refuses(
        "create-fault-domain, fault-domain: a, type: site",
        code::INVALID_REQUEST,
    );
}

#[test]
fn a_new_tree_keeps_the_ids_of_what_stays() {
    let mut cluster = with_rack();
    let id = domain(&mut cluster, "east").id;
    let replace = r#"{"action":"replace-fault-domains","domains":[
        {"name":"n1","kind":"node","parent":"east"},{"name":"east","kind":"site"}]}"#;
    assert_eq!(cluster.refusal(replace), None);
    assert_eq!(tree(&mut cluster), ">east east>n1 >n2 >n3");
    assert_eq!(domain(&mut cluster, "east").id, id);
    let stranger = replace.replace("n1", "n9");
    assert_eq!(cluster.refusal(&stranger), Some(code::INVALID_PARAMETER));
}

#[test]
fn the_tree_begins_with_the_sites_of_the_lab_file_and_follows_the_property_of_a_node() {
    let nodes = "sites: { a: { racks: [r] }, b: {} }
nodes:
  n1: { networks: [lan], site: a, rack: r }
  n[2-4]: { networks: [lan], site: b }
  box: { networks: [lan], site: b }";
    let flat = LAB.lines().find(|it| it.starts_with("nodes:")).unwrap();
    let mut cluster = Cluster::of(&LAB.replace(flat, nodes));
    assert_eq!(tree(&mut cluster), ">a >b a>r r>n1 b>n2 b>n3");
    cluster.step("set, node: n1, property: FaultDomain, value: c");
    assert_eq!(tree(&mut cluster), ">a >b >c a>r c>n1 b>n2 b>n3");
}

#[test]
fn a_node_in_another_site_is_given_the_cross_site_threshold() {
    let lab = lab_with("heartbeat: { same-subnet: { missed: 5 }, cross-site: { missed: 40 } }");
    let with = |parent: &str| {
        let scenario = format!(
            "
  - {{ do: create-fault-domain, fault-domain: far, type: site }}
  - {{ do: create-fault-domain, fault-domain: near, type: rack }}
  - {{ do: create-fault-domain, fault-domain: r1, type: rack, parent: far }}
  - {{ do: set-fault-domain, fault-domain: n3, parent: {parent} }}
  - run: 10s
  - fault: {{ node: n3, do: power-off }}
  - run: 30s
  - expect: {{ node: n3, is: up, where: n1 }}
  - expect: {{ node: n3, is: down, where: n1, within: 30s }}
"
        );
        failure(&lab, &scenario)
    };
    assert_eq!(with("r1"), None);
    assert_eq!(with("near").as_deref(), Some("n3 is down for n1"));
}
