# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Preferred owners say where a role should run, possible owners where it may run. Failback sends it
# home when its best preferred owner is up again; without it a role stays where it failed over to.
lab: 6
name: owners-and-failback
about:
  title: Groups follow their owner lists and one of them goes home
  level: intermediate
  objectives: [preferred owners, possible owners, failback, priority]

networks:
  lan: { subnet: 10.70.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

storage:
  san: { kind: iscsi, luns: { db: 20GiB, web: 10GiB } }

cluster:
  name: CLU8
  address: 10.70.1.100
  roles:
    # Goes home as soon as n1 is back, and is never brought online on n3.
    db:
      priority: high
      owners: { preferred: [n1, n2], possible: [n1, n2] }
      failback: { mode: immediate }
      resources:
        ip:   { type: ip-address, address: 10.70.1.101 }
        name: { type: network-name, name: DB1, depends: ip }
        disk: { type: physical-disk, lun: san/db }
        srv:  { type: generic-application, command: sleep 1000000, depends: name and disk }
    # Prefers n1 as well, but stays wherever it lands.
    web:
      owners: { preferred: [n1, n3, n2] }
      resources:
        ip:   { type: ip-address, address: 10.70.1.102 }
        name: { type: network-name, name: WEB1, depends: ip }
        disk: { type: physical-disk, lun: san/web }
        srv:  { type: file-server, depends: name and disk }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: db, is: online, node: n1, within: 60s }
      - { role: web, is: online, node: n1, within: 60s }

  - name: lose-n1
    fault: { node: n1, do: power-off }
    expect:
      - { role: db, is: online, node: n2, within: 60s }
      - { role: web, is: online, node: n3, within: 60s }
    explain: Each group goes to the next owner below n1 in its own list.

  - name: n1-returns
    do: heal
    then:
      - expect: { node: n1, is: up, within: 5m }
      - expect: { role: db, is: online, node: n1, within: 2m }
      - expect: { role: web, is: online, node: n3, for: 30s }

  # n3 cannot take db, however much an administrator drains.
  - name: only-possible-owners
    steps:
      - do: drain
        node: n1
      - expect: { role: db, is: online, node: n2, within: 60s }
      - do: resume
        node: n1
