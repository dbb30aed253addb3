lab: 6
name: mutants
networks:
  lan:   { subnet: 10.8.0.0/24 }
  heart: { subnet: 10.8.1.0/24, role: cluster }
sites: { east: {}, west: {} }
nodes:
  n[1-2]: { networks: [lan, heart], site: east }
  n3:     { networks: [lan, heart], site: west }
  spare:  { networks: [lan, heart], site: west }
  cli:    { kind: client, networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 512MiB, data: 64MiB, csv: 64MiB, unused: 64MiB } }
cluster:
  name: CLU1
  address: 10.8.0.100
  members: [n1, n2, n3]
  witness: { disk: san/quorum }
  quorum: { dynamic: false }
  heartbeat:
    same-subnet: { every: 500ms, missed: 8 }
    cross-site:  { every: 500ms, missed: 8 }
  regroup: { tick: 100ms, opening: 2s, halt: 2s }
  disk-arbitration: { every: 1s }
  groups:
    app:
      owners: { preferred: [n1, n2], possible: [n1, n2] }
      resources:
        ip:   { type: ip-address, address: 10.8.0.101 }
        name: { type: network-name, name: APP, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        prog: { type: generic-application, command: sleep 999 }
    still:
      owners: { possible: [n3] }
      resources:
        ip:  { type: ip-address, address: 10.8.0.102 }
        csv: { type: cluster-shared-volume, lun: san/csv }
    idle:
      start: false
      resources:
        other:  { type: generic-application, command: sleep 999 }
        unused: { type: cluster-shared-volume, lun: san/unused }
    late:
      start: false
      owners: { possible: [n3] }
      resources: { prog: { type: generic-application, command: sleep 999 } }
workload:
  - { name: steady,   from: cli, kind: ping, target: still/ip }
  - { name: pings,    from: cli, kind: ping, target: app/ip }
  - { name: connects, from: cli, kind: connect, target: app/ip }
  - { name: by-name,  from: cli, kind: connect-by-name, target: app/name, every: 100ms }
  - { name: tool, from: n2, kind: management-calls, every: 100ms, mix: { read: 1, write: 1 },
      verify: linearizable }
invariants: { limits: { failover-p99: 5m, node-memory: 64GiB } }
scenario:
  - expect: { node: all, is: up, within: 3m }
  - expect: { group: [app, still], is: online, within: 3m }
  - { do: move, group: app, to: n1, expect: { group: app, is: online, node: n1, within: 3m } }
  - expect: { workload: by-name, pause: { at-most: 5m }, within: 3m }
  - { fault: { network: heart, do: down }, run: 2s }
  - fault: { node: n1, do: power-off }
  - expect: { group: app, is: online, node: n2, within: 3m }
  - expect:
      - { witness: online, within: 3m }
      - { group: Cluster Group, is: online, within: 3m }
      - { network: heart, is: down, within: 3m }
      - { volume: still/csv, is: direct, within: 3m }
      - { votes: { have: 3 }, within: 3m }
  - expect: { dns: APP, resolves: 10.8.0.101, within: 3m }
  - run: 12s
  - parallel:
      - { name: tested, expect: [{ cluster: quorate, for: 1ms }] }
      - steps:
          - run: 1s
          - { do: online, group: late, expect: { group: late, is: online, within: 3m } }
