//! Replicated disks: who takes over, what clients feel, and which writes are lost.

use lab_file::model::Lab;
use lab_report::report::{RunReport, Verdict};
use sim::Options;

const TEMPLATE: &str =
    include_str!("../../../../../../topologies/templates/stretch-cluster.lab.yaml");
const VERIFY: (&str, &str) = (",\n      verify: no-lost-ack", "");
const LOSE_EAST: &str = "
  - run: 20s
  - fault: { site: east, do: power-off }";
const FORCE_WEST: &str = "
  - expect: [{ role: DB1, is: failed }, { replicated-disk: san/data, source: site(east) }]
  - { do: force-source, lun: san/data, to: site(west) }
  - { do: online, role: DB1, run: 1m }
  - expect: { replicated-disk: san/data, source: site(west), is: behind }";

/// Returns the stretch template with more keys of `replication`, other changes, and these steps.
fn text(keys: &str, changes: &[(&str, &str)], steps: &str) -> String {
    let (lab, _) = TEMPLATE.split_once("scenario:").unwrap();
    let copies = "destination: site(west)";
    let lab = lab.replace(copies, &format!("{copies}{keys}"));
    let lab = changes.iter().fold(lab, |lab, (old, new)| {
        assert!(lab.contains(old), "{old}");
        lab.replace(old, new)
    });
    format!("{lab}scenario:{steps}\n")
}

fn read(text: &str) -> Result<Lab, String> {
    let checked = lab_file::check("stretch.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.ok_or(problems)
}

fn run(text: &str, seed: u64) -> RunReport {
    let lab = read(text).unwrap_or_else(|problems| panic!("{problems}"));
    sim::play(&lab, Options::new(seed)).unwrap()
}

fn passing(keys: &str, changes: &[(&str, &str)], steps: &str) -> RunReport {
    let report = run(&text(keys, changes, steps), 1);
    let problems = (&report.violations, report.steps.last());
    assert_eq!(report.verdict, Verdict::Passed, "{problems:#?}");
    report
}

fn lost(report: &RunReport) -> usize {
    report.workloads[0].writes.as_ref().unwrap().lost.unwrap()
}

/// Returns the times, in milliseconds, of the lines of the timeline that end with a text.
fn times(report: &RunReport, text: &str) -> Vec<f64> {
    let events = report.log.events().into_iter();
    let found = events.filter(|it| it.text.ends_with(text));
    found.map(|it| it.at.0).collect()
}

#[test]
fn a_source_that_is_cut_off_from_the_majority_acknowledges_nothing_that_is_lost() {
    // The client stays with the old source, and would notice writes that only it has.
    let changes = [(
        "web: { kind: client, networks: [west-lan] }",
        "web: { kind: client, networks: [east-lan] }",
    )];
    let steps = "
  - fault: { witness: site(east), do: unreachable }
  - fault: { partition: { between: [site(east), site(west)] } }
    expect: { role: DB1, is: online, site: west }
  - { do: heal, run: 3m }";
    let report = passing("", &changes, steps);
    assert_eq!(lost(&report), 0);
    assert_eq!(times(&report, "direction of replication turns").len(), 1);
}

#[test]
fn a_failover_inside_the_site_keeps_the_direction() {
    let steps = "
  - fault: { node: owner-of(DB1), do: power-off }
    expect:
      - { role: DB1, is: online, node: E2 }
      - { replicated-disk: san/data, source: site(east), is: in-sync }";
    assert_eq!(lost(&passing("", &[], steps)), 0);
}

#[test]
fn the_source_goes_on_without_its_destination_which_then_catches_up() {
    let steps = "
  - fault: { node: [W1, W2], do: power-off }
    expect:
      - { replicated-disk: san/data, source: site(east), is: behind }
      - { workload: app, pause: { at-most: 40s } }
  - do: heal
    expect:
      - { replicated-disk: san/data, is: catching-up, once: true }
      - { replicated-disk: san/data, source: site(east), is: in-sync }
  - { do: move, role: DB1, to: W1, run: 1m }";
    assert_eq!(lost(&passing("", &[], steps)), 0);
}

#[test]
fn the_loss_of_one_sites_storage_is_survived() {
    let lose = |site, source| {
        format!(
            "
  - fault: {{ path: {{ array: san, from: site({site}) }}, do: drop }}
    run: 5m
    expect:
      - {{ role: DB1, is: online, site: {source} }}
      - {{ replicated-disk: san/data, source: site({source}), is: behind }}"
        )
    };
    assert_eq!(lost(&passing("", &[], &lose("west", "east"))), 0);
    assert_eq!(lost(&passing("", &[VERIFY], &lose("east", "west"))), 0);
}

#[test]
fn a_copy_that_is_behind_takes_over_only_by_force_and_the_report_names_the_lost_writes() {
    let steps = format!(
        "
  - run: 20s
  - fault: {{ path: {{ array: san, from: site(west) }}, do: drop }}
    run: 1m
  - fault: {{ site: east, do: power-off }}
  - {{ do: suspend-replication, lun: san/data }}
  - {{ do: heal, run: 2m }}
  - fault: {{ site: east, do: power-off }}{FORCE_WEST}"
    );
    let report = run(&text("", &[], &steps), 1);
    assert_eq!(report.violations.len(), 1, "{:?}", report.steps.last());
    assert_eq!(report.violations[0].invariant, "no-lost-ack");
    let writes = report.workloads[0].writes.as_ref().unwrap();
    let first = &writes.lost_writes[0];
    assert!(first.first > 1, "the writes before the fault are kept");
    assert!(first.acknowledged_from.0 >= times(&report, "copy is behind")[0]);
}

#[test]
fn a_role_cannot_be_moved_to_a_copy_that_is_behind() {
    let steps = "
  - { do: suspend-replication, lun: san/data }
  - { do: move, role: DB1, to: W1, fails: true }
  - expect:
      - { role: DB1, is: online, site: east }
      - { replicated-disk: san/data, source: site(east), is: behind }
      - { log: takes over only by force }
  - run: 10s";
    assert_eq!(lost(&passing("", &[VERIFY], steps)), 0);
}

#[test]
fn a_disk_that_starts_behind_stays_so_until_it_is_resumed() {
    let steps = "
  - { run: 10m, expect: { replicated-disk: san/data, is: behind } }
  - do: resume-replication
    lun: san/data
    expect: { replicated-disk: san/data, is: in-sync }
  - { do: move, role: DB1, to: W1, run: 1m }";
    assert_eq!(lost(&passing(", state: behind", &[], steps)), 0);
    let steps = format!("{LOSE_EAST}{FORCE_WEST}");
    let report = passing(", state: behind", &[VERIFY], &steps);
    let writes = report.workloads[0].writes.as_ref().unwrap();
    assert_eq!(writes.lost_writes[0].first, 1);
}

#[test]
fn an_asynchronous_copy_loses_its_lag_whether_it_takes_over_by_itself_or_by_force() {
    let every = (",\n      verify: no-lost-ack", ", every: 1s");
    let by_itself = "\n  - { run: 2m, expect: { role: DB1, is: online, site: west } }";
    for (failover, steps) in [("automatic", by_itself), ("manual", FORCE_WEST)] {
        let keys = format!(", mode: asynchronous, lag: 8s, failover: {failover}");
        let lost = lost(&passing(&keys, &[every], &format!("{LOSE_EAST}{steps}")));
        assert!((7..=9).contains(&lost), "{failover}: {lost}");
    }
}

#[test]
fn a_planned_move_of_an_asynchronous_disk_loses_nothing() {
    let steps = "
  - run: 20s
  - { do: move, role: DB1, to: W1, run: 1m }
  - expect: { replicated-disk: san/data, source: site(west), is: in-sync }";
    assert_eq!(lost(&passing(", mode: asynchronous", &[], steps)), 0);
}

#[test]
fn only_a_synchronous_link_delays_writes() {
    let changes = [
        ("delay: 2ms", "delay: 50ms"),
        (
            "client, networks: [west-lan]",
            "client, networks: [east-lan]",
        ),
        (",\n      verify: no-lost-ack", ", every: 10ms"),
    ];
    let count = |keys| {
        let report = passing(
            keys,
            &changes,
            "\n  - { run: 20s, expect: { cluster: quorate } }",
        );
        report.workloads[0].writes.as_ref().unwrap().acknowledged
    };
    let waiting = count("");
    let alone = count(", mode: asynchronous");
    assert!(waiting > 100 && alone > 8 * waiting, "{waiting} {alone}");
}

#[test]
fn a_client_of_a_share_notices_the_writes_that_a_forced_copy_lacks() {
    let changes = [
        (
            "sql: { type: SQL Server, depends: disk and name }",
            "share: { type: File Share, path: D:/data, share: data, depends: disk and name, \
             continuously-available: true }",
        ),
        ("sql-writes, target: DB1", "smb-io, target: //DB1/data"),
    ];
    passing("", &changes, &format!("{LOSE_EAST}\n  - run: 2m"));
    let steps = format!("{LOSE_EAST}{FORCE_WEST}");
    let report = run(&text(", mode: asynchronous", &changes, &steps), 1);
    let rules: Vec<_> = report.violations.iter().map(|it| &it.invariant).collect();
    assert_eq!(rules, ["no-lost-ack"], "{:?}", report.steps.last());
}

#[test]
fn a_mounted_replicated_disk_runs_only_in_the_simulator() {
    let refusal = |changes| read(&text("", changes, " []")).unwrap().only_simulated();
    assert_eq!(refusal(&[]), None);
    let mounted = refusal(&[("lun: san/data }", "lun: san/data, mount: /srv/data }")]);
    assert!(
        mounted
            .unwrap()
            .what
            .contains("real data is not replicated")
    );
}

#[test]
fn mistakes_in_a_lab_file_are_named() {
    let plain = ("    luns:\n", "    luns:\n      plain: 1GiB\n");
    let refuses = |keys, change, steps, message: &str| {
        let problems = read(&text(keys, &[plain, change], steps)).unwrap_err();
        assert!(problems.contains(message), "{problems}");
    };
    let none = ("lab: 6", "lab: 6");
    refuses(", lag: 1s", none, " []", "a synchronous copy has no lag");
    for (change, message) in [
        (
            ("source: site(east)", "source: [E1, W1]"),
            "`W1` is at both",
        ),
        (
            ("kind: sas", "kind: spaces-direct"),
            "pool cannot be replicated",
        ),
        (
            ("{ cloud: witnessaccount }", "{ disk: san/data }"),
            "witness disk cannot be replicated",
        ),
    ] {
        refuses("", change, " []", message);
    }
    for (steps, message) in [
        (
            " [{ do: force-source, lun: san/data, to: all }]",
            "does not stand for one copy",
        ),
        (
            " [{ do: resume-replication, lun: san/plain }]",
            "`san/plain` is not replicated",
        ),
        (
            " [{ do: resume-replication, lun: san/data, fails: true }]",
            "does not apply",
        ),
        (
            " [{ expect: { replicated-disk: san/data } }]",
            "nothing to check",
        ),
    ] {
        refuses("", none, steps, message);
    }
}

/// Draws faults of sites, nodes, links and storage that may overlap, and moves between them.
fn drawn_steps(seed: u64, may_force: bool) -> String {
    let mut rng = base::Rng::new(seed, 0);
    let mut steps = String::new();
    for _ in 0..6 {
        let mut pick = |all: &[&'static str]| *rng.pick(all).unwrap();
        let site = pick(&["east", "west"]);
        let node = pick(&["E1", "E2", "W1", "W2"]);
        let stop = pick(&["power-off", "freeze", "kill-service", "crash"]);
        let lasts = pick(&["2s", "8s", "25s", "70s"]);
        let fault = |keys: String| format!("fault: {{ {keys}, for: {lasts} }}");
        let all = [
            fault(format!("site: {site}, do: power-off")),
            fault(format!("node: site({site}), do: freeze")),
            match stop {
                "kill-service" | "crash" => format!("fault: {{ node: {node}, do: {stop} }}"),
                _ => fault(format!("node: {node}, do: {stop}")),
            },
            fault("partition: { between: [site(east), site(west)] }".to_owned()),
            fault(format!(
                "path: {{ array: san, from: site({site}) }}, do: drop"
            )),
            fault(format!("witness: site({site}), do: unreachable")),
            format!("do: move, role: DB1, to: {node}"),
            match may_force {
                true => format!("do: force-source, lun: san/data, to: site({site})"),
                false => "do: online, role: DB1".to_owned(),
            },
        ];
        let step = rng.pick(&all).unwrap();
        let pause = 1 + rng.below(45_000);
        steps += &format!("\n  - {{ try: true, {step} }}\n  - run: {pause}ms");
    }
    // Whichever site has the source by now, the role can be brought up there and be read back.
    steps
        + "
  - { do: heal, run: 4m }
  - { try: true, do: online, role: DB1, run: 1m }
  - expect: [{ role: DB1, is: online }, { replicated-disk: san/data, is: in-sync }]"
}

/// `STRETCH_SEEDS=1-1000` chooses the seeds. Every fourth one may force a copy.
#[test]
fn no_write_that_was_acknowledged_while_in_sync_is_lost() {
    let mut turns = 0;
    let mut losses = 0;
    for seed in test_depth::seeds("STRETCH_SEEDS", test_depth::choose(1..=12, 1..=200)) {
        let may_force = seed % 4 == 0;
        let lab = text("", &[VERIFY], &drawn_steps(seed, may_force));
        let report = run(&lab, seed);
        let problems = (&report.violations, report.steps.last());
        assert_eq!(
            report.verdict,
            Verdict::Passed,
            "{seed}\n{lab}{problems:#?}"
        );
        let behind = times(&report, "is behind");
        let in_sync = times(&report, "is in sync");
        let forced = times(&report, "forced to be the source");
        assert!(!forced.is_empty() || lost(&report) == 0, "{seed}\n{lab}");
        for range in &report.workloads[0].writes.as_ref().unwrap().lost_writes {
            let from = range.acknowledged_from.0;
            let until = range.acknowledged_until.0;
            let fell_behind = behind.iter().rfind(|it| **it <= from);
            let is_exposed =
                fell_behind.is_some_and(|at| !in_sync.iter().any(|it| (*at..until).contains(it)));
            assert!(is_exposed, "{seed}: {range:?}\n{lab}");
            losses += range.count;
        }
        turns += times(&report, "direction of replication turns").len();
    }
    assert!(turns > 0, "no seed has turned the direction");
    assert!(
        losses > 0 || !test_depth::is_full(),
        "no force has lost a write"
    );
}

#[test]
fn server_2016_moves_no_role_to_an_asynchronous_copy_until_that_is_the_source() {
    let release = |year| format!("name: SQLCLU\n  release: {year}");
    let run = |year, keys, steps| {
        passing(keys, &[("name: SQLCLU", &release(year)), VERIFY], steps);
    };
    let steps = "
  - { do: move, role: DB1, to: W1, refused: 5016 }
  - { do: move, role: DB1, to: E2 }
  - { do: pause, node: E1 }
  - { do: move, role: DB1, refused: 5071 }
  - { do: resume, node: E1 }
  - { do: offline, role: DB1 }
  - { do: force-source, lun: san/data, to: site(west) }
  - { do: move, role: DB1, to: W1 }
  - { do: online, role: DB1, run: 1m }
  - { do: move, role: DB1, to: E1, refused: 5016 }
  - expect: { role: DB1, is: online, node: W1 }";
    run(2016, ", mode: asynchronous", steps);
    let moves = "
  - { do: move, role: DB1, to: W1, run: 1m }
  - expect: { replicated-disk: san/data, source: site(west) }";
    run(2016, "", moves);
    run(2019, ", mode: asynchronous", moves);
}
