//! The rights of an operator, and two operators with ledgers of their own who test one cluster.

use lab_report::report::Verdict::{Inconclusive, Passed};
use tempfile::tempdir;

use crate::cases::{MOVE_DB, assert_ends, trial};
use crate::cluster::Simulated;
use crate::designs::{DB, ORDERS, design, pooled};
use crate::seconds;
use crate::surprise::Surprise;
use crate::trial::Trial;

const REFUSAL: &str = "is running a failover test on this cluster";

#[test]
fn a_second_operator_is_refused_until_the_lock_of_a_killed_test_expires() {
    // The test outlasts the time of a lock, so polls have renewed that.
    let kill = Surprise::Kill(seconds(0)).after(1, 400);
    let trial = trial(&[DB], &[MOVE_DB, "run: 10m"], &[kill]);
    let first = tempdir().unwrap();
    let second = tempdir().unwrap();
    assert!(trial.play(trial.prepare(first.path()).unwrap()).is_none());
    trial.cluster.0.lock().idle(seconds(280));
    assert!(trial.prepare(second.path()).unwrap_err().contains(REFUSAL));
    trial.cluster.0.lock().idle(seconds(30));
    trial.prepare(second.path()).unwrap();
}

#[test]
fn a_test_and_gc_unlock_the_cluster_at_their_end() {
    let first = tempdir().unwrap();
    let second = tempdir().unwrap();
    let mut trial = trial(&[DB], &[MOVE_DB], &[]);
    let record = trial.play(trial.prepare(first.path()).unwrap());
    assert_eq!(record.unwrap().unwrap().verdict, Passed);
    trial.surprises = vec![Surprise::Kill(seconds(5)).after(3, 20)];
    assert!(trial.play(trial.prepare(second.path()).unwrap()).is_none());
    trial.collect_garbage(second.path()).1.unwrap();
    trial.prepare(first.path()).unwrap();
}

#[test]
fn a_test_and_gc_are_refused_if_another_operator_has_begun_meanwhile() {
    let kill = Surprise::Kill(seconds(0)).after(1, 20);
    let trial = trial(&[DB], &[MOVE_DB], &[kill]);
    let folder = tempdir().unwrap();
    let lock_n2 = |time| {
        let mut state = trial.cluster.0.lock();
        state.idle(time);
        let now = state.now();
        assert_eq!(state.locks.take("n2", "somebody", now), "somebody");
    };
    let test = trial.prepare(folder.path()).unwrap();
    lock_n2(seconds(0));
    assert!(trial.play(test).unwrap().unwrap_err().contains(REFUSAL));
    {
        let mut state = trial.cluster.0.lock();
        assert!(state.truth.commands.is_empty());
        assert_eq!(state.locks.holder("n1", state.now()), "");
        state.locks.release("n2", "somebody");
    }
    assert!(trial.play(trial.prepare(folder.path()).unwrap()).is_none());
    lock_n2(seconds(310));
    let refusal = trial.collect_garbage(folder.path()).1.unwrap_err();
    assert!(refusal.contains(REFUSAL), "{refusal}");
    assert_eq!(trial.cluster.0.lock().truth.commands.len(), 1);
}

#[test]
fn a_failover_without_the_right_to_it_is_refused_before_consent_and_before_its_step() {
    let there = "{ do: failover, role: orders, to: n2, expect: { role: orders, is: online } }";
    let denial = "your login on n2 may not alter orders";
    let denied = trial(&[ORDERS], &[there], &[]);
    denied.cluster.0.lock().denied.insert("orders".to_owned());
    let refusal = denied.prepare(tempdir().unwrap().path()).unwrap_err();
    assert!(refusal.contains(denial), "{refusal}");
    let revoked = Surprise::MissingRight("orders".to_owned()).after(0, 5);
    let outcome = trial(&[ORDERS], &["run: 10s", there], &[revoked]).run();
    assert_ends(&outcome, Inconclusive, denial);
    assert!(outcome.truth.commands.is_empty());
}

fn with_n3_paused(design: &str) -> Trial {
    let cluster = Simulated::form(design, 1);
    {
        let mut state = cluster.0.lock();
        state.schedule(&[Surprise::ColleaguePauses("n3".to_owned()).after(0, 0)]);
        state.idle(seconds(10));
    }
    Trial::of(cluster)
}

#[test]
fn the_rehearsal_waits_for_a_repair_beside_a_paused_node_as_the_test_does() {
    let mut trial = with_n3_paused(&pooled().replace("n[1-3]", "n[1-4]"));
    trial.steps = vec![
        "{ fault: { node: n4, do: reboot }, expect: { node: n4, is: up, within: 5m } }",
        "{ fault: { node: n2, do: reboot }, expect: { node: n2, is: up, within: 5m } }",
    ];
    let preview = trial.prepare(tempdir().unwrap().path()).unwrap().preview;
    // An import assumes five minutes for a repair.
    assert!((400.0..900.0).contains(&preview.duration_s), "{preview:?}");
    assert_ends(&trial.run(), Passed, "");
}

#[test]
fn a_node_that_somebody_had_paused_stays_so_and_the_others_are_tested() {
    let mut trial = with_n3_paused(&design(3, &[DB]));
    trial.steps = vec!["{ do: drain, node: n3 }"];
    let refusal = trial.prepare(tempdir().unwrap().path()).unwrap_err();
    assert!(
        refusal.contains("n3 was paused before the test"),
        "{refusal}"
    );
    (trial.steps, trial.plan.drains) = (Vec::new(), true);
    let outcome = trial.run();
    assert_ends(&outcome, Passed, "drain, node: n2");
    assert_eq!(
        (&*outcome.after["n3"], &outcome.after),
        ("Paused", &outcome.before)
    );
}

#[test]
fn a_colleagues_change_before_the_first_poll_is_no_failure() {
    let mut stop = Surprise::ColleagueStops("db".to_owned()).after(0, 0);
    stop.delay = std::time::Duration::from_millis(700);
    let outcome = trial(&[DB], &[], &[stop]).run();
    assert_ends(&outcome, Inconclusive, "db was moved, stopped or restarted");
}
