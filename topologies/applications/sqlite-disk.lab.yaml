# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# SQLite with a rollback journal keeps every committed row through a drill with `synchronous=extra`.
# With `--var synchronous=full`, its default, it does not sync the deletion of the journal, and a
# power loss rolls the last commit back: https://sqlite.org/pragma.html#pragma_synchronous
lab: 5
name: sqlite-disk
about: SQLite on a clustered disk loses no committed row if it syncs its directory too
include: [failovers.yaml]

vars:
  image: { default: "python:3" }
  synchronous: { default: extra, enum: [extra, full, "off"] }

cluster:
  roles:
    db:
      resources:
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
