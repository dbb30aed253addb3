# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: what-is-a-cluster
about:
  title: "1. What is a cluster?"
  level: beginner
  objectives: [nodes own groups, a group runs on one node at a time, groups move]
networks: { lan: { subnet: 10.30.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.1.100
  groups:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.1.101 }
        name: { type: network-name, name: WEB, depends: ip }
        prog: { type: generic-application, command: sleep 1000000, depends: name }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { group: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: move
    do: move
    group: web
    to: n2
    expect: { group: web, is: online, node: n2, within: 60s }
    ask:
      text: An administrator moves web from n1 to n2. On how many nodes does it run afterwards?
      answer: 1
      options: [1, 2, 3]
      hint: Look at the address of web. Two machines cannot answer for the same one.
      try:
        - { name: n3 is chosen instead, do: move, group: web, to: n3 }
    explain: >-
      A group is a program with all that it needs: its address, its name, its disks. It runs on one
      node at a time and takes its name and address along, so clients need not know where it is.
      The command is Move-ClusterGroup:
      https://learn.microsoft.com/en-us/powershell/module/failoverclusters/
  - run: 10s
  - name: maintenance
    do: drain
    node: n2
    then:
      expect: { group: web, is: online, node: [n1, n3], within: 60s }
    ask:
      text: n2 needs an update, so it is drained. Which node runs web afterwards?
      answer: owner-of(web)
      hint: The groups of a drained node go to their best owner. web prefers n1, then n2, then n3.
      try:
        - { name: n2 loses power without a warning, fault: { node: n2, do: power-off } }
    explain: >-
      Draining moves everything away first, and the node takes nothing new until it is resumed. That
      takes a second. An outage without a warning takes much longer, as the third lesson shows.
  - run: 10s
  - name: back
    do: resume
    node: n2
    then:
      - expect: { node: n2, is: up, within: 30s }
      - { do: move, group: web, to: n2 }
      - expect: { group: web, is: online, node: n2, within: 60s }
    ask:
      text: The update is done. Let web run on n2 again.
      task: true
      answer: { group: web, is: online, node: n2, within: 30s }
      hint: It takes two orders. A paused node takes no groups.
    explain: >-
      Resume-ClusterNode lets n2 take groups again, and Move-ClusterGroup gives it one:
      https://learn.microsoft.com/en-us/powershell/module/failoverclusters/
  - run: 10s
