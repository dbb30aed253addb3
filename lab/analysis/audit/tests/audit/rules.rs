//! Hard affinity rules that a lab cannot have.

use audit::{FailureKind, Options, Report, Verdict};
use serde_json::json;

use super::designs::{SHARE, hyper_v};
use super::windows::{Cluster, GIB, Witness};

fn with_rule(mut cluster: Cluster, kind: &str, groups: &[&str]) -> Cluster {
    let rule = json!({ "Name": "apart", "RuleType": kind, "Enabled": 1, "Groups": groups });
    cluster.add("ClusterAffinityRule", rule);
    cluster
}

/// The hosts are at the two sites in turn, and the rule keeps vm1 and vm2 at different ones.
fn two_sites(hosts: usize) -> Cluster {
    let mut cluster = hyper_v(hosts, Witness::Cloud);
    for (site, first) in [("East", 1), ("West", 2)] {
        cluster.add(
            "ClusterFaultDomain",
            json!({ "Name": site, "Type": "Site" }),
        );
        for host in (first..=hosts).step_by(2) {
            let row = json!({ "Name": format!("N{host}"), "Type": "Node", "ParentName": site });
            cluster.add("ClusterFaultDomain", row);
        }
    }
    with_rule(cluster, "DifferentFaultDomain", &["vm1", "vm2"])
}

fn audit(cluster: &Cluster) -> Report {
    cluster.audit(&Options::default())
}

#[test]
fn a_rule_between_sites_matters_only_when_a_site_is_lost() {
    let summary = audit(&two_sites(4)).summary();
    assert!(summary.starts_with("passed"), "{summary}");
    assert!(
        summary.contains("offline after the loss of a site"),
        "{summary}"
    );
    let report = two_sites(4).audit(&Options {
        fail_on: vec![FailureKind::Site],
        array_at: Some("outside".to_owned()),
        ..Options::default()
    });
    assert!(
        report.summary().starts_with("inconclusive: affinity rules"),
        "{report}"
    );
}

#[test]
fn a_rule_matters_if_the_site_has_no_other_host_with_room() {
    let full = two_sites(4).with("VM", "vm3", "MemoryStartup", 40 * GIB);
    let full = full.with("VM", "vm1", "MemoryStartup", 30 * GIB);
    let paused = two_sites(4).with("ClusterNode", "N3", "State", "Paused");
    for cluster in [two_sites(2), full, paused] {
        let report = audit(&cluster);
        assert_eq!(report.verdict, Verdict::Inconclusive, "{report}");
        assert!(
            report.summary().contains("the loss of a node: apart"),
            "{report}"
        );
    }
}

#[test]
fn a_rule_beside_classes_that_are_not_enforced_needs_a_spare_node() {
    for (hosts, verdict) in [(2, Verdict::Inconclusive), (3, Verdict::Passed)] {
        let cluster = hyper_v(hosts, SHARE);
        let cluster = cluster.with("ClusterGroup", "vm1", "AntiAffinityClassNames", ["dc"]);
        let report = audit(&with_rule(cluster, "DifferentNode", &["vm1", "vm2"]));
        assert_eq!(report.verdict, verdict, "{report}");
    }
}

#[test]
fn a_rule_without_roles_cannot_matter_and_one_that_lacks_some_may() {
    let verdict = |groups| {
        audit(&with_rule(
            hyper_v(2, SHARE),
            "DifferentFaultDomain",
            groups,
        ))
        .verdict
    };
    assert_eq!(verdict(&[]), Verdict::Passed);
    assert_eq!(verdict(&["vm1"]), Verdict::Inconclusive);
    assert_eq!(verdict(&["vm1", "vm9"]), Verdict::Inconclusive);
}
