//! Networks of Role 1 between subnets.

use audit::{Options, Verdict};

use super::designs::SHARE;
use super::windows::Cluster;
use super::{audit, run};

const CLUSTER_ONLY: &str =
    include_str!("../../../../../fixtures/audit/partner-subnet-is-cluster-only.txt");

#[test]
fn heartbeats_cross_a_network_on_which_no_address_comes_online() {
    let report = audit(CLUSTER_ONLY);
    let finding = &report.findings[0];
    assert_eq!(
        finding.cause,
        "networks admit no clients: Cluster Network 2"
    );
    assert!(finding.fails && !finding.stops_cluster, "{report}");
    assert_eq!(run(&finding.lab).verdict, super::verdict_of(true));
}

#[test]
fn a_node_on_such_a_network_takes_no_role_whatever_else_is_listed() {
    let cluster = Cluster::new("2019", 2, 2, SHARE).server("File Server", "FS1", 1);
    let cluster = cluster.with("ClusterNetwork", "Cluster Network 2", "Role", "Cluster");
    let routed = cluster.clone().without(&["Cluster Network 9"]);
    let outputs = routed.outputs(true).into_iter();
    let no_addresses = outputs.filter(|it| it.0 != "ClusterParameter");
    let no_addresses = no_addresses.map(|it| it.1).collect();
    for text in [cluster.session(true), routed.session(true), no_addresses] {
        let report = audit(&text);
        let fix = report.findings.first().and_then(|it| it.fix.as_ref());
        assert!(
            fix.is_some_and(|it| it.powershell.ends_with("$_.Role = 3 }")),
            "{report}"
        );
    }
}

#[test]
fn a_cluster_without_a_network_for_clients_is_audited() {
    let cluster = Cluster::new("2019", 4, 2, SHARE).without(&[
        "Cluster Network 9",
        "Cluster Name",
        "IP Address 1 (CLU1)",
        "IP Address 2 (CLU1)",
    ]);
    let cluster = cluster.with("ClusterNetwork", "Up", "Role", "Cluster");
    let report = cluster.audit(&Options::default());
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
}

#[test]
fn an_address_on_such_a_network_prevents_a_pass_while_its_nodes_are_not_listed() {
    let cluster = Cluster::new("2019", 2, 2, SHARE).server("File Server", "FS1", 1);
    let cluster = cluster.with("ClusterNetwork", "Cluster Network 2", "Role", "Cluster");
    let outputs = cluster.outputs(true).into_iter();
    let rest = outputs.filter(|it| it.0 != "ClusterNetworkInterface");
    let report = audit(&rest.map(|it| it.1).collect::<String>());
    assert_ne!(report.verdict, Verdict::Passed, "{report}");
}
