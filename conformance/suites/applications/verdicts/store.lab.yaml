# Three nodes, a client, and ./store on a mounted disk. The owner loses power once.
lab: 6
name: store
vars:
  defects: { default: none }
  data: { default: /srv/data }
  write: { default: "curl -fsS -X POST db:8080/{n}" }
  read: { default: "curl -fsS db:8080/" }
backend: { default: local }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-3]": {}, cli: { kind: client } }
storage:
  san: { kind: iscsi, luns: { data: { size: 64MiB, format: ext4 } } }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  service-restart: 2s
  resiliency: { quarantine: { after: 1000 } }
  groups:
    db:
      failover: { limit: 1000 }
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: DB, depends: ip }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        store:
          type: generic-application
          command: ./store ${var.data} ${var.defects}
          is-alive: curl -fsS -o /dev/null localhost:8080/
          depends: name and disk
workload:
  - { name: numbers, from: cli, kind: command, write: "${var.write}", read: "${var.read}", verify: no-lost-ack, timeout: 1s, settle: 6s }
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - fault: { node: owner-of(db), do: power-off }
    expect: { group: db, is: online, node: changed, within: 90s }
  - run: 1s
