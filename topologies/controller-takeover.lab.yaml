# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# While one controller of an array takes over from the other, no path works. Put in your vendor's
# worst time and the value of Get-MPIOSetting: `--var takeover=45s --var hold=90s`.
lab: 6
name: controller-takeover
about:
  title: An array's controller takes over; clients wait, and nothing fails
  level: intermediate
  objectives: [held I/O, PDORemovePeriod, loss of all paths]

vars:
  takeover: { type: duration, default: 15s }
  hold: { type: duration, default: 20s }

networks:
  lan: { subnet: 10.0.0.0/24 }
  san-a: { subnet: 10.1.0.0/24, role: none }
  san-b: { subnet: 10.2.0.0/24, role: none }

nodes:
  n[1-2]: { networks: [lan, san-a, san-b] }
  pc: { kind: client, networks: [lan] }

storage:
  san:
    kind: iscsi
    portals:
      - { network: san-a, address: 10.1.0.200 }
      - { network: san-b, address: 10.2.0.200 }
    PDORemovePeriod: "${var.hold}"
    luns: { quorum: 1GiB, data: 1GiB }

cluster:
  name: CLU1
  address: 10.0.0.100
  witness: { disk: san/quorum }
  roles:
    db:
      PreferredOwners: [n1, n2]
      resources:
        data: { type: Physical Disk, lun: san/data }
        ip: { type: IP Address, address: 10.0.0.101 }
        name: { type: Network Name, name: SQLV1, depends: ip }
        sql: { type: SQL Server, depends: name and data }

workload:
  - { name: app, from: pc, kind: sql-writes, target: db/sql }

scenario:
  - name: takeover
    fault: { path: { array: san }, do: drop, for: "${var.takeover}" }
    run: "${var.takeover}"
    expect:
      - { role: db, is: online, node: n1, failovers: 0 }
      - { workload: app, pause: { at-most: "${var.hold}" } }
    explain: >-
      MPIO keeps a disk without paths for PDORemovePeriod. Writes and the check of the reservation
      wait, so the cluster sees no error.

  - name: owner-loses-its-paths
    fault: { path: { array: san, from: n1 }, do: drop }
    expect:
      - { event: 1038 }
      - { role: db, is: online, node: n2 }
      - { workload: app, pause: { at-least: "${var.hold}" } }
    explain: >-
      The same timer delays a failover that is needed: the disk fails only when it has expired.
