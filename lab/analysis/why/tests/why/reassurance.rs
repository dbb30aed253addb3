//! Rows that must not be answered with "nothing is down" or "no failure found", and rows that must
//! raise no alarm.

use why::{DownKind, Report};

use super::labs::files_of;
use super::recovery::fixture;
use super::report_of_files;
use super::rows::report;

fn of_text(text: &str) -> Report {
    report_of_files(&[("log".to_owned(), text.into())])
}

fn down(report: &Report) -> Vec<(DownKind, &str)> {
    let all = report.down.iter();
    all.map(|it| (it.kind, it.name.as_deref().unwrap_or_default()))
        .collect()
}

fn of_lab(release: &str, scenario: &str) -> Report {
    let lab = lab_of!(
        "n[1-3]",
        "  release: RELEASE
  roles:
    shop:
      PreferredOwners: [n1]
      resources: { app: { type: Generic Application, command: shop.exe } }
scenario: [{ run: 2m }, STEPS]"
    );
    report_of_files(&files_of(
        &lab.replace("RELEASE", release).replace("STEPS", scenario),
        1,
    ))
}

#[test]
fn a_cluster_that_cannot_form_is_down_and_the_newest_database_is_named() {
    for release in ["2012r2", "2022"] {
        let report = of_lab(
            release,
            "{ fault: { node: n3, do: power-off }, run: 3m }, \
             { fault: { node: [n1, n2], do: power-off }, run: 2m }, \
             { fault: { node: n3, do: power-on }, run: 9m }",
        );
        let nodes = [(DownKind::Node, "n1"), (DownKind::Node, "n2")];
        assert_eq!(down(&report)[0].0, DownKind::Cluster, "{report}");
        assert_eq!(down(&report)[1..], nodes, "{report}");
        let [.., start, force] = &report.recovery.steps[..] else {
            panic!("{report}")
        };
        assert!(
            start.text.ends_with("database is on n1 and n2."),
            "{report}"
        );
        assert!(force.commands[1].ends_with("'n3' -ForceQuorum"), "{report}");
        assert!(
            force.risk.as_ref().unwrap().contains("n1 and n2 is newer"),
            "{report}"
        );
    }
}

#[test]
fn a_node_that_stays_off_after_a_power_cut_is_down_although_no_row_removes_it() {
    let report = of_lab(
        "2022",
        "{ fault: { node: all, do: power-off }, run: 2m }, \
         { fault: { node: [n1, n2], do: power-on }, run: 9m }",
    );
    assert_eq!(down(&report), [(DownKind::Node, "n3")], "{report}");
}

#[test]
fn a_role_that_does_not_return_with_the_cluster_is_down() {
    let lab = lab_of!(
        "n[1-3]",
        "  roles:
    shop:
      owners: { possible: [n3] }
      resources: { app: { type: Generic Application, command: shop.exe } }
scenario:
  - { run: 2m }
  - { fault: { node: all, do: power-off }, run: 2m }
  - { fault: { node: [n1, n2], do: power-on }, run: 9m }"
    );
    let report = report_of_files(&files_of(lab, 1));
    assert_eq!(
        down(&report),
        [(DownKind::Node, "n3"), (DownKind::Role, "shop")],
        "{report}"
    );
}

#[test]
fn an_event_of_a_node_that_cannot_form_shows_the_cluster_down_unless_a_cluster_answers() {
    const OUTDATED: &str = "90 n1 FailoverClustering 5398 The service did not start";
    const REFUSED: &str = "80 n1 FailoverClustering 1570 Node 'n1' failed to authenticate";
    const JOINED: &str = "200 n1 FailoverClustering 1062 It has successfully joined the cluster";
    const ELSEWHERE: &str =
        "99 n2 FailoverClustering 1201 successfully brought the clustered role 'g' online";
    let is_down = |rows: &[&str]| {
        report(rows)
            .down
            .iter()
            .any(|it| it.kind == DownKind::Cluster)
    };
    for event in ["1561", "1573", "5398"] {
        assert!(is_down(&[&OUTDATED.replace("5398", event)]), "{event}");
    }
    assert!(!is_down(&[REFUSED, OUTDATED]));
    assert!(!is_down(&[OUTDATED, JOINED]));
    assert!(!is_down(&[OUTDATED, ELSEWHERE]));
}

#[test]
fn a_role_that_was_stopped_before_is_no_victim() {
    let faults = [
        "{ fault: { node: n1, do: power-off }, run: 5m }",
        "{ fault: { node: all, do: power-off, for: 2m }, run: 9m }",
    ];
    for (release, fault) in [
        ("2012r2", faults[0]),
        ("2022", faults[0]),
        ("2022", faults[1]),
    ] {
        let report = of_lab(
            release,
            &format!("{{ do: offline, role: shop, run: 5m }}, {fault}"),
        );
        let victims = &report.incidents[0].outages;
        assert!(
            !victims.is_empty() && victims.iter().all(|it| it.role != "shop"),
            "{report}"
        );
        let step = report.recovery.steps.last().unwrap();
        assert!(step.text.starts_with("Start shop. Skip this"), "{report}");
    }
}

#[test]
fn a_critical_event_is_quoted_also_without_its_number() {
    const ROW: &str = "0a10.0b24::2025/03/18-01:00:20.000 DBG   The releases do not fit.\n";
    const ONLINE: &str =
        "0a10.0b24::2025/03/18-01:00:30.000 INFO  [RHS] Resource a has come online\n";
    for text in [
        format!("[System] {ROW}"),
        format!("[=== System ===]\n{ROW}"),
        format!("[Operational] {ROW}{ONLINE}"),
        "2025-03-18 01:00:20 Critical oak.example Backup-Agent 77 The releases do not fit.\n"
            .into(),
    ] {
        let first = &of_text(&text).incidents[0];
        assert!(first.heading().starts_with("critical event"), "{first:?}");
        assert!(first.summary.contains("releases do not fit"), "{first:?}");
    }
    for text in [ROW.to_owned(), format!("[Verbose] {ROW}")] {
        assert!(
            of_text(&text).incidents[0]
                .heading()
                .starts_with("no failure found")
        );
    }
}

#[test]
fn a_suspended_database_is_an_incident() {
    let report = report(&[
        "5 spid41s data movement for database 'a' has been suspended for this reason: \"system\"",
        "6 spid42s data movement for database 'b' has been suspended for this reason: \"system\"",
    ]);
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    assert!(
        incident.heading().starts_with("suspended database"),
        "{report}"
    );
    assert!(
        incident.summary.contains("a and b was suspended"),
        "{report}"
    );
    assert!(
        report.down.iter().all(|it| it.incident == Some(1)),
        "{report}"
    );
}

#[test]
fn the_snapshot_of_a_check_is_no_lost_database() {
    const FULL: &str = r"5 spid71 F:\stock.mdf:MSSQL_DBCC7: Operating system error 112(full)";
    const OTHER_NAME: &str = r"5 spid71 F:\d1.ndf_MSSQL_DBCC9: Operating system error 665(limit)";
    const CHECKED: &str = "6 spid80 DBCC CHECKDB (stock) executed by a found 0 errors";
    const SUSPECT: &str = "7 spid80 Database 'stock' cannot be opened. It has been marked SUSPECT";
    const OWN_FILE: &str = r"6 spid9 F:\stock_log.ldf: Operating system error 112(full)";
    let is_lost = |rows: &[&str]| !report(rows).down.is_empty();
    assert!(!is_lost(&[FULL, SUSPECT]));
    assert!(!is_lost(&[OTHER_NAME, CHECKED, SUSPECT]));
    assert!(is_lost(&[CHECKED, SUSPECT]));
    assert!(is_lost(&[FULL, OWN_FILE, SUSPECT]));
    assert!(is_lost(&[
        FULL,
        CHECKED,
        &SUSPECT.replace("stock", "orders")
    ]));
}

#[test]
fn the_error_that_ended_sql_server_is_the_reason_and_not_one_that_it_passed() {
    const START: &str = "1 spid9s Starting up database 'master'.";
    const GOES_ON: &str = "4 spid9s Starting up database 'model'.";
    let passed: [&[&str]; 3] = [
        &["2 spid9s Could not load the library of a provider."],
        &["2 spid9s Error: 824, Severity: 24, State: 2. A page is damaged."],
        &[
            "2 spid20s Starting up database 'stock'.",
            r"2 spid20s Could not open file F:\stock.mdf for file number 1.",
        ],
    ];
    let ends: [&[&str]; 3] = [
        &["6 spid9s Error: 17826, Severity: 18, State: 3. The port is in use."],
        &["6 spid9s Could not create tempdb. The port is in use."],
        &[
            "6 spid9s Error: 26023, Severity: 16, State: 1. The port is in use.",
            "6 spid9s SQL Server shutdown has been initiated",
        ],
    ];
    for (error, end) in passed.iter().flat_map(|error| ends.map(|end| (error, end))) {
        let report = report(&[&[START], *error, &[GOES_ON], end].concat());
        assert!(
            report.incidents[0].summary.contains("port is in use"),
            "{report}"
        );
        assert_eq!(report.down[0].kind, DownKind::SqlInstance, "{report}");
    }
}

#[test]
fn a_command_at_a_prompt_is_no_error() {
    for prompt in [
        r"PS C:\>",
        r"[oak]: PS C:\Users\a>",
        r"PS SQLSERVER:\SQL>",
        "PS>",
    ] {
        let listing = fixture("audit/instance-at-level-zero.txt").replace(r"PS C:\>", prompt);
        let logs = super::logs_of_files(&[("listing.txt".to_owned(), listing.into_bytes())]);
        assert_eq!(logs.facts, [], "{prompt}");
    }
}
