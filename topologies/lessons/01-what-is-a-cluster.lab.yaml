# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: what-is-a-cluster
about:
  title: "1. What is a cluster?"
  level: beginner
  objectives: [what a cluster is for, a role has one owner node, moving and draining roles]
networks: { lan: { subnet: 10.30.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.1.100
  roles:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.1.101 }
        name: { type: network-name, name: WEB, depends: ip }
        prog: { type: generic-application, command: sleep 1000000, depends: name }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: web, is: online, node: n1, within: 60s }]
    explain: >-
      A failover cluster keeps a service available when a server fails or needs maintenance: another
      server, a node, takes it over. https://learn.microsoft.com/en-us/windows-server/storage/storage-spaces/understand-quorum
  - run: 10s
  - name: move
    do: move
    role: web
    to: n2
    expect: { role: web, is: online, node: n2, within: 60s }
    then:
      expect: [{ role: web, owners: 1 }, { resource: web/name, is: online }, { resource: web/ip, is: online }]
    ask:
      text: An administrator moves the role web from n1 to n2. On how many nodes does it run afterwards?
      answer: 1
      options: [1, 2, 3]
      hint: Look at the IP address of web. Two servers cannot answer for the same one.
      try:
        - { name: n3 is chosen instead, do: move, role: web, to: n3 }
    explain: >-
      A role (in PowerShell a group) is a program with its resources: IP address, name and disks. It has
      one owner node at a time and takes its name and address along, so clients need not know where it
      is. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/move-clustergroup
  - run: 10s
  - name: maintenance
    do: drain
    node: n2
    then:
      expect: [{ role: web, is: online, node: n1, within: 5s }, { node: n2, is: paused, within: 5s }]
    ask:
      text: n2 needs an update, so it is paused and its roles are drained. Which node owns web afterwards?
      answer: owner-of(web)
      hint: The preferred owners of web are n1, n2 and n3, in this order.
      try:
        - { name: n2 loses power without a warning, fault: { node: n2, do: power-off } }
    explain: >-
      n1. Draining moves every role away within seconds, and the node stays Paused until it is resumed.
      A failure without a warning takes much longer, as lesson 3 shows. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/suspend-clusternode
  - run: 10s
  - name: back
    do: resume
    node: n2
    then:
      - expect: { node: n2, is: up, within: 30s }
      - { do: move, role: web, to: n2 }
      - expect: { role: web, is: online, node: n2, within: 60s }
    ask:
      text: The update is done. Make n2 the owner node of web again.
      task: true
      answer: { role: web, is: online, node: n2, within: 30s }
      hint: A paused node takes no roles.
    explain: >-
      Resume-ClusterNode lets n2 own roles again, and Move-ClusterGroup gives it one. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/resume-clusternode
  - run: 10s
