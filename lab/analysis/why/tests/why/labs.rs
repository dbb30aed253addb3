//! `why` on the Windows logs of seeded labs with one known fault.
//!
//! `WHY_SEEDS=FIRST-LAST` runs other seeds than those of the default tier.

use std::collections::BTreeMap;

use base::Rng;
use lab_report::cluster_log::windows_file;
use why::{Cause as C, Certainty, Class, Report};

use super::report_of_files;

/// A step with a fault, the classes that name it, and the causes that are true of it, its own
/// first.
pub(super) type Fault = (&'static str, &'static [Class], &'static [C]);

const LOST: &[Class] = &[Class::NodeLost];
const NETWORK: &[Class] = &[Class::NodeLost, Class::Network];
const ENDED: &[Class] = &[Class::ServiceEnded];
const SQL: &[Class] = &[Class::SqlHealth];

#[rustfmt::skip]
pub(super) const FAULTS: &[Fault] = &[
    ("fault: { node: NODE, do: power-off }", LOST, &[C::NodeDown]),
    ("fault: { node: NODE, do: power-off, for: 2m }", LOST, &[C::NodeDown]),
    ("fault: { node: NODE, do: crash }", LOST, &[C::NodeDown]),
    // A replica on the node does lose its lease.
    ("fault: { node: NODE, do: freeze, for: 45s }", LOST, &[C::Unknown, C::LeaseTimeout]),
    ("fault: { partition: { between: [NODE, OTHERS] } }", LOST, &[C::NetworkLost]),
    ("fault: { partition: { between: [NODE, OTHERS] }, for: 40s }", LOST, &[C::NetworkLost]),
    ("fault: { link: [NODE, OTHERS], one-way: true, do: down }", LOST, &[C::NetworkLost]),
    ("fault: { network: lan, impair: { loss: 100% }, for: 1m }", NETWORK, &[C::NetworkLost]),
    ("fault: { nic: NODE/lan, do: down }", NETWORK, &[C::InterfaceFailed]),
    ("fault: { network: lan, do: down, for: 1m }", NETWORK, &[C::InterfaceFailed, C::NetworkLost]),
    ("fault: { node: NODE, do: stop-service }", ENDED, &[C::ClusterServiceStopped]),
    ("fault: { node: NODE, do: shut-down }", ENDED, &[C::ClusterServiceStopped, C::NoFault]),
    ("fault: { node: NODE, do: kill-service }", ENDED, &[C::Unknown]),
    ("fault: { resource: app/prog, do: fail }", &[Class::Resource], &[C::Unknown]),
    ("fault: { resource: app/prog, do: fail, for: 3m }", &[Class::Resource], &[C::Unknown]),
    ("fault: { resource: app/prog, do: hang }", &[Class::Deadlock], &[C::ResourceDeadlock]),
    ("steps: [{ fault: { resource: app/prog, do: fail, entry: online } }, \
      { do: move, role: app, wait: false }]", &[Class::Online], &[C::OnlineFailed, C::NoFault]),
    ("fault: { resource: db/ag, do: stall, for: 40s }", SQL, &[C::LeaseTimeout]),
    ("fault: { resource: db/ag, do: unresponsive, for: 80s }", SQL, &[C::HealthCheckTimeout]),
    ("fault: { resource: db/ag, do: service-down }", SQL, &[C::SqlServiceStopped]),
    ("fault: { resource: db/ag, do: health-error, component: system }", SQL,
        &[C::SqlInternalError]),
    ("fault: { lun: san/data, do: offline }", &[Class::Storage], &[C::StorageLost]),
    ("fault: { lun: san/data, do: preempt-reservation, by: PASSIVE }", &[Class::Storage],
        &[C::DiskReservation]),
    ("do: move\n    role: app", &[Class::None], &[C::NoFault]),
];

pub(super) fn lab(seed: u64) -> (String, &'static Fault) {
    let mut rng = Rng::new(seed, 63);
    let fault = rng.pick(FAULTS).unwrap();
    let release = rng
        .pick(&["2012r2", "2016", "2019", "2022", "2022", "2025"])
        .unwrap();
    let witness = rng
        .pick(&["none", "{ share: fsw }", "{ disk: san/quorum }"])
        .unwrap();
    let count = 2 + rng.below(4);
    let networks = rng.pick(&["[lan]", "[lan, heart]"]).unwrap();
    let node = 1 + rng.below(count);
    let others = (1..=count)
        .filter(|it| *it != node)
        .map(|it| format!("n{it}"));
    let others = format!("[{}]", others.collect::<Vec<_>>().join(", "));
    let step = fault
        .0
        .replace("NODE", &format!("n{node}"))
        .replace("OTHERS", &others);
    let owner = 1 + rng.below(count);
    let wait = 90_000 + rng.below(60_000);
    let step = step.replace("PASSIVE", &format!("n{}", owner % count + 1));
    let text = format!(
        "lab: 6
name: seed-{seed}
networks: {{ lan: {{ subnet: 10.1.1.0/24 }}, heart: {{ subnet: 10.1.2.0/24, role: cluster }} }}
nodes: {{ 'n[1-{count}]': {{ networks: {networks} }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ quorum: 1GiB, data: 1GiB }} }} }}
endpoints: {{ fsw: {{ kind: smb-share, network: lan, address: 10.1.1.250 }} }}
cluster:
  name: CLU1
  address: 10.1.1.100
  release: {release}
  witness: {witness}
  roles:
    app:
      PreferredOwners: [n{owner}]
      resources:
        disk: {{ type: Physical Disk, lun: san/data }}
        ip: {{ type: IP Address, address: 10.1.1.101 }}
        prog: {{ type: Generic Application, command: sleep 9999, depends: disk and ip }}
    db:
      resources:
        ag: {{ type: SQL Server Availability Group }}
scenario:
  - run: {wait}ms
  - {step}
  - run: 7m
"
    );
    (text, fault)
}

/// Returns the name and the text of each node's cluster log.
pub(super) fn logs_of(lab: &str, seed: u64) -> Vec<(String, String)> {
    let mut session = open(lab, seed);
    lab_player::prepare(&mut session);
    logs_of_session(&session)
}

pub(super) fn open(lab: &str, seed: u64) -> sim::Session {
    let checked = lab_file::check("seed.lab.yaml", lab.as_bytes());
    let lab = checked
        .lab
        .unwrap_or_else(|| panic!("{lab}\n{:?}", checked.diagnostics));
    sim::open(lab, sim::Options::new(seed)).unwrap()
}

pub(super) fn logs_of_session(session: &sim::Session) -> Vec<(String, String)> {
    let world: &dyn lab_backend::Backend = session.world();
    let plan = &world.plan;
    let entries = world.log.entries();
    let start = world.wall_start();
    lab_report::cluster_log::files_of_all(plan, entries, start)
}

/// Returns the name and the bytes of each node's cluster log, as Get-ClusterLog saves it.
pub(super) fn files_of(lab: &str, seed: u64) -> Vec<(String, Vec<u8>)> {
    let logs = logs_of(lab, seed).into_iter();
    logs.map(|(node, log)| windows_file(&node, &log)).collect()
}

pub(super) fn report(logs: &[(String, String)], mut keeps: impl FnMut() -> bool) -> Report {
    let file = |(node, log): &(String, String)| {
        // Without the health checks, which Windows does not log at its default level.
        let lines = log.lines().filter(|it| !it.contains(" DBG   [RHS]"));
        let lines = lines.filter(|it| !it.contains("::") || keeps());
        windows_file(node, &lines.collect::<Vec<_>>().join("\n"))
    };
    report_of_files(&logs.iter().map(file).collect::<Vec<_>>())
}

fn proven(report: &Report) -> impl Iterator<Item = C> {
    let incidents = report.incidents.iter();
    incidents
        .filter(|it| it.certainty == Certainty::Proven)
        .map(|it| it.cause)
}

#[derive(Debug, Default)]
struct Tally {
    labs: u32,
    named: u32,
    proven: u32,
    proven_with_fewer_rows: u32,
}

/// Checks one seed; returns what is wrong with the answers.
fn check(seed: u64, tallies: &mut BTreeMap<&str, Tally>) -> Vec<String> {
    let (text, (step, classes, causes)) = lab(seed);
    let logs = logs_of(&text, seed);
    let tally = tallies.entry(step).or_default();
    let whole = report(&logs, || true);
    let first = &whole.incidents[0];
    let is_named =
        classes.contains(&first.class) || first.cause == causes[0] && first.cause != C::Unknown;
    if !is_named || std::env::var("WHY_SHOW").is_ok() {
        eprintln!("seed {seed}, {step}: {:?} {}", first.class, first.summary);
    }
    tally.labs += 1;
    tally.named += u32::from(is_named);
    tally.proven += u32::from(first.certainty == Certainty::Proven);
    // A role that fails again and again does use up its failovers.
    let is_true = |cause: &C| causes.contains(cause) || *cause == C::FailoverThreshold;
    let wrong = proven(&whole).filter(|cause| !is_true(cause));
    let mut wrong =
        Vec::from_iter(wrong.map(|it| format!("seed {seed}, {step}: proven {it}\n{whole}")));
    for percent in [20, 50] {
        let mut rng = Rng::new(seed, percent);
        let part = report(&logs, || rng.below(100) >= percent);
        let is_other = |cause: &C| match first.certainty {
            Certainty::Proven => !proven(&whole).any(|it| it == *cause),
            _ => !is_true(cause),
        };
        let changed = proven(&part).filter(is_other);
        wrong.extend(
            changed.map(|it| format!("seed {seed}, {step}, without {percent} %: proven {it}")),
        );
        let is_proven = part.incidents[0].certainty == Certainty::Proven;
        tally.proven_with_fewer_rows += u32::from(is_proven && percent == 50);
    }
    wrong
}

/// Returns the seeds of a search that has so many in a sample, and so many in full.
pub(super) fn seeds(sample: u64, full: u64) -> std::ops::RangeInclusive<u64> {
    test_depth::seeds("WHY_SEEDS", 1..=test_depth::choose(sample, full))
}

#[test]
fn a_fault_is_named_and_no_other_cause_is_proven_also_with_rows_missing() {
    let mut tallies = BTreeMap::new();
    let wrong: Vec<String> = seeds(12, 120)
        .flat_map(|seed| check(seed, &mut tallies))
        .collect();
    tallies
        .iter()
        .for_each(|(step, tally)| eprintln!("{tally:?}: {step:.70}"));
    let sum = |count: fn(&Tally) -> u32| tallies.values().map(count).sum::<u32>();
    let labs = sum(|it| it.labs);
    let named = sum(|it| it.named);
    let proven = sum(|it| it.proven);
    let later = sum(|it| it.proven_with_fewer_rows);
    eprintln!(
        "{labs} labs: {named} named, {proven} proven, {later} proven without half of the rows"
    );
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(named * 10 >= labs * 9 && later < proven);
}

#[test]
fn hundreds_of_roles_that_fail_over_together_are_one_incident() {
    let lab = "lab: 6\nname: many\nnetworks: { lan: { subnet: 10.0.0.0/24 } }\n\
        nodes: { \"n[1-4]\": { networks: [lan] } }\ncluster:\n  name: CLU1\n  \
        witness: { cloud: account }\n  roles: { \"r[1-600]\": { PreferredOwners: [n1], \
        resources: { svc: { type: generic-service, service: app } } } }\nscenario:\n  \
        - fault: { node: n1, do: crash }\n    \
        expect: { role: \"r*\", is: online, node: changed, within: 5m }\n";
    let report = report(&logs_of(lab, 1), || true);
    let classes = Vec::from_iter(report.incidents.iter().map(|it| it.class));
    assert_eq!(classes, [why::Class::NodeLost]);
}
