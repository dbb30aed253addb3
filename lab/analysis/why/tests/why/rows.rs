//! What a few rows prove, suggest, or leave open.

use why::{Cause as C, Certainty, Certainty::*, Report};

use super::report_of_files;

/// Expands `SECONDS text` into a row of cluster.log, and `SECONDS NODE SOURCE ID text` into an
/// event.
pub(super) fn log(rows: &[&str]) -> Vec<u8> {
    let line = |row: &&str| {
        let (seconds, text) = row.split_once(' ').unwrap();
        let seconds: u32 = seconds.parse().unwrap();
        let time = format!("10:{:02}:{:02}", seconds / 60, seconds % 60);
        match text.starts_with('[') {
            _ if text.starts_with("ERR ") => format!("0a10.0b24::2025/03/24-{time}.000 {text}\n"),
            _ if text.starts_with("spid") => format!("2025-03-24 {time}.00 {text}\n"),
            true => format!("0a10.0b24::2025/03/24-{time}.000 INFO  {text}\n"),
            false => format!(
                "2025-03-24 {time} Error {}\n",
                text.replacen(' ', ".example ", 1)
            ),
        }
    };
    rows.iter().map(line).collect::<String>().into_bytes()
}

pub(super) fn report(rows: &[&str]) -> Report {
    report_of_files(&[("log".to_owned(), log(rows))])
}

pub(super) const WARNING: &str = "8 [NETWORK] Missed 40% of the heart beats with node n2";
pub(super) const LOST: &str = "20 [NETWORK] Lost connection to node n2";
const LEASE: &str = "10 [RES] SQL Server Availability Group <ag>: [hadrag] Lease timeout detected";
const REMOVED: &str =
    "21 n1 FailoverClustering 1135 The node 'n2' was removed from the active list";
const FAILED: &str =
    "21 n1 FailoverClustering 1069 resource 'r' of type 'T' in clustered role 'g' failed";

#[rustfmt::skip]
pub(super) const CASES: &[(&[&str], C, Certainty)] = &[
    (&[REMOVED], C::Unknown, Unknown),
    (&["21 n1 FailoverClustering 1177 It may be the network or the witness \
        disk"], C::Unknown, Unknown),
    (&[WARNING, LOST], C::NetworkLost, Unknown),
    (&[WARNING, LOST, "400 n2 Kernel-Power 41 It starts"], C::NodeDown, Proven),
    (&[WARNING, LOST, "400 n3 Kernel-Power 41 It starts"], C::NetworkLost, Unknown),
    (&["8 [IM] LocalEndpoint 10.0.0.1:~3343~ has missed two consecutive heartbeats from \
        10.0.0.2:~3343~",
        "9 [IM] LocalEndpoint 10.0.0.2:~3343~ has missed two consecutive heartbeats from \
         10.0.0.1:~3343~"],
        C::NetworkLost, Proven),
    (&["1 n2 User32 1074 The process x.exe has initiated the restart", REMOVED],
        C::ClusterServiceStopped, Likely),
    // A request to stop counts even if its node is called like a list of other nodes.
    (&["1 [CORE] Graceful shutdown reported by node 1 2, reason ServiceStopReason::X",
        "2 [CORE] Node 3: New View is <ViewChanged joiners=() downers=(1 2) newView=3(3)"],
        C::ClusterServiceStopped, Proven),
    (&["1 [CORE] Graceful shutdown reported by node SQL A, reason ServiceStopReason::X"],
        C::ClusterServiceStopped, Proven),
    (&[LEASE], C::LeaseTimeout, Proven),
    // The lease ends first, but the silence began before.
    (&[WARNING, LEASE, LOST], C::NetworkLost, Unknown),
    // No row says that the lost node had the lease.
    (&[LEASE, REMOVED], C::LeaseTimeout, Proven),
    (&[WARNING, LEASE], C::LeaseTimeout, Proven),
    // A stop that comes later explains nothing.
    (&[LEASE, "40 [CS] Service Stopping..."], C::LeaseTimeout, Proven),
    // The address of a resource goes with lost quorum.
    (&[WARNING, LOST, "21 [NETFTAPI] Signaled NetftLocalRemove event for \
        10.0.0.9"], C::NetworkLost, Unknown),
    (&["20 n1 FailoverClustering 1127 for cluster node 'n2' on network 'lan' failed", REMOVED],
        C::InterfaceFailed, Likely),
    (&[FAILED], C::Unknown, Unknown),
    (&["1 n1 FailoverClustering 1637 resource 'r' in clustered role 'g' has transitioned from \
        state Online to state WaitingToGoOffline.",
        "9 n2 FailoverClustering 1201 successfully brought the clustered role 'g' online"],
        C::NoFault, Likely),
    (&[FAILED, "22 n1 FailoverClustering 1254 role 'g' has exceeded its failover threshold"],
        C::FailoverThreshold, Proven),
    (&["20 [RHS] Online for resource r failed.", FAILED], C::OnlineFailed, Proven),
    (&["5 [RHS] Resource r IsAlive has indicated failure.", "20 [RHS] Online for resource r \
        failed."],
        C::Unknown, Unknown),
    (&["20 [RES] Physical Disk <d>: Failed to preempt reservation, status \
        170"], C::DiskReservation, Likely),
    (&["20 [NMJOIN] Unable to begin join, status 1722."], C::Unknown, Unknown),
    (&["20 [NMJOIN] Unable to begin join, status 5893."], C::JoinRefused, Proven),
    (&["20 [RCM] rcm::RcmApi::MoveGroup: (g, 2)", "21 [RCM] TransitionToState(g) \
        Online-->OfflineCallIssued."],
        C::NoFault, Proven),
    (&["20 [NODE] Node 1: New join with n2: stage: 'Join Succeeded'"], C::NoFault, Likely),
    (&["20 [NODE] Node 1: New join with n2: stage: 'Join Succeeded'", "21 n1 Ntfs 55 It is bad"],
        C::Unknown, Unknown),
];

#[test]
fn each_extract_gets_the_cause_and_the_certainty_that_its_rows_allow() {
    for (rows, cause, certainty) in CASES {
        let report = report(rows);
        let first = &report.incidents[0];
        assert_eq!(
            (first.cause, first.certainty),
            (*cause, *certainty),
            "{rows:?}\n{report}"
        );
    }
}

#[test]
fn a_silent_node_has_both_causes_the_deciding_log_and_its_outage() {
    let moved = "21 [RCM] move of group g from n1(1) to n1(1) of type MoveType::NodeDown is next";
    let online = "35 n1 FailoverClustering 1201 successfully brought the clustered role 'g' online";
    let report = report(&[WARNING, LOST, moved, online]);
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    assert_eq!(incident.possible, [C::NetworkLost, C::NodeDown]);
    assert!(incident.checks[0].contains("System log of n2"));
    // The heartbeats stopped 8 s before the warning.
    assert_eq!(incident.outages[0].seconds, Some(35.0));
    assert_eq!(
        Vec::from_iter(incident.timeline.iter().map(|row| row.line)),
        [1, 2, 3, 4]
    );
}

#[test]
fn unrelated_troubles_are_separate_incidents_and_harmless_repeats_are_counted() {
    let name = |at: u32| {
        format!("{at} n1 FailoverClustering 1207 resource 'x' could not be updated in domain")
    };
    let late = "900 [RHS] Resource other IsAlive has indicated failure.";
    let report = report(&[&name(0), &name(890), late, &name(1_800)]);
    let found = Vec::from_iter(report.incidents.iter().map(|it| (it.cause, it.count)));
    assert_eq!(found, [(C::Unknown, 1), (C::NameAccount, 3)], "{report}");
}

#[test]
fn text_from_a_log_stays_text() {
    let report = report(&["20 [RHS] Online for resource <b>\u{1b}[2J failed."]);
    assert!(!report.html().contains("<b>") && report.html().contains("&#60;b&#62;"));
    assert!(!report.to_string().contains('\u{1b}'));
}

#[test]
fn a_move_is_no_fault_only_for_the_role_that_arrived() {
    let report = report(&[
        "1 [RCM] rcm::RcmApi::MoveGroup: (A, 2)",
        "2 [RCM] rcm::RcmApi::MoveGroup: (B, 2)",
        "9 [RCM] Group move for A has completed",
    ]);
    let cause = |words| {
        report
            .incidents
            .iter()
            .find(|it| it.summary.contains(words))
            .map(|it| it.cause)
    };
    assert_eq!(cause("A moved"), Some(C::NoFault));
    assert_eq!(cause("move of B"), Some(C::Unknown));
}

#[test]
fn a_failure_after_thousands_of_rows_is_not_taken_for_planned_work() {
    let busy = Vec::from_iter(
        (0..2_500).map(|it| format!("3 [RCM] TransitionToState(x{it}) Offline-->OnlinePending.")),
    );
    for request in [None, Some("1 [RCM] rcm::RcmApi::MoveGroup: (r, 2)")] {
        let mut rows = Vec::from_iter(request);
        rows.push("2 [RCM] TransitionToState(r) Online-->OfflinePending.");
        rows.extend(busy.iter().map(String::as_str));
        rows.extend([
            "5 [RCM] TransitionToState(r) OfflinePending-->ProcessingFailure.",
            "9 [RCM] TransitionToState(r) OnlinePending-->Online.",
        ]);
        let incidents = report(&rows).incidents;
        assert!(!incidents.is_empty() && incidents.iter().all(|it| it.cause != C::NoFault));
    }
}
