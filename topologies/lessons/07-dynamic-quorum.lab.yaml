# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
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
  groups:
    web:
      owners: { preferred: [n1, n2, n3, n4] }
      resources:
        ip:   { type: ip-address, address: 10.30.7.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { group: web, is: online, node: n1, within: 60s }
  - run: 10s
  - name: an odd number
    run: 30s
    ask:
      text: Four nodes are up, without a witness. How many of them have a vote?
      answer: 3
      options: [2, 3, 4]
      hint: With four votes, two against two would stop both sides.
    explain: >-
      Three. One vote is taken away so that there is always a side with more than half.
      https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - name: one and then another
    fault: { node: n1, do: power-off }
    run: 60s
    then:
      - fault: { node: n2, do: power-off }
      - run: 60s
    ask:
      text: n1 loses power, and n2 a minute later. Two of four nodes are left. Does the cluster go on?
      answer: { cluster: quorate }
      hint: How many votes are there in all after the first loss?
      try:
        - { name: three of them at the same moment, fault: { node: [n1, n2, n3], do: power-off } }
    explain: >-
      Yes. After each loss the survivors prove that they are the majority, and then only they count. Of
      four nodes the last one can still be running, as long as they go one after the other.
  - name: the last one
    do: stop
    node: n3
    then:
      - run: 30s
    ask:
      text: n3 is shut down in order. Does n4 run the cluster alone?
      answer: { cluster: quorate }
      hint: Who leaves in order can hand over its vote.
    explain: >-
      Yes. A node that is stopped in order gives its vote away first. Had it lost power, the vote might
      have been lost with it.
