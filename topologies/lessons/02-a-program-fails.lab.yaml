# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: a-program-fails
about:
  title: "2. A program fails"
  level: beginner
  objectives: [LooksAlive and IsAlive, restart before failover]
networks: { lan: { subnet: 10.30.2.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.2.100
  groups:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.2.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { group: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: it fails once
    fault: { resource: web/prog, do: fail }
    run: 30s
    expect: { group: web, is: online, within: 60s }
    ask:
      text: The program of web crashes on n1. Where does it run half a minute later?
      answer: owner-of(web)
      hint: What is quicker, a restart or a move?
    explain: >-
      On n1. The quick check, LooksAlive, comes every 5 seconds and only suspects. IsAlive, the
      thorough one, decides. Then the resource is started again where it was, because that is quicker
      than a move: https://learn.microsoft.com/en-us/archive/blogs/roplatforms/looksaliveisalive-pending-timeout
  - name: it fails again
    fault: { resource: web/prog, do: fail }
    run: 30s
    expect: { group: web, is: online, within: 60s }
    ask:
      text: It crashes again, within 15 minutes. Where does it run now?
      answer: owner-of(web)
      hint: One restart within 15 minutes is what a resource gets on one node.
      try:
        - { name: its address fails instead, fault: { resource: web/ip, do: fail } }
    explain: >-
      On n2. A program that fails again so soon will probably fail a third time on the same machine,
      so its whole group tries another node. Both numbers can be set for each resource.
