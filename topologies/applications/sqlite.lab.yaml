# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# Two servers on two nodes write to one SQLite database on a cluster shared volume, while its
# coordinator fails in four ways. With `--var synchronous=off` acknowledged rows are lost.
lab: 6
name: sqlite
about: Two nodes share an SQLite database on a cluster shared volume, and lose no acknowledged row

vars:
  rounds: { type: int, default: 1, min: 1, max: 100 }
  synchronous: { default: full, enum: [full, "off"] }

backend: { default: local }

networks:
  lan: { subnet: 10.10.1.0/24 }

defaults: { networks: [lan] }

nodes:
  n[1-3]: {}
  cli: { kind: client }

storage:
  san: { kind: iscsi, luns: { data: 1GiB } }

cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  service-restart: 2s
  resiliency: { quarantine: { after: 1000 } }
  roles:
    volume:
      owners: { possible: [n1, n2] }
      failover: { limit: 1000 }
      resources:
        Volume1: { type: cluster-shared-volume, lun: san/data, mount: /srv/shared }
    # This one goes down with the coordinator in the first three failures.
    busy:
      owners: { possible: [n1, n2] }
      failover: { limit: 1000 }
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        server:
          type: generic-application
          command: ./sqlite-server /srv/shared/numbers.db busy 8001 ${var.synchronous}
    # This one keeps its files and locks through all of them.
    steady:
      owners: { possible: [n3] }
      resources:
        ip: { type: ip-address, address: 10.10.1.102 }
        server:
          type: generic-application
          command: ./sqlite-server /srv/shared/numbers.db steady 8002 ${var.synchronous}

workload:
  - name: busy
    from: cli
    kind: command
    write: curl -fsS --noproxy '*' -X POST 10.10.1.101:8001/{n}
    read: curl -fsS --noproxy '*' 10.10.1.101:8001
    verify: no-lost-ack
    timeout: 10s
  - name: steady
    from: cli
    kind: command
    write: curl -fsS --noproxy '*' -X POST 10.10.1.102:8002/{n}
    read: curl -fsS --noproxy '*' 10.10.1.102:8002
    verify: no-lost-ack
    every: 700ms
    timeout: 1m

scenario:
  - expect: { role: [volume, busy, steady], is: online, within: 2m }
  - expect: { exec: curl -fs --noproxy '*' 10.10.1.101:8001, node: cli, within: 1m }
  - expect: { exec: curl -fs --noproxy '*' 10.10.1.102:8002, node: cli, within: 1m }
  - run: 3s
    then: &writing
      - expect: { workload: busy, pause: { at-most: 2m } }
      - expect: { workload: steady, pause: { at-most: 2m } }
      - run: 2s
  - repeat:
      times: "${var.rounds}"
      steps:
        - { do: move, role: volume, to: owner-of(busy), then: *writing }
        - name: power-off
          fault: { node: owner-of(volume), do: power-off }
          expect: &moved { role: [volume, busy], is: online, node: changed, within: 2m }
          then: &recover
            - { do: heal, run: 3s, expect: { node: "n*", is: up, within: 2m }, then: *writing }
        - name: partition
          fault: { partition: { between: [owner-of(volume), any 2] } }
          expect: *moved
          then: *recover
        - name: freeze
          fault: { node: owner-of(volume), do: freeze }
          expect: *moved
          then: *recover
        - name: move
          do: move
          role: volume
          expect: { role: volume, is: online, node: changed, within: 2m }
          then: *writing
