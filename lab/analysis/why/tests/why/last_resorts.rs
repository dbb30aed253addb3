//! The steps that can lose data: forced failovers, and the turn of a replication.

use why::{Report, StepOutcome};

use super::labs::files_of;
use super::recovery::{explain, explain_listing, steps};
use super::replays::replayed;
use super::rows::log;

const GROUP: &str = lab_of!(
    "n[1-3]",
    "  roles:
    orders:
      resources:
        ag:
          type: SQL Server Availability Group
          replicas:
            n1: { commit: synchronous }
            n2: { commit: synchronous }
            n3: { commit: asynchronous }
scenario: [{ run: 2m }, STEPS]"
);
/// n2 falls behind, and is the only node to return from a power cut.
const FORCED_ON_STALE: &str = "{ fault: { node: n2, do: power-off }, run: 5m }, \
    { fault: { node: [n1, n3], do: power-off }, run: 2m }, \
    { fault: { node: n2, do: power-on }, run: 5m }, \
    { do: start, node: n2, force-quorum: true, run: 5m }";

fn of_group(scenario: &str) -> Report {
    explain(lab_file::check(
        "ag.lab.yaml",
        GROUP.replace("STEPS", scenario).as_bytes(),
    ))
}

/// Returns the node of each forced failover, whether it is an alternative, and its trial.
fn failovers(report: &Report) -> Vec<(&str, bool, StepOutcome)> {
    let steps = report.recovery.steps.iter();
    let failovers = steps.filter_map(|step| {
        let command = step.commands.iter().find(|it| it.starts_with("Switch-"))?;
        Some((command.split('\\').nth(2)?, step.is_alternative, step.trial))
    });
    failovers.collect()
}

#[test]
fn after_forced_quorum_the_group_goes_to_its_former_primary_and_is_not_just_started() {
    let back = "{ fault: { node: [n1, n3], do: power-on }, run: 9m }";
    let report = of_group(&format!("{FORCED_ON_STALE}, {back}"));
    assert_eq!(
        failovers(&report),
        [("n1", false, StepOutcome::Worked)],
        "{report}"
    );
    assert_eq!(steps(&report).len(), 1, "{report}");
}

#[test]
fn the_stale_replica_comes_last_and_the_missing_nodes_only_join_a_forced_cluster() {
    let report = of_group(FORCED_ON_STALE);
    // n3 is down too, but has all that an asynchronous replica can have.
    let right = [
        ("n1", false, StepOutcome::Worked),
        ("n3", true, StepOutcome::Untested),
        ("n2", true, StepOutcome::Worked),
    ];
    assert_eq!(failovers(&report), right, "{report}");
    let [start, .., last] = &report.recovery.steps[..] else {
        panic!("{report}")
    };
    assert!(
        start
            .commands
            .iter()
            .all(|it| it.ends_with("-PreventQuorum")),
        "{report}"
    );
    assert!(start.risk.as_ref().unwrap().contains("second cluster"));
    assert!(
        last.risk
            .as_ref()
            .unwrap()
            .starts_with("n2 has been behind since 2026-01-01 00:02")
    );
}

#[test]
fn without_the_log_of_a_replica_no_failover_is_called_free_of_loss() {
    let lab = GROUP.replace("STEPS", FORCED_ON_STALE);
    let mut files = files_of(&lab, 1);
    files.retain(|(name, _)| name.starts_with("n2"));
    files.push(("ag.lab.yaml".to_owned(), lab.into_bytes()));
    let report = replayed(&files);
    assert_eq!(failovers(&report).len(), 1, "{report}");
    let text = format!("{report:999}");
    assert!(
        text.contains("does not show which replica has the most") && !text.contains("every write")
    );
}

#[test]
fn an_asynchronous_replica_that_kept_up_precedes_a_synchronous_one_that_was_off() {
    let report = of_group(
        "{ fault: { node: n2, do: power-off }, run: 5m }, \
         { fault: { node: [n1, n3], do: power-off }, run: 2m }, \
         { fault: { node: [n2, n3], do: power-on }, run: 9m }, \
         { do: start, node: n3, force-quorum: true, try: true, run: 5m }",
    );
    assert_eq!(failovers(&report).last().unwrap().0, "n3", "{report}");
}

#[test]
fn the_tag_of_the_votes_or_a_node_that_gives_way_shows_that_quorum_was_forced() {
    let tag = "2025/03/24-10`05`00.000_2";
    let votes = format!(
        "400 [QUORUM] Node 2: <QuorumConfig tag='{tag}:{tag}:7' set='(1 2)' weights='(1 2)'/>"
    );
    let online = "9 n1 FailoverClustering 1637 resource 'ag' in clustered role 'orders' has \
                  transitioned from state OnlinePending to state Online";
    let failed = "410 n2 FailoverClustering 1069 resource 'ag' of type 'T' in clustered role \
                  'orders' failed";
    let gives_way = "400 n1 FailoverClustering 5396 The service ends";
    for sign in [&votes, gives_way] {
        let report = replayed(&[
            ("log".to_owned(), log(&[online, sign, failed])),
            (
                "ag.lab.yaml".to_owned(),
                GROUP.replace("STEPS", "{ run: 1s }").into_bytes(),
            ),
        ]);
        let mut texts = report.recovery.steps.iter().map(|it| &it.text);
        assert!(
            texts.clone().any(|it| it.starts_with("Quorum was forced")),
            "{report}"
        );
        assert!(!texts.any(|it| it.starts_with("Start orders")), "{report}");
    }
}

const STRETCHED: &str = "audit/storage-replica-5.json";
const TURN: &str = "Set-SRPartnership -NewSourceComputerName 'ash' -SourceRGName 'Replication 2' \
    -DestinationComputerName 'oak' -DestinationRGName 'Replication 1'; \
    Start-ClusterGroup -Name 'FS1'";

fn after_loss(lost: &[&str], edits: &[(&str, &str)]) -> Report {
    let removals = lost.iter().map(|it| {
        format!("5 ash FailoverClustering 1135 The node '{it}' was removed from the active list")
    });
    let failure = "9 ash FailoverClustering 1069 resource 'Data North' of type 'Physical Disk' in \
                   clustered role 'FS1' failed";
    let rows = Vec::from_iter(removals.chain([failure.to_owned()]));
    let rows = log(&Vec::from_iter(rows.iter().map(String::as_str)));
    explain_listing(STRETCHED, edits, &String::from_utf8(rows).unwrap())
}

#[test]
fn a_lost_source_site_gets_the_turn_of_its_replication_with_the_data_at_risk() {
    let asynchronous = [("\"Synchronous\"", "\"Asynchronous\"")];
    for (edits, risk) in [
        (&[][..], "is synchronous: no write"),
        (&asynchronous, "last writes are lost"),
    ] {
        let report = after_loss(&["oak", "elm"], edits);
        let last = report.recovery.steps.last().unwrap();
        assert_eq!(
            steps(&report).last(),
            Some(&(TURN.to_owned(), StepOutcome::Worked)),
            "{report}"
        );
        assert!(
            last.is_alternative && last.risk.as_ref().unwrap().contains(risk),
            "{report}"
        );
        let text = format!("{report:999}");
        assert!(
            !text.contains("Repair the storage") && !text.contains("Set-ClusterOwnerNode"),
            "{report}"
        );
    }
}

#[test]
fn a_replication_is_not_turned_while_a_node_of_its_source_runs() {
    for lost in [&["oak"][..], &["fir"]] {
        let text = format!("{:999}", after_loss(lost, &[]));
        assert!(!text.contains("Set-SRPartnership"), "{text}");
    }
}

#[test]
fn a_group_whose_only_owner_is_lost_is_down_although_no_log_names_it() {
    let lab = GROUP.replace("STEPS", "{ fault: { node: n1, do: power-off }, run: 5m }");
    let lab = lab.replace(
        "n2: { commit: synchronous",
        "n2: { failover: manual, commit: synchronous",
    );
    let mut files = files_of(&lab, 1);
    files.retain(|(name, _)| !name.starts_with("n1"));
    files.push(("ag.lab.yaml".to_owned(), lab.into_bytes()));
    let report = replayed(&files);
    let names = Vec::from_iter(report.down.iter().filter_map(|it| it.name.as_deref()));
    assert_eq!(names, ["n1", "orders"], "{report}");
    assert_eq!(
        failovers(&report),
        [("n2", true, StepOutcome::Worked)],
        "{report}"
    );
}

#[test]
fn roles_whose_resources_have_the_same_names_are_told_apart() {
    let role = |name: &str, owners: &str| {
        format!(
            "    {name}: {{ owners: {{ {owners} }}, \
             resources: {{ svc: {{ type: generic-service, service: {name} }} }} }}\n"
        )
    };
    let lab = [
        lab_of!("n[1-3]", "  roles:\n").to_owned(),
        role("stays", "preferred: [n1]"),
        role("moves", "preferred: [n2]"),
        role("pinned", "possible: [n2]"),
        "scenario: [{ run: 2m }, { fault: { node: n2, do: power-off }, run: 5m }]".to_owned(),
    ]
    .concat();
    let mut files = files_of(&lab, 1);
    files.push(("lan.lab.yaml".to_owned(), lab.into_bytes()));
    let report = replayed(&files);
    let text = report.to_string();
    assert!(text.contains("moves was down for"), "{text}");
    assert!(!text.contains("stays was down"), "{text}");
    let mut steps = steps(&report).into_iter();
    let allow = steps.find(|it| it.0.starts_with("Set-ClusterOwnerNode"));
    assert_eq!(allow.map(|it| it.1), Some(StepOutcome::Worked), "{text}");
}
