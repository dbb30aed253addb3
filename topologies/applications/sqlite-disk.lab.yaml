# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# SQLite with a rollback journal keeps every committed row through a drill with `synchronous=extra`.
# With `--var synchronous=full`, its default, it does not sync the deletion of the journal, and a
# power loss rolls the last commit back: https://sqlite.org/pragma.html#pragma_synchronous
lab: 6
name: sqlite-disk
about: SQLite on a clustered disk loses no committed row if it syncs its directory too

vars:
  image: { default: "python:3" }
  synchronous: { default: extra, enum: [extra, full, "off"] }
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
        server:
          type: generic-application
          command: ./sqlite-server ${var.data}/numbers.db numbers 8001 ${var.synchronous}
          is-alive: curl -fs --noproxy '*' -o /dev/null localhost:8001
          depends: name and disk

workload:
  - name: rows
    from: cli
    kind: command
    write: curl -fsS --noproxy '*' -X POST db:8001/{n}
    read: curl -fsS --noproxy '*' db:8001
    verify: no-lost-ack
    timeout: 2s

scenario:
  - repeat:
      times: "${var.rounds}"
      steps:
        - drill: { role: db }
