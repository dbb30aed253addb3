# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: availability-group
about:
  title: A SQL Server availability group fails over by itself, as planned, and by force
  level: intermediate
  objectives:
    - the lease and the health check
    - why a replica that is behind stays RESOLVING
    - what a forced failover does to the other replicas
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
  app:    { kind: client, networks: [lan] }
endpoints:
  fsw: { kind: smb-share, network: lan, address: 10.10.1.250 }
cluster:
  name: CLU1
  address: 10.10.1.100
  witness: { share: fsw }
  roles:
    orders:
      failover: { limit: 10 }
      resources:
        ip:       { type: ip-address, address: 10.10.1.101 }
        listener: { type: network-name, name: ORDERS, depends: ip }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            n1: { commit: synchronous, failover: automatic }
            n2: { commit: synchronous, failover: automatic }
            n3: { commit: asynchronous }
workload:
  # With `verify: no-lost-ack` the run fails on the writes that the forced failover loses.
  - { name: writes, from: app, kind: sql-writes, target: orders/ag, every: 200ms }
scenario:
  - name: the first replica is the primary
    expect:
      - { replica: orders/ag, node: n1, role: primary, within: 2m }
      - { replica: orders/ag, node: n2, is: synchronized, within: 2m }
      - { replica: orders/ag, node: n3, is: synchronizing, within: 2m }
  - name: SQL Server stalls for longer than its restart waits, and the partner takes over
    steps:
      - fault: { resource: orders/ag, do: stall, for: 100s }
      - expect: { event: 19407, node: n1, within: 11s }
      - expect: { replica: orders/ag, node: n2, role: primary, within: 90s }
      - expect: { replica: orders/ag, node: n1, role: secondary, is: synchronized, within: 2m }
  - name: a planned failover needs a synchronized replica
    steps:
      - { do: failover, role: orders, to: n3, refused: 5023 }
      - { do: failover, role: orders, to: n1 }
      - expect: { replica: orders/ag, node: n1, role: primary, within: 1m }
      - expect: { replica: orders/ag, node: n2, is: synchronized, within: 1m }
  - name: the primary goes on alone, and then dies
    steps:
      - fault: { resource: orders/ag, do: service-down, on: n2, for: 30s }
      - run: 25s
      - fault: { node: n1, do: power-off, for: 2m }
      - expect: { log: is not failover ready, node: n2, within: 90s }
      - expect: { replica: orders/ag, node: [n2, n3], role: resolving, within: 90s, for: 10s }
  - name: a forced failover suspends the other replicas
    steps:
      - { do: failover, role: orders, to: n3, allow-data-loss: true }
      - expect: { replica: orders/ag, node: n3, role: primary, within: 1m }
      - expect: { log: has lost acknowledged writes, within: 10s }
      - expect: { replica: orders/ag, node: n2, is: suspended, within: 30s }
      - { do: resume-replica, role: orders, node: n2 }
      - expect: { replica: orders/ag, node: n2, is: synchronizing, within: 30s }
