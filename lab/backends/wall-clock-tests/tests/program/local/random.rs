//! Whatever documented faults come, in whatever order: `heal` leaves a whole cluster.
//!
//! `LOOKSALIVE_FAULTS_FOR` says how many seconds they come (ten, when it is not set), and
//! `LOOKSALIVE_FAULTS_SEED` what draws them.

use std::env;
use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::local::bench::Bench;

const LAB: &str = "
lab: 6
name: small
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.10.2.0/24, role: cluster }
nodes:
  n[1-3]: { networks: [lan, heart] }
  dc: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 512MiB, data: 64MiB } }
directory:
  ad: { domain: corp.example, controllers: [dc] }
cluster:
  name: CLU1
  address: 10.10.1.100
  generation: 2019
  members: [n1, n2, n3]
  service-restart: 1s
  witness: { disk: san/quorum }
  heartbeat:
    same-subnet: { every: 250ms, missed: 5 }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  groups:
    app:
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 600, depends: ip }
    fs1:
      resources:
        ip: { type: ip-address, address: 10.10.1.102 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        server: { type: file-server, depends: name }
        share: { type: file-share, share: data, path: data, depends: name and disk }
";

/// The faults of docs/lab-file.md that this backend can make. N is a node, M another one.
const FAULTS: &[&str] = &[
    "{ node: N, do: power-off }",
    "{ node: N, do: crash }",
    "{ node: N, do: pause }",
    "{ node: N, do: reboot }",
    "{ node: N, do: stop-service }",
    "{ node: N, do: hang }",
    "{ node: N, do: kill-service }",
    "{ node: N, do: monitor-kill }",
    "{ network: lan, do: down }",
    "{ nic: N/lan, do: down }",
    "{ link: [N, M], do: down }",
    "{ link: [N, M], one-way: true, do: down }",
    "{ network: heart, impair: { loss: 20%, delay: 20ms, jitter: 10ms } }",
    "{ network: lan, impair: { duplicate: 20%, reorder: 20%, corrupt: 5% } }",
    "{ network: lan, impair: { rate: 10Mbit } }",
    "{ partition: { between: [N, M] } }",
    "{ partition: { shape: one } }",
    "{ partition: { shape: bridge } }",
    "{ lun: san/data, do: offline }",
    "{ lun: san/quorum, do: offline }",
    "{ lun: san/data, do: full }",
    "{ lun: san/data, do: slow, latency: 300ms }",
    "{ lun: san/data, do: preempt-reservation, by: N }",
    "{ lun: san/data, do: clear-reservations }",
    "{ lun: san/data, do: corrupt }",
    "{ lun: san/quorum, do: corrupt }",
    "{ array: san, do: power-off }",
    "{ array: san, do: restart }",
    "{ array: san, do: slow, latency: 100ms }",
    "{ database: N, do: corrupt }",
    "{ database: N, do: truncate }",
    "{ database: N, do: stale }",
    "{ path: { array: san, from: N }, do: drop }",
    "{ resource: app/prog, do: fail }",
    "{ resource: app/prog, do: hang }",
    "{ resource: fs1/disk, do: fail }",
    "{ resource: fs1/name, do: fail }",
    "{ witness: N, do: unreachable }",
    "{ resource: fs1/share, do: remove-share }",
    "{ directory: dns, do: down }",
    "{ directory: dns, do: refuse-updates }",
    "{ directory: dns, do: lose-updates }",
    "{ directory: dns, do: slow, latency: 2s }",
    "{ directory: ad, do: down }",
    "{ directory: ad, do: skew, offset: 10m }",
    "{ directory: ad, do: quota, count: 0 }",
    "{ directory: ad, do: disable, account: FS1 }",
    "{ directory: ad, do: delete, account: FS1 }",
    "{ directory: ad, do: strip-rights, account: FS1 }",
    "{ directory: ad, do: change-password, account: FS1 }",
    "{ directory: ad, do: take-name, account: FS1 }",
];

/// How long the cluster may take to be whole, in seconds.
const WHOLE_MAX: u64 = 180;

/// Numbers that look random (Marsaglia's xorshift64).
struct Draw(u64);

impl Draw {
    fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 33).unwrap() % end
    }

    fn fault(&mut self) -> String {
        let nodes = ["n1", "n2", "n3"];
        let node = self.below(3);
        let other = (node + 1 + self.below(2)) % 3;
        let fault = FAULTS[self.below(FAULTS.len())];
        let fault = fault.replace(" N,", &format!(" {},", nodes[node]));
        let fault = fault.replace("[N,", &format!("[{},", nodes[node]));
        let fault = fault.replace("N }", &format!("{} }}", nodes[node]));
        let fault = fault.replace("N/", &format!("{}/", nodes[node]));
        fault.replace(" M]", &format!(" {}]", nodes[other]))
    }
}

fn number(variable: &str, usual: u64) -> u64 {
    let given = env::var(variable).ok();
    given.map_or(usual, |it| it.parse().expect(variable))
}

/// What is not as it was; empty when the cluster is whole.
fn missing(shown: &Value) -> Vec<String> {
    let list = |key: &str| shown[key].as_array().unwrap().clone();
    let nodes = list("nodes").into_iter().filter(|it| it["quorate"] != true);
    let groups = list("groups").into_iter();
    let groups = groups.filter(|it| it["state"] != "Online" || it["owner"].is_null());
    let broken = nodes
        .chain(groups)
        .map(|it| format!("{}: {}", it["name"], it["state"]));
    broken
        .chain(list("faults").iter().map(Value::to_string))
        .collect()
}

#[test]
fn after_faults_at_random_heal_leaves_a_whole_cluster() {
    let seconds = number("LOOKSALIVE_FAULTS_FOR", 10);
    let seed = number("LOOKSALIVE_FAULTS_SEED", 1);
    let bench = Bench::new("local");
    fs::write(bench.file("small.lab.yaml"), LAB).unwrap();
    bench.up();
    bench.wait("the cluster is whole", |shown| missing(shown).is_empty());
    let mut draw = Draw(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
    let mut made = Vec::new();
    // Only the pauses count, so that a seed draws the same faults on any machine.
    let mut left = Duration::from_secs(seconds);
    while !left.is_zero() {
        let fault = draw.fault();
        let output = bench.run(&["fault", &fault]);
        let why = String::from_utf8_lossy(&output.stderr).into_owned();
        // An account or an array may be gone already.
        assert!(!why.contains("error["), "{fault}: {why}");
        made.push(format!("{fault} {why}"));
        let pause = Duration::from_millis(100 + 20 * draw.below(100) as u64);
        sleep(pause);
        left = left.saturating_sub(pause);
        if draw.below(4) == 0 {
            assert!(bench.run(&["heal"]).status.success());
        }
    }
    assert!(bench.run(&["heal"]).status.success());
    let until = Instant::now() + Duration::from_secs(WHOLE_MAX);
    loop {
        let left = missing(&bench.json(&["inspect"]));
        if left.is_empty() {
            break;
        }
        assert!(
            Instant::now() < until,
            "seed {seed}, not whole after {WHOLE_MAX} s: {left:#?}\n{made:#?}"
        );
        sleep(Duration::from_millis(200));
    }
}
