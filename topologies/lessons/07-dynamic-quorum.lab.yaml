# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: dynamic-quorum
about:
  title: "7. Dynamic quorum: one after the other"
  level: intermediate
  objectives: [votes follow the members, one loss at a time can be survived to the last node]
networks: { lan: { subnet: 10.30.7.0/24 } }
nodes: { "n[1-4]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.7.100
  quorum: { lower-priority-node: n4 }
  roles:
    web:
      owners: { preferred: [n1, n2, n3, n4] }
      resources:
        ip:   { type: ip-address, address: 10.30.7.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ node: all, is: up, within: 60s },
             { role: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: an odd number
    run: 30s
    expect: [{ node: all, is: up }, { votes: { total: 3, need: 2 } }]
    ask:
      text: Four nodes are up, without a witness. How many of them have a current vote?
      answer: 3
      options: [2, 3, 4]
      hint: With four votes, two against two would stop both partitions.
    explain: >-
      Three. Dynamic quorum takes one node's vote (DynamicWeight 0), so that an even split still leaves
      one partition with a majority. Here LowerQuorumPriorityNodeID names n4. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - name: one and then another
    fault: { node: n1, do: power-off }
    run: 60s
    then:
      - expect: { votes: { total: 3, have: 3 } }
      - fault: { node: n2, do: power-off }
      - run: 60s
      - expect: [{ cluster: quorate }, { votes: { total: 1, have: 1 } }, { role: web, is: online }]
    ask:
      text: n1 loses power, and n2 a minute later. Two of four nodes are left. Does the cluster keep running?
      answer: { cluster: quorate }
      hint: How many votes are there in all after the first failure?
      try:
        - { name: three of them fail at the same moment, fault: { node: [n1, n2, n3], do: power-off } }
    explain: >-
      Yes. After each failure the survivors have a majority, and then the votes are dealt out again among
      them alone. Of the last two nodes only one has a vote. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - name: the last one
    do: stop
    node: n3
    then:
      - run: 30s
      - expect: [{ cluster: quorate, where: n4 }, { role: web, is: online, node: n4 }]
    ask:
      text: The cluster service of n3 is stopped gracefully. Does n4 run the cluster alone?
      answer: { cluster: quorate }
      hint: A node that leaves gracefully can hand over its vote.
    explain: >-
      Yes. A node that is stopped gracefully gives up its vote first. A sudden failure of the node with
      the last vote would stop the cluster. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
