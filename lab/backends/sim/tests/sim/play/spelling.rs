//! The words of Windows in lab files mean what the cluster means by them.

use lab_file::model::{Failback, Lab};
use lab_file::properties::{CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Row, Unit};
use lab_report::report::Verdict;
use sim::{Options, play};

const PATCHING: &str = include_str!("../../../../../../topologies/patching.lab.yaml");
const LAB: &str = "lab: 6
name: words
networks: { lan: { subnet: 10.0.0.0/24 }, heart: { subnet: 10.0.1.0/24 #network } }
nodes: { 'n[1-2]': { networks: [lan, heart] }, n3: { networks: [lan, heart] #node } }
cluster: { name: C1, address: 10.0.0.100 #cluster, roles: { web: { resources: {
  prog: { type: Generic Application, CommandLine: sleep 9 #resource } } #role } } }
";

/// The lab with these entries at the marks.
pub(super) fn text(entries: &[(&str, &str)]) -> String {
    let marks = ["network", "node", "cluster", "resource", "role"];
    marks.iter().fold(LAB.to_owned(), |text, mark| {
        let own = entries.iter().filter(|it| it.0 == *mark);
        text.replace(
            &format!(" #{mark}"),
            &own.map(|it| format!(", {}", it.1)).collect::<String>(),
        )
    })
}

fn checked(text: &str) -> (Option<Lab>, String) {
    let checked = lab_file::check("words.lab.yaml", text.as_bytes());
    let lines = checked
        .diagnostics
        .iter()
        .map(|it| format!("{} {:?}\n", it.message, it.hint));
    (checked.lab.clone(), lines.collect())
}

pub(super) fn lab(text: &str) -> Lab {
    let (lab, found) = checked(text);
    lab.unwrap_or_else(|| panic!("{found}{text}"))
}

pub(super) fn verdict(text: &str) -> Verdict {
    play(&lab(text), Options::new(1)).unwrap().verdict
}

#[test]
fn the_cluster_has_each_property_as_the_file_gives_it() {
    use lab_session::session::{Of, PlainReply};
    let objects = [
        ("cluster", CLUSTER, Of::Cluster),
        ("node", NODE, Of::Node("n3".into())),
        ("network", NETWORK, Of::Network("heart".into())),
        ("role", GROUP, Of::Group("web".into())),
        (
            "resource",
            RESOURCE,
            Of::Resource("web".into(), "prog".into()),
        ),
    ];
    for (mark, table, of) in objects {
        for Row { name, unit, .. } in table.rows() {
            let value = match (*name, unit) {
                // These have tests of their own below, or are no property of this object.
                (
                    "ClusterName" | "ResourceType" | "HostRecordTTL" | "RegisterAllProvidersIP",
                    _,
                ) => continue,
                (_, Unit::Names) => continue,
                (name, _) if name.contains("Failback") => continue,
                ("NodeWeight", _) => 0,
                ("ClusterFunctionalLevel", _) => 10,
                ("RetryPeriodOnFailure", Unit::Time(_)) => 700_000,
                ("PendingTimeout" | "DeadlockTimeout" | "RestartPeriod", _) => 200_000,
                (_, Unit::Time(1)) => 750,
                (_, Unit::Time(_) | Unit::Count) => 7,
                (_, Unit::Labels(labels)) => labels[usize::from(labels.len() > 2)].0,
            };
            let entry = format!("{name}: {value}");
            let mut session = sim::open(lab(&text(&[(mark, &entry)])), Options::new(1)).unwrap();
            session.run_until(std::time::Duration::from_secs(5), |_| false);
            let told = session.property(None, &of, name).unwrap();
            assert_eq!(told, PlainReply::Value(value.to_string()), "{entry}");
        }
    }
}

#[test]
fn owners_and_the_window_of_failback_are_taken() {
    let entries = "PreferredOwners: [n2], AutoFailbackType: 1, FailbackWindowStart: 22, \
                   failbackwindowend: 3";
    let lab = lab(&text(&[("role", entries)]));
    let group = &lab.cluster.groups[0];
    assert_eq!(group.owners.preferred, ["n2"]);
    let from_hour = 22;
    let to_hour = 3;
    assert_eq!(group.failback, Failback::Window { from_hour, to_hour });
}

#[test]
fn mistakes_get_what_to_write() {
    let in_lab = [
        (
            "cluster",
            "SameSubnetTreshold: 9",
            "did you mean `SameSubnetThreshold`",
        ),
        (
            "cluster",
            "DrainOnShutdown: 0",
            "do: set, property: DrainOnShutdown",
        ),
        ("role", "RestartThreshold: 2", "a property of a resource"),
        ("role", "Priority: 1500", "3000 (high)"),
        (
            "node",
            "votes: 1, NodeWeight: 0",
            "`votes`, which is set already",
        ),
        ("cluster", r"witness: \\FS01", "not a valid share path"),
        ("cluster", r"witness: \\192.0.2.1\w", "not in any network"),
        (
            "cluster",
            r"witness: \\N1.corp.example\w",
            "hosted on member `n1`",
        ),
    ];
    let steps = [
        (
            "{ do: Move-ClusterGroup web }",
            "`{ do: move, role: …, to: … }`",
        ),
        ("suspend-clusternode n1 -Drain", "`{ do: drain, node: … }`"),
        ("Restart-Computer: n1", "do: reboot"),
    ];
    assert_hints(&in_lab, &steps);
}

/// Each entry at its mark, and each step, is refused with its hint.
fn assert_hints(in_lab: &[(&str, &str, &str)], steps: &[(&str, &str)]) {
    let in_lab = in_lab
        .iter()
        .map(|(mark, entry, hint)| (text(&[(mark, entry)]), hint));
    let steps = steps
        .iter()
        .map(|(step, hint)| (format!("{}scenario:\n  - {step}", text(&[])), hint));
    for (text, hint) in in_lab.chain(steps) {
        let (lab, found) = checked(&text);
        assert!(lab.is_none() && found.contains(hint), "{hint}: {found}");
    }
}

#[test]
fn words_of_other_tools_get_ours() {
    let in_lab = [
        ("cluster", "servers: [n1]", "mean `members`"),
        ("cluster", "ClusterAddress: 10.0.0.9", "mean `address`"),
        ("cluster", "witness: cloud", "{ cloud: ENDPOINT }"),
        ("cluster", "witness: { UNC: w }", "mean `share`"),
        ("cluster", r#"witness: "\\FS01\w""#, "single quotes"),
        ("cluster", r#"witness: "\\FS01\votes""#, "double quotes"),
        ("cluster", "heartbeat: 5s", "its keys: same-subnet"),
        ("resource", "Requires: ip", "mean `depends`"),
        ("resource", "EmbeddedFailureAction: 1", "do: set"),
    ];
    let steps = [
        ("{ do: reboot, node: n1 }", "fault: { node: …, do: reboot }"),
        ("fault: { node: n1, do: drain }", "{ do: drain, node: … }"),
        ("drain: n1", "{ do: drain, node: … }"),
        ("Start-Sleep 5", "`run: 30s`"),
        ("wait: 5m", "`run: 5m`"),
        ("do: Switch-SqlAvailabilityGroup AG1", "do: failover"),
        ("expect: { role: web, Host: n1 }", "mean `node`"),
        ("expect: { role: web, is: Started }", "mean `online`"),
    ];
    assert_hints(&in_lab, &steps);
}

#[test]
fn a_key_in_the_wrong_place_or_after_a_comma_gets_where_it_belongs() {
    let in_lab = [
        ("resource", "depends: a, log", "`depends: a and log`"),
        ("resource", "depends: a, name", "`depends: a and name`"),
        ("resource", "depends: 'a, b'", "with `and`"),
        ("role", "anti-affinity: a, b", "`anti-affinity: [a, b]`"),
        ("resource", "pending: 3m", "`policy.pending`"),
        ("role", "preferred: n1", "`owners.preferred`"),
        ("cluster", "scenario: []", "a top-level section"),
        ("role", "witness: none", "`cluster.witness`"),
        ("resource", "data: x", "(\"known here"),
    ];
    let steps = [
        ("{ run: 1s, within: 5s }", "`expect.within`"),
        ("run: 1s\ndisks: {}", "mean `storage`"),
        ("run: 1s\nsteps: []", "mean `scenario`"),
        ("run: 1s\nroles: {}", "`cluster.roles`"),
        ("run: 1s\nluns: {}", "`storage.NAME.luns`"),
    ];
    assert_hints(&in_lab, &steps);
}

#[test]
fn an_included_file_is_overridden_in_any_spelling() {
    let lower = text(&[
        ("cluster", "SameSubnetThreshold: 9"),
        ("role", "priority: low"),
    ]);
    let upper = "include: lower
nodes: { n2: { NodeWeight: 0 } }
Cluster: { heartbeat: { SameSubnet: { missed: 7 } }, groups: { web: { Priority: 3000 } } }";
    let checked = lab_file::check_among("upper", &[("upper", upper), ("lower", &lower)]);
    let lab = checked.lab.unwrap();
    assert_eq!(
        lab.cluster.properties.number("SameSubnetThreshold"),
        Some(7)
    );
    assert_eq!(
        lab.cluster.groups[0].priority,
        lab_file::model::Priority::High
    );
    assert_eq!(
        lab.nodes.iter().map(|it| it.votes).collect::<Vec<_>>(),
        [1, 0, 1]
    );
}

#[test]
fn the_agent_of_sql_server_needs_no_declaration_and_may_have_one() {
    let agent = "agent: { type: SQL Server Agent, depends: prog }, prog:";
    let steps = "scenario:
  - expect: { resource: agent, is: online, within: 2m }
  - fault: { resource: agent, do: fail }
  - expect: { resource: agent, is: failed, once: true, within: 2m }
  - expect: { resource: agent, is: online }";
    for entries in [
        &[][..],
        &[("cluster", "resource-types: { SQL Server Agent: {} }")],
    ] {
        assert_eq!(
            verdict(&(text(entries).replace("prog:", agent) + steps)),
            Verdict::Passed
        );
    }
}

#[test]
fn a_resource_is_pending_on_its_way_up_and_down() {
    let steps = "scenario:
  - expect: { role: web, is: online, within: 2m }
  - fault: { resource: prog, do: slow, latency: 20s }
  - { do: offline, role: web, wait: false, run: 10s }
  - expect: { resource: prog, is: pending }
  - expect: { resource: prog, is: offline, within: 2m }
  - { do: online, role: web, wait: false, run: 10s }
  - expect: { resource: prog, is: pending }";
    assert_eq!(verdict(&(text(&[]) + steps)), Verdict::Passed);
    let at_rest = steps.to_owned()
        + "
  - { run: 1m, expect: { resource: prog, is: pending } }";
    assert_eq!(verdict(&(text(&[]) + &at_rest)), Verdict::Failed);
}

#[test]
fn a_fault_on_a_site_is_one_on_its_machines() {
    let rest = "sites: { east: {} }
scenario:
  - expect: { node: all, is: up, within: 2m }
  - fault: { site: east, do: power-off }
  - expect: { node: n3, is: down, where: n1, within: 2m }
  - expect: { node: [n1, n2], is: up, for: 1m }";
    let plain = text(&[("node", "site: east")]) + rest;
    assert_eq!(
        (verdict(&plain), checked(&plain).1.as_str()),
        (Verdict::Passed, "")
    );
}

#[test]
fn properties_take_values_as_powershell_prints_them() {
    let trace = |[dynamic, role, priority]: [&str; 3]| {
        let lab = lab(&text(&[
            ("cluster", &format!("DynamicQuorum: {dynamic}")),
            ("network", &format!("Role: {role}")),
            ("role", &format!("Priority: {priority}")),
        ]));
        play(&lab, Options::new(1)).unwrap().trace
    };
    let by_words = trace(["$False", "None", "No Auto Start"]);
    assert_eq!(by_words, trace(["0", "0", "0"]));
    assert_ne!(by_words, trace(["True", "ClusterAndClient", "High"]));
}

#[test]
fn a_unc_path_declares_a_server_that_is_no_member() {
    let steps = "scenario:
  - expect: { witness: online, within: 2m }
  - fault: { node: FS01, do: power-off }
  - expect: { witness: failed, within: 5m }";
    for witness in [
        r"witness: \\FS01\votes",
        r"witness: { share: '\\FS01.corp.example\w$' }",
    ] {
        let text = text(&[("cluster", witness)]) + steps;
        assert_eq!(lab(&text).cluster.members, ["n1", "n2", "n3"]);
        assert_eq!(verdict(&text), Verdict::Passed);
    }
    let at_address = text(&[("cluster", r"witness: \\10.0.0.50\votes")]);
    assert_eq!(lab(&at_address).nodes.len(), 3);
}

#[test]
fn ranges_keep_their_zeros() {
    let text = text(&[("cluster", "members: 'n[08-10]'")]).replace("n[1-2]", "n[08-10]");
    assert_eq!(lab(&text).cluster.members, ["n08", "n09", "n10"]);
}

#[test]
fn a_log_line_is_found_by_its_words() {
    let steps = "scenario:
  - expect: { role: web, is: online, within: 2m }
  - fault: { resource: web/prog, do: fail }
  - expect: { log: IsAlive of web/prog WORDS, within: 2m }";
    let of = |words| verdict(&(text(&[]) + &steps.replace("WORDS", words)));
    assert_eq!(
        ["fails", "says yes"].map(of),
        [Verdict::Passed, Verdict::Failed]
    );
}

#[test]
fn the_patching_lab_is_short_and_fails_with_a_drain() {
    assert!(PATCHING.lines().count() <= 30);
    assert_eq!(verdict(PATCHING), Verdict::Passed);
    let drain = "  - { do: drain, node: SQL01 }";
    let broken =
        format!("  - fault: {{ resource: AG1/ip, do: fail, entry: online, on: SQL02 }}\n{drain}");
    let report = play(&lab(&PATCHING.replace(drain, &broken)), Options::new(1)).unwrap();
    let failed = report.steps.iter().find(|it| it.verdict == Verdict::Failed);
    assert!(failed.unwrap().text.contains("drain"), "{failed:?}");
}

#[test]
fn a_planned_failover_waits_for_a_replica_that_catches_up() {
    let synchronized = "expect: { replica: AG1/ag, node: SQL02, is: synchronized, within: 5m }";
    // Without `once` the step before it would wait for the replica too.
    let hasty = PATCHING.replace("is: paused,", "is: paused, once: true,");
    let with = |step: &str| verdict(&hasty.replace(synchronized, step));
    assert_eq!(
        with("{ do: failover, role: AG1, to: SQL02 }"),
        Verdict::Passed
    );
    let at_once = "{ do: failover, role: AG1, to: SQL02, wait: false }";
    assert_eq!(with(at_once), Verdict::Failed);
}

#[test]
fn first_attempts_in_the_words_of_windows_pass() {
    let folder = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../../fixtures/labs/first-attempts"
    );
    let files = Vec::from_iter(
        std::fs::read_dir(folder)
            .unwrap()
            .map(|it| it.unwrap().path()),
    );
    assert!(files.len() >= 12);
    for path in files {
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(verdict(&text), Verdict::Passed, "{}", path.display());
    }
}

#[test]
fn a_word_with_another_possible_meaning_is_refused() {
    let in_lab = [
        ("cluster", "StaticAddress: 10.0.0.9", "appears twice"),
        ("cluster", "PreferredSite: east", "there is no site `east`"),
    ];
    let steps = [
        (
            "{ do: Set-ClusterOwnerNode, resource: prog, node: n1 }",
            "do: own",
        ),
        (
            "{ do: move, role: web, node: n1 }",
            "`node` does not go with",
        ),
        (
            "expect: { role: web, is: '!online' }",
            "not a known keyword",
        ),
    ];
    assert_hints(&in_lab, &steps);
}

#[test]
fn a_service_that_no_node_declares_is_only_for_the_simulator() {
    let with = |entries| {
        text(entries).replace(
            "Application, CommandLine: sleep 9",
            "Service, service: Billing",
        )
    };
    assert!(lab(&with(&[])).only_simulated().is_some());
    assert!(
        lab(&with(&[("node", "services: { Billing: run }")]))
            .only_simulated()
            .is_none()
    );
    let (_, found) = checked(&with(&[("node", "services: { Biling: run }")]));
    assert!(found.contains("did you mean `Biling`"), "{found}");
}
