//! What a report says of a failback, and of a forced failover.

use lab_report::report::RunReport;

fn run(role: &str, rest: &str) -> RunReport {
    let text = format!(
        "
lab: 6
name: small
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }}, pc: {{ kind: client, networks: [lan] }} }}
cluster:
  name: CLU1
  address: 10.0.0.100
  roles:
    app:
      resources:
        ip: {{ type: ip-address, address: 10.0.0.101 }}
{role}
{rest}"
    );
    sim::play(
        &lab_file::check("small", text.as_bytes()).lab.unwrap(),
        sim::Options::new(1),
    )
    .unwrap()
}

#[test]
fn a_failback_does_not_include_the_wait_for_its_node() {
    let report = run(
        "
      owners: { preferred: [n1] }
      failback: { mode: immediate }",
        "scenario: [{ fault: { node: n1, do: reboot }, run: 5m }]",
    );
    let back = report.failovers.last().unwrap();
    assert!(
        back.to == "n1" && back.total.unwrap().0 < 5_000.0,
        "{back:?}"
    );
}

#[test]
fn lost_commits_name_their_failover_without_verify() {
    let report = run(
        "
        name: { type: network-name, name: APP, depends: ip }
        ag:
          type: sql-server-availability-group
          depends: name
          replicas: { n1: {}, n2: { commit: asynchronous } }",
        "
workload: [{ name: w, from: pc, kind: sql-writes, target: app }]
scenario:
  - { fault: { node: n1, do: power-off }, run: 1m }
  - { do: failover, role: app, to: n2, allow-data-loss: true }",
    );
    let lost = &report.workloads[0].writes.as_ref().unwrap().lost_writes[0];
    assert_eq!(lost.failover.as_ref().unwrap().to, "n2");
}
