lab: 6
name: four-node-disk-witness-2012
about:
  title: Four nodes of 2012 and a disk survive the loss of two, and the disk keeps its vote throughout
  level: intermediate
  objectives: [a witness before dynamic witness, arbitration of the survivors]
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-4]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB } }
cluster:
  name: CLU2012
  address: 10.10.1.100
  release: 2012
  witness: { disk: san/quorum }
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - expect:
      - { role: app, is: online, within: 60s }
      - { witness: online, within: 60s }
      - { votes: { total: 5, have: 5, need: 3 }, within: 60s }
  - name: half-is-lost
    fault: { node: [owner-of(app), n4], do: power-off }
    expect:
      - { cluster: quorate, for: 60s, within: 60s }
      - { role: app, is: online, node: changed, within: 2m }
      - { witness: online, within: 2m }
