//! Findings that a listing shows without any failure.

use audit::{FindingKind, Options, Report, Verdict};
use serde_json::json;

use super::accepted;
use super::designs::{SALES, SHARE, hyper_v, instance};
use super::windows::{Cluster, Witness};

fn audit(cluster: &Cluster) -> Report {
    cluster.audit(&Options::default())
}

/// Asserts that the cluster fails for one finding with this fix, and passes once that is accepted.
fn assert_only_finding(cluster: &Cluster, kind: FindingKind, fix: &str) {
    let report = audit(cluster);
    let [finding] = &report.findings[..] else {
        panic!("{report}")
    };
    assert_eq!((report.verdict, finding.kind), (Verdict::Failed, kind));
    let offered = &finding.fix.as_ref().unwrap().powershell;
    assert!(offered.contains(fix), "{report}");
    assert!(report.html().contains("Fix, not simulated"));
    assert!(!report.to_string().contains("error:"), "{report}");
    let cause = report.headline(finding);
    let roles = json!(finding.roles);
    let entry = format!("findings: [{{ cause: '{cause}', roles: {roles}, reason: known }}]");
    let report = accepted::audit(cluster, &entry);
    assert_eq!(report.verdict, Verdict::Passed, "{entry}: {report}");
    assert!(report.summary().contains("1 accepted finding"), "{report}");
}

fn with_lease(release: &str, threshold: u32, lease: &str) -> Cluster {
    let mut cluster = Cluster::new(release, 2, 1, SHARE).availability_group("orders");
    cluster.parameter("orders", "LeaseTimeout", lease);
    cluster
        .with("Cluster", "CLU1", "SameSubnetDelay", 1_000)
        .with("Cluster", "CLU1", "SameSubnetThreshold", threshold)
}

#[test]
fn a_name_that_is_not_registered_is_a_finding() {
    for (name, property) in [("SALES", "StatusDNS"), ("Cluster Name", "StatusKerberos")] {
        let mut cluster = instance(2, SHARE);
        cluster.parameter(name, property, "9005");
        let fix = format!("'{name}' | Update-ClusterNetworkNameResource");
        assert_only_finding(&cluster, FindingKind::Setting, &fix);
    }
}

#[test]
fn a_role_that_runs_without_its_name_is_a_finding() {
    let cluster = instance(2, SHARE)
        .with("ClusterResource", "SALES", "State", "Offline")
        .with("ClusterResource", "SQL Server", "State", "Offline")
        .with("ClusterGroup", SALES, "State", "PartialOnline");
    assert_only_finding(&cluster, FindingKind::Unreachable, "Start-ClusterGroup");
}

#[test]
fn an_error_in_a_role_that_is_left_out_does_not_count() {
    let mut cluster = instance(2, SHARE);
    cluster.parameter("SALES", "StatusDNS", "9005");
    let entry = format!("leave-out: [{{ role: '{SALES}', reason: old }}]");
    assert_eq!(accepted::audit(&cluster, &entry).verdict, Verdict::Passed);
}

#[test]
fn a_long_lease_is_a_finding_unless_it_is_the_default_of_the_release() {
    for (threshold, lease, fix) in [(5, "20000", "= 11"), (20, "60000", "= 31")] {
        let fix = format!("(Get-Cluster).SameSubnetThreshold {fix}");
        let cluster = with_lease("2022", threshold, lease);
        assert_only_finding(&cluster, FindingKind::Setting, &fix);
    }
    for (release, threshold) in [("2012", 5), ("2012r2", 5), ("2016", 10), ("2022", 10)] {
        let report = audit(&with_lease(release, threshold, "20000"));
        assert_eq!(report.verdict, Verdict::Passed, "{report}");
        assert!(
            report.to_string().contains("warning: LeaseTimeout"),
            "{report}"
        );
    }
}

#[test]
fn a_witness_on_a_node_is_one_finding_whether_or_not_a_failure_shows_it() {
    let on_node = |nodes| instance(nodes, Witness::Share("N2"));
    assert_only_finding(&on_node(4), FindingKind::Setting, "Set-ClusterQuorum");
    let report = audit(&on_node(2));
    let kinds = Vec::from_iter(report.findings.iter().map(|it| it.kind));
    assert_eq!(kinds, [FindingKind::Failure], "{report}");
}

#[test]
fn a_node_that_is_down_or_paused_is_no_finding() {
    let with = |state| audit(&instance(4, SHARE).with("ClusterNode", "N4", "State", state));
    for (state, words) in [
        ("Down", "Broken now\n  node N4 is Down"),
        ("Paused", "warning: nodes are paused: N4"),
    ] {
        let report = with(state);
        assert_eq!(report.verdict, Verdict::Passed, "{report}");
        assert!(report.to_string().contains(words), "{report}");
    }
}

#[test]
fn a_guest_that_runs_on_a_node_and_is_no_role_is_a_finding() {
    let with = |row| {
        let mut cluster = hyper_v(2, SHARE);
        cluster.add("VM", row);
        cluster
    };
    let loose = with(json!({ "Name": "payroll", "IsClustered": false, "ComputerName": "n1" }));
    let fix = "Add-ClusterVirtualMachineRole -VMName 'payroll'";
    assert_only_finding(&loose, FindingKind::Guest, fix);
    let left_out = accepted::audit(&loose, "leave-out: [{ role: payroll, reason: test }]");
    assert!(
        left_out.summary().ends_with("left out: payroll"),
        "{left_out}"
    );
    for (row, is_named) in [
        (
            json!({ "Name": "payroll", "IsClustered": false, "State": "Off" }),
            false,
        ),
        (
            json!({ "Name": "payroll", "IsClustered": false, "ComputerName": "pc7" }),
            false,
        ),
        (json!({ "Name": "payroll", "State": "Running" }), true),
    ] {
        let report = audit(&with(row));
        assert_eq!(report.verdict, Verdict::Passed, "{report}");
        assert_eq!(report.summary().contains("payroll"), is_named, "{report}");
    }
}

#[test]
fn a_guest_needs_an_external_switch_on_its_host_and_on_another() {
    let with_types = |types: [&str; 2]| {
        let mut cluster = hyper_v(2, SHARE).with("VM", "vm1", "Switches", ["Guests", "Inner"]);
        for (host, kind) in ["N1", "N2"].into_iter().zip(types) {
            cluster = cluster
                .with("VMHost", host, "Switches", ["Guests", "Inner"])
                .with("VMHost", host, "SwitchType", [kind, "Private"]);
        }
        cluster
    };
    assert_eq!(audit(&with_types(["External"; 2])).verdict, Verdict::Passed);
    let fix = "Set-VMSwitch -ComputerName 'N1' -Name 'Guests'";
    for other in ["External", "Internal"] {
        assert_only_finding(
            &with_types(["Internal", other]),
            FindingKind::Unreachable,
            fix,
        );
    }
    let report = audit(&with_types(["External", "Internal"]));
    assert_eq!(
        report.findings[0].change.as_deref(),
        Some("Make it external with Set-VMSwitch: Guests on N2."),
        "{report}"
    );
}

#[test]
fn properties_without_effect_are_only_in_the_document() {
    let report = audit(&instance(2, SHARE).with("Cluster", "CLU1", "BlockCacheSize", 50));
    assert!(!report.to_string().contains("BlockCacheSize"), "{report}");
    assert!(
        serde_json::to_string(&report)
            .unwrap()
            .contains("BlockCacheSize")
    );
}
