# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# What the event log says when disks, checkpoints, the cluster service or the database of a node fail.
lab: 6
name: node-events
about:
  title: Events about disks, the cluster service and its database
  level: advanced
  objectives: [events 1024 and 1121, events 1034 and 1037, event 1057, event 1070, event 4870, event 5150]

networks:
  lan: { subnet: 10.83.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 64MiB, shared: 64MiB } }

cluster:
  name: CLU1
  release: 2019
  address: 10.83.1.100
  roles:
    files:
      resources:
        disk: { type: physical-disk, lun: san/data }
    volume:
      resources:
        disk: { type: cluster-shared-volume, lun: san/shared }
    app:
      resources:
        prog:
          type: generic-application
          command: sleep 3600
          policy: { checkpoints: { registry: HKLM/Software/Demo, crypto: DemoKeys } }

scenario:
  - expect: { role: "*", is: online, within: 2m }

  - name: a file system is corrupt
    fault: { lun: san/data, do: corrupt-root }
  - expect: { event: 1037, within: 3m }
  - do: heal
  - { do: online, role: files }

  - name: a disk has lost its signature
    do: offline
    role: files
  - fault: { lun: san/data, do: corrupt-table }
  - { do: online, role: files, fails: true, expect: { event: 1034, within: 1m } }
  - do: heal
  - expect: { role: files, is: online, within: 1m }

  - name: checkpoints cannot be restored, and the program starts without them
    fault: { resource: app/prog, do: fail-restore }
  - { do: write-registry, node: owner-of(app), property: HKLM/Software/Demo, value: red }
  - { do: write-registry, node: owner-of(app), property: DemoKeys, value: secret }
  - { do: move, role: app, expect: [{ event: 1024, within: 1m }, { event: 1121, within: 1m }] }
  - do: heal

  - name: the disk of a shared volume fails
    fault: { lun: san/shared, do: offline }
  - expect: { event: 5150, within: 3m }
  - do: heal

  - name: a cluster service hangs
    fault: { node: n3, do: hang }
  - expect: { event: 4870, within: 5m }
  - do: heal
  - expect: { node: all, is: up, within: 5m }

  - name: a node gets a release that is too new for the cluster
    do: upgrade
    node: n2
    to: 2025
    wait: false
  - expect: { event: 1070, within: 10m }

  - name: a cluster database is corrupt
    do: stop
    node: n3
  - fault: { database: n3, do: corrupt }
  - { do: start, node: n3, fails: true }
  - expect: { event: 1057, within: 1m }
