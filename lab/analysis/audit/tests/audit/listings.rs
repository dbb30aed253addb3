//! The listings in `fixtures/listings`, each with the right answer in its head.

use audit::{FailureKind, Options, Verdict};
use import::Model;

use super::{audit, audit_with, failure, read, run, verdict_of};

fn fixture(name: &str) -> String {
    let path = format!(
        "{}/../../../fixtures/listings/{name}",
        env!("CARGO_MANIFEST_DIR")
    );
    std::fs::read_to_string(path).unwrap()
}

fn lab_file(text: &str, lost: Option<&str>) -> String {
    Model::of(&read(text), None).lab_file(lost).unwrap()
}

/// Without this an availability group is not known to have a partner.
fn owned_by_both(resource: &str) -> String {
    format!(
        "\nPS> Get-ClusterOwnerNode -Resource {resource}\n\nClusterObject : {resource}\n\
             OwnerNodes    : {{oak, elm}}\n"
    )
}

fn has_note(report: &audit::Report, words: &str) -> bool {
    report.notes.iter().any(|it| it.to_string().contains(words))
}

#[test]
fn the_loss_of_a_node_ends_as_the_head_says_in_the_lab_and_in_the_audit() {
    for row in test_depth::sample(4, fixture("verdicts.tsv").lines()) {
        let [name, node, code] = row.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{row}")
        };
        let text = fixture(name);
        let is_harmed = code == "1";
        assert_eq!(
            run(&lab_file(&text, Some(node))).verdict,
            verdict_of(is_harmed),
            "{name}"
        );
        let report = audit(&text);
        assert_eq!(
            failure(&report, &format!("node {node} fails")).does_harm(),
            is_harmed,
            "{name}"
        );
    }
}

#[test]
fn labs_have_what_the_heads_ask_for() {
    for (name, parts) in [
        ("disk-only.txt", &["model: disk-only"][..]),
        ("german.txt", &["witness: { disk: san/"]),
        ("japanese.txt", &["cloud: witness"]),
        ("cut-type.txt", &["share: witness"]),
        ("listed-twice.txt", &["votes: 0"]),
        (
            "listener-ttl.txt",
            &["HostRecordTTL: \"300\"", "RegisterAllProvidersIP: \"1\""],
        ),
        (
            "real-names.txt",
            &["\"SQL Server (SALES)\":", "type: sql-server"],
        ),
        (
            "shared-volume.txt",
            &["type: cluster-shared-volume", "volume: Guests/Guests"],
        ),
        ("types-labs-have.txt", &["type: distributed-network-name"]),
        ("pool.txt", &["# Not modelled: pool quorum is not judged"]),
    ] {
        let lab = lab_file(&fixture(name), None);
        assert!(parts.iter().all(|it| lab.contains(it)), "{name}: {lab}");
    }
    assert!(!lab_file(&fixture("witness-not-in-use.txt"), None).contains("witness: {"));
}

#[test]
fn a_machine_of_2012_r2_is_not_left_to_its_lost_node() {
    let outage = |text: &str| {
        let report = audit(text);
        let outage = &failure(&report, "node oak fails").outages["web7"];
        assert_eq!(outage.assumed_seconds, 30.0);
        outage.seconds - outage.assumed_seconds
    };
    let old = fixture("old-release.txt");
    let new = old.replace("9600", "20348");
    assert!(
        outage(&old) < 30.0 && outage(&new) > 240.0,
        "{} {}",
        outage(&old),
        outage(&new)
    );
}

#[test]
fn each_finding_names_its_cause_has_a_fix_and_fails_when_it_is_replayed() {
    for (name, cause, fix) in [
        (
            "partner-down.txt",
            "nodes are down already: elm",
            "Start-ClusterNode -Name 'elm'",
        ),
        (
            "witness-failed.txt",
            "the witness has failed",
            "Set-ClusterQuorum",
        ),
        ("vote-elm.txt", "there is no witness", "Set-ClusterQuorum"),
        (
            "disk-only.txt",
            "quorum rests on the disk alone",
            "Set-ClusterQuorum",
        ),
        (
            "listed-twice.txt",
            "nodes have no vote: elm",
            "NodeWeight = 1",
        ),
        (
            "one-possible-owner.txt",
            "no other replica fails over automatically",
            "-FailoverMode Automatic",
        ),
    ] {
        let report = audit(&fixture(name));
        let finding = &report.findings[0];
        assert_eq!(
            (report.verdict, finding.cause.as_str()),
            (Verdict::Failed, cause),
            "{name}"
        );
        // Replicas that are not listed have no names for a command.
        let offered = match name {
            "one-possible-owner.txt" => finding.change.as_ref().unwrap(),
            _ => &finding.fix.as_ref().unwrap().powershell,
        };
        assert!(offered.contains(fix), "{name}: {report}");
        assert_eq!(run(&finding.lab).verdict, verdict_of(true), "{name}");
    }
}

#[test]
fn a_change_that_does_not_help_is_not_offered() {
    let text = fixture("one-possible-owner.txt")
        .replace("SQL Server Availability Group", "Generic Service");
    let report = audit(&text);
    assert_eq!(
        report.findings[0].cause,
        "no other node is a possible owner"
    );
    let unavoidable = report
        .unavoidable
        .iter()
        .map(|at| report.failures[*at].kind);
    assert_eq!(Vec::from_iter(unavoidable), [FailureKind::Network]);
    assert_eq!(report.findings.len(), 1);
}

#[test]
fn two_weaknesses_that_harm_only_together_are_fixed_together() {
    let text = fixture("one-possible-owner.txt")
        .replace("SQL Server Availability Group", "Generic Service");
    let report = audit(&text.replace("elm  Up    Node", "elm  Down  Node"));
    let fixes: Vec<&str> = report
        .findings
        .iter()
        .filter_map(|it| Some(it.fix.as_ref()?.powershell.as_str()))
        .collect();
    assert!(
        fixes
            .iter()
            .any(|it| it.contains("Start-ClusterNode") && it.contains("Set-ClusterOwnerNode")),
        "{report}"
    );
}

#[test]
fn a_tie_that_is_not_listed_is_broken_against_each_node_and_a_listed_one_is_not() {
    let open = audit(&fixture("witness-not-in-use.txt"));
    for node in ["node oak fails", "node elm fails"] {
        assert!(
            failure(&open, node).stops_cluster && failure(&open, node).only_if.is_some(),
            "{open}"
        );
    }
    assert!(!failure(&audit(&fixture("vote-elm.txt")), "node oak fails").does_harm());
}

#[test]
fn a_state_that_the_lab_does_not_come_to_makes_lab_and_audit_inconclusive() {
    // Dynamic quorum would take one of these two votes.
    let text = fixture("vote-elm.txt").replace("1             0", "1             1");
    // Without a witness these two nodes fail the audit even if nothing is played.
    assert_eq!(audit(&text).summary(), "failed: there is no witness");
    let file = b"accept: 1\nfindings: [{ cause: there is no witness, reason: known }]";
    let options = Options {
        acceptance: lab_file::Acceptance::check("accept.yaml", file).1.unwrap(),
        ..Options::default()
    };
    let report = audit_with(read(&text), &options).report;
    assert_eq!(
        (report.verdict, report.failures.len()),
        (Verdict::Inconclusive, 0)
    );
    assert!(
        report.differences[0].starts_with("DynamicWeight of "),
        "{report}"
    );
    assert_eq!(
        run(&lab_file(&text, Some("oak"))).verdict,
        lab_report::report::Verdict::Inconclusive
    );
}

#[test]
fn what_cannot_be_checked_never_passes() {
    let text = fixture("pool.txt")
        + "\nPS> Get-ClusterAffinityRule\n\nName  RuleType      Enabled\n\
           ----  --------      -------\napart DifferentNode       1\n";
    let report = audit(&text);
    assert!(
        report.verdict == Verdict::Inconclusive && has_note(&report, "affinity rules"),
        "{report}"
    );
    assert_eq!(
        run(&lab_file(&text, Some("oak"))).verdict,
        lab_report::report::Verdict::Inconclusive
    );
}

#[test]
fn a_type_whose_name_lab_files_reserve_is_checked_as_a_plain_resource() {
    let listing = fixture("real-names.txt");
    let report = audit(&listing.replace(") SQL Server\n", ") Scale Out File Server\n"));
    assert!(
        report
            .to_string()
            .contains("fail over here: Scale Out File Server"),
        "{report}"
    );
    assert!(!failure(&report, "node oak fails").outages.is_empty());
}

#[test]
fn a_failed_role_prevents_a_pass_and_a_pass_names_the_roles_that_are_offline() {
    let listing = fixture("real-names.txt");
    let failed = listing.replace("(SALES) oak       Online", "(SALES) oak       Failed");
    let failed = audit(&failed.replace("engine             Online", "engine             Failed"));
    assert_eq!(
        (failed.verdict, failed.roles.len()),
        (Verdict::Inconclusive, 0)
    );
    assert!(
        audit(&fixture("empty-role.txt"))
            .summary()
            .contains("already: spare")
    );
    assert!(!audit(&listing).summary().contains("already"));
}

#[test]
fn a_virtual_disk_survives_as_many_losses_as_are_listed() {
    let with = |losses: &str| {
        audit(&fixture("degraded-mirror.txt").replace("Mirror                1", losses)).verdict
    };
    assert_eq!(with("Mirror                2"), audit::Verdict::Passed);
    assert_eq!(with("Parity                1"), audit::Verdict::Failed);
    assert_eq!(
        with("Simple                0"),
        audit::Verdict::Inconclusive
    );
}

#[test]
fn a_replica_that_is_listed_only_with_its_state_takes_over_only_if_it_is_synchronized() {
    let listing =
        fixture("real-names.txt").replace(") SQL Server\n", ") SQL Server Availability Group\n");
    let listing = listing + &owned_by_both("engine");
    let verdict = |state: &str| {
        let replicas = "\nPS> dir\n\nName RollupSynchronizationState\n\
                        ---- --------------------------\n\
                        oak  Synchronized\nelm  ";
        audit(&format!("{listing}{replicas}{state}\n")).verdict
    };
    assert_eq!(verdict("Synchronized"), audit::Verdict::Passed);
    assert_eq!(verdict("NotSynchronizing"), audit::Verdict::Failed);
}

#[test]
fn a_witness_share_on_a_node_fails_with_it() {
    let share = "\nPS> Get-ClusterResource | Get-ClusterParameter\n\n\
                 Object             Name      Value\n------             ----      -----\n\
                 File Share Witness SharePath \\\\OAK.wood.example\\w\n";
    let text = fixture("real-names.txt") + share;
    let report = audit(&text);
    assert_eq!(
        report.findings[0].cause,
        "the witness share is on a node of the cluster"
    );
    assert!(!failure(&report, "node elm fails").does_harm());
    assert_eq!(run(&lab_file(&text, Some("oak"))).verdict, verdict_of(true));
    assert!(report.advice.iter().any(|it| it.check == "witness-inside"));
}

#[test]
fn fail_on_widens_the_verdict_and_pairs_find_what_single_failures_do_not() {
    let with = |pairs, fail_on| {
        audit_with(
            read(&(fixture("two-subnets.txt") + &owned_by_both("orders"))),
            &Options {
                pairs,
                fail_on,
                witness_at: Some("outside".to_owned()),
                ..Options::default()
            },
        )
        .report
    };
    let narrow = with(test_depth::is_full(), vec![FailureKind::Node]);
    assert_eq!(narrow.verdict, Verdict::Passed);
    let report = with(true, vec![FailureKind::Pair]);
    assert_eq!(report.verdict, Verdict::Failed);
    assert!(failure(&report, "node oak fails and the witness fails").stops_cluster);
    assert!(
        failure(&report, "node oak is drained while node elm fails")
            .outages
            .contains_key("orders")
    );
}

#[test]
fn names_stay_text_in_the_page_and_in_fixes() {
    let text = fixture("one-possible-owner.txt")
        .replace("SQL Server Availability Group", "Generic Service");
    let report = audit(&text.replace("orders", "<i>'&x"));
    assert!(
        report.findings[0]
            .fix
            .as_ref()
            .unwrap()
            .powershell
            .contains("'<i>''&x'"),
        "{report}"
    );
    assert!(!report.html().contains("<i>"));
}
