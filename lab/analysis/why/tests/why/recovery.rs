//! What is still down, and the steps that bring it back.

use std::time::Duration;

use lab_report::cluster_log::windows_file;
use why::{DownKind, Report, StepOutcome};

use super::labs::{files_of, logs_of_session};
use super::replays::replayed;
use super::rows::report;

pub(super) fn listing(mut session: sim::Session) -> Option<Vec<u8>> {
    let inquiry = session.inquire().ok()?;
    session.run_until(Duration::from_secs(30), |it| {
        it.learned(&inquiry, true).is_some()
    });
    Some(serde_json::to_vec(&session.learned(&inquiry, true)?).unwrap())
}

/// Explains the logs and the listing of a broken lab. If that has no quorum, the listing is older.
pub(super) fn explain(checked: lab_file::Checked) -> Report {
    let mut lab = checked.lab.unwrap();
    if let Some(ticket) = lab.ticket.take() {
        lab.scenario = ticket.setup;
    }
    let mut session = sim::open(lab, sim::Options::new(1)).unwrap();
    let mut before = session.clone();
    before.run_until(Duration::from_secs(60), |_| false);
    lab_player::prepare(&mut session);
    let logs = logs_of_session(&session).into_iter();
    let mut files = Vec::from_iter(logs.map(|(node, log)| windows_file(&node, &log)));
    let listing = listing(session).or_else(|| listing(before)).unwrap();
    files.push(("cluster.json".to_owned(), listing));
    replayed(&files)
}

fn of_two_nodes_with_a_share(first: &str, second: &str) -> Report {
    let lab = lab_of!("n[1-2]", r"  witness: { share: '\\files\witness' }");
    let lab = format!("{lab}\nscenario: [{{ run: 2m }}, {first}, {second}]");
    explain(lab_file::check("lan.lab.yaml", lab.as_bytes()))
}

/// Returns the commands of each step that is no mere look, with what came of it.
pub(super) fn steps(report: &Report) -> Vec<(String, StepOutcome)> {
    let steps = report
        .recovery
        .steps
        .iter()
        .filter(|it| !it.text.starts_with("Look"));
    steps.map(|it| (it.commands.join("; "), it.trial)).collect()
}

const NEW_SHARE: &str = concat!(
    r"Set-ClusterQuorum -FileShareWitness \\SERVER\SHARE",
    "  # on a machine outside the cluster and its sites"
);

#[rustfmt::skip]
const TICKETS: &[(u8, &[(&str, StepOutcome)])] = &[
    (1, &[("Start-ClusterNode -Name 'n1'", StepOutcome::Worked),
        ("Start-ClusterGroup -Name 'FS1'", StepOutcome::Worked),
        ("Set-ClusterOwnerNode -Resource 'data' -Owners 'n1', 'n2'; Start-ClusterGroup -Name 'FS1'",
            StepOutcome::Worked)]),
    (2, &[("", StepOutcome::Outside), ("Start-ClusterGroup -Name 'FS1'", StepOutcome::Worked)]),
    (3, &[]),
    (4, &[("Start-ClusterResource -Name 'Cluster Disk 1'", StepOutcome::Worked),
        (NEW_SHARE, StepOutcome::Worked)]),
    (5, &[]),
    (6, &[("Start-ClusterNode -Name 'n2' -ClearQuarantine", StepOutcome::Worked)]),
    (7, &[("Get-ADComputer -Identity 'FS1' | Enable-ADAccount", StepOutcome::Outside),
        ("Start-ClusterGroup -Name 'FS1'", StepOutcome::Worked)]),
    (8, &[]),
    (9, &[("Update-HostStorageCache; Get-Disk  # on each node", StepOutcome::Outside),
        ("Start-ClusterGroup -Name 'FS1'", StepOutcome::Worked)]),
    (10, &[(
        concat!("Resume-SqlAvailabilityDatabase -Path ",
            r"'SQLSERVER:\SQL\SQL1\DEFAULT\AvailabilityGroups\AG1'"),
        StepOutcome::Worked)]),
    (11, &[("Get-ADComputer -Identity 'HVCLU'", StepOutcome::Outside),
        ("Start-ClusterResource -Name 'Cluster Name'", StepOutcome::Worked)]),
    (12, &[("Start-ClusterNode -Name 'n1'; Start-ClusterNode -Name 'n2'; Start-ClusterNode -Name \
     'n3'",
        StepOutcome::Worked),
        ("Stop-ClusterNode -Name 'n3'; Start-ClusterNode -Name 'n3' -ForceQuorum",
            StepOutcome::Worked)]),
    (13, &[("Start-ClusterNode -Name 'n2'", StepOutcome::Worked)]),
];

#[test]
fn each_ticket_gets_the_steps_that_bring_back_what_is_down() {
    for (number, right) in TICKETS {
        let path = format!(
            "{}/../../../topologies/tickets/ticket-{number}.lab.yaml",
            env!("CARGO_MANIFEST_DIR")
        );
        let report = explain(lab_file::check_path(path.as_ref()).unwrap());
        let right = Vec::from_iter(right.iter().map(|it| (it.0.to_owned(), it.1)));
        assert_eq!(steps(&report), right, "ticket {number}:\n{report}");
    }
}

#[test]
fn a_forced_failover_comes_last_and_says_what_it_can_lose() {
    let lab = lab_of!(
        "n[1-3]",
        "  roles:
    orders:
      resources:
        ag:
          type: SQL Server Availability Group
          replicas: { n1: { commit: synchronous }, n2: { commit: asynchronous } }
scenario: [{ run: 2m }, { fault: { node: n1, do: power-off }, run: 5m }]"
    );
    let report = explain(lab_file::check("ag.lab.yaml", lab.as_bytes()));
    let mut files = files_of(lab, 1);
    files.push(("ag.lab.yaml".to_owned(), lab.into()));
    assert_eq!(steps(&replayed(&files)), steps(&report));
    let last = report.recovery.steps.last().unwrap();
    assert!(
        last.commands[0].ends_with(r"n2\DEFAULT\AvailabilityGroups\orders' -AllowDataLoss"),
        "{report}"
    );
    assert!(last.is_alternative && last.risk.as_ref().unwrap().contains("are lost"));
    assert_eq!(steps(&report)[0].0, "Start-ClusterNode -Name 'n1'");
    assert!(
        steps(&report).iter().all(|it| it.1 == StepOutcome::Worked),
        "{report}"
    );
}

const WITNESS: &str =
    "1 n1 FailoverClustering 1564 The witness 'FSW' failed to arbitrate for the file share";
const REMOVED: &str =
    "900 n1 FailoverClustering 1135 The node 'n2' was removed from the active list";
const QUORUM: &str = "920 n1 FailoverClustering 1177 The service ends because quorum was lost";
const BOOT: &str = "1200 n2 Kernel-Power 41 It starts";

fn kinds(rows: &[&str]) -> Vec<DownKind> {
    report(rows).down.iter().map(|it| it.kind).collect()
}

#[test]
fn lost_quorum_leads_with_both_missing_votes_and_forcing_it_comes_last() {
    let report = replayed(&[(
        "log".to_owned(),
        super::rows::log(&[WITNESS, REMOVED, QUORUM, BOOT]),
    )]);
    let first = &report.incidents[0];
    assert!(
        report
            .to_string()
            .starts_with("Still down at the end of the logs:\n  The cluster has no quorum, so")
    );
    assert!(
        first.summary.contains("whole cluster went down")
            && first.summary.contains("witness had failed")
    );
    assert!(
        first.replays[0]
            .fault
            .ends_with("after the loss of the witness"),
        "{report}"
    );
    let steps = steps(&report);
    assert_eq!(
        steps.last().unwrap().0,
        "Stop-ClusterNode -Name 'n1'; Start-ClusterNode -Name 'n1' -ForceQuorum"
    );
    assert!(
        steps.iter().all(|it| it.1 == StepOutcome::Untested)
            && report.recovery.testing.contains("untested")
    );
}

#[test]
fn what_a_row_shows_back_is_not_down() {
    const JOINED: &str = "1300 n2 FailoverClustering 1062 It has successfully joined the cluster";
    const FAILED: &str =
        "5 n1 FailoverClustering 1069 resource 'r' of type 'T' in clustered role 'g' failed";
    const BACK: &str =
        "9 n2 FailoverClustering 1201 successfully brought the clustered role 'g' online";
    assert_eq!(kinds(&[REMOVED]), [DownKind::Node]);
    assert_eq!(kinds(&[REMOVED, JOINED]), []);
    assert_eq!(
        kinds(&[REMOVED, QUORUM]),
        [DownKind::Cluster, DownKind::Node]
    );
    let witness_won = "990 [QUORUM] Node 1: quorum is arbitrated by node 1";
    assert_eq!(
        kinds(&["920 [QUORUM] Node 1: Lost quorum (1)", witness_won]),
        [DownKind::Cluster]
    );
    let quarantine = "5 n1 FailoverClustering 1672 The node 'n2' has been quarantined.";
    assert_eq!(kinds(&[quarantine]), [DownKind::QuarantinedNode]);
    let name = "5 n1 FailoverClustering 1207 resource 'x' could not be updated in domain";
    assert_eq!(kinds(&[name]), []);
    let refusal = name.replace("could", "cannot be brought online. It could");
    assert_eq!(kinds(&[&refusal]), [DownKind::Resource]);
    assert_eq!(kinds(&[FAILED]), [DownKind::Role]);
    assert_eq!(kinds(&[FAILED, BACK]), []);
    // The others run on without the node that lost quorum.
    let other = "901 n2 FailoverClustering 1135 The node 'n1' was removed from the active list";
    assert_eq!(kinds(&[REMOVED, other, QUORUM]), [DownKind::Node]);
}

#[test]
fn quorum_is_forced_on_the_node_that_was_a_member_last() {
    let report = report(&[QUORUM, &QUORUM.replace("920 n1", "990 n3")]);
    assert_eq!(
        steps(&report).last().unwrap().0,
        "Stop-ClusterNode -Name 'n3'; Start-ClusterNode -Name 'n3' -ForceQuorum; \
         Start-ClusterNode -Name 'n1' -PreventQuorum"
    );
}

#[test]
fn names_stay_text_in_commands() {
    let report = report(&["5 [RHS] Online for resource a'; Stop-Cluster # failed."]);
    assert_eq!(
        steps(&report).last().unwrap().0,
        "Start-ClusterResource -Name 'a''; Stop-Cluster #'"
    );
}

#[test]
fn the_way_back_repairs_the_first_failure_and_not_the_threshold_after_it() {
    let report = report(&[
        "5 n1 FailoverClustering 1038 The disk 'd' has been unexpectedly lost",
        "5 n1 FailoverClustering 1069 resource 'd' of type 'Physical Disk' in clustered role 'g' \
         failed",
        "35 n1 FailoverClustering 1254 role 'g' has exceeded its failover threshold",
    ]);
    assert!(
        report.down[0]
            .since
            .unwrap()
            .to_string()
            .ends_with(":05.000"),
        "{report}"
    );
    let starts = report.incidents.iter().map(|it| it.outages[0].from);
    assert_eq!(
        Vec::from_iter(starts),
        [report.down[0].since; 2],
        "{report}"
    );
    assert!(
        report.recovery.steps[1]
            .text
            .starts_with("Repair the storage"),
        "{report}"
    );
}

#[test]
fn an_account_is_enabled_only_if_an_event_or_error_says_that_it_is_disabled() {
    let failed = "6 n1 FailoverClustering 1069 resource 'disabled' of type 'Network Name' in \
                  clustered role 'g' failed";
    for (cause, is_disabled) in [
        (
            "1686 resource 'disabled' found its object in Active Directory to be disabled",
            true,
        ),
        (
            "1231 resource 'disabled' had an error logging on to the domain: error 1331",
            true,
        ),
        (
            "1211 resource 'disabled' failed to locate a writeable domain controller",
            false,
        ),
    ] {
        let report = report(&[&format!("5 n1 FailoverClustering {cause}"), failed]);
        let (commands, _) = &steps(&report)[0];
        assert!(commands.starts_with("Get-ADComputer"), "{report}");
        assert_eq!(
            commands.contains("Enable-ADAccount"),
            is_disabled,
            "{report}"
        );
    }
}

pub(super) fn fixture(name: &str) -> String {
    let path = format!("{}/../../../fixtures/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).unwrap()
}

/// Explains a listing of the fixtures after these replacements, together with some rows.
pub(super) fn explain_listing(name: &str, edits: &[(&str, &str)], rows: &str) -> Report {
    let mut text = fixture(name);
    for (old, new) in edits {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    let files = [("listing.txt", text), ("elm_ERRORLOG", rows.to_owned())];
    replayed(&files.map(|(name, text)| (name.to_owned(), text.into_bytes())))
}

const SQL_STARTS: &str = "2026-03-01 10:00:00.00 Server      Server name is 'ELM'.
2026-03-01 10:00:01.00 spid9s      Starting up database 'master'.
2026-03-01 10:00:09.00 spid9s      Recovery is complete.\n";
const STALLED: &str = "audit/partner-disconnected.txt";

#[test]
fn a_replica_is_resumed_on_its_own_instance() {
    let named = [("orders  elm      ", r"orders  elm\SALES")];
    let report = explain_listing(STALLED, &named, SQL_STARTS);
    let path = r"'SQLSERVER:\SQL\elm\SALES\AvailabilityGroups\orders\AvailabilityDatabases'";
    let command = format!("Get-ChildItem {path} | Resume-SqlAvailabilityDatabase");
    assert_eq!(steps(&report), [(command, StepOutcome::Worked)], "{report}");
}

#[test]
fn a_replica_is_resumed_beside_a_primary_in_a_failover_cluster_instance() {
    let stalled = [("SYNCHRONIZING", "NOT SYNCHRONIZING")];
    let report = explain_listing("audit/instance-with-group-for-dr.txt", &stalled, SQL_STARTS);
    assert_eq!(steps(&report)[0].1, StepOutcome::Worked, "{report}");
}

#[test]
fn suspended_databases_count_once_with_their_listed_replica_and_else_each() {
    let rows = ["a", "b"].iter().fold(SQL_STARTS.to_owned(), |rows, it| {
        format!(
            "{rows}2026-03-01 11:00:00.00 spid31s     Always On Availability Groups data movement \
             for database '{it}' has been suspended for the following reason: \"system\".\n"
        )
    });
    let report = explain_listing(STALLED, &[], &rows);
    assert_eq!(steps(&report).len(), 1, "{report}");
    let healthy = [(
        "DISCONNECTED         NOT_HEALTHY",
        "CONNECTED            HEALTHY",
    )];
    let report = explain_listing(STALLED, &healthy, &rows);
    let resume = |it| {
        let query = format!("-Query 'ALTER DATABASE [{it}] SET HADR RESUME' -DisableVariables");
        (
            format!("Invoke-Sqlcmd -ServerInstance 'ELM' {query}"),
            StepOutcome::Worked,
        )
    };
    assert_eq!(steps(&report), ["a", "b"].map(resume), "{report}");
}

#[test]
fn a_failed_witness_is_replaced_on_the_copy_with_what_suits_the_cluster() {
    const SHARE: &str = "File Share Witness Failed Cluster Group File Share Witness";
    let cloud = [(
        SHARE,
        "Cloud Witness      Failed Cluster Group Cloud Witness",
    )];
    let spare = [
        (
            "Name          OwnerNode State\n----          ",
            "Name              OwnerNode State\n----              ",
        ),
        (
            "Cluster Group oak",
            "Available Storage oak       Online\nCluster Group     oak",
        ),
        ("ledger        oak", "ledger            oak"),
        ("OwnerGroup    ", "OwnerGroup        "),
        ("----------    -", "----------        -"),
        ("Online Cluster Group ", "Online Cluster Group     "),
        ("Online ledger ", "Online ledger     "),
        (
            SHARE,
            "Quorum             Failed Cluster Group     Physical Disk\n\
             Spare              Online Available Storage Physical Disk",
        ),
    ];
    let cases: [(&[_], _); 3] = [
        (&[], NEW_SHARE),
        (
            &cloud,
            "Set-ClusterQuorum -CloudWitness -AccountName ACCOUNT -AccessKey KEY",
        ),
        (&spare, "Set-ClusterQuorum -DiskWitness 'Spare'"),
    ];
    for (edits, command) in cases {
        let report = explain_listing("listings/witness-failed.txt", edits, SQL_STARTS);
        let steps = steps(&report);
        assert_eq!(steps[0].1, StepOutcome::Worked, "{report}");
        assert_eq!(
            steps[1..],
            [(command.to_owned(), StepOutcome::Worked)],
            "{report}"
        );
    }
}

#[test]
fn without_quorum_the_witness_is_replaced_after_the_nodes_have_started() {
    let report = of_two_nodes_with_a_share(
        "{ fault: { witness: all, do: unreachable }, run: 1s }",
        "{ fault: { node: n2, do: power-off }, run: 5m }",
    );
    let kinds = Vec::from_iter(report.down.iter().map(|it| it.kind));
    assert_eq!(
        kinds,
        [DownKind::Cluster, DownKind::Node, DownKind::Witness]
    );
    let replay = &report.incidents[0].replays[0];
    assert!(replay.fault.ends_with("loss of the witness"), "{report}");
    let step = (NEW_SHARE.to_owned(), StepOutcome::Worked);
    assert!(steps(&report).contains(&step), "{report}");
}

#[test]
fn a_listing_that_was_gathered_with_the_logs_overrules_them() {
    let listing = fixture("listings/witness-failed.txt");
    let rows = super::rows::log(&[&REMOVED.replace("n1", "oak").replace("n2", "elm")]);
    let kinds = |is_gathered| {
        let mut reader = logs::Reader::default();
        if is_gathered {
            reader.mark_as_gathered();
        }
        for (name, bytes) in [("listing.txt", listing.as_bytes()), ("log", &rows)] {
            reader.read(name, std::io::Cursor::new(bytes)).unwrap();
        }
        let mut logs = reader.finish(logs::Options::default());
        let cluster = why::listed_cluster(&mut logs);
        Vec::from_iter(
            Report::of(&logs, cluster.as_ref())
                .down
                .iter()
                .map(|it| it.kind),
        )
    };
    assert_eq!(kinds(false), [DownKind::Node, DownKind::Witness]);
    assert_eq!(kinds(true), [DownKind::Witness]);
}

#[test]
fn forced_quorum_is_followed_by_a_forced_failover_of_each_availability_group() {
    for (lost, survivor) in [("[n1, n2]", "n3"), ("[n2, n3]", "n1")] {
        let lab = lab_of!(
            "n[1-3]",
            "  roles:
    tool:
      owners: { possible: [n1, n2] }
      resources: { prog: { type: Generic Application, command: sleep 9999 } }
    orders:
      resources:
        ag:
          type: SQL Server Availability Group
          replicas:
            n1: { commit: synchronous }
            n2: { commit: synchronous }
            n3: { commit: asynchronous }
scenario: [{ run: 2m }, { fault: { node: LOST, do: power-off }, run: 5m }]"
        )
        .replace("LOST", lost);
        let report = explain(lab_file::check("sites.lab.yaml", lab.as_bytes()));
        let [.., quorum, failover] = &report.recovery.steps[..] else {
            panic!("{report}")
        };
        assert!(quorum.commands[1].ends_with(&format!("'{survivor}' -ForceQuorum")));
        let stranded = (survivor == "n3").then_some("tool stayed down");
        assert_eq!(quorum.remark.as_deref(), stranded, "{report}");
        assert!(failover.commands[0].contains(survivor), "{report}");
        assert_eq!(failover.trial, StepOutcome::Worked, "{report}");
    }
}

#[test]
fn a_replay_has_what_went_down_only_after_its_incident() {
    let report = of_two_nodes_with_a_share(
        "{ fault: { node: n2, do: power-off, for: 2m }, run: 9m }",
        "{ fault: { witness: all, do: unreachable }, run: 9m }",
    );
    // The core group, which has used up its failovers, is part of the witness's incident.
    assert_eq!(report.incidents.len(), 2, "{report}");
    for incident in &report.incidents {
        let replay = incident.replays.first();
        assert!(
            replay.is_some_and(|it| it.differences.is_empty()),
            "{report}"
        );
    }
}
