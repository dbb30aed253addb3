//! The audit plays from the present state, and says what it rests on.

use audit::{FailureKind, Options, Report, Verdict};
use serde_json::json;

use super::designs::{SHARE, azure_local, hyper_v, instance};
use super::windows::{Cluster, GIB, Witness};
use super::{failure, run};

fn with_drains(cluster: &Cluster) -> Report {
    let fail_on = vec![FailureKind::Node, FailureKind::Drain];
    cluster.audit(&Options {
        fail_on,
        ..Options::default()
    })
}

#[test]
fn a_drain_needs_the_memory_in_use_and_a_failover_that_of_the_start() {
    let using = |gibibytes: u64| {
        let grow = |it: Cluster, name| it.with("VM", name, "MemoryAssigned", gibibytes * GIB);
        with_drains(&["vm1", "vm2"].into_iter().fold(hyper_v(2, SHARE), grow))
    };
    assert_eq!(using(30).verdict, Verdict::Passed);
    let report = using(40);
    assert_eq!(report.summary(), "failed: a drain leaves vm1, vm2 behind");
    let finding = &report.findings[0];
    assert!(
        finding.change.as_ref().unwrap().contains("add 16 GiB"),
        "{report}"
    );
    assert_eq!(
        run(&finding.lab).verdict,
        lab_report::report::Verdict::Failed
    );
}

#[test]
fn a_guest_needs_its_virtual_switch_on_another_host() {
    let with_switch_on_n2 = |name: &str| {
        let cluster = hyper_v(2, SHARE).with("VM", "vm1", "Switches", ["Guests"]);
        let cluster = cluster.with("VMHost", "N1", "Switches", ["Guests"]);
        with_drains(&cluster.with("VMHost", "N2", "Switches", [name]))
    };
    assert_eq!(with_switch_on_n2("guests").verdict, Verdict::Passed);
    let report = with_switch_on_n2("Guest");
    let change = report.findings[0].change.as_deref();
    assert_eq!(
        change,
        Some("Create it with New-VMSwitch: Guests on N2."),
        "{report}"
    );
    assert_eq!(failure(&report, "node N1 is drained").undrained, ["vm1"]);
}

#[test]
fn a_degraded_mirror_survives_the_loss_of_a_node_only_with_a_third_copy() {
    let degraded = |nodes| {
        let cluster = azure_local(nodes).with("VirtualDisk", "guests", "HealthStatus", "Warning");
        cluster.audit(&Options::default())
    };
    let two = degraded(2);
    let four = degraded(4);
    assert_eq!(
        (two.verdict, four.verdict),
        (Verdict::Failed, Verdict::Inconclusive),
        "{four}"
    );
    for node in ["N1", "N2"] {
        assert!(
            failure(&two, &format!("node {node} fails")).does_harm(),
            "{two}"
        );
        assert!(
            !failure(&four, &format!("node {node} fails")).does_harm(),
            "{four}"
        );
        assert!(
            failure(&four, &format!("node {node} is drained")).does_harm(),
            "{four}"
        );
    }
}

#[test]
fn a_long_outage_names_its_wait_and_the_setting() {
    let report = hyper_v(2, SHARE).audit(&Options::default());
    let waited = failure(&report, "node N1 fails").waited.clone().unwrap();
    assert!(
        waited.contains("the isolated host") && waited.contains("ResiliencyDefaultPeriod"),
        "{waited}"
    );
    assert!(report.to_string().contains(&waited) && report.html().contains("ResiliencyDefault"));
    assert_eq!(failure(&report, "node N1 is drained").waited, None);
}

#[test]
fn in_azure_the_fix_is_a_cloud_witness_and_says_where_microsoft_differs() {
    for (witness, differs) in [(Witness::None, false), (Witness::Disk, true)] {
        let cluster = hyper_v(2, witness).with("Cluster", "CLU1", "DetectedCloudPlatform", "Azure");
        let cluster = cluster.with(
            "ClusterQuorum",
            "Majority",
            "QuorumType",
            match differs {
                true => "DiskOnly",
                false => "Majority",
            },
        );
        let report = cluster.audit(&Options::default());
        let fix = &report.findings[0].fix.as_ref().unwrap().powershell;
        assert!(fix.contains("-CloudWitness"), "{report}");
        assert_eq!(
            fix.contains("Microsoft advises otherwise"),
            differs,
            "{fix}"
        );
    }
}

#[test]
fn data_that_labs_do_not_model_is_named_in_the_headline() {
    let with_type = |name: &str| {
        let cluster = instance(2, SHARE).server("Generic Service", "MAIL", 2);
        let cluster = cluster.with("ClusterResource", "Data of MAIL", "ResourceType", name);
        cluster.audit(&Options::default()).summary()
    };
    let summary = with_type("Microsoft Exchange Database Instance");
    assert!(summary.starts_with("passed") && summary.contains("not judged: the data of"));
    assert!(
        summary.ends_with("Instance: Generic Service (MAIL)"),
        "{summary}"
    );
    assert!(with_type("DataKeeper Volume").contains("assumed to be in sync"));
    assert!(!with_type("Physical Disk").contains("not judged"));

    let mut bare = Cluster::new("2019", 3, 1, Witness::None);
    for section in [
        "ClusterResource",
        "PossibleOwners",
        "ClusterResourceDependency",
        "ClusterParameter",
    ] {
        (bare.file[section], bare.file["Counts"][section]) = (json!([]), json!(0));
    }
    let summary = bare.audit(&Options::default()).summary();
    assert!(
        summary.starts_with("passed") && summary.ends_with("of Exchange"),
        "{summary}"
    );
}
