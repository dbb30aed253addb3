//! Sound clusters to test.

use base::Rng;

/// A program that prefers the first node.
pub(crate) const DB: &str = "db: { owners: { preferred: [n1] }, resources: {
    engine: { type: generic-application, command: run } } }";
/// A program with an address.
pub(crate) const WEB: &str = "web: { owners: { preferred: [n1] }, resources: {
    web-ip: { type: ip-address, address: 10.0.0.102 },
    site: { type: generic-application, command: run, depends: web-ip } } }";
/// A program that fails back.
pub(crate) const JOBS: &str = "jobs: { owners: { preferred: [n1] }, failback: { mode: immediate },
    resources: { queue: { type: generic-application, command: run } } }";
const FILES: &str = "files: { owners: { preferred: [n2] }, resources: {
    disk: { type: physical-disk, lun: san/data }, ip: { type: ip-address, address: 10.0.0.101 },
    name: { type: network-name, name: FILES, depends: ip },
    server: { type: file-server, depends: name and disk } } }";
/// An availability group on the first two nodes.
pub(crate) const ORDERS: &str = "orders: { resources: {
    orders-ip: { type: ip-address, address: 10.0.0.103 },
    listener: { type: network-name, name: ORDERS, depends: orders-ip },
    orders: { type: SQL Server Availability Group, depends: listener, replicas: {
        n1: { commit: synchronous, failover: automatic },
        n2: { commit: synchronous, failover: automatic } } } } }";
const GUEST: &str = "vol: { resources: { csv: { type: cluster-shared-volume, lun: san/shared } } },
    guest: { resources: {
        vm: { type: virtual-machine, memory: 4GiB, volume: vol/csv, migration-time: 4s } } }";

/// Returns the lab file of a cluster with a share as its witness.
pub(crate) fn design(nodes: u64, roles: &[&str]) -> String {
    with_witness(nodes, "{ share: share }", roles)
}

/// Returns the lab file of three nodes with Storage Spaces Direct, whose repair takes 100 seconds.
pub(crate) fn pooled() -> String {
    let volume = "vol: { resources: { csv: { type: cluster-shared-volume, lun: pool/safe } } }";
    let pool = "storage: { pool: { kind: spaces-direct, repair-time: 100s,
    luns: { safe: { size: 1GiB, copies: 3 } } },";
    design(3, &[volume, DB]).replace("storage: {", pool)
}

/// Returns the lab file of four hosts with two volumes, and so many guests on each host.
pub(crate) fn hosts(guests: u64) -> String {
    let volumes = ["data", "shared"].map(|it| {
        format!(
            "{it}: {{ resources: {{ {it}: {{ type: cluster-shared-volume, lun: san/{it} }} }} }}"
        )
    });
    let guests = (0..guests * 4).map(|it| {
        let host = it % 4 + 1;
        let volume = if it % 3 == 0 { "data" } else { "shared" };
        format!(
            "guest{it}: {{ owners: {{ last: n{host} }}, resources: {{ vm{it}: {{
                type: virtual-machine, memory: 256MiB, migration-time: 8s,
                volume: {volume}/{volume} }} }} }}"
        )
    });
    design(
        4,
        &[&Vec::from_iter(volumes.into_iter().chain(guests)).join(",\n    ")],
    )
}

/// Returns the lab file of a cluster that survives the loss of any node.
pub(crate) fn draw(rng: &mut Rng) -> String {
    let nodes = rng.between(2, 3);
    let witness = *rng
        .pick(&["{ share: share }", "{ disk: san/vote }"])
        .unwrap();
    let mut all = vec![DB, WEB, JOBS, FILES, GUEST];
    // The loss of a node that it has no replica on would add nothing.
    all.extend((nodes == 2).then_some(ORDERS));
    let mut roles = Vec::new();
    for _ in 0..rng.between(1, 2) {
        let role = *rng.pick(&all).unwrap();
        all.retain(|it| *it != role);
        roles.push(role);
    }
    with_witness(nodes, witness, &roles)
}

fn with_witness(nodes: u64, witness: &str, roles: &[&str]) -> String {
    format!(
        "lab: 6
name: design
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-{nodes}]': {{ networks: [lan], memory: 16GiB }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ vote: 1GiB, data: 1GiB, shared: 1GiB }} }} }}
endpoints: {{ share: {{ kind: smb-share, network: lan, address: 10.0.0.8, path: votes }} }}
cluster: {{ name: CLU1, address: 10.0.0.100, release: 2022, witness: {witness},
    roles: {{ {} }} }}
",
        roles.join(",\n    ")
    )
}
