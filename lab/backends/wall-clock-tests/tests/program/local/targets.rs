//! Faults list what they have hit on real processes, as in the simulator.

use std::fs;

use serde_json::Value;

use crate::local::bench::Bench;

/// One node, so that no fault has to wait for heartbeats. The last fault misses.
const LAB: &str = "
lab: 6
name: targets
networks: { lan: { subnet: 10.4.2.0/24 } }
nodes: { n1: { networks: [lan] }, cli: { kind: client, networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  address: 10.4.2.100
  service-restart: 1s
  groups:
    fs: { resources: { disk: { type: physical-disk, lun: san/data } } }
    app: { resources: { prog: { type: generic-application, command: sleep 600 } } }
scenario:
  - expect: [{ group: '*', is: online, within: 2m }, { lun: san/data, holder: n1, within: 2m }]
  - fault: { resource: app/prog, do: fail }
  - fault: { lun: san/data, do: clear-reservations }
  - fault: { lun: san/data, do: slow, latency: 1ms }
  - fault: { path: { array: san }, do: drop }
  - { fault: { node: n1, do: monitor-kill }, run: 1s }
  - { fault: { node: n1, do: hang, for: 1s }, run: 2s }
  - { fault: { node: [n1, cli], do: pause, for: 2s }, run: 3s }
  - { fault: { node: n1, do: kill-service }, expect: { cluster: quorate, within: 2m } }
  - fault: { link: [n1, cli], do: down }
  - fault: { node: [n1, cli], do: power-off }
  - fault: { node: n1, do: crash }
";

fn targets(report: &Value) -> Vec<&Value> {
    let steps = report["steps"].as_array().unwrap().iter();
    let lists = steps.filter_map(|it| it["targets"].as_array());
    lists.flatten().collect()
}

#[test]
fn both_backends_observe_the_same_targets() {
    let bench = Bench::new("local");
    fs::write(bench.file("targets.lab.yaml"), LAB).unwrap();
    let [sim, local]: [Value; 2] = ["sim", "local"].map(|backend| {
        let file = "targets.lab.yaml";
        let run = bench.run(&["run", file, "--backend", backend, "--format", "json"]);
        assert_eq!(run.status.code(), Some(2), "{run:?}");
        serde_json::from_slice(&run.stdout).unwrap()
    });
    assert_eq!(targets(&sim), targets(&local));
    let hits: Vec<bool> = targets(&local).iter().map(|it| it["hit"] == true).collect();
    assert_eq!(hits, [&[true; 13][..], &[false]].concat());
}

#[test]
fn a_fault_that_misses_in_a_running_lab_is_an_error() {
    let bench = Bench::new("local");
    bench.up();
    let fault = |how| bench.run(&["fault", &format!("{{ node: n1, do: {how} }}")]);
    assert!(fault("power-off").status.success());
    let missed = fault("crash");
    let printed = String::from_utf8_lossy(&missed.stderr);
    assert!(
        printed.contains("n1 was not hit: it has no power"),
        "{printed}"
    );
    assert_eq!(missed.status.code(), Some(64));
}
