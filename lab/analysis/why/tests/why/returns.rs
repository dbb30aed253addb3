//! What counts as down, and as back, in logs that show only a part.

use lab_report::cluster_log::windows_file;
use why::{Cause, Certainty, DownKind, Report};

use super::labs::files_of;
use super::recovery::fixture;
use super::replays::replayed;
use super::report_of_files;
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
    assert_eq!(forced.trial, why::StepOutcome::Worked, "{report}");
}

#[test]
fn a_loss_of_all_nodes_at_once_is_an_outage_although_no_node_logs_it() {
    let lab = lab_of!(
        "n[1-3]",
        "  roles:
    app: { resources: { prog: { type: Generic Application, command: sleep 9999 } } }
    files:
      resources:
        ip: { type: IP Address, address: 10.1.1.101 }
        name: { type: Network Name, name: FS1, depends: ip }
        server: { type: Generic Application, command: sleep 9999, depends: name }
scenario: [{ run: 5s }, { fault: { node: all, do: power-off, for: 4m } }, { run: 10m }]"
    );
    let mut files = files_of(lab, 5);
    let report = replayed(&files);
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    assert_eq!(
        (incident.cause, incident.certainty),
        (Cause::NodeDown, Certainty::Likely)
    );
    let is_right = |it: &&why::LoggedOutage| (330.0..340.0).contains(&it.seconds.unwrap());
    assert_eq!(
        incident.outages.iter().filter(is_right).count(),
        3,
        "{report}"
    );
    assert_eq!(kinds(&report), []);

    // The others may have run on.
    let report = replayed(&files[..1]);
    let incident = &report.incidents[0];
    assert!(incident.possible.contains(&Cause::NodeDown), "{report}");
    assert!(
        incident.outages.is_empty() && report.down.is_empty(),
        "{report}"
    );

    let boot =
        |node| format!("2026-01-01 00:05:00 Error n{node}.example Kernel-Power 41 It starts\n");
    files.push((
        "events".to_owned(),
        String::from_iter((1..=3).map(boot)).into_bytes(),
    ));
    let report = replayed(&files);
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    assert_eq!(incident.certainty, Certainty::Proven, "{report}");
}

#[test]
fn the_listing_gives_a_resource_its_role_and_shows_failures_that_the_logs_lack() {
    let listing = fixture("listings/witness-failed.txt")
        .replace("Witness Failed", "Witness Online")
        .replace("ledger             Online", "Ledger Service     Failed")
        .replace(
            "ledger        oak       Online",
            "ledger        oak       Failed",
        );
    let explain = |row| {
        let files = [
            ("log", log(&[row])),
            ("listing.txt", listing.clone().into_bytes()),
        ];
        replayed(&files.map(|(name, bytes)| (name.to_owned(), bytes)))
    };
    let report = explain("5 [RHS] Resource Ledger Service IsAlive has indicated failure.");
    assert_eq!(report.incidents[0].outages[0].role, "ledger", "{report}");
    assert_eq!(report.incidents[0].replays.len(), 1, "{report}");
    let report = explain(VIEW);
    assert_eq!(report.down[0].state, "has failed with Ledger Service");
    assert!(
        report.recovery.steps[0]
            .text
            .starts_with("No row shows when or why ledger"),
        "{report}"
    );
}

#[test]
fn the_loss_of_a_node_is_replayed_although_the_listing_has_it_down() {
    let report = with_listing(
        &[super::rows::WARNING.replace("n2", "elm").as_str(), LOST],
        "Down",
    );
    let replay = report.incidents[0].replays.first().expect("a replay");
    assert!(
        replay.milestones.iter().all(|it| it.simulated.is_some()),
        "{report}"
    );
}

#[test]
fn the_loss_of_the_witness_is_replayed_although_the_listing_has_it_failed() {
    let row = "5 oak FailoverClustering 1069 resource 'File Share Witness' of type 'File Share \
               Witness' in clustered role 'Cluster Group' failed";
    let check = "1 [RHS] Resource File Share Witness IsAlive has indicated failure.";
    let listing = fixture("listings/witness-failed.txt").into_bytes();
    let files = [("log", log(&[check, row])), ("listing.txt", listing)];
    let report = replayed(&files.map(|(name, bytes)| (name.to_owned(), bytes)));
    assert!(
        report.incidents[0].replays[0].differences.is_empty(),
        "{report}"
    );
}

#[test]
fn a_listing_from_an_earlier_outage_does_not_choose_the_repair() {
    let listing = fixture("listings/witness-failed.txt")
        .replace("Witness Failed", "Witness Online")
        .replace(
            "ledger        oak       Online",
            "ledger        oak       Failed",
        )
        .replace(
            "ledger             Online",
            "Data               Failed ledger        Physical Disk\nprog               Online",
        );
    let failed = |at, name, kind| {
        format!(
            "{at} oak FailoverClustering 1069 resource '{name}' of type '{kind}' in \
             clustered role 'ledger' failed"
        )
    };
    for (name, kind, repair) in [
        ("prog", "Generic Application", "Correct the cause"),
        ("Data", "Physical Disk", "Repair the storage of Data"),
    ] {
        let rows = log(&[
            &failed(5, "Data", "Physical Disk"),
            ONLINE,
            &failed(3000, name, kind),
        ]);
        let files = [("log", rows), ("listing.txt", listing.clone().into_bytes())];
        let report = replayed(&files.map(|(name, bytes)| (name.to_owned(), bytes)));
        let mut repairs = report
            .recovery
            .steps
            .iter()
            .filter(|it| !it.text.starts_with("Look"));
        assert!(repairs.next().unwrap().text.starts_with(repair), "{report}");
        assert!(!report.down[0].is_disputed);
    }
}

#[test]
fn a_log_that_is_cut_off_does_not_show_that_its_node_fell_silent() {
    let lab = lab_of!(
        "n[1-3]",
        "scenario: [{ run: 1m }, { fault: { node: n1, do: power-off }, run: 1m }]"
    );
    let mut files = files_of(lab, 5);
    let report = replayed(&files);
    assert!(report.notes.is_empty(), "{report}");
    assert_eq!(report.incidents[0].certainty, Certainty::Likely);
    let length = files[0].1.len();
    files[0].1.truncate(length - 21);
    let report = replayed(&files);
    assert!(report.notes[0].contains("may be cut off"), "{report}");
    assert_eq!(report.incidents[0].certainty, Certainty::Unknown);
}

#[test]
fn a_node_that_restarts_often_does_not_hide_an_earlier_loss_of_all_nodes() {
    let row = |process: u32, second: u32, text: &str| {
        let hour = second / 3_600;
        let minute = second / 60 % 60;
        let time = format!("2025/03/24-{hour:02}:{minute:02}:{:02}.000", second % 60);
        format!("{process:08x}.00000b24::{time} INFO  {text}\n")
    };
    let runs = |process, second| row(process, second, "[DM] Paxos tag updated");
    let dark = [runs(1, 0), runs(1, 600), runs(2, 1_800)].concat();
    for (end, restarts) in [("[CS] Service Stopped", 300), ("[DM] Checkpoint", 3_100)] {
        let cycle = |count: u32| {
            let second = 9_000 + 20 * count;
            row(2 + count, second, end) + &runs(3 + count, second + 10)
        };
        let cycles = String::from_iter((0..restarts).map(cycle));
        let logs = [("oak", dark.clone() + &cycles), ("elm", dark.clone())];
        let whole = |node, log| windows_file(node, &format!("Current node: name ({node})\n{log}"));
        let report = report_of_files(&logs.map(|(node, log)| whole(node, log)));
        let mut summaries = report.incidents.iter().map(|it| &it.summary);
        let notes = report.notes.join("\n");
        assert!(
            summaries.any(|it| it.starts_with("The whole cluster went down, as elm and oak")),
            "{end}: {notes}"
        );
        let omitted = format!("{} older incidents are left out", 3_101 - 200);
        assert_eq!(notes.contains(&omitted), restarts == 3_100, "{notes}");
    }
}
