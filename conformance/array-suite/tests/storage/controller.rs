//! A controller failover, with what can go wrong in it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use array_suite::{ControllerFailover, Fitness, Status, Validation};

use crate::array::{Array, options, pass, validate};

/// The failover costs one read its connection; `damage` happens meanwhile.
fn failover(damage: fn(&Array), result: Result<(), String>, seconds: u64) -> Validation {
    let array = Array::new("one");
    let is_due = Arc::new(AtomicBool::new(false));
    let damaged = array.clone();
    let due = is_due.clone();
    let before = array.state();
    let owner = array.host(1).with(move |paths, cdb, data| {
        if cdb[0] == 0x28 && due.swap(false, SeqCst) {
            damage(&damaged);
            return Err("connection closed".into());
        }
        pass(paths, cdb, data)
    });
    let (mut options, _folder) = options();
    options.controller_failover = Some(ControllerFailover {
        trigger: Arc::new(move || {
            is_due.store(seconds > 0, SeqCst);
            result.clone()
        }),
        disk_timeout: Duration::from_secs(seconds),
    });
    let report = validate(vec![owner, array.host(2)], &options);
    assert!(array.state() == before, "not restored: {report}");
    report
}

fn forget(array: &Array) {
    let nexus = array.nexus(9, 0);
    let mut keys = [0; 24];
    (keys[7], keys[15]) = (9, 9);
    for action in [6, 3] {
        nexus.insist(&[0x5f, action, 0, 0, 0, 0, 0, 0, 24, 0], &keys);
    }
}

#[test]
fn a_sound_failover_passes_and_one_that_was_not_caused_does_not() {
    let sound = failover(|_| {}, Ok(()), 600);
    assert_eq!(
        sound.tests.last().unwrap().status,
        Status::Passed,
        "{sound}"
    );
    assert_eq!(
        failover(|_| {}, Err("no".into()), 600).verdict,
        Fitness::Undetermined
    );
}

#[test]
fn lost_keys_lost_data_and_a_long_pause_fail() {
    for (report, rule) in [
        (failover(forget, Ok(()), 600), "keys and reservation"),
        (
            failover(|it| it.put(40 * 512, b"stale"), Ok(()), 600),
            "acknowledged write",
        ),
        (failover(|_| {}, Ok(()), 0), "disk timeout"),
    ] {
        assert_eq!(report.verdict, Fitness::NotFit, "{report}");
        assert!(report.to_string().contains(rule), "{report}");
    }
}
