//! Seeded combinations of well-formed rows, which damage to single bytes seldom produces.

use base::Rng;

use super::report_of_files;
use super::rows::log;

/// Rows in the short form of [`log`], without their time. Each `@` stands for a node.
const ROWS: &[&str] = &[
    "[NETWORK] Missed 40% of the heart beats with node @",
    "[IM] LocalEndpoint @ has missed two consecutive heartbeats from @",
    "[IM] Marking Route from @ to @ as down",
    "[IM] Marking Route from @ to @ as up",
    "[NETFTAPI] Signaled NetftLocalRemove event for 10.0.0.1",
    "[NODE] Node 1: Connection to Node @ is broken",
    "[CORE] Node 2: New View is <ViewChanged joiners=() downers=(@) newView=1(2)",
    "[NODE] New join with n2: stage: 'Join Succeeded'",
    "[QUORUM] Lost quorum (1)",
    "[CORE] Graceful shutdown reported by node @, reason ServiceStopReason::X",
    "[CS] Service Stopping...",
    "[RHS] Cluster service has terminated",
    "[RHS] Resource r IsAlive has indicated failure.",
    "[RHS] Online for resource r failed.",
    "[RCM] TransitionToState(r) Online-->OfflineCallIssued.",
    "[RCM] move of group g from @ to @ of type MoveType::NodeDown is next",
    "[RES] SQL Server Availability Group <ag>: [hadrag] Lease timeout detected",
    "n1 FailoverClustering 1135 The node '@' was removed from the active list",
    "n2 FailoverClustering 1127 for cluster node '@' on network 'lan' failed",
    "n2 FailoverClustering 1177 It is because quorum was lost",
    "n1 FailoverClustering 1069 resource 'r' of type 'T' in clustered role 'g' failed",
    "n1 FailoverClustering 1254 role 'g' has exceeded its failover threshold",
    "n2 FailoverClustering 1201 successfully brought the clustered role 'g' online",
    "n2 Kernel-Power 41 It starts",
    "n2 User32 1074 The process x.exe has initiated the restart",
];
/// The forms in which Windows refers to nodes, and those that people put in their place.
const NODES: [&str; 9] = [
    "n1", "N2", "1", "2", "1 2", "10.0.0.2", "SQL A", "n1, n2", "",
];
/// Seconds on both sides of the gaps that separate bursts.
const GAPS: [u32; 6] = [0, 0, 1, 10, 40, 200];

fn file(rng: &mut Rng) -> (String, Vec<u8>) {
    let mut seconds = 0;
    let mut rows = Vec::new();
    for _ in 0..=rng.below(6) {
        seconds += rng.pick(&GAPS).unwrap();
        let mut row = format!("{seconds} {}", rng.pick(ROWS).unwrap());
        while row.contains('@') {
            row = row.replacen('@', rng.pick(&NODES).unwrap(), 1);
        }
        rows.push(row);
    }
    let name = format!("{}_cluster.log", rng.pick(&NODES).unwrap());
    (name, log(&Vec::from_iter(rows.iter().map(String::as_str))))
}

#[test]
fn every_cause_that_is_named_for_a_mix_of_rows_has_a_row_to_show() {
    for seed in 0..test_depth::choose(500, 5_000) {
        let mut rng = Rng::new(seed, 1);
        let files = Vec::from_iter((0..=seed % 3).map(|_| file(&mut rng)));
        let report = report_of_files(&files);
        assert!(!report.incidents.is_empty(), "seed {seed}");
        let mut faults = report
            .incidents
            .iter()
            .filter(|it| it.class != why::Class::None);
        assert!(
            faults.all(|it| !it.timeline.is_empty()),
            "seed {seed}\n{report}"
        );
    }
}
