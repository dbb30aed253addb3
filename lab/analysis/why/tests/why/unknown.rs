//! `why` admits what it does not understand, and blames no error that is shown to be harmless.

use why::{Cause, Certainty};

use super::pasted::read;
use super::report_of_files;
use super::rows::{log, report};

#[test]
fn no_failure_is_found_only_in_rows_that_were_understood() {
    let report_of_unknown = report(&[
        "1 spid5s The frobnicator is warming up.",
        "2 spid5s The frobnicator has failed to warm up.",
        "3 spid5s Goodbye.",
    ]);
    let first = &report_of_unknown.incidents[0];
    assert_eq!(first.heading(), "too little understood");
    assert!(
        first.summary.starts_with("Only 0 of 3 rows"),
        "{report_of_unknown}"
    );
    assert!(first.details[0].ends_with("log:2: The frobnicator has failed to warm up."));
    let routine = report(&["1 [GUM] All is quiet.", "2 [GUM] Still quiet."]);
    assert_eq!(routine.incidents[0].heading(), "no failure found");
}

#[test]
fn a_crash_of_sql_server_is_proven_only_by_its_end() {
    let start = "1 spid5s Starting up database 'master'.";
    let crash = "2 spid5s Stack Overflow Dump not possible - Exception c00000fd";
    let ready = "1 spid5s Recovery is complete.";
    let end = "3 spid5s SQL Server shutdown has been initiated";
    for (rows, cause, certainty) in [
        (
            &[start, crash, end][..],
            Cause::OnlineFailed,
            Certainty::Proven,
        ),
        (&[start, crash], Cause::OnlineFailed, Certainty::Likely),
        (
            &[start, ready, crash],
            Cause::SqlServiceStopped,
            Certainty::Likely,
        ),
    ] {
        let report = report(rows);
        let [only] = &report.incidents[..] else {
            panic!("{report}")
        };
        assert_eq!((only.cause, only.certainty), (cause, certainty), "{report}");
        assert!(only.summary.contains("STATUS_STACK_OVERFLOW") && report.down.len() == 1);
    }
}

#[test]
fn an_unknown_event_is_a_possible_reason_only_for_the_object_that_it_names() {
    for (name, is_quoted) in [("Queue", true), ("Queue 2", false), ("Queues", false)] {
        let report = report(&[
            &format!("9 n1 FailoverClustering 1999 The moon is in the way of {name} today"),
            "9 n1 FailoverClustering 1069 resource 'Queue' of type 'T' in clustered role 'g' \
             failed",
        ]);
        let summary = &report.incidents[0].summary;
        assert_eq!(
            summary.contains("Possible reason: \"The moon"),
            is_quoted,
            "{report}"
        );
    }
}

#[test]
fn a_guessed_number_is_not_paraphrased_and_proves_nothing() {
    let report = read("Cluster resource 'r' cannot be brought online. The moon is in the way.");
    assert!(report.incidents[0].summary.contains("The moon"), "{report}");
    assert!(!report.to_string().contains("1223"), "{report}");
    let report = read("Event ID: 1034\nDescription: The printer 'p' is out of paper.");
    assert_ne!(report.incidents[0].certainty, Certainty::Proven, "{report}");
}

#[test]
fn the_numbers_of_sql_server_are_no_errors_of_windows() {
    let report = read(
        "Error: 9002, Severity: 17, State: 9.\nThe log for 'd' of database 'd' is full.\n\
         Database d was shutdown due to error 9003 in a routine.\n\n\
         Error: 9001, Severity: 21, State: 5.\nThe log for database 'd' is not available.",
    );
    assert!(!report.to_string().contains("DNS"), "{report}");
    assert!(report.incidents[0].summary.contains("is full"), "{report}");
}

#[test]
fn an_error_that_the_resource_survives_is_not_the_cause() {
    const DECOY: &str = "10 ERR [RES] Queue <q>: No counters, status 2.";
    let failure = [
        "12 ERR [RES] Queue <q>: The store is locked, status 32.",
        "12 ERR [RHS] Online for resource q failed.",
    ];
    for (before, after) in [
        (
            &["10 ERR [RES] Queue <q>: No counters, status 2, which is non-critical."][..],
            &[][..],
        ),
        (
            &[DECOY, "11 [RES] Queue <q>: Opening the port succeeded."],
            &[],
        ),
        (
            &[DECOY],
            &[
                "900 ERR [RES] Queue <q>: No counters, status 2.",
                "901 [RHS] Resource q has come online",
            ],
        ),
    ] {
        let report = report(&[before, &failure, after].concat());
        let first = &report.incidents[0];
        assert!(first.summary.contains("store is locked"), "{report}");
        assert!(first.details.concat().contains("No counters"), "{report}");
    }
    // The clean-up after the only error acquits nothing.
    let report = report(&[
        failure[0],
        "12 [RES] Queue <q>: Closing succeeded.",
        failure[1],
    ]);
    assert!(
        report.incidents[0].summary.contains("store is locked"),
        "{report}"
    );
}

#[test]
fn guests_that_lose_their_volume_are_one_incident() {
    let guests =
        |code: &str| {
            Vec::from_iter((1..=8).map(|it| format!(
            "{} n{} FailoverClustering 1069 resource 'Virtual Machine vm{it}' of type 'Virtual \
             Machine' in clustered role 'vm{it}' failed. The error code was '{code}'",
            70 + it, 1 + it % 2
        )))
        };
    for (code, incidents) in [("0x3", 1), ("0xe", 2)] {
        let guests = guests(code);
        let mut rows = vec![
            "1 n1 FailoverClustering 5120 Volume 'V1' ('D2') has entered a paused state \
                 because of 'STATUS_DEVICE_NOT_CONNECTED(c000009d)'.",
            "3 n1 FailoverClustering 1069 resource 'D2' of type 'Physical Disk' in clustered \
                 role '0a0a0a0a-1111-4222-8333-944455556666' failed",
            "61 n1 FailoverClustering 5142 Volume 'V1' ('D2') is no longer accessible",
        ];
        rows.extend(guests.iter().map(String::as_str));
        let report = report(&rows);
        assert_eq!(report.incidents.len(), incidents, "{report}");
        let overview = report.overview().unwrap().down.concat();
        assert!(
            overview.starts_with("The volume V1 is down") && overview.contains("8 roles"),
            "{report}"
        );
    }
}

#[test]
fn a_service_that_has_ended_in_an_extract_is_not_called_free_of_failures() {
    let stopped = log(&["1 [GUM] All is quiet.", "2 [CS] Service Stopped"]);
    let restarted = String::from_utf8(log(&["1 [GUM] All is quiet.", "900 [GUM] Still quiet."]));
    let restarted = restarted.unwrap().replacen("0a10", "0c30", 1);
    for rows in [stopped, restarted.into_bytes()] {
        let report = report_of_files(&[("oak_cluster.log".to_owned(), rows)]);
        let incident = &report.incidents[0];
        assert!(incident.heading().starts_with("cause unknown"), "{report}");
        assert!(incident.summary.contains("on oak has ended"), "{report}");
    }
}
