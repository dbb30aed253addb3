lab: 6
name: five-node-majority-2008
about:
  title: Without dynamic quorum the third of five nodes that is lost takes the cluster with it
  level: intermediate
  objectives: [votes that never change, a loss noticed after five heartbeats, event 1177]
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-5]: { networks: [lan] }
cluster:
  name: CLU2008
  address: 10.10.1.100
  release: 2008
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - expect:
      - { role: app, is: online, within: 60s }
      - { votes: { total: 5, have: 5, need: 3 }, within: 60s }
  - name: two-are-lost
    serial:
      - fault: { node: n5, do: power-off }
      - run: 30s
      - expect: { node: n5, is: down }
      - fault: { node: n4, do: power-off }
      - run: 30s
      - expect: { node: n4, is: down }
      - expect: { votes: { total: 5, have: 3, need: 3 } }
      - expect: { cluster: quorate }
  - name: the-third-one
    fault: { node: n3, do: power-off }
    expect:
      - { event: 1177, within: 30s }
      - { cluster: not-quorate, within: 30s }
      - { role: app, is: offline, within: 60s }
