# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: why-there
about:
  title: "5. Why did it go there?"
  level: intermediate
  objectives: [preferred owners, what comes after them, failback]
networks: { lan: { subnet: 10.30.5.0/24 } }
nodes: { "n[1-5]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.5.100
  groups:
    web:
      owners: { preferred: [n3, n1] }
      resources:
        ip:   { type: ip-address, address: 10.30.5.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { group: web, is: online, node: n3, within: 3m }
  - run: 10s
  - name: the first preferred owner fails
    fault: { node: n3, do: power-off }
    expect: { group: web, is: online, node: changed, within: 60s }
    ask:
      text: web prefers n3, then n1. n3 loses power. Where does web go?
      answer: owner-of(web)
      hint: The list is read from the owner downwards.
      try:
        - { name: n3 and n1 lose power together, fault: { node: [n1, n3], do: power-off } }
    explain: >-
      To n1, the next one in its list that is up.
      https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/groups-fail-logic-three-more-cluster-node-members
  - name: the second one fails
    run: 30s
    then:
      - fault: { node: n1, do: power-off }
      - expect: { group: web, is: online, node: changed, within: 60s }
    ask:
      text: Now n1 fails as well. n2, n4 and n5 are up, and none of them is in the list. Where does web go?
      answer: owner-of(web)
      hint: A preference is no restriction. Below the list all other nodes follow by their number.
    explain: >-
      To n2. Preferred owners say where a group should run. Where it may run at all is said by the
      possible owners of its resources, and here nothing is said.
  - name: everybody is back
    do: heal
    then:
      - run: 2m
      - expect: { node: all, is: up, within: 5m }
    ask:
      text: All nodes are up again. Does web go home to n3 by itself?
      answer: { group: web, node: n3 }
      hint: Every move interrupts the clients once more.
    explain: >-
      No. Failback is off unless a group says otherwise, and then it can be kept to the night hours.
      https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/failback
