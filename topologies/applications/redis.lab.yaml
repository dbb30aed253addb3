# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# Redis keeps every acknowledged write through a drill if it syncs each one.
# With `--var appendfsync=no` it does not, and the lab names the writes that were lost.
lab: 6
name: redis
about: Redis on a clustered disk loses no acknowledged write when it fails over

vars:
  image: { default: "redis:7" }
  appendfsync: { default: always, enum: [always, everysec, "no"] }
  rounds: { type: int, default: 1, min: 1, max: 100 }
  # Where the application keeps its data. Anywhere but on the mounted disk, it is lost.
  data: { default: /srv/data }

backend: { default: docker }

networks:
  lan: { subnet: 10.10.1.0/24 }

defaults: { image: "${var.image}", networks: [lan] }

nodes:
  n[1-3]: {}
  cli: { kind: client }
  dc: { kind: controller }

directory:
  ad: { domain: corp.example, controllers: [dc] }

storage:
  san: { kind: iscsi, luns: { data: { size: 1GiB, format: ext4 } } }

cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  # Shorter than the defaults of Windows Server, so that a drill takes two to three minutes.
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    db:
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: DB, depends: ip }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        redis:
          type: generic-application
          command: >-
            redis-server --dir ${var.data} --appendonly yes --appendfsync ${var.appendfsync}
            --protected-mode no
          is-alive: redis-cli -e ping
          depends: name and disk

workload:
  - name: members
    from: cli
    kind: command
    # Without -e, redis-cli exits with 0 after an error reply.
    write: redis-cli -e -h db sadd numbers {n}
    read: redis-cli -e -h db smembers numbers
    verify: no-lost-ack
    timeout: 2s

scenario:
  - repeat:
      times: "${var.rounds}"
      steps:
        - drill: { role: db }
