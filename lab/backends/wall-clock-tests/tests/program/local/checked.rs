//! `check` for a backend accepts exactly the labs that start there.

use std::fs;

use base::Rng;

use crate::local::bench::Bench;

const SEEDS: u64 = 12;

const LAB: &str = "
lab: 6
name: checked
networks: { lan: { subnet: 10.4.1.0/24 } }
nodes: { n1: { networks: [lan], CLOCK }, cli: { kind: client, networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } }, ARRAYS }
endpoints: { votes: { kind: smb-share, network: lan, address: 10.4.1.9 } }
workload: [CLIENT]
cluster:
  name: CLU1
  address: 10.4.1.100
  groups:
    fs:
      resources:
        ip:    { type: ip-address, address: 10.4.1.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        srv:   { type: file-server, depends: name and disk }
        share: { type: file-share, path: /data, depends: srv, SHARE }
scenario: [{ expect: { group: fs, failovers: 0 } }]
";

/// A mark in [`LAB`], and what it stands for in one lab of four.
const PARTS: [(&str, &str); 4] = [
    ("CLOCK", "clock: { drift: 20ppm }"),
    ("SHARE", "continuously-available: true"),
    (
        "CLIENT",
        "{ name: io, from: cli, kind: smb-io, target: //FS1/share }",
    ),
    ("ARRAYS", "'a[1-130]': { kind: iscsi, luns: { d: 1MiB } }"),
];

fn generated(seed: u64) -> String {
    let mut rng = Rng::new(seed, 0);
    PARTS.iter().fold(LAB.to_owned(), |lab, (mark, part)| {
        lab.replace(mark, if rng.chance(250_000) { part } else { "" })
    })
}

#[test]
fn check_accepts_exactly_what_then_starts() {
    let bench = Bench::new("local");
    let mut seen = Vec::new();
    for text in (0..SEEDS).map(generated) {
        fs::write(bench.file("checked.lab.yaml"), &text).unwrap();
        seen.push(["sim", "local"].map(|backend| {
            let [checked, run] = ["check", "run"].map(|command| {
                let file = "checked.lab.yaml";
                bench.run(&[command, file, "--backend", backend, "--format", "json"])
            });
            // A run that has begun ends with a verdict.
            let starts = matches!(run.status.code(), Some(0..=2));
            let printed = String::from_utf8_lossy(&run.stderr);
            assert_eq!(
                checked.status.success(),
                starts,
                "{backend}: {printed}{text}"
            );
            starts
        }));
    }
    for kind in [[true, true], [true, false], [false, false]] {
        assert!(seen.contains(&kind), "no lab starts like {kind:?}");
    }
}
