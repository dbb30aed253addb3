//! The first error of a failure is found and decoded, and other rows do not get in its way.

use std::io::Cursor;

use base::Rng;
use logs::{Options, Reader};
use why::{Cause as C, Report};

use super::report_of_files;
use super::rows::{CASES, log, report};

/// Rows, the causes of their incidents, and parts of the first summary.
#[rustfmt::skip]
pub(super) const REASONS: &[(&[&str], &[C], &[&str])] = &[
    (&["5 ERR [RES] Queue <mq>: The store does not open, status 32.",
        "6 ERR [RES] Queue <mq>: Giving up, status 87.",
        "6 ERR [RHS] Online for resource mq failed."],
        &[C::OnlineFailed], &["mq", "store does not open", "ERROR_SHARING_VIOLATION"]),
    (&["9 n1 FailoverClustering 1069 resource 'r' of type 'T' in clustered role 'g' failed. \
        The error code was '0x70'"], &[C::Unknown], &["r failed on n1", "disk is full"]),
    (&["1 n1 mpio 23 No path is left",
        "20 n1 FailoverClustering 1792 Resource name: d Device Number: 2 Error Code: 1167"],
        &[C::StorageLost], &["disk d", "NOT_CONNECTED"]),
    // Neither another disk nor another node explains it.
    (&["1 n1 disk 153 A request for Disk 7 is repeated", "2 n2 mpio 23 No path is left",
        "20 n1 FailoverClustering 1792 Resource name: d Device Number: 2 Error Code: 5"],
        &[C::Unknown; 3], &["access is denied"]),
    (&["1 [RCM] rcm::RcmApi::MoveGroup: (vm, 2)",
        "4 n1 Hyper-V-High-Availability 21502 Live migration of 'Virtual Machine vm' failed. \
         No room (0x8007000E)."], &[C::Unknown], &["migration of vm", "ERROR_OUTOFMEMORY"]),
    (&["4 n1 Hyper-V-VMMS 21024 A migration for 'vm' failed.",
        "4 n1 Hyper-V-VMMS 20306 No connection for a migration with host 'n2' (0x8007274C)."],
        &[C::Unknown], &["migration of vm", "WSAETIMEDOUT"]),
    (&["1 spid9s Error: 1101, Severity: 17, State: 1.", "1 spid9s No page is free.",
        "2 spid9s Error: 912, Severity: 21, State: 2.", "2 spid9s A script met error 1101."],
        &[C::OnlineFailed], &["SQL Server", "No page is free\"."]),
    (&["20 n1 FailoverClustering 1135 The node 'n2' was removed from the active list",
        "300 n2 BugCheck 1001 The bugcheck was: 0x00000133"],
        &[C::NodeDown], &["n2 crashed", "DPC_WATCHDOG_VIOLATION"]),
    (&["19 n2 Service Control Manager 7031 The Cluster Service service terminated unexpectedly.",
        "20 n1 FailoverClustering 1135 The node 'n2' was removed from the active list"],
        &[C::Unknown], &["cluster service on n2 ended"]),
    (&["1 n1 FailoverClustering 1196 resource 'fs' has no record, for this reason: No key."],
        &[C::Unknown], &["fs", "DNS [1196]: No key"]),
    (&["1 ERR [RES] SQL Server Availability Group <a>: [hadrag] Lease timeout detected",
        "9 ERR [RES] SQL Server Availability Group <b>: [hadrag] SQL server service is not alive"],
        &[C::LeaseTimeout, C::SqlServiceStopped], &["a", "time"]),
];

/// Rows about other objects and nodes, without their time.
const UNRELATED: &[&str] = &[
    "n9 FailoverClustering 5120 Volume 'V9' ('D9') is in a paused state because of '(c0130021)'",
    "n1 FailoverClustering 5120 Volume 'V9' ('D9') is in a paused state because of '(c000020c)'",
    "n1 FailoverClustering 1196 resource 'other' has no record",
    "n9 FailoverClustering 1069 resource 'x' of type 'T' in clustered role 'y' failed",
    "n1 DistributedCOM 10016 A program lacks a right",
    "n1 Service Control Manager 7031 The Spooler service terminated unexpectedly.",
    "ERR [RES] Queue <z>: No counters, status 2.",
    "ERR [API] No such resource, status = 5007",
];

#[test]
fn the_failed_object_and_its_first_error_are_named_also_without_phrases() {
    for (rows, causes, parts) in REASONS {
        let mut reader = Reader::without_phrases();
        reader.read("log", Cursor::new(log(rows))).unwrap();
        let bare = Report::of(&reader.finish(Options::default()), None);
        let report = report(rows);
        assert_eq!(
            Vec::from_iter(report.incidents.iter().map(|it| it.cause)),
            *causes,
            "{report}"
        );
        for report in [report, bare] {
            assert!(
                parts
                    .iter()
                    .all(|it| report.incidents[0].summary.contains(it)),
                "{report}"
            );
            // A wrapped command could not be pasted.
            let commands = report.recovery.steps.iter().flat_map(|it| &it.commands);
            assert!(
                format!("{report:60}")
                    .lines()
                    .filter(|line| !commands.clone().any(|it| it == line.trim()))
                    .all(|it| it.chars().count() <= 60)
            );
        }
    }
}

#[test]
fn unrelated_rows_change_no_cause() {
    let extracts = REASONS
        .iter()
        .map(|it| it.0)
        .chain(CASES.iter().map(|it| it.0));
    for (rows, seed) in extracts.flat_map(|rows| (0..40).map(move |seed| (rows, seed))) {
        let before = report(rows).incidents.remove(0);
        let mut rng = Rng::new(seed, 2);
        let more =
            [30, 30, 200].map(|it| format!("{} {}", rng.below(it), rng.pick(UNRELATED).unwrap()));
        let after = report(&[rows, &more.each_ref().map(String::as_str)].concat());
        // A join is reported only where nothing else is.
        let is_kept = before.summary.contains("joined")
            || after.incidents.iter().any(|it| {
                (it.cause, it.certainty, it.class, it.start)
                    == (before.cause, before.certainty, before.class, before.start)
            });
        assert!(is_kept, "{rows:?} {more:?}\n{after}");
    }
}

#[test]
fn days_of_chronic_errors_are_listed_once_and_hide_no_reason() {
    let row = |at: u32, text: &str| {
        format!(
            "0a10.0b24::2025/03/{}-{:02}:{:02}:{:02}.000 ERR {text}\n",
            14 + at / 86_400,
            at / 3_600 % 24,
            at / 60 % 60,
            at % 60
        )
    };
    let mut text: String = (0..30_000)
        .map(|it| row(it * 10, &format!("[RES] Queue <mq>: No counter {it}.")))
        .collect();
    text += &row(300_000, "[RES] Queue <mq>: The store is gone.");
    text += &row(300_000, "[RHS] Online for resource mq failed.");
    let report = report_of_files(&[("log".to_owned(), text.into())]);
    let ([incident], [background]) = (&report.incidents[..], &report.background[..]) else {
        panic!("{report}")
    };
    assert_eq!(
        (incident.row.as_ref().unwrap().line, background.count),
        (30_001, 30_000)
    );
    assert!(report.html().contains("<circle"));
}

#[test]
fn no_fault_takes_a_row_of_success() {
    let request = "1 [RCM] rcm::RcmApi::MoveGroup: (g, 2)";
    for (next, cause) in [
        ("9 [RCM] Group move for g has completed", C::NoFault),
        ("9 [RCM] Nothing else", C::Unknown),
        (
            "9 [RCM] TransitionToState(g) OnlinePending-->ProcessingFailure.",
            C::Unknown,
        ),
        ("9 ERR [RES] Queue <g>: It is stuck", C::Unknown),
        ("9 [RHS] Online for resource r failed.", C::OnlineFailed),
    ] {
        assert_eq!(
            Vec::from_iter(report(&[request, next]).incidents.iter().map(|it| it.cause)),
            [cause],
            "{next}"
        );
    }
}

#[test]
fn the_side_effects_of_a_completed_move_are_no_incidents() {
    let report = report(&[
        "1 [RCM] rcm::RcmApi::MoveGroup: (g, 2)",
        "2 [RCM] TransitionToState(mq) Online-->OfflineCallIssued.",
        "2 [RCM] TransitionToState(Virtual Machine g) Online-->OfflineCallIssued.",
        "3 ERR [RES] Queue <mq>: A query was cancelled",
        "8 [RCM] TransitionToState(mq) OnlinePending-->Online.",
        "9 [RCM] Group move for g has completed",
    ]);
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    assert_eq!(incident.cause, C::NoFault);
    assert_eq!(
        Vec::from_iter(incident.outages.iter().map(|it| it.seconds)),
        [Some(6.0)]
    );
}

#[test]
fn a_primary_that_becomes_a_secondary_has_ended_its_outage() {
    let row = |at, from, to| {
        format!("{at} spid1 availability group 'g' has changed from '{from}' to '{to}'")
    };
    let report = report(&[
        &row(1, "PRIMARY_NORMAL", "RESOLVING_NORMAL"),
        &row(5, "RESOLVING_NORMAL", "SECONDARY_NORMAL"),
    ]);
    assert!(report.incidents[0].summary.contains("another replica"));
    assert_eq!(report.incidents[0].outages[0].seconds, Some(4.0));
}

#[test]
fn a_server_that_shuts_down_after_an_error_has_failed_unless_it_was_told_to() {
    let rows = [
        "1 spid1 It is terminating in response to a 'stop' request",
        "2 spid1 Could not open a file.",
        "3 spid1 A trace was stopped due to server shutdown.",
    ];
    assert!(
        report(&rows[1..]).incidents[0]
            .summary
            .contains("by itself. First error: \"Could not")
    );
    assert!(report(&rows).incidents[0].summary.contains("on request"));
}

#[test]
fn a_table_may_have_its_provider_after_the_level() {
    let text = "5/15/2025 3:07:50 AM   23 Error   mpio     No path is left";
    let report = report_of_files(&[("log".to_owned(), text.into())]);
    assert!(
        report.incidents[0].summary.contains("MPIO has lost all"),
        "{report}"
    );
}

#[test]
fn each_database_that_does_not_start_is_down_for_its_own_reason() {
    let mut rows = vec![
        "1 spid5s Starting up database 'ledger'.",
        "1 spid6s Starting up database 'stock'.",
        r"2 spid5s FCB::Open failed: Could not open file G:\Ledger.mdf for file number 1.",
        "3 spid6s Error: 824, Severity: 24, State: 2. A page in file 'E:\\stock.mdf' is torn. The \
          operating system error log may say more (see there).",
        "4 spid6s An error is preventing the database 'stock' (5:0) from restarting.",
        r"900 spid7s FCB::Open failed: Could not open file G:\new.mdf for file number 1.",
    ];
    let down = |rows: &[&str]| {
        let report = report(rows);
        let reason = |it: &why::Down| {
            let row = report.incidents[it.incident.unwrap() - 1].row.as_ref();
            (it.name.clone().unwrap(), row.unwrap().line)
        };
        Vec::from_iter(report.down.iter().map(reason))
    };
    assert_eq!(down(&rows), [("ledger".into(), 3), ("stock".into(), 4)]);
    rows.push("999 spid5s Starting up database 'ledger'.");
    assert_eq!(down(&rows), [("stock".into(), 4)]);
}

#[test]
fn a_failover_cluster_instance_is_not_started_by_its_service() {
    let rows = [
        "9 spid5s Could not create tempdb.",
        "1 [RCM] TransitionToState(SQL Server) Offline-->OnlineCallIssued.",
    ];
    for (rows, is_service) in [(&rows[..1], true), (&rows[..], false)] {
        let report = report(rows);
        assert_eq!(
            report.to_string().contains("Start-Service"),
            is_service,
            "{report}"
        );
    }
}
