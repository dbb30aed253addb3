//! If the audit of a cluster passes, so does its failover test.
//!
//! By default a design is played once, with all rounds. With the variable `ALL_PLANS` it is played
//! with each combination of rounds, and so is every listing of the fixtures whose audit passes.

use std::fs;

use import::{Model, TestPlan};
use lab_report::report::{StepType, Verdict};
use serde_json::json;

use super::designs::sound;
use super::windows::{Cluster, GIB, Witness};
use super::{audit, read, run};

/// The sets of rounds as bits: drains, restarts, power-offs and partitions.
const ALL_ROUNDS: u8 = 0b1111;
const DRAINS: u8 = 0b0001;
const RESTARTS: u8 = 0b0010;
const POWER_OFFS: u8 = 0b0100;
const PARTITIONS: u8 = 0b1000;

fn plays_all() -> bool {
    std::env::var_os("ALL_PLANS").is_some()
}

/// Returns the names and texts of the listings in a folder of the fixtures.
fn fixtures(folder: &str) -> Vec<(String, String)> {
    let folder = format!("{}/../../../fixtures/{folder}", env!("CARGO_MANIFEST_DIR"));
    let paths = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let paths = paths.filter(|it| it.extension().is_some_and(|it| it == "json" || it == "txt"));
    let mut all =
        Vec::from_iter(paths.map(|it| (it.display().to_string(), fs::read_to_string(it).unwrap())));
    all.sort();
    all
}

fn design(name: &str) -> String {
    let mut all = fixtures("designs").into_iter();
    all.find(|it| it.0.ends_with(name)).unwrap().1
}

fn plan_with(listing: &str, rounds: u8, change: impl FnOnce(&mut TestPlan)) -> String {
    let model = Model::of(&read(listing), None);
    let mut plan = TestPlan {
        clients: model.plan_clients(),
        drains: rounds & DRAINS != 0,
        restarts: rounds & RESTARTS != 0,
        power_offs: rounds & POWER_OFFS != 0,
        partitions: rounds & PARTITIONS != 0,
        ..TestPlan::default()
    };
    change(&mut plan);
    model.test_plan(&plan).unwrap().text
}

fn plan_of(listing: &str, rounds: u8) -> String {
    plan_with(listing, rounds, |_| {})
}

/// Plays a plan that has to pass, and returns its actions and faults.
fn played(plan: &str) -> Vec<String> {
    let report = run(plan);
    let failed = report.steps.iter().find(|it| it.verdict != Verdict::Passed);
    assert_eq!(
        report.verdict,
        Verdict::Passed,
        "{plan}{failed:?} {:?}",
        report.why
    );
    let steps = report.steps.into_iter();
    steps
        .skip_while(|it| it.name.as_deref() != Some(import::HEALTH_STEP))
        .filter(|it| matches!(it.step, StepType::Do | StepType::Fault))
        .map(|it| it.text)
        .collect()
}

fn count(steps: &[String], words: &str) -> usize {
    steps.iter().filter(|it| it.contains(words)).count()
}

/// Checks that the plans of a cluster pass, and that none does so by leaving a node out.
fn check_sound(name: &str, listing: &str) {
    eprintln!("{name}");
    let nodes = read(listing).snapshot.nodes.len();
    let first = if plays_all() { 0 } else { ALL_ROUNDS };
    for rounds in first..=ALL_ROUNDS {
        let plan = plan_of(listing, rounds);
        let steps = played(&plan);
        let has = |word: &str| count(&steps, word);
        if rounds == ALL_ROUNDS {
            assert!(has("drain") >= nodes && has("partition") > 0, "{plan}");
            assert_eq!([has("reboot"), has("power-off")], [nodes; 2], "{plan}");
        }
    }
}

#[test]
fn the_plan_of_each_generated_design_passes() {
    for (name, cluster) in test_depth::sample(4, sound()) {
        check_sound(name, &cluster.file.to_string());
    }
}

#[test]
fn the_plan_of_each_collected_design_passes() {
    for (name, listing) in test_depth::sample(4, fixtures("designs")) {
        check_sound(&name, &listing);
    }
}

#[test]
fn a_plan_passes_unless_the_audit_does_not() {
    let mut all = [fixtures("audit"), fixtures("listings")].concat();
    let mut passed = 0;
    let sample = [
        "instance-with-group-for-dr.txt",
        "votes-at-the-dr-site.txt",
        "rack-zones.txt",
    ];
    all.retain(|it| plays_all() || sample.iter().any(|name| it.0.ends_with(name)));
    for (name, listing) in all {
        let bytes = listing.clone().into_bytes();
        eprintln!("{name}");
        if import::read(&[import::Input { name, bytes }]).is_err() {
            continue;
        }
        let plan = plan_of(&listing, ALL_ROUNDS);
        if run(&plan).verdict == Verdict::Passed {
            passed += 1;
        } else {
            assert_ne!(audit(&listing).verdict, audit::Verdict::Passed, "{plan}");
        }
    }
    assert!(passed >= sample.len());
}

fn hosts(nodes: usize) -> Cluster {
    Cluster::new("2022", nodes, 1, Witness::Cloud).hyper_v()
}

fn with_rule(mut cluster: Cluster, kind: &str, is_soft: bool) -> Cluster {
    cluster.add(
        "ClusterAffinityRule",
        json!({
            "Name": "pair", "RuleType": kind, "Enabled": 1, "Groups": ["vm1", "vm2"],
            "SoftAntiAffinity": u8::from(is_soft),
        }),
    );
    cluster
}

#[test]
fn no_move_is_planned_that_the_cluster_forbids_and_the_plan_says_why() {
    let classes =
        |it: Cluster, name| it.with("ClusterGroup", name, "AntiAffinityClassNames", ["dc"]);
    let enforced = hosts(3).with("Cluster", "CLU1", "ClusterEnforcedAntiAffinity", 1);
    let together = hosts(3).with("ClusterGroup", "vm2", "OwnerNode", "N1");
    for (cluster, remark) in [
        (
            with_rule(hosts(3), "DifferentNode", false),
            "vm1 on N2, because the rule pair keeps it apart from vm2",
        ),
        (
            with_rule(hosts(3), "DifferentNode", true),
            "vm1 on N2, because that would break the rule pair",
        ),
        (
            with_rule(together, "SameNode", false),
            "vm1 on N2, N3, because that would break the rule pair",
        ),
        (
            classes(classes(enforced, "vm1"), "vm2"),
            "vm1 on N2, because the anti-affinity class dc keeps it apart from vm2",
        ),
        (
            hosts(3).with("VMHost", "N2", "MemoryCapacity", 24 * GIB),
            "vm1 on N2, because there is too little free memory",
        ),
        (
            hosts(3).with("ClusterGroup", "vm1", "LockedFromMoving", 1),
            "vm1 on N2, N3, because it is locked",
        ),
        (
            hosts(3).with("ClusterNode", "N2", "State", "Paused"),
            "moves of roles whose owner is paused: vm2",
        ),
    ] {
        let plan = plan_of(&cluster.file.to_string(), DRAINS);
        assert!(plan.contains(&format!("# Not tested: {remark}")), "{plan}");
        let steps = played(&plan);
        assert_eq!(count(&steps, "migrate, role: vm1, to: N2"), 0, "{plan}");
        assert!(count(&steps, "migrate, role: vm3") >= 2, "{steps:?}");
    }
}

#[test]
fn no_fault_is_planned_that_could_put_a_node_in_quarantine() {
    for (threshold, power_offs, partitions) in [(0, 3, 3), (1, 0, 0), (2, 3, 0)] {
        let cluster = hosts(3).with("Cluster", "CLU1", "QuarantineThreshold", threshold);
        let plan = plan_of(&cluster.file.to_string(), POWER_OFFS | PARTITIONS);
        assert_eq!(
            plan.contains("could put a node in quarantine"),
            threshold > 0
        );
        let steps = played(&plan);
        let counts = [count(&steps, "power-off"), count(&steps, "partition")];
        assert_eq!(counts, [power_offs, partitions], "{plan}");
    }
}

#[test]
fn a_cluster_without_an_address_or_a_witness_has_an_empty_core_group() {
    let mut cluster = Cluster::new("2022", 3, 1, Witness::None).server("File Server", "FS1", 2);
    for name in ["Cluster Name", "IP Address 1 (CLU1)"] {
        cluster = cluster.with(
            "ClusterResource",
            name,
            "ResourceType",
            "Distributed Network Name",
        );
    }
    let listing = cluster.file.to_string();
    assert_eq!(audit(&listing).verdict, audit::Verdict::Passed);
    let plan = plan_of(&listing, DRAINS);
    assert!(super::lab(&plan).cluster.addresses.is_empty(), "{plan}");
    assert_eq!(count(&played(&plan), "drain"), 3);
}

#[test]
fn the_groups_of_windows_are_moved_only_by_name_and_hidden_ones_are_not_in_the_lab() {
    let listing = design("azure-local-switchless.json");
    let plan = plan_of(&listing, 0);
    let mut moves = played(&plan);
    moves.retain(|it| !it.starts_with("migrate"));
    assert!(!moves.is_empty());
    assert_eq!(
        count(&moves, "Cluster Virtual Disk"),
        moves.len(),
        "{moves:?}"
    );
    assert!(plan.contains("# Not tested: moves of Windows' own groups"));
    assert!(
        plan.contains("# Not tested: groups that Get-ClusterGroup does not list: SyncTask, CAU")
    );
    assert!(!plan.contains("ClusterAwareUpdatingResource"), "{plan}");
    let named = plan_with(&listing, 0, |it| it.roles = vec!["SDDC Group".to_owned()]);
    assert_eq!(count(&played(&named), "SDDC Group"), 3, "{named}");
}

#[test]
fn of_many_guests_as_few_are_migrated_as_try_each_volume_on_each_host() {
    let listing = design("hyperv-san.json");
    let plan = plan_of(&listing, 0);
    let snapshot = read(&listing).snapshot;
    let volumes = snapshot.resources.iter().filter(|it| it.shared_volume);
    assert_eq!(
        plan.matches("do: migrate").count(),
        volumes.count(),
        "{plan}"
    );
    assert!(plan.contains("(--all-guests adds them)"), "{plan}");
    let all = plan_with(&listing, 0, |it| it.all_guests = true);
    assert_eq!(all.matches("do: migrate").count(), 11, "{all}");
}

#[test]
fn a_node_of_a_pool_is_drained_before_its_restart_and_repaired_after_it() {
    let cluster = Cluster::new("2025", 2, 1, Witness::Cloud).azure_local();
    let plan = plan_of(&cluster.file.to_string(), RESTARTS);
    let report = run(&plan);
    let words = ["drain", "reboot", "resume", "virtual-disk"];
    let steps = report.steps.iter();
    let order = steps.filter_map(|it| words.into_iter().find(|word| it.text.contains(word)));
    assert_eq!(Vec::from_iter(order), words.repeat(2), "{plan}");
}

#[test]
fn the_prediction_for_a_degraded_pool_does_not_pass() {
    let cluster = Cluster::new("2025", 2, 1, Witness::Cloud).azure_local();
    let cluster = cluster.with("VirtualDisk", "guests", "HealthStatus", "Warning");
    let plan = plan_of(&cluster.file.to_string(), DRAINS);
    assert!(plan.contains("# Cannot be judged: virtual disks are not healthy"));
    assert_eq!(run(&plan).verdict, Verdict::Inconclusive);
}

#[test]
fn the_plan_of_a_cluster_that_loses_quorum_fails() {
    let cluster = Cluster::new("2019", 2, 1, Witness::None).server("File Server", "FS1", 1);
    let plan = plan_of(&cluster.file.to_string(), ALL_ROUNDS);
    assert_eq!(run(&plan).verdict, Verdict::Failed);
}
