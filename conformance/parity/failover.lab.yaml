# Three nodes whose loss is detected within a second, a group with nothing but a program, and one
# with a disk. Regroup and disk arbitration are as short as the product's properties allow
# (ClusSvcRegroupTickInMilliseconds 50, ClusSvcRegroupOpeningTimeout 1, DiskArbInterval 1), and the
# regroup does not take its ticks. With the defaults a disk waits six seconds, until its owner has had
# two chances to defend it.
lab: 6
name: failover
about:
  title: A failover to be measured (six seconds on the wall clock)
  level: advanced
  objectives: [failover time by phase]
networks:
  lan: { subnet: 10.94.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 64MiB } }
cluster:
  name: CLU1
  address: 10.94.1.100
  heartbeat: { same-subnet: { every: 50ms, missed: 20 } }
  regroup: { tick: 50ms, opening: 1s, halt: 100ms, early: true }
  disk-arbitration: { every: 1s }
  roles:
    app:
      resources:
        dummy: { type: generic-application, command: sleep 3600 }
    fs1:
      resources:
        disk: { type: physical-disk, lun: san/data }
scenario:
  - expect: { role: app, is: online, within: 30s }
  - expect: { role: fs1, is: online, within: 30s }
  - run: 1s
  - fault: { node: owner-of(app), do: power-off }
  - expect: { role: app, is: online, node: changed, within: 30s }
  - expect: { role: fs1, is: online, within: 30s }
