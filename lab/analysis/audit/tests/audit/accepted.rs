//! A user's file of accepted findings and left-out roles.

use audit::{Options, Report, Verdict};
use lab_file::Acceptance;

use super::designs::{SALES, SHARE, hyper_v, instance};
use super::windows::{Cluster, GIB, Witness};

const PINNED: &str = "cause: no other node is a possible owner";

pub(crate) fn audit(cluster: &Cluster, entries: &str) -> Report {
    let text = format!("accept: 1\n{entries}");
    let acceptance = Acceptance::check("accept.yaml", text.as_bytes()).1.unwrap();
    cluster.audit(&Options {
        acceptance,
        ..Options::default()
    })
}

fn pin(cluster: Cluster, name: &str) -> Cluster {
    cluster.with(
        "PossibleOwners",
        &format!("Data of {name}"),
        "OwnerNodes",
        ["N1"],
    )
}

#[test]
fn an_accepted_finding_passes_until_it_hits_another_role() {
    let cluster = pin(instance(2, SHARE).server("SQL Server", "HR", 1), "SALES");
    let entry = format!("findings: [{{ {PINNED}, roles: sql server (sales), reason: licence }}]");
    let report = audit(&cluster, &entry);
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    assert!(
        report.summary().contains("(except for 1 accepted finding)"),
        "{report}"
    );
    assert!(
        report
            .to_string()
            .contains("for sql server (sales) (licence)"),
        "{report}"
    );
    assert!(report.html().contains("survives some failures, not all"));

    let report = audit(&pin(cluster, "HR"), &entry);
    assert_eq!(
        report.summary(),
        "failed: the loss of a node leaves SQL Server (HR) down"
    );
    let fix = &report.findings[0].fix.as_ref().unwrap().powershell;
    assert!(fix.contains("HR") && !fix.contains("SALES"), "{fix}");
}

#[test]
fn an_entry_that_no_longer_applies_is_named() {
    let entries = format!(
        "findings: [{{ {PINNED}, roles: ['{SALES}'], reason: a }}]\n\
         leave-out: [{{ role: gone, reason: b }}]"
    );
    let report = audit(&instance(2, SHARE), &entries);
    let text = report.to_string();
    assert!(report.accepted.iter().all(|it| !it.applies), "{report}");
    assert!(
        text.contains(&format!("no longer applies\n  not found for {SALES}")),
        "{text}"
    );
    assert!(text.contains("the cluster has no role gone"), "{text}");
    assert!(!report.summary().contains("accepted"), "{text}");
}

#[test]
fn a_stop_of_the_cluster_is_accepted_only_by_its_whole_cause_without_roles() {
    let cluster = instance(2, Witness::None);
    for (keys, verdict) in [
        (
            "cause: 'The cluster stops: there is no witness'",
            Verdict::Passed,
        ),
        ("cause: there is no", Verdict::Failed),
        (
            "cause: there is no witness, roles: SQL Server (SALES)",
            Verdict::Failed,
        ),
    ] {
        let report = audit(&cluster, &format!("findings: [{{ {keys}, reason: a }}]"));
        assert_eq!(report.verdict, verdict, "{keys}: {report}");
    }
}

#[test]
fn a_role_that_is_left_out_is_not_checked_but_still_takes_its_memory() {
    let left_out = |role: &str| format!("leave-out: [{{ role: '{role}', reason: old }}]");
    let failed = instance(2, SHARE).with("ClusterGroup", SALES, "State", "Failed");
    assert_eq!(audit(&failed, "").verdict, Verdict::Inconclusive);
    let report = audit(&failed, &left_out(SALES));
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    assert!(
        report.summary().contains(&format!("left out: {SALES}")),
        "{report}"
    );

    let full = hyper_v(2, SHARE).with("VM", "vm2", "MemoryStartup", 56 * GIB);
    let report = audit(&full, &left_out("vm2"));
    assert!(
        report
            .summary()
            .starts_with("failed: the loss of a node leaves vm1 down"),
        "{report}"
    );
}

#[test]
fn a_faulty_file_names_its_place() {
    for (text, words) in [
        ("accept: 2", "only `accept: 1`"),
        ("accept: 1\nleave-out: [{ role: a }]", "reason"),
        (
            "accept: 1\nleave-out: [{ role: a, reason: ' ' }]",
            "must not be empty",
        ),
        ("accept: 1\nfinding: []", "findings"),
    ] {
        let (checked, acceptance) = Acceptance::check("accept.yaml", text.as_bytes());
        let message = lab_file::render::render(&checked, false);
        assert!(acceptance.is_none() && message.contains(words), "{message}");
        assert!(message.contains("accept.yaml:"), "{message}");
    }
}

#[test]
fn an_accepted_stop_leaves_no_finding_of_its_cause() {
    use audit::FailureKind::{Adapter, Node};
    let text = "accept: 1\nfindings: [{ cause: there is no witness, reason: ordered }]";
    for (owner, fail_on) in [(1, vec![Node]), (2, vec![Node]), (1, vec![Node, Adapter])] {
        let cluster = Cluster::new("2019", 2, 1, Witness::None).server("SQL Server", "HR", owner);
        let mut options = Options {
            fail_on,
            ..Options::default()
        };
        assert_eq!(cluster.audit(&options).verdict, Verdict::Failed);
        options.acceptance = Acceptance::check("accept.yaml", text.as_bytes()).1.unwrap();
        let report = cluster.audit(&options);
        assert_eq!(report.verdict, Verdict::Passed, "{report}");
        assert!(
            report
                .findings
                .iter()
                .all(|it| it.cause != "there is no witness"),
            "{report}"
        );
    }
}

/// Without a witness, the loss of an adapter takes only a role down here.
#[test]
fn an_accepted_setting_does_not_make_a_failure_count_that_did_not() {
    let listing = include_str!("../../../../../fixtures/audit/four-kinds-of-findings-6.json");
    let text = "accept: 1
findings:
  - { cause: there is no witness, reason: ordered }
  - { cause: a network name cannot update its DNS record, roles: [FS1], reason: static }
  - { cause: the virtual switch of a virtual machine is not external, roles: [WEB], reason: NAT }
  - { cause: nothing restarts it when its node fails, roles: [DC02], reason: local }";
    let options = Options {
        acceptance: Acceptance::check("accept.yaml", text.as_bytes()).1.unwrap(),
        ..Options::default()
    };
    assert_eq!(super::audit(listing).verdict, Verdict::Failed);
    let report = super::audit_with(super::read(listing), &options).report;
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
}
