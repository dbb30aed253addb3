//! The comparison of a fault's targets with what the backend observes, proven by a planted fault: a
//! cluster service that reports its end and goes on running.

use lab_report::report::Verdict;
use libtest_mimic::Trial;

use crate::sabotaged::labs::{On, findings, play_at};

const LAB: &str = "
lab: 6
name: targets
networks: { lan: { subnet: 10.7.1.0/24 } }
nodes: { n1: { networks: [lan] } }
cluster: { name: CLU1, address: 10.7.1.100 }
scenario:
  - expect: { cluster: quorate, within: 10m }
  - fault: { node: n1, do: stop-service }
  - expect: { log: cluster service ends, node: n1 }
";
/// The run waits two minutes for the service to stop. One node has no heartbeats to miss.
const SPEED: u32 = 20;

pub(crate) fn trials() -> Vec<Trial> {
    let tests: [(&str, fn()); 2] = [
        ("a service that never ends is not hit on sim", || {
            finds(On::Sim);
        }),
        ("a service that never ends is not hit on local", || {
            finds(On::Local);
        }),
    ];
    crate::sabotaged::trials("targets", tests)
}

fn finds(on: On) {
    for (node, verdict, observed) in [
        ("honest", Verdict::Passed, "n1 was hit"),
        ("never-halts", Verdict::Inconclusive, "n1 was not hit"),
    ] {
        let run = play_at(on, node, LAB, SPEED);
        assert_eq!(run.verdict, verdict, "{}", findings(&run));
        let target = run.steps[1].targets[0].to_string();
        assert!(target.starts_with(observed), "{target}");
    }
}
