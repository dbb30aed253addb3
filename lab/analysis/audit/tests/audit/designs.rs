//! Sound and weak clusters of the kinds that people run.

use audit::{FailureKind, Options, Report, Verdict};
use base::Rng;
use serde_json::json;

use super::windows::{Cluster, GIB, Witness};
use super::{audit, audit_with, read, seeds};

pub(crate) const SHARE: Witness = Witness::Share("fs9.corp.example");
pub(crate) const SALES: &str = "SQL Server (SALES)";

pub(crate) fn instance(nodes: usize, witness: Witness) -> Cluster {
    Cluster::new("2019", nodes, 1, witness).server("SQL Server", "SALES", 1)
}

fn group(nodes: usize, sites: usize, witness: Witness) -> Cluster {
    Cluster::new("2022", nodes, sites, witness).availability_group("orders")
}

pub(crate) fn hyper_v(nodes: usize, witness: Witness) -> Cluster {
    Cluster::new("2022", nodes, 1, witness).hyper_v()
}

pub(crate) fn azure_local(nodes: usize) -> Cluster {
    Cluster::new("2025", nodes, 1, Witness::Cloud).azure_local()
}

fn replicas(key: &str, name: &str, value: &str) -> Cluster {
    group(2, 1, SHARE).with("AvailabilityReplica", key, name, value)
}

fn kept_apart() -> Cluster {
    let mut apart = azure_local(2);
    let rule = json!({
        "Name": "dcs", "RuleType": "DifferentNode", "Enabled": 1, "Groups": ["vm1", "vm2"],
    });
    apart.add("ClusterAffinityRule", rule);
    apart
}

pub(crate) fn sound() -> [(&'static str, Cluster); 10] {
    [
        (
            "an instance with a disk witness",
            instance(2, Witness::Disk),
        ),
        (
            "two instances on three nodes",
            instance(3, SHARE).server("SQL Server", "HR", 2),
        ),
        (
            "a file server",
            Cluster::new("2016", 2, 1, SHARE).server("File Server", "FS1", 2),
        ),
        ("an availability group", group(2, 1, SHARE)),
        ("a group with a third replica", group(3, 1, Witness::Cloud)),
        ("a group at two sites", group(4, 2, Witness::Cloud)),
        ("two hosts of Hyper-V", hyper_v(2, Witness::Disk)),
        ("five hosts without a witness", hyper_v(5, Witness::None)),
        ("Azure Local on two nodes", azure_local(2)),
        ("Azure Local on four nodes", azure_local(4)),
    ]
}

/// Each with the cause that the audit has to name, and a part of its fix.
pub(crate) fn weak() -> Vec<(&'static str, &'static str, Cluster)> {
    let share = |it: Cluster, path| it.with("ClusterParameter", "SharePath", "Value", path);
    vec![
        (
            "there is no witness",
            "Set-ClusterQuorum",
            instance(2, Witness::None),
        ),
        (
            "no other node is a possible owner",
            "'Data of SALES' | Set-ClusterOwnerNode",
            instance(2, SHARE).with("PossibleOwners", "Data of SALES", "OwnerNodes", ["N1"]),
        ),
        (
            "quorum rests on the disk alone",
            "Set-ClusterQuorum",
            instance(2, Witness::Disk).with("ClusterQuorum", "Quorum", "QuorumType", "DiskOnly"),
        ),
        (
            "no other replica fails over automatically",
            r"N1\PROD\AvailabilityGroups\orders\AvailabilityReplicas\N2%5CPROD",
            replicas("orders", "failover_mode_desc", "MANUAL"),
        ),
        (
            "the automatic partner is not synchronized",
            "",
            replicas(
                r"N2\PROD",
                "synchronization_state_desc",
                "NOT SYNCHRONIZING",
            ),
        ),
        (
            "nodes have no vote: N2",
            "NodeWeight = 1",
            group(2, 2, SHARE).with("ClusterNode", "N2", "NodeWeight", 0),
        ),
        (
            "the witness share is on a node of the cluster",
            "Set-ClusterQuorum",
            share(group(2, 2, SHARE), r"\\10.2.0.2\w"),
        ),
        (
            "the witness share is in a role of the cluster",
            "Set-ClusterQuorum",
            share(hyper_v(2, SHARE), r"\\VM2.corp.example\w"),
        ),
        (
            "the other nodes lack memory",
            "",
            hyper_v(3, SHARE).with("VM", "vm2", "MemoryStartup", 56 * GIB),
        ),
        (
            "a virtual machine has files on a local disk of its node",
            "Move-VMStorage",
            azure_local(2).with("VM", "vm2", "Files", [r"D:\disks\vm2.vhdx"]),
        ),
        (
            "the priority is No Auto Start",
            "Priority = 2000",
            instance(2, SHARE).with("ClusterGroup", SALES, "Priority", 0),
        ),
        (
            "affinity rules keep roles on different nodes",
            "",
            kept_apart(),
        ),
    ]
}

/// Returns the collector's file and two sessions of the design at `place`; a sample has one.
fn forms(place: usize, cluster: &Cluster) -> impl Iterator<Item = String> {
    let mut forms = [
        cluster.file.to_string(),
        cluster.session(true),
        cluster.session(false),
    ];
    forms.rotate_left(place % 3);
    test_depth::sample(3, forms)
}

fn audit_of(cluster: &Cluster, options: &Options) -> Report {
    audit_with(read(&cluster.file.to_string()), options).report
}

fn counting(kind: FailureKind) -> Options {
    Options {
        fail_on: vec![kind],
        ..Options::default()
    }
}

#[test]
fn a_sound_cluster_passes_without_a_finding_or_a_warning() {
    for (place, (name, cluster)) in sound().into_iter().enumerate() {
        for report in forms(place, &cluster).map(|it| audit(&it)) {
            let is_quiet = report.findings.is_empty() && !report.to_string().contains("warning");
            assert!(
                report.verdict == Verdict::Passed && is_quiet,
                "{name}: {report}"
            );
        }
    }
}

#[test]
fn a_weak_cluster_fails_for_its_weakness_alone() {
    for (place, (cause, fix, cluster)) in weak().into_iter().enumerate() {
        for report in forms(place, &cluster).map(|it| audit(&it)) {
            let decisive = report.findings.iter().filter(|it| it.fails);
            assert_eq!(
                Vec::from_iter(decisive.map(|it| &it.cause)),
                [cause],
                "{report}"
            );
            let offered = report.findings[0]
                .fix
                .clone()
                .unwrap_or_default()
                .powershell;
            assert!(
                offered.contains(fix) && offered.is_empty() == fix.is_empty(),
                "{report}"
            );
            assert_eq!(report.findings[0].change.is_some(), fix.is_empty());
        }
    }
}

#[test]
fn the_collected_file_of_a_healthy_cluster_passes() {
    for seed in seeds(12) {
        let mut rng = Rng::new(seed, 0);
        let release = *rng
            .pick(&["2012", "2012r2", "2016", "2019", "2022", "2025"])
            .unwrap();
        let nodes = *rng.pick(&[2, 3, 4, 5]).unwrap();
        let sites = *rng.pick(&[1, 1, 2]).unwrap();
        let mut witnesses = vec![Witness::Disk, SHARE, Witness::Share("10.1.0.250")];
        witnesses.extend((release >= "2016").then_some(Witness::Cloud));
        witnesses.extend((nodes > 2).then_some(Witness::None));
        let mut cluster = Cluster::new(release, nodes, sites, *rng.pick(&witnesses).unwrap());
        for role in (0..4).filter(|_| rng.below(2) == 0) {
            cluster = match role {
                0 => cluster.server("SQL Server", "SALES", nodes),
                1 => cluster.server("File Server", "FS1", 2),
                2 => cluster.availability_group("orders"),
                _ if release >= "2016" && seed % 2 == 0 => cluster.azure_local(),
                _ => cluster.hyper_v(),
            };
        }
        let report = audit(&cluster.file.to_string());
        assert_eq!(
            report.verdict,
            Verdict::Passed,
            "seed {seed}: {report}\n{}",
            cluster.file
        );
    }
}

#[test]
fn the_failure_of_a_resource_and_a_cold_start_show_the_policies_of_a_role() {
    for (kind, section, name, value) in [
        (FailureKind::Resource, "ClusterResource", "RestartAction", 1),
        (
            FailureKind::Resource,
            "ClusterGroup",
            "FailoverThreshold",
            0,
        ),
        (
            FailureKind::ColdStart,
            "ClusterGroup",
            "ColdStartSetting",
            1,
        ),
    ] {
        let sound = instance(2, SHARE);
        let options = counting(kind);
        assert_eq!(audit_of(&sound, &options).verdict, Verdict::Passed);
        let report = audit_of(&sound.with(section, SALES, name, value), &options);
        assert_eq!(report.verdict, Verdict::Failed, "{report}");
        assert!(
            report.findings[0]
                .fix
                .as_ref()
                .unwrap()
                .powershell
                .contains(name),
            "{report}"
        );
    }
}

#[test]
fn the_site_of_a_witness_is_inferred_or_given_or_asked_for() {
    let verdict = |witness, at: Option<&str>| {
        let options = Options {
            witness_at: at.map(str::to_owned),
            ..counting(FailureKind::Site)
        };
        audit_of(&group(2, 2, witness), &options).verdict
    };
    assert_eq!(verdict(Witness::Share("10.1.0.250"), None), Verdict::Failed);
    assert_eq!(verdict(SHARE, None), Verdict::Inconclusive);
    assert_eq!(verdict(SHARE, Some("outside")), Verdict::Passed);
    assert_eq!(verdict(SHARE, Some("cluster network 2")), Verdict::Failed);
}

#[test]
fn an_array_on_a_node_fails_with_it() {
    let options = Options {
        array_at: Some("n2".to_owned()),
        ..Options::default()
    };
    let report = audit_of(&instance(2, SHARE), &options);
    assert_eq!(
        (report.verdict, &*report.findings[0].cause),
        (Verdict::Failed, "the array is lost too")
    );
}

#[test]
fn a_command_line_reaches_no_report_and_no_replay() {
    let mut cluster = instance(2, Witness::None).server("Generic Application", "APP", 1);
    let object = "Generic Application (APP)";
    let line = "app.exe /password:hunter2";
    cluster.add(
        "ClusterParameter",
        json!({ "ClusterObject": object, "Name": "CommandLine", "Value": line }),
    );
    let report = serde_json::to_string(&audit(&cluster.file.to_string())).unwrap();
    assert!(report.contains("generic-application") && !report.contains("hunter2"));
}

#[test]
fn a_command_that_was_not_run_is_asked_for_where_the_rest_gives_reason_to_doubt() {
    let mut two_subnets = instance(2, SHARE);
    two_subnets = two_subnets.with("ClusterNetwork", "Cluster", "Role", "ClusterAndClient");
    for (cluster, section) in [
        (two_subnets, "ClusterNetworkInterface"),
        (hyper_v(2, SHARE), "VMHost"),
    ] {
        assert_eq!(audit(&cluster.session(true)).verdict, Verdict::Passed);
        let rest = cluster
            .outputs(true)
            .into_iter()
            .filter(|it| it.0 != section);
        let report = audit(&rest.map(|it| it.1).collect::<String>());
        assert_eq!(report.verdict, Verdict::Inconclusive, "{report}");
        assert!(report.unknowns[0].command.contains(section), "{report}");
    }
}

#[test]
fn a_role_whose_server_has_failed_does_not_run_whatever_its_state() {
    let cluster = instance(2, SHARE).with("ClusterResource", "SQL Server", "State", "Failed");
    let report = audit(
        &cluster
            .with("ClusterGroup", SALES, "State", "PartialOnline")
            .session(true),
    );
    assert_eq!(
        (report.verdict, report.roles.len()),
        (Verdict::Inconclusive, 0)
    );
}

#[test]
fn a_quarantined_node_and_a_degraded_virtual_disk_are_broken() {
    let sound = || Cluster::new("2025", 3, 1, Witness::Cloud).azure_local();
    let broken = |it: Cluster| {
        let all = admin_api::defects(&read(&it.file.to_string()).snapshot);
        Vec::from_iter(all.into_iter().map(|it| it.kind))
    };
    assert_eq!(broken(sound()), []);
    for status in ["Quarantined", "Isolated"] {
        let down = sound().with("ClusterNode", "N3", "State", "Down");
        let cluster = down.with("ClusterNode", "N3", "StatusInformation", status);
        assert_eq!(broken(cluster), [admin_api::DefectKind::Node], "{status}");
    }
    let degraded = sound().with("VirtualDisk", "guests", "HealthStatus", "Warning");
    let defects = admin_api::defects(&read(&degraded.file.to_string()).snapshot);
    assert!(defects[0].text.contains("guests"), "{defects:?}");
    assert_eq!(broken(degraded), [admin_api::DefectKind::VirtualDisk]);
}
