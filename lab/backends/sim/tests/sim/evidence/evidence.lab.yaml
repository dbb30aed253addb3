lab: 6
name: evidence
networks:
  lan:   { subnet: 10.5.1.0/24 }
  heart: { subnet: 10.5.2.0/24, role: cluster }
  iscsi: { subnet: 10.5.3.0/24, role: none }
nodes:
  n[1-3]: { networks: [lan, heart, iscsi] }
  spare:  { networks: [lan, heart, iscsi] }
  nas:    { networks: [lan] }
  cli:    { kind: client, networks: [lan] }
  dc:     { kind: controller, networks: [lan] }
directory: { ad: { domain: lab.test, controllers: [dc] } }
endpoints: { votes: { kind: smb-share, node: nas } }
storage:
  san:
    kind: iscsi
    portals: [{ network: iscsi, address: 10.5.3.200 }]
    luns: { data: 64MiB, idle: 64MiB, csv: 64MiB }
cluster:
  name: CLU1
  address: 10.5.1.100
  members: [n1, n2, n3]
  witness: { share: votes }
  heartbeat: { same-subnet: { every: 1s, missed: 5 } }
  groups:
    app:
      owners: { preferred: [n1, n2] }
      resources:
        ip:   { type: ip-address, address: 10.5.1.101 }
        name: { type: network-name, name: APP, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        prog: { type: generic-application, command: sleep 999 }
    store: { resources: { csv: { type: cluster-shared-volume, lun: san/csv } } }
    web:
      owners: { possible: [n3] }
      resources: { vm: { type: virtual-machine } }
    idle:
      start: false
      resources:
        vm:   { type: virtual-machine }
        ip:   { type: ip-address, address: 10.5.1.102 }
        name: { type: network-name, name: IDLE, depends: ip }
        disk: { type: physical-disk, lun: san/idle }
workload: [{ name: pings, from: cli, kind: ping, target: app/ip }]
scenario:
  - run: 30s
  - { do: move, group: app, to: n1, expect: { group: app, is: online, node: n1, within: 1m } }
