//! The lab and the audit of a real cluster, from what PowerShell lists of it.

use std::fs;
use std::io::Write as _;
use std::process::{Command, Output, Stdio};

fn import(text: &str, arguments: &[&str]) -> Output {
    with_input("import", text, arguments)
}

fn with_input(name: &str, text: &str, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    command.arg(name).args(arguments);
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut process = command.spawn().expect("the program starts");
    let mut input = process.stdin.take().expect("it has an input");
    input.write_all(text.as_bytes()).expect("it reads");
    drop(input);
    process.wait_with_output().expect("it ends")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("output is UTF-8")
}

/// Plays a lab; nothing is asserted of the words that it prints.
fn run(lab: &str) -> Output {
    let folder = tempfile::tempdir().expect("there is room");
    let file = folder.path().join("real.lab.yaml");
    fs::write(&file, lab).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    command
        .arg("run")
        .arg(file)
        .output()
        .expect("the program starts")
}

const TABLES: &str = "\
PS C:\\Users\\admin> Get-ClusterNode

Name  ID State
----  -- -----
ORI-1 1  Up
ORI-2 2  Up
ORI-3 3  Up

PS C:\\Users\\admin> Get-ClusterNetwork

Name              State Metric             Role
----              ----- ------             ----
Cluster Network 1    Up  70240 ClusterAndClient
Heartbeat            Up  30240          Cluster

PS C:\\Users\\admin> Get-ClusterGroup

Name              OwnerNode State
----              --------- -----
Available Storage ORI-1     Offline
Cluster Group     ORI-2     Online
Files (Berlin)    ORI-3     Online
Old Reports       ORI-1     Offline
SQL Server (PROD) ORI-1     Online

PS C:\\Users\\admin> Get-ClusterResource

Name                      State   OwnerGroup        ResourceType
----                      -----   ----------        ------------
Cluster Disk 1            Online  SQL Server (PROD) Physical Disk
Cluster Disk 2            Online  Files (Berlin)    Physical Disk
Cluster Disk 9            Online  Available Storage Physical Disk
Cluster IP Address        Online  Cluster Group     IP Address
Cluster Name              Online  Cluster Group     Network Name
File Server (\\\\FS-BERLIN) Online  Files (Berlin)    File Server
File Share Witness        Online  Cluster Group     File Share Witness
FS-BERLIN                 Online  Files (Berlin)    Network Name
IP Address 10.4.1.20      Online  Files (Berlin)    IP Address
Reports                   Offline Old Reports       Generic Application
SQL IP Address 1          Online  SQL Server (PROD) IP Address
SQL Network Name          Online  SQL Server (PROD) Network Name
SQL Server                Online  SQL Server (PROD) SQL Server
";

#[test]
fn four_pasted_listings_become_a_lab_that_shows_the_loss_of_each_node() {
    let output = import(TABLES, &[]);
    let printed = text(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let lab = text(&output.stdout);
    for part in [
        "Heartbeat: { subnet: 10.254.0.0/16, role: cluster }",
        "witness: { share: witness }",
        r#""SQL Server (PROD)":"#,
        r#"type: sql-server, depends: "[Cluster Disk 1] and [SQL Network Name]""#,
        "start: false",
        "owners: { last: ORI-3 }",
        "name: lose-ORI-2",
    ] {
        assert!(lab.contains(part), "{part}: {lab}");
    }
    assert!(
        printed.contains("not modelled: unused disks: Cluster Disk 9\n"),
        "{printed}"
    );
    let output = run(&lab);
    assert_eq!(
        output.status.code(),
        Some(0),
        "{}{lab}",
        text(&output.stdout)
    );

    let only = text(&import(TABLES, &["--lose", "ori-2"]).stdout);
    assert!(
        only.contains("lose-ORI-2") && !only.contains("lose-ORI-1"),
        "{only}"
    );
}

/// What `Format-List *` tells beyond the tables, in the order in which people paste it.
const LISTS: &str = "\
Name                 : n1
State                : Up
NodeWeight           : 1

Name                 : n2
State                : Paused
NodeWeight           : 0

Name        : LAN
Address     : 10.4.1.0
AddressMask : 255.255.255.0
Role        : 3
State       : Up

Name                   : web
OwnerNode              : n1
State                  : Online
GroupType              : GenericApplication
Priority               : 3000
FailoverThreshold      : 2
FailoverPeriod         : 6
AutoFailbackType       : 1
FailbackWindowStart    : 22
FailbackWindowEnd      : 4
AntiAffinityClassNames : {web}

Name                 : site
OwnerGroup           : web
ResourceType         : Generic Application
RestartAction        : 1
RestartThreshold     : 4
RetryPeriodOnFailure : 4294967295
PendingTimeout       : 60000
SeparateMonitor      : True

Name                 : ip one
OwnerGroup           : web
ResourceType         : IP Address
RestartAction        : 2
RestartThreshold     : 1
RetryPeriodOnFailure : 3600000
PendingTimeout       : 180000
SeparateMonitor      : False

PS> Get-ClusterResourceDependency -Resource site

Resource DependencyExpression
-------- --------------------
site     ([ip one])

PS> Get-ClusterResource | Get-ClusterParameter

Object Name        Value                Type
------ ----        -----                ----
site   CommandLine C:\\web\\serve.exe -v String
ip one Address     10.4.1.77            String

PS> Get-ClusterOwnerNode -Group web

ClusterObject OwnerNodes
------------- ----------
web           {n2, n1}

PS> Get-Cluster | fl *

Name                   : CLU7
ClusterFunctionalLevel : 9
SameSubnetDelay        : 2000
SameSubnetThreshold    : 20
";

#[test]
fn restart_periods_of_a_core_resource_are_set_in_an_order_that_the_cluster_accepts() {
    for (period, retry) in [(7_200_000, 9_000_000), (60_000, 120_000)] {
        let listing = format!(
            "PS> Get-ClusterNode\n\nName State\n---- -----\nn1   Up\nn2   Up\nn3   Up\n
PS> Get-ClusterGroup\n
Name          OwnerNode State\n----          --------- -----\nCluster Group n1        Online\n
PS> Get-ClusterNetwork\n\nName State Role\n---- ----- ----\nlan  Up    ClusterAndClient\n
PS> Get-ClusterResource | Format-List *\n
Name                 : Cluster Name
OwnerGroup           : Cluster Group
ResourceType         : Network Name
RestartPeriod        : {period}
RetryPeriodOnFailure : {retry}
"
        );
        let output = import(&listing, &[]);
        let lab = text(&output.stdout);
        let printed = text(&output.stderr);
        assert_eq!(output.status.code(), Some(0), "{printed}");
        assert!(lab.contains("property: RestartPeriod"), "{lab}");
        let played = with_input("run", &lab, &["/dev/stdin"]);
        assert_eq!(played.status.code(), Some(0), "{}", text(&played.stdout));
    }
}

#[test]
fn votes_policies_addresses_and_owners_are_those_of_the_listings() {
    let output = import(LISTS, &[]);
    let printed = text(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let lab = text(&output.stdout);
    for part in [
        "name: CLU7",
        "release: 2016",
        "same-subnet: { every: 2s, missed: 20 }",
        "LAN: { subnet: 10.4.1.0/24 }",
        "votes: 0 }",
        "priority: high",
        "owners: { last: n1, preferred: [n2, n1] }",
        "anti-affinity: [web]",
        "failover: { limit: 2 }",
        "failback: { mode: window, from: 22, to: 4 }",
        r#""ip one": { type: ip-address, address: "10.4.1.77""#,
        r#"command: "C:\\web\\serve.exe -v""#,
        r#"depends: "[ip one]""#,
        "restart: { on-failure: restart, limit: 4, retry-after: never }",
        "pending: 1m",
        "monitor: separate",
        "{ do: pause, node: n2 }",
    ] {
        assert!(lab.contains(part), "{part}: {lab}");
    }
}

#[test]
fn text_that_is_not_enough_is_refused_with_what_is_missing() {
    let cut = TABLES
        .find("PS C:\\Users\\admin> Get-ClusterResource")
        .unwrap();
    let output = import(&TABLES[..cut], &[]);
    assert_eq!(output.status.code(), Some(64));
    assert!(text(&output.stderr).contains("printed by Get-ClusterResource;"));

    let squeezed = TABLES.replace("ORI-1     Offline", "ORI-1_____Offline");
    let output = import(&squeezed, &[]);
    assert_eq!(output.status.code(), Some(64));
    let printed = text(&output.stderr);
    assert!(
        printed.contains("standard input:20:") && printed.contains("does not fit"),
        "{printed}"
    );

    let output = import(TABLES, &["--lose", "n9"]);
    assert!(text(&output.stderr).contains("there is no node n9, but ORI-1, ORI-2, ORI-3"));
}

#[test]
fn an_audit_exits_by_what_takes_a_role_down() {
    let code = |text: &str, arguments: &[&str]| with_input("audit", text, arguments).status.code();
    assert_eq!(code(TABLES, &[]), Some(0));
    assert_eq!(code(TABLES, &["--fail-on", "array"]), Some(1));
    assert_eq!(code(LISTS, &[]), Some(1));
    assert_eq!(
        code(&TABLES.replace("ORI-3     Online", "ORI-9     Online"), &[]),
        Some(2)
    );
    assert_eq!(code("lab: 6\nname: empty\n", &[]), Some(64));
    assert_eq!(code(&text(&import(LISTS, &[]).stdout), &[]), Some(1));
}

#[test]
fn an_audit_writes_json_a_page_and_replays_that_fail() {
    let folder = tempfile::tempdir().expect("there is room");
    let [report, page] = ["report", "my audit.html"].map(|it| folder.path().join(it));
    let files = [
        "--report",
        report.to_str().unwrap(),
        "--html",
        page.to_str().unwrap(),
    ];
    let output = with_input(
        "audit",
        LISTS,
        &[&files[..], &["--format", "json"]].concat(),
    );
    let document: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(document["verdict"], "failed");
    assert_eq!(
        document["failures"][0]["outages"]["web"]["stays-down"],
        true
    );

    let replay = fs::read_to_string(report.join("finding-1.lab.yaml")).unwrap();
    assert_eq!(run(&replay).status.code(), Some(1));
    let page = fs::read_to_string(page).unwrap();
    let parts = [
        r##"<td class="down"><a href="#replay-1">down"##,
        "<h3 id=replay-1>",
        "<svg",
    ];
    assert!(parts.iter().all(|it| page.contains(it)), "{page}");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
}

#[test]
fn each_audit_of_the_fixtures_ends_as_its_head_says() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fixtures/audit");
    let read = |name: &str| std::fs::read_to_string(format!("{folder}/{name}")).unwrap();
    for row in test_depth::sample(4, read("audit.tsv").lines()) {
        let cells: Vec<&str> = row.split('\t').collect();
        let output = with_input("audit", &read(cells[0]), &cells[3..]);
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), cells[1].parse().ok(), "{row}: {text}");
        assert!(text.contains(cells[2]), "{row}: {text}");
    }
}

#[test]
fn a_file_is_written_in_utf_8_and_replaced_only_by_force() {
    let folder = tempfile::tempdir().expect("there is room");
    let file = folder.path().join("test.lab.yaml");
    let path = file.to_str().unwrap();
    let listing = TABLES.replace("Berlin)", "Zürich)");
    let output = import(&listing, &["--test-plan", "-o", path]);
    let printed = text(&output.stderr);
    assert!(
        output.status.success() && output.stdout.is_empty(),
        "{printed}"
    );
    assert!(printed.contains(" actions, and takes "), "{printed}");
    assert!(
        fs::read_to_string(&file)
            .unwrap()
            .contains("Files (Zürich)")
    );

    fs::write(&file, "edited").unwrap();
    for (arguments, words) in [
        (&["--query", "-o", path][..], "exists already"),
        (&["-o", path, "--force"], "Get-ClusterNode"),
    ] {
        let output = import("", arguments);
        assert_eq!(output.status.code(), Some(64));
        assert!(text(&output.stderr).contains(words), "{output:?}");
        assert_eq!(fs::read_to_string(&file).unwrap(), "edited");
    }
    assert!(
        import("", &["--query", "-o", path, "--force"])
            .status
            .success()
    );
    assert_eq!(fs::read(&file).unwrap(), import("", &["--query"]).stdout);
}

#[test]
fn a_redirected_plan_is_ascii_and_keeps_its_names() {
    let plan = import(&TABLES.replace("Berlin)", "Zürich)"), &["--test-plan"]).stdout;
    assert!(plan.is_ascii());
    let lab = lab_file::check("the plan", &plan).lab.unwrap();
    assert!(lab.group("Files (Zürich)").is_some());
}

#[test]
fn a_plan_that_fails_in_the_simulator_is_written_with_a_warning() {
    let lines = TABLES.lines();
    let lines = lines.filter(|it| !it.contains("Witness") && !it.starts_with("ORI-3"));
    let listing = Vec::from_iter(lines).join("\n").replace("ORI-3", "ORI-2");
    let output = import(&listing, &["--test-plan", "--with", "power-offs"]);
    let printed = text(&output.stderr);
    assert!(output.status.success(), "{printed}");
    assert!(
        printed.contains("warning: the plan fails in the simulator, in line"),
        "{printed}"
    );
}
