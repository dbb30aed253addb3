//! Rules for which a source says what Windows does.

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

/// Two file servers on n1, and a client of the second.
pub(super) const FILES: &str = "lab: 6
name: files
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-2]': { networks: [lan] }, pc: { kind: client, networks: [lan] } }
storage: { san: { kind: iscsi, luns: { quorum: 1GiB, d1: 1GiB, d2: 1GiB } } }
cluster:
  name: C1
  release: 2022
  witness: { disk: san/quorum }
  roles:
    fs[1-2]:
      PreferredOwners: [n1]
      resources:
        disk: { type: Physical Disk, lun: 'san/d{i}' }
        ip: { type: IP Address, address: '10.0.0.10{i}' }
        name: { type: Network Name, name: 'FS{i}', depends: ip and disk }
workload: [{ name: user, from: pc, kind: connect, target: fs2 }]
";

const GUEST: &str = "lab: 6
name: guest
sites: { A: {}, B: {} }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'A[1-2]': { site: A, networks: [lan] }, 'B[1-2]': { site: B, networks: [lan] } }
storage: { san: { kind: fibre-channel, luns: { vms: 1TiB } } }
cluster:
  name: C1
  witness: { cloud: account }
  roles:
    csv: { resources: { vol: { type: Cluster Shared Volume, lun: san/vms } } }
    vm1: { resources: { vm: { type: Virtual Machine, volume: csv/vol } } }
";

/// A replica in each of two sites, and the witness on the network of the first.
const SITES: &str = "lab: 6
name: sites
sites: { east: {}, west: {} }
networks: { e: { subnet: 10.1.0.0/24, site: east }, w: { subnet: 10.2.0.0/24, site: west } }
routers: { wan: { joins: [e, w] } }
nodes:
  e1: { site: east, networks: [e] }
  w1: { site: west, networks: [w] }
  shop: { kind: client, site: east, networks: [e] }
endpoints: { fsw: { kind: smb-share, network: e, address: 10.1.0.250 } }
cluster:
  name: C1
  witness: { share: fsw }
  roles:
    db:
      resources:
        ip1: { type: IP Address, address: 10.1.0.101 }
        ip2: { type: IP Address, address: 10.2.0.101 }
        name: { type: Network Name, name: DB, depends: ip1 or ip2, register-all-ips: true }
        ag:
          type: SQL Server Availability Group
          depends: name
          replicas: { e1: { commit: asynchronous }, w1: { commit: asynchronous } }
";

#[track_caller]
pub(super) fn ends(verdict: Verdict, lab: &str, steps: &str) -> RunReport {
    let text = format!("{lab}scenario: [{steps}]");
    let report = play(&super::spelling::lab(&text), Options::new(1)).unwrap();
    assert_eq!(report.verdict, verdict, "{steps}: {:#?}", report.steps);
    report
}

#[track_caller]
fn passes(lab: &str, steps: &str) -> RunReport {
    ends(Verdict::Passed, lab, steps)
}

#[test]
fn retries_repeat_from_2008_on() {
    let steps = |state| {
        format!(
            "fault: {{ resource: fs1/ip, do: fail, entry: online, for: 3h }},
            fault: {{ resource: fs1/ip, do: fail }}, run: 5h,
            expect: {{ resource: fs1/ip, is: {state} }}"
        )
    };
    passes(FILES, &steps("online"));
    let old = passes(&FILES.replace("2022", "2003"), &steps("failed"));
    let mut lines = old.summary().into_iter();
    assert!(lines.any(|it| it.sentence.say.ends_with("(rule last-retry).")));
}

#[test]
fn data_disks_arrive_within_two_seconds_of_the_witness() {
    passes(
        FILES,
        "{ fault: { node: n1, do: power-off },
           expect: { role: [fs1, fs2], is: online, node: n2, within: 29s } }",
    );
}

#[test]
fn a_slow_disk_is_held_and_a_hanging_one_is_hit() {
    passes(
        FILES,
        "fault: { lun: san/d1, do: slow, latency: 6s, for: 30s },
        expect: { role: fs1, is: online, failovers: 0, within: 2m }",
    );
    passes(
        FILES,
        "fault: { resource: fs1/disk, do: hang }, expect: { event: 1069, within: 7m }",
    );
}

#[test]
fn a_deadlocked_disk_takes_the_other_disks_of_its_host_along() {
    let steps = "fault: { resource: fs1/disk, do: hang, entry: is-alive },
        expect: { role: fs2, is: online, for: 7m }";
    ends(Verdict::Failed, FILES, steps);
    let own_host = FILES.replace("Physical Disk,", "Physical Disk, SeparateMonitor: 1,");
    passes(&own_host, steps);
}

#[test]
fn a_node_that_restarts_quickly_is_still_reported_as_removed() {
    passes(
        &format!("{FILES}times: {{ boot: 10s }}\n"),
        "{ fault: { node: n2, do: power-off, for: 1s },
           expect: { event: 1135, node: n1, within: 2m } }",
    );
}

#[test]
fn guests_follow_their_volume_to_its_site_after_a_minute() {
    passes(
        GUEST,
        "{ do: move, role: csv, to: B1 }, expect: { role: vm1, site: A, for: 50s },
        run: 2m, expect: [{ role: vm1, site: B }, { vm: vm1, is: running, boots: 1 }]",
    );
}

#[test]
fn the_loss_of_a_site_takes_the_witness_on_its_network() {
    let steps = |target, state| {
        format!("fault: {{ {target}, do: power-off }}, run: 2m, expect: {{ cluster: {state} }}")
    };
    passes(SITES, &steps("node: site(east)", "quorate"));
    let back = "fault: { site: east, do: power-on }, run: 10m,
        fault: { node: e1, do: power-off }, run: 2m, expect: { cluster: quorate }";
    passes(
        SITES,
        &format!("{}, {back}", steps("site: east", "not-quorate")),
    );
}

#[test]
fn the_old_primary_of_a_split_brain_discards_its_writes() {
    let client = "workload: [{ name: shop, from: shop, kind: sql-writes, target: db, every: 1s,
        multi-subnet-failover: true }]\n";
    for via in ["", "via: w1,"] {
        let report = passes(
            &format!("{SITES}{client}"),
            &format!(
                "run: 1m,
                {{ fault: {{ partition: {{ between: [site(east), site(west)] }}, for: 160s }},
                   run: 1m }},
                {{ do: start, node: w1, force-quorum: true }},
                {{ do: failover, role: db, to: w1, {via} allow-data-loss: true }},
                expect: [{{ replica: db/ag, node: w1, role: primary, within: 20s }},
                    {{ replica: db/ag, node: e1, role: primary }}],
                run: 5m, expect: {{ replica: db/ag, node: e1, is: suspended }}"
            ),
        );
        let lost = report.workloads[0].writes.as_ref().unwrap().lost;
        // One write for each second of the split.
        assert!(lost.is_some_and(|it| (159..=163).contains(&it)), "{lost:?}");
    }
}
