# No directory, and an array with a portal on each of two networks.
lab: 6
name: portals
include: base.yaml
networks:
  san-a: { subnet: 10.10.8.0/24, role: none }
  san-b: { subnet: 10.10.9.0/24, role: none }
nodes:
  n[1-3]: { networks: [lan, san-a, san-b] }
storage:
  san:
    kind: iscsi
    portals:
      - { network: san-a, address: 10.10.8.250 }
      - { network: san-b, address: 10.10.9.250 }
    luns: { data: 64MiB }
cluster:
  groups:
    db:
      resources:
        disk: { type: physical-disk, lun: san/data }
scenario:
  - expect: { group: db, is: online, node: n1, within: 2m }
  - name: one-path-is-enough
    fault: { network: san-a, do: down }
    expect: { group: db, is: online, node: unchanged, for: 8s }
  - name: no-path-is-not
    fault: { nic: n1/san-b, do: down }
    expect: { group: db, is: online, node: changed, within: 2m }
report:
  keep: { pcap: always }
