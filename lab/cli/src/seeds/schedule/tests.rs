//! Tests of schedules. They run in the simulator, which accepts the same steps as real processes.

use lab_file::model::Round;
use lab_file::rounds::Rounds;
use lab_report::report::{RunReport, StepType, Verdict};

use super::*;

const LAB: &str = "
lab: 6
name: small
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: C1
  address: 10.1.1.100
  groups:
    my app: { resources: { prog: { type: generic-application, command: sleep 600 } } }
scenario:
  - { expect: { group: my app, is: online, within: 1m }, then: { run: 7s } }
";
const RANDOM: &str = "
  - repeat:
      times: 2
      steps:
        - random: { for: 5m, every: { between: [1m, 2m] }, pick: { crash: 1, pause: 1 } }
";
const SCRIPTED: &str = "
  - expect: { cluster: quorate, always: true }
  - { run: 3s, then: [{ fault: { node: n2, do: power-off } }] }
  - run: 9s
";
const HOUR: Option<Duration> = Some(Duration::from_secs(3_600));

fn lab(scenario: &str) -> Lab {
    let checked = lab_file::check("lab", format!("{LAB}{scenario}").as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.expect(&problems)
}

fn play(lab: Lab, seed: u64) -> RunReport {
    let mut session = sim::open(lab, sim::Options::new(seed)).unwrap();
    lab_player::play_in(&mut session, seed, &mut |_| {})
}

fn faults(report: &RunReport) -> Vec<(f64, &str)> {
    let faults = report.steps.iter().filter(|it| it.step == StepType::Fault);
    faults.map(|it| (it.at.0, it.text.as_str())).collect()
}

#[test]
fn a_seed_has_the_faults_of_its_run_and_those_that_are_kept_keep_their_times() {
    let lab = lab(RANDOM);
    let run = play(lab.clone(), 5);
    let draw = |only| Schedule::draw(&lab, (5, None), only);
    let whole = play(draw(None).unwrap().lab, 5);
    assert!(faults(&run).len() >= 4);
    assert_eq!(faults(&whole), faults(&run));
    let part = draw(Some(&[2])).unwrap();
    assert_eq!(part.numbers(), [2]);
    let part = play(part.lab, 5);
    assert_eq!(faults(&part), [faults(&run)[1]]);
    assert!(part.elapsed < run.elapsed);
    let fault = part.steps.iter().find(|it| it.step == StepType::Fault);
    assert_eq!(Schedule::number_at(fault.unwrap()), Some(2));
}

#[test]
fn a_seed_in_the_file_does_not_make_all_seeds_of_a_swarm_equal() {
    let lab = lab(&RANDOM.replace("for: 5m", "for: 5m, seed: 7"));
    let length = Schedule::length(&lab, None);
    let draw = |seed| Schedule::draw(&lab, (seed, length), None).unwrap().faults;
    assert_eq!(length, Some(Duration::from_secs(300)));
    assert_ne!(draw(1), draw(2));
}

#[test]
fn rounds_follow_the_setup_and_a_sound_cluster_survives_them() {
    for (seed, nodes) in [(1, "n[1-3]"), (2, "n[1-3]"), (3, "n[1-2]"), (4, "n[1-5]")] {
        let text = format!("{LAB}{SCRIPTED}").replace("n[1-3]", nodes);
        let lab = lab_file::check("lab", text.as_bytes()).lab.unwrap();
        let schedule = Schedule::draw(&lab, (seed, HOUR), None).unwrap();
        let report = play(schedule.lab, seed);
        let open = report.steps.iter().find(|it| it.verdict != Verdict::Passed);
        assert_eq!(report.verdict, Verdict::Passed, "{seed}: {open:?}");
        let own = report.steps.iter().filter(|it| it.file.is_none());
        assert_eq!(
            own.map(|it| &it.text).skip(1).collect::<Vec<_>>(),
            ["7s", "3s"]
        );
        // A two-node cluster without a witness usually loses quorum instead of failing over.
        assert!(report.failovers.len() >= 10 || nodes == "n[1-2]", "{seed}");
    }
}

#[test]
fn leaving_rounds_out_changes_none_of_the_others() {
    let lab = lab(SCRIPTED);
    let draw = |only| Schedule::draw(&lab, (1, HOUR), only).unwrap().faults;
    let whole = draw(None);
    let part = draw(Some(&[3, 9]));
    assert_eq!(part, [whole[2].clone(), whole[8].clone()]);
}

fn rounds(lab: &Lab, seconds: u64) -> Rounds<'_> {
    Rounds {
        lab,
        role: lab.cluster.groups.iter().find(|it| it.name == "my app"),
        machines: &[],
        position: lab.scenario[0].position,
        clients: 1,
        within: Duration::from_secs(seconds),
    }
}

#[test]
fn a_slow_recovery_fails_even_in_a_file_of_an_old_version() {
    for (within, verdict) in [(30, Verdict::Failed), (50, Verdict::Passed)] {
        let mut lab =
            lab("  - fault: { resource: my app/prog, do: slow, entry: online, latency: 40s }");
        let rounds = rounds(&lab, within);
        let round = rounds.round(Round::Move, Duration::from_secs(1), Duration::ZERO);
        let steps = rounds.with_recovery(round, rounds.role);
        lab.scenario.extend(steps);
        assert_eq!(play(lab, 1).verdict, verdict, "within {within} s");
    }
}

#[test]
fn waiting_for_the_cluster_does_not_postpone_the_time_limit_of_machines() {
    let lab = lab("");
    let rounds = Rounds {
        machines: &["n1".to_owned()],
        ..rounds(&lab, 30)
    };
    assert_eq!(rounds.recovery([])[0].text, "n1 healthy within 30s");
}
