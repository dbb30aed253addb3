# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: why-there
about:
  title: "5. Why did it go there?"
  level: intermediate
  objectives: [preferred owners, possible owners, failback]
networks: { lan: { subnet: 10.30.5.0/24 } }
nodes: { "n[1-5]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.5.100
  roles:
    web:
      owners: { preferred: [n3, n1], possible: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.5.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { role: web, is: online, node: n3, within: 3m }
  - run: 10s
  - name: the first preferred owner fails
    fault: { node: n3, do: power-off }
    expect: { role: web, is: online, node: n1, within: 60s }
    ask:
      text: The preferred owners of web are n3, then n1. n3 loses power. To which node does web fail over?
      answer: owner-of(web)
      hint: The list is read from the owner node downwards.
      try:
        - { name: n3 and n1 lose power together, fault: { node: [n1, n3], do: power-off } }
    explain: >-
      To n1, the next preferred owner that is up. https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/groups-fail-logic-three-more-cluster-node-members
  - name: the second one fails
    run: 30s
    then:
      - fault: { node: n1, do: power-off }
      - expect: { role: web, is: online, node: n2, within: 60s }
    ask:
      text: Now n1 fails as well, so no preferred owner is up. The possible owners of web are n1, n2 and n3. Where does web go?
      answer: owner-of(web)
      hint: One of the two lists is a preference, the other a restriction.
    explain: >-
      To n2, the only possible owner that is up. Preferred owners say where a role should run. Where it
      may run at all is set by the possible owners of its resources, by default every node. https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/groups-fail-logic-three-more-cluster-node-members
  - name: everybody is back
    steps: [{ run: 10s }, { do: heal }, { expect: { node: all, is: up, within: 5m } }, { run: 10s }]
  - name: no failback
    run: 2m
    expect: [{ node: all, is: up }, { role: web, is: online, node: n2 }]
    ask:
      text: All nodes are up again. Does web fail back to n3 by itself?
      answer: { role: web, node: n3 }
      hint: Every move interrupts the clients once more.
    explain: >-
      No. Failback is prevented unless a role allows it (AutoFailbackType). https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/failback
