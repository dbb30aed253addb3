//! The trouble of the computer makes a failure inconclusive only if it could explain it. The
//! simulator has no trouble, so these tests give it measurements.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
use lab_backend::Backend;
use lab_backend::trouble::{FullDisk, Trouble};
use lab_report::report::{RunReport, Verdict};
use sim::Options;

/// The steps of a test begin at 100 s. A failover takes about 14 s.
const LAB: &str = "
lab: 6
name: trouble
start: cold
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] }, pc: { kind: client, networks: [lan] } }
cluster:
  name: CLU1
  heartbeat: { same-subnet: { every: 1s, missed: 10 } }
  roles:
    app:
      owners: { preferred: [n1] }
      resources: { ip: { type: ip-address, address: 10.10.1.101 } }
workload: [{ name: user, from: pc, kind: ping, target: app }]
scenario:
  - run: 100s
";
const POWER_OFF: &str = "fault: { node: n1, do: power-off }";
/// To the others, this looks like a node that has not been given a CPU.
const SILENCE: &str = "fault: { nic: n1/lan, impair: { loss: 100% }, for: 15s }";

fn at(seconds: u64) -> Timestamp {
    Timestamp::ZERO + Duration::from_secs(seconds)
}

/// Returns the measurements of a computer that has stood still in these seconds.
fn stall(seconds: Range<u64>) -> Trouble {
    let mut trouble = Trouble::default();
    let lost = Duration::from_secs(seconds.end - seconds.start);
    trouble.add_delay(at(seconds.start)..at(seconds.end), lost);
    trouble
}

fn run_with(steps: &[&str], more: &str, trouble: Trouble) -> RunReport {
    let steps = String::from_iter(steps.iter().map(|it| format!("  - {it}\n")));
    let text = format!("{LAB}{steps}{more}");
    let checked = lab_file::check("trouble.lab.yaml", text.as_bytes());
    let found = lab_file::render::render(&checked, false);
    let mut session = sim::open(checked.lab.expect(&found), Options::new(1)).unwrap();
    session.world_mut().state_mut().meter = Some(Arc::new(Arc::new(trouble)));
    lab_player::play_in(&mut session, 1, &mut |_| {})
}

fn verdict(steps: &[&str], trouble: Trouble) -> Verdict {
    run_with(steps, "", trouble).verdict
}

fn last_detail(report: &RunReport) -> &str {
    report.steps.last().unwrap().detail.as_ref().unwrap()
}

#[test]
fn a_missed_time_is_inconclusive_only_if_the_delay_overlaps_it_and_is_long_enough() {
    for limit in [
        "expect: { role: app, is: online, within: 8s }",
        "expect: { workload: user, pause: { at-most: 8s } }",
    ] {
        let steps = [&format!("{{ {POWER_OFF}, {limit} }}")[..]];
        assert_eq!(verdict(&steps, Trouble::default()), Verdict::Failed);
        assert_eq!(verdict(&steps, stall(50..90)), Verdict::Failed, "{limit}");
        assert_eq!(verdict(&steps, stall(101..102)), Verdict::Failed, "{limit}");
        let report = run_with(&steps, "", stall(101..112));
        assert_eq!(report.verdict, Verdict::Inconclusive, "{limit}");
        assert_eq!(report.failure, None);
        assert!(last_detail(&report).contains("this computer was too busy"));
    }
}

#[test]
fn a_slow_failover_is_excused_like_a_step() {
    let limit = "invariants: { limits: { failover-p99: 8s } }\n";
    let verdict = |trouble| run_with(&[POWER_OFF, "run: 1m"], limit, trouble).verdict;
    assert_eq!(verdict(stall(101..103)), Verdict::Failed);
    assert_eq!(verdict(stall(101..112)), Verdict::Inconclusive);
}

#[test]
fn no_delay_excuses_what_more_time_does_not_bring() {
    for claim in ["node: n1, is: up, within: 20s", "node: n1, is: up"] {
        let steps = [POWER_OFF, &format!("expect: {{ {claim} }}")];
        assert_eq!(verdict(&steps, stall(100..200)), Verdict::Failed, "{claim}");
    }
}

#[test]
fn a_delay_changes_nothing_that_passes() {
    let steps = [POWER_OFF, "expect: { role: app, is: online, within: 30s }"];
    let report = run_with(&steps, "", stall(101..112));
    assert_eq!(report.verdict, Verdict::Passed);
    assert_eq!(report.overload.unwrap().total.seconds(), 11.0);
}

#[test]
fn heartbeats_that_a_delay_has_swallowed_excuse_later_steps_for_some_minutes() {
    let stays = "expect: { role: app, failovers: 0 }";
    let steps = [SILENCE, "run: 3m", stays];
    assert_eq!(verdict(&steps, stall(50..90)), Verdict::Failed);
    assert_eq!(verdict(&steps, stall(101..104)), Verdict::Failed);
    let report = run_with(&steps, "", stall(100..112));
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(last_detail(&report).contains("missed the heartbeats of"));
    let much_later = [SILENCE, "run: 20m", stays];
    assert_eq!(verdict(&much_later, stall(100..112)), Verdict::Failed);
    let really_off = [POWER_OFF, "run: 3m", stays];
    assert_eq!(verdict(&really_off, stall(100..112)), Verdict::Failed);
}

#[test]
fn a_role_that_cannot_start_fails_whatever_the_delays_have_done() {
    let steps = [
        "fault: { resource: app/ip, entry: online, do: fail }",
        "fault: { resource: app/ip, do: fail }",
        "run: 200s",
        "fault: { nic: n1/lan, do: down }",
        "run: 1m",
    ];
    let ends_with = |last| verdict(&[&steps[..], &[last]].concat(), stall(290..400));
    let starts = "expect: { role: app, is: online, within: 10s }";
    assert_eq!(ends_with(starts), Verdict::Failed);
    let stays = "expect: { node: n1, is: up, within: 10s }";
    assert_eq!(ends_with(stays), Verdict::Inconclusive);
}

#[test]
fn the_time_of_a_delay_does_not_count_as_settling() {
    let steps = [
        "fault: { nic: pc/lan, impair: { delay: 1ms } }",
        "expect: { role: app, is: online }",
    ];
    let decided = |trouble| run_with(&steps, "", trouble).steps[2].until.seconds();
    let more = decided(stall(101..106)) - decided(Trouble::default());
    assert!((more - 5.0).abs() < 0.01, "{more}");
}

#[test]
fn a_full_disk_excuses_a_step_but_no_broken_rule() {
    let full = || {
        let mut trouble = Trouble::default();
        trouble.full_disk = Some(FullDisk {
            at: at(90),
            text: "no room is left".to_owned(),
        });
        trouble
    };
    let steps = ["expect: { role: app, is: offline }"];
    let report = run_with(&steps, "", full());
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(last_detail(&report).ends_with("because no room is left"));
    let limit = "invariants: { limits: { node-memory: 1KiB } }\n";
    assert_eq!(run_with(&steps, limit, full()).verdict, Verdict::Failed);
}
