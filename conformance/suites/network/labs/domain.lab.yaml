# A secure zone, and an array without portals, which no fault of a network reaches.
lab: 6
name: domain
include: base.yaml
nodes:
  dc: { kind: controller }
directory:
  ad: { domain: corp.example, controllers: [dc] }
  dns: { updates: secure }
storage:
  san: { kind: iscsi, luns: { data: 64MiB } }
cluster:
  groups:
    db:
      resources:
        disk: { type: physical-disk, lun: san/data }
scenario:
  - expect: { group: db, is: online, node: n1, within: 2m }
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - expect: { group: db, is: online, node: changed, within: 2m }
  - expect: { lun: san/data, holder: owner-of(db) }
report:
  keep: { pcap: always }
