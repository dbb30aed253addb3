# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: availability-groups
about:
  title: "11. SQL Server availability groups"
  level: advanced
  objectives: [the lease, automatic failover needs a synchronized replica, what a forced failover costs]
networks: { lan: { subnet: 10.30.11.0/24 } }
nodes:
  n[1-3]: { networks: [lan] }
  app: { kind: client, networks: [lan] }
cluster:
  name: CLU1
  address: 10.30.11.100
  members: ["n[1-3]"]
  roles:
    orders:
      failover: { limit: 10 }
      resources:
        ip:       { type: ip-address, address: 10.30.11.101 }
        listener: { type: network-name, name: ORDERS, depends: ip }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            n1: { commit: synchronous, failover: automatic }
            n2: { commit: synchronous, failover: automatic }
            n3: { commit: asynchronous }
workload:
  - { name: writes, from: app, kind: sql-writes, target: orders/ag, every: 1s }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { replica: orders/ag, node: n1, role: primary, within: 2m }
      - { replica: orders/ag, node: n2, is: synchronized, within: 2m }
    explain: >-
      n1 and n2 are synchronous replicas with automatic failover; n3 is asynchronous. https://learn.microsoft.com/en-us/sql/database-engine/availability-groups/windows/failover-and-failover-modes-always-on-availability-groups
  - run: 10s
  - name: SQL Server stalls
    fault: { resource: orders/ag, do: stall, for: 100s }
    expect:
      - { event: 19407, node: n1, within: 11s }
      - { replica: orders/ag, node: n2, role: primary, within: 90s }
      - { node: n1, is: up, for: 10s }
    ask:
      text: SQL Server on n1 stalls for 100 seconds, while the node keeps sending heartbeats. Which node has the primary replica afterwards?
      answer: owner-of(orders)
      hint: Besides heartbeats there is a lease between the cluster and SQL Server.
      try:
        - { name: n1 loses power instead, fault: { node: n1, do: power-off } }
    explain: >-
      n2. The lease is not renewed within half of LeaseTimeout, 10 seconds, so n1 stops being the primary
      (event 19407). The cluster restarts the resource in place, which waits a minute for SQL Server. Only
      then does the role fail over to its synchronized partner. https://learn.microsoft.com/en-us/sql/database-engine/availability-groups/windows/availability-group-lease-healthcheck-timeout
  - name: n1 catches up
    expect: { replica: orders/ag, node: n1, role: secondary, is: synchronized, within: 2m }
  - run: 10s
  - name: the partner is behind
    steps:
      - fault: { resource: orders/ag, do: service-down, on: n1, for: 30s }
      - run: 25s
      - fault: { node: n2, do: power-off }
      - run: 90s
      - expect:
          - { cluster: quorate }
          - { log: is not failover ready, node: n1 }
          - { replica: orders/ag, node: [n1, n3], role: resolving }
    ask:
      text: SQL Server on n1 is down for half a minute, and n2 commits without it. Then n2 loses power. Does orders come online by itself?
      answer: { role: orders, is: online }
      hint: The cluster has quorum. Who has all the commits?
    explain: >-
      No. Automatic failover needs a synchronized replica, and n1 has fallen behind. Both replicas stay
      RESOLVING although the cluster has quorum. https://learn.microsoft.com/en-us/sql/database-engine/availability-groups/windows/failover-and-failover-modes-always-on-availability-groups
  - name: a forced failover
    steps:
      - { do: failover, role: orders, to: n1, allow-data-loss: true }
      - expect:
          - { replica: orders/ag, node: n1, role: primary, within: 1m }
          - { log: has lost acknowledged writes, within: 10s }
          - { replica: orders/ag, node: n3, is: suspended, within: 30s }
      - run: 10s
    ask:
      text: An administrator forces a failover to n1, with -AllowDataLoss. Does n3 follow the new primary by itself?
      answer: { replica: orders/ag, node: n3, is: synchronizing }
      hint: n3 may have writes that n1 never got.
    explain: >-
      No. The writes that n1 missed are lost, and every secondary is suspended until an administrator
      resumes it. https://learn.microsoft.com/en-us/sql/database-engine/availability-groups/windows/failover-and-failover-modes-always-on-availability-groups
