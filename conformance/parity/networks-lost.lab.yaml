# Three nodes on two networks. One network is cut and comes back; then a node is cut off from both
# others, which have the majority.
lab: 6
name: networks-lost
about:
  title: Parity of cut networks (half a minute on the wall clock)
  level: advanced
  objectives: [trace parity]
networks:
  lan:   { subnet: 10.92.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.92.2.0/24, role: cluster }
nodes:
  n[1-3]: { networks: [lan, heart] }
cluster:
  name: CLU1
  address: 10.92.1.100
  service-restart: 3s
  heartbeat: { same-subnet: { every: 100ms, missed: 15 } }
  groups:
    app:
      resources:
        prog: { type: generic-application, command: sleep 3600 }
scenario:
  - expect: { group: "*", is: online, within: 30s }
  - run: 2s
  - fault: { network: heart, do: down, for: 3s }
  - run: 6s
  - expect: { group: app, is: online, node: unchanged }
  - fault: { partition: { between: [n1, [n2, n3]] }, for: 12s }
  - expect: { cluster: quorate, where: n2, within: 10s }
  - expect: { cluster: not-quorate, where: n1, within: 10s }
  - expect: { group: "*", is: online, within: 20s }
  - run: 8s
  - expect: { node: all, is: up, within: 30s }
  - run: 2s
