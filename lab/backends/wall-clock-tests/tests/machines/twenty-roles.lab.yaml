# A cluster of ordinary size: a drain stops and starts many addresses, names and disks at once.
lab: 6
name: twenty-roles
networks:
  lan: { subnet: 10.10.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { "data[11-30]": 64MiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat:
    same-subnet: { every: 500ms, missed: 10 }
  roles:
    app[11-30]:
      resources:
        ip: { type: IP Address, address: "10.10.1.1{i}" }
        name: { type: Network Name, name: "APP{i}", depends: ip }
        disk: { type: Physical Disk, lun: "san/data{i}" }
        program: { type: Generic Application, command: sleep 600, depends: name and disk }
scenario:
  - expect: [{ node: all, is: up, within: 1m }, { role: "*", is: online, within: 1m }]
  - { do: drain, node: n1 }
  - expect: { node: n1, exec: 'test "$(ip -4 -o address show dev lan | wc -l)" = 1' }
  - { do: drain, node: n2 }
  - expect:
      - { role: "*", is: online, node: n3 }
      - { node: n2, exec: 'test "$(ip -4 -o address show dev lan | wc -l)" = 1' }
      - { node: n3, exec: 'test "$(ip -4 -o address show dev lan | wc -l)" = 22' }
  - { do: resume, node: n1 }
  - { do: drain, node: n3 }
  - expect:
      - { role: "*", is: online, node: n1 }
      - { node: n3, exec: 'test "$(ip -4 -o address show dev lan | wc -l)" = 1' }
  - { do: resume, node: n2 }
  - fault: { node: n1, do: power-off }
    expect: { role: "*", is: online, node: n2, within: 2m }
