//! Tests of `verify: register`.

use std::time::Duration;

use super::harness::{Test, printed};

#[test]
fn a_sound_register_loses_nothing_whenever_the_failover_comes() {
    for millis in (500..620).step_by(5) {
        let mut test = Test::register();
        test.with(|it| it.numbers = vec![70])
            .run(millis)
            .failover(|it| it.is_down = true)
            .run(900);
        let writes = test
            .with(|it| it.is_down = false)
            .run(900)
            .finish()
            .result();
        assert!(
            !writes.has_failed() && writes.inconclusive.is_none() && writes.acknowledged > 8,
            "{writes:?}"
        );
    }
}

#[test]
fn no_later_write_hides_the_loss_of_one_value_or_of_all() {
    for (millis, back) in (901..1_250).step_by(5).flat_map(|it| [(it, 1), (it, 99)]) {
        let mut test = Test::register();
        test.with(|it| it.latency = Duration::from_millis(300))
            .run(millis);
        let latest = test.server.numbers[0];
        test.failover(|it| it.numbers = Vec::from_iter((latest > back).then_some(latest - back)));
        assert_eq!(
            test.run(900).finish().result().lost,
            usize::try_from(back.min(latest)).ok(),
            "{millis}"
        );
    }
}

#[test]
fn a_failed_write_may_take_effect_late() {
    let mut test = Test::register();
    let failed = test.run(550).server.numbers[0] + 1;
    test.with(|it| it.is_read_only = true)
        .run(300)
        .with(|it| it.is_read_only = false)
        .run(300);
    assert!(
        !test
            .with(|it| it.numbers = vec![failed])
            .run(500)
            .finish()
            .result()
            .has_failed()
    );
}

#[test]
fn a_crash_state_has_the_latest_value_or_a_later_one() {
    let mut test = Test::register();
    let latest = test.run(600).server.numbers[0];
    let at = test.server.now;
    let expected = test.run(500).client.expected_at("w", at);
    let passes = |text: &str| {
        test.client
            .check_state(&expected, &printed(0, text, ""))
            .is_ok()
    };
    assert_eq!(
        [-1, 0, 1, 99].map(|it| passes(&(latest + it).to_string())),
        [false, true, true, false]
    );
    assert!(!passes("") && !passes("1\n2"));
}
