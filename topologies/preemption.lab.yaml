# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Nodes with little memory. A role of a high priority that finds no room makes one of a low
# priority leave, and never the other way round: where the low one finds no room it waits until
# there is some. A move to a paused node waits until the node is resumed.
lab: 6
name: preemption
about:
  title: Priorities decide who keeps its memory, and moves wait for their target
  level: intermediate
  objectives: [preemption by priority, queued moves]

networks:
  lan: { subnet: 10.30.1.0/24, role: cluster-and-client }

nodes:
  n[1-2]: { networks: [lan], memory: 1GiB }

storage:
  san: { kind: iscsi, luns: { quorum: 1GiB } }

cluster:
  name: CLU9
  address: 10.30.1.100
  witness: { disk: san/quorum }
  roles:
    low:
      priority: low
      owners: { preferred: [n1, n2] }
      resources:
        work: { type: generic-application, command: sleep 1000000, memory: 768MiB }
    high:
      priority: high
      start: false
      owners: { preferred: [n1, n2] }
      resources:
        work: { type: generic-application, command: sleep 1000000, memory: 768MiB }

scenario:
  - name: the low one has the node for itself
    expect: { role: low, is: online, node: n1, within: 60s }
  - name: it makes room
    do: online
    role: high
    then:
      - expect: { role: high, is: online, node: n1, within: 30s }
      - expect: { event: 1251 }
      - expect: { role: low, is: online, node: n2, within: 30s }
  - name: with one node left there is room for one group
    steps:
      - do: drain
        node: n2
        fails: 1450
      - expect: { role: low, is: offline, within: 30s, for: 10s }
      - expect: { role: high, is: online }
  - name: a move that has to wait
    steps:
      - do: move
        role: high
        to: n2
        queue: true
      - expect: { role: high, is: online, node: n1, for: 10s, within: 1s }
      - do: resume
        node: n2
      - expect: { role: high, is: online, node: n2, within: 30s }
      - expect: { role: low, is: online, node: n1, within: 30s }
