//! Machines that are no members, as containers.

use std::fs;

use crate::bench::{Bench, LAB, shown_group};
use crate::docker::engine;

/// A client and a domain controller beside the three nodes.
fn lab() -> String {
    let others = "  dc: { networks: [lan], address: 10.10.1.5 }
  cli: { networks: [lan], address: 10.10.1.9 }
directory:
  ad: { domain: corp.example, controllers: [dc] }
workload:
  - { name: calls, from: cli, kind: connect, target: app/ip }
";
    let lab = LAB.replace("storage:\n", &format!("{others}storage:\n"));
    lab.replace("  name: CLU1\n", "  name: CLU1\n  members: [\"n[1-3]\"]\n")
}

pub(crate) fn clients_and_the_directory_are_in_containers_of_their_own() {
    let bench = Bench::new("docker");
    let scenario = "scenario:
  - expect: { group: app, is: online, within: 90s }
  - expect: { group: app, is: online, for: 2s }
  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - expect: { workload: calls, pause: { at-most: 20s } }
";
    fs::write(bench.file("seen.lab.yaml"), lab() + scenario).unwrap();
    let run = [
        "run",
        "seen.lab.yaml",
        "--backend",
        "docker",
        "--expose",
        "tun",
    ];
    let report = bench.json(&run);
    assert_eq!(report["verdict"], "passed", "{report:#}");
    let outage = report["workloads"][0]["longest_outage_s"].as_f64();
    assert!(outage > Some(0.5), "{outage:?}");

    fs::write(bench.file("small.lab.yaml"), lab()).unwrap();
    let line = bench.up_line();
    let shown = bench.json(&[&line[..], &["--expose", "tun"]].concat());
    let uid = shown["uid"].as_str().unwrap();
    assert_eq!(engine::containers(uid).len(), 6);
    bench.online("app");
    // The directory listens in the container of its machine, and the client reaches it over the
    // lab's network.
    let reaches = |address: &str, port: u16| {
        let connect = format!("exec 3<>/dev/tcp/{address}/{port}");
        let argv = ["exec", "cli", "--", "timeout", "3", "bash", "-c", &connect];
        bench.run(&argv).status.success()
    };
    assert!(reaches("10.10.1.5", 389));
    assert!(reaches("10.10.1.101", 7));
    let cut = "{ partition: { between: [[cli], [dc, n1, n2, n3]] } }";
    assert!(bench.run(&["fault", cut]).status.success());
    assert!(!reaches("10.10.1.5", 389));
    let shown = bench.json(&["inspect"]);
    assert_eq!(shown_group(&shown, "app")["state"], "Online");
}
