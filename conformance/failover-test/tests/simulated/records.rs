//! The words of a record.

use lab_report::report::Verdict::{Failed, Inconclusive};

use crate::cases::{MOVE_DB, assert_ends, trial};
use crate::designs::DB;
use crate::surprise::Surprise;

#[test]
fn a_record_has_no_password_of_the_users_commands() {
    let steps = [
        "{ do: exec, node: n1, command: tool -P sesame }",
        "expect: { exec: X=sesame tool me:sesame@db, node: n1 }",
        "{ do: move, role: db, to: n2, by: { command: mover sesame } }",
    ];
    let record = trial(&[DB], &steps, &[]).run().record.unwrap().unwrap();
    let json = serde_json::to_string(&record).unwrap();
    for text in [&json, &record.html(), &record.to_string()] {
        assert!(!text.contains("sesame"), "{text}");
    }
    assert!(
        json.contains("Run `tool` (line ") && json.contains("exec: tool …"),
        "{json}"
    );
    assert!(json.contains("Move db to n2, by `mover` (line "), "{json}");
}

#[test]
fn an_inconclusive_step_says_that_it_has_ended_the_plan() {
    let denial = Surprise::MissingRight("db".to_owned()).after(0, 0);
    let outcome = trial(&[DB], &[MOVE_DB, "run: 1s"], &[denial]).run();
    assert_ends(
        &outcome,
        Inconclusive,
        "it is inconclusive, so the steps after it were not run",
    );
}

#[test]
fn a_step_that_has_passed_names_the_failure_that_followed_it() {
    let failure = Surprise::RoleFails("db".to_owned()).after(1, 40);
    let outcome = trial(&[DB], &[MOVE_DB], &[failure]).run();
    assert_ends(&outcome, Failed, "the test failed after this step: ");
}
