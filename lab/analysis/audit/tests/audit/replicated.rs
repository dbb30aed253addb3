//! Stretch clusters with Storage Replica.

use audit::{DataAtRisk, Options, PlayedFailure, Report, Verdict};
use serde_json::json;

use super::windows::{Cluster, Witness};

const ROLE: &str = "File Server (FS1)";

fn two_sites() -> Cluster {
    Cluster::new("2022", 4, 2, Witness::Cloud)
}

fn file_server() -> Cluster {
    two_sites().server("File Server", "FS1", 1)
}

/// Adds what Get-SRGroup and Get-SRPartnership list.
fn listed(mut cluster: Cluster, mode: &str, status: &str, volume: &str) -> Cluster {
    let groups = [("RG1", true), ("RG2", false)].map(|(name, is_source)| {
        json!({
            "Name": name, "IsPrimary": is_source, "IsAutoFailover": mode == "Synchronous",
            "ReplicationMode": mode, "ReplicationStatus": status,
            "DataVolumes": if is_source { volume } else { "" },
        })
    });
    cluster.file["SRGroup"] = json!(groups);
    cluster.file["SRPartnership"] = json!([{ "SourceRGName": "RG1", "DestinationRGName": "RG2" }]);
    cluster
}

fn audit(mode: &str, status: &str) -> Report {
    listed(file_server().replicated(), mode, status, "E:").audit(&Options::default())
}

fn loss_of_source(report: &Report) -> &PlayedFailure {
    let mut hits = report
        .failures
        .iter()
        .filter(|it| !it.data_at_risk.is_empty());
    let hit = hits.next().unwrap_or_else(|| panic!("{report}"));
    assert!(hits.next().is_none(), "{report}");
    hit
}

#[test]
fn a_synchronous_copy_in_sync_survives_the_loss_of_its_source() {
    let report = audit("Synchronous", "ContinuouslyReplicating");
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    assert!(
        report.findings.is_empty() && report.caveats.is_empty(),
        "{report}"
    );
    assert!(report.failures.iter().all(|it| !it.does_harm()), "{report}");
    let loss = loss_of_source(&report);
    assert_eq!(loss.data_at_risk[ROLE], DataAtRisk::None);
    assert!(loss.outages[ROLE].seconds > 20.0);
    assert!(
        report.to_string().contains("; no write is lost"),
        "{report}"
    );
}

#[test]
fn other_copies_leave_the_role_down_and_data_at_risk() {
    for (mode, status, risk, cause) in [
        (
            "Asynchronous",
            "ContinuouslyReplicating_InRPO",
            DataAtRisk::LastWrites,
            "by itself",
        ),
        (
            "Synchronous",
            "WaitingForDestination",
            DataAtRisk::SinceBehind,
            "not in sync",
        ),
        (
            "Synchronous",
            "InitialBlockCopy",
            DataAtRisk::SinceBehind,
            "not in sync",
        ),
    ] {
        let report = audit(mode, status);
        let loss = loss_of_source(&report);
        assert_eq!(loss.data_at_risk[ROLE], risk);
        assert!(loss.outages[ROLE].stays_down, "{report}");
        assert!(!report.findings.is_empty(), "{report}");
        assert!(
            report.findings.iter().all(|it| it.cause.contains(cause)),
            "{report}"
        );
        let is_named = report
            .summary()
            .contains("broken now: the replicated disks of");
        assert_eq!(is_named, risk == DataAtRisk::SinceBehind, "{report}");
    }
}

#[test]
fn a_state_that_was_not_collected_is_assumed_in_the_headline() {
    let summary = file_server()
        .replicated()
        .audit(&Options::default())
        .summary();
    assert!(summary.starts_with("passed"), "{summary}");
    assert!(
        summary.contains("assumed to be synchronous and in sync"),
        "{summary}"
    );
}

#[test]
fn a_disk_without_a_copy_keeps_its_role_at_one_site() {
    let cluster = file_server().disk("Archive").replicated();
    let report =
        listed(cluster, "Synchronous", "ContinuouslyReplicating", "E:").audit(&Options::default());
    let summary = report.summary();
    assert!(
        summary.contains(", but not always the loss of a site"),
        "{report}"
    );
    assert_eq!(
        loss_of_source(&report).data_at_risk[ROLE],
        DataAtRisk::NoCopy
    );
    let change = report.findings[0].change.as_ref().unwrap();
    assert!(change.ends_with(&format!("a disk of {ROLE}.")), "{report}");
}

#[test]
fn an_asynchronous_copy_takes_over_by_itself_only_after_2016() {
    for (release, stays_down) in [("2016", true), ("2019", false)] {
        let cluster = Cluster::new(release, 4, 2, Witness::Cloud).server("File Server", "FS1", 1);
        let status = "ContinuouslyReplicating_InRPO";
        let report = listed(cluster.replicated(), "Asynchronous", status, "E:")
            .with("SRGroup", status, "IsAutoFailover", true)
            .audit(&Options::default());
        let outage = loss_of_source(&report).outages[ROLE];
        assert_eq!(outage.stays_down, stays_down, "{report}");
        let risk = format!("; data at risk with its site: the last writes of {ROLE}");
        assert!(report.summary().contains(&risk), "{report}");
    }
}

#[test]
fn a_copy_is_in_another_cluster_only_if_its_computer_or_the_one_site_says_so() {
    let one_end = |computer: Option<&str>| {
        collected(|cluster| {
            let mut cluster = cluster.without(&["769ed871-af03-5f7f-9766-5bc4fa35ff25"]);
            cluster.remove("SRGroup", "Replication 2");
            cluster.file["SRPartnership"][0]["SourceComputerName"] = json!("CLU1");
            cluster.file["SRPartnership"][0]["DestinationComputerName"] = json!(computer);
            cluster
        })
    };
    let unknown = one_end(None).to_string();
    assert!(
        unknown.contains("which disks Storage Replica copies"),
        "{unknown}"
    );
    let foreign = one_end(Some("CLU2.corp.example")).to_string();
    assert!(foreign.contains("in another cluster"), "{foreign}");
    assert!(
        !foreign.contains("which disks Storage Replica"),
        "{foreign}"
    );
}

#[test]
fn guests_on_a_replicated_shared_volume_share_its_risk() {
    let cluster = two_sites().hyper_v().log_group().replicated();
    let volume = r"C:\ClusterStorage\guests\";
    let report = listed(
        cluster,
        "Asynchronous",
        "ContinuouslyReplicating_InRPO",
        volume,
    );
    let report = report.audit(&Options::default());
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    let loss = loss_of_source(&report);
    for guest in ["vm1", "vm2", "vm3", "vm4"] {
        assert_eq!(loss.data_at_risk[guest], DataAtRisk::LastWrites, "{report}");
    }
}

/// The fixture is a whole file of the collector, with sites and possible owners.
fn collected(change: impl FnOnce(Cluster) -> Cluster) -> Report {
    let mut cluster = two_sites();
    let text = include_str!("../../../../../fixtures/audit/storage-replica-5.json");
    cluster.file = serde_json::from_str(text).unwrap();
    let fail_on = vec![audit::FailureKind::Site];
    change(cluster).audit(&Options {
        fail_on,
        ..Options::default()
    })
}

#[test]
fn the_last_site_is_checked_while_the_other_is_down() {
    let report = collected(|mut cluster| {
        for node in ["ash", "fir"] {
            cluster = cluster.with("ClusterNode", node, "State", "Down");
            cluster = cluster.with("ClusterNode", node, "DynamicWeight", "0");
        }
        let cluster = cluster.with(
            "ClusterNetwork",
            "Cluster Network 2",
            "State",
            "Unavailable",
        );
        let destination = "769ed871-af03-5f7f-9766-5bc4fa35ff25";
        let cluster = cluster.with("ClusterGroup", destination, "OwnerNode", "oak");
        cluster.with(
            "SRGroup",
            "Replication 1",
            "ReplicationStatus",
            "WaitingForDestination",
        )
    });
    assert_eq!(report.verdict, Verdict::Failed, "{report}");
    assert_eq!(
        loss_of_source(&report).data_at_risk["FS1"],
        DataAtRisk::SinceBehind
    );
}

#[test]
fn a_role_that_is_tied_to_one_site_is_not_blamed_on_its_addresses() {
    let server = r"File Server (\\FS1)";
    let report = collected(|it| it.with("PossibleOwners", server, "OwnerNodes", ["oak", "elm"]));
    assert_eq!(report.verdict, Verdict::Failed, "{report}");
    let mut causes = report.findings.iter().map(|it| &it.cause);
    assert!(causes.all(|it| it.contains("possible owner")), "{report}");
}

#[test]
fn a_source_with_a_node_down_still_has_its_data_at_risk() {
    let report = collected(|mut cluster| {
        for group in ["Replication 1", "Replication 2"] {
            cluster = cluster.with("SRGroup", group, "ReplicationMode", "Asynchronous");
            cluster = cluster.with("SRGroup", group, "IsAutoFailover", false);
        }
        let cluster = cluster.with("ClusterNode", "elm", "State", "Down");
        let cluster = cluster.with("Cluster", "CLU1", "WitnessDynamicWeight", "0");
        cluster.with("ClusterNode", "elm", "DynamicWeight", "0")
    });
    let mut failures = report.failures.iter();
    let at = failures.position(|it| it.failure == "site North fails");
    let at = at.unwrap_or_else(|| panic!("{report}"));
    assert_eq!(
        report.failures[at].data_at_risk["FS1"],
        DataAtRisk::LastWrites
    );
    // Starting the node does not help: it fails with its site.
    let mut findings = report
        .findings
        .iter()
        .filter(|it| it.failures.contains(&at));
    assert!(
        findings.all(|it| it.cause.contains("by itself")),
        "{report}"
    );
}
