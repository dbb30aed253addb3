//! `why` on seeded labs with up to three faults, whose logs have chronic errors.

use std::collections::BTreeMap;

use base::Rng;
use logs::Time;
use why::{Cause, Certainty, Class, Incident};

use super::labs::{FAULTS, Fault, logs_of, report, seeds};

/// Each fault has a node and roles of its own. The nodes after those keep quorum, and take over.
const NODES: usize = 7;
const NOISE: [&str; 4] = [
    "ERR   [RHS] A DLL for queues does not load, error 126.",
    "WARN  [API] A control of the type Queue returned 21.",
    "ERR   [RES] Generic Application <prog1>: No counters, status 2.",
    "WARN  [RES] Physical Disk <disk2>: No label, status 87.",
];

struct Planted {
    fault: &'static Fault,
    node: usize,
    /// Seconds from the start of the run.
    at: u64,
}

fn roles(n: usize) -> String {
    let partner = n + 3;
    format!(
        "    app{n}:
      PreferredOwners: [n{n}, n{partner}, n7]
      resources:
        disk{n}: {{ type: Physical Disk, lun: san/data{n} }}
        prog{n}: {{ type: Generic Application, command: sleep 9999, depends: disk{n} }}
    db{n}:
      PreferredOwners: [n{n}]
      resources:
        ag{n}:
          type: SQL Server Availability Group
          replicas: {{ n{n}: {{}}, n{partner}: {{}} }}
"
    )
}

fn step(Planted { fault, node, at }: &Planted) -> String {
    let others = Vec::from_iter(
        (1..=NODES)
            .filter(|it| it != node)
            .map(|it| format!("n{it}")),
    );
    let text = fault
        .0
        .replace("\n   ", ",")
        .replace("NODE", "n#")
        .replace("OTHERS", &format!("[{}]", others.join(", ")))
        .replace("PASSIVE", "n7")
        .replace("app/prog", "app#/prog#")
        .replace("role: app", "role: app#")
        .replace("db/ag", "db#/ag#")
        .replace("san/data", "san/data#")
        .replace('#', &node.to_string());
    format!("      - steps: [{{ run: {at}s }}, {{ {text} }}]\n")
}

fn lab(seed: u64) -> (String, Vec<Planted>) {
    let mut rng = Rng::new(seed, 82);
    let mut at = 60;
    // A fault of the whole network has no node, and would hide the others.
    let faults = Vec::from_iter(FAULTS.iter().filter(|it| !it.0.contains("network:")));
    let planted = Vec::from_iter((1..=*rng.pick(&[1, 2, 3, 3]).unwrap()).map(|node| {
        at += 45 + rng.below(200);
        Planted {
            fault: rng.pick(&faults).unwrap(),
            node,
            at,
        }
    }));
    let text = format!(
        "lab: 6
name: several
networks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-{NODES}]': {{ networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ data1: 1GiB, data2: 1GiB, data3: 1GiB }} }} }}
cluster:
  name: CLU1
  address: 10.1.1.100
  release: {}
  witness: none
  roles:
{}scenario:
  - parallel:
{}  - run: 9m
",
        rng.pick(&["2016", "2019", "2022", "2025"]).unwrap(),
        (1..=3).map(roles).collect::<String>(),
        planted.iter().map(step).collect::<String>()
    );
    (text, planted)
}

/// Returns errors from twenty minutes before `zero` until so many seconds after it.
fn noise(zero: Time, until: u64) -> String {
    let times = (-1_200..until.cast_signed()).step_by(20).map(|it| {
        zero.plus(it)
            .to_string()
            .replace('-', "/")
            .replace(' ', "-")
    });
    times
        .flat_map(|at| NOISE.map(|it| format!("0a10.0b24::{at} {it}\n")))
        .collect()
}

impl Planted {
    fn is_named_by(&self, it: &Incident, zero: Time) -> bool {
        let (step, classes, causes) = self.fault;
        let words = Vec::from_iter(it.summary.split(|it: char| !it.is_alphanumeric()));
        let has = |stem: &str, number: usize| words.contains(&format!("{stem}{number}").as_str());
        let has_place = match it.class {
            Class::None => has("app", self.node),
            Class::Online => has("prog", self.node),
            _ => has("n", self.node),
        };
        // A hang is logged after DeadlockTimeout, and other faults by the next health check.
        let delay = if it.class == Class::Deadlock {
            370.0
        } else {
            65.0
        };
        // A silent disk fails after DiskTimeoutValue, and no row shows that its I/O is held.
        let held = if step.contains("do: offline") { 60 } else { 0 };
        let late = it.start.unwrap().since(zero) - (self.at + held) as f64;
        (classes.contains(&it.class) || it.cause == causes[0] && it.cause != Cause::Unknown)
            && has_place
            && (-5.0..delay).contains(&late)
    }
}

#[test]
fn each_fault_is_named_with_its_node_and_time() {
    let mut tallies = BTreeMap::<&str, (u32, u32)>::new();
    let mut wrong = Vec::new();
    for seed in seeds(3, 30) {
        let (text, planted) = lab(seed);
        let mut logs = logs_of(&text, seed);
        let zero =
            super::logs_of_files(&[(String::new(), logs[NODES - 1].1.clone().into())]).facts[0].at;
        for (index, (_, log)) in logs.iter_mut().enumerate() {
            // A node that is off or frozen logs no noise either.
            let hit = planted
                .get(index)
                .filter(|it| it.fault.0.contains("node: NODE"));
            *log += &noise(zero, hit.map_or(1_200, |it| it.at - 2));
        }
        let report = report(&logs, || true);
        assert!(report.background.len() >= NOISE.len(), "seed {seed}");
        let answers = Vec::from_iter(report.incidents.iter().map(|it| {
            format!(
                "\n  {:.0} s {}: {}",
                it.start.unwrap().since(zero),
                it.class,
                it.summary
            )
        }))
        .concat();
        for it in &planted {
            let is_named = report
                .incidents
                .iter()
                .any(|found| it.is_named_by(found, zero));
            let (named, all) = tallies.entry(it.fault.0).or_default();
            (*named, *all) = (*named + u32::from(is_named), *all + 1);
            if !is_named {
                eprintln!("seed {seed} misses {}{answers}", step(it).trim());
            }
        }
        let is_true = |cause| {
            cause == Cause::FailoverThreshold
                || planted.iter().any(|it| it.fault.2.contains(&cause))
        };
        let stated = report
            .incidents
            .iter()
            .filter(|it| it.certainty == Certainty::Proven || it.cause == Cause::NoFault);
        wrong.extend(stated.filter(|it| !is_true(it.cause)).map(|it| {
            format!(
                "seed {seed}: {}\n{}{answers}",
                it.cause,
                planted.iter().map(step).collect::<String>()
            )
        }));
    }
    tallies
        .iter()
        .for_each(|(step, (named, all))| eprintln!("{named} of {all}: {step:.70}"));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(tallies.values().all(|(named, all)| named * 10 >= all * 9));
}
