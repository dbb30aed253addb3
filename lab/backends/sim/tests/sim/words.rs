//! Words of lab files whose effect shows in a run: each is played with and without what it says.

use lab_file::model::Lab;
use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

/// A file server in a domain whose controller is a machine of its own, and a client.
const HEAD: &str = "
lab: 6
name: words
networks:
  lan: { subnet: 10.10.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
  dc[1-2]: { kind: controller, networks: [lan] }
  cli: { kind: client, networks: [lan] }
directory:
  ad: { domain: corp.example }
  netbios: { mode: p-node }
storage:
  san: { kind: iscsi, luns: { data: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  groups:
    fs1:
      resources:
        ip:    { type: ip-address, address: 10.10.1.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        srv:   { type: file-server, depends: name and disk }
        share: { type: file-share, share: data, path: 'D:/data', depends: srv }
";

fn checked(text: &str) -> Lab {
    let checked = lab_file::check("words.lab.yaml", text.as_bytes());
    let found = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{found}"))
}

/// Plays the lab with parts of it replaced; each must be there.
fn run(changes: &[(&str, &str)], more: &str) -> RunReport {
    let mut text = format!("{HEAD}{more}");
    for (from, to) in changes {
        assert!(text.contains(from), "{from} is not in the lab");
        text = text.replace(from, to);
    }
    play(&checked(&text), Options::new(1)).unwrap()
}

fn assert_passes(report: &RunReport) {
    let steps: Vec<String> = report
        .steps
        .iter()
        .map(|it| format!("{:?} {} {:?}", it.verdict, it.text, it.detail))
        .collect();
    let broken = &report.violations;
    assert_eq!(report.verdict, Verdict::Passed, "{broken:#?}\n{steps:#?}");
}

fn invariants(report: &RunReport) -> Vec<&str> {
    let broken = report.violations.iter();
    broken.map(|it| it.invariant.as_str()).collect()
}

const IO: &str = "
workload:
  - { name: io, from: cli, kind: smb-io, target: //FS1/data, rate: 50/s,
      verify: [no-lost-ack, no-stale-read] }
scenario:
  - expect: { group: fs1, is: online, within: 60s }
  - run: 10s
  - fault: { node: owner-of(fs1), do: power-off }
  - expect: { group: fs1, is: online, node: changed, within: 2m }
  - run: 30s
  - expect: { workload: io, pause: { at-most: 60s } }
";

#[test]
fn a_share_loses_what_its_server_had_in_memory_unless_it_is_continuously_available() {
    assert_eq!(invariants(&run(&[], IO)), ["no-lost-ack"]);
    let available = ("share: data,", "share: data, continuously-available: true,");
    assert_passes(&run(&[available], IO));
}

#[test]
fn a_share_that_moves_in_order_loses_nothing() {
    let moved = [
        (
            "fault: { node: owner-of(fs1), do: power-off }",
            "{ do: move, group: fs1 }",
        ),
        ("is: online, node: changed,", "is: online,"),
    ];
    assert_passes(&run(&moved, IO));
}

#[test]
fn a_client_remembers_an_address_for_as_long_as_the_name_says() {
    let moved = "
routers:
  wan: { joins: [lan, far], link: { delay: 5ms } }
workload:
  - { name: io, from: cli, kind: smb-io, target: //FS1/data }
scenario:
  - expect: { group: fs1, is: online, node: n1, within: 60s }
  - run: 10s
  - { do: move, group: fs1, to: n2 }
  - expect: { group: fs1, is: online, node: n2, within: 60s }
  - run: 25m
  - expect: { workload: io, pause: { at-most: 2m } }
";
    let two = [
        (
            "lan: { subnet: 10.10.1.0/24 }",
            "lan: { subnet: 10.10.1.0/24 }\n  far: { subnet: 10.10.2.0/24 }",
        ),
        (
            "n[1-3]: { networks: [lan] }",
            "n1: { networks: [lan] }\n  n2: { networks: [far] }",
        ),
        (
            "address: 10.10.1.100",
            "addresses: { any-of: [10.10.1.100, 10.10.2.100] }",
        ),
        ("fs1:", "fs1:\n      owners: { preferred: [n1, n2] }"),
        (
            "name: FS1, depends: ip }",
            "name: FS1, depends: ip or ip2 }
        ip2:   { type: ip-address, address: 10.10.2.101 }",
        ),
    ];
    assert_eq!(run(&two, moved).verdict, Verdict::Failed);
    let short = ("name: FS1,", "name: FS1, ttl: 1m,");
    assert_passes(&run(&[&two[..], &[short]].concat(), moved));
}

const CALLS: &str = "
workload:
  - { name: admin, from: n2, kind: management-calls, mix: { read: 3, write: 1 }, rate: 20/s,
      verify: linearizable }
scenario:
  - expect: { group: fs1, is: online, within: 60s }
  - fault: { partition: { between: [n3, [n1, n2]] }, for: 60s }
  - run: 2m
  - expect: { workload: admin, pause: { at-most: 30s } }
";

#[test]
fn the_answers_to_management_calls_have_one_order() {
    assert_passes(&run(&[], CALLS));
}

const NAMED: &str = "
scenario:
  - expect: { resource: fs1/name, is: online, within: 60s }
  - fault: { node: dc1, do: power-off }
  - { do: move, group: fs1 }
  - expect: { resource: fs1/name, is: online, for: 5s, within: 60s }
";

#[test]
fn a_second_controller_answers_for_the_first_unless_nobody_asks_it() {
    assert_passes(&run(&[], NAMED));
    let asked = (
        "n[1-3]: { networks: [lan] }",
        "n[1-3]: { networks: [lan], dns: dc1 }",
    );
    assert_eq!(run(&[asked], NAMED).verdict, Verdict::Failed);
}

const SKEWED: &str = "
scenario:
  - expect: { resource: fs1/name, is: online, within: 60s }
  - fault: { directory: ad, do: skew, offset: 10m }
  - { do: move, group: fs1 }
  - expect: { resource: fs1/name, is: online, for: 5s, within: 60s }
";

#[test]
fn a_domain_may_take_clocks_that_are_far_off_and_members_may_follow_its_own() {
    assert_eq!(run(&[], SKEWED).verdict, Verdict::Failed);
    let domain = "ad: { domain: corp.example }";
    let tolerant = format!("{domain}\n  time: {{ max-skew: 15m }}");
    assert_passes(&run(&[(domain, &tolerant)], SKEWED));
    let followed = format!("{domain}\n  time: {{ source: dc1, every: 10s }}");
    let waits = ("offset: 10m }", "offset: 10m }\n  - run: 20s");
    assert_passes(&run(&[(domain, &followed), waits], SKEWED));
}

#[test]
fn an_object_that_is_there_before_the_cluster_needs_no_quota() {
    let quota = "
start: cold
scenario:
  - fault: { directory: ad, do: quota, count: 0 }
  - expect: { resource: fs1/name, is: online, for: 5s, within: 60s }
";
    let domain = "ad: { domain: corp.example }";
    let staged = format!(
        "{domain}
  accounts:
    CLU1: {{ prestaged: true, ou: 'OU=Clusters,DC=corp,DC=example' }}"
    );
    assert_eq!(run(&[], quota).verdict, Verdict::Failed);
    assert_passes(&run(&[(domain, &staged)], quota));
}

#[test]
fn names_are_published_with_netbios_only_where_they_say_so() {
    let taken = "
scenario:
  - expect: { resource: fs1/name, is: online, within: 60s }
  - { do: offline, group: fs1 }
  - expect: { group: fs1, is: offline, within: 30s }
  - fault: { directory: netbios, do: take-name, account: FS1 }
  - { do: online, group: fs1 }
  - expect: { resource: fs1/name, is: online, for: 5s, within: 60s }
";
    assert_passes(&run(&[], taken));
    let published = (
        "name: FS1,",
        "name: FS1, publish: [dns, netbios, kerberos],",
    );
    assert_eq!(run(&[published], taken).verdict, Verdict::Failed);
}

#[test]
fn names_of_a_cluster_that_is_in_dns_alone_need_no_domain() {
    let down = "
start: cold
scenario:
  - fault: { directory: ad, do: down }
  - expect: { resource: fs1/name, is: online, for: 5s, within: 60s }
";
    assert_eq!(run(&[], down).verdict, Verdict::Failed);
    let named = ("name: CLU1", "name: CLU1\n  access-point: dns");
    assert_passes(&run(&[named], down));
}

#[test]
fn a_cluster_without_an_access_point_does_its_work() {
    let works = "
scenario:
  - expect: { group: fs1, is: online, within: 60s }
  - expect: { dns: CLU1, resolves: none }
  - fault: { node: owner-of(fs1), do: power-off }
  - expect: { group: fs1, is: online, node: changed, within: 60s }
";
    let nameless = ("address: 10.10.1.100", "access-point: none");
    assert_passes(&run(&[nameless], works));
}

#[test]
fn nobody_waits_for_a_machine_longer_than_its_health_says() {
    let waits = "
start: cold
scenario:
  - fault: { node: n1, do: power-off }
  - expect: { node: n2, is: up, within: 3m }
";
    let needs = (
        "n[1-3]: { networks: [lan] }",
        "n1: { networks: [lan] }
  n[2-3]: { networks: [lan], needs: { node: n1 } }",
    );
    assert_eq!(run(&[needs], waits).verdict, Verdict::Failed);
    let tolerant = (
        "n1: { networks: [lan] }",
        "n1: { networks: [lan], health: { timeout: 60s } }",
    );
    assert_passes(&run(&[needs, tolerant], waits));
}

#[test]
fn a_witness_in_a_cloud_beyond_a_router_is_lost_with_the_way_to_it() {
    let cloud = "
endpoints:
  blob: { kind: cloud-blob, via: wan, latency: 40ms, network: lan, address: 10.10.1.9 }
routers:
  wan: { joins: [lan, far], link: { delay: 30ms } }
scenario:
  - expect: { witness: online, within: 60s }
  - fault: { witness: all, do: unreachable }
  - expect: { witness: failed, within: 3m }
";
    let here = [
        (
            "lan: { subnet: 10.10.1.0/24 }",
            "lan: { subnet: 10.10.1.0/24 }\n  far: { subnet: 10.10.2.0/24 }",
        ),
        (
            "address: 10.10.1.100",
            "address: 10.10.1.100\n  witness: { cloud: blob }",
        ),
    ];
    assert_passes(&run(&here, cloud));
}

#[test]
fn only_what_is_on_the_medium_outlives_the_power_of_an_array() {
    let power = "
workload:
  - { name: io, from: cli, kind: smb-io, target: fs1/share, rate: 50/s, verify: no-lost-ack }
scenario:
  - expect: { group: fs1, is: online, within: 60s }
  - run: 10s
  - parallel:
      - fault: { array: san, do: restart }
      - fault: { node: owner-of(fs1), do: power-off }
  - expect: { group: fs1, is: online, node: changed, within: 5m }
  - run: 2m
";
    let lost = |report: &RunReport| {
        let broken = report.violations.iter();
        let what = broken.map(|it| it.what.clone()).collect::<String>();
        let more = what
            .rsplit(", and ")
            .next()
            .and_then(|it| it.split(' ').next());
        more.and_then(|it| it.parse().ok()).unwrap_or(0_u32)
    };
    let written = ("kind: iscsi,", "kind: iscsi, cache: { lost-on: never },");
    let all = lost(&run(&[], power));
    let some = lost(&run(&[written], power));
    assert!(
        all > some,
        "{all} writes were lost, and {some} with a battery"
    );
}
