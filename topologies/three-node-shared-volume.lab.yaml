# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: three-node-shared-volume
about:
  title: A cluster shared volume that every node writes, directly or through its coordinator
  level: intermediate
  objectives:
    - the coordinator and the nodes that write the disk beside it
    - redirected, paused and maintenance states, and their events
    - preemption and queued moves
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, csv: 10GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  witness: { disk: san/quorum }
  roles:
    vol:
      owners: { preferred: [n1, n2, n3] }
      resources:
        csv: { type: cluster-shared-volume, lun: san/csv }
scenario:
  - name: every node reaches the volume
    expect:
      - { role: vol, is: online, within: 60s }
      - { volume: vol/csv, is: direct, within: 30s }
  - name: what one node writes another one reads
    steps:
      - { do: write-volume, node: n2, resource: vol/csv, value: "by hand" }
      - { do: read-volume, node: n3, resource: vol/csv, value: "by hand" }
  - name: a node without a way to the disk goes through the coordinator
    steps:
      # Its I/O first waits for a minute (MaxRequestHoldTime).
      - fault: { path: { array: san, from: n3 }, do: drop, for: 2m }
      - expect: { volume: vol/csv, is: block-redirected, node: n3, within: 70s }
      - expect: { event: 5121, node: n3 }
      - { do: write-volume, node: n3, resource: vol/csv, value: "round about" }
      - { do: read-volume, node: n2, resource: vol/csv, value: "round about" }
      - expect: { volume: vol/csv, is: direct, node: n3, within: 2m }
  - name: an administrator sends everything through the coordinator
    steps:
      - { do: set, resource: vol/csv, property: RedirectedAccess, value: 1 }
      - expect: { volume: vol/csv, is: file-system-redirected, within: 10s }
      - { do: write-volume, node: n2, resource: vol/csv, value: "sent on" }
      - { do: set, resource: vol/csv, property: RedirectedAccess, value: 0 }
      - expect: { volume: vol/csv, is: direct, within: 10s }
  - name: in maintenance mode the coordinator alone uses it
    steps:
      - { do: maintenance, resource: vol/csv, value: true }
      - expect: { volume: vol/csv, is: in-maintenance, within: 10s }
      - { do: maintenance, resource: vol/csv, value: false }
      - expect: { volume: vol/csv, is: direct, within: 10s }
  - name: another node coordinates, and nothing is lost on the way
    steps:
      - { do: move, role: vol, to: n2 }
      - { do: write-volume, node: n1, resource: vol/csv, value: "while it moves" }
      - expect: { volume: vol/csv, is: direct, within: 30s }
      - { do: read-volume, node: n3, resource: vol/csv, value: "while it moves" }
  - name: the coordinator dies
    steps:
      - fault: { node: owner-of(vol), do: power-off, for: 2m }
      - expect: { event: 5120, node: n1, within: 40s }
      - expect: { role: vol, is: online, node: changed, within: 60s }
      - { do: read-volume, node: n3, resource: vol/csv, value: "while it moves" }
      - expect: { volume: vol/csv, is: direct, within: 5m }
