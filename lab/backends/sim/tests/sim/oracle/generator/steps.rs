//! The faults, operations and claims that labs are drawn from; `; ` separates steps.

use super::template::Table;

/// Faults of machines, networks, storage and the directory. The loss of some packets always ends:
/// it may cost a node at any time.
#[rustfmt::skip]
pub(super) const FAULTS: Table = &[
    (16, "fault: { node: <nodes>, do: power-off<lasting> }"),
    (16, "fault: { node: <nodes>, do: <freeze|pause|hang|shut-down|stop-service><lasting> }"),
    (2, "fault: { node: <nodes>, do: fail-disk<lasting> }"),
    (1, "fault: { site: <site>, do: fail-disk<lasting> }"),
    (80, "fault: { node: n1, do: <power-off|power-off|crash|freeze><limit> }"),
    (12, "fault: { node: <nodes>, do: <crash|reboot|kill-service|monitor-kill> }"),
    (12, "fault: { site: <site>, do: <power-off|freeze|pause|hang|shut-down|stop-service>\
          <lasting> }"),
    (8, "fault: { site: <site>, do: <crash|reboot|kill-service|monitor-kill> }"),
    (3, "fault: { site: <site>, do: <clock-jump, offset: 1h|clock-drift, drift: 200ppm> }"),
    (2, "fault: { site: <site>, do: power-off }, run: 40s; \
         fault: { site: <site>, do: power-on }"),
    (2, "fault: { node: <node>, do: power-off }, run: <1s|40s>; \
         fault: { node: <node>, do: power-on }"),
    (1, "fault: { node: <node>, do: <clock-jump, offset: 1h|clock-drift, drift: 200ppm> }"),
    (1, "fault: { node: <node>, do: clock-jump, offset: 1h, back: true }"),
    (3, "fault: { database: <node>, do: <corrupt|truncate|stale|wrong-secret|wrong-name> }; \
         fault: { node: <node>, do: <crash|kill-service> }"),
    (12, "fault: { <way>, do: down<lasting> }"),
    (3, "fault: { <way>, do: down }, run: <2s|30s>; fault: { <way>, do: up }"),
    (4, "fault: { <way>, impair: { <loss: 100%|duplicate: 10%|delay: 300ms> }<lasting> }"),
    (8, "fault: { <way>, impair: { loss: <1|30|90>% }, for: <15s|100s> }"),
    (10, "random: { for: 3m, every: { between: [40s, 1m] }, lasts: { between: [10s, 40s] }, \
          pick: { <crash|partition|resource-fail>: 1 } }"),
    (5, "fault: { partition: { between: [n1, <peers>] }<lasting> }"),
    (1, "fault: { partition: { shape: <one|minority|bridge> }<lasting> }<n3>"),
    (3, "fault: { witness: <nodes>, do: unreachable<lasting> }<witness>"),
    (10, "fault: { lun: <lun>, do: <offline|offline|full|corrupt-root|corrupt-table><lasting> }"),
    (2, "fault: { lun: <lun>, do: fail<lasting> }"),
    (2, "fault: { lun: <lun>, do: medium-error<|, blocks: [0, 63]><lasting> }"),
    (1, "fault: { lun: <lun>, do: torn-writes }; fault: { array: <array>, do: restart }"),
    (2, "fault: { lun: <lun>, do: unreachable, from: <nodes><lasting> }"),
    (3, "fault: { lun: <lun>, do: slow, latency: <200ms|10s><lasting> }"),
    (3, "fault: { lun: <lun>, do: <corrupt|clear-reservations> }"),
    (2, "fault: { lun: <lun>, do: preempt-reservation, by: <peer> }"),
    (5, "fault: { array: <array>, do: <power-off|slow, latency: 2s><lasting> }"),
    (2, "fault: { array: <array>, do: restart }"),
    (20, "fault: { array: pool, do: fail-drives, on: <nodes>, count: <1|4><lasting> }<pool>"),
    (5, "fault: { path: { array: san, from: <nodes> }, do: drop<lasting> }<san>"),
    (8, "fault: { directory: dns, do: <down|slow, latency: 5s|refuse-updates|lose-updates> }<dns>"),
    (4, "fault: { directory: dns, do: <fail-updates|disable-updates> }<dns>"),
    (4, "fault: { directory: dns, do: <refuse-pointers|refuse-deletions> }<dns>"),
    (12, "fault: { directory: ad, do: <down|skew, offset: 1h|quota, count: 0> }<domain>"),
    (24, "fault: { directory: ad, do: <disable|delete|strip-rights|change-password|take-name>, \
          account: APP }<domain><name>"),
    (10, "fault: { directory: netbios, do: <down|take-name, account: APP> }<domain><name>"),
];

/// Faults of resources and of the products behind them.
#[rustfmt::skip]
pub(super) const RESOURCE_FAULTS: Table = &[
    (12, "fault: { resource: <resource>, do: <fail|fail|fail|hang><lasting> }"),
    (12, "fault: { resource: <resource>, do: <fail|fail|fail|hang>, on: <n1|n2><lasting> }"),
    (5, "fault: { resource: <resource>, do: <fail|hang>, entry: <entry><on><lasting> }"),
    (4, "fault: { resource: app/main, do: <fail|hang>, entry: <entry> }"),
    (2, "fault: { resource: <resource>, do: slow, latency: <2s|15s>, entry: <entry><on> }"),
    (2, "fault: { resource: <resource>, do: slow, latency: <2s|15s><on><lasting> }"),
    (10, "fault: { resource: <resource>, do: stuck-io, on: <n1|n1|n1|n2><lasting> }"),
    (2, "fault: { resource: <resource>, do: <crash-host|flap>, for: <15s|100s> }"),
    (1, "fault: { resource: app/main, do: fail-restore<on> }"),
    (5, "fault: { resource: app/main, do: <remove-share|corrupt-first-file> }<share>"),
    (16, "fault: { resource: app/main, do: <stall|stall|service-down|unresponsive><on>\
          <lasting> }<sql>"),
    (3, "fault: { resource: app/main, do: lose-database-disk<on><lasting> }<sql>"),
    (2, "fault: { resource: app/main, do: health-error, component: <system|events><on> }<sql>"),
    (2, "fault: { resource: app/main, do: fail-migration<lasting> }<vm>"),
];

/// Operations that take a role to another node.
#[rustfmt::skip]
pub(super) const MOVES: Table = &[
    (4, "do: move, role: <role>, to: <peer><ending>"),
    (1, "do: move, role: <role><|, return-on-error: true><ending>"),
    (3, "do: drain, node: n1<ending>"),
    (12, "do: migrate, role: app, to: <peer>, type: <live|live|live|quick|shutdown|turn-off>\
          <ending><vm>"),
    (16, "do: failover, role: app, to: <peer><||, allow-data-loss: true><ending><replicas>"),
];

/// All other operations.
#[rustfmt::skip]
pub(super) const OPERATIONS: Table = &[
    (4, "do: <offline|offline|online>, role: <role><ending>"),
    (4, "do: offline, role: <role>; do: online, role: <role><ending>"),
    (4, "do: <offline|online|fail|fail>, resource: <resource><ending>"),
    (2, "do: pause, node: <node>"),
    (2, "do: drain, node: n1; do: resume, node: n1<|, failback: true><ending>"),
    (3, "do: <stop|stop|evict>, node: <node><ending>"),
    (3, "do: stop, node: <node>; do: start, node: <node><ending>"),
    (2, "fault: { node: <peers>, do: power-off }, run: 1m; \
         do: start, node: n1, force-quorum: true"),
    (1, "do: evict, node: <peer>; do: clear, node: <peer>"),
    (8, "do: add, node: <spare><ending>"),
    (2, "do: upgrade, node: <node>, to: <next-release><ending>"),
    (1, "do: update-functional-level<|, refused: true><2016>"),
    (3, "do: heal"),
    (1, "do: request, operation: { action: <offline|online>-group, group: <role> }<|, via: n2>"),
    (4, "do: failover, role: app, to: <peer>, allow-data-loss: true; \
         do: resume-replica, role: app, node: n1<replicas>"),
    (1, "do: force-source, lun: san/mirror, to: <n1|n2><san>"),
    (1, "do: <suspend|resume>-replication, lun: san/mirror<san>"),
    (8, "do: repair, resource: app/name<name><domain>"),
    (1, "do: create, role: new, resources: { prog: { type: generic-application, command: demo } }; \
         do: <online|delete, with-resources: true>, role: new"),
    (1, "do: create, resource: other/new, as: { type: generic-application, command: demo }; \
         do: <online|delete>, resource: other/new"),
    (1, "do: move, resource: other/prog, role: app"),
    (1, "do: depend, resource: other/prog, provider: ip"),
    (1, "do: own, resource: <resource>, node: <peer>, remove: true"),
    (2, "do: quorum, witness: <none|{ share: fsw }>"),
    (1, "do: set, property: SameSubnetThreshold, value: <5|30>"),
    (1, "do: set, role: <role>, property: FailoverThreshold, value: <0|5>"),
    (2, "do: maintenance, resource: app/<disk>, value: true"),
    (1, "do: add-disk, lun: san/unused<san>"),
    (3, "do: add-disk, lun: san/unused; \
         do: add-volume, resource: Available Storage/Cluster Disk 3<san>"),
    (2, "do: remove-volume, resource: <volume>"),
    (10, "do: write-volume, node: <node>, resource: <volume>, value: text"),
    (4, "do: write-volume, node: n1, resource: <volume>, value: text; \
         do: read-volume, node: <peer>, resource: <volume>, value: text"),
    (1, "do: write-registry, node: n1, property: HKLM/Software/Demo, value: text"),
    (1, "do: create-fault-domain, fault-domain: hall, type: site; \
         do: <set-fault-domain, rename: yard|delete-fault-domain>, fault-domain: hall<2016>"),
];

/// Claims that something works.
#[rustfmt::skip]
pub(super) const SERVICE_CLAIMS: Table = &[
    (3, "cluster: quorate"),
    (6, "role: <role>, is: online"),
    (2, "resource: <resource>, is: online"),
    (8, "vm: app/main, is: running<vm>"),
    (24, "replica: app/main, node: <n1|n1|n2>, role: primary<replicas>"),
    (20, "workload: load, pause: { at-most: <3s|10s|40s|2m> }<workload>"),
];

/// All other claims.
#[rustfmt::skip]
pub(super) const CLAIMS: Table = &[
    (3, "cluster: <not-quorate|quorate, is: false|mixed-version|mixed-version, is: false>"),
    (3, "cluster: <quorate|not-quorate>, where: <node>"),
    (5, "role: <role>, is: <offline|failed|pending|partial-online>"),
    (8, "role: <role><|, is: online>, node: <changed|unchanged|n1|n2>"),
    (5, "role: <role>, site: <site>"),
    (2, "role: <role>, owners: <0|1|{ at-most: 1 }|{ at-least: 1 }>"),
    (2, "role: <role>, failovers: <0|0|1>"),
    (2, "resource: <resource>, is: <offline|failed|pending|online-pending|offline-pending>"),
    (1, "resource: <resource>, status-contains: <online|failed>"),
    (6, "node: <node>, is: <up|up|up|down|down|paused|joining>"),
    (1, "node: all, is: up"),
    (2, "node: n1, is: <up|down>, where: <peer>"),
    (1, "node: <node>, is: <isolated|quarantined><2016>"),
    (1, "node: <node>, vote: <0|1|1>"),
    (2, "votes: { <total|have|need>: <1|2|3|3> }"),
    (3, "witness: <online|online|offline|failed><witness>"),
    (2, "network: <network>, is: <up|up|up|down|partitioned|unavailable>"),
    (2, "nic: <node>/<network>, is: <up|up|up|failed|unreachable|unavailable>"),
    (8, "volume: <volume>, is: <direct|direct|block-redirected|paused><|, node: n1>"),
    (3, "lun: <lun>, holder: <n1|n1|n2|none>"),
    (6, "dns: APP, resolves: <10.0.1.101|10.0.1.101|none><name><dns>"),
    (2, "neighbour: 10.0.1.101, where: cli, holder: <n1|n2><name>"),
    (3, "event: <1135|1069|1177|1230>"),
    (1, "log: <online|failed>"),
    (10, "workload: load, pause: { at-least: <1s|10s> }<probes>"),
    (4, "vm: app/main, is: <off|saved|paused-critical><vm>"),
    (6, "vm: app/main, <|is: running, >boots: <1|1|2><vm>"),
    (5, "replica: app/main, node: <node>, role: <secondary|secondary|resolving><replicas>"),
    (5, "replica: app/main, node: <peer>, is: <synchronized|synchronized|not-synchronizing>\
         <replicas>"),
    (2, "replicated-disk: san/mirror, <source: n1|source: n2|is: in-sync|is: behind><san>"),
    (15, "pool: pool, is: <healthy|healthy|degraded|read-only><pool>"),
    (15, "virtual-disk: pool/data, is: <healthy|healthy|degraded|in-service|detached><pool>"),
];

/// The names that every lab has.
#[rustfmt::skip]
pub(super) const COMMON: &[(&str, &[&str])] = &[
    ("lasting", &["", "", "", ", for: <3s|15s|100s>"]),
    ("on", &["", ", on: <n1|n2>"]),
    ("entry", &["online", "offline", "offline", "<looks-alive|is-alive>"]),
    ("ending", &["", "", "", "", "", "", "", ", <wait: false|wait: false|fails: true>"]),
    ("way", &["network: <network>", "nic: <node>/<network>", "link: [n1, <peer>]<link>"]),
    ("link", &["", ", one-way: true", ", networks: <network>"]),
];
