# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: split-brain-and-forced-quorum
about:
  title: "10. Split brain, and forced quorum"
  level: advanced
  objectives: [what quorum prevents, when to overrule it, whose database counts afterwards]
networks: { lan: { subnet: 10.30.10.0/24 } }
nodes: { "n[1-5]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.10.100
  groups:
    web:
      owners: { preferred: [n1, n2, n3, n4, n5] }
      resources:
        ip:   { type: ip-address, address: 10.30.10.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { group: web, is: online, node: n1, within: 60s }
  - run: 10s
  - name: the server room burns
    fault: { node: [n1, n2, n3], do: power-off, for: 20m }
    run: 3m
    ask:
      text: n1, n2 and n3 are lost at once and will not be back today. Do n4 and n5 take web over?
      answer: { cluster: quorate }
      hint: What do n4 and n5 know? Could the other three be running web somewhere?
      try:
        - { name: the three are only cut off, fault: { partition: { between: [[n1, n2, n3], [n4, n5]] } } }
    explain: >-
      No. For all they know, three nodes go on without them. If both sides ran web, clients would write
      to two copies: a split brain. A cluster rather stands still.
  - name: a person decides
    do: start
    node: n4
    force-quorum: true
    then:
      - expect: { group: web, is: online, within: 3m }
    ask:
      text: You have looked, and the other three are really off. Bring web back.
      task: true
      answer: { group: web, is: online, within: 3m }
      hint: Without quorum nobody takes orders about groups. A node can be told to go on all the same.
    explain: >-
      One node forms the cluster by your word, and the other joins it. Only a person can know that the
      rest are really off, so only a person may do this: Start-ClusterNode n4 -ForceQuorum.
      https://learn.microsoft.com/en-us/windows-server/failover-clustering/manage-cluster-quorum
  - name: the others come back
    run: 20m
    expect: { node: all, is: up, within: 10m }
    ask:
      text: The other three get power again. n4 was forced. Whose configuration counts, if it was changed meanwhile?
      answer: that of n4
      options: [that of n4, that of the majority, the older one]
      hint: Who was declared to be the cluster?
    explain: >-
      That of n4. ForceQuorum marks its database as the one that counts, and whoever joins takes it over.
      Changes that only the others had are lost, which is why this is a last resort.
