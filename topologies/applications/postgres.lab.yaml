# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# PostgreSQL keeps every committed row through a drill. With
# `--var options=--synchronous_commit=off` it does not, and the lab names the rows that were lost.
lab: 6
name: postgres
about: PostgreSQL on a clustered disk loses no committed row when it fails over

vars:
  image: { default: "postgres:17" }
  options: { default: --synchronous_commit=on }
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
        postgres:
          type: generic-application
          command: ./start-postgres ${var.data} ${var.options}
          user: postgres
          is-alive: pg_isready -h localhost
          depends: name and disk

workload:
  - name: rows
    from: cli
    kind: command
    write: psql -h db -U postgres -c 'insert into t values ({n})'
    read: psql -h db -U postgres -Atc 'select n from t'
    verify: no-lost-ack
    timeout: 2s

scenario:
  - repeat:
      times: "${var.rounds}"
      steps:
        - drill: { role: db }
