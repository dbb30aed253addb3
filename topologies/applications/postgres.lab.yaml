# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# PostgreSQL keeps every committed row through a drill. With
# `--var options=--synchronous_commit=off` it does not, and the lab names the rows that were lost.
lab: 5
name: postgres
about: PostgreSQL on a clustered disk loses no committed row when it fails over
include: [failovers.yaml]

vars:
  image: { default: "postgres:17" }
  options: { default: --synchronous_commit=on }

cluster:
  roles:
    db:
      resources:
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
