//! A run passes only for what was checked, and its report says what was not.

use lab_backend::checkers::Reason;
use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

const LAB: &str = "
lab: 6
name: verdicts
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 1s, missed: 10 } }
  groups:
    app:
      owners: { preferred: [n1] }
      resources: { prog: { type: generic-application, command: demo } }
scenario:
  - run: 1m
";
const HOLDS: &str = "  - expect: { group: app, is: online }\n";
const COMMAND: &str = "  - { expect: { exec: 'true', node: n1 } }\n";
const SKIPPED_PASS: &str = "skipped: pass\n";

fn run(text: &str) -> RunReport {
    let checked = lab_file::check("verdicts.lab.yaml", text.as_bytes());
    let found = lab_file::render::render(&checked, false);
    play(&checked.lab.expect(&found), Options::new(1)).unwrap()
}

#[test]
fn a_skipped_expectation_is_counted_and_makes_the_run_inconclusive() {
    let text = format!("{LAB}{HOLDS}{COMMAND}");
    let named =
        |backends: &str| text.replace("{ expect", &format!("{{ backends: {backends}, expect"));
    for (text, verdict) in [
        (format!("{text}{SKIPPED_PASS}"), Verdict::Passed),
        (text.clone(), Verdict::Inconclusive),
        (named("[local, docker]"), Verdict::Passed),
        (named("[sim, local]"), Verdict::Inconclusive),
    ] {
        let report = run(&text);
        assert_eq!(report.verdict, verdict, "{text}");
        assert_eq!(report.skipped().unwrap(), "1 of 2 expectations skipped");
    }
}

#[test]
fn a_step_for_other_backends_is_not_played_and_neither_are_those_inside_it() {
    let step = "  - { backends: [local], steps: [{ fault: { node: all, do: power-off } }] }\n";
    let report = run(&format!("{LAB}{step}  - run: 1m\n{HOLDS}"));
    assert_eq!(report.verdict, Verdict::Passed);
    assert_eq!(
        report.skipped().unwrap(),
        "0 of 1 expectations and 1 other step skipped"
    );
}

#[test]
fn a_run_whose_expectations_were_all_skipped_has_shown_nothing() {
    let report = run(&format!("{LAB}{COMMAND}{SKIPPED_PASS}"));
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert_eq!(report.why.unwrap(), "no expectation was checked");
}

#[test]
fn what_was_turned_off_or_had_nothing_to_measure_is_listed_as_not_checked() {
    assert_eq!(run(&format!("{LAB}{HOLDS}")).unchecked_invariants, []);
    let rules = "invariants: { except: [single-owner], limits: { failover-p99: 1s } }";
    let lines = run(&format!("{LAB}{HOLDS}{rules}")).unchecked_lines();
    let expected = [
        "failover-p99 (no group failed over)",
        "single-owner, stop-deadline (turned off in the lab file)",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn the_overlap_with_a_paused_owner_is_reported_with_its_length_and_reason() {
    let pause = "  - { fault: { node: n1, do: pause, for: 1m }, run: 2m }\n";
    let report = run(&format!("{LAB}{pause}{HOLDS}"));
    assert_eq!(report.verdict, Verdict::Passed);
    let own = report.exempted_overlaps.iter();
    let own: Vec<_> = own.filter(|it| it.what.starts_with("app/prog")).collect();
    let reasons: Vec<Reason> = own.iter().map(|it| it.reason).collect();
    assert_eq!(reasons, [Reason::Paused, Reason::Resuming]);
    // From the takeover until the pause ends.
    let since_fault = own[0].at.0 + own[0].took.0 - report.steps[1].at.0;
    assert_eq!(since_fault.round(), 60_000.0);
    assert!(own[0].took.0 > 30_000.0 && own[1].took.0 < 13_000.0);
}

#[test]
fn a_simulated_run_names_the_programs_that_it_did_not_run() {
    let left_out = run(&format!("{LAB}{HOLDS}")).not_tested.unwrap();
    assert_eq!(left_out, "backend `sim` leaves out the programs (app/prog)");
}
