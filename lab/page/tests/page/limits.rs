//! Tests that a page's run lasts at most a day, and stops when its client disconnects.

use std::cell::Cell;

use lab_report::report::Verdict;
use page::RunRequest;

fn run_request(scenario: &str) -> RunRequest {
    let lab = format!(
        "lab: 6\nname: idle\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
         nodes: {{ n1: {{ networks: [lan] }} }}\ncluster: {{ name: C, address: 10.1.0.100 }}\n\
         scenario:\n- expect: {{ cluster: quorate, within: 1m }}\n- {scenario}\n"
    );
    RunRequest {
        lab,
        ..RunRequest::default()
    }
}

#[test]
fn a_scenario_that_takes_more_than_a_day_is_refused_before_it_is_played() {
    for long in [
        "run: 96h",
        "repeat: { times: 25, steps: [{ run: 1h }] }",
        "parallel: [{ run: 1s }, { expect: { cluster: quorate, for: 2d } }]",
    ] {
        let played = run_request(long).play(&|| unreachable!("nothing is played"));
        let why = played.map(drop).unwrap_err();
        assert!(why.contains(":8:3:") && why.contains("24h"), "{why}");
    }
    let day = run_request("parallel: [{ run: 20h }, { run: 20h }]").play(&|| true);
    assert_eq!(day.unwrap().report.verdict, Verdict::Passed);
}

#[test]
fn a_wait_that_goes_on_for_more_than_a_day_is_cut_short_and_does_not_pass() {
    let never = run_request("expect: { cluster: not-quorate, within: 96h }");
    let recording = never.play(&|| true).unwrap();
    assert!(recording.cut_short);
    assert_eq!(recording.report.verdict, Verdict::Inconclusive);
    let hours = recording.report.elapsed.0 / 3_600_000.0;
    assert!((24.0..24.1).contains(&hours), "{hours}");
}

#[test]
fn an_idle_run_ends_when_the_client_leaves() {
    let asked = Cell::new(0);
    let leaves_later = || {
        asked.set(asked.get() + 1);
        asked.get() < 100
    };
    assert!(run_request("run: 20h").play(&leaves_later).is_err());
    assert_eq!(asked.get(), 100);
}
