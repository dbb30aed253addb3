//! Labs in the words of administrators, and what their expectations can ask for.

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

const LISTING: &str =
    include_str!("../../../../../../fixtures/labs/good/names-of-administrators.lab.yaml");

fn run(text: &str) -> RunReport {
    let checked = lab_file::check("x.lab.yaml", text.as_bytes());
    let errors: Vec<&String> = checked.diagnostics.iter().map(|it| &it.message).collect();
    let lab = checked.lab.unwrap_or_else(|| panic!("{errors:?}"));
    play(&lab, Options::new(1)).unwrap()
}

/// The verdict of the last step of a cluster with a program, with what was found.
fn last(scenario: &str) -> (Verdict, String) {
    let report = run(&format!(
        "lab: 6
name: small
networks: {{ lan: {{ subnet: 10.10.1.0/24 }} }}
nodes: {{ \"n[1-3]\": {{ networks: [lan] }} }}
cluster:
  name: CLU1
  address: 10.10.1.100
  groups: {{ app: {{ resources: {{ prog: {{ type: generic-application, command: x }} }} }} }}
scenario:
  - expect: {{ group: app, is: online, within: 60s }}
{scenario}"
    ));
    let step = report.steps.last().unwrap();
    (step.verdict, step.detail.clone().unwrap_or_default())
}

#[test]
fn a_listing_of_a_real_cluster_needs_no_renaming() {
    let report = run(LISTING);
    assert_eq!(report.verdict, Verdict::Passed, "{:#?}", report.steps);
}

#[test]
fn a_client_that_never_had_an_answer_has_shown_nothing() {
    let with_client = |network: &str| {
        let text = LISTING.replace(
            "networks: { lan: { subnet: 10.10.1.0/24 } }",
            "networks: { lan: { subnet: 10.10.1.0/24 }, far: { subnet: 10.10.2.0/24 } }",
        );
        let client = format!("cli: {{ kind: client, networks: [{network}] }} }}");
        let text = text.replace(
            "networks: [lan] } }",
            &format!("networks: [lan] }}, {client}"),
        );
        let target = "SQL Server (MSSQLSERVER)/SQL IP Address 1 (SQL1)";
        let looks = format!("{{ name: pings, from: cli, kind: ping, target: {target} }}");
        run(&format!("{text}workload: [{looks}]\n")).verdict
    };
    assert_eq!(with_client("lan"), Verdict::Passed);
    assert_eq!(with_client("far"), Verdict::Inconclusive);
}

#[test]
fn a_regroup_that_ends_with_quorum_is_no_loss_of_it() {
    let lost = "  - expect: { cluster: not-quorate, within: 2m }\n";
    let one = format!("  - fault: {{ node: n3, do: power-off }}\n{lost}");
    assert_eq!(last(&one).0, Verdict::Failed);
    let two = format!("  - fault: {{ node: [n2, n3], do: power-off }}\n{lost}");
    assert_eq!(last(&two).0, Verdict::Passed);
}

#[test]
fn a_high_heartbeat_threshold_does_not_turn_a_lost_adapter_into_a_lost_node() {
    let report = run("lab: 6
name: relaxed
networks: { lan: { subnet: 10.10.1.0/24 }, heart: { subnet: 10.10.2.0/24, role: cluster } }
nodes: { \"n[1-3]\": { networks: [lan, heart] } }
cluster: { name: CLU1, address: 10.10.1.100, heartbeat: { same-subnet: { missed: 40 } } }
scenario:
  - expect: { node: all, is: up, within: 60s }
  - run: 60s
  - fault: { nic: n1/heart, do: down }
  - expect: { node: all, is: up, for: 2m }
");
    assert_eq!(report.verdict, Verdict::Passed, "{:#?}", report.steps);
}

#[test]
fn nodes_can_be_asked_what_they_think_of_each_other() {
    let cut = "  - fault: { partition: { between: [n3, [n1, n2]] } }
  - run: 15s
";
    let asked = |what: &str| last(&format!("{cut}  - expect: {what}\n"));
    assert_eq!(
        asked("{ node: n3, is: down, where: [n1, n2] }").0,
        Verdict::Passed
    );
    let wrong = (Verdict::Failed, "n2 is up for n1".to_owned());
    assert_eq!(asked("{ node: n2, is: down, where: n1 }"), wrong);
}

#[test]
fn failovers_are_counted_and_moves_are_not() {
    let moved = "  - do: move
    group: app
    then: { run: 10s }
  - expect: { group: app, failovers: 1 }
";
    let wrong = (Verdict::Failed, "app has failed over 0 times".to_owned());
    assert_eq!(last(moved), wrong);
    let lost = "  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, failovers: 1, within: 1m }
";
    assert_eq!(last(lost).0, Verdict::Passed);
}
