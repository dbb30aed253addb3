//! Silent clients, and the rollback under its supervisor.

use lab_report::report::Verdict::{Failed, Inconclusive, Passed};
use real_cluster::Leftovers;
use real_cluster::environment::RemoteOperation;

use crate::cases::{MOVE_WEB, assert_ends, lost_contact, trial, with_client};
use crate::designs::{ORDERS, WEB};
use crate::seconds;
use crate::surprise::{Scheduled, Surprise};
use crate::trial::{Outcome, Trial};

const MOVE_BACK: &str = "{ do: move, role: web, to: n1, expect: { role: web, is: online } }";

fn web(steps: &[&'static str], surprises: &[Scheduled]) -> Trial {
    with_client(trial(&[WEB], steps, surprises), "web")
}

#[track_caller]
fn assert_last_line(outcome: &Outcome, start: &str) {
    let text = outcome.text();
    let first = text.lines().next().unwrap();
    let last = text.lines().last().unwrap();
    assert!(
        first == last && last.starts_with(start),
        "{}",
        outcome.story()
    );
}

fn moves(outcome: &Outcome) -> usize {
    let commands = outcome.truth.commands.iter();
    commands
        .filter(|it| matches!(it.1, RemoteOperation::Role(..)))
        .count()
}

#[test]
fn a_crash_during_the_stay_fails_before_the_next_step_is_sent() {
    let crash = Surprise::Crashes("web".to_owned(), seconds(50)).after(1, 20);
    let outcome = web(&[MOVE_WEB, MOVE_BACK], &[crash]).run();
    assert_ends(
        &outcome,
        Failed,
        "workload web had no answer, which no step has caused",
    );
    assert_ends(&outcome, Failed, "return web to n1");
    assert!(!outcome.text().contains("to: n1"), "{}", outcome.story());
    assert_last_line(&outcome, "all services answer");
    let steps = outcome.record.unwrap().unwrap().steps;
    let outages = [&steps[0], steps.last().unwrap()].map(|it| it.outages_s["web"]);
    assert!(outages[0] > 2.0 && outages[1] == 0.0, "{outages:?}");
}

#[test]
fn a_client_that_is_cut_off_with_the_polls_is_no_failure_and_the_record_names_that() {
    let outcome = web(&[MOVE_WEB], &[lost_contact(8).after(1, 20)]).run();
    assert_ends(&outcome, Passed, "contact with n2 was lost for ");
    assert_ends(&outcome, Passed, "workload web had no answer while");
}

#[test]
fn the_way_back_is_announced_measured_and_limited() {
    let slow = |time| [Surprise::Slow("web".to_owned(), "online", seconds(time)).after(1, 20)];
    let mut trial = web(&[MOVE_WEB], &slow(10));
    let preview = trial
        .prepare(tempfile::tempdir().unwrap().path())
        .unwrap()
        .preview;
    assert!(
        preview.to_string().contains("once more in the rollback"),
        "{preview}"
    );
    trial.max_outage = Some(seconds(20));
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "the longest outage of a client was 1");
    let record = outcome.record.unwrap().unwrap();
    let back = record.steps.last().unwrap();
    assert!(back.sentence == "Roll back: return web to n1." && back.outages_s["web"] > 10.0);
    let mut trial = web(&[MOVE_WEB], &slow(40));
    trial.max_outage = Some(seconds(20));
    let outcome = trial.run();
    assert_ends(&outcome, Failed, "for more than 20s");
    assert_last_line(&outcome, "all services answer");
}

#[test]
fn a_role_does_not_return_to_a_node_where_it_has_failed() {
    let hang = Surprise::Hangs("web".to_owned(), seconds(9_999)).after(2, 20);
    let outcome = web(&[MOVE_WEB, MOVE_BACK], &[hang]).run();
    assert_ends(
        &outcome,
        Failed,
        "web stays on n2, because it has failed on n1",
    );
    assert_last_line(&outcome, "all services answer");
    assert_eq!((moves(&outcome), outcome.has_ledger), (3, false));
}

#[test]
fn a_service_that_hangs_after_its_one_move_back_is_named_with_a_command() {
    let hang = Surprise::Hangs("web".to_owned(), seconds(9_999)).in_rollback(2);
    let outcome = web(&[MOVE_WEB], &[hang]).run();
    assert_ends(&outcome, Failed, "the longest outage that was agreed to");
    assert_last_line(
        &outcome,
        "DOWN now: web; try next, on a node: Move-ClusterGroup 'web' -Node 'n2'",
    );
    assert_eq!(moves(&outcome), 2);
}

#[test]
fn without_contact_the_last_line_is_unknown() {
    let outcome = web(&[MOVE_WEB], &[lost_contact(9_999).after(1, 20)]).run();
    assert_ends(&outcome, Inconclusive, "the rollback is incomplete");
    let took = outcome.ended_at.since(outcome.plan_ended_at);
    assert!(took < seconds(720), "{}", outcome.story());
    assert_last_line(
        &outcome,
        "UNKNOWN: the state of web, because there is no contact",
    );
}

#[test]
fn gc_ends_with_the_state_of_the_services() {
    let outcome = web(&[MOVE_WEB], &[Surprise::Kill(seconds(30)).after(1, 20)]).run();
    assert_last_line(
        &outcome,
        "all services answer; only the cluster has checked web,",
    );
    assert_eq!(outcome.after, outcome.before);
}

#[test]
fn gc_asks_about_all_roles_if_its_ledger_does_not_list_them() {
    let last_line = |surprises: &[Scheduled]| {
        let trial = web(&[], &[]);
        let folder = tempfile::tempdir().unwrap();
        let ledger = r#"[{"failed":{"role":"web","node":"n2"}}]"#;
        std::fs::create_dir(folder.path().join("clu1-n1")).unwrap();
        std::fs::write(folder.path().join("clu1-n1/ledger.ndjson"), ledger).unwrap();
        trial.cluster.0.lock().schedule(surprises);
        trial.cluster.0.lock().idle(seconds(5));
        let leftovers = Leftovers::within(&trial.subject_file(), trial.cluster, folder.path());
        let preview = leftovers.unwrap().preview().unwrap();
        preview.services.unwrap().to_string()
    };
    assert_eq!(
        last_line(&[]),
        "all services answer; only the cluster has checked web, which no client names"
    );
    let blind = last_line(&[lost_contact(9_999).after(0, 1)]);
    assert!(
        blind.starts_with("UNKNOWN: the state of all roles"),
        "{blind}"
    );
}

#[test]
fn no_command_of_the_cluster_is_advised_for_an_availability_group_without_service() {
    let step = "{ do: failover, role: orders, to: n2, expect: { role: orders, is: online } }";
    let denied = Surprise::MissingRight("orders".to_owned()).after(1, 20);
    let mut trial = with_client(trial(&[ORDERS], &[step], &[denied]), "orders");
    trial.closed_on = Some("n2");
    let outcome = trial.run();
    assert_last_line(
        &outcome,
        "DOWN now: orders; try next, on a node: Get-ClusterResource",
    );
}
