# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# What the event log says when a node cannot join: its connection is not secured in time, it does
# not know the cluster's secret, or the cluster does not know its name.
lab: 6
name: join-events
about:
  title: Events about nodes that cannot join
  level: advanced
  objectives: [event 1282, event 1570, event 1571]

networks:
  lan: { subnet: 10.84.1.0/24 }
nodes:
  n[1-5]: { networks: [lan] }

cluster: { name: CLU1, address: 10.84.1.100 }

scenario:
  - expect: { node: all, is: up, within: 2m }

  - name: a firewall drops what is sent to a node
    do: stop
    node: n2
  - fault: { link: [n1, n2], one-way: true, do: down }
  - { do: start, node: n2, wait: false }
  - expect: { event: 1282, within: 1m }
  - do: heal
  - expect: { node: all, is: up, within: 2m }

  - name: a node has the secret of another cluster
    do: stop
    node: n2
  - fault: { database: n2, do: wrong-secret }
  - { do: start, node: n2, wait: false }
  - expect: { event: 1570, within: 1m }

  - name: a node has another name than the cluster knows
    do: stop
    node: n1
  - fault: { database: n1, do: wrong-name }
  - { do: start, node: n1, wait: false }
  - expect: { event: 1571, within: 1m }
  - run: 30s
  - expect: [{ node: [n1, n2], is: joining }, { node: [n3, n4, n5], is: up }]
