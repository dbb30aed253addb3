//! What counts as down, and as back, in logs that show only a part.

use why::{DownKind, Report};

use super::recovery::fixture;
use super::replays::replayed;
use super::rows::{log, report};

const LOST: &str = "20 [NETWORK] Lost connection to node elm";
const QUORUM: &str = "21 oak FailoverClustering 1177 The service ends because quorum was lost";
const BOOT: &str = "600 elm Kernel-Power 41 It starts";
const VIEW: &str =
    "620 [CORE] Node 1: New View is <ViewChanged joiners=(2) downers=() newView=301(1 2)";
const ONLINE: &str =
    "630 oak FailoverClustering 1201 successfully brought the clustered role 'ledger' online";

/// Explains rows of oak's log with a listing in which the witness works and elm has this state.
fn with_listing(rows: &[&str], elm: &str) -> Report {
    let listing = fixture("listings/witness-failed.txt")
        .replace("Witness Failed", "Witness Online")
        .replace("elm  Up  ", &format!("elm  {elm:4}"));
    let (rows, events): (Vec<&str>, _) = rows.iter().partition(|it| it.contains(" ["));
    replayed(&[
        ("oak_cluster.log".to_owned(), log(&rows)),
        ("events.txt".to_owned(), log(&events)),
        ("listing.txt".to_owned(), listing.into_bytes()),
    ])
}

fn kinds(report: &Report) -> Vec<DownKind> {
    report.down.iter().map(|it| it.kind).collect()
}

#[test]
fn a_view_with_the_number_of_a_lost_node_shows_it_back() {
    assert_eq!(kinds(&with_listing(&[LOST], "Up")), [DownKind::Node]);
    assert_eq!(kinds(&with_listing(&[LOST, VIEW], "Up")), []);
    assert_eq!(
        kinds(&with_listing(&[LOST, QUORUM, VIEW, ONLINE], "Up")),
        []
    );
    // Nodes without quorum have a view too.
    let report = with_listing(&[LOST, QUORUM, VIEW], "Up");
    assert_eq!(kinds(&report), [DownKind::Cluster, DownKind::Node]);
}

#[test]
fn a_conflict_between_logs_and_listing_is_reported() {
    for (rows, elm, words) in [
        (&[LOST][..], "Up", "The listing shows elm running"),
        (&[LOST, VIEW], "Down", "Only the listing shows elm down"),
    ] {
        let report = with_listing(rows, elm);
        let caveat = report.overview().unwrap().caveat.unwrap();
        assert!(
            report.down[0].is_disputed && caveat.contains(words),
            "{report}"
        );
    }
    assert!(!with_listing(&[LOST], "Down").down[0].is_disputed);
}

#[test]
fn a_role_that_starts_with_the_cluster_was_down_since_quorum_was_lost() {
    let before = ONLINE.replace("630", "19");
    let report = with_listing(&[&before, LOST, QUORUM, BOOT, VIEW, ONLINE], "Up");
    let outages = &report.incidents[0].outages;
    let outages = Vec::from_iter(outages.iter().map(|it| (it.role.as_str(), it.seconds)));
    assert_eq!(outages, [("ledger", Some(609.0))], "{report}");
    // If elm may have run on, so may the role.
    let report = with_listing(&[LOST, QUORUM, VIEW, ONLINE], "Up");
    assert!(report.incidents[0].outages.is_empty(), "{report}");
}

#[test]
fn a_disk_of_the_core_group_is_the_witness() {
    let rows = [
        "1 oak FailoverClustering 1069 resource 'Q' of type 'Physical Disk' in clustered role \
         'Cluster Group' failed",
        "900 oak FailoverClustering 1135 The node 'elm' was removed from the active list",
        &QUORUM.replace("21 ", "901 "),
    ];
    let report = report(&rows);
    assert_eq!(
        kinds(&report),
        [DownKind::Cluster, DownKind::Node, DownKind::Witness]
    );
    assert!(
        report.incidents[0].summary.contains("witness had failed"),
        "{report}"
    );
    assert_eq!(report.down[2].incident, Some(2), "{report}");
    // The copy keeps quorum by its dynamic votes, so all its machines are turned off.
    let report = with_listing(&rows, "Up");
    let forced = report.recovery.steps.last().unwrap();
    assert_eq!(forced.trial, why::Trial::Worked, "{report}");
}
