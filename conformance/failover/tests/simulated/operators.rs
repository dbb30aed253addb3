//! The rights of an operator, and two operators with ledgers of their own who test one cluster.

use play::report::Verdict::{Inconclusive, Passed};
use tempfile::tempdir;

use crate::cases::{MOVE_DB, assert_ends, trial};
use crate::designs::{DB, ORDERS};
use crate::seconds;
use crate::surprise::Surprise;

const REFUSAL: &str = "is running a failover test on this cluster";

#[test]
fn a_second_operator_is_refused_until_the_lock_of_a_killed_test_expires() {
    // The test outlasts the time of a lock, so polls have renewed that.
    let kill = Surprise::Kill(seconds(0)).after(1, 400);
    let trial = trial(&[DB], &[MOVE_DB, "run: 10m"], &[kill]);
    let (first, second) = (tempdir().unwrap(), tempdir().unwrap());
    assert!(trial.play(trial.prepare(first.path()).unwrap()).is_none());
    trial.cluster.0.lock().idle(seconds(280));
    assert!(trial.prepare(second.path()).unwrap_err().contains(REFUSAL));
    trial.cluster.0.lock().idle(seconds(30));
    trial.prepare(second.path()).unwrap();
}

#[test]
fn a_test_and_gc_unlock_the_cluster_at_their_end() {
    let (first, second) = (tempdir().unwrap(), tempdir().unwrap());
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
    let (trial, folder) = (trial(&[DB], &[MOVE_DB], &[kill]), tempdir().unwrap());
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
