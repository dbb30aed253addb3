lab: 6
name: products
networks:
  lan: { subnet: 10.8.0.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
  cli:    { kind: client, networks: [lan] }
storage:
  good: { kind: spaces-direct, luns: { data: 64MiB } }
  worn: { kind: spaces-direct, luns: { data: 64MiB } }
  san:
    kind: iscsi
    luns:
      current: { size: 64MiB, replication: { source: n1, destination: n2 } }
      stale: { size: 64MiB, replication: { source: n1, destination: n2, state: behind } }
cluster:
  name: CLU1
  address: 10.8.0.100
  groups:
    db:
      resources:
        ag:
          type: SQL Server Availability Group
          replicas: { n1: {}, n2: {}, n3: { commit: asynchronous } }
        vm: { type: virtual-machine }
    idle:
      start: false
      resources:
        other: { type: SQL Server Availability Group }
        spare: { type: virtual-machine }
workload:
  - { name: commits, from: cli, kind: sql-writes, target: db/ag, every: 10ms, verify: no-lost-ack }
scenario:
  - expect: [{ node: all, is: up, within: 3m }, { group: db, is: online, within: 3m }]
  - expect: { replica: db/ag, node: n2, is: synchronized, within: 3m }
  - { do: failover, group: db, to: n3, refused: 5023, run: 2s }
  - { fault: { resource: db/ag, do: stall, on: n2, for: 2s }, run: 5s }
  - fault: { array: worn, do: fail-drives, on: n1 }
  - expect: { pool: worn, is: degraded, within: 1m }
  - parallel:
      - { name: tested, expect: [{ cluster: quorate, for: 1ms }] }
      - run: 1s
  - { do: failover, group: db, to: n2 }
  - expect: { replica: db/ag, role: primary, node: n2, within: 1m }
  # A write after the failover shows that none was lost in it.
  - run: 2s
