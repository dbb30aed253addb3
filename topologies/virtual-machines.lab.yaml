# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: virtual-machines
about:
  title: Virtual machines migrate, are drained by free memory, and freeze without their volume
  level: intermediate
  objectives:
    - live and quick migration, and a migration that fails
    - where a drain puts machines
    - Paused-Critical
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan], memory: 16GiB }
storage:
  san: { kind: iscsi, luns: { vms: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  roles:
    vol:
      resources: { csv: { type: cluster-shared-volume, lun: san/vms } }
    big:
      owners: { preferred: [n2] }
      resources: { vm: { type: virtual-machine, memory: 14GiB, volume: vol/csv } }
    web:
      resources: { vm: { type: virtual-machine, memory: 4GiB, volume: vol/csv, migration-time: 5s } }
scenario:
  - name: all machines run
    steps:
      - expect: [{ node: all, is: up, within: 2m }, { role: [big, web], is: online, within: 2m }]
      - { do: migrate, role: big, to: n2, type: quick }
      - expect: { role: big, is: online, node: n2, within: 30s }
  - name: a live migration does not boot the guest
    steps:
      - { do: migrate, role: web, to: n3 }
      - expect: { role: web, is: online, node: n3, within: 30s }
      - expect: { vm: web/vm, is: running, boots: 1 }
  - name: a migration to a node without room fails, and the guest runs on
    steps:
      - { do: migrate, role: web, to: n2, refused: 1450 }
      - expect: [{ event: 21502 }, { role: web, is: online, node: n3, for: 5s }]
  - name: a drain picks the node with free memory
    steps:
      - { do: drain, node: n3 }
      - expect: { role: web, is: online, node: n1, within: 1m }
      - expect: { vm: web/vm, is: running, boots: 1 }
      - { do: resume, node: n3 }
  - name: without its volume a guest freezes, and goes on where it was
    steps:
      # I/O is held for a minute before the volume fails, and the guest waits for another.
      - fault: { array: san, do: power-off, for: 160s }
      - expect: { vm: web/vm, is: paused-critical, within: 160s }
      - run: 40s
      - { do: online, role: vol }
      - expect: { vm: web/vm, is: running, boots: 1, within: 2m }
  - name: after the loss of its node it boots elsewhere
    steps:
      - { do: set, property: ResiliencyDefaultPeriod, value: 0 }
      - fault: { node: n1, do: power-off }
      - expect: { role: web, is: online, node: n3, within: 3m }
      - expect: { vm: web/vm, is: running, boots: 2 }
