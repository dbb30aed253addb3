//! The ownership invariants on real processes: each finds its planted fault in a lab whose
//! expectations all hold, and the same lab passes without one.

use lab_backend::checkers::Reason;
use lab_report::report::{RunReport, Verdict};
use libtest_mimic::Trial;

use crate::sabotaged::labs::{On, broken, findings, play};

const LAB: &str = "
lab: 6
name: invariants
networks: { lan: { subnet: 10.7.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  address: 10.7.0.100
  heartbeat: { same-subnet: { every: 500ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 2s, halt: 3s }
  disk-arbitration: { every: 1s }
  groups:
    app:
      owners: { preferred: [n3, n1] }
      resources: { prog: { type: generic-application, command: sleep 999 } }
    fs:
      owners: { preferred: [n3] }
      resources: { disk: { type: physical-disk, lun: san/data } }
scenario:
  - expect: [{ node: all, is: up, within: 3m }, { group: '*', is: online, within: 3m }]
  - steps: [{ do: move, group: app, to: n3 }, { do: move, group: fs, to: n3 }]
  - expect: { group: '*', is: online, node: n3, within: 3m }
";
const MOVE: &str = "
  - steps: [{ do: move, group: app, to: n1 }, { do: move, group: fs, to: n1 }]
  - expect: { group: '*', is: online, node: n1, within: 3m }
";
/// Longer than a node may take to notice that it has lost a disk.
const WAIT: &str = "  - run: 15s\n";
const PARTITION: &str = "
  - fault: { partition: { between: [n3, [n1, n2]] } }
  - expect: { log: group app is Online, node: n1, within: 3m }
  - run: 1s
";
/// An overlap is only a finding until the lost node must have stopped.
const OVERLAP: &str = "  - run: 30s\n";
/// A cluster never settles while a node fails to notice that it is alone.
const POWER_OFF: &str = "
  - fault: { node: n3, do: power-off }
  - expect: { group: app, is: online, node: n1, within: 3m }
";
const PAUSE: &str = "
  - fault: { node: n3, do: pause }
  - expect: { group: app, is: online, node: n1, within: 3m }
  - { run: 1s, then: { do: heal } }
  - expect: { log: cluster service ends, node: n3, within: 3m }
  - run: 1s
";
/// Starts a child that the resource host does not count among the program's processes.
const ESCAPING: &str = concat!(
    "sh -c 'LOOKSALIVE_PROGRAM=$LOOKSALIVE_PROGRAM.child ",
    r#"sh -c \"touch escaped; exec sleep 999\" & exec sleep 999'"#
);
/// A program that is stopped at once has not started its child yet, and leaves nothing behind.
const ESCAPED: &str = "  - expect: { exec: test -e escaped, node: n3, within: 3m }\n";

pub(crate) fn trials() -> Vec<Trial> {
    let tests: [(&str, fn()); 6] = [
        ("single-owner finds a node that keeps its roles", || {
            finds("single-owner", &run("never-halts", &[PARTITION, OVERLAP]));
        }),
        ("single-owner finds a process that outlives Offline", || {
            let text = format!("{LAB}{ESCAPED}{MOVE}");
            let text = text.replace("sleep 999", &format!("\"{ESCAPING}\""));
            finds("single-owner", &play(On::Local, "honest", &text));
        }),
        ("one-primary finds a node that claims quorum alone", || {
            finds(
                "one-primary",
                &run("claims-quorum", &[PARTITION, POWER_OFF]),
            );
        }),
        ("reservation finds a node that keeps a disk", || {
            finds("reservation", &run("keeps-disks", &[MOVE, WAIT]));
        }),
        ("no invariant finds anything where nothing is wrong", || {
            let back = MOVE.replace("n1", "n3");
            let run = run("honest", &[MOVE, WAIT, &back, PARTITION]);
            assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
        }),
        ("a paused owner is exempt, and reported", paused_owner),
    ];
    crate::sabotaged::trials("local", tests)
}

fn run(fault: &'static str, steps: &[&str]) -> RunReport {
    play(On::Local, fault, &format!("{LAB}{}", steps.concat()))
}

fn finds(invariant: &str, run: &RunReport) {
    assert!(broken(run).contains(&invariant), "{}", findings(run));
    let all_hold = run.steps.iter().all(|it| it.verdict == Verdict::Passed);
    assert!(all_hold, "{}", findings(run));
    assert_eq!(run.verdict, Verdict::Failed);
}

fn paused_owner() {
    let run = run("honest", &[PAUSE]);
    assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
    let mut overlaps = run.exempted_overlaps.iter();
    let paused = overlaps.find(|it| it.what.starts_with("app/prog runs on n1, n3"));
    let paused = paused.expect("the program has run twice");
    assert_eq!(paused.reason, Reason::Paused);
    assert!(paused.took.0 >= 1_000.0, "{paused}");
}
