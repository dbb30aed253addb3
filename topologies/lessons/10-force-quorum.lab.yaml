# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: split-brain-and-forced-quorum
about:
  title: "10. Split brain, and forced quorum"
  level: advanced
  objectives: [what quorum prevents, ForceQuorum, whose database counts afterwards, PreventQuorum]
networks: { lan: { subnet: 10.30.10.0/24 } }
nodes: { "n[1-5]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.10.100
  roles:
    web:
      owners: { preferred: [n1, n2, n3, n4, n5] }
      resources:
        ip:   { type: ip-address, address: 10.30.10.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { role: web, is: online, node: n1, within: 60s }
  - run: 10s
  - name: the server room burns
    fault: { node: [n1, n2, n3], do: power-off, for: 20m }
    run: 3m
    expect: [{ cluster: not-quorate }, { role: web, owners: 0 }]
    ask:
      text: n1, n2 and n3 are lost at once and will not be back soon. Does the role web fail over to n4 or n5?
      answer: { cluster: quorate }
      hint: What do n4 and n5 know? Could the other three be running web somewhere?
      try:
        - { name: the three are only cut off, fault: { partition: { between: [[n1, n2, n3], [n4, n5]] } } }
    explain: >-
      No. For all they know, three nodes go on without them. If both partitions ran web, clients would
      write to two copies: a split brain. The cluster stops instead. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - name: a person decides
    do: start
    node: n4
    force-quorum: true
    then:
      - expect: [{ role: web, is: online, within: 3m }, { cluster: quorate, where: [n4, n5], within: 60s }]
    ask:
      text: You have looked, and the other three are really off. Bring web back.
      task: true
      answer: { role: web, is: online, within: 3m }
      hint: Without quorum no role can be started. A node can be forced to form the cluster all the same.
    explain: >-
      Start-ClusterNode n4 -ForceQuorum forms the cluster without a majority, and n5 joins it. Only a
      person can know that the others are really off. https://learn.microsoft.com/en-us/windows-server/failover-clustering/manage-cluster-quorum
  - name: the others come back
    run: 20m
    expect:
      - { node: all, is: up }
      - { votes: { total: 5, have: 5 } }
      - { role: web, is: online, node: [n4, n5] }
      - { log: database brought up to, node: [n1, n2, n3] }
    ask:
      text: The other three get power again. n4 was forced. Whose configuration counts, if it was changed meanwhile?
      answer: that of n4
      options: [that of n4, that of the majority, the older one]
      hint: Who was declared to be the cluster?
    explain: >-
      That of n4. ForceQuorum makes its copy of the cluster database the authoritative one, and the nodes
      that join take it over. Changes that only they had are lost. https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/implications-using-slash-forcequorum-switch
  - name: the room fails again, and its network with it
    steps:
      - fault: { partition: { between: [[n1, n2, n3], [n4, n5]] } }
      - fault: { node: [n1, n2, n3], do: power-off }
      - run: 2m
      - { do: start, node: n4, force-quorum: true }
      - expect: { role: web, is: online, within: 3m }
  - name: prevent quorum
    fault: { node: [n1, n2, n3], do: power-on }
    then:
      - { do: start, node: [n1, n2, n3], prevent-quorum: true, wait: false }
      - expect:
          - { cluster: not-quorate, where: [n1, n2, n3], for: 3m }
          - { role: web, owners: 1, for: 3m }
    ask:
      text: It happens again, and n4 is forced again. Now n1, n2 and n3 return while their network to n4 is still down. How must they be started?
      answer: with -PreventQuorum
      options: [as usual, with -ForceQuorum, with -PreventQuorum]
      hint: Three of five nodes are a majority, and they know nothing of n4.
      try:
        - { name: they start as usual, fault: { node: [n1, n2, n3], do: power-on } }
    explain: >-
      With Start-ClusterNode -PreventQuorum a node may only join a running cluster. Started as usual, the
      three would form their own and run web a second time: a split brain. https://learn.microsoft.com/en-us/windows-server/failover-clustering/manage-cluster-quorum
