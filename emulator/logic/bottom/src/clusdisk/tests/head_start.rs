//! A challenge that began in advance counts only if the holder has let all of its time pass.

use super::*;

fn challenging() -> Bench {
    let mut bench = Bench::new();
    bench.ask(Request::ChallengeEarly);
    bench.answer(good());
    bench.answer(reservation(1, Some(FOREIGN)));
    bench
}

/// Asserts that a whole challenge begins.
fn assert_begins_again(mut bench: Bench) {
    let action = out_action(&bench.answer(good()));
    assert_eq!(action, Some(OutAction::RegisterAndIgnoreExistingKey));
    bench.answer(reservation(2, Some(FOREIGN)));
    let wait = bench.driver.deadline().unwrap().since(bench.now);
    assert_eq!((wait, bench.reports()), (Duration::from_secs(6), vec![]));
}

#[test]
fn an_undefended_disk_is_taken_without_another_wait() {
    let mut bench = challenging();
    bench.sleep();
    assert!(bench.flight.is_none());
    bench.ask(ARBITRATE);
    bench.answer(keys(1, &[FOREIGN, own()]));
    bench.answer(reservation(1, Some(FOREIGN)));
    assert_eq!(out_action(&bench.answer(good())), Some(OutAction::Preempt));
    bench.answer(reservation(2, Some(own())));
    bench.answer(keys(2, &[own()]));
    assert_eq!(bench.reports(), [Report::Held]);
}

#[test]
fn a_defended_disk_needs_a_whole_challenge() {
    let mut bench = challenging();
    bench.sleep();
    bench.ask(ARBITRATE);
    bench.answer(keys(2, &[FOREIGN]));
    assert_begins_again(bench);
}

#[test]
fn an_unfinished_head_start_does_not_count() {
    let mut bench = challenging();
    bench.ask(ARBITRATE);
    assert_begins_again(bench);
}
