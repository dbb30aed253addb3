# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# Redis keeps every acknowledged write through a drill if it syncs each one.
# With `--var appendfsync=no` it does not, and the lab names the writes that were lost.
lab: 5
name: redis
about: Redis on a clustered disk loses no acknowledged write when it fails over
include: [failovers.yaml]

vars:
  image: { default: "redis:7" }
  appendfsync: { default: always, enum: [always, everysec, "no"] }

cluster:
  roles:
    db:
      resources:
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
