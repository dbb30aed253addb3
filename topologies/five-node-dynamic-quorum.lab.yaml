lab: 6
name: five-node-dynamic-quorum
about:
  title: With dynamic quorum votes follow the members, so nodes lost one by one end with a last one
  level: intermediate
  objectives: [dynamic weights, the last of five nodes, odd and even numbers of votes]
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-5]: { networks: [lan] }
cluster:
  name: CLU2012R2
  address: 10.10.1.100
  release: 2012r2
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - expect:
      - { role: app, is: online, within: 60s }
      - { votes: { total: 5, have: 5, need: 3 }, within: 60s }
  - name: one-by-one
    serial:
      - fault: { node: n5, do: power-off }
      - run: 30s
      - expect: { votes: { total: 3, need: 2 } }
      - fault: { node: n4, do: power-off }
      - run: 30s
      - expect: { votes: { total: 3, need: 2 } }
      - fault: { node: n3, do: power-off }
      - run: 30s
      - expect: { votes: { total: 1, need: 1 } }
      - expect: { cluster: quorate, for: 60s }
      - expect: { role: app, is: online, within: 2m }
