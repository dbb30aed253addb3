//! Tests the `command` workload against a fake server, in virtual time.

mod harness;
mod register;

use super::numbers::Numbers;
use super::*;
use harness::{EVERY, LATENCY, Test, printed};
use lab_backend::shell::End;
use lab_report::report::writes::{LostWrites, Writes};

#[test]
fn an_outage_costs_indeterminate_writes_but_no_acknowledged_ones() {
    let mut test = Test::new();
    test.run(1_000).fault(|it| it.is_down = true).run(500);
    // The scenario ends before the server is back.
    let writes = test
        .finish()
        .run(500)
        .with(|it| it.is_down = false)
        .result();
    let counts = (writes.acknowledged, writes.lost, writes.indeterminate);
    assert_eq!((counts, writes.inconclusive), ((11, Some(0), 10), None));
}

#[test]
fn lost_writes_are_named_with_the_failover_that_lost_them() {
    let mut test = Test::new();
    // The first fault hits another node.
    test.run(850).fault(|_| {}).run(150);
    test.failover(|it| it.numbers.truncate(7)).run(500);
    // 3 survives the first failover, which only the read in between can show.
    test.failover(|it| it.numbers.retain(|n| ![3, 15].contains(n)));
    let writes = test.finish().result();
    assert_eq!(
        writes.loss().unwrap(),
        "5 of 16 acknowledged writes were lost: 3, 8-10, 15"
    );
    assert_eq!(
        writes.lost_lines()[..2],
        [
            "lost 3: acknowledged at 0.220 s, before `fault` (line 3, at 1.500 s) caused the \
             failover of db from n2 to n3 at 1.500 s; write 3 printed `OK`",
            "lost 8-10: acknowledged at 0.720 s to 0.920 s, before `fault` (line 2, at 1.000 s) \
             caused the failover of db from n1 to n2 at 1.000 s; write 8 printed `OK`",
        ]
    );
}

#[test]
fn a_loss_without_a_failover_is_blamed_on_no_fault() {
    let mut test = Test::new();
    test.run(1_000).fault(|it| it.numbers.truncate(9));
    let lines = test.finish().result().lost_lines();
    assert!(
        lines[0].contains("with no failover or restart"),
        "{lines:?}"
    );
}

#[test]
fn the_timeline_counts_every_write_once_and_stays_small() {
    let mut test = Test::new();
    test.run(200_000).failover(|it| it.is_down = true).run(500);
    test.with(|it| (it.is_down, it.numbers) = (false, it.numbers[..1_990].to_vec()));
    let writes = test.finish().result();
    let all = writes.timeline.iter();
    let sums = all.fold([0; 3], |[acknowledged, failed, lost], it| {
        [
            acknowledged + it.acknowledged,
            failed + it.failed,
            lost + it.lost,
        ]
    });
    assert_eq!(sums, [writes.acknowledged, 5, 10]);
    assert!(writes.timeline.len() <= 1_001);
    assert_eq!(writes.timeline[0].latency, Some(LATENCY.into()));
}

#[test]
fn the_final_read_waits_for_a_write_in_flight() {
    let mut test = Test::new();
    test.run(1_000)
        .with(|it| it.latency = Duration::from_secs(2));
    let writes = test.run(500).finish().result();
    assert_eq!((writes.lost, writes.inconclusive), (Some(0), None));
    assert_eq!(
        test.client
            .longest_wait(base::Timestamp::ZERO, test.server.now)
            .as_secs(),
        2
    );
}

#[test]
fn numbers_of_an_earlier_run_hide_no_loss() {
    let mut test = Test::new();
    test.with(|it| it.numbers.extend(1..=100)).run(1_000);
    let writes = test.fault(|it| it.numbers.truncate(100)).finish().result();
    assert!(writes.loss().unwrap().ends_with(": 101-110"), "{writes:?}");
}

#[test]
fn writes_that_an_earlier_run_has_made_too_prove_nothing() {
    let mut test = Test::new();
    test.with(|it| it.numbers.extend(1..=100));
    test.with(|it| it.read = Some(printed(1, "", "")))
        .run(1_000);
    test.fault(|it| (it.read, it.numbers) = (None, (1..=100).collect()));
    assert!(test.run(1_000).doubt().contains("acknowledged before"));
}

#[test]
fn numbers_from_elsewhere_are_inconclusive_without_a_first_read_and_duplicates_are_counted() {
    let mut test = Test::new();
    test.with(|it| it.read = Some(printed(1, "", "")))
        .run(1_000);
    test.with(|it| it.numbers.extend([0, 77]));
    let foreign = test.with(|it| it.read = None).doubt();
    assert!(foreign.contains("printed 77"), "{foreign}");
    let mut test = Test::new();
    test.run(1_000).with(|it| it.numbers.extend([3, 3]));
    let writes = test.finish().result();
    assert_eq!(writes.duplicated, Some(1));
    assert_eq!(broken_rules(&writes), ["no-duplicate"]);
}

#[test]
fn writes_only_before_or_only_after_the_fault_are_inconclusive() {
    let mut before = Test::new();
    before.run(1_000).fault(|it| it.is_read_only = true);
    let doubt = before.doubt();
    assert!(doubt.contains("after the scenario") && doubt.ends_with("read-only"));
    let mut after = Test::new();
    after.with(|it| it.is_down = true).run(1_000);
    after.fault(|it| it.is_down = false).run(1_000);
    assert!(after.doubt().contains("acknowledged before `fault`"));
}

#[test]
fn a_loss_is_found_even_if_writes_do_not_come_back() {
    let mut test = Test::new();
    test.run(1_000)
        .fault(|it| (it.is_read_only, it.numbers) = (true, Vec::new()));
    let writes = test.finish().result();
    assert_eq!((writes.lost, writes.inconclusive), (Some(10), None));
}

#[test]
fn without_an_acknowledged_write_the_last_error_is_shown() {
    let doubt = Test::new().with(|it| it.is_down = true).run(1_000).doubt();
    assert!(doubt.starts_with("no write was acknowledged; the last write ended with 2"));
    assert!(doubt.ends_with("stderr: connection refused"));
}

#[test]
fn a_read_that_cannot_be_trusted_is_retried_and_then_inconclusive() {
    let cut_off = Finished {
        is_cut_off: true,
        ..printed(0, "9\n10\n", "")
    };
    for (read, why) in [
        (printed(1, "1\n", ""), "ended with 1"),
        (printed(0, "1\n(1 row)\n", ""), "`(1 row)`"),
        (printed(0, "\n", "no route"), "only errors"),
        (Finished::silent(End::TimedOut(EVERY)), "timeout of 100ms"),
        (cut_off, "cut off"),
    ] {
        let mut test = Test::new();
        test.run(1_000).with(|it| it.read = Some(read.clone()));
        let writes = test.finish().result();
        assert_eq!(writes.lost, None);
        assert!(writes.inconclusive.unwrap().contains(why), "{why}");
        let mut test = Test::new();
        test.run(1_000).with(|it| it.read = Some(read)).finish();
        let writes = test.run(2_000).with(|it| it.read = None).result();
        assert_eq!((writes.lost, writes.inconclusive), (Some(0), None));
    }
}

#[test]
fn blank_lines_padding_zero_bytes_and_carriage_returns_are_ignored() {
    let read = printed(0, "\r\n  1\r\n\n2 \n-1\n\0\0\x003", "a warning");
    assert_eq!(
        Numbers::printed_by(&read, false).unwrap().all,
        [-1, 1, 2, 3].into()
    );
}

fn broken_rules(writes: &Writes) -> Vec<&'static str> {
    let failing = writes.anomalies.iter().filter(|it| it.fails);
    let lost = writes.loss().map(|_| "no-lost-ack");
    lost.into_iter().chain(failing.map(|it| it.rule)).collect()
}

#[test]
fn a_value_that_the_lab_did_not_write_is_lost_too() {
    let mut test = Test::new();
    test.with(|it| it.numbers.extend([0, 500])).run(2_000);
    let writes = test
        .failover(|it| drop(it.numbers.drain(..2)))
        .finish()
        .result();
    assert_eq!(
        writes.loss().unwrap(),
        "2 values that were acknowledged or read were lost: 0, 500"
    );
}

#[test]
fn a_loss_before_the_read_of_a_fault_is_not_blamed_on_that_fault() {
    let mut test = Test::new();
    test.run(2_000)
        .with(|it| it.numbers.retain(|n| *n != 5))
        .read();
    let lost = test
        .failover(|it| it.numbers.retain(|n| *n != 6))
        .finish()
        .result()
        .lost_writes;
    let blamed = |it: &LostWrites| (it.first, it.failover.is_some(), it.next_fault.is_some());
    assert_eq!(
        Vec::from_iter(lost.iter().map(blamed)),
        [(5, false, false), (6, true, true)]
    );
}

#[test]
fn values_that_the_final_read_finds_at_a_later_attempt_were_stale() {
    let mut test = Test::new();
    test.run(2_000)
        .failover(|it| it.numbers.retain(|n| *n != 5));
    let writes = test
        .finish()
        .run(2_000)
        .with(|it| it.numbers.push(5))
        .result();
    assert_eq!(broken_rules(&writes), ["no-stale-read"]);
}

#[test]
fn a_damaged_record_fails_and_hides_no_loss() {
    let mut test = Test::new();
    test.run(2_000)
        .read()
        .failover(|it| it.read = Some(printed(0, "1?7\n2\n", "")));
    let writes = test.finish().result();
    assert_eq!(broken_rules(&writes), ["no-lost-ack", "no-damaged-record"]);
}

#[test]
fn a_duplicate_of_a_write_that_met_a_fault_may_be_a_retry() {
    let mut test = Test::new();
    test.run(1_015)
        .failover(|_| {})
        .run(100)
        .with(|it| it.numbers.push(11));
    let writes = test.finish().result();
    assert_eq!((writes.duplicated, writes.has_failed()), (Some(1), false));
}

#[test]
fn a_burst_keeps_its_clients_busy_and_does_not_flood_a_server_that_is_down() {
    for (is_down, counts) in [(false, 400..420), (true, 20..70)] {
        let mut test = Test::new();
        let now = test.run(1_000).with(|it| it.is_down = is_down).server.now;
        test.client.burst(now, now + Duration::from_secs(1), 4);
        let writes = test
            .run(1_000)
            .with(|it| it.is_down = false)
            .finish()
            .result();
        let count = writes.acknowledged + writes.indeterminate;
        assert!(counts.contains(&count) && !writes.has_failed(), "{count}");
    }
}

#[test]
fn the_write_latency_follows_the_client_and_ignores_one_delayed_write() {
    let mut test = Test::new();
    let slow = Duration::from_millis(900);
    assert_eq!(test.client.write_latency(), Duration::ZERO);
    test.run(1_000).with(|it| it.latency = slow).run(200);
    test.with(|it| it.latency = LATENCY).run(900);
    assert_eq!(
        test.client
            .longest_wait(base::Timestamp::ZERO, test.server.now),
        slow
    );
    assert_eq!(test.client.write_latency(), LATENCY);
    test.with(|it| it.latency = slow).run(3_500);
    assert_eq!(test.client.write_latency(), slow);
}

/// Each seed has five failovers amid bursts, and at most one defect.
#[test]
fn every_generated_defect_breaks_its_own_rule_and_no_sound_run_breaks_any() {
    let rules = [
        "",
        "no-lost-ack",
        "no-stale-read",
        "no-unwritten-value",
        "no-duplicate",
    ];
    for seed in 0..100 {
        let mut rng = base::Rng::new(seed, 1);
        let mut test = Test::new();
        let rule = *rng.pick(&rules).unwrap();
        let round = rng.below(5);
        for this in 0..5 {
            let now = test.run(1_100).read().server.now;
            test.client.burst(now, now + Duration::from_millis(300), 3);
            test.run(rng.between(1, 299))
                .fault(|it| it.is_down = true)
                .run(rng.below(1_500));
            let victim = rng.between(1, 5).cast_signed();
            let planted = this == round;
            test.failover(|it| {
                it.is_down = false;
                match rule {
                    "no-lost-ack" | "no-stale-read" if planted => {
                        it.numbers.retain(|n| *n != victim)
                    }
                    "no-unwritten-value" if planted => it.numbers.push(9_999),
                    "no-duplicate" if planted => it.numbers.push(victim),
                    _ => {}
                }
            });
            let comes_back = planted && rule == "no-stale-read";
            test.run(700)
                .with(|it| it.numbers.extend(comes_back.then_some(victim)));
        }
        assert_eq!(
            broken_rules(&test.finish().result()).concat(),
            rule,
            "seed {seed}"
        );
    }
}

#[test]
fn a_crash_state_needs_only_what_was_acknowledged_before_it() {
    let mut test = Test::new();
    let expected = test
        .run(2_000)
        .client
        .expected_at("rows", Timestamp(250_000_000));
    let check = |output| test.client.check_state(&expected, &printed(0, output, ""));
    assert!(check("1\n2\n3\n").is_ok() && check("1\n2\n3\n9\n").is_ok());
    for (output, why) in [
        ("1\n3\n", "it lacks 2,"),
        ("1\n2\n3\n3\n", "3 more than once"),
        ("1\n2\n3\n77\n", "77, which nobody wrote"),
        ("1\n2\n3\n4x\n", "damaged record `4x`"),
    ] {
        assert!(check(output).unwrap_err().what.contains(why), "{output}");
    }
}
