lab: 6
name: force-quorum
about:
  title: Two of five nodes are all that is left, and an administrator forces quorum
  level: advanced
  objectives:
    - a minority waits until it is told to go on
    - the database of the forced side counts, whatever the others had
    - the forced state ends by itself once there are enough votes
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-5]: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
  quorum: { dynamic: false, dynamic-witness: false }
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: app, is: online, within: 60s }]
  - name: lose the majority
    fault: { partition: { between: [[n1, n2, n3], [n4, n5]] }, for: 10m }
    expect:
      - { cluster: not-quorate, where: [n4, n5], within: 60s }
      - { cluster: quorate, where: [n1, n2, n3], within: 60s }
    then:
      fault: { node: [n1, n2, n3], do: power-off, for: 20m }
  - name: the rest waits
    run: 3m
    expect: { cluster: not-quorate }
    ask:
      text: n4 and n5 are alone and reach each other. Do they run the cluster?
      answer: { cluster: quorate }
    explain: Two of five votes are no majority, and without dynamic quorum five is what counts.
  - name: force
    do: start
    node: n4
    force-quorum: true
    then:
      - expect:
          - { cluster: quorate, where: [n4, n5], within: 60s }
          - { role: app, is: online, within: 2m }
          - { votes: { total: 5, have: 2, need: 3 }, within: 60s }
          - { log: "quorum by an administrator's word", within: 60s }
    ask:
      text: n4 is started with ForceQuorum, n5 is not. Which nodes are members of the cluster then?
      answer: [n4, n5]
    explain: n5 waited for a cluster to join, and now there is one.
  - name: the others come back
    run: 20m
    expect:
      - { node: all, is: up }
      - { votes: { total: 5, have: 5, need: 3 } }
      - { role: app, is: online }
