# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: majority
about:
  title: "6. Quorum: more than half"
  level: beginner
  objectives: [every node has a vote, more than half has to be there, a minority stops]
networks: { lan: { subnet: 10.30.6.0/24 } }
nodes: { "n[1-5]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.6.100
  roles:
    web:
      owners: { preferred: [n1, n2, n3, n4, n5] }
      resources:
        ip:   { type: ip-address, address: 10.30.6.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { role: web, is: online, node: n1, within: 60s }
  - run: 10s
  - name: two against three
    fault: { partition: { between: [[n1, n2], [n3, n4, n5]] }, for: 2m }
    run: 60s
    expect:
      - { cluster: quorate, where: [n3, n4, n5] }
      - { cluster: not-quorate, where: [n1, n2] }
      - { event: 1177, node: n1 }
      - { role: web, is: online, node: n3 }
    ask:
      text: The network breaks between n1, n2 and n3, n4, n5. The role web prefers low numbers. Which node owns it a minute later?
      answer: owner-of(web)
      hint: Each partition sees only itself. How many votes can it count?
      try:
        - { name: n1 alone is cut off, fault: { partition: { between: [n1, [n2, n3, n4, n5]] } } }
    explain: >-
      n3. Quorum takes three of the five votes. n1 and n2 have two, so they log event 1177 and stop their
      cluster service, although they are healthy: the others may be running web by now. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - name: together again
    run: 3m
    expect:
      - { node: all, is: up, within: 5m }
      - { votes: { total: 5, have: 5 } }
      - { role: web, is: online, node: n3 }
    ask:
      text: The network is repaired. Who runs the cluster a few minutes later?
      answer: all five together
      options: [all five together, "n3, n4 and n5 only", n1 and n2 again]
      hint: Windows restarts a cluster service that has stopped for lack of votes.
    explain: >-
      All five. n1 and n2 restart their cluster service and rejoin as soon as they reach the others. The
      role stays on its owner node. https://learn.microsoft.com/en-us/windows-server/failover-clustering/manage-cluster-quorum
  - name: three at once
    fault: { node: [n1, n2, n3], do: power-off }
    run: 60s
    expect: [{ cluster: not-quorate }, { event: 1177, node: n4 }, { role: web, owners: 0 }]
    ask:
      text: Three of five nodes lose power at the same moment. Do n4 and n5 keep the cluster running?
      answer: { cluster: quorate }
      hint: Count what is left.
      try:
        - { name: only two lose power, fault: { node: [n1, n2], do: power-off } }
    explain: >-
      No. Two of five votes are no majority. n4 and n5 cannot tell whether the others are off or only
      cut off, so they stop, and no role runs twice. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
