//! Single situations, each of which the failover test once got wrong or must not get wrong.

use import::PlanClient;
use lab_report::report::Verdict::{self, Failed, Inconclusive, Passed};
use real_cluster::environment::RemoteOperation;

use crate::designs::{DB, JOBS, ORDERS, WEB, design, hosts, pooled};
use crate::seconds;
use crate::surprise::{Scheduled, Surprise};
use crate::trial::{Outcome, Trial};

pub(crate) const MOVE_DB: &str =
    "{ do: move, role: db, to: n2, expect: { role: db, is: online, node: n2 } }";
pub(crate) const MOVE_WEB: &str =
    "{ do: move, role: web, to: n2, expect: { role: web, is: online } }";
const ALL_ONLINE: &str = "expect: { role: all, is: online }";

pub(crate) fn trial(roles: &[&str], steps: &[&'static str], surprises: &[Scheduled]) -> Trial {
    let mut trial = Trial::on(&design(2, roles), 1);
    (trial.steps, trial.surprises) = (steps.to_vec(), surprises.to_vec());
    trial
}

pub(crate) fn with_client(mut trial: Trial, role: &str) -> Trial {
    trial.plan.clients.push(PlanClient {
        role: role.to_owned(),
        host: role.to_owned(),
        port: 80,
    });
    trial
}

pub(crate) fn lost_contact(time_s: u64) -> Surprise {
    Surprise::LostContact {
        node: None,
        time: seconds(time_s),
        hangs: false,
    }
}

#[track_caller]
pub(crate) fn assert_ends(outcome: &Outcome, verdict: Verdict, words: &str) {
    assert!(
        outcome.verdict() == Some(verdict) && outcome.text().contains(words),
        "{}",
        outcome.story()
    );
}

#[track_caller]
fn assert_restored(outcome: &Outcome) {
    assert!(
        outcome.after == outcome.before && !outcome.has_ledger,
        "{}",
        outcome.story()
    );
}

#[test]
fn a_sound_cluster_passes_and_its_record_has_the_circumstances() {
    let mut trial = trial(&[DB], &[], &[]);
    trial.plan.drains = true;
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "1 of 1 roles came online on another node");
    assert_restored(&outcome);
    let record = outcome.record.unwrap().unwrap();
    let json = serde_json::to_value(&record).unwrap();
    assert_eq!(
        json["before"],
        serde_json::json!(["node n1 is Up", "node n2 is Up", "db is Online on n1"])
    );
    assert_eq!(
        (&json["after"], &json["max_outage_s"]),
        (&json["before"], &outcome.max_outage.as_secs_f64().into())
    );
    assert!(record.circumstances.started < record.circumstances.ended);
    assert!(record.html().contains("Windows Server 2022, build 20348"));
}

#[test]
fn lost_contact_is_no_power_off() {
    let steps = [
        "{ fault: { node: n2, do: power-off }, by: { ask: pull the plug, undo: plug it in } }",
        ALL_ONLINE,
        "{ do: heal, expect: { node: n2, is: up, within: 5m } }",
    ];
    let outcome = trial(&[DB], &steps, &[lost_contact(3).after(1, 4)]).run();
    assert_ends(
        &outcome,
        Inconclusive,
        "it has had no effect: n2 is still a member",
    );
}

#[test]
fn lost_contact_is_no_outage() {
    let steps = [
        "expect: { role: web, is: online, always: true }",
        MOVE_DB,
        "run: 30s",
    ];
    let outcome = trial(&[DB, WEB], &steps, &[lost_contact(3).after(1, 15)]).run();
    assert_ends(&outcome, Inconclusive, "there is no contact with n1");
    assert!(!outcome.text().contains("web, on"), "{}", outcome.story());
}

#[test]
fn a_short_loss_of_contact_or_of_a_command_does_not_prevent_a_pass() {
    for surprise in [
        lost_contact(5).after(1, 0),
        Surprise::LostReply.after(0, 0),
        Surprise::LostRequest.after(0, 0),
    ] {
        let outcome = trial(&[DB], &[MOVE_DB], &[surprise]).run();
        assert_ends(&outcome, Passed, "db, n1 to n2");
        assert_eq!(outcome.truth.commands.len(), 2, "{}", outcome.story());
        assert_restored(&outcome);
    }
}

#[test]
fn a_long_loss_of_contact_ends_the_test_without_a_verdict() {
    let outcome = trial(
        &[DB],
        &[MOVE_DB, MOVE_DB],
        &[lost_contact(200).after(1, 10)],
    )
    .run();
    assert_ends(&outcome, Inconclusive, "the cluster could not be observed");
    assert_restored(&outcome);
}

#[test]
fn a_client_is_not_timed_while_the_operator_has_no_network() {
    let steps = [
        MOVE_WEB,
        "run: 60s",
        "expect: { workload: web, pause: { at-most: 10s } }",
    ];
    let outcome = with_client(
        trial(&[WEB], &steps, &[lost_contact(20).after(1, 20)]),
        "web",
    )
    .run();
    assert_ends(&outcome, Inconclusive, "workload web cannot be timed");
}

#[test]
fn a_missing_right_is_no_failure_of_the_cluster() {
    let outcome = trial(
        &[DB],
        &[MOVE_DB],
        &[Surprise::MissingRight("db".to_owned()).after(0, 0)],
    )
    .run();
    assert_ends(&outcome, Inconclusive, "your account lacks a right");
    assert_restored(&outcome);
}

#[test]
fn a_role_that_dies_on_its_new_node_fails_the_generated_plan() {
    let outcome = trial(
        &[DB],
        &[],
        &[Surprise::RoleFails("db".to_owned()).after(1, 50)],
    )
    .run();
    assert_ends(
        &outcome,
        Failed,
        "engine of db has failed on n2, which no step has asked for",
    );
    assert_restored(&outcome);
    assert_eq!(
        outcome.record.unwrap().unwrap().failed_on,
        [("db".to_owned(), "n2".to_owned())]
    );
}

#[test]
fn a_failure_after_the_last_step_or_of_another_role_prevents_a_pass() {
    for role in ["db", "web"] {
        let outcome = trial(
            &[DB, WEB],
            &[MOVE_DB],
            &[Surprise::RoleFails(role.to_owned()).after(1, 40)],
        )
        .run();
        assert_ends(&outcome, Failed, &format!("of {role} has failed"));
    }
}

#[test]
fn a_failure_while_contact_is_lost_prevents_a_pass() {
    let surprises = [
        lost_contact(20).after(1, 20),
        Surprise::RoleFails("db".to_owned()).after(1, 25),
    ];
    assert_ends(
        &trial(&[DB], &[MOVE_DB], &surprises).run(),
        Failed,
        "engine of db has failed",
    );
}

#[test]
fn a_failure_that_a_step_asks_for_passes() {
    let steps = ["{ fault: { resource: db/engine, do: fail }, expect: { role: db, is: online } }"];
    let outcome = trial(&[DB], &steps, &[]).run();
    assert_ends(&outcome, Passed, "");
    assert_restored(&outcome);
}

#[test]
fn a_command_of_the_users_explains_a_failure_only_on_its_own_node() {
    for (command, verdict, words) in [
        (
            "{ do: exec, node: n2, command: kill it, run: 10s }",
            Passed,
            "the effect of `exec`",
        ),
        (
            "{ do: exec, node: n1, command: test it, run: 10s }",
            Inconclusive,
            "after an `exec`",
        ),
    ] {
        let fails = Surprise::RoleFails("db".to_owned()).after(1, 73);
        let outcome = trial(&[DB], &[MOVE_DB, command, ALL_ONLINE], &[fails]).run();
        assert_ends(&outcome, verdict, words);
        assert_restored(&outcome);
    }
}

#[test]
fn a_role_that_cannot_start_is_named_with_its_node() {
    let fault = Surprise::Fault("{ resource: db/engine, do: fail, entry: online, on: n2 }");
    let outcome = trial(&[DB], &[MOVE_DB], &[fault.after(0, 0)]).run();
    assert_ends(&outcome, Failed, "db did not come online on n2");
    assert_restored(&outcome);
}

#[test]
fn a_role_that_answers_no_client_is_back_soon_after_the_longest_outage() {
    let mut trial = with_client(trial(&[WEB], &[MOVE_WEB], &[]), "web");
    (trial.closed_on, trial.max_outage) = (Some("n2"), Some(seconds(30)));
    let outcome = trial.run();
    assert_ends(
        &outcome,
        Failed,
        "workload web had no answer for more than 30s",
    );
    assert_restored(&outcome);
    let [(there, _), (back, _)] = outcome.truth.commands[..] else {
        panic!("{}", outcome.story())
    };
    assert!(
        (seconds(30)..seconds(40)).contains(&back.since(there)),
        "{}",
        outcome.story()
    );
}

#[test]
fn a_database_that_may_be_recovering_is_not_moved_at_the_longest_outage() {
    let step = "{ do: failover, role: orders, to: n2, expect: { role: orders, is: online } }";
    let mut trial = with_client(trial(&[ORDERS], &[step], &[]), "orders");
    trial.closed_on = Some("n2");
    let outcome = trial.run();
    assert_ends(&outcome, Failed, "the longest outage that was agreed to");
    assert_restored(&outcome);
    let [(there, _), (back, _)] = outcome.truth.commands[..] else {
        panic!("{}", outcome.story())
    };
    assert!(back.since(there) >= seconds(300), "{}", outcome.story());
}

#[test]
fn a_drained_survivor_is_resumed_without_waiting_for_a_dead_node() {
    let steps = [
        "{ do: drain, node: n1, run: 100s, expect: { role: db, is: online } }",
        "{ do: resume, node: n1 }",
    ];
    let outcome = trial(
        &[DB],
        &steps,
        &[Surprise::NodeFails("n2".to_owned()).after(1, 15)],
    )
    .run();
    assert_ends(&outcome, Failed, "n2 is Down, which no step has caused");
    assert_eq!(
        (&*outcome.after["db"], &*outcome.after["n1"]),
        ("Online on n1", "Up")
    );
    assert!(
        outcome.truth.longest_outage_s("db") < 60,
        "{}",
        outcome.story()
    );
}

#[test]
fn a_colleagues_change_ends_the_test_and_is_left_alone() {
    let stop = Surprise::ColleagueStops("db".to_owned()).after(1, 30);
    let outcome = trial(&[DB, WEB], &[MOVE_DB, MOVE_WEB], &[stop]).run();
    assert_ends(
        &outcome,
        Inconclusive,
        "Not as before the test\n  db is Offline on n2",
    );
    assert_eq!(
        (outcome.truth.commands.len(), outcome.has_ledger),
        (1, false),
        "{}",
        outcome.story()
    );
}

#[test]
fn gc_undoes_only_what_the_test_has_done() {
    let surprises = [
        Surprise::Kill(seconds(100)).after(2, 30),
        Surprise::ColleagueStops("web".to_owned()).after(2, 50),
        Surprise::ColleagueStops("jobs".to_owned()).after(2, 50),
    ];
    let steps = [MOVE_DB, MOVE_WEB, "{ do: move, role: jobs, to: n2 }"];
    let outcome = trial(&[DB, WEB, JOBS], &steps, &surprises).run();
    let states = ["db", "web", "jobs"].map(|it| outcome.after[it].as_str());
    assert_eq!(
        states,
        ["Online on n1", "Offline on n2", "Offline on n1"],
        "{}",
        outcome.story()
    );
    let (preview, done) = outcome.gc.unwrap();
    assert_eq!(
        preview.left_alone,
        ["web is Offline on n2, and the test had left it Online on n2"]
    );
    assert!(
        matches!(&preview.commands[..], [it] if it.starts_with("Restore-Role 'db'")),
        "{preview:?}"
    );
    assert_eq!(done.unwrap().left_alone, preview.left_alone);
}

#[test]
fn a_node_that_was_resumed_is_no_longer_the_tests_to_resume() {
    let steps = [
        "{ do: drain, node: n2 }",
        "{ do: resume, node: n2, run: 60s }",
        ALL_ONLINE,
    ];
    let outcome = trial(
        &[DB],
        &steps,
        &[Surprise::ColleaguePauses("n2".to_owned()).after(2, 30)],
    )
    .run();
    assert_ends(&outcome, Inconclusive, "somebody else has paused n2");
    assert_eq!(outcome.after["n2"], "Paused");
}

#[test]
fn an_interrupted_test_has_a_record_of_its_steps() {
    let outcome = trial(
        &[DB],
        &[MOVE_DB, "run: 120s"],
        &[Surprise::CtrlC.after(1, 20)],
    )
    .run();
    assert_ends(&outcome, Inconclusive, "the test was interrupted");
    assert_ends(&outcome, Inconclusive, "db, n1 to n2");
    assert_restored(&outcome);
}

#[test]
fn a_restart_that_is_interrupted_at_once_is_waited_for() {
    let steps = ["{ fault: { node: n1, do: reboot }, expect: { role: db, is: online } }"];
    let outcome = trial(&[DB], &steps, &[Surprise::CtrlC.after(1, 0)]).run();
    assert_restored(&outcome);
    assert!(matches!(
        outcome.truth.commands.last(),
        Some((_, RemoteOperation::Role(..)))
    ));
}

#[test]
fn a_failback_is_a_second_outage() {
    let steps =
        ["{ fault: { node: n1, do: power-off, for: 5m }, expect: { role: all, is: online } }"];
    let outcome = trial(&[JOBS], &steps, &[]).run();
    assert_ends(&outcome, Passed, "jobs, n2 to n1");
    let [failover, failback] = outcome.announced["jobs"][..] else {
        panic!("{:?}", outcome.announced)
    };
    let real = Vec::from_iter(
        outcome
            .truth
            .outages
            .iter()
            .map(|it| it.period.length().unwrap().as_secs_f64()),
    );
    assert!(
        (failover - real[0]).abs() < 3.0 && (failback - real[1]).abs() < 1.0,
        "{failover} {failback} {real:?}"
    );
}

#[test]
fn a_step_waits_for_the_repair_after_a_restart() {
    let mut trial = Trial::on(&pooled(), 1);
    trial.steps = vec![
        "{ fault: { node: n3, do: reboot }, expect: { node: n3, is: up, within: 5m } }",
        MOVE_DB,
    ];
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "");
    let [(restarted, _), (moved, _), ..] = outcome.truth.commands[..] else {
        panic!("{}", outcome.story())
    };
    assert!(moved.since(restarted) > seconds(180), "{}", outcome.story());
}

#[test]
fn a_drain_waits_for_the_repair_after_the_drain_before_it() {
    let design = pooled().replace("repair-time:", "maintenance-on-pause: true, repair-time:");
    let mut trial = Trial::on(&design, 1);
    trial.steps = vec![
        "{ do: drain, node: n3 }",
        "{ do: resume, node: n3 }",
        "{ do: drain, node: n2, expect: { role: db, is: online } }",
    ];
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "");
    let [_, (resumed, _), (drained, _), ..] = outcome.truth.commands[..] else {
        panic!("{}", outcome.story())
    };
    assert!(drained.since(resumed) > seconds(100), "{}", outcome.story());
}

#[test]
fn a_record_words_its_steps_and_the_preview_knows_their_duration() {
    let mut trial = trial(&[DB], &[], &[]);
    trial.plan.drains = true;
    let folder = tempfile::tempdir().unwrap();
    let test = trial.prepare(folder.path()).unwrap();
    let predicted = test.preview.duration_s;
    let steps = trial.play(test).unwrap().unwrap().steps;
    let text = Vec::from_iter(steps.iter().map(|it| it.sentence.as_str())).join(" ");
    let expected = "Check that n1 and n2 are up. Check that the witness is online. Check that each \
        role is online. Move db to n2. Check that db is online on n2. Move db to n1. Check that db \
        is online on n1. Pause n1, and move its roles away.";
    assert!(text.starts_with(expected) && !text.contains('`'), "{text}");
    let took = steps.last().unwrap().step.until.duration().as_secs_f64();
    assert!((predicted / took - 1.0).abs() < 0.2, "{predicted} {took}");
}

#[test]
fn a_node_that_is_lost_during_the_rollback_prevents_a_pass() {
    let slow = Surprise::Fault("{ resource: db/engine, do: slow, entry: online, latency: 40s }");
    let mut trial = Trial::on(&design(3, &[DB]), 1);
    trial.steps = vec![MOVE_DB];
    trial.surprises = vec![
        slow.after(1, 30),
        Surprise::NodeFails("n3".to_owned()).after(2, 0),
    ];
    assert_ends(&trial.run(), Failed, "n3 is Down, which no step has caused");
}

#[test]
fn the_plan_for_many_guests_passes_and_restores_them() {
    let mut trial = Trial::on(&hosts(3), 1);
    trial.plan.drains = true;
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "");
    assert_restored(&outcome);
}
