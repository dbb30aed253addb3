# Three nodes, an address, a program and a disk. The group's owner loses power, later it comes back.
lab: 6
name: node-lost
about:
  title: Parity of a lost node (twenty seconds on the wall clock)
  level: advanced
  objectives: [trace parity]
networks:
  lan:   { subnet: 10.91.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.91.2.0/24, role: cluster }
nodes:
  n[1-3]: { networks: [lan, heart] }
storage:
  san: { kind: iscsi, luns: { data: 64MiB } }
cluster:
  name: CLU1
  address: 10.91.1.100
  heartbeat: { same-subnet: { every: 100ms, missed: 15 } }
  groups:
    app:
      resources:
        ip:   { type: ip-address, address: 10.91.1.101 }
        prog: { type: generic-application, command: sleep 3600, depends: ip }
    fs1:
      resources:
        disk: { type: physical-disk, lun: san/data }
# Real nodes boot at once.
times: { boot: 1s }
scenario:
  - expect: { group: "*", is: online, within: 30s }
  - run: 2s
  - fault: { node: owner-of(app), do: power-off, for: 14s }
  - expect: { group: app, is: online, node: changed, within: 13s }
  - expect: { group: "*", is: online, within: 13s }
  - run: 4s
  - expect: { node: all, is: up, within: 30s }
  - run: 2s
