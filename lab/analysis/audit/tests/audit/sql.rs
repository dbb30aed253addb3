//! What SQL Server says about its replicas, and the designs that Microsoft documents.

use audit::{Report, Verdict};
use serde_json::json;

use super::audit;
use super::windows::{Cluster, GIB, Witness};

const SHARE: Witness = Witness::Share("fs9.corp.example");

fn pair() -> Cluster {
    Cluster::new("2022", 2, 1, SHARE).availability_group("orders")
}

fn audit_of(cluster: &Cluster) -> Report {
    audit(&cluster.file.to_string())
}

fn has_advice(cluster: &Cluster, check: &str) -> bool {
    audit_of(cluster).advice.iter().any(|it| it.check == check)
}

#[test]
fn each_column_that_says_that_the_partner_is_not_ready_fails_the_audit() {
    for (column, value, verdict) in [
        ("connected_state_desc", "DISCONNECTED", Verdict::Failed),
        ("ConnectionState", "Disconnected", Verdict::Failed),
        (
            "synchronization_health_desc",
            "PARTIALLY_HEALTHY",
            Verdict::Failed,
        ),
        ("is_failover_ready", "0", Verdict::Failed),
        ("is_suspended", "True", Verdict::Failed),
        ("Sync State", "NOT SYNCHRONIZING", Verdict::Failed),
        ("role_desc", "PRIMARY", Verdict::Inconclusive),
        ("connected_state_desc", "GETRENNT", Verdict::Inconclusive),
        ("ready", "0", Verdict::Inconclusive),
        ("redo_queue_size", "12", Verdict::Passed),
    ] {
        let report = audit_of(&pair().with("AvailabilityReplica", r"N2\PROD", column, value));
        assert_eq!(report.verdict, verdict, "{column}: {report}");
    }
}

const COLUMNS: [&str; 12] = [
    "ag_name",
    "replica_server_name",
    "availability_mode_desc",
    "failover_mode_desc",
    "role_desc",
    "connected_state_desc",
    "synchronization_health_desc",
    "database_name",
    "synchronization_state_desc",
    "is_failover_ready",
    "is_suspended",
    "required_synchronized_secondaries_to_commit",
];

#[test]
fn the_result_of_the_query_is_read_as_each_tool_gives_it() {
    let head = COLUMNS;
    assert!(head.iter().all(|it| import::REPLICA_QUERY.contains(it)));
    let others = pair()
        .outputs(true)
        .into_iter()
        .filter(|it| it.0 != "AvailabilityReplica");
    let others: String = others.map(|it| it.1).collect();
    let row = |server, role, database, ready| {
        [
            "orders",
            server,
            "SYNCHRONOUS_COMMIT",
            "AUTOMATIC",
            role,
            "CONNECTED",
            "HEALTHY",
            database,
            "SYNCHRONIZED",
            ready,
            "0",
            "0",
        ]
    };
    for (ready, verdict) in [("1", Verdict::Passed), ("0", Verdict::Failed)] {
        let rows = [
            row("N1", "PRIMARY", "a", "1"),
            row("N2", "SECONDARY", "a", "1"),
            row("N2", "SECONDARY", "b", ready),
        ];
        let lines = |line: &dyn Fn(&[&str]) -> String, rule: String| {
            line(&head) + &rule + &rows.iter().map(|it| line(it)).collect::<String>()
        };
        let padded = |cells: &[&str]| {
            cells
                .iter()
                .map(|it| format!("{it:60} "))
                .collect::<String>()
                + "\n"
        };
        let list = |cells: &[&str; 12]| {
            head.iter()
                .zip(cells)
                .map(|(name, it)| format!("{name:44}: {it}\n"))
                .collect::<String>()
                + "\n"
        };
        for result in [
            lines(&|it| it.join("\t") + "\n", String::new()),
            lines(&padded, padded(&[&*"-".repeat(60); 12])) + "\n(3 rows affected)\n",
            lines(&|it| it.join(",") + "\n", ["---"; 12].join(",") + "\n")
                + "\n(3 rows affected)\n",
            rows.iter().map(list).collect(),
        ] {
            let report = audit(&format!("{others}\n1> GO\n{result}"));
            assert_eq!(report.verdict, verdict, "{result}{report}");
        }
    }
}

#[test]
fn a_primary_that_requires_its_only_secondary_stops_with_either_node() {
    let column = "required_synchronized_secondaries_to_commit";
    let report = audit_of(&pair().with("AvailabilityReplica", "orders", column, 1));
    assert_eq!(
        report.findings[0]
            .failures
            .iter()
            .filter(|at| **at < 2)
            .count(),
        2,
        "{report}"
    );
    let fix = &report.findings[0].fix.as_ref().unwrap().powershell;
    assert!(fix.contains(
        r"N1\PROD\AvailabilityGroups\orders' -RequiredSynchronizedSecondariesToCommit 0"
    ));
    assert_eq!(
        super::run(&report.findings[0].lab).verdict,
        super::verdict_of(true)
    );
    let three = Cluster::new("2022", 3, 1, SHARE)
        .availability_group("orders")
        .with("AvailabilityReplica", "orders", column, 1)
        .with(
            "AvailabilityReplica",
            "orders",
            "availability_mode_desc",
            "SYNCHRONOUS_COMMIT",
        )
        .with(
            "AvailabilityReplica",
            "orders",
            "synchronization_state_desc",
            "SYNCHRONIZED",
        );
    assert_eq!(audit_of(&three).verdict, Verdict::Passed);
}

#[test]
fn a_replica_follows_its_instance_and_loses_no_write() {
    let lab = "
lab: 6
name: recovery
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-4]': { networks: [lan] }, app: { kind: client, networks: [lan] } }
cluster:
  name: CLU1
  address: 10.10.1.100
  roles:
    the ledger:
      owners: { possible: [n1, n2, n3], preferred: [n1, n3] }
      resources: { engine: { type: sql-server } }
    orders:
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        listener: { type: network-name, name: ORDERS, depends: ip }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas: { the ledger: {}, n4: {} }
workload: [{ name: w, from: app, kind: sql-writes, target: orders/ag, verify: no-lost-ack }]
scenario:
  - expect: { role: orders, is: online, node: n1, within: 3m }
  - run: 10s
  - fault: { node: n1, do: power-off }
  - expect: { role: orders, is: online, node: n3, within: 3m }
  - run: 30s
  - { do: move, role: the ledger, to: n2 }
  - expect: { role: orders, is: online, node: n2, within: 3m }
  - expect: { replica: orders/ag, node: n4, is: synchronized, within: 1m }
  - run: 30s
  - { do: failover, role: orders, to: n4 }
  - { do: move, role: the ledger, to: n3 }
  - expect: { role: orders, is: online, node: n4, for: 1m }
";
    let report = super::run(lab);
    assert_eq!(
        report.verdict,
        super::verdict_of(false),
        "{:#?}",
        report.steps
    );
    let automatic = lab.replace("the ledger: {}", "the ledger: { failover: automatic }");
    assert!(
        lab_file::check("the lab", automatic.as_bytes())
            .lab
            .is_none()
    );
}

#[test]
fn a_forgotten_dependency_a_missing_subnet_and_dfs_are_warned_of() {
    let instance = Cluster::new("2019", 2, 1, SHARE).server("SQL Server", "SALES", 1);
    let alone = instance.with(
        "ClusterResourceDependency",
        "SQL Server (SALES)",
        "DependencyExpression",
        "([SALES])",
    );
    assert!(has_advice(&alone, "disk-without-dependency"));
    let sites = Cluster::new("2022", 2, 2, SHARE).availability_group("orders");
    let one_subnet = sites.with(
        "ClusterParameter",
        "IP Address 2 (orders)",
        "Value",
        "10.1.0.150",
    );
    assert!(has_advice(&one_subnet, "listener-lacks-subnet"));
    let dfs = Cluster::new("2022", 2, 1, Witness::Share("CORP")).with(
        "Cluster",
        "CLU1",
        "Domain",
        "corp.example",
    );
    assert!(has_advice(&dfs, "witness-on-dfs"));
}

#[test]
fn a_volume_with_tiers_has_the_copies_of_its_weakest_tier() {
    let tiered = |copies: &[u32]| {
        let mut cluster = Cluster::new("2022", 2, 1, Witness::Cloud)
            .azure_local()
            .with("VirtualDisk", "guests", "ResiliencySettingName", "")
            .with("VirtualDisk", "guests", "NumberOfDataCopies", "");
        (cluster.file["StorageTier"], cluster.file["looksalive"]) = (json!([]), json!(3));
        for (at, copies) in copies.iter().enumerate() {
            let name = format!("guests-{at}");
            let tier = json!({
                "FriendlyName": name, "ResiliencySettingName": "Mirror",
                "NumberOfDataCopies": copies,
            });
            cluster.add("StorageTier", tier);
        }
        audit_of(&cluster)
    };
    assert_eq!(tiered(&[2, 2]).verdict, Verdict::Passed);
    assert_eq!(tiered(&[2, 1]).verdict, Verdict::Inconclusive);
    assert!(tiered(&[]).unknowns[0].command.contains("Get-StorageTier"));
}

#[test]
fn a_lack_of_memory_is_given_in_gib_and_that_much_is_enough() {
    let hosts =
        Cluster::new("2022", 3, 1, SHARE)
            .hyper_v()
            .with("VM", "vm2", "MemoryStartup", 56 * GIB);
    let change = audit_of(&hosts).findings[0].change.clone().unwrap();
    let more: u64 = change
        .split(' ')
        .find_map(|word| word.parse().ok())
        .unwrap();
    let larger = ["N1", "N2", "N3"].into_iter().fold(hosts, |it, node| {
        it.with("VMHost", node, "MemoryCapacity", (64 + more) * GIB)
    });
    assert!(
        more <= 12 && audit_of(&larger).verdict == Verdict::Passed,
        "{change}"
    );
}

#[test]
fn no_green_verdict_stands_above_a_finding_and_a_name_keeps_its_line() {
    let role = "SQL Server (A\nB)";
    let cluster = Cluster::new("2019", 2, 1, SHARE).server("SQL Server", "A\nB", 1);
    let report = audit_of(&cluster.with("ClusterGroup", role, "FailoverThreshold", 0));
    let text = report.to_string();
    let page = report.html();
    assert!(
        report
            .summary()
            .contains("but not always the loss of an adapter"),
        "{text}"
    );
    assert!(
        !text.contains("\nB") && text.contains("'SQL Server (A' + [char]10 + 'B)'"),
        "{text}"
    );
    assert!(!page.contains("class=good>passed") && !page.contains("--fail-on"));
}
